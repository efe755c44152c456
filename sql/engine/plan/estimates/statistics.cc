#include "sql/engine/plan/estimates/statistics.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <set>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/rows/key_datum.h"

namespace sql {
namespace {

// These bound the memory of a sample, and the size of the statistics of a wide table.
constexpr size_t kSampleRowsMax = 30'000;
constexpr size_t kSampleValuesMax = 400'000;
constexpr size_t kSampledBytesMax = 256;
constexpr size_t kListLengthMax = 100;
constexpr size_t kListedValuesMax = 4000;

size_t WidthOf(const Type& type, const Datum& value) {
  switch (value.kind()) {
    case Datum::Kind::kBoolean:
      return 1;
    case Datum::Kind::kInteger:
    case Datum::Kind::kReal:
      if (type.id == TypeId::kSmallint) return 2;
      return type.id == TypeId::kInteger || type.id == TypeId::kDate || type.id == TypeId::kReal
                 ? 4
                 : 8;
    case Datum::Kind::kText:
      return value.text().size() + 1;
    case Datum::Kind::kArray:
    case Datum::Kind::kRecord:
      return value.bytes();
    default:
      return 16;
  }
}

// Haas and Stokes's estimator Duj1, which PostgreSQL uses too. `sampled` of `all` items were drawn.
// They have `seen` values, of which `once` occur only once.
double EstimateDistinct(double all, double sampled, double seen, double once) {
  if (sampled == 0) return 0;
  return std::round(std::clamp(sampled * seen / (sampled - once + once * sampled / all), seen,
                               std::max(all, seen)));
}

// A row of the sample, with one of its values in the form of a key. Keys sort like their values,
// and most comparisons need only `head`: the first bytes in which the column's keys can differ.
struct KeyedRow {
  uint64_t head = 0;
  absl::string_view key;
  uint32_t row = 0;
};

// The key of `rows[i]` ends at `ends[i]` in `text`. Rows with equal keys stay in ascending order.
std::vector<KeyedRow> SortByKeys(absl::string_view text, const std::vector<size_t>& ends,
                                 const std::vector<uint32_t>& rows) {
  std::vector<KeyedRow> keyed(rows.size());
  size_t shared = text.size();
  for (size_t i = 0, begin = 0; i < rows.size(); begin = ends[i++]) {
    const absl::string_view key = text.substr(begin, ends[i] - begin);
    keyed[i] = {.key = key, .row = rows[i]};
    shared =
        static_cast<size_t>(std::ranges::mismatch(key, text.substr(0, shared)).in1 - key.begin());
  }
  for (KeyedRow& one : keyed) {
    for (size_t i = shared; i < shared + sizeof(one.head); ++i)
      one.head = one.head << 8 | (i < one.key.size() ? static_cast<uint8_t>(one.key[i]) : 0);
  }
  const auto before = [](const KeyedRow& a, const KeyedRow& b) {
    if (a.head != b.head) return a.head < b.head;
    const int order = a.key.compare(b.key);
    return order != 0 ? order < 0 : a.row < b.row;
  };
  if (!std::ranges::is_sorted(keyed, before)) std::ranges::sort(keyed, before);
  return keyed;
}

// Computes the statistics of one column.
class ColumnSummary {
 public:
  ColumnSummary(const Column& column, size_t position, const std::vector<Row>* sample)
      : sample_(*sample), position_(position), result_{.column = column.id, .type = column.type} {}

  // Sets `ranks` to a number for each row, which is equal for equal values.
  ColumnStatistics Make(double rows, size_t list_length, std::vector<uint32_t>* ranks) && {
    const size_t present = Measure();
    if (!IsKeyType(result_.type)) return std::move(result_);
    SortIntoRuns(ranks);
    // Long values count as distinct.
    const size_t unseen = present - sorted_.size();
    const size_t once = unseen + std::ranges::count(runs_, size_t{1}, &Run::length);
    result_.distinct =
        EstimateDistinct(rows * (1 - result_.null_share), static_cast<double>(present),
                         static_cast<double>(runs_.size() + unseen), static_cast<double>(once));
    ChooseCommon(list_length, /*complete=*/once == 0);
    ChooseBounds(list_length);
    Correlate();
    return std::move(result_);
  }

