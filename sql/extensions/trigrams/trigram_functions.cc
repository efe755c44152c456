// The functions and operators of the extension pg_trgm.
#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/trigrams/extension.h"
#include "sql/extensions/trigrams/trigrams.h"

namespace sql::search {
namespace {

// What is compared with the first text: the whole second one, any run of its trigrams, or any run
// of its words.
enum Measure : uint8_t { kWholeText, kAnyExtent, kWholeWords };
constexpr const char* kThresholdSettings[] = {"pg_trgm.similarity_threshold",
                                              "pg_trgm.word_similarity_threshold",
                                              "pg_trgm.strict_word_similarity_threshold"};

double ThresholdOf(Measure measure, const Evaluation& in) {
  double threshold = 0;
  const std::string text = in.session->Setting(kThresholdSettings[measure]).value_or("");
  return absl::SimpleAtod(text, &threshold) ? threshold : 0;
}

// The sizes of two sets and of their intersection.
struct Overlap {
  size_t first = 0;
  size_t second = 0;
  size_t common = 0;

  float similarity() const {
    return common == 0 ? 0
                       : static_cast<float>(common) / static_cast<float>(first + second - common);
  }
};

// An extent of a text's trigrams. Its end advances, and its start follows as far as that makes it
// more similar to the wanted set.
class Extent {
 public:
  Extent(const std::string& wanted, const std::string& text)
      : wanted_(TrigramSetOf(wanted)), trigrams_(TrigramsOf(text)), overlap_{wanted_.size()} {}

  float BestSimilarity(bool whole_words) {
    float best = 0;
    for (size_t end = 0; end < trigrams_.size() && !runtime::Interrupted(); ++end) {
      const uint32_t code = trigrams_[end].code;
      if (!last_.contains(code) || last_[code] < start_) {
        ++overlap_.second;
        overlap_.common += IsWanted(code) ? 1 : 0;
      }
      last_[code] = end;
      if (whole_words ? !trigrams_[end].ends_word : !IsWanted(code)) continue;
      MoveStart(end, whole_words);
      best = std::max(best, overlap_.similarity());
    }
    return best;
  }

 private:
  bool IsWanted(uint32_t code) const { return std::ranges::binary_search(wanted_, code); }

  void MoveStart(size_t end, bool whole_words) {
    Overlap shorter = overlap_;
    for (size_t start = start_; start <= end; ++start) {
      const Trigram& trigram = trigrams_[start];
      if ((!whole_words || trigram.starts_word) && shorter.similarity() > overlap_.similarity()) {
        overlap_ = shorter;
        start_ = start;
      }
      if (last_[trigram.code] != start) continue;
      --shorter.second;
      shorter.common -= IsWanted(trigram.code) ? 1 : 0;
    }
  }

