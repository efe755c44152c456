// Resolves calls, operators, parameters and casts. Constructs that need a common type are in
// resolver_common.cc.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/casts/user_casts.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/resolver/choose.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/expression/resolver/corrected_functions.h"
#include "sql/engine/expression/resolver/former_types.h"
#include "sql/engine/expression/resolver/missing_functions.h"
#include "sql/engine/expression/resolver/missing_overloads.h"
#include "sql/engine/expression/resolver/range_calls.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/expression/resolver/unknown_literals.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/client_address.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

std::vector<Type> TypesOf(const std::vector<ExpressionPtr>& expressions) {
  std::vector<Type> types;
  types.reserve(expressions.size());
  for (const ExpressionPtr& expression : expressions) types.push_back(expression->type);
  return types;
}

absl::Status FunctionError(Choice::Result result, absl::string_view name,
                           const std::vector<Type>& types, int position,
                           const std::vector<std::string>& names = {}) {
  const std::string call = "function " + CallText(std::string(name), {types, names});
  if (result == Choice::Result::kAmbiguous) {
    return SqlError({.sqlstate = sqlstate::kAmbiguousFunction,
                     .message = absl::StrCat(call, " is not unique"),
                     .hint = "Could not choose a best candidate function. You might need to add "
                             "explicit type casts.",
                     .position = position});
  }
  return SqlError({.sqlstate = sqlstate::kUndefinedFunction,
                   .message = absl::StrCat(call, " does not exist"),
                   .hint = "No function matches the given name and argument types. You might need "
                           "to add explicit type casts.",
                   .position = position});
}

absl::Status OperatorError(Choice::Result result, absl::string_view name,
                           const std::vector<Type>& types, int position) {
  const std::string call =
      types.size() == 1 ? absl::StrCat(name, " ", KindName(types[0]))
                        : absl::StrCat(KindName(types[0]), " ", name, " ", KindName(types[1]));
  if (result == Choice::Result::kAmbiguous) {
    return SqlError({.sqlstate = sqlstate::kAmbiguousFunction,
                     .message = absl::StrCat("operator is not unique: ", call),
                     .hint = "Could not choose a best candidate operator. You might need to add "
                             "explicit type casts.",
                     .position = position});
  }
  return SqlError({.sqlstate = sqlstate::kUndefinedFunction,
                   .message = absl::StrCat("operator does not exist: ", call),
                   .hint = types.size() == 1
                               ? "No operator matches the given name and argument type. You might "
                                 "need to add an explicit type cast."
                               : "No operator matches the given name and argument types. You might "
                                 "need to add explicit type casts.",
                   .position = position});
}

// Whether a type in a signature stands for any enum, record or user's range, or for arrays of them.
bool IsGeneric(const Type& type) { return NeedsDefinition(type.id) && !type.definition; }

Type Instantiated(const Catalog* catalog, Type type, const DefinitionPtr& definition) {
  if (definition && definition->kind >= TypeDefinition::Kind::kRange) {
    const bool multi = definition->kind == TypeDefinition::Kind::kMultirange;
    return InRangeCall(
        catalog, {.id = multi ? TypeId::kMultirange : TypeId::kRange, .definition = definition},
        std::move(type));
  }
  if (IsGeneric(type)) type.definition = definition;
  return type;
}

// Returns the definition that the generic types of a signature have in one call. A composite type
// wins over anonymous records. If those differ from each other, there is none.
DefinitionPtr GenericDefinition(const Signature& signature,
                                const std::vector<ExpressionPtr>& arguments) {
  std::optional<DefinitionPtr> common;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (!IsGeneric(signature[i]) || IsUnknown(arguments[i]->type)) continue;
    const Type type = PlainTypeOf(arguments[i]->type);
    if (IdentityOf(type) != 0) return type.definition;
    common = !common || *common == type.definition ? type.definition : DefinitionPtr();
  }
  return common.value_or(DefinitionPtr());
}

