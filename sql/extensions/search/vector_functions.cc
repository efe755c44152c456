// The functions that read and edit a tsvector.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/search/extension.h"
#include "sql/extensions/search/lexeme_terms.h"
#include "sql/extensions/search/matching.h"

namespace sql::search {
namespace {

// Applies `edit` to each lexeme, and keeps those for which it returns true.
absl::StatusOr<Datum> EditLexemes(const Datum& vector, absl::FunctionRef<bool(Lexeme*)> edit) {
  std::vector<Lexeme> kept;
  for (const StoredLexeme& stored : ReadTsvector(vector)) {
    if (Lexeme lexeme = stored.Copy(); edit(&lexeme)) kept.push_back(std::move(lexeme));
  }
  return MakeTsvector(std::move(kept));
}

std::set<absl::string_view> TextsIn(const Array& array) {
  std::set<absl::string_view> texts;
  for (const Datum& element : array.elements) {
    if (!element.is_null()) texts.insert(element.text());
  }
  return texts;
}

absl::StatusOr<int> ReadWeight(const Datum& letter) {
  if (letter.is_null())
    return SqlError(sqlstate::kNullNotAllowed, "weight array may not contain nulls");
  if (const std::optional<int> weight = WeightOfLetter(letter.text()[0])) return *weight;
  return SqlError(
      sqlstate::kInvalidParameter,
      absl::StrCat("unrecognized weight: \"", ToText({TypeId::kChar}, letter, {}), "\""));
}

int64_t CountLexemes(const Datum& vector) { return std::ssize(ReadTsvector(vector)); }

absl::StatusOr<Datum> Strip(const Datum& vector) {
  return EditLexemes(vector, [](Lexeme* lexeme) {
    lexeme->positions.clear();
    return true;
  });
}

absl::StatusOr<Datum> SetWeight(Arguments arguments) {
  ASSIGN_OR_RETURN(const int weight, ReadWeight(arguments[1]));
  const bool all = arguments.size() == 2;
  const auto chosen = all ? std::set<absl::string_view>() : TextsIn(arguments[2].array());
  return EditLexemes(arguments[0], [&](Lexeme* lexeme) {
    if (!all && !chosen.contains(lexeme->text)) return true;
    for (Position& position : lexeme->positions) position.weight = weight;
    return true;
  });
}

absl::StatusOr<Datum> DeleteLexeme(const Datum& vector, const std::string& text) {
  return EditLexemes(vector, [&](Lexeme* lexeme) { return lexeme->text != text; });
}

absl::StatusOr<Datum> DeleteLexemes(const Datum& vector, const Array& array) {
  const std::set<absl::string_view> texts = TextsIn(array);
  return EditLexemes(vector, [&](Lexeme* lexeme) { return !texts.contains(lexeme->text); });
}

absl::StatusOr<Datum> FilterByWeights(const Datum& vector, const Array& letters) {
  std::set<int> weights;
  for (const Datum& letter : letters.elements) {
    ASSIGN_OR_RETURN(const int weight, ReadWeight(letter));
    weights.insert(weight);
  }
  return EditLexemes(vector, [&](Lexeme* lexeme) {
    std::erase_if(lexeme->positions, [&](Position one) { return !weights.contains(one.weight); });
    return !lexeme->positions.empty();
  });
}

// The words of `second` follow those of `first`.
absl::StatusOr<Datum> ConcatenateVectors(const Datum& first, const Datum& second) {
  std::vector<Lexeme> lexemes;
  int last = 0;
  std::set<absl::string_view> ended;  // These lexemes have reached the last place.
  for (const StoredLexeme& lexeme : ReadTsvector(first)) {
    lexemes.push_back(lexeme.Copy());
    const int place = lexeme.size() == 0 ? 0 : lexeme[lexeme.size() - 1].place;
    last = std::max(last, place);
    if (place == kPlaceMax) ended.insert(lexeme.text);
  }
  for (const StoredLexeme& lexeme : ReadTsvector(second)) {
    if (ended.contains(lexeme.text)) continue;
    std::vector<Position>& positions =
        lexemes.emplace_back(Lexeme{std::string(lexeme.text)}).positions;
    for (size_t i = 0; i < lexeme.size() && (i == 0 || positions.back().place < kPlaceMax); ++i)
      positions.push_back({last + lexeme[i].place, lexeme[i].weight});
  }
  return MakeTsvector(std::move(lexemes));
}

Array VectorToArray(const Datum& vector) {
  Array texts;
  for (const StoredLexeme& lexeme : ReadTsvector(vector))
    texts.elements.emplace_back(std::string(lexeme.text));
  return texts;
}

absl::StatusOr<Datum> ArrayToVector(const Array& texts) {
  std::vector<Lexeme> lexemes;
  for (const Datum& text : texts.elements) {
    if (text.is_null())
      return SqlError(sqlstate::kNullNotAllowed, "lexeme array may not contain nulls");
    if (text.text().empty()) return SqlError("2200F", "lexeme array may not contain empty strings");
    lexemes.push_back({text.text()});
  }
  return MakeTsvector(std::move(lexemes));
}

Array UnnestVector(const Datum& vector, Arguments call) {
  const Type type = ElementTypeOf(call.result_type());
  Array rows;
  for (const StoredLexeme& lexeme : ReadTsvector(vector)) {
    Array places, weights;
    for (const Position position : lexeme.Copy().positions) {
      places.elements.emplace_back(int64_t{position.place});
      weights.elements.emplace_back(std::string(1, kWeightLetters[position.weight]));
    }
    Row fields = {Datum(std::string(lexeme.text)), Datum(std::move(places)),
                  Datum(std::move(weights))};
    if (lexeme.size() == 0) fields[1] = fields[2] = Datum();
    rows.elements.emplace_back(Record{type, std::move(fields)});
  }
  return rows;
}

absl::StatusOr<bool> VectorMatches(const Datum& vector, const Datum& query) {
  const bool matches = Matches(ReadTsquery(query), ReadTsvector(vector));
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return matches;
}
absl::StatusOr<bool> QueryMatches(const Datum& query, const Datum& vector) {
  return VectorMatches(vector, query);
}

constexpr FunctionEntry kVectorFunctions[] = {
    {"length(tsvector) int4", Wrap<CountLexemes>},
    {"strip(tsvector) tsvector", Wrap<Strip>},
    {"setweight(tsvector, char, text[]?) tsvector", Wrap<SetWeight>},
    {"ts_delete(tsvector, text) tsvector", Wrap<DeleteLexeme>},
    {"ts_delete(tsvector, text[]) tsvector", Wrap<DeleteLexemes>},
    {"ts_filter(tsvector, char[]) tsvector", Wrap<FilterByWeights>},
    {"tsvector_to_array(tsvector) text[]", Wrap<VectorToArray>},
    {"array_to_tsvector(text[]) tsvector", Wrap<ArrayToVector>},
    {"unnest(tsvector) setof lexeme text, positions int2[], weights text[]", Wrap<UnnestVector>},
    {"||(tsvector, tsvector) tsvector", Wrap<ConcatenateVectors>},
    {"tsvector_concat(tsvector, tsvector) tsvector", Wrap<ConcatenateVectors>},
    {"@@(tsvector, tsquery) bool", Wrap<VectorMatches>, 0, runtime::Level::k1,
     &kVectorMatchesSupport},
    {"@@(tsquery, tsvector) bool", Wrap<QueryMatches>, 0, runtime::Level::k1,
     &kQueryMatchesSupport},
    {"@@@(tsvector, tsquery) bool", Wrap<VectorMatches>, 0, runtime::Level::k1,
     &kVectorMatchesSupport},
    {"@@@(tsquery, tsvector) bool", Wrap<QueryMatches>, 0, runtime::Level::k1,
     &kQueryMatchesSupport},
    {"ts_match_vq(tsvector, tsquery) bool", Wrap<VectorMatches>},
    {"ts_match_qv(tsquery, tsvector) bool", Wrap<QueryMatches>},
};

}  // namespace
}  // namespace sql::search

sql::FunctionEntries sql::TsvectorFunctions() { return search::kVectorFunctions; }
