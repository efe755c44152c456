// CREATE TYPE ... AS RANGE, which makes two types and five constructors (range_parts.h).
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/collations.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/routines/routine_names.h"
#include "sql/engine/define/routines/routines.h"
#include "sql/engine/define/user_types.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/resolver/range_calls.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/print/names.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

absl::Status CheckOrderOfSubtype(const syntax::Name& named_class, const Type& subtype) {
  if (!IsComparable(subtype)) {
    return Error(sqlstate::kUndefinedObject, "data type ", TypeName(subtype),
                 " has no default operator class for access method \"btree\"");
  }
  // A restore gives objects new OIDs, which could change the order of two bounds.
  const auto names_objects = [](const Type& part) {
    return IsRegistered(part.id) && part.id != TypeId::kOid;
  };
  if (!IsKeyType(subtype) || IsVector(subtype) || AnyNestedType(subtype, names_objects))
    return NotSupported("a range of type " + TypeName(subtype));
  if (named_class.empty()) return absl::OkStatus();
  const IndexClass* const found = FindIndexClass(IndexMethod::kBtree, named_class.back(), subtype);
  if (found == nullptr) {
    return Error(sqlstate::kUndefinedObject, "operator class ", Quoted(named_class.back()),
                 " does not exist for access method \"btree\"");
  }
  if (found->type != ClassTypeOf(subtype)) {
    return Error(sqlstate::kDatatypeMismatch, "operator class ", Quoted(found->name),
                 " does not accept data type ", TypeName(subtype));
  }
  if (found->is_default) return absl::OkStatus();
  return NotSupported("a range type with another operator class than the default");
}

absl::StatusOr<Type> BindSubtype(const Editor& editor, const syntax::CreateRange& written) {
  ASSIGN_OR_RETURN(Type subtype, BindType(editor.catalog(), written.subtype));
  if (subtype.id == TypeId::kUnknown || subtype.id == TypeId::kVoid ||
      (NeedsDefinition(subtype.id) && !subtype.definition))
    return Error(sqlstate::kDatatypeMismatch, "range subtype cannot be ", TypeName(subtype));
  RETURN_IF_ERROR(CheckOrderOfSubtype(written.operator_class, subtype));
  if (!subtype.definition) subtype.modifier = -1;
  if (!written.collation.empty()) {
    if (!IsCollatable(subtype)) {
      return Error(sqlstate::kWrongObjectType,
                   "range collation specified but subtype does not support collation");
    }
    ASSIGN_OR_RETURN(subtype.collation, CollationOfColumn(editor, written.collation, subtype));
  }
  return WithDatabaseCollation(editor, std::move(subtype));
}

// Only PostgreSQL's GiST calls this function. It is kept for pg_dump, as a call with two nulls.
absl::StatusOr<Definition> DefineSubtypeDiff(const Editor& editor, const syntax::Name& name,
                                             const Type& subtype) {
  const std::string quoted = absl::StrJoin(
      name, ".", [](std::string* out, const std::string& part) { *out += QuoteIdentifier(part); });
  const std::string null = "NULL::" + CastName(editor.catalog(), subtype);
  ASSIGN_OR_RETURN(StoredExpression stored,
                   StoreExpression(editor, absl::StrCat(quoted, "(", null, ", ", null, ")"),
                                   nullptr, kUnknownType));
  const std::string signature =
      SignatureInError(editor, name.back(), {OidOf(subtype), OidOf(subtype)});
  const Function* const function = SubtypeDiffOf(editor.catalog(), stored.definition, subtype);
  if (function == nullptr)
    return Error(sqlstate::kUndefinedFunction, "function ", signature, " does not exist");
  if (function->result != kDoubleType || function->volatility != Volatility::kImmutable) {
    return Error(sqlstate::kInvalidObjectDefinition, "range subtype diff function ", signature,
                 function->result != kDoubleType ? " must return type double precision"
                                                 : " must be immutable");
  }
  RETURN_IF_ERROR(
      function->routine != nullptr
          ? editor.rights().Require(*function->routine, privilege::kExecute)
          : editor.rights().Require(SecurableOf(editor.catalog(), *function), privilege::kExecute));
  return std::move(stored.definition);
}