 private:
  // The positions in `sorted_` that have one value.
  struct Run {
    size_t begin = 0;
    size_t length = 0;
    bool common = false;
  };

  const Datum& ValueAt(uint32_t row) const { return sample_[row][position_]; }

  // Returns the number of values other than null.
  size_t Measure() {
    size_t present = 0;
    double bytes = 0;
    for (uint32_t row = 0; row < sample_.size(); ++row) {
      const Datum& value = ValueAt(row);
      if (value.is_null()) continue;
      ++present;
      const bool whole = IsHeldAs(result_.type, value);
      bytes += static_cast<double>(whole ? WidthOf(result_.type, value) : value.integer());
      if (whole) sorted_.push_back(row);
    }
    result_.null_share = 1 - static_cast<double>(present) / static_cast<double>(sample_.size());
    result_.width = present == 0 ? 0 : bytes / static_cast<double>(present);
    return present;
  }

  void SortIntoRuns(std::vector<uint32_t>* ranks) {
    storage::KeyBuilder text;
    std::vector<size_t> ends;
    ends.reserve(sorted_.size());
    for (const uint32_t row : sorted_) {
      AppendToKey(result_.type, {}, ValueAt(row), &text);
      ends.push_back(text.key().size());
    }
    const std::vector<KeyedRow> keyed = SortByKeys(text.key(), ends, sorted_);
    ranks->assign(sample_.size(), 0);
    for (size_t i = 0; i < keyed.size(); ++i) {
      sorted_[i] = keyed[i].row;
      if (i == 0 || keyed[i - 1].head != keyed[i].head || keyed[i - 1].key != keyed[i].key)
        runs_.push_back({.begin = i});
      ++runs_.back().length;
      (*ranks)[sorted_[i]] = static_cast<uint32_t>(runs_.size());
    }
  }

  // Lists all values if they fit and the sample seems to be `complete`. Otherwise lists those that
  // occur more often than the rest by more than chance explains.
  void ChooseCommon(size_t length_max, bool complete) {
    std::vector<Run*> frequent;
    for (Run& run : runs_) {
      if (run.length > 1) frequent.push_back(&run);
    }
    std::ranges::sort(frequent, [](const Run* a, const Run* b) {
      return a->length != b->length ? a->length > b->length : a->begin < b->begin;
    });
    const bool all = complete && frequent.size() <= length_max;
    auto rest = static_cast<double>(sorted_.size());
    for (size_t i = 0; i < std::min(frequent.size(), length_max); ++i) {
      const auto count = static_cast<double>(frequent[i]->length);
      rest -= count;
      const double usual = rest / std::max(1.0, result_.distinct - static_cast<double>(i + 1));
      const bool few_values = runs_.size() <= length_max;
      if (!all && !few_values && count <= usual + 2 + 4 * std::sqrt(usual)) break;
      frequent[i]->common = true;
      result_.common.push_back(
          {ValueAt(sorted_[frequent[i]->begin]), count / static_cast<double>(sample_.size())});
    }
  }

  void ChooseBounds(size_t buckets_max) {
    std::vector<uint32_t> rest;
    size_t values = 0;
    for (const Run& run : runs_) {
      if (run.common) continue;
      ++values;
      for (size_t i = 0; i < run.length; ++i) rest.push_back(sorted_[run.begin + i]);
    }
    if (values < 2) return;
    const size_t buckets = std::min(buckets_max, values - 1);
    for (size_t i = 0; i <= buckets; ++i)
      result_.bounds.push_back(ValueAt(rest[i * (rest.size() - 1) / buckets]));
  }

  // Spearman's rank correlation.
  void Correlate() {
    if (sorted_.size() < 2) return;
    std::vector<uint32_t> place(sample_.size() + 1);
    for (const uint32_t row : sorted_) place[row + 1] = 1;
    std::partial_sum(place.begin(), place.end(), place.begin());
    double squares = 0;
    for (size_t i = 0; i < sorted_.size(); ++i)
      squares += std::pow(static_cast<double>(i) - place[sorted_[i]], 2);
    const auto count = static_cast<double>(sorted_.size());
    result_.correlation = 1 - 6 * squares / (count * (count * count - 1));
  }

