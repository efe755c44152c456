#include "sql/engine/plan/bind/routine_binder.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/containers/range_constructors.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/expression/resolver/former_types.h"
#include "sql/engine/expression/resolver/polymorphism.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/namesakes.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/plan/definitions/sql_body.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// Bodies that call each other twice would otherwise grow exponentially.
constexpr size_t kInlinedDepthMax = 6;

absl::StatusOr<ExpressionPtr> BindParameterDefault(const Catalog& catalog,
                                                   const Routine::Parameter& parameter) {
  ASSIGN_OR_RETURN(const Type type, DeclaredType(catalog, parameter.type));
  ASSIGN_OR_RETURN(ExpressionPtr value,
                   BindTableExpression(catalog, parameter.default_value, nullptr, type));
  // A null says nothing about a polymorphic type, although it was stored as text.
  const Constant* const constant = As<Constant>(value);
  const bool is_bare_null = constant != nullptr && constant->value.is_null() &&
                            type == kUnknownType && value->type == kTextType;
  return is_bare_null ? MakeConstant(kUnknownType, Datum()) : value;
}

// Converts the values for one parameter. `type` becomes more exact for a parameter of any record.
absl::StatusOr<ExpressionPtr> ArgumentOfType(Resolver* resolver, std::vector<ExpressionPtr> values,
                                             bool gathers, Type* type, int position) {
  if (*type == Type{TypeId::kRecord} && !IsUnknown(values[0]->type)) *type = values[0]->type;
  const Type each = gathers ? ElementTypeOf(*type) : *type;
  for (ExpressionPtr& value : values) {
    ASSIGN_OR_RETURN(value, resolver->Cast(value, each, CastContext::kImplicit, position));
  }
  return gathers ? MakeExpression(*type, ArrayExpression{std::move(values)}) : values[0];
}

// The parameters and the result take the common collation of the arguments.
absl::Status ShareCollation(std::vector<ExpressionPtr>* inputs, std::vector<Type>* types,
                            Type* result) {
  ASSIGN_OR_RETURN(const CollationPtr collation, CommonCollation(*inputs));
  if (!collation) return absl::OkStatus();
  for (size_t i = 0; i < inputs->size(); ++i) {
    if (!CheckCollatable((*types)[i]).ok()) continue;
    (*inputs)[i] = Recollated((*inputs)[i], collation);
    (*types)[i].collation = collation;
  }
  if (CheckCollatable(*result).ok()) result->collation = collation;
  return absl::OkStatus();
}

// Returns the expression of a body that is SELECT with one item and no other clause, or null.
const syntax::Expression* OnlyExpressionOf(const std::vector<syntax::Statement>& body) {
  const auto* const query = body.size() == 1 ? std::get_if<syntax::Select>(&body[0].node) : nullptr;
  if (query == nullptr || query->items.size() != 1) return nullptr;
  const bool is_bare = query->with.empty() && query->from.empty() && query->where == nullptr &&
                       !query->has_group_by() && query->having == nullptr && !query->distinct &&
                       query->order_by.empty() && query->limit == nullptr &&
                       query->offset == nullptr;
  return is_bare ? query->items[0].expression.get() : nullptr;
}

// Returns the function's result in terms of its parameters, or null if it cannot be inlined.
ExpressionPtr BindBodyAsExpression(const Function& function, Binding* inner) {
  const auto body = OpenSqlBody(inner->catalog(), *function.routine);
  const syntax::Expression* const written = body.ok() ? OnlyExpressionOf(*body) : nullptr;
  if (written == nullptr) return nullptr;
  const Scope nothing;
  Found found;
  absl::StatusOr<ExpressionPtr> value =
      ExpressionBinder(inner, &nothing, {.name = "", .subqueries = false}, &found).Bind(*written);
  if (!value.ok() || inner->parameters().types != function.arguments) return nullptr;
  if (IsUnknown((*value)->type)) value = Relabelled(*value, kTextType);
  value = BindSqlResult(&inner->resolver(), function, {*value});
  return value.ok() && VolatilityOf(**value) <= function.volatility ? *value : nullptr;
}

