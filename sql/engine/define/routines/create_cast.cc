// CREATE CAST.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/routines/operators.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/resolver/polymorphism.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/types/containers/range.h"

namespace sql::define {
namespace {

absl::Status InvalidCast(absl::string_view message) {
  return SqlError(sqlstate::kInvalidObjectDefinition, message);
}

// `role` is "source" or "target".
absl::StatusOr<Type> TypeOfCastEnd(const char* role, uint32_t oid, Editor* editor) {
  const Catalog& catalog = editor->catalog();
  Type type = DeclaredType(catalog, oid).value_or(kUnknownType);
  if (type.id == TypeId::kUnknown || type.id == TypeId::kVoid ||
      (type.id == TypeId::kRecord && !type.definition)) {
    return Error(sqlstate::kWrongObjectType, role, " data type ", DeclaredTypeName(catalog, oid),
                 " is a pseudo-type");
  }
  if (IsDomain(type)) {
    editor->result().notices.push_back(
        {sqlstate::kWarning,
         absl::StrCat("cast will be ignored because the ", role, " data type is a domain")});
  }
  return type;
}

// Whether PostgreSQL takes a value of one type for a value of the other, without a conversion.
bool IsBinaryCoercible(const Catalog& catalog, uint32_t from, uint32_t to) {
  const Type given = BaseTypeOf(DeclaredType(catalog, from).value_or(kUnknownType));
  if (from == to || OidOf(given) == to) return true;
  if (to == pseudo_type::kRecord) return given.id == TypeId::kRecord && !given.array;
  if (IsPolymorphic(to)) {
    PolymorphicTypes polymorphic;
    polymorphic.Add(to, given);
    return polymorphic.Agree();
  }
  const CastPath& path = FindCast(given, TypeOfOid(to).value_or(kUnknownType));
  return path.kind == CastPath::Kind::kRelabel && path.context == CastContext::kImplicit &&
         !given.array && !IsNumber(given.id) && given.id != TypeId::kName;
}

absl::Status SetCastFunction(const Editor& editor, const syntax::RoutineName& written,
                             UserCast* cast) {
  ASSIGN_OR_RETURN(const uint32_t result, SetCallee(editor, written, /*executes=*/false, cast));
  const std::vector<uint32_t>& arguments = cast->function.arguments;
  if (arguments.empty() || arguments.size() > 3)
    return InvalidCast("cast function must take one to three arguments");
  if (!IsBinaryCoercible(editor.catalog(), cast->source(), arguments[0]))
    return InvalidCast(
        "argument of cast function must match or be binary-coercible from source data type");
  if (arguments.size() > 1 && arguments[1] != OidOf(kIntegerType))
    return InvalidCast("second argument of cast function must be type integer");
  if (arguments.size() > 2 && arguments[2] != OidOf(kBooleanType))
    return InvalidCast("third argument of cast function must be type boolean");
  if (IsBinaryCoercible(editor.catalog(), result, cast->target())) return absl::OkStatus();
  return InvalidCast(
      "return data type of cast function must match or be binary-coercible to target data type");
}

// Values are not laid out as in PostgreSQL. Only the types that hold plain bytes agree in both.
absl::Status CheckCastWithoutFunction(const Editor& editor, const Type& source,
                                      const Type& target) {
  RETURN_IF_ERROR(editor.rights().RequireSuperuser("create a cast WITHOUT FUNCTION"));
  if (LengthOf(source) != LengthOf(target))
    return InvalidCast("source and target data types are not physically compatible");
  if (source.array || target.array || source.definition || target.definition)
    return InvalidCast("arrays, domains, enums and composite types are not binary-compatible");
  for (const TypeId id : {source.id, target.id}) {
    if (IsCollatable({id}) || id == TypeId::kJson || id == TypeId::kBytea) continue;
    return NotSupported("a cast WITHOUT FUNCTION for the type " + TypeName({id}));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const syntax::CreateCast& written, Editor* editor) {
  const Catalog& catalog = editor->catalog();
  ASSIGN_OR_RETURN(Object* const object, editor->CreateObject(Object::Kind::kCast, "", "cast"));
  UserCast& cast = *object->As<UserCast>();
  cast.owner = {};
  cast.context = static_cast<UserCast::Context>(written.context);
  ASSIGN_OR_RETURN(cast.types, ResolveOperandTypes(*editor, written.signature));
  ASSIGN_OR_RETURN(const Type source, TypeOfCastEnd("source", cast.source(), editor));
  ASSIGN_OR_RETURN(const Type target, TypeOfCastEnd("target", cast.target(), editor));
  RETURN_IF_ERROR(RequireOwnerOrOwnType(*editor, cast));
  RETURN_IF_ERROR(UseTypes(*editor, cast.types, &cast));
  if (written.function) {
    RETURN_IF_ERROR(SetCastFunction(*editor, *written.function, &cast));
  } else if (written.in_out) {
    cast.method = UserCast::Method::kInOut;
  } else {
    RETURN_IF_ERROR(CheckCastWithoutFunction(*editor, source, target));
    cast.method = UserCast::Method::kBinary;
  }
  if (cast.source() == cast.target()) {
    if (cast.function.arguments.size() > 1)
      return NotSupported("a cast that applies a type's modifier");
    return InvalidCast("source data type and target data type are the same");
  }
  const bool built_in = !source.definition && !target.definition && HasSpecificCast(source, target);
  const bool to_multirange = IsMultirange(target.id) && !target.array && !IsDomain(target) &&
                             OidOf(RangeTypeOf(target)) == OidOf(source);
  if (!built_in && !to_multirange && NamesakeOf(catalog, cast) == nullptr) return absl::OkStatus();
  return Error(sqlstate::kDuplicateObject, "cast from type ",
               DeclaredTypeName(catalog, cast.source()), " to type ",
               DeclaredTypeName(catalog, cast.target()), " already exists");
}

}  // namespace sql::define
