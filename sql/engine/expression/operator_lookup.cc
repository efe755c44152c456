#include "sql/engine/expression/operator_lookup.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/function_text.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// The operands of a commutator are swapped, so the caller gives their types.
uint32_t LinkedOperator(const Catalog& catalog, const UserOperator::Link& link,
                        const std::vector<uint32_t>& types) {
  if (!link.built_in.empty()) return FindOperator(catalog, "pg_catalog", link.built_in, types);
  const UserOperator* const other =
      UserOperatorWithOid(catalog, static_cast<int64_t>(link.id.value()));
  return other != nullptr && other->types == types ? OidOf(*other) : 0;
}

bool IsInstanceForDates(const Type& type, uint32_t declared) {
  if (declared == pseudo_type::kAnyEnum) return type == Type{TypeId::kEnum};
  if (declared == pseudo_type::kAnyRange) return type == Type{TypeId::kDateRange};
  return IsPolymorphic(declared) &&
         type == Type{TypeId::kDate, /*array=*/PolymorphicElementOf(declared) != declared};
}

}  // namespace

std::pair<std::string, std::string> SplitOperatorName(const std::string& name) {
  const size_t dot = name.rfind('.');
  if (dot == std::string::npos) return {"", name};
  return {name.substr(0, dot), name.substr(dot + 1)};
}

bool StandsForPolymorphic(const Function& function) {
  if (!function.extension.empty()) return false;
  if (function.name == "||" && std::ranges::count(function.arguments, kTextType) == 1) return true;
  const bool of_arrays = function.comparison != Comparison::kNone || function.name == "||" ||
                         function.name == "@>" || function.name == "<@" || function.name == "&&";
  return std::ranges::any_of(function.arguments, [&](const Type& type) {
    return type.array ? of_arrays
                      : type.id == TypeId::kEnum || type.id == TypeId::kRecord ||
                            CategoryOf(type) == TypeCategory::kRange;
  });
}

uint32_t FindOperator(const Catalog& catalog, const std::string& schema, const std::string& name,
                      const std::vector<uint32_t>& types) {
  const std::vector<const UserOperator*> users = FindUserOperators(catalog, schema, name);
  const auto own = std::ranges::find(users, types, &UserOperator::types);
  const auto oid_of = [](const Type& type) { return OidOf(type); };
  const auto& path = catalog.lookup_path();
  for (uint32_t oid = kFirstOperator - 1;
       const Function* const each : CoreFunctions().operators()) {
    ++oid;
    if (each->name != name || !std::ranges::equal(each->arguments, types, {}, oid_of)) continue;
    const std::string home(SchemaOf(catalog, *each));
    if (home.empty() || !(schema.empty() || schema == "pg_catalog" || schema == home)) continue;
    if (own == users.end()) return oid;
    if (!StandsForPolymorphic(*each) &&
        std::ranges::find(path, home) < std::ranges::find(path, (*own)->schema))
      return oid;
  }
  return own != users.end() ? OidOf(**own) : 0;
}

const UserOperator* UserOperatorWithOid(const Catalog& catalog, int64_t oid) {
  const auto* const own =
      ObjectAs<UserOperator>(catalog.Find(ObjectId(static_cast<uint64_t>(oid))));
  return own != nullptr && own->database == catalog.scope().database ? own : nullptr;
}

bool IsOnSearchPath(const Catalog& catalog, const UserOperator& own) {
  return FindOperator(catalog, "", own.name, own.types) == OidOf(own);
}

uint32_t CommutatorOf(const Catalog& catalog, const UserOperator& own) {
  return LinkedOperator(catalog, own.commutator, {own.types.rbegin(), own.types.rend()});
}

uint32_t NegatorOf(const Catalog& catalog, const UserOperator& own) {
  return LinkedOperator(catalog, own.negator, own.types);
}

absl::StatusOr<int64_t> ReadOperatorSignature(const Catalog& catalog, absl::string_view text) {
  const size_t open = text.find('(');
  if (open == text.npos || !absl::EndsWith(text, ")"))
    return SqlError(sqlstate::kInvalidText, "expected the operands' types in parentheses");
  auto [schema, name] =
      SplitOperatorName(std::string(absl::StripAsciiWhitespace(text.substr(0, open))));
  if (!schema.empty()) {
    ASSIGN_OR_RETURN(const std::vector<std::string> parts, SplitIdentifiers(schema));
    schema = parts.back();
    RETURN_IF_ERROR(Rights(catalog).RequireOnSchema(schema, privilege::kUsage));
  }
  std::vector<uint32_t> operands;
  for (absl::string_view part :
       absl::StrSplit(text.substr(open + 1, text.size() - open - 2), ',')) {
    part = absl::StripAsciiWhitespace(part);
    if (absl::EqualsIgnoreCase(part, "none")) continue;
    ASSIGN_OR_RETURN(const int64_t type, FindTypeOid(catalog, part));
    operands.push_back(static_cast<uint32_t>(type));
  }
  if (const uint32_t oid = FindOperator(catalog, schema, name, operands); oid != 0) return oid;
  return SqlError(sqlstate::kUndefinedFunction, absl::StrCat("operator does not exist: ", text));
}