// Whether the expression is null whenever this parameter is.
bool PassesNullOf(const Expression& expression, size_t parameter) {
  if (const auto* const use = std::get_if<ParameterRef>(&expression.node))
    return use->index == parameter;
  const Call* const call = std::get_if<Call>(&expression.node);
  return call != nullptr && call->function->strict &&
         std::ranges::any_of(call->arguments, [parameter](const ExpressionPtr& argument) {
           return PassesNullOf(*argument, parameter);
         });
}

// The arguments are the OID of a variadic function, its fixed arguments, and an array of the rest.
absl::Status SpreadArray(const Function& /*self*/, Arguments arguments, const Evaluation& in,
                         Datum* result) {
  const Function& function = *LibraryOf(in).Find(arguments[0].integer());
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): `result` may alias the array.
  const Datum rest = arguments[arguments.size() - 1];
  std::vector<const Datum*> values;
  for (size_t i = 1; i + 1 < arguments.size(); ++i) values.push_back(&arguments[i]);
  if (!rest.is_null()) {
    for (const Datum& element : rest.array().elements) values.push_back(&element);
  }
  const auto is_null = [](const Datum* value) { return value->is_null(); };
  const bool is_lost = rest.is_null() && !function.Has(kSpreadsNull);
  if (is_lost || (function.strict && std::ranges::any_of(values, is_null))) {
    *result = Datum();
    return absl::OkStatus();
  }
  return function.plain()(function, Arguments(values, &arguments.result_type()), in, result);
}

}  // namespace

absl::StatusOr<Overloads> FindCalled(Binding* binding, const syntax::FunctionCall& node,
                                     int position) {
  if (node.routine == 0) return binding->resolver().FindFunctions(node.name, position);
  Overloads found{node.name.back(), {}};
  if (const Routine* const routine = binding->catalog().FindRoutine(ObjectId(node.routine)))
    found = {routine->schema + "." + routine->name, {}, {routine}};
  return found;
}

CallShape ShapeOfCall(Binding* binding, const syntax::FunctionCall& node,
                      const std::vector<ExpressionPtr>& arguments, int position) {
  CallShape shape{.types = {},
                  .names = node.argument_names,
                  .variadic = node.variadic,
                  .position = position,
                  .casts = &binding->user_casts()};
  for (const ExpressionPtr& argument : arguments)
    shape.types.push_back(binding->resolver().Decided(argument)->type);
  return shape;
}

absl::StatusOr<std::optional<RoutineMatch>> MatchCall(Binding* binding,
                                                      const syntax::FunctionCall& node,
                                                      const Overloads& overloads,
                                                      const CallShape& shape) {
  ASSIGN_OR_RETURN(std::optional<RoutineMatch> match,
                   ChooseRoutine(binding->catalog(), overloads, shape));
  if (!match) return match;
  const Routine& routine = *match->routine;
  if ((routine.form == Routine::Form::kProcedure) != shape.of_procedure) {
    return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                     .message = CallText(overloads.name, shape) +
                                (shape.of_procedure ? " is not a procedure" : " is a procedure"),
                     .hint = shape.of_procedure ? "To call a function, use SELECT."
                                                : "To call a procedure, use CALL.",
                     .position = shape.position});
  }
  if (Resolution* const resolution = binding->resolution()) resolution->NoteRoutine(node, routine);
  return match;
}