ExpressionPtr ModifierCall(ExpressionPtr operand, const Type& to, bool cut) {
  std::vector<ExpressionPtr> arguments = {std::move(operand),
                                          MakeConstant(kIntegerType, Datum(int64_t{to.modifier})),
                                          MakeConstant(kBooleanType, Datum(cut))};
  return MakeExpression(to, Call{ModifierFunction(to), std::move(arguments)});
}

// Makes the value fit the modifier of `to`, if that has one and the value is not known to fit.
ExpressionPtr WithModifier(ExpressionPtr operand, const Type& to, bool cut) {
  if (to.modifier < 0 || operand->type == to || IsNullConstant(operand))
    return Relabelled(std::move(operand), to);
  return ModifierCall(std::move(operand), to, cut);
}

absl::StatusOr<Datum> VectorOfText(const std::string& text, Arguments call) {
  return FromText(call.result_type(), text, {});
}

absl::StatusOr<Array> VectorOfArray(const Array& array, Arguments call) {
  if (ShapeOf(array).size() <= 1 && std::ranges::none_of(array.elements, &Datum::is_null)) {
    return AsVector(array);
  }
  return SqlError(sqlstate::kDatatypeMismatch,
                  absl::StrCat("array is not a valid ", TypeName(call.result_type())));
}

// Converts a value to its output text, for an argument of type `any`.
ExpressionPtr AsOutput(ExpressionPtr operand) {
  if (IsUnknown(operand->type) || (IsText(operand->type.id) && !operand->type.array)) {
    return Relabelled(std::move(operand), kTextType);
  }
  const Function* const output = OutputFunction(operand->type);
  return MakeExpression(kTextType, Call{output, {std::move(operand)}});
}

ExpressionPtr AsJson(ExpressionPtr operand) {
  if (IsUnknown(operand->type)) operand = AsOutput(std::move(operand));
  const Function* const json = JsonFunction(operand->type);
  return MakeExpression(kTextType, Call{json, {std::move(operand)}});
}

// Converts to a type that is not a domain. The cast is known to exist.
ExpressionPtr Converted(ExpressionPtr operand, const Type& to, bool cut) {
  if (IsVector(to)) {
    if (!operand->type.array) return InternalCall<VectorOfText, true>("vector", to, {operand});
    const ExpressionPtr array = Converted(std::move(operand), {to.id, /*array=*/true}, cut);
    return InternalCall<VectorOfArray, true>("vector", to, {array});
  }
  if (!SameKind(operand->type, to)) {
    const CastPath& path = FindCast(operand->type, to);
    const std::optional<Type> former = FormerTypeOf(operand->type);
    if (former && path.kind == CastPath::Kind::kNone)
      return Converted(Converted(std::move(operand), *former, cut), to, cut);
    // char(n) is held like text but ignores trailing blanks. A call keeps the planner from using
    // the operand's index or order for it.
    if (path.kind == CastPath::Kind::kRelabel && to.id == TypeId::kBpchar && !IsConstant(operand))
      return ModifierCall(std::move(operand), to, cut);
    if (IsInteger(operand->type.id) && SameKind(to, {TypeId::kBit}))
      return IntegerAsBits(std::move(operand), to);
    const Type kind = PlainTypeOf(to);
    operand = path.kind == CastPath::Kind::kRelabel
                  ? Relabelled(std::move(operand), kind)
                  : MakeExpression(kind, Call{path.function, {std::move(operand)}});
  }
  return WithModifier(std::move(operand), to, cut);
}

// Applies the modifier to a literal now, so that an error is reported while binding.
absl::StatusOr<ExpressionPtr> FittedLiteral(const ExpressionPtr& read, const Type& to, bool cut) {
  ExpressionPtr fitted = WithModifier(read, to, cut);
  if (IsConstant(fitted) || !IsConstant(read)) return fitted;
  if (const auto literals = OpenLiterals::Of(*read))
    return literals->Compute(fitted, read->position);
  ASSIGN_OR_RETURN(Datum value, Evaluate(*fitted, Evaluation()));
  return MakeExpression(to, Constant{std::move(value)}, read->position);
}

