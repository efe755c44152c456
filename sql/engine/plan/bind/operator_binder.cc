#include "sql/engine/plan/bind/operator_binder.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/routine_binder.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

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

// Returns the expression without the mark by which a Resolution sees its conversions.
ExpressionPtr WithoutOrigin(const ExpressionPtr& expression) {
  auto plain = std::make_shared<Expression>(*expression);
  plain->origin = 0;
  return plain;
}

// As in PostgreSQL, a volatile operand runs for each comparison of an IN list. One that is large or
// has a subquery runs once, so that nested lists stay linear in size.
bool IsRepeatedInList(const ExpressionPtr& operand) {
  constexpr int kNodesMax = 32;
  int nodes = 0;
  const auto is_beyond_limit = [&nodes](const Expression&) { return ++nodes > kNodesMax; };
  return !AnyPart(*operand, is_beyond_limit) && IsVolatile(operand) && !HasSubquery(operand);
}

// Whether one common type serves an IN list, however its items are grouped.
bool ComparesInOneType(const ExpressionPtr& operand, const std::vector<ExpressionPtr>& values) {
  const auto is_untyped = [](const ExpressionPtr& one) { return IsUnknown(one->type); };
  const bool has_untyped = std::ranges::any_of(values, is_untyped);
  if (is_untyped(operand) && has_untyped) return std::ranges::all_of(values, is_untyped);
  const Type& first = (is_untyped(operand) ? values.front() : operand)->type;
  // Programs of release 0.2.0 mix these types with texts and numbers.
  if (FormerTypeOf(first)) return true;
  // A parameter has only one type. PostgreSQL fails if the comparisons want several.
  if (is_untyped(operand) && !IsConstant(operand) && CategoryOf(first) != TypeCategory::kString)
    return true;
  const bool has_literal = std::ranges::any_of(
      values, [&](const ExpressionPtr& one) { return is_untyped(one) && !IsNullConstant(one); });
  const auto compared_as = [&](Type type) {
    if (type.array) return type;
    if (type.id == TypeId::kVarchar) return kTextType;
    // The width of an integer matters only to a literal that is read as one.
    return IsInteger(type.id) && !has_literal && !is_untyped(operand) ? kBigintType : type;
  };
  return std::ranges::all_of(values, [&](const ExpressionPtr& value) {
    if (value->written_collation) return false;
    if (is_untyped(value)) return true;
    const bool takes_collation = !value->type.collation && !is_untyped(operand);
    return SameKind(compared_as(value->type), compared_as(first)) &&
           (takes_collation || value->type.collation == first.collation);
  });
}

