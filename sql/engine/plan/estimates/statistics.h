// Statistics: what the planner knows about the values in a table, and their computation from a
// sample. They are immutable once built, and all loops of a node share them.
#ifndef SQL_ENGINE_PLAN_ESTIMATES_STATISTICS_H_
#define SQL_ENGINE_PLAN_ESTIMATES_STATISTICS_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/engine/types/datum.h"

namespace sql {

// A share is a fraction of all rows of the table.
struct ColumnStatistics {
  struct Common {
    Datum value;
    double share = 0;
  };

  ColumnId column;
  Type type;
  double null_share = 0;
  double width = 0;                 // The average size of a value, in bytes.
  double distinct = 0;              // The number of values other than null, or 0 if it is unknown.
  double correlation = 0;           // With the order of the primary key, from -1 to 1.
  std::vector<Common> common = {};  // The most common value comes first.
  // Ascending values that divide the rows without a common value into buckets of equal size.
  Row bounds = {};
};

struct TableStatistics {
  // The number of combinations of values in two or more leading columns of an index.
  struct Prefix {
    std::vector<ColumnId> columns;  // Sorted.
    double distinct = 0;
  };

  IndexId primary;  // TRUNCATE and rewrites give a table a new primary index.
  runtime::Timestamp gathered = runtime::Timestamp::Min();
  bool automatic = false;  // No ANALYZE has asked for them.
  double rows = 0;
  std::vector<ColumnStatistics> columns = {};  // Empty for an empty table.
  std::vector<Prefix> prefixes = {};
  double share_in_files = 0;  // The rows that a scan has found in the blocks of row files.

  bool Describe(const Table& table) const { return primary == table.primary().id; }
  // Returns null if the column is newer than the statistics, or has had another type.
  const ColumnStatistics* Of(const Column& column) const;
};
using StatisticsPtr = std::shared_ptr<const TableStatistics>;

// The number of rows that a sample of the table should have.
size_t SampleSizeFor(const Table& table);
// Returns what stands for a value in a sample. A long value, or one that no key can hold, is
// replaced with its size.
Datum Sampled(const Type& type, Datum value);

// `sample` is a uniform choice among the table's `rows` rows, in the order of the primary key.
// `expressions` compute the columns of index expressions. Fails only if it is interrupted.
absl::StatusOr<TableStatistics> Summarize(const Table& table, double rows, std::vector<Row> sample,
                                          const std::vector<ComputedColumn>& expressions);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_ESTIMATES_STATISTICS_H_