// Replaces anyelement in the result type of a polymorphic function.
Type WithElementType(const Type& result, const Type& element) {
  if (result.id == TypeId::kUnknown) return result.array ? ArrayTypeOf(element) : element;
  if (result.id != TypeId::kRecord) return result;
  std::vector<RecordField> fields(FieldsOf(result).begin(), FieldsOf(result).end());
  for (RecordField& field : fields) field.type = WithElementType(field.type, element);
  return AnonymousRecordType(std::move(fields));
}

// The functions of information_schema are registered in pg_catalog. So are some that PostgreSQL has
// in the schema of pgcrypto or uuid-ossp, such as gen_random_uuid().
bool StandsForPgCatalog(const Catalog* catalog, const std::string& schema) {
  if (schema == "pg_catalog" || schema == "information_schema") return true;
  return catalog != nullptr && (HasExtensionIn(*catalog, "uuid-ossp", schema) ||
                                HasExtensionIn(*catalog, "pgcrypto", schema));
}

std::vector<const Function*> Copied(FunctionLibrary::List list) {
  return {list.begin(), list.end()};
}

bool IsComparison(FunctionLibrary::List operators) {
  return !operators.empty() && operators[0]->comparison != Comparison::kNone;
}

// Names the built-in functions of a schema, or returns "" if it has none.
std::string FunctionsHint(const FunctionLibrary& library, absl::string_view schema) {
  std::set<std::string> names;
  for (const Function* const function : library.numbered()) {
    if (function->schema == schema) names.insert(function->name);
  }
  if (names.empty()) return "";
  return absl::StrCat("Schema ", schema, " has the functions ", absl::StrJoin(names, ", "), ".");
}

// Whether the call is like lseg('(0,0),(1,1)'). It reads a text, and does not call lseg(box).
bool IsCastToShape(const Function& function, const ExpressionPtr& argument) {
  const Type& type = function.result;
  return IsSpatial(type.id) && function.name == ShortTypeName(type.id) &&
         ((IsUnknown(argument->type) && IsConstant(argument)) || SameKind(argument->type, type) ||
          CategoryOf(argument->type) == TypeCategory::kString);
}

const Function* Newer(const Function* first, const Function* second) {
  return first == nullptr || second->since > first->since ? second : first;
}

}  // namespace

Resolver::Resolver(ParameterTypes* parameters, const Catalog* catalog)
    : parameters_(*parameters), catalog_(catalog), library_(LibraryOf(catalog)) {}

Overloads Resolver::BuiltIn(absl::string_view name) const {
  return {std::string(name), Copied(library_.Named("pg_catalog", name))};
}

absl::StatusOr<Overloads> Resolver::FindFunctions(absl::Span<const std::string> name,
                                                  int position) const {
  const std::string& last = name.back();
  if (name.size() == 1) {
    if (catalog_ == nullptr) return BuiltIn(last);
    Overloads found{last, {}};
    for (const std::string& schema : catalog_->lookup_path()) {
      if (found.functions.empty()) found.functions = Copied(library_.Named(schema, last));
      // A temporary routine is found only with its schema.
      if (schema == "pg_catalog" || schema == catalog_->scope().temporary_schema) continue;
      std::ranges::copy(catalog_->FindRoutines(schema, last), std::back_inserter(found.routines));
    }
    std::erase_if(found.routines, [this](const Routine* own) {
      return StandsForMissingFunction(*own) && !MayHideNewerName(*catalog_, *own);
    });
    AddExtensionFunctions(*catalog_, "", last, &found.functions);
    return found;
  }
  const std::string& schema = name[name.size() - 2];
  Overloads found{schema == "pg_catalog" ? last : absl::StrCat(schema, ".", last),
                  Copied(library_.Named(schema, last))};
  if (catalog_ != nullptr) AddExtensionFunctions(*catalog_, schema, last, &found.functions);
  if (catalog_ != nullptr) found.routines = catalog_->FindRoutines(schema, last);
  if (!found.functions.empty() || !found.routines.empty()) return found;
  if (StandsForPgCatalog(catalog_, schema)) return BuiltIn(last);
  if (catalog_ == nullptr || !catalog_->HasSchema(schema)) {
    return SqlError(sqlstate::kInvalidSchema,
                    absl::StrCat("schema \"", schema, "\" does not exist"), position);
  }
  const std::string hint = FunctionsHint(library_, schema);
  if (hint.empty()) return found;
  return SqlError({.sqlstate = sqlstate::kUndefinedFunction,
                   .message = absl::StrCat("function ", found.name, " does not exist"),
                   .hint = hint,
                   .position = position});
}

