#include "sql/engine/exec/scan/key_spans.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/buckets.h"

namespace sql {
namespace {

// `inwards` is the sign of the order of a tighter bound. A null admits nothing, so it is tightest.
absl::StatusOr<std::optional<IndexCodec::Bound>> TightestBound(
    const std::vector<KeySpan::Bound>& bounds, const Type& type, int inwards,
    const Evaluation& in) {
  std::optional<IndexCodec::Bound> tightest;
  for (const KeySpan::Bound& bound : bounds) {
    absl::StatusOr<Datum> value = Evaluate(*bound.value, in);
    if (!value.ok() && bound.is_tested) continue;
    RETURN_IF_ERROR(value.status());
    const int order =
        !tightest || value->is_null() ? 1 : inwards * Compare(type, *value, tightest->value);
    if (order > 0 || (order == 0 && !bound.inclusive))
      tightest = {.value = *std::move(value), .inclusive = bound.inclusive};
    if (tightest->value.is_null()) break;
  }
  return tightest;
}

}  // namespace

KeySpans::KeySpans(const ScanPlan* plan, const IndexCodec* codec)
    : table_(*plan->table),
      index_(*plan->index),
      spans_(plan->spans),
      codec_(*codec),
      merges_buckets_(plan->merges_buckets) {
  points_ = !spans_.empty();
  for (const KeySpan& span : spans_) points_ = points_ && IsPoint(span);
}

bool KeySpans::IsPoint(const KeySpan& span) const {
  const bool one_row = index_.unique || &index_ == &table_.primary();
  return one_row && span.nulls.empty() && span.low.empty() && span.high.empty() &&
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
  if (spans_.empty() && merges_buckets_) {
    for (uint32_t bucket = 0; bucket < BucketsOf(index_); ++bucket)
      ranges->push_back(codec_.WithPrefix({}, bucket));
  } else if (spans_.empty()) {
    ranges->push_back(codec_.All());
  }
  for (const KeySpan& span : spans_) {
    Prefixes prefixes;
    RETURN_IF_ERROR(EvaluatePrefixes(span, in, &prefixes));
    const uint32_t buckets = BucketsToSearch(index_, span.prefix.size());
    if (span.low.empty() && span.high.empty() && !span.not_null) {
      for (uint32_t bucket = 0; bucket < buckets; ++bucket) {
        if (bucket > 0) RETURN_IF_ERROR(runtime::CheckInterrupt());
        for (const Prefix& prefix : prefixes) ranges->push_back(codec_.WithPrefix(prefix, bucket));
      }
      continue;
    }
    const Type& type = table_.columns[index_.columns[span.prefix.size()].column].type;
    ASSIGN_OR_RETURN(auto low, TightestBound(span.low, type, /*inwards=*/1, in));
    ASSIGN_OR_RETURN(auto high, TightestBound(span.high, type, /*inwards=*/-1, in));
    if ((low && low->value.is_null()) || (high && high->value.is_null())) continue;
    if (index_.columns[span.prefix.size()].by_extent) {
      AddOverlapping(prefixes, span.low[0].value->type, low->value, ranges);
      continue;
    }
    if (index_.columns[span.prefix.size()].order.descending) std::swap(low, high);
    for (uint32_t bucket = 0; bucket < buckets; ++bucket) {
      if (bucket > 0) RETURN_IF_ERROR(runtime::CheckInterrupt());
      for (const Prefix& prefix : prefixes) {
        txn::KeyRange range = codec_.Between(prefix, low, high, bucket);
        if (!range.empty()) ranges->push_back(std::move(range));
      }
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
