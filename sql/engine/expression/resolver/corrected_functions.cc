#include "sql/engine/expression/resolver/corrected_functions.h"

#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/patterns/like.h"
#include "sql/engine/expression/patterns/regex_pattern.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/partition_hash.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/text/growing_list.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

// Each body in this file gets such a record as its `self`.
struct CorrectedFunction : Function {
  const Function* former;
  const Collation* collation;  // Null unless it is nondeterministic.
};

const CorrectedFunction& AsCorrected(const Function& self) {
  return static_cast<const CorrectedFunction&>(self);
}

// Texts that the collation takes for equal have the same hash.
int64_t HashLikePostgresql(const Function& self, const std::string& text, Arguments arguments) {
  const auto seed = static_cast<uint64_t>(arguments.size() > 1 ? arguments[1].integer() : 0);
  const Collation* const collation = AsCorrected(self).collation;
  const uint64_t hash =
      collation != nullptr ? HashOfBytes(collation->KeyOf(text), seed) : HashOfBytes(text, seed);
  return self.result == kBigintType ? static_cast<int64_t>(hash) : static_cast<int32_t>(hash);
}

// A smallint is shifted as an integer, and then narrowed.
int64_t ShiftSmallintLeft(int64_t value, int64_t bits) {
  return static_cast<int16_t>(static_cast<uint64_t>(value) << (bits & 31));
}
int64_t ShiftSmallintRight(int64_t value, int64_t bits) { return value >> (bits & 31); }

// Unlike the output of an inet, its cast to text always shows the mask.
absl::StatusOr<std::string> TextWithMask(const Datum& address, const Evaluation& in) {
  const Function& cast = *FindCast({TypeId::kInet}, kTextType).function;
  const Datum* const argument = &address;
  Datum text;
  RETURN_IF_ERROR(cast.plain()(cast, Arguments({&argument, 1}), in, &text));
  return text.text();
}

absl::StatusOr<std::string> QuoteWithMask(const Evaluation& in, const Datum& address) {
  if (address.is_null()) return "NULL";
  ASSIGN_OR_RETURN(const std::string text, TextWithMask(address, in));
  return absl::StrCat("'", text, "'");
}

absl::StatusOr<std::string> ConcatenateWithMask(const Function& self, const Evaluation& in,
                                                Arguments arguments) {
  const bool is_first = self.arguments[0].id == TypeId::kInet;
  ASSIGN_OR_RETURN(const std::string address, TextWithMask(arguments[is_first ? 0 : 1], in));
  std::string result;
  RETURN_IF_ERROR(AppendLimited(&result, {is_first ? address : arguments[0].text(),
                                          is_first ? arguments[1].text() : address}));
  return result;
}

// --- The collation "C", in which only ASCII has letters ---

std::string LowerOfAscii(const std::string& text) { return absl::AsciiStrToLower(text); }
std::string UpperOfAscii(const std::string& text) { return absl::AsciiStrToUpper(text); }
std::string TitleOfAscii(const std::string& text) {
  std::string title = text;
  bool in_word = false;
  for (char& each : title) {
    const auto byte = static_cast<unsigned char>(each);
    each = in_word ? absl::ascii_tolower(byte) : absl::ascii_toupper(byte);
    in_word = absl::ascii_isalnum(byte);
  }
  return title;
}

template <bool kWanted>
absl::StatusOr<bool> LikeInAnyAsciiCase(const std::string& text, const std::string& pattern) {
  ASSIGN_OR_RETURN(const bool matches, MatchesLike(LowerOfAscii(text), LowerOfAscii(pattern)));
  return matches == kWanted;
}

// Every function of regular expressions takes its pattern second.
absl::Status MatchWithAsciiLetters(const Function& self, Arguments arguments, const Evaluation& in,
                                   Datum* result) {
  const Datum pattern(absl::StrCat(regex::kAsciiLettersMark, arguments[1].text()));
  absl::InlinedVector<const Datum*, 8> values;
  for (size_t i = 0; i < arguments.size(); ++i) values.push_back(i == 1 ? &pattern : &arguments[i]);
  const Function& former = *AsCorrected(self).former;
  return former.plain()(former, Arguments(values, &arguments.result_type()), in, result);
}

