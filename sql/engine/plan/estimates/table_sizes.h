// TableSizes: the planner's source of row counts and statistics. sql/engine/frame implements it.
#ifndef SQL_ENGINE_PLAN_ESTIMATES_TABLE_SIZES_H_
#define SQL_ENGINE_PLAN_ESTIMATES_TABLE_SIZES_H_

#include <cstdint>
#include <optional>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/plan/estimates/statistics.h"

namespace sql {

class TableSizes {
 public:
  virtual ~TableSizes() = default;

  // Returns nullopt if the table has not been counted yet.
  virtual std::optional<double> RowsOf(TableId table) = 0;
  // Returns null if there are none.
  virtual StatisticsPtr StatisticsOf(TableId /*table*/) { return nullptr; }
  // If this is false, a plan reads each table through its primary index, and is not cached.
  virtual bool AllowsSecondaryIndexes() { return true; }
  // Changes whenever one of these answers changes, which makes cached plans outdated.
  virtual uint64_t version() = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_ESTIMATES_TABLE_SIZES_H_