void Resolver::AddCalled(const Function* function) {
  if (function->is_operator || function->is_cast || std::ranges::count(called_, function) > 0)
    return;
  called_.push_back(function);
}

ExpressionPtr Resolver::Decided(ExpressionPtr expression) const {
  const auto* const parameter = As<ParameterRef>(expression);
  if (parameter == nullptr || !IsUnknown(expression->type) || IsConstant(expression))
    return expression;
  return Relabelled(std::move(expression), parameters_.types[parameter->index]);
}

absl::StatusOr<ExpressionPtr> Resolver::Parameter(int number, int position) {
  constexpr int kNumberMax = 65535;  // The protocol counts parameters in 16 bits.
  if (number < 1 || number > kNumberMax) {
    return SqlError(sqlstate::kUndefinedParameter, absl::StrCat("there is no parameter $", number),
                    position);
  }
  const size_t index = static_cast<size_t>(number) - 1;
  if (index >= parameters_.types.size()) parameters_.types.resize(index + 1);
  return WithDomainChecks(MakeExpression(parameters_.types[index], ParameterRef{index}, position));
}

absl::StatusOr<ExpressionPtr> Resolver::Convert(ExpressionPtr operand, const Type& to,
                                                CastContext context, int position) {
  if (to.id == TypeId::kRegrole) traits_ |= kReadsRoles;
  const bool cut = context == CastContext::kExplicit;
  operand = Decided(std::move(operand));
  if (operand->type == to) return operand;
  Type base = PlainTypeOf(to);
  base.modifier = to.modifier;
  const bool unknown = IsUnknown(operand->type);
  if (unknown && IsConstant(operand)) {
    ASSIGN_OR_RETURN(operand, ReadUnknownLiteral(operand, base, position, catalog_));
    ASSIGN_OR_RETURN(operand, FittedLiteral(operand, base, cut));
  } else if (const auto* parameter = As<ParameterRef>(operand); unknown && parameter != nullptr) {
    const Type& type = parameters_.types[parameter->index] = PlainTypeOf(to);
    operand = WithModifier(Relabelled(std::move(operand), type), base, cut);
  } else {
    // As in PostgreSQL, a subquery's result of unknown type is text.
    if (unknown) operand = Relabelled(std::move(operand), kTextType);
    if (!Converts(operand->type, to, context)) {
      return SqlError(
          sqlstate::kCannotCoerce,
          absl::StrCat("cannot cast type ", KindName(operand->type), " to ", KindName(to)),
          position);
    }
    if (const UserCast* const own = user_casts_ ? user_casts_->Find(operand->type, to) : nullptr) {
      ASSIGN_OR_RETURN(operand, user_casts_->binder()(*own, operand, base, context));
    } else if (operand->type.id == TypeId::kRecord && to.id == TypeId::kRecord) {
      const bool by_name = catalog_ != nullptr && IsRowOfDescendant(*catalog_, operand->type, base);
      ASSIGN_OR_RETURN(operand, by_name ? CastToAncestor(operand, base)
                                        : CastRecord(this, operand, base, context, position));
      if (base == to) return operand;
    } else {
      if (IsAddressAsText(operand->type, to, context))
        operand = MakeExpression(kTextType, Call{BuiltIn("host").functions[0], {operand}});
      operand = Converted(std::move(operand), base, cut);
    }
  }
  return WithDomainChecks(Relabelled(std::move(operand), to));
}

