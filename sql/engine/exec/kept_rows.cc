#include "sql/engine/exec/kept_rows.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/rehearsal.h"
#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/stack_depth.h"

namespace sql {

using runtime::Task;

namespace {

// Whether a built-in function can raise this error for a bad or large argument, or for the name of
// an object that does not exist.
bool MayComeFromValue(absl::string_view state) {
  constexpr absl::string_view kClasses[] = {"0A", "22", "23", "3F", "42", "54"};
  return std::ranges::count(kClasses, state.substr(0, 2)) > 0;
}

class CommonTableCursor final : public Cursor {
 public:
  CommonTableCursor(const CommonTablePlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    // Each query of a chain is planned on its own, so the planner has not seen the whole depth.
    CO_RETURN_IF_ERROR(CheckStackDepth());
    MaterializedQuery& query = context_.kept->Of(plan_, &context_);
    if (alternates_) query.Alternate();
    CO_ASSIGN_OR_RETURN(Batch batch, co_await query.Read(next_));
    next_ += batch.size();
    co_return batch;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.alternate && !alternates_) {
      alternates_ = plan_.query != nullptr ? RunHasEffects(*plan_.query, context_)
                                           : context_.has_volatile_calls;
    }
    return alternates_;
  }

 private:
  const CommonTablePlan& plan_;
  ExecutionContext& context_;
  size_t next_ = 0;
  bool alternates_ = false;
};

class WithCursor final : public Cursor {
 public:
  WithCursor(const WithPlan* plan, ExecutionContext* context)
      : kept_(*context->kept), run_(kept_.BeginWith()), input_(OpenPlan(*plan->input, context)) {
    for (const CommonTablePlan& query : plan->queries)
      queries_.try_emplace(query.table, *query.query, context);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    for (auto& [table, query] : queries_) kept_.Lend(table, &query, run_);
    return input_->Next();
  }
  bool TakeHints(const CursorHints& hints) override { return input_->Hint(hints.Pace()); }

 private:
  KeptRows& kept_;
  const uint64_t run_;
  std::map<size_t, MaterializedQuery> queries_;
  const CursorPtr input_;
};

class HashedScanCursor final : public Cursor {
 public:
  HashedScanCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context), rows_(context->kept->Of(*plan->hashed, context)) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (scan_ == nullptr && !candidates_.ok()) CO_RETURN_IF_ERROR(co_await Begin());
    if (scan_ != nullptr) {
      const size_t view_rows = context_.kept->view_rows();
      absl::StatusOr<Batch> batch = co_await scan_->Next();
      if (plan_.hashed->lookup != nullptr)
        rows_.CountViewRows(context_.kept->view_rows() - view_rows);
      co_return batch;
    }
    Batch batch;
    const uint64_t rows_max = std::min<uint64_t>(left_, std::exchange(expected_, kBatchRows));
    for (BatchMeter meter;
         candidates_->begin < candidates_->end && batch.size() < rows_max && !meter.IsFull(batch);
         ++candidates_->begin) {
      CO_ASSIGN_OR_RETURN(const Row* const row, rows_.At(candidates_->begin));
      CO_ASSIGN_OR_RETURN(const bool holds, Holds(*plan_.hashed->condition, On(&context_, row)));
      if (holds) batch.emplace_back(row->begin(), row->begin() + std::ssize(plan_.columns));
    }
    left_ -= batch.size();
    co_return batch;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) expected_ = std::max<size_t>(*hints.rows, 1);
    return false;
  }

 private:
  Task<absl::Status> Begin() {
    CO_ASSIGN_OR_RETURN(const bool loaded, co_await rows_.BeginRun(&context_));
    // If a probe fails, the scan decides whether the other conditions let that error occur.
    if (loaded) candidates_ = rows_.Candidates(&context_);
    if (!candidates_.ok()) {
      const PlanPtr& lookup = plan_.hashed->lookup;
      scan_ = plan_.index != nullptr ? OpenScan(plan_, &context_)
              : lookup != nullptr    ? OpenPlan(*lookup, &context_)
                                     : OpenStep(view_filter_, &context_);
      scan_->Hint({.rows = expected_});
    }
    CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
    left_ = limit.value_or(UINT64_MAX);
    co_return absl::OkStatus();
  }

  const ScanPlan& plan_;
  ExecutionContext& context_;
  HashedRows& rows_;
  // Takes the place of a single scan if there is no index.
  const FilterPlan view_filter_{plan_.hashed->all, plan_.hashed->condition};
  CursorPtr scan_;  // After Begin(), either this or `candidates_` is set.
  absl::StatusOr<HashedRows::Bucket> candidates_;
  uint64_t left_ = 0;
  size_t expected_ = kBatchRows;
};

}  // namespace