constexpr Correction kCorrections[] = {
    {"hashtext", TypeId::kText, TypeId::kUnknown, false, Wrap<HashLikePostgresql>},
    {"hashtextextended", TypeId::kText, TypeId::kUnknown, false, Wrap<HashLikePostgresql>},
    {"<<", TypeId::kSmallint, TypeId::kUnknown, false, Wrap<ShiftSmallintLeft>},
    {">>", TypeId::kSmallint, TypeId::kUnknown, false, Wrap<ShiftSmallintRight>},
    {"||", TypeId::kInet, TypeId::kText, false, Wrap<ConcatenateWithMask>},
    {"||", TypeId::kText, TypeId::kInet, false, Wrap<ConcatenateWithMask>},
    {"quote_literal", TypeId::kInet, TypeId::kUnknown, false, Wrap<QuoteWithMask>},
    {"quote_nullable", TypeId::kInet, TypeId::kUnknown, false, Wrap<QuoteWithMask>},
    {"lower", TypeId::kText, TypeId::kUnknown, true, Wrap<LowerOfAscii>},
    {"upper", TypeId::kText, TypeId::kUnknown, true, Wrap<UpperOfAscii>},
    {"initcap", TypeId::kText, TypeId::kUnknown, true, Wrap<TitleOfAscii>},
    {"~~*", TypeId::kText, TypeId::kText, true, Wrap<LikeInAnyAsciiCase<true>>},
    {"!~~*", TypeId::kText, TypeId::kText, true, Wrap<LikeInAnyAsciiCase<false>>},
    {"~~", TypeId::kCitext, TypeId::kText, true, Wrap<LikeInAnyAsciiCase<true>>},
    {"!~~", TypeId::kCitext, TypeId::kText, true, Wrap<LikeInAnyAsciiCase<false>>},
    {"~", TypeId::kText, TypeId::kText, true, MatchWithAsciiLetters},
    {"!~", TypeId::kText, TypeId::kText, true, MatchWithAsciiLetters},
    {"~*", TypeId::kText, TypeId::kText, true, MatchWithAsciiLetters},
    {"!~*", TypeId::kText, TypeId::kText, true, MatchWithAsciiLetters},
    {"regexp_", TypeId::kText, TypeId::kText, true, MatchWithAsciiLetters},
    {"substring", TypeId::kText, TypeId::kText, true, MatchWithAsciiLetters},
};

// Returns null if the function has the same results in all databases.
const Correction* CorrectionOf(const Function& function) {
  if (function.routine != nullptr || function.comparison != Comparison::kNone) return nullptr;
  const auto takes = [&function](size_t place, TypeId wanted) {
    if (wanted == TypeId::kUnknown) return true;
    if (place >= function.arguments.size() || function.arguments[place].array) return false;
    const TypeId taken = function.arguments[place].id;
    return taken == wanted ||
           (wanted == TypeId::kText && (taken == TypeId::kBpchar || IgnoresCase(taken)));
  };
  const auto applies = [&](const Correction& one) {
    const bool is_named = one.name.back() == '_' ? absl::StartsWith(function.name, one.name)
                                                 : function.name == one.name;
    return is_named && takes(0, one.first) && takes(1, one.second);
  };
  for (const Correction& one : kCorrections) {
    if (applies(one)) return &one;
  }
  for (const Correction& one : RecordsOfExtensions<Correction>()) {
    if (applies(one)) return &one;
  }
  return nullptr;
}

bool HasOnlyAsciiLetters(CollationPtr collation, DatabaseResults results) {
  if (!collation.compares_bytes()) return false;
  if (!collation || collation->spec().name == "default") return results.ascii_letters;
  const CollationSpec& spec = collation->spec();
  // The collation of a text that comes from a name has no locale.
  return spec.locale == "C" || spec.locale == "POSIX" || spec.locale.empty();
}

const Function* CopyWithCorrection(const Correction& correction, const Function* function,
                                   const Collation* kept) {
  static GrowingList<CorrectedFunction> copies;
  const auto matches = [&](const CorrectedFunction& copy) {
    return copy.former == function && copy.collation == kept;
  };
  const auto make = [&] {
    auto copy = std::make_unique<CorrectedFunction>(CorrectedFunction{*function, function, kept});
    copy->body = correction.body;
    copy->traits |= kCorrected;
    return copy;
  };
  return &copies.FindOrAdd(matches, make);
}

}  // namespace

const Function* FunctionOfDatabase(const Catalog& catalog, const Function* function,
                                   absl::Span<const ExpressionPtr> arguments) {
  const Correction* const correction = CorrectionOf(*function);
  if (correction == nullptr) return function;
  const DatabaseResults results = ResultsOf(catalog);
  if (results.former) return function;
  // PostgreSQL defines SUBSTRING ... SIMILAR by a body that has the database's collation.
  const bool is_similar = function->name == "substring" && arguments.size() == 3;
  CollationPtr collation;
  if (!is_similar) collation = CommonCollation(arguments).value_or(CollationPtr());
  if (!collation) collation = catalog.default_collation();
  if (correction->of_letters && !HasOnlyAsciiLetters(collation, results)) return function;
  const Collation* const kept =
      collation && !collation->spec().deterministic ? collation.get() : nullptr;
  return CopyWithCorrection(*correction, function, kept);
}

const Function* CorrectedCopyOf(const Function* former) {
  const Correction* const correction = CorrectionOf(*former);
  return correction != nullptr ? CopyWithCorrection(*correction, former, nullptr) : nullptr;
}

}  // namespace sql
