#include "sql/plan/bind/operator_binder.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/expression/casts/casts.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/expression/operator_lookup.h"
#include "sql/expression/routine_function.h"
#include "sql/expression/shared_operands.h"
#include "sql/expression/type_category.h"
#include "sql/plan/bind/access.h"
#include "sql/plan/bind/resolution.h"
#include "sql/plan/bind/routine_binder.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {
namespace {

absl::StatusOr<ExpressionPtr> BindCallee(Binding* binding, const Callee& callee,
                                         std::vector<ExpressionPtr> arguments, int position,
                                         bool inlines) {
  const Catalog& catalog = binding->catalog();
  Resolver& resolver = binding->resolver();
  ExpressionPtr call;
  if (callee.built_in.empty()) {
    RoutineMatch match{catalog.FindRoutine(callee.routine)};
    if (match.routine == nullptr)
      return InternalError("an operator or a cast has lost its function");
    for (size_t i = 0; i < match.routine->parameters.size(); ++i) {
      if (match.routine->parameters[i].is_input()) match.parameters.push_back(i);
    }
    ASSIGN_OR_RETURN(call, CallOfRoutine(binding, match, std::move(arguments), position));
    if (inlines) call = Inlined(binding, call);
  } else {
    for (size_t i = 0; i < arguments.size(); ++i) {
      if (IsPolymorphic(callee.arguments[i])) continue;
      ASSIGN_OR_RETURN(const Type type, DeclaredType(catalog, callee.arguments[i]));
      ASSIGN_OR_RETURN(arguments[i],
                       resolver.Cast(arguments[i], type, CastContext::kImplicit, position));
    }
    ASSIGN_OR_RETURN(call, resolver.MakeCall(BuiltInOverloads(catalog, callee.built_in),
                                             std::move(arguments), position));
  }
  if (VolatilityOf(*call) == Volatility::kVolatile) binding->CountVolatileCall();
  return binding->Use(std::move(call));
}

// Implements WITH INOUT and WITHOUT FUNCTION. The latter takes a bytea for the bytes of a text.
absl::StatusOr<ExpressionPtr> CastThroughText(Resolver* resolver, const UserCast& cast,
                                              ExpressionPtr value, const Type& to) {
  const bool binary = cast.method == UserCast::Method::kBinary;
  const ExpressionPtr encoding = MakeConstant({TypeId::kName}, Datum("UTF8"));
  if (binary && value->type.id == TypeId::kBytea) {
    ASSIGN_OR_RETURN(value, resolver->MakeCall("convert_from", {value, encoding}, -1));
  } else if (!SameKind(value->type, kTextType) && !SameKind(value->type, {TypeId::kVarchar})) {
    value = MakeExpression(kTextType, Call{OutputFunction(value->type), {value}});
  }
  if (binary && to.id == TypeId::kBytea)
    return resolver->MakeCall("convert_to", {value, encoding}, -1);
  return resolver->Cast(value, PlainTypeOf(to), CastContext::kExplicit, -1);
}

}  // namespace

OperatorBinder::OperatorBinder(Binding* binding, std::string name, const syntax::OperatorIds* ids,
                               int position)
    : binding_(*binding), name_(std::move(name)), ids_(*ids), position_(position) {
  if (ids_.fixed) return;
  const auto [schema, bare] = SplitOperatorName(name_);
  if (ids_.candidates == nullptr) {
    users_ = FindUserOperators(binding_.catalog(), schema, bare);
    return;
  }
  for (const uint64_t id : *ids_.candidates) {
    const auto* const own = ObjectAs<UserOperator>(binding_.catalog().Find(ObjectId(id)));
    if (own != nullptr && own->name == bare && (schema.empty() || own->schema == schema))
      users_.push_back(own);
  }
}

absl::StatusOr<const UserOperator*> OperatorBinder::Choose(
    const std::vector<ExpressionPtr>& operands, size_t place) {
  const Catalog& catalog = binding_.catalog();
  if (const auto [schema, bare] = SplitOperatorName(name_); !schema.empty()) {
    RETURN_IF_ERROR(RequireSchema(schema, catalog));
    RETURN_IF_ERROR(UseSchemaOf(&binding_, {schema, bare}, position_));
  }
  const UserOperator* own = nullptr;
  if (ids_.At(place) != 0) {
    own = ObjectAs<UserOperator>(catalog.Find(ObjectId(ids_.At(place))));
    if (own == nullptr)
      return SqlError(sqlstate::kUndefinedFunction,
                      "a definition uses an operator that does not exist");
  } else if (!users_.empty()) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    CallShape shape{.types = {}, .position = position_, .casts = &binding_.user_casts()};
    shape.prefers_users = ids_.candidates != nullptr;
    for (const ExpressionPtr& operand : operands)
      shape.types.push_back(binding_.resolver().Decided(operand)->type);
    ASSIGN_OR_RETURN(own, ChooseUserOperator(catalog, name_, users_, shape));
  }
  if (own != nullptr && binding_.resolution() != nullptr)
    binding_.resolution()->NoteOperator(ids_, place, *own);
  return own;
}