absl::StatusOr<Type> Resolver::ElementTypeFor(const Function& function,
                                              const std::vector<ExpressionPtr>& arguments,
                                              int position) const {
  const Signature signature{function.arguments, function.variadic};
  std::vector<ExpressionPtr> values;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (signature[i].id != TypeId::kUnknown) continue;
    if (signature[i].array && IsUnknown(arguments[i]->type))
      return FunctionError(Choice::Result::kAmbiguous, function.name, TypesOf(arguments), position);
    values.push_back(arguments[i]);
  }
  const Type& first = values.front()->type;
  if (signature[0].array) return ElementTypeOf(first);
  if (values.size() == 1 && IsUnknown(first)) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    "could not determine polymorphic type because input has type unknown");
  }
  Type common = CommonType(values, function.name, position).value_or(first);
  for (const ExpressionPtr& value : values) {
    if (!CanCast(value->type, common, CastContext::kImplicit))
      return FunctionError(Choice::Result::kNone, function.name, TypesOf(arguments), position);
  }
  return common;
}

absl::StatusOr<ExpressionPtr> Resolver::CallOf(const Function* function,
                                               std::vector<ExpressionPtr> arguments, int position) {
  const Signature signature{function->arguments, function->variadic};
  const DefinitionPtr generic = GenericDefinition(signature, arguments);
  Type result = Instantiated(catalog_, function->result, generic);
  // The record that it makes belongs to the domain of the one that it is given.
  if (function->Has(kMakesFields) && IsDomain(arguments[0]->type) && generic)
    result = arguments[0]->type;
  // A literal without a type has no collation.
  if (function->routine == nullptr && function->name == "pg_collation_for" &&
      IsUnknown(arguments[0]->type) && IsConstant(arguments[0]) && !arguments[0]->written_collation)
    arguments[0] = MakeConstant(WithCollation(kTextType, Collation::Undetermined()), Datum());
  // A client's address stands for the text that it was in release 0.2.0, which has no mask.
  const auto is_address = [](const ExpressionPtr& one) { return one->type == kClientAddressType; };
  const bool may_correct = catalog_ != nullptr && std::ranges::none_of(arguments, is_address);
  Type element;
  if (function->polymorphic) {
    ASSIGN_OR_RETURN(element, ElementTypeFor(*function, arguments, position));
    result = WithElementType(result, element);
  }
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (function->polymorphic && signature[i].id == TypeId::kUnknown) {
      if (signature[i].array) continue;
      ASSIGN_OR_RETURN(arguments[i],
                       Cast(std::move(arguments[i]), element, CastContext::kImplicit, position));
      continue;
    }
    Type taken = Instantiated(catalog_, signature[i], generic);
    if (taken.definition) taken = PlainTypeOf(taken);
    if (IsUnknown(taken)) {
      if (IsUnknown(arguments[i]->type) && !IsConstant(arguments[i])) {
        ASSIGN_OR_RETURN(arguments[i],
                         Cast(arguments[i], kTextType, CastContext::kAssignment, position));
      }
      arguments[i] = function->Has(kTakesJson) ? AsJson(std::move(arguments[i]))
                                               : AsOutput(std::move(arguments[i]));
      continue;
    }
    ASSIGN_OR_RETURN(arguments[i],
                     Cast(std::move(arguments[i]), taken, CastContext::kImplicit, position));
  }
  if (generic && function->Has(kTakesFields)) arguments[0] = OrRowOfNulls(arguments[0]);
  ASSIGN_OR_RETURN(function, ApplyCollation(catalog_, function, &arguments, &result));
  if (may_correct) function = FunctionOfDatabase(*catalog_, function, arguments);
  traits_ |= function->traits;
  AddCalled(function);
  newest_function_ = Newer(newest_function_, function);
  ExpressionPtr call = MakeExpression(function->returns_set ? ArrayTypeOf(result) : result,
                                      Call{function, std::move(arguments)});
  if (generic && function->Has(kMakesFields)) return WithDomainChecks(std::move(call));
  return call;
}

