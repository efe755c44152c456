#include "sql/exec/scan/scan_passes.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/groups.h"
#include "sql/plan/statistics.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"
#include "sql/types/value_coding.h"

namespace sql {
namespace {

// Decodes entries, and tests them with a filter and the filters of joins.
class EntryTest {
 public:
  EntryTest(const RowDecoder* decoder, const Expression* filter, uint64_t* removed)
      : decoder_(*decoder), filter_(filter), removed_(removed) {}
  void AddJoin(const JoinFilter* join) { joins_.push_back(join); }
  bool passes_all() const { return filter_ == nullptr && joins_.empty(); }

  absl::StatusOr<bool> Passes(absl::string_view key, absl::string_view value) {
    ASSIGN_OR_RETURN(const bool own, decoder_.Decode(key, value, &row_));
    if (!own || (!joins_.empty() && !MayJoin())) return false;
    if (filter_ == nullptr) return true;
    ASSIGN_OR_RETURN(const bool holds, Holds(*filter_, {.row = &row_}));
    if (!holds && removed_ != nullptr) ++*removed_;
    return holds;
  }
  // The row of the last entry.
  const Row& row() const { return row_; }

 private:
  // Join filters that let this number of consecutive rows pass are not worth their cost.
  static constexpr int kMatchesMax = 256;

  bool MayJoin() {
    const bool matches = std::ranges::all_of(
        joins_, [this](const JoinFilter* join) { return join->MayContain(row_[join->slot]); });
    matches_ = matches ? matches_ + 1 : 0;
    if (matches_ == kMatchesMax) joins_.clear();
    return matches;
  }

  const RowDecoder& decoder_;
  const Expression* const filter_;
  uint64_t* const removed_;
  std::vector<const JoinFilter*> joins_;
  int matches_ = 0;
  Row row_;
};

class FilteringPass final : public txn::RowProgram::Pass {
 public:
  explicit FilteringPass(EntryTest test) : test_(std::move(test)) {}

  void Add(absl::string_view key, absl::string_view value) override {
    if (test_.Passes(key, value).value_or(true))
      rows_.push_back({txn::Key(key), std::string(value)});
  }
  std::vector<txn::ScannedRow> Finish() override { return std::move(rows_); }

 private:
  EntryTest test_;
  std::vector<txn::ScannedRow> rows_;
};

// --- Packs ---

void AppendPackedEntry(const PackedEntry& entry, std::string* pack) {
  pack->push_back(entry.passed ? 1 : 0);
  storage::AppendBytes(entry.key, pack);
  storage::AppendBytes(entry.value, pack);
}

// Keeps the entries whose rows come first in an order.
class TopEntries {
 public:
  explicit TopEntries(const TopRows* top) : top_(*top) {}

  void Add(const Row& row, const PackedEntry& entry) {
    const auto before = [this](const Kept& a, const Kept& b) {
      const int compared = CompareRows(top_.order, a.row, b.row);
      return compared != 0 ? compared < 0 : a.number < b.number;
    };
    if (heap_.size() < top_.count) {
      heap_.emplace_back();
    } else if (CompareRows(top_.order, row, heap_.front().row) < 0) {
      std::ranges::pop_heap(heap_, before);
    } else {
      return;
    }
    Kept& kept = heap_.back();
    kept.row = row;
    kept.number = added_++;
    kept.packed.clear();
    AppendPackedEntry(entry, &kept.packed);
    std::ranges::push_heap(heap_, before);
  }
  // Appends the entries in the order in which they were added.
  void Finish(std::string* pack) {
    std::ranges::sort(heap_, {}, &Kept::number);
    for (const Kept& kept : heap_) pack->append(kept.packed);
  }

 private:
  struct Kept {
    Row row;
    size_t number = 0;
    std::string packed;
  };

  const TopRows& top_;
  std::vector<Kept> heap_;  // The row that comes last is at the front.
  size_t added_ = 0;
};

class PackingPass final : public txn::RowProgram::Pass {
 public:
  PackingPass(EntryTest test, const ScanHints* hints) : test_(std::move(test)) {
    for (const JoinFilter& join : hints->joins) test_.AddJoin(&join);
    if (hints->top) top_.emplace(&*hints->top);
  }

