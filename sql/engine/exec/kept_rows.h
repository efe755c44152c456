// Rows that outlive the step that first reads them: materialized WITH queries, the results of
// uncorrelated subqueries, and the hash tables that replace the scans of correlated ones.
//
// Owner:  the statement's top cursor.
#ifndef SQL_ENGINE_EXEC_KEPT_ROWS_H_
#define SQL_ENGINE_EXEC_KEPT_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/step.h"

namespace sql {

// One run of a WITH query, which advances only as far as its readers ask.
class MaterializedQuery {
 public:
  MaterializedQuery(const Plan& query, ExecutionContext* context)
      : query_(OpenPlan(query, context)), rows_(context->memory) {}

  // Returns a batch that starts with the row at `first`.
  runtime::Task<absl::StatusOr<Batch>> Read(size_t first);
  runtime::Task<absl::Status> RunToEnd();
  // See CursorHints::alternate. It holds for all readers from now on.
  void Alternate() {
    if (query_ != nullptr && !std::exchange(alternates_, true)) query_->Hint({.alternate = true});
  }

 private:
  CursorPtr query_;  // Null after its end.
  RowStore rows_;
  bool alternates_ = false;
};

// The values that a variable will have in the next runs of its subquery. It is only a hint.
struct AnnouncedRuns {
  uint64_t number = 0;  // It rises with each announcement.
  Row values = {};
};

// The hash table of a HashedScan. Its rows are sorted by hash, so they can spill to disk.
//
// It has either all rows, or at least those whose keys pass filters that were made from announced
// runs. Then it answers only the runs whose probes pass the same filters.
class HashedRows {
 public:
  HashedRows(const HashedScan* plan, ExecutionContext* context)
      : plan_(*plan), rows_(context->memory), memory_(context) {}

  // Counts a run of the scan, and returns whether this table can answer it. A rehearsal does not
  // count.
  runtime::Task<absl::StatusOr<bool>> BeginRun(ExecutionContext* context);
  // Counts the rows of a system view that a single run has built.
  void CountViewRows(size_t rows) { view_rows_ += rows; }
  // The positions of the rows that may match the current outer row, in the order of the plan.
  struct Bucket {
    size_t begin = 0;
    size_t end = 0;
  };
  absl::StatusOr<Bucket> Candidates(const ExecutionContext* context) const;
  // The result is valid until the next call.
  absl::StatusOr<const Row*> At(size_t position) { return reader_.Get(position); }

 private:
  struct ProbeFilter {
    size_t variable = 0;
    JoinFilter filter;
  };

  // Whether the table has all rows that the current run needs.
  bool Answers(const ExecutionContext& context) const;
  // Returns the filters for enough runs that were announced since the last call, or else none.
  std::vector<ProbeFilter> TakeAnnounced(const ExecutionContext& context);
  void Clear();
  // Whether the single runs have done so much work that the table is cheaper.
  bool IsDue() const;
  runtime::Task<absl::Status> Load(ExecutionContext* context);
  // Returns nullopt if a value is null.
  absl::StatusOr<std::optional<size_t>> HashOf(const std::vector<ExpressionPtr>& values,
                                               const Evaluation& in) const;

  const HashedScan& plan_;
  size_t runs_ = 0;
  size_t view_rows_ = 0;
  bool failed_ = false;
  bool loaded_ = false;
  std::vector<ProbeFilter> filters_;  // Empty if all rows are loaded.
  std::map<size_t, uint64_t> seen_;   // The last announcement, by the position of the probe.
  RowStore rows_;
  RowStore::Reader reader_{&rows_};
  absl::flat_hash_map<size_t, Bucket> buckets_;
  MemoryHold memory_;
};

class KeptRows {
 public:
  MaterializedQuery& Of(const CommonTablePlan& plan, ExecutionContext* context) {
    if (plan.query == nullptr) return Borrow(plan.table);
    return queries_.try_emplace(plan.table, *plan.query, context).first->second;
  }
  HashedRows& Of(const HashedScan& plan, ExecutionContext* context) {
    return scans_.try_emplace(plan.number, &plan, context).first->second;
  }

  AnnouncedRuns& RunsWith(size_t variable) { return announced_[variable]; }

  // The rows that the statement's scans of system views have built, before any filter.
  size_t& view_rows() { return view_rows_; }

  // A run of a WithPlan owns the runs of its queries, and lends them before each read of its input.
  uint64_t BeginWith() { return ++with_runs_; }
  void Lend(size_t table, MaterializedQuery* query, uint64_t run) { lent_[table] = {query, run}; }

  // A result that was computed from lent rows holds only until a WithPlan runs again.
  struct Dependence {
    uint64_t oldest_run = UINT64_MAX;  // The first run whose rows were read.
    uint64_t runs = 0;                 // The number of runs at the time.
  };
  // Call these around the computation, and pass the result of the first to the second.
  Dependence BeginResult() { return {std::exchange(oldest_read_, UINT64_MAX), with_runs_}; }
  Dependence EndResult(const Dependence& outer);
  // Returns whether the result still holds. If so, a result that encloses it depends on the same.
  bool Reuse(const Dependence& result);

  struct Result {
    std::optional<Datum> value = {};
    Dependence dependence = {};
  };
  // The place for the result of a shared subquery.
  Result& Of(const SubqueryPlan& plan) { return results_[plan.subquery->step]; }

 private:
  struct Lent {
    MaterializedQuery* query = nullptr;
    uint64_t run = 0;
  };

  MaterializedQuery& Borrow(size_t table);

  std::map<size_t, HashedRows> scans_;
  std::map<size_t, MaterializedQuery> queries_;
  std::map<size_t, Result> results_;
  std::map<size_t, Lent> lent_;
  size_t view_rows_ = 0;
  uint64_t with_runs_ = 0;
  uint64_t oldest_read_ = UINT64_MAX;
  std::map<size_t, AnnouncedRuns> announced_;
};

// Opens a scan that has a HashedScan.
CursorPtr OpenHashedScan(const ScanPlan& node, ExecutionContext* context);
// Appends all remaining rows of `input` to `rows`.
runtime::Task<absl::Status> StoreAll(Cursor* input, RowStore* rows);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_KEPT_ROWS_H_
