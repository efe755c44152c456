#include "sql/engine/expression/library_uses.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/library_versions.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/time/time_zone.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

using LibraryKind = KeyLibrary::Kind;

// Functions and operators on strings. `regexp_` stands for all that begin with it.
constexpr absl::string_view kUsersOfCase[] = {"lower", "upper", "~~*", "!~~*", "ilike"};
constexpr absl::string_view kUsersOfLetters[] = {
    "initcap", "~", "!~", "~*", "!~*", "regexp_", "similar", "similar_to_escape", "show_trgm"};
constexpr absl::string_view kUsersOfUnicode[] = {"normalize", "is_normalized", "normalized",
                                                 "citext"};

// Returns null unless the expression has a fixed value other than NULL.
ExpressionPtr FixedArgument(const ExpressionPtr& argument) {
  const ExpressionPtr folded = Fold(argument);
  const Constant* const constant = As<Constant>(folded);
  return constant != nullptr && !constant->value.is_null() ? folded : nullptr;
}

// TimeZone::Find() reads many other texts as POSIX rules.
bool LooksLikeZone(absl::string_view text) {
  return std::ranges::all_of(text, [](char each) {
    return absl::ascii_isalnum(static_cast<unsigned char>(each)) || absl::StrContains("/_+-", each);
  });
}

// Splits a source text into its words and operators, in lower case.
std::vector<std::string> TokensOfSource(absl::string_view source) {
  enum class Sort : uint8_t { kOther, kWord, kOperator };
  std::vector<std::string> tokens;
  Sort previous = Sort::kOther;
  for (const char each : source) {
    const auto byte = static_cast<unsigned char>(each);
    const Sort sort = absl::ascii_isalnum(byte) || each == '_' || byte >= 0x80 ? Sort::kWord
                      : absl::StrContains("~!*", each)                         ? Sort::kOperator
                                                                               : Sort::kOther;
    if (sort != Sort::kOther) {
      if (sort != previous) tokens.emplace_back();
      tokens.back().push_back(absl::ascii_tolower(byte));
    }
    previous = sort;
  }
  return tokens;
}

}  // namespace

void LibraryUses::AddType(const Type& type) {
  if (!type.collation.compares_bytes()) Add(LibraryKind::kCollation, type.collation->spec().locale);
  if (IgnoresCase(type.id)) Add(LibraryKind::kUnicode);
  if (HasBounds(type.id)) AddType(SubtypeOf(type));
  for (const RecordField& field : FieldsOf(type)) AddType(field.type);
}

void LibraryUses::AddLetters() {
  Add(LibraryKind::kCase);
  Add(LibraryKind::kClasses);
}

void LibraryUses::AddExpression(const Expression& expression) {
  const std::vector<ExpressionPtr> parts = PartsOf(expression);
  if (const auto* const call = std::get_if<Call>(&expression.node)) {
    AddCall(*call->function, parts);
  } else if (const auto* const in = std::get_if<InExpression>(&expression.node)) {
    AddCall(*in->equal, parts);
  } else if (const auto* const any = std::get_if<ArrayComparisonExpression>(&expression.node)) {
    AddCall(*any->function, parts);
  }
  for (const ExpressionPtr& part : parts) AddExpression(*part);
}

void LibraryUses::AddCall(const Function& function, const std::vector<ExpressionPtr>& arguments) {
  if (function.routine != nullptr) {
    for (const ExpressionPtr& argument : arguments) AddType(argument->type);
    return AddRoutine(*function.routine);
  }
  if (arguments.empty() || function.is_cast) return;
  // The signature has a collation only if the function uses it.
  const bool tests_equality =
      function.comparison == Comparison::kEqual || function.comparison == Comparison::kNotEqual;
  for (const Type& type : function.arguments) {
    if (!tests_equality || !type.collation || !type.collation->spec().deterministic) AddType(type);
  }
  for (const ExpressionPtr& argument : arguments) {
    if (HasBounds(argument->type.id)) AddType(argument->type);
  }
  const Type& first = arguments[0]->type;
  if (IgnoresCase(first.id)) AddType({first.id});
  if (function.extension == "pg_trgm" ||
      (function.extension == "citext" && !function.is_operator) ||
      (function.name == "substring" && IsCollatable(arguments.back()->type))) {
    AddLetters();
  }
  if (function.name == "timezone" && IsCollatable(first)) {
    const ExpressionPtr zone = FixedArgument(arguments[0]);
    if (zone == nullptr || !AddTimeZone(As<Constant>(zone)->value.text()))
      Add(LibraryKind::kTimeZone);
  } else if (first.id == TypeId::kRegconfig || first.id == TypeId::kRegdictionary) {
    AddLetters();
    const ExpressionPtr oid = FixedArgument(arguments[0]);
    if (oid == nullptr ||
        !AddSearchObject(FindSearchObject(&catalog_, As<Constant>(oid)->value.integer()))) {
      Add(LibraryKind::kStemmer);
    }
  } else if (IsCollatable(first)) {
    AddTextFunction(function.name);
  }
}

