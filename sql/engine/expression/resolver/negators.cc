#include "sql/engine/expression/resolver/negators.h"

#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/resolver/collations.h"

namespace sql {
namespace {

using NamePair = std::pair<absl::string_view, absl::string_view>;
constexpr NamePair kNegators[] = {{"=", "<>"},   {"<", ">="},     {">", "<="},
                                  {"~~", "!~~"}, {"~~*", "!~~*"}, {"~*", "!~*"},
                                  {"~", "!~"},   {"~<~", "~>=~"}, {"~>~", "~<=~"}};
constexpr NamePair kMirrors[] = {{"=", "="},   {"<>", "<>"},   {"<", ">"},
                                 {"<=", ">="}, {"~<~", "~>~"}, {"~<=~", "~>=~"}};
constexpr NamePair kMirrorsOfNetworks[] = {{"<<", ">>"}, {"<<=", ">>="}};

// Returns the built-in operator with this name and these types, under their collation, or null.
const Function* FindOperator(absl::string_view name, const Type& left, const Type& right) {
  const auto same = [](const Type& a, const Type& b) { return a.id == b.id && a.array == b.array; };
  for (const Function* const one : CoreFunctions().Operators(name)) {
    if (one->arguments.size() == 2 && same(one->arguments[0], left) &&
        same(one->arguments[1], right))
      return left.collation ? FunctionUnder(one, left.collation) : one;
  }
  return nullptr;
}

// Returns the name that is paired with the operator's, or an empty one.
absl::string_view PartnerOf(const Function& function, absl::Span<const NamePair> pairs) {
  for (const auto& [one, other] : pairs) {
    if (function.name != one && function.name != other) continue;
    // An extension or a user may have an operator of the same name.
    if (FindOperator(function.name, function.arguments[0], function.arguments[1]) != &function)
      break;
    return function.name == one ? other : one;
  }
  return {};
}

// Shapes have the signs of comparisons too, but compare with a tolerance.
bool IsComparisonOrOfTexts(const Function& function) {
  return function.comparison != Comparison::kNone || function.arguments[1].id == TypeId::kText;
}

}  // namespace

const Function* NegatorOf(const Function& function) {
  if (!function.is_operator || function.arguments.size() != 2 || !IsComparisonOrOfTexts(function))
    return nullptr;
  const absl::string_view name = PartnerOf(function, kNegators);
  return name.empty() ? nullptr : FindOperator(name, function.arguments[0], function.arguments[1]);
}

const Function* MirrorOf(const Function& function) {
  if (!function.is_operator || function.arguments.size() != 2) return nullptr;
  absl::string_view name;
  if (IsComparisonOrOfTexts(function)) {
    name = PartnerOf(function, kMirrors);
  } else if (function.arguments[1].id == TypeId::kInet) {
    name = PartnerOf(function, kMirrorsOfNetworks);
  }
  return name.empty() ? nullptr : FindOperator(name, function.arguments[1], function.arguments[0]);
}

}  // namespace sql