std::string OperatorSignatureText(const Catalog& catalog, int64_t oid) {
  if (const UserOperator* const own = UserOperatorWithOid(catalog, oid)) {
    return absl::StrCat(IsOnSearchPath(catalog, *own) ? "" : QuoteIdentifier(own->schema) + ".",
                        own->name, "(",
                        own->types.size() == 1 ? "NONE" : DeclaredTypeName(catalog, own->types[0]),
                        ",", DeclaredTypeName(catalog, own->types.back()), ")");
  }
  const auto& operators = CoreFunctions().operators();
  if (oid < kFirstOperator || oid - kFirstOperator >= std::ssize(operators))
    return absl::StrCat(oid);
  const Function& function = *operators[static_cast<size_t>(oid - kFirstOperator)];
  return absl::StrCat(function.name, "(",
                      function.arguments.size() == 1 ? "NONE" : TypeName(function.arguments[0]),
                      ",", TypeName(function.arguments.back()), ")");
}

std::string DescribeCallingObject(const Catalog& catalog, const CallingObject& object) {
  if (object.kind == Object::Kind::kOperator)
    return "operator " + OperatorSignatureText(catalog, OidOf(object));
  return absl::StrCat("cast from ", DeclaredTypeName(catalog, object.types.front()), " to ",
                      DeclaredTypeName(catalog, object.types.back()));
}

std::string SchemaToPrintOperator(const Catalog& catalog, uint64_t id, const std::string& name,
                                  absl::Span<const Type> operands) {
  const UserOperator* const own = UserOperatorWithOid(catalog, static_cast<int64_t>(id));
  const absl::StatusOr<const UserOperator*> found =
      ChooseUserOperator(catalog, name, FindUserOperators(catalog, "", name),
                         {.types = {operands.begin(), operands.end()}});
  const bool is_found = found.ok() && *found == own;
  if (own != nullptr) return is_found ? "" : own->schema;
  const absl::string_view extension = ExtensionOfCall(catalog, name, operands);
  if (is_found && SchemaPrefix(catalog, extension).empty()) return "";
  return std::string(SchemaOfMember(catalog, extension));
}

Overloads BuiltInOverloads(const Catalog& catalog, const std::string& name) {
  const FunctionLibrary::List core = LibraryOf(&catalog).Named("pg_catalog", name);
  Overloads overloads{name, {core.begin(), core.end()}};
  AddExtensionFunctions(catalog, "pg_catalog", name, &overloads.functions);
  return overloads;
}

const Function* FindDeclaredWith(const Overloads& overloads, const std::vector<uint32_t>& types) {
  for (const Function* const function : overloads.functions) {
    const bool may_be_instance = std::ranges::any_of(function->arguments, [](const Type& type) {
      return type.array || type.id == TypeId::kEnum || type.id == TypeId::kDateRange;
    });
    const auto fits = [&](const Type& type, uint32_t declared) {
      return DeclaredTypeOid(*function, type) == declared ||
             (may_be_instance && IsInstanceForDates(type, declared));
    };
    if (!function->variadic && std::ranges::equal(function->arguments, types, fits))
      return function;
  }
  return nullptr;
}

uint32_t DeclaredResultOf(const Function& function, const std::vector<uint32_t>& types) {
  for (const uint32_t type : types) {
    if (IsInstanceForDates(function.result, type)) return type;
    if (!IsPolymorphic(type) || function.result.id != TypeId::kDate) continue;
    const uint32_t array = type >= pseudo_type::kAnyCompatible ? pseudo_type::kAnyCompatibleArray
                                                               : pseudo_type::kAnyArray;
    return function.result.array ? array : PolymorphicElementOf(array);
  }
  return static_cast<uint32_t>(DeclaredTypeOid(function, function.result));
}

uint32_t OidOfCallee(const Catalog& catalog, const Callee& callee) {
  if (callee.built_in.empty()) return static_cast<uint32_t>(callee.routine.value());
  const Function* const function =
      FindDeclaredWith(BuiltInOverloads(catalog, callee.built_in), callee.arguments);
  return function != nullptr ? function->oid : 0;
}

}  // namespace sql
