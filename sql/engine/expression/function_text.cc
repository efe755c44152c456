#include "sql/engine/expression/function_text.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// Returns the name of one of the function's types.
std::string Declared(const Function& function, const Type& type) {
  if (type.id != TypeId::kUnknown) return TypeName(type);
  return std::string(FindSignatureType(DeclaredTypeOid(function, type))->name);
}

// `list` is what follows the left parenthesis of a signature.
absl::StatusOr<std::vector<uint32_t>> ParseArgumentTypes(const Catalog& catalog,
                                                         absl::string_view list) {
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
  std::vector<uint32_t> types;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const int64_t oid, FindTypeOid(catalog, absl::StripAsciiWhitespace(name)));
    types.push_back(static_cast<uint32_t>(oid));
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

absl::StatusOr<int64_t> FindFunctionOid(const Catalog& catalog, absl::string_view text) {
  const size_t open = text.find('(');
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(text.substr(0, open)));
  std::optional<std::vector<uint32_t>> arguments;
  if (open != text.npos) {
    ASSIGN_OR_RETURN(arguments, ParseArgumentTypes(catalog, text.substr(open + 1)));
  }
  if (name.size() > 1) {
    const std::string& schema = name[name.size() - 2];
    RETURN_IF_ERROR(RequireSchema(schema, catalog));
    if (schema != "pg_catalog")
      RETURN_IF_ERROR(Rights(catalog).RequireOnSchema(schema, privilege::kUsage));
  }
  ParameterTypes none;
  const Overloads overloads =
      Resolver(&none, &catalog).FindFunctions(name, -1).value_or(Overloads());
  std::vector<int64_t> found;
  for (const Routine* const routine : overloads.routines) {
    if (name.size() == 1 && !IsOnSearchPath(catalog, *routine)) continue;
    if (!arguments || routine->InputTypes() == *arguments) found.push_back(OidOf(*routine));
  }
  const auto own = std::ssize(found);
  for (const Function* const function : overloads.functions) {
    if (own > 0 && YieldsToRoutines(catalog, *function, overloads, {})) continue;
    const auto declares = [function](const Type& type, uint32_t oid) {
      return DeclaredTypeOid(*function, type) == oid;
    };
    if (function->oid != 0 &&
        (!arguments || std::ranges::equal(function->arguments, *arguments, declares)))
      found.insert(found.end() - own, function->oid);
  }
  if (found.empty())
    return SqlError(sqlstate::kUndefinedFunction,
                    absl::StrCat("function \"", text, "\" does not exist"));
  if (found.size() == 1 || arguments) return found[0];
  return SqlError(sqlstate::kAmbiguousFunction,
                  absl::StrCat("more than one function named \"", text, "\""));
}

int64_t DeclaredTypeOid(const Function& function, const Type& type) {
  constexpr int64_t kAny = 2276, kAnyArray = 2277, kAnyElement = 2283, kTrigger = 2279;
  if (function.returns_trigger) return kTrigger;
  if (type.id != TypeId::kUnknown) return OidOf(type);
  if (std::ranges::any_of(function.arguments, HasBounds, &Type::id)) return kAnyElement;
  return !function.polymorphic ? kAny : type.array ? kAnyArray : kAnyElement;
}

std::string ArgumentsText(const Function& function) {
  std::vector<std::string> types;
  types.reserve(function.arguments.size());
  for (const Type& type : function.arguments) types.push_back(Declared(function, type));
  if (function.variadic && !types.empty()) types.back() = absl::StrCat("VARIADIC ", types.back());
  return absl::StrJoin(types, ", ");
}

std::string ResultText(const Function& function) {
  if (function.returns_trigger) return "trigger";
  return absl::StrCat(function.returns_set ? "SETOF " : "", Declared(function, function.result));
}

std::string DefinitionText(const Function& function) {
  return absl::StrCat(
      "CREATE OR REPLACE FUNCTION ", function.schema, ".", QuoteIdentifier(function.name), "(",
      ArgumentsText(function), ")\n RETURNS ", ResultText(function), "\n LANGUAGE internal\n ",
      function.is_window() ? "WINDOW " : "", VolatilityText(function), " PARALLEL SAFE",
      function.strict ? " STRICT" : "", "\nAS $function$", function.name, "$function$\n");
}

}  // namespace sql
