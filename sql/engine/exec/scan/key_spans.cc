#include "sql/engine/exec/scan/key_spans.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/base/status_macros.h"

namespace sql {

KeySpans::KeySpans(const ScanPlan* plan, const IndexCodec* codec)
    : table_(*plan->table), index_(*plan->index), spans_(plan->spans), codec_(*codec) {
  points_ = !spans_.empty();
  for (const KeySpan& span : spans_) points_ = points_ && IsPoint(span);
}

bool KeySpans::IsPoint(const KeySpan& span) const {
  const bool one_row = index_.unique || &index_ == &table_.primary();
  return one_row && span.nulls.empty() && !span.low && !span.high &&
         (span.whole_key || span.prefix.size() == index_.columns.size());
}

absl::Status KeySpans::EvaluatePrefixes(const KeySpan& span, const Evaluation& in,
                                        Prefixes* prefixes) {
  prefixes->emplace_back();
  size_t next_array = 0;
  for (size_t i = 0; i < span.prefix.size(); ++i) {
    ASSIGN_OR_RETURN(const Datum value, Evaluate(*span.prefix[i], in));
    if (value.is_null() && std::ranges::count(span.nulls, i) == 0) {
      prefixes->clear();
      break;
    }
    if (next_array == span.arrays.size() || span.arrays[next_array] != i) {
      for (Prefix& prefix : *prefixes) prefix.push_back(value);
      continue;
    }
    ++next_array;
    Prefixes longer;
    for (const Prefix& prefix : *prefixes) {
      for (const Datum& element : value.array().elements) {
        if (element.is_null()) continue;
        longer.push_back(prefix);
        longer.back().push_back(element);
      }
    }
    *prefixes = std::move(longer);
  }
  return absl::OkStatus();
}

absl::Status KeySpans::AddPoints(const Evaluation& in, std::vector<txn::Key>* keys) const {
  for (const KeySpan& span : spans_) {
    Prefixes prefixes;
    RETURN_IF_ERROR(EvaluatePrefixes(span, in, &prefixes));
    for (const Prefix& prefix : prefixes) {
      if (span.whole_key) {
        AddWholeKey(prefix.front(), keys);
      } else {
        keys->push_back(codec_.UniqueKeyOf(prefix));
      }
    }
  }
  return absl::OkStatus();
}

void KeySpans::AddWholeKey(const Datum& key, std::vector<txn::Key>* keys) const {
  if (key.kind() != Datum::Kind::kRecord) {
    if (codec_.IsKey(key.text())) keys->push_back(key.text());
    return;
  }
  // A stored record lacks the fields that its type has gained since. They are null.
  const Row& fields = key.record().fields;
  if (fields.size() == index_.columns.size() && std::ranges::none_of(fields, &Datum::is_null))
    keys->push_back(codec_.UniqueKeyOf(fields));
}

absl::Status KeySpans::AddRanges(const Evaluation& in, std::vector<txn::KeyRange>* ranges) const {
  if (spans_.empty()) ranges->push_back(codec_.All());
  for (const KeySpan& span : spans_) {
    Prefixes prefixes;
    RETURN_IF_ERROR(EvaluatePrefixes(span, in, &prefixes));
    if (!span.low && !span.high && !span.not_null) {
      for (const Prefix& prefix : prefixes) ranges->push_back(codec_.WithPrefix(prefix));
      continue;
    }
    std::optional<IndexCodec::Bound> low;
    std::optional<IndexCodec::Bound> high;
    bool null = false;
    for (const auto& [bound, to] : {std::pair(&span.low, &low), std::pair(&span.high, &high)}) {
      if (!*bound) continue;
      absl::StatusOr<Datum> value = Evaluate(*(*bound)->value, in);
      if (!value.ok() && (*bound)->is_tested) continue;
      RETURN_IF_ERROR(value.status());
      null = null || value->is_null();
      *to = {.value = *std::move(value), .inclusive = (*bound)->inclusive};
    }
    if (null) continue;
    if (index_.columns[span.prefix.size()].by_extent) {
      AddOverlapping(prefixes, span.low->value->type, low->value, ranges);
      continue;
    }
    if (index_.columns[span.prefix.size()].order.descending) std::swap(low, high);
    for (const Prefix& prefix : prefixes) {
      txn::KeyRange range = codec_.Between(prefix, low, high);
      if (!range.empty()) ranges->push_back(std::move(range));
    }
  }
  return absl::OkStatus();
}

void KeySpans::AddOverlapping(const Prefixes& prefixes, const Type& type, const Datum& value,
                              std::vector<txn::KeyRange>* ranges) const {
  for (const Prefix& prefix : prefixes) {
    if (!HasBounds(type.id) || !value.array().elements.empty()) {
      std::ranges::move(codec_.Overlapping(prefix, type, value), std::back_inserter(*ranges));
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
