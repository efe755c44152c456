// Groups: the hash table of a GROUP BY, from grouping keys to aggregate states.
//
// It takes rows, batches, or the partial aggregates that the shards have computed
// (scan/column_groups.h).
#ifndef SQL_EXEC_GROUPS_H_
#define SQL_EXEC_GROUPS_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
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
      : by_(*keys),
        plans_(*calls),
        context_(*context),
        calls_(calls, context),
        keys_(TypesOf(*keys), context) {}

  // Add() and Merge() return false, and do nothing, if the table is closed and lacks the row's
  // group.
  absl::StatusOr<bool> Add(const Row& row);
  // `saved` has the keys, and then the partial states.
  absl::StatusOr<bool> Merge(const Row& saved);
  // Whether the expressions and calls allow AddColumns().
  bool TakesColumns() const;
  // Adds the selected rows. It closes the table when that is full at level 0, and passes each row
  // that it then refuses to `refuse`, with the hash of its key.
  using Refuse = absl::FunctionRef<absl::Status(size_t hash, Row row)>;
  absl::Status AddColumns(const ColumnBatch& batch, Refuse refuse);

  // Whether the rows of further groups should be partitioned at `level`.
  bool IsFull(int level) const { return keys_.IsFull(level, calls_.bytes()); }
  // Stops the table from creating groups.
  void Close() { closed_ = true; }
  // The hash of the key of the row that was last refused.
  size_t refused_hash() const { return keys_.HashOf(key_); }

  // Call it once, after the last row. Without keys, there is one group even if there was no row.
  absl::Status EndInput();
  // Returns the result rows of the next groups, in order of first appearance.
  absl::StatusOr<Batch> TakeBatch();
  // The number of groups that have not been taken.
  size_t size() const { return count_ - taken_; }

 private:
  // What AddColumns() needs. Batches find the groups of recent keys here, without making rows.
  struct ByColumn {
    explicit ByColumn(const Groups& owner)
        : rules(owner.by_, owner.plans_), memory(&owner.context_) {}

    const GroupRules rules;
    ColumnKeys recent{rules.key_types};
    std::vector<uint32_t> groups;  // For each recent key. It is kAbsent if the key was refused.
    MemoryHold memory;
  };

  // Returns each row's group, or ColumnKeys::kAbsent.
  absl::StatusOr<std::vector<uint32_t>> FindAll(ColumnSpan keys, size_t rows);
  // Returns the number of the group for `key_`. Creates the group unless the table is closed.
  absl::StatusOr<std::optional<size_t>> Find();

  const std::vector<ExpressionPtr>& by_;
  const std::vector<AggregateCallPlan>& plans_;
  const ExecutionContext& context_;
  AggregateCalls calls_;
  KeyTable keys_;
  size_t count_ = 0;
  size_t taken_ = 0;
  bool closed_ = false;
  Row key_;
  std::unique_ptr<ByColumn> by_column_;
};

}  // namespace sql

#endif  // SQL_EXEC_GROUPS_H_