Task<absl::Status> StoreAll(Cursor* input, RowStore* rows) {
  while (!input->ended()) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input->Next());
    if (batch.empty()) break;
    for (Row& row : batch) CO_RETURN_IF_ERROR(rows->Add(std::move(row)));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Batch>> MaterializedQuery::Read(size_t first) {
  if (first == rows_.size() && query_ != nullptr) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await query_->Next());
    if (batch.empty()) query_.reset();
    for (const Row& row : batch) CO_RETURN_IF_ERROR(rows_.Add(row));
    co_return batch;
  }
  RowStore::Reader reader(&rows_);
  co_return CollectBatch(rows_.size() - first, [&]() -> absl::StatusOr<Row> {
    ASSIGN_OR_RETURN(const Row* const row, reader.Get(first++));
    return *row;
  });
}

Task<absl::Status> MaterializedQuery::RunToEnd() {
  if (const CursorPtr query = std::move(query_)) co_return co_await StoreAll(query.get(), &rows_);
  co_return absl::OkStatus();
}

bool HashedRows::IsDue() const {
  constexpr size_t kViewRowsMax = 4000;
  return runs_ >= plan_.after_runs || view_rows_ >= kViewRowsMax;
}

bool HashedRows::Answers(const ExecutionContext& context) const {
  return loaded_ && std::ranges::all_of(filters_, [&context](const ProbeFilter& probe) {
           const Datum& value = context.variables[probe.variable];
           return value.is_null() || probe.filter.KeepsAllRowsWith(value);
         });
}

std::vector<HashedRows::ProbeFilter> HashedRows::TakeAnnounced(const ExecutionContext& context) {
  std::vector<ProbeFilter> filters;
  for (size_t i = 0; i < plan_.keys.size() && plan_.announced_min != SIZE_MAX; ++i) {
    const auto* const column = As<ColumnRef>(plan_.keys[i]);
    const auto* const probe = As<VariableRef>(plan_.probes[i]);
    if (column == nullptr || probe == nullptr) continue;
    const AnnouncedRuns& runs = context.kept->RunsWith(probe->index);
    if (std::exchange(seen_[i], runs.number) == runs.number ||
        runs.values.size() < plan_.announced_min)
      continue;
    std::optional<JoinFilter> filter =
        JoinFilter::Make(column->slot, plan_.keys[i]->type, runs.values.size());
    if (!filter) continue;
    for (const Datum& value : runs.values) filter->Add(value);
    filters.push_back({probe->index, *std::move(filter)});
  }
  return filters;
}

void HashedRows::Clear() {
  loaded_ = false;
  rows_.Clear();
  reader_.Reset();
  buckets_.clear();
  memory_.GiveAll();
}

Task<absl::StatusOr<bool>> HashedRows::BeginRun(ExecutionContext* context) {
  bool answers = false;
  CO_RETURN_IF_ERROR(Guarded([&] { answers = Answers(*context); }));
  if (answers) co_return true;
  const bool is_due = IsDue();
  if (context->rehearsal != nullptr) {
    // The real run is about to load the table, so it will not read what a single scan would.
    if (is_due) co_return Rehearsal::Stop();
    co_return false;
  }
  ++runs_;
  if (failed_) co_return false;
  std::vector<ProbeFilter> filters;
  if (!is_due) {
    CO_RETURN_IF_ERROR(Guarded([&] { filters = TakeAnnounced(*context); }));
    if (filters.empty()) co_return false;
    runs_ += plan_.announced_min;
  }
  Clear();
  filters_ = std::move(filters);
  const absl::Status status = co_await Load(context);
  loaded_ = status.ok();
  if (loaded_) co_return Guarded([&]() -> absl::StatusOr<bool> { return Answers(*context); });
  failed_ = true;
  Clear();
  // Single scans need little memory, and may never read the row that raised the error.
  const std::string state = ReportOf(status).sqlstate;
  if (state == sqlstate::kOutOfMemory || MayComeFromValue(state)) co_return false;
  co_return status;
}

