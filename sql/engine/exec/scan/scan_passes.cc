#include "sql/engine/exec/scan/scan_passes.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/scan/column_pack.h"
#include "sql/engine/expression/batches/batch_order.h"
#include "sql/engine/plan/estimates/statistics.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/value_coding.h"

namespace sql {
namespace {

class FilteringPass final : public BatchPass {
 public:
  explicit FilteringPass(const PassRules* rules) : BatchPass(rules) {}

 private:
  void Consume(ColumnBatch batch) override {
    NarrowDespiteErrors(&batch);
    for (const uint32_t row : batch.selected) {
      const EntryView entry = EntryAt(row);
      rows_.push_back({txn::Key(entry.key), std::string(entry.value)});
      bytes_ += entry.key.size() + entry.value.size();
    }
  }
  size_t output_bytes() const override { return bytes_; }
  std::vector<txn::ScannedRow> TakeOutput() override { return std::move(rows_); }

  std::vector<txn::ScannedRow> rows_;
  size_t bytes_ = 0;
};

// --- Packs ---

void AppendPackedEntry(bool passed, EntryView entry, std::string* pack) {
  pack->push_back(
      static_cast<char>(passed ? PackedItem::kPassedEntry : PackedItem::kUntestedEntry));
  storage::AppendBytes(entry.key, pack);
  storage::AppendBytes(entry.value, pack);
}

std::vector<txn::ScannedRow> OutputOfPack(std::string pack) {
  std::vector<txn::ScannedRow> rows;
  if (!pack.empty()) rows.push_back({.key = {}, .value = std::move(pack)});
  return rows;
}

class PackingPass final : public BatchPass {
 public:
  PackingPass(const PassRules* rules, bool by_column)
      : BatchPass(rules), by_column_(by_column), slots_(rules->layout.slots.size()) {
    std::iota(slots_.begin(), slots_.end(), 0);
  }

 private:
  void Consume(ColumnBatch batch) override {
    const Selection failed = NarrowDespiteErrors(&batch);
    if (batch.selected.empty()) return;
    if (by_column_ && failed.empty() && Guarded([&] { return Load(slots_, &batch); }).ok()) {
      pack_.push_back(static_cast<char>(PackedItem::kColumns));
      return AppendColumns(batch, &pack_);
    }
    for (const uint32_t row : batch.selected)
      AppendPackedEntry(!std::ranges::binary_search(failed, row), EntryAt(row), &pack_);
  }
  size_t output_bytes() const override { return pack_.size(); }
  std::vector<txn::ScannedRow> TakeOutput() override { return OutputOfPack(std::move(pack_)); }

  const bool by_column_;
  std::vector<size_t> slots_;  // All of them.
  std::string pack_;
};

// Packs the entries whose rows come first in an order.
class TopPass final : public BatchPass {
 public:
  explicit TopPass(const PassRules* rules)
      : BatchPass(rules),
        count_(rules->hints.top->count),
        order_(rules->hints.top->order),
        may_skip_(!rules->filter || rules->filter_is_harmless) {
    for (SortColumn& column : order_) {
      slots_.push_back(std::exchange(column.slot, slots_.size()));
      orders_.emplace_back(column.type);
    }
  }

 private:
  struct Kept {
    Row key = {};
    size_t number = 0;
    std::string packed = {};
  };

  bool is_full() const { return heap_.size() == count_; }

  bool MayUse(ShapeOfSlot shapes) const override {
    return !may_skip_ || !is_full() ||
           MayReachInBlock(order_[0], heap_.front().key[0], shapes(slots_[0]));
  }

  void Consume(ColumnBatch batch) override {
    const Selection failed = NarrowDespiteErrors(&batch);
    for (const uint32_t row : failed) AppendPackedEntry(false, EntryAt(row), &pack_);
    std::erase_if(batch.selected,
                  [&](uint32_t row) { return std::ranges::binary_search(failed, row); });
    if (batch.selected.empty()) return;
    const Selection passed = batch.selected;
    if (Guarded([&] { return AddPassed(&batch); }).ok()) return;
    // The gateway meets the same error when it decodes or sorts these rows.
    for (const uint32_t row : passed) AppendPackedEntry(true, EntryAt(row), &pack_);
  }

  absl::Status AddPassed(ColumnBatch* batch) {
    if (is_full()) {
      RETURN_IF_ERROR(Load({slots_[0]}, batch));
      KeepBeforeLast(batch);
      if (batch->selected.empty()) return absl::OkStatus();
    }
    RETURN_IF_ERROR(Load(slots_, batch));
    if (batch->selected.size() > count_) KeepFirst(batch);
    for (const uint32_t row : batch->selected) {
      Row key;
      for (const size_t slot : slots_) key.push_back(batch->columns[slot]->At(row));
      if (!is_full() || CompareRows(order_, key, heap_.front().key) < 0) Keep(std::move(key), row);
    }
    return absl::OkStatus();
  }

