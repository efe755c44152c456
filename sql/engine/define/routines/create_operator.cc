// CREATE OPERATOR, with the shells that COMMUTATOR and NEGATOR make.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/routines/operators.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/operator_lookup.h"

namespace sql::define {
namespace {

// Checks that the operator is binary or boolean, as an option requires. `what` completes the error.
absl::Status CheckOperatorCan(const UserOperator& own, const char* what, bool binary,
                              bool boolean) {
  if (binary && own.types.size() != 2)
    return Error(sqlstate::kInvalidFunctionDefinition, "only binary operators can ", what);
  if (boolean && own.result != OidOf(kBooleanType))
    return Error(sqlstate::kInvalidFunctionDefinition, "only boolean operators can ", what);
  return absl::OkStatus();
}

absl::StatusOr<uint32_t> SelectivityFunctionFor(const UserOperator& own, const syntax::Name& name,
                                                bool for_joins) {
  if (name.empty()) return 0;
  for (const SelectivityFunction& known : SelectivityFunctions()) {
    if (known.name != name.back() || known.is_for_joins() != for_joins ||
        (name.size() > 1 && name[name.size() - 2] != "pg_catalog"))
      continue;
    RETURN_IF_ERROR(
        CheckOperatorCan(own, for_joins ? "have join selectivity" : "have restriction selectivity",
                         for_joins, /*boolean=*/true));
    return known.oid;
  }
  return Error(sqlstate::kUndefinedFunction, "function ", absl::StrJoin(name, "."),
               "(internal, oid, internal, ", for_joins ? "smallint, internal" : "integer",
               ") does not exist");
}

// Returns a shell: a new one, or one that an earlier statement or this one has made.
absl::StatusOr<UserOperator*> OperatorShell(const syntax::Name& name,
                                            const std::vector<uint32_t>& types, Editor* editor) {
  ASSIGN_OR_RETURN(const std::string schema, CreationSchema(name, /*temporary=*/false, editor));
  const std::string& symbol = name.back();
  constexpr size_t kSymbolBytesMax = 63;
  if (symbol.empty() || symbol.size() > kSymbolBytesMax || symbol == "!=" ||
      symbol.find_first_not_of("+-*/<>=~!@#%^&|`?") != std::string::npos ||
      symbol.find("--") != std::string::npos || symbol.find("/*") != std::string::npos)
    return Error(sqlstate::kInvalidName, Quoted(symbol), " is not a valid operator name");
  if (const uint32_t oid = FindOperator(editor->catalog(), schema, symbol, types); oid != 0) {
    const UserOperator* const old = UserOperatorWithOid(editor->catalog(), oid);
    if (old == nullptr || !old->is_shell())
      return Error(sqlstate::kDuplicateFunction, "operator ", symbol, " already exists");
    RETURN_IF_ERROR(editor->rights().RequireOwner(*old));
    RETURN_IF_ERROR(CheckScriptMayReuse(*editor, editor->original().Find(old->id)));
    return editor->Edit<UserOperator>(old->id);
  }
  ASSIGN_OR_RETURN(Object* const object,
                   editor->CreateObject(Object::Kind::kOperator, schema, symbol));
  auto* const shell = object->As<UserOperator>();
  shell->types = types;
  RETURN_IF_ERROR(UseTypes(*editor, types, shell));
  editor->Publish();
  return shell;
}

// Sets the commutator or the negator. The other operator links back, unless it has a link already.
absl::Status LinkOperators(const syntax::Name& name, bool commutes, UserOperator* own,
                           Editor* editor) {
  if (name.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(
      CheckOperatorCan(*own, commutes ? "have commutators" : "have negators", commutes, !commutes));
  const auto link = commutes ? &UserOperator::commutator : &UserOperator::negator;
  std::vector<uint32_t> types = own->types;
  if (commutes) std::ranges::reverse(types);
  ASSIGN_OR_RETURN(const uint32_t oid, LookUpOperator(*editor, name, types));
  UserOperator* other = nullptr;
  if (const UserOperator* const found = UserOperatorWithOid(editor->catalog(), oid)) {
    RETURN_IF_ERROR(editor->rights().RequireOwner(*found));
    other = editor->Edit<UserOperator>(found->id);
  } else if (oid == 0 || StandsForPolymorphic(*CoreFunctions().operators()[oid - kFirstOperator])) {
    ASSIGN_OR_RETURN(other, OperatorShell(name, types, editor));
  } else {
    if (!editor->rights().is_superuser())
      return Error(sqlstate::kInsufficientPrivilege, "must be owner of operator ", name.back());
    own->*link = {.built_in = name.back()};
    return absl::OkStatus();
  }
  if (other == own && !commutes)
    return Error(sqlstate::kInvalidFunctionDefinition,
                 "operator cannot be its own negator or sort operator");
  own->*link = {other->id};
  if ((commutes ? CommutatorOf : NegatorOf)(editor->catalog(), *other) == 0)
    other->*link = {own->id};
  return absl::OkStatus();
}

}  // namespace

absl::Status SetSelectivity(const syntax::SelectivityOptions& written, UserOperator* own) {
  if (written.restriction) {
    ASSIGN_OR_RETURN(own->restriction,
                     SelectivityFunctionFor(*own, *written.restriction, /*for_joins=*/false));
  }
  if (written.join) {
    ASSIGN_OR_RETURN(own->join, SelectivityFunctionFor(*own, *written.join, /*for_joins=*/true));
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::CreateOperator& written, Editor* editor) {
  for (const std::string& option : written.unknown_options) {
    editor->result().notices.push_back(
        {sqlstate::kWarning,
         absl::StrCat("operator attribute ", Quoted(option), " not recognized")});
  }
  ASSIGN_OR_RETURN(const std::vector<uint32_t> types,
                   ResolveOperandTypes(*editor, written.signature));
  ASSIGN_OR_RETURN(UserOperator* const own, OperatorShell(written.signature.name, types, editor));
  std::vector<syntax::RoutineParameter> parameters;
  parameters.reserve(types.size());
  for (const syntax::RoutineType& type : written.signature.types)
    parameters.push_back({"", 'i', type});
  ASSIGN_OR_RETURN(
      own->result,
      SetCallee(*editor, {syntax::RoutineKind::kFunction, written.function, parameters},
                /*executes=*/true, own));
  RETURN_IF_ERROR(UseTypes(*editor, {types.front(), types.back(), own->result}, own));
  RETURN_IF_ERROR(SetSelectivity(written.selectivity, own));
  RETURN_IF_ERROR(CheckOperatorCan(*own, "merge join", written.merges, written.merges));
  RETURN_IF_ERROR(CheckOperatorCan(*own, "hash", written.hashes, written.hashes));
  own->merges = written.merges;
  own->hashes = written.hashes;
  own->commutator = own->negator = {};
  RETURN_IF_ERROR(LinkOperators(written.commutator, /*commutes=*/true, own, editor));
  return LinkOperators(written.negator, /*commutes=*/false, own, editor);
}

}  // namespace sql::define
