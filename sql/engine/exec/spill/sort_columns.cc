#include "sql/engine/exec/spill/sort_columns.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/merge_sort.h"
#include "sql/engine/exec/spill/on_cores.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

// It has no initial values, so that a large array of them costs nothing before its first use.
struct PrefixedRow {
  uint64_t prefix;
  uint32_t row;
};
using PrefixedRows = absl::Span<PrefixedRow>;

constexpr uint64_t kPrefixSignBit = uint64_t{1} << 63;
// The prefix of a string has this many of its bytes. Its last byte is their number, or one more if
// the string goes on.
constexpr size_t kPrefixTextBytes = 7;

uint64_t PrefixOfReal(double value) {
  if (std::isnan(value)) return UINT64_MAX;
  const auto bits = std::bit_cast<uint64_t>(value == 0 ? 0.0 : value);
  return (bits & kPrefixSignBit) != 0 ? ~bits : bits | kPrefixSignBit;
}

uint64_t PrefixOfText(absl::string_view text) {
  uint64_t prefix = std::min(text.size(), kPrefixTextBytes + 1);
  for (size_t i = 0; i < std::min(text.size(), kPrefixTextBytes); ++i)
    prefix |= uint64_t{static_cast<uint8_t>(text[i])} << (56 - (8 * i));
  return prefix;
}

// Visits the entries in order, and obeys an interrupt.
template <typename Visit>
absl::Status ForEachPrefixed(PrefixedRows entries, const Visit& visit) {
  constexpr size_t kUncheckedMax = 16 << 10;
  for (size_t first = 0; first < entries.size(); first += kUncheckedMax) {
    if (first > 0) RETURN_IF_ERROR(runtime::CheckInterrupt());
    for (PrefixedRow& entry : entries.subspan(first, kUncheckedMax)) visit(entry);
  }
  return absl::OkStatus();
}

}  // namespace

// One sort. Its work is a list of ranges that are still out of order. These are disjoint, so each
// core can take some of them.
class ColumnOrder::Sorting {
 public:
  // Its rows agree in the keys before `key`, and in the first `offset` bytes of that one.
  struct Range {
    PrefixedRows entries;
    size_t key = 0;
    size_t offset = 0;
    bool has_prefixes = false;
  };
  using Ranges = std::vector<Range>;

  Sorting(const ColumnOrder* order, const ColumnBatch* rows, size_t limit)
      : order_(*order),
        columns_(rows->columns),
        storage_(std::make_unique_for_overwrite<PrefixedRow[]>(2 * rows->size)),
        entries_(storage_.get(), rows->size),
        limit_(std::min(limit, rows->size)) {}

  // Begins the sort, and deals the rest of it into at most `shares` lists of similar size.
  absl::StatusOr<std::vector<Ranges>> Begin(size_t shares) {
    uint32_t row = 0;
    RETURN_IF_ERROR(ForEachPrefixed(entries_, [&row](PrefixedRow& entry) { entry.row = row++; }));
    Ranges open;
    Push({.entries = entries_}, &open);
    if (shares == 1) return std::vector<Ranges>{std::move(open)};
    std::vector<Ranges> dealt(1);
    for (size_t in_last = 0; !open.empty();) {
      const Range range = open.back();
      open.pop_back();
      if (range.entries.size() > entries_.size() / shares / 2 && HasPrefixes(range)) {
        RETURN_IF_ERROR(runtime::CheckInterrupt());
        RETURN_IF_ERROR(Advance(range, &open));
        continue;
      }
      if (in_last * shares >= entries_.size()) {
        dealt.emplace_back();
        in_last = 0;
      }
      dealt.back().push_back(range);
      in_last += range.entries.size();
    }
    return dealt;
  }

  absl::Status Finish(Ranges open) const {
    constexpr size_t kUncheckedMax = 256;
    for (size_t unchecked = 0; !open.empty();) {
      const Range range = open.back();
      open.pop_back();
      unchecked += range.entries.size();
      if (unchecked > kUncheckedMax) {
        unchecked = 0;
        RETURN_IF_ERROR(runtime::CheckInterrupt());
      }
      RETURN_IF_ERROR(Advance(range, &open));
    }
    return absl::OkStatus();
  }

  std::vector<uint32_t> Result() const {
    std::vector<uint32_t> rows(limit_);
    for (size_t i = 0; i < limit_; ++i) rows[i] = entries_[i].row;
    return rows;
  }

 private:
  using Form = ColumnValues::Form;
  static constexpr size_t kInsertedMax = 16;
  static constexpr int kBitsMax = 11;

