#include "sql/extensions/search/matching.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/tasks/interrupt.h"

namespace sql::search {
namespace {

// The places at which a part of a phrase ends.
struct PlaceSet {
  std::vector<int> places = {};  // Sorted.
  bool negated = false;          // The set has all places but these.
  int width = 0;                 // The distance from its first word to its last.
  bool unknown = false;          // A lexeme has no positions.

  bool empty() const { return places.empty() && !negated && !unknown; }
  PlaceSet Complement() && {
    negated = !negated;
    return std::move(*this);
  }
  void Shift(int distance) {
    for (int& place : places) place += distance;
  }
};

PlaceSet Intersection(const PlaceSet& a, const PlaceSet& b) {
  if (a.negated && !b.negated) return Intersection(b, a);
  PlaceSet both{.negated = a.negated};
  const auto out = std::back_inserter(both.places);
  if (a.negated) {
    std::ranges::set_union(a.places, b.places, out);
  } else if (b.negated) {
    std::ranges::set_difference(a.places, b.places, out);
  } else {
    std::ranges::set_intersection(a.places, b.places, out);
  }
  return both;
}

// Within a phrase, the operands of & and | must start at the same place.
PlaceSet Combine(const QueryItem& item, PlaceSet left, PlaceSet right) {
  if (item.kind != ItemKind::kOr && (left.empty() || right.empty())) return {};
  if (left.unknown || right.unknown) return {.unknown = true};
  if (left.empty()) left.width = 0;
  if (right.empty()) right.width = 0;
  const bool phrase = item.kind == ItemKind::kPhrase;
  const int width =
      phrase ? left.width + item.distance + right.width : std::max(left.width, right.width);
  left.Shift(width - left.width);
  if (!phrase) right.Shift(width - right.width);
  PlaceSet result =
      item.kind == ItemKind::kOr
          ? Intersection(std::move(left).Complement(), std::move(right).Complement()).Complement()
          : Intersection(left, right);
  result.width = width;
  return result;
}

PlaceSet PlacesOf(const Query& query, size_t at, FindItem find) {
  const QueryItem& item = query[at];
  if (item.kind == ItemKind::kNot) return PlacesOf(query, Query::Right(at), find).Complement();
  PlaceSet set;
  if (item.kind == ItemKind::kLexeme) {
    set.unknown = find(at, &set.places) == Presence::kWithoutPositions;
    std::ranges::sort(set.places);
    set.places.erase(std::unique(set.places.begin(), set.places.end()), set.places.end());
    return set;
  }
  set = PlacesOf(query, query.Left(at), find);
  if ((set.empty() && item.kind != ItemKind::kOr) || runtime::Interrupted()) return {};
  return Combine(item, std::move(set), PlacesOf(query, Query::Right(at), find));
}

bool SubtreeMatches(const Query& query, size_t at, FindItem find) {
  switch (query[at].kind) {
    case ItemKind::kLexeme:
      return find(at, nullptr) != Presence::kAbsent;
    case ItemKind::kNot:
      return !SubtreeMatches(query, Query::Right(at), find);
    case ItemKind::kAnd:
      return SubtreeMatches(query, query.Left(at), find) &&
             SubtreeMatches(query, Query::Right(at), find);
    case ItemKind::kOr:
      return SubtreeMatches(query, query.Left(at), find) ||
             SubtreeMatches(query, Query::Right(at), find);
    case ItemKind::kPhrase:
      break;
  }
  const PlaceSet set = PlacesOf(query, at, find);
  return !set.empty() && !set.unknown;
}

}  // namespace

bool Matches(const Query& query, FindItem find) {
  return !query.empty() && SubtreeMatches(query, query.root(), find);
}

bool Matches(const Query& query, const StoredLexemes& document) {
  return Matches(query, [&](size_t at, std::vector<int>* places) {
    const QueryItem& item = query[at];
    for (const StoredLexeme& lexeme : FindLexemes(document, item.lexeme, item.prefix)) {
      if (lexeme.size() == 0) return Presence::kWithoutPositions;
      for (size_t i = 0; i < lexeme.size(); ++i) {
        if (!item.Accepts(lexeme[i].weight)) continue;
        if (places == nullptr) return Presence::kPresent;
        places->push_back(lexeme[i].place);
      }
    }
    return places == nullptr || places->empty() ? Presence::kAbsent : Presence::kPresent;
  });
}

bool Matches(const Query& query, absl::Span<const Occurrence> document) {
  return Matches(query, [&](size_t at, std::vector<int>* places) {
    for (const Occurrence& occurrence : document) {
      if (occurrence.item != at) continue;
      if (places == nullptr) return Presence::kPresent;
      places->push_back(occurrence.place);
    }
    return places == nullptr || places->empty() ? Presence::kAbsent : Presence::kPresent;
  });
}

}  // namespace sql::search