absl::StatusOr<ExpressionPtr> Resolver::MakeCall(const Overloads& overloads,
                                                 std::vector<ExpressionPtr> arguments,
                                                 int position) {
  const auto& [name, candidates, routines] = overloads;
  const unsigned traits = candidates.empty() ? 0 : candidates[0]->traits;
  for (ExpressionPtr& argument : arguments) argument = Decided(std::move(argument));
  if (traits & kCommonType) {
    std::vector<ExpressionPtr*> all;
    for (ExpressionPtr& argument : arguments) all.push_back(&argument);
    RETURN_IF_ERROR(Unite(std::move(all), absl::AsciiStrToUpper(name), position).status());
  }
  const std::vector<Type> types = TypesOf(arguments);
  if ((traits & kNamesType) && types.size() == 1 &&
      (types[0].definition || (IsUnknown(types[0]) && IsConstant(arguments[0])))) {
    return MakeConstant({TypeId::kRegtype}, Datum(int64_t{OidOf(types[0])}));
  }
  if (types.size() == 1 && !candidates.empty() && IsCastToShape(*candidates[0], arguments[0]))
    return Cast(std::move(arguments[0]), candidates[0]->result, CastContext::kExplicit, position);
  const Choice choice = ChooseFunction(candidates, arguments, types, false, user_casts_);
  if (choice.result == Choice::Result::kFound) {
    // int4multirange('{}') is a cast, although the constructor could take the literal.
    const Function& chosen = *candidates[choice.index];
    if (chosen.variadic && IsMultirange(chosen.result.id) && types.size() == 1 &&
        IsUnknown(types[0]) && IsConstant(arguments[0]))
      return Cast(std::move(arguments[0]), chosen.result, CastContext::kExplicit, position);
    return CallOf(candidates[choice.index], std::move(arguments), position);
  }
  // A call of a type name, such as int4(x), is a cast.
  std::optional<TypeId> type = FindType(name);
  if (!type && catalog_ != nullptr && HasExtensionIn(*catalog_, name, ""))
    type = FindExtensionType(name);
  if (type && types.size() == 1) {
    if (CanCast(types[0], {*type}, CastContext::kExplicit)) {
      return Cast(std::move(arguments[0]), {*type}, CastContext::kExplicit, position);
    }
  }
  if (candidates.empty() && IsMissingFunction(name)) {
    return NotSupported(absl::StrCat("function ", name, "()"), position);
  }
  return FunctionError(choice.result, name, types, position);
}

absl::StatusOr<ExpressionPtr> Resolver::MakeNamedCall(const Overloads& overloads,
                                                      std::vector<ExpressionPtr> arguments,
                                                      const std::vector<std::string>& names,
                                                      int position) {
  if (names.empty()) return MakeCall(overloads, std::move(arguments), position);
  const size_t positional = arguments.size() - names.size();
  for (const Function* const function : overloads.functions) {
    std::vector<ExpressionPtr> ordered;
    size_t used = 0;
    for (const Function::Parameter& parameter : function->parameters) {
      const size_t index = ordered.size() < positional
                               ? ordered.size()
                               : positional + (absl::c_find(names, parameter.name) - names.begin());
      if (index < arguments.size()) {
        ordered.push_back(arguments[index]);
        ++used;
      } else if (parameter.default_text) {
        ordered.push_back(MakeConstant(kUnknownType, Datum(*parameter.default_text)));
      }
    }
    if (used == arguments.size() && ordered.size() == function->arguments.size())
      return MakeCall(overloads, std::move(ordered), position);
  }
  return FunctionError(Choice::Result::kNone, overloads.name, TypesOf(arguments), position, names);
}

