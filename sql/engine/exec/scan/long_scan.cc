#include "sql/engine/exec/scan/long_scan.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/scan/column_pack.h"
#include "sql/engine/exec/scan/index_reader.h"
#include "sql/engine/exec/scan/scan_passes.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/usage_tally.h"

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
        pages_(ReadInParallel(*plan, std::move(ranges),
                              std::bind_front(ScanAndTally, context->rows, context->links.usage,
                                              plan, std::move(packing.program), context->running),
                              /*in_order=*/true, *context)) {}

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    while (batch.empty()) {
      if (!has_entry()) {
        FreePage();
        CO_ASSIGN_OR_RETURN(page_, co_await pages_.NextFilled());
        if (page_.empty()) break;
      }
      CO_RETURN_IF_ERROR(DecodeEntries(&batch));
    }
    co_return batch;
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (!has_entry()) {
      FreePage();
      CO_ASSIGN_OR_RETURN(page_, co_await pages_.NextFilled());
      if (page_.empty()) co_return ColumnBatch();
    }
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    CO_RETURN_IF_ERROR(LoadColumns());
    if (columns_.empty() || !by_column()) co_return co_await Cursor::NextColumns();
    co_return columns_.TakeAll();
  }
  bool by_column() const override {
    return has_had_columns_ && (plan_.filter == nullptr || shards_filter_);
  }

 private:
  bool has_entry() const { return !columns_.empty() || !pack_.at_end() || next_ < page_.size(); }

  // The scan may have to wait for memory before its next page, so it frees the last one first.
  void FreePage() {
    columns_.Set({});
    pack_ = storage::Decoder("");
    page_.clear();
    next_ = 0;
  }

  // Opens the next pack if it must, and moves its next item to `columns_` if it is of that kind.
  absl::Status LoadColumns() {
    if (!columns_.empty()) return absl::OkStatus();
    if (pack_.at_end() && page_[next_].key.empty()) {
      pack_ = storage::Decoder(page_[next_++].value);
      if (pack_.at_end()) return absl::DataLossError("a page of a scan has an empty pack");
    }
    if (pack_.at_end() || static_cast<PackedItem>(pack_.rest().front()) != PackedItem::kColumns)
      return absl::OkStatus();
    pack_.TakeByte();
    ASSIGN_OR_RETURN(ColumnBatch batch, TakeColumns(&pack_));
    if (batch.size == 0 || batch.columns.size() != plan_.columns.size())
      return absl::DataLossError("a page of a scan has other columns than were asked for");
    columns_.Set(std::move(batch));
    if (pack_.at_end()) {  // An idle cursor need not keep these rows twice.
      pack_ = storage::Decoder("");
      std::string().swap(page_[next_ - 1].value);
    }
    has_had_columns_ = true;
    return absl::OkStatus();
  }

  absl::Status DecodeEntries(Batch* batch) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    batch->reserve(kBatchRows);
    BatchMeter meter;
    for (size_t i = 0; i < kBatchRows && has_entry() && !meter.IsFull(*batch); ++i) {
      Row row;
      bool passed = true;
      ASSIGN_OR_RETURN(bool wanted, TakeRow(&row, &passed));
      if (wanted && plan_.filter != nullptr && !(shards_filter_ && passed)) {
        ASSIGN_OR_RETURN(wanted, Holds(*plan_.filter, On(&context_, &row)));
        if (!wanted) CountFigure(context_, &StepFigures::removed);
      }
      if (wanted) batch->push_back(std::move(row));
    }
    return absl::OkStatus();
  }

  // Returns false if the entry belongs to another index. Clears `*passed` if no shard has tested
  // it.
  absl::StatusOr<bool> TakeRow(Row* row, bool* passed) {
    RETURN_IF_ERROR(LoadColumns());
    if (!columns_.empty()) {
      *row = columns_.TakeRow();
      return true;
    }
    if (pack_.at_end()) {
      const txn::ScannedRow& entry = page_[next_++];
      *passed = false;
      return decoder_.Decode(entry.key, entry.value, row);
    }
    *passed = static_cast<PackedItem>(pack_.TakeByte()) == PackedItem::kPassedEntry;
    const EntryView entry{.key = pack_.TakeBytes(), .value = pack_.TakeBytes()};
    if (pack_.failed()) return pack_.Finish("a page of a scan");
    return decoder_.Decode(entry.key, entry.value, row);
  }

  const ScanPlan& plan_;
  const ExecutionContext& context_;
  const IndexCodec codec_;
  const RowDecoder decoder_;
  const bool shards_filter_;
  txn::RangeReader pages_;
  std::vector<txn::ScannedRow> page_;
  size_t next_ = 0;
  storage::Decoder pack_{""};  // The unread items of the row before `next_`.
  PendingColumns columns_;     // The last item of this kind.
  bool has_had_columns_ = false;
};

}  // namespace

Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanAndTally(RowAccess* rows, UsageTally* usage,
                                                              const ScanPlan* plan,
                                                              txn::RowProgramPtr program,
                                                              StepFigures* figures,
                                                              std::vector<txn::ScanQuery> queries) {
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                      co_await rows->ScanEach(std::move(queries), plan->lock, std::move(program)));
  for (txn::ScanPage& page : pages) CountEntries(usage, *plan, TakeTallies(&page.rows, figures));
  co_return pages;
}

txn::RangeReader ReadInParallel(const ScanPlan& plan, std::vector<txn::KeyRange> ranges,
                                txn::RangeReader::ReadPages read, bool in_order,
                                const ExecutionContext& context, txn::ColumnMask also_locked) {
  constexpr size_t kLaterPageRows = 16 << 10;
  const Workspace* const workspace = context.memory->limits().workspace;
  const size_t cores = workspace != nullptr ? workspace->cores() : 1;
  const bool backward = in_order && plan.backward;
  if (backward) std::ranges::reverse(ranges);
  std::vector<txn::ScanQuery> queries;
  for (txn::KeyRange& range : context.rows->locator().CutAtShards(std::move(ranges))) {
    queries.push_back({std::move(range), backward, (in_order ? 4 : 1) * kBatchRows});
    queries.back().columns = ColumnsLockedBy(plan, *plan.index, context) | also_locked;
  }
  if (backward) std::ranges::reverse(queries);
  // If the order is free, the three replicas of each shard can work at once.
  const size_t pages_max = in_order
                               ? std::clamp<size_t>(cores, 8, 32)
                               : std::clamp<size_t>(3 * std::max(cores, queries.size()), 12, 64);
  return {std::move(queries),
          {.read = std::move(read),
           .in_order = in_order,
           .pages_max = pages_max,
           .later_rows = kLaterPageRows}};
}

CursorPtr OpenLongScan(const ScanPlan& plan, std::vector<txn::KeyRange> ranges, ScanHints hints,
                       bool reads_all, ExecutionContext* context) {
  return std::make_unique<LongScanCursor>(
      &plan, std::move(ranges),
      ScanProgram::MakePacking(plan, std::move(hints), reads_all, *context), context);
}

}  // namespace sql
