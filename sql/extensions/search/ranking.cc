// ts_rank() and ts_rank_cd(). Their intermediate results have the types that they have in
// PostgreSQL, so that they round alike.
#include <algorithm>
#include <array>
#include <cmath>
#include <tuple>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/search/extension.h"
#include "sql/extensions/search/matching.h"

namespace sql::search {
namespace {

// The bits of the argument `normalization`. Each divides the rank by something.
enum Normalization : uint8_t {
  kByLogOfLength = 1,
  kByLength = 2,
  kByDistanceOfCovers = 4,
  kByUniqueWords = 8,
  kByLogOfUniqueWords = 16,
  kByItselfPlusOne = 32,
};

struct RankCall {
  std::array<float, 4> weights = {0.1F, 0.2F, 0.4F, 1.0F};
  StoredLexemes document;
  Query query;
  int64_t normalization = 0;

  bool Has(Normalization bit) const { return (normalization & bit) != 0; }
  // The number of words. A lexeme without positions counts once.
  double Length() const {
    size_t length = 0;
    for (const StoredLexeme& lexeme : document) length += std::max<size_t>(lexeme.size(), 1);
    return static_cast<double>(length);
  }
};

// A negative weight stands for the default.
absl::Status ReadRankWeights(const Array& given, std::array<float, 4>* weights) {
  if (given.elements.empty() || given.shape.size() > 1)
    return SqlError(sqlstate::kArraySubscriptError, "array of weight must be one-dimensional");
  if (given.elements.size() < weights->size())
    return SqlError(sqlstate::kArraySubscriptError, "array of weight is too short");
  if (std::ranges::any_of(given.elements, &Datum::is_null))
    return SqlError(sqlstate::kNullNotAllowed, "array of weight must not contain nulls");
  for (size_t i = 0; i < weights->size(); ++i) {
    const double weight = given.elements[i].real();
    if (weight > 1) return SqlError(sqlstate::kInvalidParameter, "weight out of range");
    if (weight >= 0) (*weights)[i] = static_cast<float>(weight);
  }
  return absl::OkStatus();
}

// Applies the normalizations that both functions share.
template <typename Real>
Real Normalized(const RankCall& call, Real rank) {
  const auto unique = static_cast<Real>(call.document.size());
  if (call.Has(kByUniqueWords)) rank /= unique;
  if (call.Has(kByLogOfUniqueWords))
    rank = static_cast<Real>(rank / (std::log(unique + 1.0) / std::log(2.0)));
  if (call.Has(kByItselfPlusOne)) rank /= rank + 1;
  return rank;
}

// --- ts_rank(): how often the lexemes occur, or how close they are ---

std::vector<const QueryItem*> DistinctLexemesOf(const Query& query) {
  std::vector<const QueryItem*> items;
  for (const QueryItem& item : query.items) {
    if (item.kind == ItemKind::kLexeme) items.push_back(&item);
  }
  // The last of equal lexemes counts, whether it is a prefix or not.
  std::ranges::sort(items, [](const QueryItem* a, const QueryItem* b) {
    return a->lexeme != b->lexeme ? a->lexeme < b->lexeme : a > b;
  });
  items.erase(std::ranges::unique(items, {}, &QueryItem::lexeme).begin(), items.end());
  return items;
}

// A lexeme without positions counts as one occurrence at the last place.
std::vector<Position> RankedPositionsOf(const StoredLexeme& lexeme) {
  return lexeme.size() > 0 ? lexeme.Copy().positions : std::vector<Position>{{kPlaceMax}};
}

// The n-th occurrence counts 1/n^2, but the heaviest one counts in full.
float RankByFrequency(const RankCall& call, const std::vector<const QueryItem*>& items) {
  constexpr double kSumOfInverseSquares = 1.64493406685;
  float rank = 0;
  for (const QueryItem* const item : items) {
    for (const StoredLexeme& lexeme : FindLexemes(call.document, item->lexeme, item->prefix)) {
      float sum = 0, heaviest = -1, heaviest_share = 0, n = 0;
      for (const Position position : RankedPositionsOf(lexeme)) {
        ++n;
        const float weight = call.weights[position.weight], share = weight / (n * n);
        sum += share;
        if (weight > heaviest) std::tie(heaviest, heaviest_share) = std::pair(weight, share);
      }
      rank = static_cast<float>(rank + (heaviest + sum - heaviest_share) / kSumOfInverseSquares);
    }
  }
  return rank / static_cast<float>(items.size());
}

// Adds each pair of occurrences to `rank` like an independent probability. It starts below 0.
void AddPairsToRank(const RankCall& call, const StoredLexeme& a, const StoredLexeme& b,
                    float* rank) {
  const std::vector<Position> others = RankedPositionsOf(b);
  for (const Position one : RankedPositionsOf(a)) {
    for (const Position other : others) {
      const int distance = std::abs(one.place - other.place);
      if (distance == 0 && a.size() > 0 && b.size() > 0) continue;
      const auto closeness = static_cast<float>(
          distance == 0 || distance > 100 ? 1e-30
                                          : 1 / (1.005 + 0.05 * std::exp(distance / 1.5 - 2)));
      const float pair =
          std::sqrt(call.weights[one.weight] * call.weights[other.weight] * closeness);
      *rank = *rank < 0 ? pair : static_cast<float>(1.0 - (1.0 - *rank) * (1.0 - pair));
    }
  }
}

float RankByCloseness(const RankCall& call, const std::vector<const QueryItem*>& items) {
  float rank = -1;
  std::vector<const StoredLexeme*> earlier;  // One for each item: the last that it matches.
  for (const QueryItem* const item : items) {
    const auto found = FindLexemes(call.document, item->lexeme, item->prefix);
    for (const StoredLexeme& lexeme : found) {
      for (size_t i = 0; i < earlier.size() && !runtime::Interrupted(); ++i)
        AddPairsToRank(call, lexeme, *earlier[i], &rank);
    }
    if (!found.empty()) earlier.push_back(&found.back());
  }
  return rank < 0 ? 1e-20F : rank;
}

double RankByWords(const RankCall& call) {
  const std::vector<const QueryItem*> items = DistinctLexemesOf(call.query);
  const ItemKind root = call.query.items.back().kind;
  float rank = items.size() > 1 && (root == ItemKind::kAnd || root == ItemKind::kPhrase)
                   ? RankByCloseness(call, items)
                   : RankByFrequency(call, items);
  if (call.Has(kByLogOfLength))
    rank = static_cast<float>(rank / (std::log(call.Length() + 1) / std::log(2.0)));
  if (call.Has(kByLength)) rank /= static_cast<float>(call.Length());
  return Normalized(call, rank);
}

// --- ts_rank_cd(): cover density (Clarke, Cormack and Tudhope, 1999) ---

// The words of a document that the query names, in order. A cover is a shortest run of them that
// matches the query.
class CoverFinder {
 public:
  explicit CoverFinder(const RankCall& call) : query_(call.query) {
    std::vector<std::tuple<int, int, const StoredLexeme*, size_t>> found;
    for (size_t at = 0; at < query_.items.size() && !runtime::Interrupted(); ++at) {
      const QueryItem& item = query_[at];
      if (item.kind != ItemKind::kLexeme) continue;
      for (const StoredLexeme& lexeme : FindLexemes(call.document, item.lexeme, item.prefix)) {
        for (const Position position : lexeme.Copy().positions) {
          if (item.Accepts(position.weight))
            found.emplace_back(position.place, position.weight, &lexeme, at);
        }
      }
    }
    std::ranges::sort(found);
    const StoredLexeme* last = nullptr;
    for (const auto& [place, weight, lexeme, item] : found) {
      if (lexeme != last || place != words_.back().place) {
        words_.push_back({place, weight});
        starts_.push_back(occurrences_.size());
      }
      last = lexeme;
      occurrences_.push_back({item, place});
    }
    starts_.push_back(occurrences_.size());
  }

