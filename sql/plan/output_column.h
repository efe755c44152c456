// OutputColumn: one column of a plan's result, as it is described to clients.
#ifndef SQL_PLAN_OUTPUT_COLUMN_H_
#define SQL_PLAN_OUTPUT_COLUMN_H_

#include <cstdint>
#include <string>

#include "sql/catalog/table.h"
#include "sql/types/type.h"

namespace sql {

struct OutputColumn {
  std::string name;
  Type type;
  // The source of a plain table column, which is reported to clients.
  TableId table = {};
  uint32_t column_number = 0;  // Starts at 1; 0 for a computed column.
};

}  // namespace sql

#endif  // SQL_PLAN_OUTPUT_COLUMN_H_