OperatorBinder::Bound OperatorBinder::CallOf(const UserOperator& own,
                                             std::vector<ExpressionPtr> operands, bool inlines) {
  return BindCallee(&binding_, own.function, std::move(operands), position_, inlines);
}

OperatorBinder::Bound OperatorBinder::Apply(std::vector<ExpressionPtr> operands, size_t place,
                                            bool inlines) {
  ASSIGN_OR_RETURN(const UserOperator* const own, Choose(operands, place));
  if (own != nullptr) return CallOf(*own, std::move(operands), inlines);
  return binding_.resolver().MakeOperator(name_, std::move(operands), position_);
}

OperatorBinder::Bound OperatorBinder::AsBoolean(Bound call, const char* construct) const {
  if (!call.ok() || SameKind((*call)->type, kBooleanType)) return call;
  return SqlError(sqlstate::kDatatypeMismatch,
                  absl::StrCat(construct, " requires ", name_, " operator to yield boolean"),
                  position_);
}

OperatorBinder::Bound OperatorBinder::Test(std::vector<ExpressionPtr> operands, size_t place,
                                           const char* construct) {
  return AsBoolean(Apply(std::move(operands), place), construct);
}

// A user's operator is applied to each element. `true = ANY` or `true = ALL` then gives the result.
OperatorBinder::Bound OperatorBinder::Quantify(ExpressionPtr operand, bool all,
                                               ExpressionPtr array) {
  Resolver& resolver = binding_.resolver();
  array = resolver.Decided(std::move(array));
  const Type given = array->type;
  const ExpressionPtr sample =
      MakeConstant(given.array ? ElementTypeOf(BaseTypeOf(given)) : given, Datum());
  ASSIGN_OR_RETURN(const UserOperator* const own, Choose({operand, sample}));
  if (own == nullptr || !(given.array || IsUnknown(given)))
    return resolver.MakeArrayComparison(name_, all, std::move(operand), std::move(array),
                                        position_);
  ASSIGN_OR_RETURN(const ExpressionPtr trial, CallOf(*own, {operand, sample}, /*inlines=*/false));
  if (!SameKind(trial->type, kBooleanType)) {
    return SqlError(sqlstate::kWrongObjectType,
                    "op ANY/ALL (array) requires operator to yield boolean", position_);
  }
  const std::vector<ExpressionPtr>& converted = As<Call>(trial)->arguments;
  const Type& taken = converted[1]->type;
  if (taken.array) {
    return SqlError(sqlstate::kUndefinedObject,
                    "could not find array type for data type " + KindName(taken), position_);
  }
  ASSIGN_OR_RETURN(array,
                   resolver.Cast(array, ArrayTypeOf(taken), CastContext::kImplicit, position_));
  SharedOperands shared;
  operand = shared.Share(converted[0]);
  const auto test = [&](const ExpressionPtr& element) {
    return CallOf(*own, {operand, element}, /*inlines=*/true);
  };
  ASSIGN_OR_RETURN(array, AppliedToElements(array, test));
  return resolver.MakeArrayComparison("=", all, MakeConstant(kBooleanType, Datum(true)),
                                      shared.Around(array), position_);
}

// As in PostgreSQL, several values that read no column get a common type with the operand.
std::vector<Type> OperatorBinder::TypesInList(const ExpressionPtr& operand,
                                              const std::vector<ExpressionPtr>& values) const {
  const Resolver& resolver = binding_.resolver();
  std::vector<Type> types;
  std::vector<size_t> places;
  std::vector<ExpressionPtr> united = {operand};
  for (const ExpressionPtr& value : values) {
    types.push_back(resolver.Decided(value)->type);
    if (!AttributesOf(*value).empty()) continue;
    places.push_back(types.size() - 1);
    united.push_back(value);
  }
  if (ids_.fixed || places.size() < 2) return types;
  const absl::StatusOr<Type> common = resolver.CommonType(united, "IN", position_);
  const auto converts = [&](const ExpressionPtr& one) {
    return resolver.Converts(one->type, *common, CastContext::kImplicit);
  };
  if (!common.ok() || common->array || !std::ranges::all_of(united, converts)) return types;
  for (const size_t place : places) types[place] = *common;
  return types;
}

