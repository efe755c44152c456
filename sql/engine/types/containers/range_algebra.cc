#include "sql/engine/types/containers/range_algebra.h"

#include <algorithm>
#include <cstddef>

namespace sql::range_algebra {
namespace {

// Returns the index of the first range that does not end before `bound`, or the size of the list.
size_t FirstReaching(const RangeList& list, const RangeBound& bound) {
  const Datum* const first = list.ranges().data();
  const auto ends_before = [&](const Datum& range) {
    return list.rules().Compare(list.upper(static_cast<size_t>(&range - first)), bound) < 0;
  };
  return static_cast<size_t>(std::partition_point(first, first + list.size(), ends_before) - first);
}

// Whether the list has a range at `index` that does not start after `bound`.
bool StartsBy(const RangeList& list, size_t index, const RangeBound& bound) {
  return index < list.size() && list.rules().Compare(list.lower(index), bound) <= 0;
}

}  // namespace

bool IsBefore(const RangeList& a, const RangeList& b) {
  return !a.empty() && !b.empty() && a.rules().Compare(a.upper(), b.lower()) < 0;
}

bool IsAfter(const RangeList& a, const RangeList& b) { return IsBefore(b, a); }

bool EndsNoLater(const RangeList& a, const RangeList& b) {
  return !a.empty() && !b.empty() && a.rules().Compare(a.upper(), b.upper()) <= 0;
}

bool StartsNoEarlier(const RangeList& a, const RangeList& b) {
  return !a.empty() && !b.empty() && a.rules().Compare(a.lower(), b.lower()) >= 0;
}

bool AreAdjacent(const RangeList& a, const RangeList& b) {
  return !a.empty() && !b.empty() &&
         (a.rules().Meet(a.upper(), b.lower()) || a.rules().Meet(b.upper(), a.lower()));
}

bool Overlap(const RangeList& a, const RangeList& b) {
  if (a.size() > b.size()) return Overlap(b, a);
  for (size_t i = 0; i < a.size(); ++i) {
    if (StartsBy(b, FirstReaching(b, a.lower(i)), a.upper(i))) return true;
  }
  return false;
}

bool Contains(const RangeList& whole, const RangeList& part) {
  for (size_t i = 0; i < part.size(); ++i) {
    if (!StartsBy(whole, FirstReaching(whole, part.upper(i)), part.lower(i))) return false;
  }
  return true;
}

bool IsContained(const RangeList& part, const RangeList& whole) { return Contains(whole, part); }

bool HasValue(const RangeList& list, const Datum& value) {
  const RangeBound point{value, /*inclusive=*/true};
  return StartsBy(list, FirstReaching(list, point), point);
}

Row Intersection(const RangeList& a, const RangeList& b) {
  const RangeRules& rules = a.rules();
  Row common;
  for (size_t i = 0; i < a.size(); ++i) {
    const RangeBound lower = a.lower(i), upper = a.upper(i);
    for (size_t j = FirstReaching(b, lower); StartsBy(b, j, upper); ++j) {
      common.push_back(rules.Pack({rules.Compare(lower, b.lower(j)) >= 0 ? lower : b.lower(j),
                                   rules.Compare(upper, b.upper(j)) <= 0 ? upper : b.upper(j)}));
    }
  }
  return common;
}

Row Difference(const RangeList& a, const RangeList& b) {
  const RangeRules& rules = a.rules();
  Row kept;
  for (size_t i = 0; i < a.size(); ++i) {
    RangeBounds rest{a.lower(i), a.upper(i)};
    bool has_rest = true;
    for (size_t j = FirstReaching(b, rest.lower); StartsBy(b, j, rest.upper); ++j) {
      if (rules.Compare(rest.lower, b.lower(j)) < 0)
        kept.push_back(rules.Pack({rest.lower, b.lower(j).Outside()}));
      has_rest = rules.Compare(b.upper(j), rest.upper) < 0;
      if (has_rest) rest.lower = b.upper(j).Outside();
    }
    if (has_rest) kept.push_back(rules.Pack(rest));
  }
  return kept;
}

Datum Hull(const RangeList& a, const RangeList& b) {
  if (a.empty()) return b.empty() ? EmptyRange() : Hull(b, a);
  return a.rules().Pack(
      {(StartsNoEarlier(a, b) ? b : a).lower(), (EndsNoLater(a, b) ? b : a).upper()});
}

}  // namespace sql::range_algebra