  // Drops the rows that the first column alone puts behind all kept ones.
  void KeepBeforeLast(ColumnBatch* batch) const {
    const ColumnValues last = ColumnValues::OfConstant(heap_.front().key[0], 1);
    const ColumnValues& values = *batch->columns[slots_[0]];
    const int most = slots_.size() == 1 ? -1 : 0;
    std::erase_if(batch->selected, [&](uint32_t row) {
      return orders_[0].CompareForSort(order_[0].order, values, row, last, 0) > most;
    });
  }

  void KeepFirst(ColumnBatch* batch) const {
    const auto before = [&](uint32_t a, uint32_t b) {
      for (size_t i = 0; i < slots_.size(); ++i) {
        const ColumnValues& values = *batch->columns[slots_[i]];
        if (const int compared = orders_[i].CompareForSort(order_[i].order, values, a, values, b))
          return compared < 0;
      }
      return a < b;
    };
    Selection& rows = batch->selected;
    std::ranges::nth_element(rows, rows.begin() + static_cast<ptrdiff_t>(count_), before);
    rows.resize(count_);
    std::ranges::sort(rows);
  }

  void Keep(Row key, size_t row) {
    const auto before = [this](const Kept& a, const Kept& b) {
      const int compared = CompareRows(order_, a.key, b.key);
      return compared != 0 ? compared < 0 : a.number < b.number;
    };
    if (is_full()) {
      std::ranges::pop_heap(heap_, before);
    } else {
      heap_.emplace_back();
    }
    Kept& kept = heap_.back();
    kept.key = std::move(key);
    kept.number = added_++;
    kept_bytes_ -= kept.packed.size();
    kept.packed.clear();
    AppendPackedEntry(true, EntryAt(row), &kept.packed);
    kept_bytes_ += kept.packed.size();
    std::ranges::push_heap(heap_, before);
  }

  size_t output_bytes() const override { return pack_.size() + kept_bytes_; }
  // The entries come in the order in which they were added.
  std::vector<txn::ScannedRow> TakeOutput() override {
    std::ranges::sort(heap_, {}, &Kept::number);
    for (const Kept& kept : heap_) pack_.append(kept.packed);
    return OutputOfPack(std::move(pack_));
  }

  const size_t count_;
  std::vector<SortColumn> order_;  // Its slots are those of Kept::key.
  std::vector<size_t> slots_;      // Those of the same columns in a batch.
  std::vector<BatchOrder> orders_;
  const bool may_skip_;     // A skipped block hides no error of the filter.
  std::vector<Kept> heap_;  // The row that comes last is at the front.
  size_t added_ = 0;
  size_t kept_bytes_ = 0;
  std::string pack_;
};

// --- Aggregation ---

// Each value of the output starts with this byte.
enum class SumsItem : uint8_t { kError = 0, kGroup = 1, kCounts = 2, kGroups = 3, kRows = 4 };

// The memory limits for summing one page. The lower one applies if the gateway can take over.
constexpr size_t kPassMemoryMax = 64 << 20;
constexpr size_t kRepeatablePassMemoryMax = 16 << 20;

bool IsSumsItem(const txn::ScannedRow& row, SumsItem item) {
  return row.key.empty() && row.value.starts_with(static_cast<char>(item));
}

std::string WriteColumnsOfSums(SumsItem item, const ColumnBatch& rows) {
  std::string value(1, static_cast<char>(item));
  AppendColumns(rows, &value);
  return value;
}

absl::StatusOr<ColumnBatch> TakeSingleGroups(absl::Span<txn::ScannedRow>* output) {
  Batch groups;
  for (BatchMeter meter;
       !output->empty() && IsSumsItem(output->front(), SumsItem::kGroup) && !meter.IsFull(groups);
       output->remove_prefix(1)) {
    storage::Decoder in(absl::string_view(output->front().value).substr(1));
    Row& group = groups.emplace_back();
    for (uint64_t left = in.TakeVarint(); left > 0; --left) {
      ASSIGN_OR_RETURN(group.emplace_back(), TakeDatum(&in));
    }
    RETURN_IF_ERROR(in.Finish("a partial aggregate"));
    if (group.size() != groups.front().size())
      return absl::DataLossError("partial aggregates differ in width");
  }
  return ColumnBatch::OfRows(groups, groups.front().size());
}

std::string WriteCounts(const std::vector<StepCounts>& counts) {
  std::string value(1, static_cast<char>(SumsItem::kCounts));
  for (const StepCounts& step : counts) {
    storage::AppendVarint(step.rows, &value);
    storage::AppendVarint(step.removed, &value);
  }
  return value;
}

std::string WriteSums(const Row& row) {
  std::string value(1, static_cast<char>(SumsItem::kGroup));
  storage::AppendVarint(row.size(), &value);
  for (const Datum& datum : row) AppendDatum(datum, &value);
  return value;
}

std::string WriteError(const absl::Status& error) {
  const ErrorReport report = ReportOf(error);
  std::string value(1, static_cast<char>(SumsItem::kError));
  for (const std::string* text :
       {&report.sqlstate, &report.message, &report.detail, &report.hint}) {
    storage::AppendBytes(*text, &value);
  }
  storage::AppendFixed32(static_cast<uint32_t>(report.position), &value);
  return value;
}

// --- Samples ---

// All nodes must compute the same hash, which rules out Abseil's.
uint64_t SampleHashOf(absl::string_view key) {
  uint64_t hash = 0;
  for (const char byte : key) {
    hash = (hash + static_cast<uint8_t>(byte) + 1) * 0x9e37'79b9'7f4a'7c15;
    hash ^= hash >> 32;
  }
  return hash * 0xbf58'476d'1ce4'e5b9;
}

class SamplingPass final : public txn::RowProgram::Pass {
 public:
  SamplingPass(const EntryLayout* layout, uint64_t hash_max)
      : layout_(*layout), hash_max_(hash_max) {
    for (const EntryLayout::Slot& slot : layout->slots) columns_.push_back(slot.position);
  }