// Resolver::MakeIn() prefers the type of the values to that of the operand if each converts to the
// other, as text and char(n) do. An explicit cast gives them `common`, also in a stored text.
absl::Status ForceTypeOfList(Resolver* resolver, const ExpressionPtr& operand, const Type& common,
                             std::vector<ExpressionPtr>* values) {
  std::vector<ExpressionPtr> all = *values;
  all.push_back(operand);
  const absl::StatusOr<Type> chosen = resolver->CommonType(all, "IN", -1);
  if (chosen.ok() && SameKind(*chosen, common)) return absl::OkStatus();
  for (ExpressionPtr& value : *values) {
    ASSIGN_OR_RETURN(value, resolver->Cast(value, WithCollation(PlainTypeOf(common), {}),
                                           CastContext::kExplicit, value->position));
    value = WithoutOrigin(value);
  }
  return absl::OkStatus();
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

std::optional<Type> OperatorBinder::TypeOfList(const ExpressionPtr& operand,
                                               const std::vector<ListItem>& items) const {
  const Resolver& resolver = binding_.resolver();
  std::vector<ExpressionPtr> united = {operand};
  for (const ListItem& item : items) {
    if (!item.reads_column) united.push_back(item.value);
  }
  if (ids_.fixed || united.size() < 3) return std::nullopt;
  const absl::StatusOr<Type> common = resolver.CommonType(united, "IN", position_);
  const auto converts = [&](const ExpressionPtr& one) {
    return resolver.Converts(one->type, *common, CastContext::kImplicit);
  };
  if (!common.ok() || common->array || !std::ranges::all_of(united, converts)) return std::nullopt;
  return *common;
}

OperatorBinder::Bound OperatorBinder::InOneType(ExpressionPtr operand,
                                                std::vector<ExpressionPtr> values) {
  ASSIGN_OR_RETURN(ExpressionPtr in,
                   binding_.resolver().MakeIn(std::move(operand), std::move(values), position_));
  return name_ != "=" ? MakeExpression(kBooleanType, NotExpression{std::move(in)}) : in;
}

ExpressionPtr OperatorBinder::AnyOfList(std::vector<ExpressionPtr> comparisons) const {
  if (name_ != "=" || comparisons.size() == 1) return MakeAnd(std::move(comparisons));
  return MakeExpression(kBooleanType, OrExpression{std::move(comparisons)});
}

OperatorBinder::Bound OperatorBinder::InBuiltIn(ExpressionPtr operand,
                                                const std::vector<ListItem>& items) {
  Resolver& resolver = binding_.resolver();
  std::vector<ExpressionPtr> values;
  values.reserve(items.size());
  for (const ListItem& item : items) values.push_back(resolver.Decided(item.value));
  operand = resolver.Decided(std::move(operand));
  const bool repeats = IsRepeatedInList(operand);
  if (ids_.fixed || (!repeats && ComparesInOneType(operand, values)))
    return InOneType(std::move(operand), std::move(values));

  const std::optional<Type> common = TypeOfList(operand, items);
  std::vector<ExpressionPtr> united;
  std::vector<ExpressionPtr> others;
  for (size_t i = 0; i < items.size(); ++i) {
    const bool is_united = common && !items[i].reads_column;
    (is_united ? united : others).push_back(std::move(values[i]));
    if (!is_united && binding_.resolution() != nullptr)
      binding_.resolution()->NoteOwnComparison(*items[i].written);
  }
  if (common) RETURN_IF_ERROR(ForceTypeOfList(&resolver, operand, *common, &united));
  if (others.empty()) return InOneType(std::move(operand), std::move(united));
  // The list may convert the operand unseen, so a stored tree must not keep another conversion.
  if (common) operand = WithoutOrigin(operand);
  SharedOperands shared;
  if (!repeats && items.size() > 1) operand = shared.ShareUnlessSmall(operand);
  std::vector<ExpressionPtr> comparisons;
  if (common) {
    ASSIGN_OR_RETURN(comparisons.emplace_back(), InOneType(operand, std::move(united)));
  }
  for (ExpressionPtr& value : others) {
    ASSIGN_OR_RETURN(comparisons.emplace_back(),
                     resolver.MakeOperator(name_, {operand, std::move(value)}, position_));
  }
  return shared.Around(AnyOfList(std::move(comparisons)));
}

OperatorBinder::Bound OperatorBinder::In(ExpressionPtr operand,
                                         const std::vector<ListItem>& items) {
  if (users_.empty() && ids_.ids.empty()) return InBuiltIn(std::move(operand), items);
  Resolver& resolver = binding_.resolver();
  const std::optional<Type> common = TypeOfList(operand, items);
  std::vector<Type> types;
  types.reserve(items.size());
  for (const ListItem& item : items)
    types.push_back(common && !item.reads_column ? *common : resolver.Decided(item.value)->type);
  bool built_in = true;
  for (size_t i = 0; i < types.size() && built_in; ++i) {
    if (!ids_.fixed && i > 0 && types[i] == types[i - 1]) continue;
    ASSIGN_OR_RETURN(const UserOperator* const own,
                     Choose({operand, MakeConstant(types[i], Datum())}, i));
    built_in = own == nullptr;
  }
  if (built_in) return InBuiltIn(std::move(operand), items);
  SharedOperands shared;
  operand = shared.ShareUnlessSmall(operand);
  std::vector<ExpressionPtr> comparisons;
  for (size_t i = 0; i < items.size(); ++i) {
    ExpressionPtr value = items[i].value;
    if (value->type != types[i]) {
      ASSIGN_OR_RETURN(value, resolver.Cast(value, types[i], CastContext::kImplicit, position_));
    }
    ASSIGN_OR_RETURN(comparisons.emplace_back(),
                     AsBoolean(Apply({operand, value}, i, /*inlines=*/true), "IN"));
  }
  return shared.Around(AnyOfList(std::move(comparisons)));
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
  const ExpressionPtr plain = WithoutOrigin(operand);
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