void LibraryUses::AddTextFunction(absl::string_view name) {
  if (absl::StartsWith(name, "regexp_")) name = "regexp_";
  if (std::ranges::count(kUsersOfCase, name) > 0) Add(LibraryKind::kCase);
  if (std::ranges::count(kUsersOfLetters, name) > 0) AddLetters();
  if (std::ranges::count(kUsersOfUnicode, name) > 0) Add(LibraryKind::kUnicode);
}

bool LibraryUses::AddSearchObject(const Object* object) {
  if (const auto* const configuration = ObjectAs<SearchConfiguration>(object)) {
    for (const auto& [token, dictionaries] : configuration->mapping) {
      for (const uint32_t oid : dictionaries) AddSearchObject(FindSearchObject(&catalog_, oid));
    }
  }
  const auto* const dictionary = ObjectAs<SearchDictionary>(object);
  if (dictionary != nullptr && dictionary->form == SearchDictionary::Template::kSnowball)
    Add(LibraryKind::kStemmer, dictionary->language);
  return object != nullptr;
}

bool LibraryUses::AddTimeZone(absl::string_view name) {
  const absl::StatusOr<TimeZone> zone = TimeZone::Find(name);
  if (zone.ok() && !zone->IsFixed()) Add(LibraryKind::kTimeZone, zone->name());
  return zone.ok();
}

// --- Routines ---

void LibraryUses::AddRoutine(const Routine& routine) {
  if (!routines_.insert(routine.id).second) return;
  AddSource(routine.source);
  ForEachDefinitionOfRoutine(routine, [this](const Definition& each) {
    AddSource(ShownText({.catalog = &catalog_}, /*owner=*/nullptr, each));
  });
  for (const Routine::Setting& setting : routine.settings) {
    if (absl::EqualsIgnoreCase(setting.name, "timezone")) AddTimeZone(setting.value);
  }
}

void LibraryUses::AddSource(const std::string& source) {
  const std::vector<std::string> tokens = TokensOfSource(source);
  for (const std::string& token : tokens) AddTextFunction(token);
  // Any word, and any text between two quotes, may be a name.
  const std::set<std::string> quoted = absl::StrSplit(source, absl::ByAnyChar("'\""));
  std::set<std::string> names = quoted;
  names.insert(tokens.begin(), tokens.end());
  for (const Routine* const called : catalog_.routines()) {
    if (names.contains(called->name)) AddRoutine(*called);
  }
  const std::string words = absl::StrJoin(tokens, " ");
  if (names.contains("collate")) {
    for (const std::string& name : names) {
      if (const absl::StatusOr<CollationPtr> named = RequireCollation({name}, catalog_); named.ok())
        AddType(WithCollation(kTextType, *named));
    }
  }
  if (names.contains("timezone") || absl::StrContains(words, "at time zone")) {
    bool named = false;
    for (const std::string& name : quoted) named |= LooksLikeZone(name) && AddTimeZone(name);
    if (!named) Add(LibraryKind::kTimeZone);
  }
  if (absl::StrContains(words, "to_ts") || names.contains("ts_lexize")) AddSearchIn(names);
}

void LibraryUses::AddSearchIn(const std::set<std::string>& names) {
  AddLetters();
  bool named = false;
  for (const auto kind : {Object::Kind::kSearchConfiguration, Object::Kind::kSearchDictionary}) {
    for (const Object* const object : SearchObjects(catalog_, kind)) {
      if (names.contains(object->name)) named |= AddSearchObject(object);
    }
  }
  if (!named) Add(LibraryKind::kStemmer);
}

std::vector<KeyLibrary> LibraryUses::Current() const {
  std::vector<KeyLibrary> libraries;
  libraries.reserve(used_.size());
  for (const auto& [kind, part] : used_)
    libraries.push_back({kind, part, CurrentFingerprint(kind, part)});
  return libraries;
}

}  // namespace sql
