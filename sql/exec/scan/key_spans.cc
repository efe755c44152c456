#include "sql/exec/scan/key_spans.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/status_macros.h"

namespace sql {

KeySpans::KeySpans(const ScanPlan* plan, const IndexCodec* codec)
    : table_(*plan->table), index_(*plan->index), spans_(plan->spans), codec_(*codec) {
  points_ = !spans_.empty();
  for (const KeySpan& span : spans_) points_ = points_ && IsPoint(span);
}

bool KeySpans::IsPoint(const KeySpan& span) const {
  const bool one_row = index_.unique || &index_ == &table_.primary();
  return one_row && span.nulls.empty() && !span.low && !span.high &&
         span.prefix.size() == index_.columns.size();
}

absl::StatusOr<std::vector<Row>> KeySpans::PrefixesOf(const KeySpan& span,
                                                      const Evaluation& in) const {
  std::vector<Row> prefixes(1);
  prefixes[0].reserve(span.prefix.size());
  size_t next_array = 0;
  for (size_t i = 0; i < span.prefix.size(); ++i) {
    ASSIGN_OR_RETURN(Datum value, Evaluate(*span.prefix[i], in));
    if (value.is_null() && std::ranges::count(span.nulls, i) == 0) return std::vector<Row>();
    if (next_array == span.arrays.size() || span.arrays[next_array] != i) {
      for (Row& prefix : prefixes) prefix.push_back(value);
      continue;
    }
    ++next_array;
    std::vector<Row> longer;
    for (const Row& prefix : prefixes) {
      for (const Datum& element : value.array().elements) {
        if (element.is_null()) continue;
        longer.push_back(prefix);
        longer.back().push_back(element);
      }
    }
    prefixes = std::move(longer);
  }
  return prefixes;
}

absl::Status KeySpans::AddPoints(const Evaluation& in, std::vector<txn::Key>* keys) const {
  Row row(table_.columns.size());
  for (const KeySpan& span : spans_) {
    ASSIGN_OR_RETURN(std::vector<Row> prefixes, PrefixesOf(span, in));
    for (Row& prefix : prefixes) {
      for (size_t i = 0; i < prefix.size(); ++i) {
        row[index_.columns[i].column] = std::move(prefix[i]);
      }
      keys->push_back(codec_.KeyOf(row));
    }
  }
  return absl::OkStatus();
}

absl::Status KeySpans::AddRanges(const Evaluation& in, std::vector<txn::KeyRange>* ranges) const {
  if (spans_.empty()) ranges->push_back(codec_.All());
  for (const KeySpan& span : spans_) {
    ASSIGN_OR_RETURN(const std::vector<Row> prefixes, PrefixesOf(span, in));
    if (!span.low && !span.high && !span.not_null) {
      for (const Row& prefix : prefixes) ranges->push_back(codec_.WithPrefix(prefix));
      continue;
    }
    std::optional<IndexCodec::Bound> low;
    std::optional<IndexCodec::Bound> high;
    bool null = false;
    for (const auto& [bound, to] : {std::pair(&span.low, &low), std::pair(&span.high, &high)}) {
      if (!*bound) continue;
      ASSIGN_OR_RETURN(Datum value, Evaluate(*(*bound)->value, in));
      null = null || value.is_null();
      *to = {.value = std::move(value), .inclusive = (*bound)->inclusive};
    }
    if (null) continue;
    if (index_.columns[span.prefix.size()].by_extent) {
      AddOverlapping(prefixes, ExtentOf(span.low->value->type, low->value), ranges);
      continue;
    }
    if (index_.columns[span.prefix.size()].order.descending) std::swap(low, high);
    for (const Row& prefix : prefixes) {
      txn::KeyRange range = codec_.Between(prefix, low, high);
      if (!range.empty()) ranges->push_back(std::move(range));
    }
  }
  return absl::OkStatus();
}

void KeySpans::AddOverlapping(const std::vector<Row>& prefixes,
                              const std::optional<KeyExtent>& extent,
                              std::vector<txn::KeyRange>* ranges) const {
  for (const Row& prefix : prefixes) {
    if (extent) {
      std::ranges::move(codec_.Overlapping(prefix, extent), std::back_inserter(*ranges));
    } else {
      ranges->push_back(codec_.WithPrefix(prefix));  // Every range contains the empty one.
    }
  }
}

void Unite(std::vector<txn::KeyRange>* ranges) {
  std::sort(ranges->begin(), ranges->end(),
            [](const txn::KeyRange& a, const txn::KeyRange& b) { return a.start < b.start; });
  size_t last = 0;
  for (size_t i = 1; i < ranges->size(); ++i) {
    txn::KeyRange& before = (*ranges)[last];
    txn::KeyRange& range = (*ranges)[i];
    if (!before.end.empty() && range.start > before.end) {
      if (++last != i) (*ranges)[last] = std::move(range);
    } else if (!before.end.empty() && (range.end.empty() || range.end > before.end)) {
      before.end = std::move(range.end);
    }
  }
  if (!ranges->empty()) ranges->resize(last + 1);
}

}  // namespace sql