// Turns floatrange into floatmultirange, and span into span_multirange.
std::string DefaultMultirangeName(std::string name) {
  constexpr size_t kBytesMax = 63;
  const size_t word = name.find("range");
  const std::string suffix = word == std::string::npos ? "_multirange" : "";
  if (suffix.empty()) name.insert(word, "multi");
  size_t length = std::min(name.size(), kBytesMax - suffix.size());
  while (length > 0 && (name[length] & 0xc0) == 0x80) --length;
  return name.substr(0, length) + suffix;
}

absl::StatusOr<Table*> CreateTypeOver(const Type& base, TypeId id, const syntax::Name& name,
                                      Editor* editor) {
  ASSIGN_OR_RETURN(Table* const object, CreateType(Table::Kind::kRange, name, editor));
  RETURN_IF_ERROR(AppendColumn({.id = {}, .name = syntax::kDomainColumn, .type = base}, object));
  object->type = {id};
  object->type = DeriveType(*object, {});
  editor->Publish();
  return object;
}

// All constructors go into the schema of the range type, whose name is `name`.
absl::Status CreateConstructor(syntax::Name name, const Table& made,
                               const std::vector<Type>& arguments, Editor* editor) {
  const bool multi = IsMultirange(made.type.id);
  const bool variadic = multi && !arguments.empty() && arguments[0].array;
  RoutineBody body{.language = Routine::Language::kInternal,
                   .result = OidOf(made.type),
                   .source = absl::StrCat(multi ? "multi" : "", "range_constructor",
                                          variadic ? 2 : arguments.size()),
                   .volatility = Routine::Volatility::kImmutable,
                   .strict = multi,
                   .parallel = Routine::Parallel::kSafe,
                   .cost = 1};
  for (const Type& argument : arguments)
    body.parameters.push_back({.name = "", .type = OidOf(argument)});
  if (variadic) body.parameters[0].mode = Routine::Parameter::Mode::kVariadic;
  name.back() = made.name;
  ASSIGN_OR_RETURN(Routine* const routine,
                   StoreRoutine(name, /*replace=*/false, std::move(body), editor));
  routine->owner = {};  // As in PostgreSQL, the owner of the type cannot change it.
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const syntax::CreateRange& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Type subtype, BindSubtype(*editor, written));
  ASSIGN_OR_RETURN(Table* const range,
                   CreateTypeOver(subtype, TypeId::kRange, written.type, editor));
  if (!written.difference.empty()) {
    Column difference{.id = {}, .name = "subtype_diff", .type = kDoubleType};
    ASSIGN_OR_RETURN(difference.default_value,
                     DefineSubtypeDiff(*editor, written.difference, subtype));
    RETURN_IF_ERROR(AppendColumn(std::move(difference), editor->Edit(range->id)));
  }
  syntax::Name name = written.multirange.empty() ? written.type : written.multirange;
  if (written.multirange.empty()) name.back() = DefaultMultirangeName(range->name);
  ASSIGN_OR_RETURN(const Table* const multirange,
                   CreateTypeOver(range->type, TypeId::kMultirange, name, editor));
  RETURN_IF_ERROR(CreateConstructor(written.type, *range, {subtype, subtype}, editor));
  RETURN_IF_ERROR(CreateConstructor(written.type, *range, {subtype, subtype, kTextType}, editor));
  RETURN_IF_ERROR(CreateConstructor(written.type, *multirange, {}, editor));
  RETURN_IF_ERROR(CreateConstructor(written.type, *multirange, {range->type}, editor));
  return CreateConstructor(written.type, *multirange, {ArrayTypeOf(range->type)}, editor);
}

}  // namespace sql::define