  const Key& KeyOf(const Range& range) const { return order_.keys_[range.key]; }
  const ColumnValues& ValuesOf(const Range& range) const { return *columns_[KeyOf(range).slot]; }
  PrefixedRow* SpareOf(const Range& range) const { return range.entries.data() + entries_.size(); }

  void Push(const Range& range, Ranges* open) const {
    if (range.entries.size() > 1 && range.key < order_.keys_.size() &&
        range.entries.data() < entries_.data() + limit_) {
      open->push_back(range);
    }
  }

  bool HasPrefixes(const Range& range) const {
    const Form form = ValuesOf(range).form();
    return form == Form::kTexts ? KeyOf(range).values.orders_bytes() : form != Form::kDatums;
  }

  // Brings a range nearer to its order, and adds what remains to `open`.
  absl::Status Advance(Range range, Ranges* open) const {
    if (range.has_prefixes) return Divide(range, open);
    if (range.entries.size() == 2 || !HasPrefixes(range)) {
      return MergeSort(range.entries, SpareOf(range), [&](PrefixedRow a, PrefixedRow b) {
        return order_.Compare(columns_, a.row, columns_, b.row, range.key) < 0;
      });
    }
    if (range.offset == 0 && ValuesOf(range).has_nulls()) RETURN_IF_ERROR(CutNulls(&range, open));
    RETURN_IF_ERROR(SetPrefixes(range));
    range.has_prefixes = true;
    return Divide(range, open);
  }

  // Moves the nulls to their end of the range, where they become a range of their own.
  absl::Status CutNulls(Range* range, Ranges* open) const {
    const ColumnView<uint8_t> nulls = ValuesOf(*range).nulls();
    const bool nulls_first = KeyOf(*range).order.nulls_first;
    PrefixedRow* front = range->entries.data();
    PrefixedRow* back = SpareOf(*range);
    RETURN_IF_ERROR(ForEachPrefixed(range->entries, [&](const PrefixedRow& entry) {
      ((nulls[entry.row] != 0) == nulls_first ? front++ : back++)->row = entry.row;
    }));
    std::copy(SpareOf(*range), back, front);
    const auto cut = static_cast<size_t>(front - range->entries.data());
    const PrefixedRows first = range->entries.first(cut);
    const PrefixedRows second = range->entries.subspan(cut);
    Push({.entries = nulls_first ? first : second, .key = range->key + 1}, open);
    range->entries = nulls_first ? second : first;
    return absl::OkStatus();
  }

  absl::Status SetPrefixes(const Range& range) const {
    const Key& key = KeyOf(range);
    const ColumnValues& values = ValuesOf(range);
    const auto set = [&range, flip = key.order.descending ? UINT64_MAX : 0](const auto& prefix_of) {
      return ForEachPrefixed(
          range.entries, [&](PrefixedRow& entry) { entry.prefix = prefix_of(entry.row) ^ flip; });
    };
    switch (values.form()) {
      case Form::kBooleans:
        return set([view = values.booleans()](size_t row) { return uint64_t{view[row]}; });
      case Form::kReals:
        return set([view = values.reals()](size_t row) { return PrefixOfReal(view[row]); });
      case Form::kTexts:
        return set([&, view = values.texts()](size_t row) {
          return PrefixOfText(key.values.ComparedPart(view[row]).substr(range.offset));
        });
      default:  // All numerics of a column have one scale.
        return set([view = values.integers()](size_t row) {
          return static_cast<uint64_t>(view[row]) ^ kPrefixSignBit;
        });
    }
  }

