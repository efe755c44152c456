// TableSizes: the planner's source of approximate row counts. sql/session implements it.
#ifndef SQL_PLAN_TABLE_SIZES_H_
#define SQL_PLAN_TABLE_SIZES_H_

#include <cstdint>
#include <optional>

#include "sql/catalog/table.h"

namespace sql {

class TableSizes {
 public:
  virtual ~TableSizes() = default;

  // Returns nullopt if the table has not been counted yet.
  virtual std::optional<double> RowsOf(TableId table) = 0;
  // Changes whenever a reported size changes, which makes cached plans outdated.
  virtual uint64_t version() = 0;
};

}  // namespace sql

#endif  // SQL_PLAN_TABLE_SIZES_H_