absl::StatusOr<ExpressionPtr> CallOfRoutine(Binding* binding, const RoutineMatch& match,
                                            std::vector<ExpressionPtr> arguments, int position) {
  const Catalog& catalog = binding->catalog();
  const Routine& routine = *match.routine;
  const auto gathers = [&match](const Routine::Parameter& parameter) {
    return match.gathers && parameter.mode == Routine::Parameter::Mode::kVariadic;
  };
  std::vector<std::vector<ExpressionPtr>> values(routine.parameters.size());
  for (size_t i = 0; i < arguments.size(); ++i)
    values[match.parameters[i]].push_back(binding->resolver().Decided(std::move(arguments[i])));
  PolymorphicTypes polymorphic;
  std::vector<std::pair<uint32_t, ExpressionPtr>> literals;  // With their polymorphic types.
  for (size_t i = 0; i < values.size(); ++i) {
    const Routine::Parameter& parameter = routine.parameters[i];
    if (values[i].empty() && parameter.is_input()) {
      ASSIGN_OR_RETURN(values[i].emplace_back(), BindParameterDefault(catalog, parameter));
    }
    if (!IsPolymorphic(parameter.type)) continue;
    const uint32_t declared =
        gathers(parameter) ? PolymorphicElementOf(parameter.type) : parameter.type;
    for (const ExpressionPtr& value : values[i]) {
      polymorphic.Add(declared, value->type);
      if (IsUnknown(value->type)) literals.emplace_back(declared, value);
    }
  }
  for (const auto& [declared, literal] : literals) {
    const Type actual = polymorphic.Actual(catalog, declared).value_or(kUnknownType);
    const std::optional<Type> former = FormerTypeOf(actual);
    if (former && IsLiteralOnlyForText(literal, actual)) polymorphic.Add(declared, *former);
  }
  if (!polymorphic.Agree()) {
    return SqlError(sqlstate::kDatatypeMismatch, "arguments of polymorphic types are not all alike",
                    position);
  }
  std::vector<Type> types;
  std::vector<Type> input_types;
  std::vector<ExpressionPtr> inputs;
  for (size_t i = 0; i < values.size(); ++i) {
    const Routine::Parameter& parameter = routine.parameters[i];
    ASSIGN_OR_RETURN(types.emplace_back(), polymorphic.Actual(catalog, parameter.type));
    if (values[i].empty()) continue;
    // The argument of CALL for an output parameter is converted, but not computed.
    ASSIGN_OR_RETURN(ExpressionPtr value,
                     ArgumentOfType(&binding->resolver(), std::move(values[i]), gathers(parameter),
                                    &types.back(), position));
    if (!parameter.is_input()) continue;
    inputs.push_back(std::move(value));
    input_types.push_back(types.back());
  }
  ASSIGN_OR_RETURN(Type declared, polymorphic.Actual(catalog, routine.result));
  RETURN_IF_ERROR(ShareCollation(&inputs, &input_types, &declared));
  const Function* const function =
      FunctionOfRoutine(routine, input_types, ResultOfRoutine(routine, types, std::move(declared)));
  // The frame checks the right to the other routines, when it runs them.
  if (!function->waits()) binding->access().needs.push_back({routine.id, privilege::kExecute});
  return MakeExpression(routine.returns_set ? ArrayTypeOf(function->result) : function->result,
                        Call{function, std::move(inputs)});
}

// A call that the user may not make stays, and fails if it is reached.
bool MayInline(Binding* binding, const Routine& routine) {
  const std::vector<ObjectId>& open = binding->open_routines();
  return routine.language == Routine::Language::kSql && routine.result != pseudo_type::kVoid &&
         !routine.security_definer && routine.settings.empty() && open.size() < kInlinedDepthMax &&
         std::ranges::count(open, routine.id) == 0 &&
         Rights(binding->catalog()).Require(routine, privilege::kExecute).ok() &&
         BodyReadsAlikeIn(binding->catalog(), routine);
}