absl::StatusOr<ExpressionPtr> Resolver::MakeOperator(absl::string_view name,
                                                     std::vector<ExpressionPtr> arguments,
                                                     int position) {
  if (arguments.empty() || arguments.size() > 2)
    return InternalError("an operator has neither one nor two operands");
  if (name == "!=") name = "<>";
  for (ExpressionPtr& argument : arguments) argument = Decided(std::move(argument));
  const std::vector<Type> types = TypesOf(arguments);
  // OPERATOR(schema.name) is one of an extension. Those are found without their schema too.
  const size_t dot = name.rfind('.');
  FunctionLibrary::List candidates = library_.Operators(name);
  std::vector<const Function*> extended;
  if (catalog_ != nullptr && dot != name.npos) {
    AddExtensionFunctions(*catalog_, name.substr(0, dot), name.substr(dot + 1), &extended);
    candidates = extended;
  } else if (catalog_ != nullptr && !IsComparison(candidates) &&
             !library_.OfExtensions(name).empty()) {
    extended = Copied(candidates);
    AddExtensionFunctions(*catalog_, "pg_catalog", name, &extended);
    candidates = extended;
  }
  // As a name, a varchar or a char(n) would be cut. Beside a name, it is compared as a text.
  std::vector<Type> compared = types;
  for (size_t i = 0; i < 2 && types.size() == 2 && IsComparison(candidates); ++i) {
    if (SameKind(types[1 - i], {TypeId::kName}) &&
        (SameKind(types[i], {TypeId::kVarchar}) || SameKind(types[i], {TypeId::kBpchar})))
      compared[i] = kTextType;
  }
  const Choice choice = ChooseFunction(candidates, arguments, compared, true, user_casts_);
  if (choice.result != Choice::Result::kFound) {
    return OperatorError(choice.result, name, types, position);
  }
  return CallOf(candidates[choice.index], std::move(arguments), position);
}

absl::StatusOr<Resolver::AggregateCall> Resolver::MakeAggregate(
    const Overloads& overloads, std::vector<ExpressionPtr> arguments, int position, bool distinct) {
  const auto& [name, candidates, routines] = overloads;
  for (ExpressionPtr& argument : arguments) argument = Decided(std::move(argument));
  const std::vector<Type> types = TypesOf(arguments);
  const Choice choice = ChooseFunction(candidates, arguments, types, false, user_casts_);
  if (choice.result != Choice::Result::kFound) {
    return FunctionError(choice.result, name, types, position);
  }
  const Function* const aggregate = candidates[choice.index];
  const DefinitionPtr generic = GenericDefinition({aggregate->arguments}, arguments);
  for (size_t i = 0; i < arguments.size(); ++i) {
    const Type& taken = IsUnknown(aggregate->arguments[i]) && IsUnknown(types[i])
                            ? kTextType
                            : aggregate->arguments[i];
    if (IsUnknown(taken)) continue;
    ASSIGN_OR_RETURN(arguments[i],
                     Cast(std::move(arguments[i]), Instantiated(catalog_, taken, generic),
                          CastContext::kImplicit, position));
  }
  if (aggregate->Has(kTakesJson)) {
    // JSON text depends on the session, which an accumulator cannot see.
    for (const ExpressionPtr& value :
         std::exchange(arguments, distinct ? arguments : std::vector<ExpressionPtr>())) {
      arguments.push_back(AsJson(value));
    }
  }
  traits_ |= aggregate->traits;
  AddCalled(aggregate);
  newest_function_ = Newer(newest_function_, aggregate);
  AggregateCall call{.arguments = std::move(arguments),
                     .result = Instantiated(catalog_, aggregate->result, generic)};
  if (SameKind(call.result, kClientAddressType) && types[0] == kClientAddressType)
    call.result = kClientAddressType;
  ASSIGN_OR_RETURN(call.aggregate,
                   ApplyCollation(catalog_, aggregate, &call.arguments, &call.result));
  return call;
}

}  // namespace sql
