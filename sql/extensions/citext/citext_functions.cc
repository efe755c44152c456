// The operators, functions and casts of the extension citext. Most call their namesakes for text
// with arguments that make those ignore case.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/text/folded_text.h"
#include "sql/extensions/citext/extension.h"

namespace sql {
namespace {

// Calls the overload of a function or an operator that takes these values as text.
absl::StatusOr<Datum> CallOnTexts(FunctionLibrary::List overloads, const Row& texts,
                                  const Evaluation& in) {
  const std::vector<Type> types(texts.size(), kTextType);
  const auto* const found = std::ranges::find(overloads, types, &Function::arguments);
  if (found == overloads.end()) return InternalError("a function of citext lacks its namesake");
  std::vector<const Datum*> arguments;
  arguments.reserve(texts.size());
  for (const Datum& text : texts) arguments.push_back(&text);
  Datum result;
  RETURN_IF_ERROR((*found)->plain()(**found, Arguments(arguments), in, &result));
  return result;
}

absl::StatusOr<Datum> CallOnTexts(absl::string_view name, const Row& texts, const Evaluation& in) {
  return CallOnTexts(CoreFunctions().Named("pg_catalog", name), texts, in);
}

// Each pattern operator ignores case, like its form with a star.
absl::StatusOr<Datum> MatchCitext(const Function& self, const Evaluation& in, const Datum& text,
                                  const Datum& pattern) {
  const std::string name = self.name.ends_with('*') ? self.name : self.name + "*";
  return CallOnTexts(CoreFunctions().Operators(name), {text, pattern}, in);
}

// Adds the flag i to a function of regular expressions, unless the flag c asks for case.
template <size_t kFlagsAt>
absl::StatusOr<Datum> RegexOnCitext(const Function& self, const Evaluation& in,
                                    Arguments arguments) {
  Row texts;
  for (size_t i = 0; i < kFlagsAt; ++i) texts.push_back(arguments[i]);
  const std::string flags = arguments.size() > kFlagsAt ? arguments[kFlagsAt].text() : "";
  texts.emplace_back(absl::StrContains(flags, 'c') ? flags : flags + "i");
  return CallOnTexts(self.name, texts, in);
}

// Returns a regular expression that matches just this text.
Datum LiteralPattern(const std::string& text) {
  std::string pattern;
  for (const char c : text) {
    if (absl::ascii_ispunct(static_cast<unsigned char>(c))) pattern += '\\';
    pattern += c;
  }
  return Datum(std::move(pattern));
}

absl::StatusOr<Datum> PositionInCitext(const Evaluation& in, const std::string& text,
                                       const std::string& part) {
  return CallOnTexts("strpos", {Datum(FoldedText(text)), Datum(FoldedText(part))}, in);
}

absl::StatusOr<Datum> ReplaceInCitext(const Evaluation& in, const Datum& text,
                                      const std::string& from, const Datum& to) {
  return CallOnTexts("regexp_replace", {text, LiteralPattern(from), to, Datum("gi")}, in);
}

absl::StatusOr<Datum> PartOfCitext(const Evaluation& in, const Datum& text,
                                   const std::string& separator, int64_t number) {
  ASSIGN_OR_RETURN(
      const Datum parts,
      CallOnTexts("regexp_split_to_array", {text, LiteralPattern(separator), Datum("i")}, in));
  const Row& all = parts.array().elements;
  return number >= 1 && number <= std::ssize(all) ? all[static_cast<size_t>(number - 1)] : Datum();
}

absl::StatusOr<Datum> TranslateCitext(const Evaluation& in, const Datum& text,
                                      const std::string& from, const Datum& to) {
  ASSIGN_OR_RETURN(Datum half, CallOnTexts("translate", {text, Datum(ToLower(from)), to}, in));
  return CallOnTexts("translate", {std::move(half), Datum(ToUpper(from)), to}, in);
}

template <Comparison kComparison>
bool CitextsSatisfy(const Function& self, const Datum& a, const Datum& b) {
  return Satisfies(kComparison, Compare(self.arguments[0], a, b));
}

int64_t OrderOfCitexts(const Function& self, const Datum& a, const Datum& b) {
  return Compare(self.arguments[0], a, b);
}

template <int kSign>
Datum ExtremeCitext(const Function& self, const Datum& a, const Datum& b) {
  return Compare(self.arguments[0], a, b) * kSign > 0 ? a : b;
}

constexpr FunctionEntry kCitextFunctions[] = {
    {"~~(citext, citext) bool", Wrap<MatchCitext>},
    {"~~(citext, text) bool", Wrap<MatchCitext>},
    {"~~*(citext, citext) bool", Wrap<MatchCitext>},
    {"~~*(citext, text) bool", Wrap<MatchCitext>},
    {"!~~(citext, citext) bool", Wrap<MatchCitext>},
    {"!~~(citext, text) bool", Wrap<MatchCitext>},
    {"!~~*(citext, citext) bool", Wrap<MatchCitext>},
    {"!~~*(citext, text) bool", Wrap<MatchCitext>},
    {"~(citext, citext) bool", Wrap<MatchCitext>},
    {"~(citext, text) bool", Wrap<MatchCitext>},
    {"~*(citext, citext) bool", Wrap<MatchCitext>},
    {"~*(citext, text) bool", Wrap<MatchCitext>},
    {"!~(citext, citext) bool", Wrap<MatchCitext>},
    {"!~(citext, text) bool", Wrap<MatchCitext>},
    {"!~*(citext, citext) bool", Wrap<MatchCitext>},
    {"!~*(citext, text) bool", Wrap<MatchCitext>},
    {"~<~(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kLess>>},
    {"~<=~(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kLessEqual>>},
    {"~>~(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kGreater>>},
    {"~>=~(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kGreaterEqual>>},
    {"regexp_match(citext, citext, text?) text[]", Wrap<RegexOnCitext<2>>},
    {"regexp_matches(citext, citext, text?) setof text[]", Wrap<RegexOnCitext<2>>, kStable},
    {"regexp_replace(citext, citext, text, text?) text", Wrap<RegexOnCitext<3>>},
    {"regexp_split_to_array(citext, citext, text?) text[]", Wrap<RegexOnCitext<2>>},
    {"regexp_split_to_table(citext, citext, text?) setof text", Wrap<RegexOnCitext<2>>},
    {"strpos(citext, citext) int4", Wrap<PositionInCitext>},
    {"replace(citext, citext, citext) text", Wrap<ReplaceInCitext>},
    {"split_part(citext, citext, int4) text", Wrap<PartOfCitext>},
    {"translate(citext, citext, text) text", Wrap<TranslateCitext>},
    {"citext_eq(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kEqual>>},
    {"citext_ne(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kNotEqual>>},
    {"citext_lt(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kLess>>},
    {"citext_le(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kLessEqual>>},
    {"citext_gt(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kGreater>>},
    {"citext_ge(citext, citext) bool", Wrap<CitextsSatisfy<Comparison::kGreaterEqual>>},
    {"citext_cmp(citext, citext) int4", Wrap<OrderOfCitexts>},
    {"citext_smaller(citext, citext) citext", Wrap<ExtremeCitext<-1>>},
    {"citext_larger(citext, citext) citext", Wrap<ExtremeCitext<1>>},
};

// The types have different orders, so even a cast that keeps the bytes must be a call. The planner
// would otherwise use the operand's index for it.
Datum SameSpelling(const Datum& text) { return text; }

absl::StatusOr<Datum> CitextThroughText(const Function& self, const Evaluation& in,
                                        const Datum& value) {
  const Function& to_text = *FindCast(self.arguments[0], kTextType).function;
  const Datum* const argument = &value;
  Datum text;
  RETURN_IF_ERROR(to_text.plain()(to_text, Arguments({&argument, 1}), in, &text));
  return text;
}

absl::StatusOr<Datum> CitextToName(const std::string& text) {
  return FromText({TypeId::kName}, text, {});
}

constexpr CastEntry kCitextCasts[] = {
    {"text(citext) text", Wrap<SameSpelling>},
    {"varchar(citext) varchar", Wrap<SameSpelling>},
    {"bpchar(citext) bpchar", Wrap<SameSpelling>, CastContext::kAssignment},
    {"name(citext) name", Wrap<CitextToName>, CastContext::kAssignment},
    {"citext(text) citext", Wrap<SameSpelling>, CastContext::kAssignment},
    {"citext(varchar) citext", Wrap<SameSpelling>, CastContext::kAssignment},
    {"citext(name) citext", Wrap<SameSpelling>, CastContext::kAssignment},
    {"citext(bpchar) citext", Wrap<CitextThroughText>, CastContext::kAssignment},
    {"citext(bool) citext", Wrap<CitextThroughText>, CastContext::kAssignment},
    {"citext(inet) citext", Wrap<CitextThroughText>, CastContext::kAssignment},
};

}  // namespace

FunctionEntries CitextFunctions() { return kCitextFunctions; }
absl::Span<const CastEntry> CitextCasts() { return kCitextCasts; }

}  // namespace sql
