// PartitionTree: all levels below a partitioned table, with their keys bound to its rows.
// PartitionConstraint: the test that a row belongs in a partition.
//
// The tree of a union (sql/engine/catalog/layout/inheritance.h) has one node without branches. Its
// first leaf is the parent itself, and its keys are the columns that the checks of its leaves
// restrict.
//
// A key waits if it calls a routine that is not inlined. Only the methods that return a Task can
// compute such a key, and their arguments must outlive them.
//
// Both are immutable and point into one catalog, which caches them (bind/table_expression.h).
#ifndef SQL_ENGINE_PLAN_CONDITIONS_PARTITION_TREE_H_
#define SQL_ENGINE_PLAN_CONDITIONS_PARTITION_TREE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/layout/partition_map.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/expression.h"

namespace sql {

// The partitions of one table, and the expressions that compute its key.
struct PartitionLevel {
  const Table* table = nullptr;
  PartitionMap map;
  std::vector<ExpressionPtr> keys = {};

  absl::StatusOr<Row> KeyOf(const Row& row) const;
  runtime::Task<absl::StatusOr<Row>> AwaitKey(const Row* row, const SessionFacts* session) const;
};

class PartitionTree {
 public:
  static absl::StatusOr<PartitionTree> Make(const Catalog& catalog, const Table& table);

  // A partition that stores rows. Leaves are numbered in the order of their bounds.
  struct Leaf {
    static constexpr size_t kAbsent = SIZE_MAX;

    const Table* table = nullptr;
    // For each column of the partitioned table, its position in the leaf. Hidden ones are absent.
    std::vector<size_t> columns = {};
  };
  struct Branch {
    size_t first_leaf = 0;
    std::optional<size_t> node = {};  // Set if the partition is partitioned again.
  };
  struct Node {
    PartitionLevel level;
    std::vector<Branch> branches = {};  // Parallel to the partitions of the level's map.
  };

  const Table& table() const { return *nodes_.front().level.table; }
  const Node& node(size_t number) const { return nodes_[number]; }  // The root has number 0.
  const std::vector<Leaf>& leaves() const { return leaves_; }
  size_t table_oid_column() const { return table_oid_column_; }
  size_t row_key_column() const { return row_key_column_; }
  size_t extras_column() const { return extras_column_; }  // Leaf::kAbsent except in a union.
  // In a union: the positions of a leaf's visible columns that the union lacks.
  const std::vector<size_t>& ExtrasOf(size_t leaf) const { return extras_[leaf]; }
  // In a union: conditions on its columns that are true or null for each row of the leaf.
  const std::vector<ExpressionPtr>& ChecksOf(size_t leaf) const { return checks_[leaf]; }
  // The partitions with rules that the table lacks, such as a check or a foreign key of their own.
  const std::vector<const Table*>& with_own_rules() const { return with_own_rules_; }
  // Indexes on the table's columns that only its leaves have. They have no name and no entries, and
  // tell the planner what some leaves can look up. A union has these among its own indexes.
  const std::vector<Index>& leaf_indexes() const { return leaf_indexes_; }
  // Returns the events for which some leaf has a row trigger, or one that runs before the write.
  unsigned triggered_events() const { return triggered_events_; }
  unsigned preceded_events() const { return preceded_events_; }

  // Returns the leaf for a row of the table, or nullopt if no partition takes it. In a union, a row
  // stays where it is, and a new one goes to the parent.
  absl::StatusOr<std::optional<size_t>> Find(const Row& row) const;
  // Like Find(), but fails with 23514 if there is none.
  absl::StatusOr<size_t> Route(const Row& row, const SessionFacts& session) const;
  runtime::Task<absl::StatusOr<size_t>> AwaitRoute(const Row* row,
                                                   const SessionFacts* session) const;
  // Whether the key of any level waits.
  bool KeysWait() const;
  // Returns the leaf that a row was read from.
  size_t SourceOf(const Row& row) const;

  // Rewrites an expression on `rows` consecutive rows of the table for as many rows of a leaf. The
  // slots behind them move along.
  ExpressionPtr OnLeaf(const ExpressionPtr& expression, size_t leaf, size_t rows = 1) const;
  // Returns the leaf's index that is attached to an index of the table, or null.
  const Index* IndexOf(const Index& index, size_t leaf) const;

 private:
  struct Descent {
    const Node* last = nullptr;
    Row key = {};
    std::optional<size_t> leaf = {};
  };

  explicit PartitionTree(const Catalog* catalog) : catalog_(catalog) {}
  absl::Status AddNode(const Table& root, const Table& table);
  void AddLeaf(const Table& root, const Table& table);
  void AddLeafIndex(const Table& leaf, const Index& index);
  absl::Status AddLeavesOfUnion(const Table& united);
  absl::Status AddChecksOfLastLeaf();
  absl::StatusOr<Descent> Descend(const Row& row) const;
  // Follows the branch for the descent's key. Returns whether that leads to another level.
  bool StepDown(Descent* descent) const;
  static absl::StatusOr<size_t> RequireLeaf(const Descent& descent, const SessionFacts& session);

  const Catalog* catalog_;
  std::deque<Node> nodes_;
  std::vector<Leaf> leaves_;
  std::map<int64_t, size_t> leaf_by_oid_;
  std::vector<const Table*> with_own_rules_;
  size_t table_oid_column_ = 0;
  size_t row_key_column_ = 0;
  size_t extras_column_ = Leaf::kAbsent;
  std::vector<std::vector<size_t>> extras_;
  std::vector<std::vector<ExpressionPtr>> checks_;
  unsigned triggered_events_ = 0;
  unsigned preceded_events_ = 0;
  std::vector<Index> leaf_indexes_;
};

class PartitionConstraint {
 public:
  static absl::StatusOr<PartitionConstraint> Make(const Catalog& catalog, const Table& partition);

  // Whether a row of the partition is within its bound, and within those of its ancestors.
  absl::StatusOr<bool> Holds(const Row& row) const;
  runtime::Task<absl::StatusOr<bool>> AwaitHolds(const Row* row, const SessionFacts* session) const;
  bool KeysWait() const;

 private:
  struct Test {
    PartitionLevel level;
    TableId expected;

    bool Accepts(const Row& key) const;
  };
  std::vector<Test> tests_;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_PARTITION_TREE_H_
