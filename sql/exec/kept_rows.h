// Rows that outlive the step that first reads them: materialized WITH queries, and the hash tables
// that replace the repeated scans of correlated subqueries.
//
// Owner:  the statement's top cursor.
#ifndef SQL_EXEC_KEPT_ROWS_H_
#define SQL_EXEC_KEPT_ROWS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/spill/row_store.h"
#include "sql/exec/step.h"

namespace sql {

// One run of a WITH query, which advances only as far as its readers ask.
class MaterializedQuery {
 public:
  MaterializedQuery(const Plan& query, ExecutionContext* context)
      : query_(OpenPlan(query, context)), rows_(context->memory) {}

  // Returns a batch that starts with the row at `first`.
  runtime::Task<absl::StatusOr<Batch>> Read(size_t first);
  runtime::Task<absl::Status> RunToEnd();

 private:
  CursorPtr query_;  // Null after its end.
  RowStore rows_;
};

// The hash table of a HashedScan. Its rows are sorted by hash, so they can spill to disk.
class HashedRows {
 public:
  HashedRows(const HashedScan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context), rows_(context->memory), memory_(context) {}

  // Counts a run of the scan, and returns whether this table can answer it.
  runtime::Task<absl::StatusOr<bool>> BeginRun();
  // The positions of the rows that may match the current outer row, in the order of the plan.
  struct Bucket {
    size_t begin = 0;
    size_t end = 0;
  };
  absl::StatusOr<Bucket> Candidates() const;
  // The result is valid until the next call.
  absl::StatusOr<const Row*> At(size_t position) { return reader_.Get(position); }

 private:
  runtime::Task<absl::Status> Load();
  // Returns nullopt if a value is null.
  absl::StatusOr<std::optional<size_t>> HashOf(const std::vector<ExpressionPtr>& values,
                                               const Row* row) const;

  const HashedScan& plan_;
  ExecutionContext& context_;
  size_t runs_ = 0;
  bool loaded_ = false;
  RowStore rows_;
  RowStore::Reader reader_{&rows_};
  absl::flat_hash_map<size_t, Bucket> buckets_;
  MemoryHold memory_;
};

class KeptRows {
 public:
  MaterializedQuery& Of(const CommonTablePlan& plan, ExecutionContext* context) {
    if (plan.query == nullptr) return *lent_[plan.table];
    return queries_.try_emplace(plan.table, *plan.query, context).first->second;
  }
  // A WithPlan owns the runs of its queries, and names them before each read of its input.
  void Lend(size_t table, MaterializedQuery* query) { lent_[table] = query; }
  HashedRows& Of(const HashedScan& plan, ExecutionContext* context) {
    return scans_.try_emplace(plan.number, &plan, context).first->second;
  }

 private:
  std::map<size_t, HashedRows> scans_;
  std::map<size_t, MaterializedQuery> queries_;
  std::map<size_t, MaterializedQuery*> lent_;
};

// Opens a scan that has a HashedScan.
CursorPtr OpenHashedScan(const ScanPlan& node, ExecutionContext* context);
// Appends all remaining rows of `input` to `rows`.
runtime::Task<absl::Status> StoreAll(Cursor* input, RowStore* rows);

}  // namespace sql

#endif  // SQL_EXEC_KEPT_ROWS_H_
