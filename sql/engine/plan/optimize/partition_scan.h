// PartitionScan: how a ScanPlan on a partitioned table reads its partitions.
//
// The planner of the statement plans no partition but a sample. A run prunes with its parameters,
// and each leaf is planned with its own indexes when a run first reaches it. So the cost of a
// statement does not depend on the partitions that it does not read.
//
// Concurrency: the plans of the leaves are cached, and belong to the catalog's loop.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_PARTITION_SCAN_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_PARTITION_SCAN_H_

#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/plan/conditions/partition_pruning.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/ordering.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

struct LeafScan {
  const Table* table = nullptr;
  PlanPtr plan = {};  // A scan, or a sort above one.
  // For each column of the whole scan, its slot in the rows of `plan`, or Leaf::kAbsent.
  std::vector<size_t> sources = {};
  // The slots of the leaf's primary key, if the scan returns the hidden row key.
  std::vector<size_t> key_slots = {};
  std::vector<size_t> extra_slots = {};  // Likewise for PartitionTree::ExtrasOf().
  bool is_long = false;                  // See Step::long_scan.
};

class PartitionScan {
 public:
  // EXPLAIN ANALYZE counts the steps of each leaf under numbers of their own.
  static constexpr size_t kStepsPerLeaf = 2;

  struct Request {
    const Catalog* catalog = nullptr;
    const PartitionTree* tree = nullptr;
    // They read a row of the table, followed by the left row of a lookup join, and do not wait.
    // Those that read the left row only narrow the scan. The join must test them.
    std::vector<ExpressionPtr> conditions = {};
    std::optional<KeyTest> row_keys = {};  // A test of ctid, which also only narrows the scan.
    size_t left_width = 0;                 // Not 0 in a lookup join.
    std::vector<OrderColumn> order = {};   // The order of the result, by positions in the table.
    double leaf_rows = 0;                  // These two are estimates.
    double rows_wanted = std::numeric_limits<double>::infinity();
    size_t first_step = 0;
    TableProfile profile = {};
    Row parameters = {};  // Those for which the statement was planned.
    bool by_primary_key = false;
    RewriteSet disabled = {};
    bool one_row = false;
    // The same order as `order`, with its expression in place of each hidden column of an index.
    std::vector<SortKey> sort_keys = {};
    NearestSearchPtr nearest = {};  // Each leaf may serve it through an index.
  };

  explicit PartitionScan(Request request);

  const PartitionTree& tree() const { return *request_.tree; }
  const std::vector<OrderColumn>& order() const { return request_.order; }
  const std::vector<SortKey>& sort_keys() const { return request_.sort_keys; }
  // Whether the bounds of the table's own partitions follow order().
  bool bounds_are_in_order() const { return bounds_are_in_order_; }
  // Whether a key across partitions proves that all leaves together have at most one of the rows.
  bool finds_one_row() const { return request_.one_row; }

  // Returns the leaves that may have rows for this run.
  std::vector<size_t> Leaves(const Evaluation& in) const;
  // Divides the result of Leaves() into chains, each of which has its rows in order() when its
  // leaves are read one after the other. The chains must be merged.
  std::vector<std::vector<size_t>> Chains(std::vector<size_t> leaves) const;
  // `whole` is the scan to which this object belongs.
  absl::StatusOr<const LeafScan*> PlanOf(const ScanPlan& whole, size_t leaf) const;
  // Whether the shards should work on the rows, judged by one of the leaves.
  bool HasLongLeaves(const ScanPlan& whole) const;

 private:
  absl::StatusOr<LeafScan> Build(const ScanPlan& whole, size_t leaf) const;

  const Request request_;
  bool bounds_are_in_order_ = false;
  mutable std::map<size_t, LeafScan> planned_;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_PARTITION_SCAN_H_