Task<absl::Status> HashedRows::Load(ExecutionContext* context) {
  const SortColumn by_hash{.slot = plan_.all->output.size(), .type = kBigintType};
  RowSorter sorter({by_hash}, context->memory);
  CursorPtr all = OpenPlan(*plan_.all, context);
  for (const ProbeFilter& probe : filters_) all->Hint({.matches = &probe.filter});
  for (;;) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await all->Next());
    if (batch.empty()) break;
    for (Row& row : batch) {
      CO_ASSIGN_OR_RETURN(const std::optional<size_t> hash, HashOf(plan_.keys, On(context, &row)));
      if (!hash) continue;
      row.emplace_back(static_cast<int64_t>(*hash));
      CO_RETURN_IF_ERROR(sorter.Add(std::move(row)));
    }
  }
  all.reset();
  CO_RETURN_IF_ERROR(sorter.Finish());
  while (sorter.remaining() > 0) {
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    CO_ASSIGN_OR_RETURN(Row row, sorter.Take());
    const auto [bucket, is_new] = buckets_.try_emplace(static_cast<size_t>(row.back().integer()),
                                                       Bucket{.begin = rows_.size()});
    if (is_new) CO_RETURN_IF_ERROR(memory_.Take(2 * sizeof(*bucket)));
    row.pop_back();
    CO_RETURN_IF_ERROR(rows_.Add(std::move(row)));
    bucket->second.end = rows_.size();
  }
  co_return absl::OkStatus();
}

absl::StatusOr<std::optional<size_t>> HashedRows::HashOf(const std::vector<ExpressionPtr>& values,
                                                         const Evaluation& in) const {
  size_t hash = 0;
  for (size_t i = 0; i < values.size(); ++i) {
    ASSIGN_OR_RETURN(const Datum value, Evaluate(*values[i], in));
    if (value.is_null()) return std::nullopt;
    hash = 1'000'003 * hash + Hash(plan_.keys[i]->type, value);
  }
  return hash;
}

absl::StatusOr<HashedRows::Bucket> HashedRows::Candidates(const ExecutionContext* context) const {
  ASSIGN_OR_RETURN(const std::optional<size_t> hash, HashOf(plan_.probes, On(context, nullptr)));
  const auto bucket = hash ? buckets_.find(*hash) : buckets_.end();
  return bucket == buckets_.end() ? Bucket() : bucket->second;
}

MaterializedQuery& KeptRows::Borrow(size_t table) {
  const Lent& lent = lent_[table];
  oldest_read_ = std::min(oldest_read_, lent.run);
  return *lent.query;
}

KeptRows::Dependence KeptRows::EndResult(const Dependence& outer) {
  // Runs that began within the computation are part of it.
  const uint64_t read = oldest_read_ <= outer.runs ? oldest_read_ : UINT64_MAX;
  oldest_read_ = std::min(outer.oldest_run, read);
  return {read, with_runs_};
}

bool KeptRows::Reuse(const Dependence& result) {
  if (result.oldest_run != UINT64_MAX && result.runs != with_runs_) return false;
  oldest_read_ = std::min(oldest_read_, result.oldest_run);
  return true;
}

CursorPtr OpenHashedScan(const ScanPlan& node, ExecutionContext* context) {
  return std::make_unique<HashedScanCursor>(&node, context);
}

CursorPtr OpenStep(const CommonTablePlan& node, ExecutionContext* context) {
  return std::make_unique<CommonTableCursor>(&node, context);
}

CursorPtr OpenStep(const WithPlan& node, ExecutionContext* context) {
  return std::make_unique<WithCursor>(&node, context);
}

}  // namespace sql
