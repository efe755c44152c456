#include "sql/exec/join/partitioned_join.h"

#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/types/internal_error.h"

namespace sql {

namespace {

absl::Status MoveToRun(Batch* batch, int64_t number, RowSorter* output) {
  for (Row& row : *batch) {
    row.emplace_back(number);
    RETURN_IF_ERROR(output->AddToRun(std::move(row)));
  }
  batch->clear();
  return absl::OkStatus();
}

runtime::Task<absl::Status> ProbeAll(RowStore* left, JoinTable* table, RowSorter* output) {
  Batch batch;
  JoinMeter meter;
  int64_t number = 0;
  for (size_t next = 0; table->in_row() || next < left->size();) {
    const absl::Status probed = Guarded([&]() -> absl::Status {
      if (!table->in_row()) {
        ASSIGN_OR_RETURN(Row row, left->Take(next++));
        number = row.back().integer();
        row.pop_back();
        RETURN_IF_ERROR(table->Begin(std::move(row)));
      }
      RETURN_IF_ERROR(table->Continue(&meter, &batch));
      return MoveToRun(&batch, number, output);
    });
    CO_RETURN_IF_ERROR(probed);
    if (table->waits()) co_await table->Wait();
  }
  co_return Guarded([&]() -> absl::Status {
    for (;;) {
      RETURN_IF_ERROR(table->AddUnmatched(&meter, &batch));
      if (batch.empty()) return output->EndRun();
      RETURN_IF_ERROR(MoveToRun(&batch, std::numeric_limits<int64_t>::max(), output));
    }
  });
}

}  // namespace

PartitionedJoin::PartitionedJoin(const HashJoinRules* rules, const ExecutionContext* context,
                                 int level)
    : rules_(*rules),
      context_(*context),
      level_(level),
      key_types_(TypesOf(rules->plan.left_keys)),
      left_(context->memory, level),
      right_(context->memory, level) {}

absl::Status PartitionedJoin::AddRight(Row row) {
  RETURN_IF_ERROR(EvaluateAll(rules_.plan.right_keys, &context_, &row, &key_));
  return right_.Add(HashOfKey(key_types_, key_), std::move(row));
}

absl::Status PartitionedJoin::AddRight(RowStore* rows, size_t first) {
  for (size_t i = first; i < rows->size(); ++i) {
    ASSIGN_OR_RETURN(Row row, rows->Take(i));
    RETURN_IF_ERROR(AddRight(std::move(row)));
  }
  rows->Clear();
  return absl::OkStatus();
}

absl::Status PartitionedJoin::AddLeft(Row row) {
  RETURN_IF_ERROR(EvaluateAll(rules_.plan.left_keys, &context_, &row, &key_));
  return left_.Add(HashOfKey(key_types_, key_), std::move(row));
}

runtime::Task<absl::Status> PartitionedJoin::Run(RowSorter* output) {
  for (;;) {
    CO_ASSIGN_OR_RETURN(const Pair pair, Guarded([&] { return NextPair(); }));
    if (pair.right == nullptr) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await ProbeAll(pair.left.get(), pair.right.get(), output));
  }
}

absl::StatusOr<PartitionedJoin::Pair> PartitionedJoin::NextPair() {
  if (finer_ != nullptr) {
    ASSIGN_OR_RETURN(Pair pair, finer_->NextPair());
    if (pair.right != nullptr) return pair;
    finer_.reset();
  }
  if (next_part_ == Partitions::kCount) return Pair();
  if (next_part_ == 0) {
    RETURN_IF_ERROR(left_.Flush());
    RETURN_IF_ERROR(right_.Flush());
  }
  RowStorePtr left = left_.Take(next_part_);
  const RowStorePtr right = right_.Take(next_part_++);
  auto table = std::make_unique<JoinTable>(&rules_, &context_);
  size_t loaded = 0;
  for (; loaded < right->size() && !table->IsFull(level_ + 1); ++loaded) {
    ASSIGN_OR_RETURN(Row row, right->Take(loaded));
    RETURN_IF_ERROR(table->Add(std::move(row)));
  }
  if (loaded == right->size()) return Pair{std::move(left), std::move(table)};

  finer_ = std::make_unique<PartitionedJoin>(&rules_, &context_, level_ + 1);
  RETURN_IF_ERROR(finer_->AddRight(&table->rows(), 0));
  table.reset();
  RETURN_IF_ERROR(finer_->AddRight(right.get(), loaded));
  for (size_t i = 0; i < left->size(); ++i) {
    ASSIGN_OR_RETURN(Row row, left->Take(i));
    RETURN_IF_ERROR(finer_->AddLeft(std::move(row)));
  }
  left->Clear();
  return finer_->NextPair();
}

}  // namespace sql
