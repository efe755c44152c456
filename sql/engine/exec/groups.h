// Groups: the groups of a GROUP BY, with their keys and the states of their aggregates.
//
// It takes rows, batches by column, and the partial aggregates of the shards
// (scan/column_groups.h), in any mixture. The groups that do not fit in memory are left to further
// passes (group/spilling_keys.h). If the input is sorted, it refuses their rows instead.
//
// Rules: call it within Guarded().
#ifndef SQL_ENGINE_EXEC_GROUPS_H_
#define SQL_ENGINE_EXEC_GROUPS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/exec/aggregate_calls.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/group/spilling_keys.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class Groups {
 public:
  // Both arguments must outlive this object.
  Groups(const AggregatePlan* plan, const ExecutionContext* context);

  // Returns false, and does nothing, if it refuses the row.
  absl::StatusOr<bool> Add(const Row& row);
  // Whether the expressions allow AddColumns().
  bool TakesColumns() const;
  // The columns that AddColumns() reads. The others may be absent.
  const std::vector<size_t>& Slots() { return Rules().slots; }
  // Takes the rows up to the first that it refuses.
  absl::Status AddColumns(PendingColumns* input);
  // Each row of `saved` has the keys, and then the partial states.
  absl::Status Merge(const ColumnBatch& saved);
  // Makes the pass create no further group.
  void Close() {
    if (keys_ != nullptr) keys_->Close();
  }
  // Call it after the last row of a pass. Without keys, there is one group even without a row.
  absl::Status EndInput();

  // The number of the pass's groups that have not been taken.
  size_t size() const { return count_ - taken_; }
  // These return the results of the next of those groups, in order of first appearance.
  absl::StatusOr<Batch> TakeBatch();
  absl::StatusOr<ColumnBatch> TakeColumns();

  // Drops all groups, so that further sorted input can follow.
  void BeginPass();
  bool has_further_pass() const { return keys_ != nullptr && keys_->has_further_pass(); }
  // Replaces the groups with some of those that did not fit.
  absl::Status RunFurtherPass();

 private:
  using Kind = SpillingKeys::Kind;

  const GroupRules& Rules();
  // Gives states to the new keys.
  absl::Status Grow();
  // An entry has the keys, and then the columns that the calls read or their partial states.
  // Returns the number of entries before the first that it refuses.
  absl::StatusOr<size_t> AddEntries(Kind kind, const ColumnBatch& entries);
  // Defers or refuses the entries without a group, and removes them from both arguments.
  absl::Status KeepGrouped(Kind kind, ColumnBatch* entries, std::vector<uint32_t>* groups);
  // `groups` has the group of each entry, or is empty if there are no keys.
  absl::Status Accumulate(Kind kind, ColumnBatch entries, absl::Span<const uint32_t> groups);

  const AggregatePlan& plan_;
  const ExecutionContext& context_;
  std::unique_ptr<const GroupRules> rules_;  // Null until it is needed.
  std::unique_ptr<SpillingKeys> keys_;       // Null without keys.
  std::optional<AggregateCalls> calls_;      // Each pass has its own.
  size_t count_ = 0;
  size_t taken_ = 0;
  Row key_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_GROUPS_H_