  void Add(absl::string_view key, absl::string_view value) override {
    const PackedEntry entry{.passed = true, .key = key, .value = value};
    if (test_.passes_all() && !top_) {
      AppendPackedEntry(entry, &pack_);
    } else if (!Guarded([&] { return AddIfPasses(entry); }).ok()) {
      AppendPackedEntry({.passed = false, .key = key, .value = value}, &pack_);
    }
  }
  std::vector<txn::ScannedRow> Finish() override {
    if (top_) top_->Finish(&pack_);
    std::vector<txn::ScannedRow> rows;
    if (!pack_.empty()) rows.push_back({.key = {}, .value = std::move(pack_)});
    return rows;
  }

 private:
  absl::Status AddIfPasses(const PackedEntry& entry) {
    ASSIGN_OR_RETURN(const bool passes, test_.Passes(entry.key, entry.value));
    if (passes && top_) top_->Add(test_.row(), entry);
    if (passes && !top_) AppendPackedEntry(entry, &pack_);
    return absl::OkStatus();
  }

  EntryTest test_;
  std::optional<TopEntries> top_;
  std::string pack_;
};

// --- Aggregation. A result holds a group's keys and partial states, or an error ---

std::string WriteSums(const Row& row) {
  std::string value(1, '\1');
  storage::AppendVarint(row.size(), &value);
  for (const Datum& datum : row) AppendDatum(datum, &value);
  return value;
}

std::string WriteError(const absl::Status& error) {
  const ErrorReport report = ReportOf(error);
  std::string value(1, '\0');
  for (const std::string* text :
       {&report.sqlstate, &report.message, &report.detail, &report.hint}) {
    storage::AppendBytes(*text, &value);
  }
  storage::AppendFixed32(static_cast<uint32_t>(report.position), &value);
  return value;
}

class SummingPass final : public txn::RowProgram::Pass {
 public:
  SummingPass(EntryTest test, const std::vector<ExpressionPtr>* by,
              const std::vector<AggregateCallPlan>* calls)
      : test_(std::move(test)), groups_(by, calls, &context_) {}

  void Add(absl::string_view key, absl::string_view value) override {
    if (!status_.ok()) return;
    status_ = Guarded([&]() -> absl::Status {
      ASSIGN_OR_RETURN(const bool passes, test_.Passes(key, value));
      return passes ? groups_.Add(test_.row()).status() : absl::OkStatus();
    });
  }
  std::vector<txn::ScannedRow> Finish() override {
    std::vector<Row> sums;
    if (status_.ok()) status_ = Guarded([&] { sums = groups_.Save(); });
    if (!status_.ok()) return {{.key = {}, .value = WriteError(status_)}};
    std::vector<txn::ScannedRow> rows;
    rows.reserve(sums.size());
    for (const Row& row : sums) rows.push_back({.key = {}, .value = WriteSums(row)});
    return rows;
  }

 private:
  // The memory limit for aggregating one page.
  static constexpr size_t kMemoryMax = 64 << 20;

  EntryTest test_;
  MemoryBudget memory_{kMemoryMax};
  const ExecutionContext context_{.memory = &memory_};
  Groups groups_;
  absl::Status status_;
};

// --- Tallies and samples ---

constexpr char kTallyKey[] = "#";  // The key of a stored row is longer.

class TallyingPass final : public txn::RowProgram::Pass {
 public:
  explicit TallyingPass(absl::FunctionRef<ScanPassPtr(uint64_t*)> begin)
      : pass_(begin(&removed_)) {}

  void Add(absl::string_view key, absl::string_view value) override {
    ++read_;
    pass_->Add(key, value);
  }
  std::vector<txn::ScannedRow> Finish() override {
    std::vector<txn::ScannedRow> rows = pass_->Finish();
    rows.push_back({.key = kTallyKey, .value = {}});
    for (const uint64_t count : {read_, removed_}) storage::AppendVarint(count, &rows.back().value);
    return rows;
  }