OperatorBinder::Bound OperatorBinder::In(ExpressionPtr operand, std::vector<ExpressionPtr> values) {
  Resolver& resolver = binding_.resolver();
  const bool negated = name_ != "=";
  std::vector<Type> types;
  if (!users_.empty() || !ids_.ids.empty()) types = TypesInList(operand, values);
  bool built_in = true;
  for (size_t i = 0; i < types.size() && built_in; ++i) {
    if (!ids_.fixed && i > 0 && types[i] == types[i - 1]) continue;
    ASSIGN_OR_RETURN(const UserOperator* const own,
                     Choose({operand, MakeConstant(types[i], Datum())}, i));
    built_in = own == nullptr;
  }
  if (built_in) {
    ASSIGN_OR_RETURN(ExpressionPtr in,
                     resolver.MakeIn(std::move(operand), std::move(values), position_));
    return negated ? MakeExpression(kBooleanType, NotExpression{std::move(in)}) : in;
  }
  SharedOperands shared;
  operand = shared.ShareUnlessSmall(operand);
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i]->type != types[i]) {
      ASSIGN_OR_RETURN(values[i],
                       resolver.Cast(values[i], types[i], CastContext::kImplicit, position_));
    }
    ASSIGN_OR_RETURN(values[i], AsBoolean(Apply({operand, values[i]}, i, /*inlines=*/true), "IN"));
  }
  if (negated || values.size() == 1) return shared.Around(MakeAnd(std::move(values)));
  return shared.Around(MakeExpression(kBooleanType, OrExpression{std::move(values)}));
}

absl::Status CheckOrderOperator(Binding* binding, const syntax::OrderBy& order,
                                const ExpressionPtr& key) {
  if (!order.by_operator) return absl::OkStatus();
  const syntax::OperatorIds ids;
  const int position = order.expression->position;
  OperatorBinder operation(binding, order.descending ? ">" : "<", &ids, position);
  ASSIGN_OR_RETURN(const UserOperator* const own, operation.Choose({key, key}));
  if (own == nullptr) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                   .message = "operator " + own->name + " is not a valid ordering operator",
                   .hint = "Write ASC or DESC for the built-in order of the type.",
                   .position = position});
}

absl::StatusOr<ExpressionPtr> BindUserCast(Binding* binding, const UserCast& cast,
                                           const ExpressionPtr& operand, const Type& to,
                                           CastContext context) {
  Resolver& resolver = binding->resolver();
  const UserCasts::Only built_in(&binding->user_casts(), UserCasts::None());
  // The steps below are no conversions of the written operand, so a Resolution must not see them.
  auto plain = std::make_shared<Expression>(*operand);
  plain->origin = 0;
  // Where the automatic cast does the same, a definition need not depend on the user's.
  if (cast.method == UserCast::Method::kInOut && (IsText(plain->type.id) || IsText(to.id)) &&
      Resolver::CanCast(plain->type, to, context))
    return resolver.Cast(plain, to, context, -1);
  if (binding->resolution() != nullptr) binding->resolution()->NoteCalling(cast);
  if (OidOf(PlainTypeOf(plain->type)) != cast.source()) {
    return AppliedToElements(plain, [&](const ExpressionPtr& element) {
      return BindUserCast(binding, cast, element, ElementTypeOf(to), context);
    });
  }
  ExpressionPtr value = Relabelled(plain, BaseTypeOf(plain->type));
  if (cast.method == UserCast::Method::kFunction) {
    std::vector arguments = {value, MakeConstant(kIntegerType, Datum(int64_t{to.modifier})),
                             MakeConstant(kBooleanType, Datum(context == CastContext::kExplicit))};
    arguments.resize(cast.function.arguments.size());
    ASSIGN_OR_RETURN(
        value, BindCallee(binding, cast.function, std::move(arguments), -1, /*inlines=*/true));
  } else {
    ASSIGN_OR_RETURN(value, CastThroughText(&resolver, cast, value, to));
  }
  return resolver.Cast(value, to, context, -1);
}

}  // namespace sql
