#include "sql/exec/scan/long_scan.h"

#include <memory>
#include <utility>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/scan/parallel_scan.h"
#include "sql/exec/scan/scan_passes.h"
#include "sql/exec/scan/scan_program.h"
#include "sql/exec/step.h"

namespace sql {

using runtime::Task;

namespace {

class LongScanCursor final : public Cursor {
 public:
  LongScanCursor(const ScanPlan* plan, std::vector<txn::KeyRange> ranges,
                 ScanProgram::Packing packing, ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        codec_(*context->catalog, *plan->table, *plan->index),
        decoder_(&codec_, plan->columns),
        shards_filter_(packing.has_filter),
        pages_(context->rows, std::move(ranges),
               {.program = std::move(packing.program),
                .lock = plan->lock,
                .order = plan->backward ? Order::kBackward : Order::kForward,
                .first_page_rows = 4 * kBatchRows,
                .figures = context->running}) {}

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    while (batch.empty()) {
      if (!has_entry()) {
        CO_ASSIGN_OR_RETURN(page_, co_await pages_.Next());
        next_ = 0;
        if (page_.empty()) break;
      }
      CO_RETURN_IF_ERROR(DecodeEntries(&batch));
    }
    co_return batch;
  }

 private:
  using Order = ParallelScan::Order;

  bool has_entry() const { return !pack_.at_end() || next_ < page_.size(); }

  PackedEntry TakeEntry() {
    if (pack_.at_end()) {
      const txn::ScannedRow& row = page_[next_++];
      if (!row.key.empty()) return {.passed = false, .key = row.key, .value = row.value};
      pack_ = storage::Decoder(row.value);
    }
    return TakePackedEntry(&pack_);
  }

  absl::Status DecodeEntries(Batch* batch) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    batch->reserve(kBatchRows);
    for (size_t i = 0; i < kBatchRows && has_entry(); ++i) {
      const PackedEntry entry = TakeEntry();
      if (pack_.failed()) return pack_.Finish("a page of a scan");
      Row row;
      ASSIGN_OR_RETURN(bool wanted, decoder_.Decode(entry.key, entry.value, &row));
      if (wanted && plan_.filter != nullptr && !(shards_filter_ && entry.passed)) {
        ASSIGN_OR_RETURN(wanted, Holds(*plan_.filter, On(&context_, &row)));
        if (!wanted) CountFigure(context_, &StepFigures::removed);
      }
      if (wanted) batch->push_back(std::move(row));
    }
    return absl::OkStatus();
  }

  const ScanPlan& plan_;
  const ExecutionContext& context_;
  const IndexCodec codec_;
  const RowDecoder decoder_;
  const bool shards_filter_;
  ParallelScan pages_;
  std::vector<txn::ScannedRow> page_;
  size_t next_ = 0;
  storage::Decoder pack_{""};  // The unread entries of the row before `next_`.
};

}  // namespace

CursorPtr OpenLongScan(const ScanPlan& plan, std::vector<txn::KeyRange> ranges, ScanHints hints,
                       ExecutionContext* context) {
  return std::make_unique<LongScanCursor>(
      &plan, std::move(ranges), ScanProgram::MakePacking(plan, std::move(hints), *context),
      context);
}

}  // namespace sql