// Precondition: the body is one expression without a subquery, is no more volatile than declared,
// and runs with the caller's rights and settings. An argument that is not cheap runs once.
ExpressionPtr Inlined(Binding* binding, const ExpressionPtr& call) {
  if (!binding->estimator().Allows(PlanRewrite::kInlineFunctions)) return call;
  const auto& [function, arguments] = *As<Call>(call);
  const Routine& routine = *function->routine;
  if (routine.returns_set || routine.result == pseudo_type::kRecord ||
      binding->resolution() != nullptr || !MayInline(binding, routine)) {
    return call;
  }
  Binding inner(binding->catalog(), function->arguments);
  inner.open_routines() = binding->open_routines();
  inner.open_routines().push_back(routine.id);
  inner.access().of_statement = !routine.statements.has_value();
  const ExpressionPtr body = BindBodyAsExpression(*function, &inner);
  if (body == nullptr) return call;
  if (const Catalog& catalog = binding->catalog(); catalog.enforces_rights()) {
    binding->access().for_one_user = true;
    for (const Function* called : inner.resolver().called()) {
      if (!(Rights(catalog).On(SecurableOf(catalog, *called)) & privilege::kExecute)) return call;
    }
  }
  // The plan outlives a REVOKE, so each run checks what the body uses.
  std::vector<Need>& needs = binding->access().needs;
  needs.insert(needs.end(), inner.access().needs.begin(), inner.access().needs.end());
  for (const ObjectId nested : inner.inlined_routines())
    needs.push_back({nested, privilege::kExecute});
  binding->inlined_routines().insert(routine.id);
  binding->inlined_routines().merge(inner.inlined_routines());

  SharedOperands shared;
  std::vector<ExpressionPtr> operands;
  CaseExpression guarded;
  for (const ExpressionPtr& argument : arguments) {
    const bool needs_test = routine.strict && !PassesNullOf(*body, operands.size());
    operands.push_back(shared.ShareUnlessSmall(argument));
    if (!needs_test) continue;
    guarded.whens.emplace_back(MakeExpression(kBooleanType, IsNullExpression{operands.back()}),
                               MakeConstant(call->type, Datum()));
  }
  guarded.otherwise = Rewrite(body, [&operands](const ExpressionPtr& part) -> ExpressionPtr {
    const auto* const parameter = As<ParameterRef>(part);
    return parameter != nullptr ? Relabelled(operands[parameter->index], part->type) : nullptr;
  });
  if (guarded.whens.empty()) return shared.Around(Relabelled(guarded.otherwise, call->type));
  return shared.Around(MakeExpression(call->type, std::move(guarded)));
}

absl::StatusOr<ExpressionPtr> CallWithSpreadArray(Binding* binding, const Overloads& overloads,
                                                  std::vector<ExpressionPtr> arguments,
                                                  int position) {
  static const auto* const kSpread = new Function{.name = "variadic",
                                                  .arguments = {},
                                                  .result = {},
                                                  .body = &SpreadArray,
                                                  .strict = false,
                                                  .volatility = Volatility::kStable};
  Resolver& resolver = binding->resolver();
  const auto variadic = std::ranges::find_if(overloads.functions, &Function::variadic);
  if (variadic == overloads.functions.end())
    return resolver.MakeCall(overloads, std::move(arguments), position);
  ExpressionPtr array = resolver.Decided(arguments.back());
  if (const Type ranges = ArrayTypeOf((*variadic)->arguments[0]);
      IsMultirange((*variadic)->result.id) && arguments.size() == 1) {
    // The call with one range records the use of the constructor.
    RETURN_IF_ERROR(
        resolver.MakeCall(overloads, {MakeConstant(ElementTypeOf(ranges), Datum())}, position)
            .status());
    ASSIGN_OR_RETURN(array, resolver.Cast(array, ranges, CastContext::kImplicit, position));
    return MultirangeOfArray((*variadic)->result, std::move(array));
  }
  if (IsUnknown(array->type)) {
    ASSIGN_OR_RETURN(
        array, resolver.Cast(array, ArrayTypeOf(kTextType), CastContext::kImplicit, position));
  }
  if (!array->type.array)
    return SqlError(sqlstate::kDatatypeMismatch, "VARIADIC argument must be an array", position);
  // A call with one element in place of the array shows how each argument is converted.
  ExpressionPtr sample;
  const auto convert = [&](const ExpressionPtr& element) -> absl::StatusOr<ExpressionPtr> {
    arguments.back() = element;
    ASSIGN_OR_RETURN(sample, resolver.MakeCall({overloads.name, {*variadic}}, arguments, position));
    if (As<Call>(sample) == nullptr || (*variadic)->plain() == nullptr || (*variadic)->returns_set)
      return NotSupported(absl::StrCat("VARIADIC in a call of ", overloads.name, "()"), position);
    return As<Call>(sample)->arguments.back();
  };
  ASSIGN_OR_RETURN(array, AppliedToElements(array, convert));
  arguments = As<Call>(sample)->arguments;
  arguments.back() = std::move(array);
  arguments.insert(arguments.begin(), MakeConstant(kBigintType, Datum(int64_t{(*variadic)->oid})));
  return MakeExpression(sample->type, Call{kSpread, std::move(arguments)});
}

}  // namespace sql
