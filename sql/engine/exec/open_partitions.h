// OpenPartitions: the partitions that one run of a statement has opened.
//
// A routine that the statement calls may change the layout of any other partition. If a row goes to
// such a partition later, the run opens it with its present definition.
//
// A scan opens the partitions that pruning leaves, and a write those that its rows reach. They stay
// open until the run ends.
//
// Owner:       the run. It outlives the run's cursors.
// Concurrency: that of the cursors.
#ifndef SQL_ENGINE_EXEC_OPEN_PARTITIONS_H_
#define SQL_ENGINE_EXEC_OPEN_PARTITIONS_H_

#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"

namespace sql {

// Whether two versions of a table have the same columns, indexes and constraints, under any names.
bool HaveSameLayout(const Table& a, const Table& b);

// The error 55006 for a run that cannot go on with this partition.
absl::Status PartitionChanged(const Table& partition);

class OpenPartitions {
 public:
  using CatalogSource = std::function<std::shared_ptr<const Catalog>()>;

  // `context` must outlive this object.
  explicit OpenPartitions(const ExecutionContext* context) : context_(*context) {}

  // Whether it is still as it was made.
  bool is_unused() const { return leaves_.empty() && pending_.empty() && !has_schema_changed(); }

  void Add(TableId leaf) { leaves_.insert(leaf); }
  // Like Add(), but fails if the leaf's layout is no longer the planned one.
  absl::Status AddToRead(const Table& leaf);
  // Until a scan begins, it stands for the leaves that the statement's parameters do not prune.
  void AddPending(const PartitionScan* scan) { pending_.push_back(scan); }
  void RemovePending(const PartitionScan* scan);
  // `session` evaluates the conditions of pending scans.
  bool Has(TableId leaf, const SessionFacts& session) const;

  // Says that a routine changes the schema. `present` returns the transaction's catalog.
  void NoteSchemaChange(CatalogSource present) { present_ = std::move(present); }
  bool has_schema_changed() const { return present_ != nullptr; }

  // The rest requires has_schema_changed().

  // Returns the transaction's catalog, in the scope of the plan. It stays valid until the run ends.
  const Catalog& KeepPresentCatalog();
  // Fails unless the leaf is still a partition of `root`. Returns whether it has kept its layout.
  absl::StatusOr<bool> HasKeptLayout(const Table& leaf, TableId root) const;
  // Fails if a row of the open leaf now belongs in another partition.
  runtime::Task<absl::Status> CheckPresentBound(const Table* leaf, const Row* row) const;

 private:
  std::shared_ptr<const Catalog> PresentCatalog() const;

  const ExecutionContext& context_;
  std::set<TableId> leaves_;
  std::vector<const PartitionScan*> pending_;
  CatalogSource present_;
  std::vector<std::shared_ptr<const Catalog>> kept_;
};

// Whether a routine has changed the schema since the run began.
inline bool HasSchemaChanged(const ExecutionContext& context) {
  return context.partitions != nullptr && context.partitions->has_schema_changed();
}

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_OPEN_PARTITIONS_H_
