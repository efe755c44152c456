// Groups: the hash table of a GROUP BY, from grouping keys to aggregate states.
//
// For partial aggregation, several instances each see some rows and Save() their states. Another
// instance then merges these.
#ifndef SQL_EXEC_GROUPS_H_
#define SQL_EXEC_GROUPS_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/exec/aggregate_calls.h"
#include "sql/exec/execute.h"
#include "sql/exec/key_table.h"
#include "sql/plan/plan.h"

namespace sql {

class Groups {
 public:
  // Groups by `keys`. Without keys, all rows form one group. All arguments must outlive this
  // object.
  Groups(const std::vector<ExpressionPtr>* keys, const std::vector<AggregateCallPlan>* calls,
         const ExecutionContext* context)
      : by_(*keys), context_(*context), calls_(calls, context), keys_(TypesOf(*keys), context) {}

  absl::Status Add(const Row& row);
  // Without keys, creates the single group even though the input may be empty.
  absl::Status AddNoRows();

  // Returns one row per group for Merge(): the keys, then the partial states. The groups cannot be
  // used afterwards.
  std::vector<Row> Save();
  absl::Status Merge(Row saved);

  // The number of unfinished groups.
  size_t size() const { return groups_.size() - finished_; }
  // Appends the result rows of the next `count` groups, in order of first appearance.
  absl::Status Finish(size_t count, Batch* rows);
  // Drops the finished groups. One group must remain, and it can take more rows.
  absl::Status KeepLast();

 private:
  // Finds or creates the group for `key` and returns its number. May move from `key`.
  absl::StatusOr<size_t> Find(Row* key);

  const std::vector<ExpressionPtr>& by_;
  const ExecutionContext& context_;
  AggregateCalls calls_;
  KeyTable keys_;
  std::vector<AggregateCalls::Group> groups_;  // Indexed by the key's number in `keys_`.
  size_t finished_ = 0;
  Row key_;
};

}  // namespace sql

#endif  // SQL_EXEC_GROUPS_H_
