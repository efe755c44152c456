// PartitionedJoin: a hash join whose right rows do not fit in memory (a Grace hash join).
//
// Both inputs are partitioned by key, and each pair of partitions is joined on its own. Plans rely
// on a join keeping the order of its left rows. Each output row therefore carries the number of its
// left row, and the outputs of all pairs are merged by that number.
#ifndef SQL_EXEC_JOIN_PARTITIONED_JOIN_H_
#define SQL_EXEC_JOIN_PARTITIONED_JOIN_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/exec/join/join_table.h"
#include "sql/exec/spill/partitions.h"
#include "sql/exec/spill/row_sorter.h"

namespace sql {

class PartitionedJoin {
 public:
  // `rules` and `context` must outlive this object.
  PartitionedJoin(const HashJoinRules* rules, const ExecutionContext* context, int level);

  absl::Status AddRight(Row row);
  // Moves the rows from position `first` on.
  absl::Status AddRight(RowStore* rows, size_t first);
  // The row's last column is its number. Numbers must increase.
  absl::Status AddLeft(Row row);

  // Adds the joined rows to `output` as runs, each with its number as the last column.
  runtime::Task<absl::Status> Run(RowSorter* output);

  // A caller that needs no order does not number the left rows, and probes each pair itself instead
  // of calling Run(). After the last pair, both members are null.
  struct Pair {
    RowStorePtr left;
    std::unique_ptr<JoinTable> right;
  };
  absl::StatusOr<Pair> NextPair();

 private:
  const HashJoinRules& rules_;
  const ExecutionContext& context_;
  const int level_;
  const std::vector<Type> key_types_;
  Partitions left_;
  Partitions right_;
  Row key_;
  size_t next_part_ = 0;
  std::unique_ptr<PartitionedJoin> finer_;  // Divides a partition that was too large.
};

}  // namespace sql

#endif  // SQL_EXEC_JOIN_PARTITIONED_JOIN_H_
