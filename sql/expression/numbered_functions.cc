#include "sql/expression/numbered_functions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "runtime/check.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/identifier.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/types/error.h"

namespace sql {
namespace {

constexpr int64_t kFirstOid = 10'000, kEndOfOids = 12'000;

// Polymorphic functions have an overload for each type. Those for arrays of the rarer types get no
// OID, because the range of OIDs is small.
bool IsRareOverload(const std::vector<Type>& arguments) {
  return absl::c_any_of(arguments,
                        [](const Type& type) { return type.array && type.id > TypeId::kOid; });
}

std::vector<NumberedFunction> Number() {
  std::vector<NumberedFunction> numbered;
  const auto next = [&numbered] { return kFirstOid + static_cast<int64_t>(numbered.size()); };
  for (const Function& function : AllFunctions()) {
    if (function.is_operator || IsRareOverload(function.arguments)) continue;
    numbered.push_back({next(), function.name, function.arguments,
                        function.returns_set ? ElementTypeOf(function.result) : function.result,
                        &function});
  }
  for (const Aggregate& aggregate : AllAggregates()) {
    if (IsRareOverload(aggregate.arguments)) continue;
    numbered.push_back({next(), aggregate.name, aggregate.arguments, aggregate.result});
  }
  CHECK(next() <= kEndOfOids) << "functions have used up their oids";
  return numbered;
}

// Returns a type's name in a function declaration, where kUnknown is shown as "any".
std::string Declared(const Type& type) {
  return type.id == TypeId::kUnknown ? "\"any\"" : TypeName(type);
}

// `list` is what follows the left parenthesis of a signature.
absl::StatusOr<std::vector<Type>> ParseArgumentTypes(absl::string_view list) {
  list = absl::StripAsciiWhitespace(list);
  if (!absl::ConsumeSuffix(&list, ")")) {
    return SqlError(sqlstate::kInvalidText, "expected a right parenthesis");
  }
  std::vector<std::string> names(list.empty() ? 0 : 1);
  int depth = 0;  // The comma in numeric(5,2) does not separate arguments.
  for (const char c : list) {
    if (c == '(') ++depth;
    if (c == ')') --depth;
    if (c == ',' && depth == 0) {
      names.emplace_back();
    } else {
      names.back().push_back(c);
    }
  }
  std::vector<Type> types(names.size(), kUnknownType);
  for (size_t i = 0; i < names.size(); ++i) {
    if (absl::StripAsciiWhitespace(names[i]) == Declared(kUnknownType)) continue;
    ASSIGN_OR_RETURN(types[i], ParseTypeName(names[i]));
  }
  return types;
}

const char* VolatilityText(const Function& function) {
  switch (function.volatility) {
    case Volatility::kImmutable:
      return "IMMUTABLE";
    case Volatility::kStable:
      return "STABLE";
    case Volatility::kVolatile:
      return "VOLATILE";
  }
  return "";
}

}  // namespace

const std::vector<NumberedFunction>& NumberedFunctions() {
  static const std::vector<NumberedFunction> functions = Number();
  return functions;
}

const NumberedFunction* FindNumberedFunction(int64_t oid) {
  const std::vector<NumberedFunction>& functions = NumberedFunctions();
  const int64_t place = oid - kFirstOid;
  return place >= 0 && place < static_cast<int64_t>(functions.size())
             ? &functions[static_cast<size_t>(place)]
             : nullptr;
}

absl::StatusOr<int64_t> FindFunctionOid(absl::string_view text) {
  const size_t open = text.find('(');
  const std::string missing = absl::StrCat("function \"", text, "\" does not exist");
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(text.substr(0, open)));
  std::optional<std::vector<Type>> arguments;
  if (open != text.npos) {
    ASSIGN_OR_RETURN(arguments, ParseArgumentTypes(text.substr(open + 1)));
  }
  if (name.size() > 1) {
    const std::string& schema = name[name.size() - 2];
    RETURN_IF_ERROR(RequireSchema(schema));
    if (schema != "pg_catalog") return SqlError(sqlstate::kUndefinedFunction, missing);
  }
  std::optional<int64_t> found;
  for (const NumberedFunction& function : NumberedFunctions()) {
    if (function.name != name.back() || (arguments && function.arguments != *arguments)) continue;
    if (found) {
      return SqlError(sqlstate::kAmbiguousFunction,
                      absl::StrCat("more than one function named \"", text, "\""));
    }
    found = function.oid;
  }
  if (!found) return SqlError(sqlstate::kUndefinedFunction, missing);
  return *found;
}

std::string ArgumentsText(const NumberedFunction& function) {
  std::vector<std::string> types;
  for (const Type& type : function.arguments) types.push_back(Declared(type));
  if (function.function != nullptr && function.function->variadic && !types.empty()) {
    types.back() = absl::StrCat("VARIADIC ", types.back());
  }
  return absl::StrJoin(types, ", ");
}

std::string DefinitionText(const NumberedFunction& function) {
  return absl::StrCat("CREATE OR REPLACE FUNCTION pg_catalog.", QuoteIdentifier(function.name), "(",
                      ArgumentsText(function), ")\n RETURNS ", Declared(function.result),
                      "\n LANGUAGE internal\n ", VolatilityText(*function.function),
                      " PARALLEL SAFE", function.function->strict ? " STRICT" : "",
                      "\nAS $function$", function.name, "$function$\n");
}

}  // namespace sql