 private:
  uint64_t read_ = 0;
  uint64_t removed_ = 0;
  const ScanPassPtr pass_;
};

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
  SamplingPass(const Table* table, const IndexCodec* codec, const RowDecoder* decoder,
               uint64_t hash_max)
      : table_(*table), keys_(codec, {}), decoder_(*decoder), hash_max_(hash_max) {}

  // A row that cannot be decoded is left to the queries that read it.
  void Add(absl::string_view key, absl::string_view value) override {
    if (!keys_.Decode(key, value, &row_).value_or(false)) return;
    ++count_;
    const uint64_t hash = SampleHashOf(key);
    Row row;
    if (hash > hash_max_ || !decoder_.Decode(key, value, &row).value_or(false)) return;
    txn::ScannedRow& sampled = output_.emplace_back();
    storage::AppendFixed64(hash, &sampled.key);
    for (size_t i = 0; i < row.size(); ++i)
      AppendDatum(Sampled(table_.columns[i].type, std::move(row[i])), &sampled.value);
  }
  std::vector<txn::ScannedRow> Finish() override {
    storage::AppendVarint(count_, &output_.front().value);
    return std::move(output_);
  }

 private:
  const Table& table_;
  const RowDecoder keys_;  // Tells the table's own rows from those that are interleaved with them.
  const RowDecoder& decoder_;
  const uint64_t hash_max_;
  Row row_;
  uint64_t count_ = 0;
  std::vector<txn::ScannedRow> output_ = std::vector<txn::ScannedRow>(1);
};

}  // namespace

ScanPassPtr BeginTallying(absl::FunctionRef<ScanPassPtr(uint64_t* removed)> begin) {
  return std::make_unique<TallyingPass>(begin);
}

bool IsTally(const txn::ScannedRow& row) { return row.key.size() == 1 && row.key == kTallyKey; }

uint64_t TakeTallies(std::vector<txn::ScannedRow>* output, StepFigures* figures) {
  uint64_t read = 0;
  uint64_t removed = 0;
  std::erase_if(*output, [&](const txn::ScannedRow& row) {
    if (!IsTally(row)) return false;
    storage::Decoder tally(row.value);
    read += tally.TakeVarint();
    removed += tally.TakeVarint();
    return true;
  });
  if (figures != nullptr) {
    figures->read += read;
    figures->removed += removed;
  }
  return read;
}

ScanPassPtr BeginSampling(const Table* table, const IndexCodec* codec, const RowDecoder* decoder,
                          uint64_t hash_max) {
  return std::make_unique<SamplingPass>(table, codec, decoder, hash_max);
}

ScanPassPtr BeginFiltering(const RowDecoder* decoder, const Expression* filter, uint64_t* removed) {
  return std::make_unique<FilteringPass>(EntryTest(decoder, filter, removed));
}

ScanPassPtr BeginPacking(const RowDecoder* decoder, const Expression* filter,
                         const ScanHints* hints, uint64_t* removed) {
  return std::make_unique<PackingPass>(EntryTest(decoder, filter, removed), hints);
}

ScanPassPtr BeginSumming(const RowDecoder* decoder, const Expression* filter,
                         const std::vector<ExpressionPtr>* by,
                         const std::vector<AggregateCallPlan>* calls, uint64_t* removed) {
  return std::make_unique<SummingPass>(EntryTest(decoder, filter, removed), by, calls);
}

absl::StatusOr<Row> ReadSums(absl::string_view value) {
  storage::Decoder in(value);
  if (in.TakeByte() == 0) {
    ErrorReport report;
    for (std::string* text : {&report.sqlstate, &report.message, &report.detail, &report.hint}) {
      *text = std::string(in.TakeBytes());
    }
    report.position = static_cast<int>(in.TakeFixed32());
    RETURN_IF_ERROR(in.Finish("a partial aggregate"));
    return SqlError(std::move(report));
  }
  const uint64_t count = in.TakeVarint();
  Row row;
  for (uint64_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(Datum datum, TakeDatum(&in));
    row.push_back(std::move(datum));
  }
  RETURN_IF_ERROR(in.Finish("a partial aggregate"));
  return row;
}

}  // namespace sql