  void Add(absl::string_view key, absl::string_view value) override {
    if (IsOwn(key) && Draws(key)) Sample(key, value);
  }
  void AddBlock(const std::shared_ptr<const storage::RowBlock>& block,
                absl::Span<const uint16_t> rows) override {
    const auto is_own = [this](const storage::SectionOutline& section) {
      return layout_.blocks.ShareOf(section) == BlockDecoder::Share::kAll;
    };
    const bool all_own = std::ranges::all_of(block->outline().sections(), is_own);
    const uint64_t before = count_;
    for (const uint16_t row : rows) {
      const absl::StatusOr<absl::string_view> key = block->ReadKey(row, &key_);
      if (!key.ok()) return Fail(key.status());
      if ((!all_own && !IsOwn(*key)) || !Draws(*key)) continue;
      const absl::StatusOr<absl::string_view> value = block->ReadValue(row, &value_);
      if (!value.ok()) return Fail(value.status());
      Sample(*key, *value);
    }
    in_blocks_ += count_ - before;
  }
  std::vector<txn::ScannedRow> Finish() override {
    storage::AppendVarint(count_, &output_.front().value);
    if (in_blocks_ > 0) storage::AppendVarint(in_blocks_, &output_.front().value);
    return std::move(output_);
  }

 private:
  // A row that cannot be decoded is left to the queries that read it.
  bool IsOwn(absl::string_view key) { return layout_.keys.Decode(key, {}, &row_).value_or(false); }
  // Counts a row of the table, and returns whether it belongs to the sample.
  bool Draws(absl::string_view key) {
    ++count_;
    return SampleHashOf(key) <= hash_max_;
  }
  void Sample(absl::string_view key, absl::string_view value) {
    std::optional<Row> row = layout_.codec.Decode(key, value, columns_).value_or(std::nullopt);
    if (!row) return;
    txn::ScannedRow& sampled = output_.emplace_back();
    storage::AppendFixed64(SampleHashOf(key), &sampled.key);
    for (size_t i = 0; i < row->size(); ++i)
      AppendDatum(Sampled(layout_.slots[i].column->type, std::move((*row)[i])), &sampled.value);
  }