  const std::vector<uint32_t> wanted_;
  const std::vector<Trigram> trigrams_;
  absl::flat_hash_map<uint32_t, size_t> last_;  // Where each trigram last occurred.
  size_t start_ = 0;
  Overlap overlap_;
};

absl::StatusOr<double> SimilarityBy(Measure measure, const std::string& a, const std::string& b) {
  // A trigram takes eight bytes, and a character may make one.
  RETURN_IF_ERROR(CheckValueBytes(8 * std::max(a.size(), b.size())));
  if (measure != kWholeText) {
    const float similarity = Extent(a, b).BestSimilarity(measure == kWholeWords);
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    return similarity;
  }
  const std::vector<uint32_t> first = TrigramSetOf(a), second = TrigramSetOf(b);
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  std::vector<uint32_t> common;
  std::ranges::set_intersection(first, second, std::back_inserter(common));
  return Overlap{first.size(), second.size(), common.size()}.similarity();
}

template <Measure kMeasure>
absl::StatusOr<double> Similarity(const std::string& a, const std::string& b) {
  return SimilarityBy(kMeasure, a, b);
}

template <Measure kMeasure, bool kSwapped = false>
absl::StatusOr<double> Distance(const std::string& a, const std::string& b) {
  ASSIGN_OR_RETURN(const double similarity,
                   SimilarityBy(kMeasure, kSwapped ? b : a, kSwapped ? a : b));
  return static_cast<float>(1 - similarity);
}

template <Measure kMeasure, bool kSwapped = false>
absl::StatusOr<bool> IsSimilar(const Evaluation& in, const std::string& a, const std::string& b) {
  ASSIGN_OR_RETURN(const double similarity,
                   SimilarityBy(kMeasure, kSwapped ? b : a, kSwapped ? a : b));
  return similarity >= ThresholdOf(kMeasure, in);
}

template <Measure kMeasure>
absl::StatusOr<TermQuery> QueryByThreshold(const TermRequest& request) {
  return QuerySimilar(request, ThresholdOf(kMeasure, request.in));
}
// The index must be on the text that is searched, unless the whole texts are compared.
template <Measure kMeasure, bool kSwapped = false>
constexpr IndexSupport kSimilarSupport = {
    kTrigramTerms, kSwapped || kMeasure == kWholeText ? QueryByThreshold<kMeasure> : nullptr,
    kSwapped ? nullptr : QueryByThreshold<kMeasure>};

// Each round searches the texts that have a smaller number of the target's trigrams. The value of
// its search is the target and that number.
std::optional<Vicinity> TextsAround(const Type& type, const Datum& target, size_t round) {
  constexpr double kRounding = 1e-6;  // Distances are of the type real.
  constexpr size_t kRoundsMax = 6;
  const size_t all = TrigramSetOf(target.text()).size();
  size_t needed = all;
  for (size_t i = 0; i <= round; ++i) needed = 2 * needed / 3;
  if (needed == 0 || round >= kRoundsMax) return std::nullopt;
  // A text with fewer of them is at most this similar.
  const double missed = static_cast<double>(needed - 1) / static_cast<double>(all);
  return Vicinity{1 - missed - kRounding, type,
                  Datum(Array{.elements = {target, Datum(static_cast<int64_t>(needed))}})};
}
absl::StatusOr<TermQuery> QueryByNumber(const TermRequest& request) {
  const Row& search = request.value.array().elements;
  TermQuery query =
      QuerySimilar({request.test, request.column, request.type, search[0], request.in}, 0);
  query.needed = static_cast<size_t>(search[1].integer());
  return query;
}
template <Measure kMeasure, bool kSwapped = false>
constexpr IndexSupport kDistanceSupport = {
    .terms = kTrigramTerms,
    .left = kSwapped || kMeasure == kWholeText ? QueryByNumber : nullptr,
    .right = kSwapped ? nullptr : QueryByNumber,
    .around = TextsAround};

absl::StatusOr<Array> ShowTrigrams(const std::string& text) {
  RETURN_IF_ERROR(CheckValueBytes(8 * text.size()));
  std::vector<uint32_t> codes = TrigramSetOf(text);
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  // PostgreSQL on x86 compares signed bytes.
  std::ranges::sort(codes, {}, [](uint32_t code) { return code ^ 0x808080; });
  Array shown;
  for (const uint32_t code : codes) {
    std::string bytes = {static_cast<char>(code >> 16), static_cast<char>(code >> 8),
                         static_cast<char>(code)};
    if (!std::ranges::all_of(bytes, [](char c) { return c == ' ' || absl::ascii_isalnum(c); }))
      bytes = absl::StrFormat("0x%06x", code);
    shown.elements.emplace_back(std::move(bytes));
  }
  return shown;
}

double ShowLimit(const Evaluation& in) { return static_cast<float>(ThresholdOf(kWholeText, in)); }

absl::StatusOr<double> SetLimit(const Evaluation& in, const Datum& limit) {
  RETURN_IF_ERROR(in.session->SetConfig(kThresholdSettings[kWholeText],
                                        ToText({TypeId::kReal}, limit, {}),
                                        /*local=*/false));
  return limit.real();
}

constexpr FunctionEntry kTrigramFunctions[] = {
    {"similarity(text, text) float4", Wrap<Similarity<kWholeText>>},
    {"word_similarity(text, text) float4", Wrap<Similarity<kAnyExtent>>},
    {"strict_word_similarity(text, text) float4", Wrap<Similarity<kWholeWords>>},
    {"show_trgm(text) text[]", Wrap<ShowTrigrams>},
    {"show_limit() float4", Wrap<ShowLimit>, kStable},
    {"set_limit(float4) float4", Wrap<SetLimit>, kVolatile},
    {"%(text, text) bool", Wrap<IsSimilar<kWholeText>>, kStable, runtime::Level::k1,
     &kSimilarSupport<kWholeText>},
    {"<%(text, text) bool", Wrap<IsSimilar<kAnyExtent>>, kStable, runtime::Level::k1,
     &kSimilarSupport<kAnyExtent>},
    {"%>(text, text) bool", Wrap<IsSimilar<kAnyExtent, true>>, kStable, runtime::Level::k1,
     &kSimilarSupport<kAnyExtent, true>},
    {"<<%(text, text) bool", Wrap<IsSimilar<kWholeWords>>, kStable, runtime::Level::k1,
     &kSimilarSupport<kWholeWords>},
    {"%>>(text, text) bool", Wrap<IsSimilar<kWholeWords, true>>, kStable, runtime::Level::k1,
     &kSimilarSupport<kWholeWords, true>},
    {"<->(text, text) float4", Wrap<Distance<kWholeText>>, 0, runtime::Level::k1,
     &kDistanceSupport<kWholeText>},
    {"<<->(text, text) float4", Wrap<Distance<kAnyExtent>>, 0, runtime::Level::k1,
     &kDistanceSupport<kAnyExtent>},
    {"<->>(text, text) float4", Wrap<Distance<kAnyExtent, true>>, 0, runtime::Level::k1,
     &kDistanceSupport<kAnyExtent, true>},
    {"<<<->(text, text) float4", Wrap<Distance<kWholeWords>>, 0, runtime::Level::k1,
     &kDistanceSupport<kWholeWords>},
    {"<->>>(text, text) float4", Wrap<Distance<kWholeWords, true>>, 0, runtime::Level::k1,
     &kDistanceSupport<kWholeWords, true>},
};

}  // namespace
}  // namespace sql::search

sql::FunctionEntries sql::TrigramFunctions() { return search::kTrigramFunctions; }