  // Divides a range into buckets, by the leading bits in which its prefixes differ.
  absl::Status Divide(const Range& range, Ranges* open) const {
    const PrefixedRows entries = range.entries;
    if (entries.size() <= kInsertedMax) return Insert(range, entries, open);
    uint64_t least = UINT64_MAX;
    uint64_t greatest = 0;
    bool is_sorted = true;
    RETURN_IF_ERROR(ForEachPrefixed(entries, [&](const PrefixedRow& entry) {
      is_sorted &= entry.prefix >= greatest;
      least = std::min(least, entry.prefix);
      greatest = std::max(greatest, entry.prefix);
    }));
    if (is_sorted) return PushTies(range, entries, open);
    const int bits = std::min(kBitsMax, static_cast<int>(std::bit_width(entries.size())));
    const int shift = std::max(0, static_cast<int>(std::bit_width(greatest - least)) - bits);
    const auto bucket_of = [=](const PrefixedRow& entry) {
      return (entry.prefix - least) >> shift;
    };
    std::array<uint32_t, size_t{1} << kBitsMax> all_ends;  // NOLINT(*-member-init): see below.
    const absl::Span<uint32_t> ends(all_ends.data(), ((greatest - least) >> shift) + 1);
    std::ranges::fill(ends, 0);
    RETURN_IF_ERROR(
        ForEachPrefixed(entries, [&](const PrefixedRow& entry) { ++ends[bucket_of(entry)]; }));
    for (uint32_t start = 0; uint32_t& end : ends) start += std::exchange(end, start);
    PrefixedRow* const spare = SpareOf(range);
    RETURN_IF_ERROR(ForEachPrefixed(
        entries, [&](const PrefixedRow& entry) { spare[ends[bucket_of(entry)]++] = entry; }));
    std::copy_n(spare, entries.size(), entries.begin());
    // One insertion sort serves all the small buckets between two large ones.
    size_t done = 0;
    for (size_t start = 0; const size_t end : ends) {
      if (end - start > kInsertedMax) {
        RETURN_IF_ERROR(Insert(range, entries.subspan(done, start - done), open));
        Push({entries.subspan(start, end - start), range.key, range.offset, true}, open);
        done = end;
      }
      start = end;
    }
    return Insert(range, entries.subspan(done), open);
  }

  absl::Status Insert(const Range& range, PrefixedRows part, Ranges* open) const {
    if (part.size() < 2 || part.data() >= entries_.data() + limit_) return absl::OkStatus();
    InsertionSort(part, [](PrefixedRow a, PrefixedRow b) { return a.prefix < b.prefix; });
    return PushTies(range, part, open);
  }

  // `part` is sorted by its prefixes. Each run of equal ones goes on as a range.
  absl::Status PushTies(const Range& range, PrefixedRows part, Ranges* open) const {
    const bool is_text = ValuesOf(range).form() == Form::kTexts;
    if (!is_text && range.key + 1 == order_.keys_.size()) return absl::OkStatus();
    const uint64_t flip = KeyOf(range).order.descending ? UINT64_MAX : 0;
    PrefixedRow* first = part.data();
    const auto push_until = [&](PrefixedRow* end) {
      const PrefixedRows ties(first, static_cast<size_t>(end - first));
      if (is_text && static_cast<uint8_t>(first->prefix ^ flip) > kPrefixTextBytes)
        return Push({ties, range.key, range.offset + kPrefixTextBytes}, open);
      Push({ties, range.key + 1}, open);
    };
    RETURN_IF_ERROR(ForEachPrefixed(part, [&](PrefixedRow& entry) {
      if (entry.prefix == first->prefix) return;
      if (&entry - first > 1) push_until(&entry);
      first = &entry;
    }));
    push_until(part.data() + part.size());
    return absl::OkStatus();
  }

  const ColumnOrder& order_;
  const ColumnSpan columns_;
  const std::unique_ptr<PrefixedRow[]> storage_;  // The entries, and as many spare ones.
  const PrefixedRows entries_;
  const size_t limit_;
};

ColumnOrder::ColumnOrder(const std::vector<SortColumn>& columns) {
  keys_.reserve(columns.size());
  for (const SortColumn& column : columns)
    keys_.push_back({column.slot, BatchOrder(column.type), column.order});
}

int ColumnOrder::Compare(ColumnSpan a, size_t a_row, ColumnSpan b, size_t b_row,
                         size_t first_key) const {
  for (const Key& key : absl::MakeConstSpan(keys_).subspan(first_key)) {
    const int compared =
        key.values.CompareForSort(key.order, *a[key.slot], a_row, *b[key.slot], b_row);
    if (compared != 0) return compared;
  }
  return 0;
}

runtime::Task<absl::StatusOr<std::vector<uint32_t>>> ColumnOrder::Sort(const ColumnBatch* rows,
                                                                       size_t limit,
                                                                       size_t cores) const {
  constexpr size_t kShareRowsMin = 16 << 10;
  const size_t shares = std::clamp<size_t>(std::min(limit, rows->size) / kShareRowsMin, 1, cores);
  Sorting sorting(this, rows, limit);
  CO_ASSIGN_OR_RETURN(std::vector<Sorting::Ranges> dealt,
                      Guarded([&] { return sorting.Begin(shares); }));
  const auto finish = [&](size_t share) { return sorting.Finish(std::move(dealt[share])); };
  CO_RETURN_IF_ERROR(co_await RunOnCores(dealt.size(), finish));
  co_return sorting.Result();
}

}  // namespace sql