  const EntryLayout& layout_;
  const uint64_t hash_max_;
  std::vector<size_t> columns_;
  Row row_;
  std::string key_;
  std::string value_;
  uint64_t count_ = 0;
  uint64_t in_blocks_ = 0;
  std::vector<txn::ScannedRow> output_ = std::vector<txn::ScannedRow>(1);
};

absl::Status TakeErrorOfSums(storage::Decoder* in) {
  ErrorReport report;
  for (std::string* text : {&report.sqlstate, &report.message, &report.detail, &report.hint}) {
    *text = std::string(in->TakeBytes());
  }
  report.position = static_cast<int>(in->TakeFixed32());
  RETURN_IF_ERROR(in->Finish("a partial aggregate"));
  return SqlError(std::move(report));
}

}  // namespace

SummingPass::SummingPass(const PassRules* rules, const PassSteps* steps, const GroupRules* groups)
    : BatchPass(rules),
      form_(rules->sums),
      group_rules_(*groups),
      steps_(*steps),
      counts_(steps->size() + 1),
      memory_(form_ == SumsForm::kSingleGroups ? kPassMemoryMax : kRepeatablePassMemoryMax),
      groups_(groups, &memory_) {}

void SummingPass::Consume(ColumnBatch batch) {
  if (!error_.ok()) return;
  error_ = Guarded([&]() -> absl::Status {
    // The error of an earlier row comes first.
    absl::Status filtered = Narrow(&batch);
    if (!batch.selected.empty()) RETURN_IF_ERROR(Sum(std::move(batch)));
    return filtered;
  });
}

absl::Status SummingPass::Sum(ColumnBatch batch) {
  RETURN_IF_ERROR(Load(steps_.slots(), &batch));
  return RunSteps(std::move(batch));
}

absl::Status SummingPass::RunSteps(ColumnBatch batch) {
  return steps_.Run({}, std::move(batch), absl::MakeSpan(counts_), [this](const ColumnBatch& rows) {
    if (form_ != SumsForm::kUnsummedRows) return groups_.Add(rows);
    OutputUnsummed(rows);
    return absl::OkStatus();
  });
}

void SummingPass::OutputUnsummed(const ColumnBatch& rows) {
  ColumnBatch read{.size = rows.size, .selected = rows.selected};
  for (const size_t slot : group_rules_.slots) read.columns.push_back(rows.columns[slot]);
  output_.push_back({.key = {}, .value = WriteColumnsOfSums(SumsItem::kRows, read)});
  unsummed_bytes_ += output_.back().value.size();
}

void SummingPass::OutputGroups() {
  const Selection all = EveryRow(groups_.size());
  for (size_t first = 0; first < all.size(); first += kColumnBatchRows) {
    const ColumnBatch saved = groups_.Save(RowNumbers(all).subspan(first, kColumnBatchRows));
    if (form_ == SumsForm::kGroupsByColumn) {
      output_.push_back({.key = {}, .value = WriteColumnsOfSums(SumsItem::kGroups, saved)});
      continue;
    }
    for (const Row& group : saved.ToRows())
      output_.push_back({.key = {}, .value = WriteSums(group)});
  }
}

std::vector<txn::ScannedRow> SummingPass::TakeOutput() {
  if (error_.ok()) error_ = Guarded([&] { OutputGroups(); });
  if (!error_.ok()) return {{.key = {}, .value = WriteError(error_)}};
  if (steps_.size() > 0 || form_ != SumsForm::kSingleGroups)
    output_.push_back({.key = {}, .value = WriteCounts(counts_)});
  return std::move(output_);
}

ScanPassPtr BeginSampling(const PassRules* rules, uint64_t hash_max) {
  return std::make_unique<SamplingPass>(&rules->layout, hash_max);
}

ScanPassPtr BeginFiltering(const PassRules* rules) {
  return std::make_unique<FilteringPass>(rules);
}

ScanPassPtr BeginPacking(const PassRules* rules, bool by_column) {
  if (rules->hints.top && !rules->hints.top->order.empty()) return std::make_unique<TopPass>(rules);
  return std::make_unique<PackingPass>(rules, by_column);
}

absl::StatusOr<PageSums> TakeSums(absl::Span<txn::ScannedRow>* output) {
  PageSums sums;
  if (IsSumsItem(output->front(), SumsItem::kGroup)) {
    ASSIGN_OR_RETURN(sums.rows, TakeSingleGroups(output));
    return sums;
  }
  storage::Decoder in(output->front().value);
  output->remove_prefix(1);
  const auto item = static_cast<SumsItem>(in.TakeByte());
  if (item == SumsItem::kError) return TakeErrorOfSums(&in);
  if (item == SumsItem::kCounts) {
    while (!in.at_end() && !in.failed())
      sums.counts.push_back({.rows = in.TakeVarint(), .removed = in.TakeVarint()});
  } else if (item == SumsItem::kGroups || item == SumsItem::kRows) {
    sums.are_groups = item == SumsItem::kGroups;
    ASSIGN_OR_RETURN(sums.rows, TakeColumns(&in));
  }
  RETURN_IF_ERROR(in.Finish("a partial aggregate"));
  return sums;
}

bool IsOverflowOfSums(const txn::ScannedRow& row) {
  return IsSumsItem(row, SumsItem::kError) &&
         storage::Decoder(absl::string_view(row.value).substr(1)).TakeBytes() ==
             sqlstate::kOutOfMemory;
}

}  // namespace sql