  const std::vector<Row>& sample_;
  const size_t position_;
  ColumnStatistics result_;
  std::vector<uint32_t> sorted_;  // The rows that have a whole value, by that value.
  std::vector<Run> runs_;
};

// Returns false if the expression does not yield a value for each row.
bool ComputeInSample(const Table& table, const ComputedColumn& key, std::vector<Row>* sample) {
  if (Waits(*key.value) || VolatilityOf(*key.value) != Volatility::kImmutable) return false;
  const AttributeSet inputs = AttributesOf(*key.value);
  for (Row& row : *sample) {
    bool whole = true;
    inputs.ForEach([&](size_t input) { whole &= IsHeldAs(table.columns[input].type, row[input]); });
    if (!whole) return false;
    absl::StatusOr<Datum> value = Evaluate(*key.value, {.row = &row});
    if (!value.ok()) return false;
    row[key.column] = Sampled(table.columns[key.column].type, *std::move(value));
  }
  return true;
}

double DistinctHashes(std::vector<uint64_t> hashes, double rows) {
  std::ranges::sort(hashes);
  double seen = 0;
  double once = 0;
  for (size_t i = 0; i < hashes.size(); ++i) {
    if (i > 0 && hashes[i] == hashes[i - 1]) continue;
    ++seen;
    if (i + 1 == hashes.size() || hashes[i] != hashes[i + 1]) ++once;
  }
  return EstimateDistinct(rows, static_cast<double>(hashes.size()), seen, once);
}

void AddPrefixes(const Table& table, const Index& index,
                 const std::vector<std::vector<uint32_t>>& ranks, TableStatistics* statistics) {
  constexpr uint64_t kMultiplier = 0x9e37'79b9'7f4a'7c15;
  std::vector<uint64_t> hashes;
  std::set<ColumnId> columns;
  for (const IndexColumn& key : index.columns) {
    const std::vector<uint32_t>& of_key = ranks[key.column];
    if (of_key.empty()) return;
    hashes.resize(of_key.size());
    for (size_t row = 0; row < hashes.size(); ++row)
      hashes[row] = (hashes[row] + of_key[row]) * kMultiplier;
    columns.insert(table.columns[key.column].id);
    if (columns.size() < 2) continue;
    statistics->prefixes.push_back(
        {{columns.begin(), columns.end()}, DistinctHashes(hashes, statistics->rows)});
  }
}

}  // namespace

const ColumnStatistics* TableStatistics::Of(const Column& column) const {
  const auto found = std::ranges::find(columns, column.id, &ColumnStatistics::column);
  return found != columns.end() && SameKind(found->type, column.type) ? &*found : nullptr;
}

size_t SampleSizeFor(const Table& table) {
  return std::min(kSampleRowsMax, kSampleValuesMax / table.columns.size());
}

Datum Sampled(const Type& type, Datum value) {
  if (value.is_null() || value.kind() == Datum::Kind::kInteger) return value;
  const size_t width = WidthOf(type, value);
  const bool is_long = std::max(width, value.bytes()) > kSampledBytesMax;
  return is_long || !IsKeyType(type) ? Datum(static_cast<int64_t>(width)) : std::move(value);
}

absl::StatusOr<TableStatistics> Summarize(const Table& table, double rows, std::vector<Row> sample,
                                          const std::vector<ComputedColumn>& expressions) {
  TableStatistics statistics{.primary = table.primary().id, .rows = rows};
  if (sample.empty()) return statistics;
  const size_t list_length = std::min(kListLengthMax, 1 + kListedValuesMax / table.columns.size());
  std::vector<std::vector<uint32_t>> ranks(table.columns.size());
  for (size_t i = 0; i < table.columns.size(); ++i) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const Column& column = table.columns[i];
    const auto key = std::ranges::find(expressions, i, &ComputedColumn::column);
    const bool has_values = !column.is_index_expression() ||
                            (key != expressions.end() && ComputeInSample(table, *key, &sample));
    statistics.columns.push_back(
        has_values ? ColumnSummary(column, i, &sample).Make(rows, list_length, &ranks[i])
                   : ColumnStatistics{.column = column.id, .type = column.type});
  }
  for (const Index& index : table.indexes) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (!index.inverted) AddPrefixes(table, index, ranks, &statistics);
  }
  return statistics;
}

}  // namespace sql
