// OutputColumn: one column of a plan's result, as it is described to clients.
#ifndef SQL_ENGINE_PLAN_TREES_OUTPUT_COLUMN_H_
#define SQL_ENGINE_PLAN_TREES_OUTPUT_COLUMN_H_

#include <cstdint>
#include <string>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/types/type.h"

namespace sql {

struct OutputColumn {
  std::string name;
  Type type;
  // The source of a plain table column, which is reported to clients.
  TableId table = {};
  uint32_t column_number = 0;  // Starts at 1; 0 for a computed column.
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_TREES_OUTPUT_COLUMN_H_
