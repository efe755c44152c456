#include "sql/exec/kept_rows.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "runtime/status_macros.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

class CommonTableCursor final : public Cursor {
 public:
  CommonTableCursor(const CommonTablePlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await context_.kept->Of(plan_, &context_).Read(next_));
    next_ += batch.size();
    co_return batch;
  }

 private:
  const CommonTablePlan& plan_;
  ExecutionContext& context_;
  size_t next_ = 0;
};

class HashedScanCursor final : public Cursor {
 public:
  HashedScanCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (scan_ == nullptr && candidates_ == nullptr) CO_RETURN_IF_ERROR(co_await Begin());
    if (scan_ != nullptr) co_return co_await scan_->Next();
    Batch batch;
    const uint64_t rows_max = std::min<uint64_t>(left_, std::exchange(expected_, kBatchRows));
    for (BatchMeter meter;
         next_ < candidates_->size() && batch.size() < rows_max && !meter.IsFull(batch); ++next_) {
      const Row& row = (*candidates_)[next_];
      CO_ASSIGN_OR_RETURN(const bool holds, Holds(*plan_.hashed->condition, On(&context_, &row)));
      if (holds) batch.emplace_back(row.begin(), row.begin() + std::ssize(plan_.columns));
    }
    left_ -= batch.size();
    co_return batch;
  }
  void Expect(size_t rows) override { expected_ = std::max<size_t>(rows, 1); }

 private:
  Task<absl::Status> Begin() {
    HashedRows& rows = context_.kept->Of(*plan_.hashed, &context_);
    CO_ASSIGN_OR_RETURN(const bool loaded, co_await rows.BeginRun());
    // If a probe fails, the scan decides whether the other conditions let that error occur.
    if (loaded) candidates_ = rows.Candidates().value_or(nullptr);
    if (candidates_ == nullptr) {
      scan_ = OpenScan(plan_, &context_);
      scan_->Expect(expected_);
    }
    CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
    left_ = limit.value_or(UINT64_MAX);
    co_return absl::OkStatus();
  }

  const ScanPlan& plan_;
  ExecutionContext& context_;
  CursorPtr scan_;  // After Begin(), either this or `candidates_` is set.
  const std::vector<Row>* candidates_ = nullptr;
  size_t next_ = 0;
  uint64_t left_ = 0;
  size_t expected_ = kBatchRows;
};

}  // namespace

Task<absl::Status> StoreAll(Cursor* input, RowStore* rows) {
  for (;;) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input->Next());
    if (batch.empty()) co_return absl::OkStatus();
    for (Row& row : batch) CO_RETURN_IF_ERROR(rows->Add(std::move(row)));
  }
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

Task<absl::StatusOr<bool>> HashedRows::BeginRun() {
  if (runs_++ != plan_.after_runs) co_return loaded_;
  const absl::StatusOr<bool> loaded = co_await Load();
  // A data exception (class 22) may come from a row that no run would have read.
  if (!loaded.ok() && !absl::StartsWith(ReportOf(loaded.status()).sqlstate, "22")) co_return loaded;
  loaded_ = loaded.value_or(false);
  if (!loaded_) {
    buckets_.clear();
    memory_.GiveAll();
  }
  co_return loaded_;
}

Task<absl::StatusOr<bool>> HashedRows::Load() {
  // The table cannot spill, and scanning again is much slower, so it may exceed work_mem.
  constexpr size_t kWorkMemFactor = 8;
  const CursorPtr all = OpenPlan(*plan_.all, &context_);
  for (;;) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await all->Next());
    if (batch.empty()) co_return true;
    if (context_.memory->ShouldSpill(memory_.held() / kWorkMemFactor)) co_return false;
    for (Row& row : batch) {
      CO_ASSIGN_OR_RETURN(const std::optional<size_t> hash, HashOf(plan_.keys, &row));
      if (!hash) continue;
      if (!memory_.Take(BytesOf(row)).ok()) co_return false;
      buckets_[*hash].push_back(std::move(row));
    }
  }
}

absl::StatusOr<std::optional<size_t>> HashedRows::HashOf(const std::vector<ExpressionPtr>& values,
                                                         const Row* row) const {
  size_t hash = 0;
  for (size_t i = 0; i < values.size(); ++i) {
    ASSIGN_OR_RETURN(const Datum value, Evaluate(*values[i], On(&context_, row)));
    if (value.is_null()) return std::nullopt;
    hash = 1'000'003 * hash + Hash(plan_.keys[i]->type, value);
  }
  return hash;
}

absl::StatusOr<const std::vector<Row>*> HashedRows::Candidates() const {
  static const std::vector<Row> kNoRows;
  ASSIGN_OR_RETURN(const std::optional<size_t> hash, HashOf(plan_.probes, nullptr));
  const auto bucket = hash ? buckets_.find(*hash) : buckets_.end();
  return bucket == buckets_.end() ? &kNoRows : &bucket->second;
}

CursorPtr OpenHashedScan(const ScanPlan& node, ExecutionContext* context) {
  return std::make_unique<HashedScanCursor>(&node, context);
}

CursorPtr OpenStep(const CommonTablePlan& node, ExecutionContext* context) {
  return std::make_unique<CommonTableCursor>(&node, context);
}

}  // namespace sql