  // Returns an empty span if there is no further cover.
  absl::Span<const Position> Next() {
    size_t last = from_;
    while (last < words_.size() && !runtime::Interrupted() && !RunMatches(from_, last)) ++last;
    if (last >= words_.size() || runtime::Interrupted()) return {};
    size_t first = last;
    while (first > from_ && !RunMatches(first, last)) --first;
    from_ = first + 1;
    return absl::MakeConstSpan(words_).subspan(first, last - first + 1);
  }

 private:
  bool RunMatches(size_t first, size_t last) const {
    return Matches(query_, absl::MakeConstSpan(occurrences_)
                               .subspan(starts_[first], starts_[last + 1] - starts_[first]));
  }

  const Query& query_;
  std::vector<Position> words_;
  std::vector<Occurrence> occurrences_;  // A word may match several items.
  std::vector<size_t> starts_;           // Each word's first occurrence, and then the end.
  size_t from_ = 0;
};

double RankByCovers(const RankCall& call) {
  CoverFinder finder(call);
  double rank = 0, covers = 0, inverse_distances = 0, last_middle = 0;
  for (auto cover = finder.Next(); !cover.empty(); cover = finder.Next()) {
    double inverse_weights = 0;
    for (const Position word : cover) inverse_weights += 1.0 / call.weights[word.weight];
    const int steps = static_cast<int>(cover.size()) - 1;
    const int others = cover.back().place - cover.front().place - steps;
    rank += (steps + 1) / inverse_weights / (1 + (others < 0 ? steps / 2 : others));
    const double middle = (cover.back().place + cover.front().place) / 2.0;
    if (covers++ > 0 && middle > last_middle) inverse_distances += 1 / (middle - last_middle);
    last_middle = middle;
  }
  if (call.Has(kByLogOfLength)) rank /= std::log(call.Length() + 1);
  if (call.Has(kByLength)) rank /= call.Length();
  if (call.Has(kByDistanceOfCovers) && inverse_distances > 0) rank /= covers / inverse_distances;
  return static_cast<float>(Normalized(call, rank));
}

template <auto kRank>
absl::StatusOr<double> Rank(const Function& self, Arguments arguments) {
  RankCall call;
  if (self.arguments.front().array) {
    RETURN_IF_ERROR(ReadRankWeights(arguments[0].array(), &call.weights));
    arguments.RemoveFirst();
  }
  call.document = ReadTsvector(arguments[0]);
  call.query = ReadTsquery(arguments[1]);
  if (arguments.size() > 2) call.normalization = arguments[2].integer();
  const double rank = call.document.empty() || call.query.empty() ? 0 : kRank(call);
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return rank;
}

constexpr FunctionEntry kRankFunctions[] = {
    {"ts_rank(tsvector, tsquery, int4?) float4", Wrap<Rank<RankByWords>>},
    {"ts_rank(float4[], tsvector, tsquery, int4?) float4", Wrap<Rank<RankByWords>>},
    {"ts_rank_cd(tsvector, tsquery, int4?) float4", Wrap<Rank<RankByCovers>>},
    {"ts_rank_cd(float4[], tsvector, tsquery, int4?) float4", Wrap<Rank<RankByCovers>>},
};

}  // namespace
}  // namespace sql::search

sql::FunctionEntries sql::RankFunctions() { return search::kRankFunctions; }
