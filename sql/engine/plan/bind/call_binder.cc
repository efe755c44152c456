// Binds calls of functions, aggregates and window functions.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/cast_call.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/grouping_sets.h"
#include "sql/engine/plan/bind/routine_aggregate.h"
#include "sql/engine/plan/bind/routine_binder.h"
#include "sql/engine/plan/bind/row_function.h"
#include "sql/engine/plan/bind/row_version.h"
#include "sql/engine/plan/placement.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr Type kDateType{TypeId::kDate};
constexpr Type kTimeType{TypeId::kTime};
constexpr Type kTimestampType{TypeId::kTimestamp};

absl::Status NotAllowed(const char* what, const char* where, int position) {
  return SqlError(sqlstate::kGroupingError, absl::StrCat(what, " are not allowed in ", where),
                  position);
}

bool Same(const ExpressionPtr& a, const ExpressionPtr& b) {
  return a == b || (a != nullptr && b != nullptr && Alike(*a, *b));
}
bool Same(const SortKey& a, const SortKey& b) {
  return a.order == b.order && Same(a.expression, b.expression);
}
template <typename T>
bool Same(const std::vector<T>& a, const std::vector<T>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const T& x, const T& y) { return Same(x, y); });
}

bool SameCall(const AggregateCallPlan& a, const AggregateCallPlan& b) {
  return a.aggregate == b.aggregate && a.distinct == b.distinct && Same(a.filter, b.filter) &&
         Same(a.arguments, b.arguments) && Same(a.order, b.order);
}
bool SameCall(const WindowCallPlan& a, const WindowCallPlan& b) {
  return a.function == b.function && Same(a.arguments, b.arguments) &&
         Same(a.partition_by, b.partition_by) && Same(a.order_by, b.order_by) &&
         a.frame == b.frame && Same(a.bounds, b.bounds) && Same(a.filter, b.filter);
}

bool HasVolatileInput(const AggregateCallPlan& call) {
  return std::ranges::any_of(call.arguments, IsVolatile) ||
         std::ranges::any_of(call.order, IsVolatile, &SortKey::expression) ||
         (call.filter != nullptr && IsVolatile(call.filter));
}

absl::Status NestedAggregate(int position) {
  return SqlError(sqlstate::kGroupingError, "aggregate function calls cannot be nested", position);
}

// A frame over times of day does not wrap at midnight, and ignores the days of its offset.
absl::Status CountInSeconds(Resolver* resolver, ExpressionPtr* time, ExpressionPtr* offset,
                            int position) {
  const auto call = [&](const char* function, const char* unit, const ExpressionPtr& value) {
    return resolver->MakeCall(function, {MakeConstant(kTextType, Datum(unit)), value}, position);
  };
  ASSIGN_OR_RETURN(const ExpressionPtr days, call("date_trunc", "day", *offset));
  ASSIGN_OR_RETURN(*offset, resolver->MakeOperator("-", {*offset, days}, position));
  ASSIGN_OR_RETURN(*offset, call("extract", "epoch", *offset));
  ASSIGN_OR_RETURN(*time, call("extract", "epoch", *time));
  return absl::OkStatus();
}

// Adds the three WindowCallPlan::bounds of RANGE `offset` PRECEDING or FOLLOWING.
absl::Status AddRangeBound(Resolver* resolver, ExpressionPtr offset, bool preceding, int position,
                           WindowCallPlan* plan) {
  if (plan->order_by.size() != 1) {
    return SqlError("42P20",
                    "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column",
                    position);
  }
  auto [key, order] = plan->order_by[0];
  if (SameKind(key->type, {TypeId::kXid8})) {
    ASSIGN_OR_RETURN(key, resolver->Cast(key, kBigintType, CastContext::kImplicit, position));
  }
  const TypeId id = key->type.id;
  const bool time_of_day = id == TypeId::kTime || id == TypeId::kTimetz;
  const bool temporal = time_of_day || id == TypeId::kDate || id == TypeId::kTimestamp ||
                        id == TypeId::kTimestamptz || id == TypeId::kInterval;
  const Type type = temporal                 ? Type{TypeId::kInterval}
                    : IsInteger(id)          ? kBigintType
                    : id == TypeId::kNumeric ? kNumericType
                                             : kDoubleType;
  if (key->type.array || (!temporal && !IsNumber(id)) ||
      !Resolver::CanCast(offset->type, type, CastContext::kImplicit))
    return NotSupported("RANGE with this offset and ORDER BY column", position);
  ASSIGN_OR_RETURN(offset, resolver->Cast(offset, type, CastContext::kImplicit, position));
  // The sum of two integers could overflow.
  if (IsInteger(id)) {
    ASSIGN_OR_RETURN(offset,
                     resolver->Cast(offset, kNumericType, CastContext::kImplicit, position));
  }
  if (time_of_day) RETURN_IF_ERROR(CountInSeconds(resolver, &key, &offset, position));
  ASSIGN_OR_RETURN(
      const ExpressionPtr moved,
      resolver->MakeOperator(preceding == order.descending ? "+" : "-", {key, offset}, position));
  ASSIGN_OR_RETURN(const ExpressionPtr own,
                   resolver->Cast(key, moved->type, CastContext::kImplicit, position));
  plan->bounds.insert(plan->bounds.end(), {offset, own, moved});
  return absl::OkStatus();
}

absl::Status CheckStar(const syntax::FunctionCall& aggregate, int position) {
  if (aggregate.star || !aggregate.arguments.empty()) return absl::OkStatus();
  return SqlError(sqlstate::kWrongObjectType,
                  absl::StrCat(aggregate.name.back(),
                               "(*) must be used to call a parameterless aggregate function"),
                  position);
}

// Checks that a DISTINCT aggregate sorts only by its arguments. `written` holds the arguments
// before implicit casts.
absl::Status CheckDistinctOrder(const Catalog& catalog, const syntax::FunctionCall& node,
                                const AggregateCallPlan& plan,
                                const std::vector<ExpressionPtr>& written) {
  for (size_t i = 0; i < plan.order.size(); ++i) {
    const auto is_key = [&](const ExpressionPtr& argument) {
      return Alike(*InDefaultOrder(catalog, argument), *plan.order[i].expression);
    };
    if (std::any_of(written.begin(), written.end(), is_key) ||
        std::any_of(plan.arguments.begin(), plan.arguments.end(), is_key))
      continue;
    return SqlError(
        sqlstate::kInvalidColumnReference,
        "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list",
        node.order_by[i].expression->position);
  }
  return absl::OkStatus();
}

// PostgreSQL finds duplicates by sorting, and applications rely on the sorted result of
// string_agg(DISTINCT ...) and the other aggregates that collect their input.
void SortDistinctValues(const Catalog& catalog, AggregateCallPlan* plan) {
  if (!plan->aggregate->Has(kCollects)) return;
  for (size_t i = 0; i < plan->aggregate->arguments.size(); ++i) {
    const ExpressionPtr& argument = plan->arguments[i];
    // A sort key is evaluated apart from the argument, which would repeat a volatile call.
    if (!IsComparable(argument->type) || VolatilityOf(*argument) == Volatility::kVolatile) return;
    if (!IsConstant(argument))
      plan->order.push_back({InDefaultOrder(catalog, argument), SortOrder()});
  }
}

template <typename T>
void MoveBehind(std::vector<T>* target, std::vector<T> source) {
  std::move(source.begin(), source.end(), std::back_inserter(*target));
}

}  // namespace

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::FunctionCall& node,
                                                         int position) {
  ASSIGN_OR_RETURN(const Overloads overloads, FindOverloads(node, position));
  if (!node.argument_names.empty() && overloads.are_windows())
    return NotSupported("an argument by name in this function", position);
  if (node.over != nullptr && !node.within_group) return BindWindow(node, overloads, position);
  if (overloads.are_aggregates() || node.within_group)
    return BindAggregate(node, overloads, position);
  if (overloads.return_sets()) return BindRowFunction(node, overloads, position);
  if (overloads.are_windows()) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("window function ", overloads.name, " requires an OVER clause"),
                    position);
  }
  RETURN_IF_ERROR(CheckPlainCall(node, position));
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> arguments, BindAll(node.arguments));
  if (ExpressionPtr field = BindAsField(node, overloads, arguments)) return field;
  if (overloads.functions.empty() && overloads.routines.empty()) {
    const std::optional<Type> type = TypeCalledBy(&binding_, node);
    if (type && CallCanCast(arguments[0]->type, *type))
      return binding_.resolver().Cast(arguments[0], *type, CastContext::kExplicit, position);
  }
  return CallWith(node, overloads, std::move(arguments), position, /*inlines=*/true);
}

// The kind decides how the arguments are bound, and their types decide the kind. So if the
// candidates differ in kind, the arguments are first bound only to learn their types.
absl::StatusOr<Overloads> ExpressionBinder::FindOverloads(const syntax::FunctionCall& node,
                                                          int position) {
  RETURN_IF_ERROR(UseSchemaOf(&binding_, node.name, position));
  ASSIGN_OR_RETURN(Overloads overloads, FindCalled(&binding_, node, position));
  if (!overloads.are_mixed() || node.within_group) return overloads;
  Found unused;
  ASSIGN_OR_RETURN(const std::vector<ExpressionPtr> arguments,
                   ExpressionBinder(&binding_, &scope_, clause_, &unused).BindAll(node.arguments));
  ASSIGN_OR_RETURN(const std::optional<RoutineMatch> match,
                   ChooseRoutine(binding_.catalog(), overloads,
                                 ShapeOfCall(&binding_, node, arguments, position)));
  if (match) return Overloads{overloads.name, {}, {match->routine}};
  overloads.routines.clear();
  return overloads;
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindCall(const syntax::FunctionCall& node,
                                                         const Overloads& overloads, int position,
                                                         bool inlines) {
  RETURN_IF_ERROR(CheckPlainCall(node, position));
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> arguments, BindAll(node.arguments));
  return CallWith(node, overloads, std::move(arguments), position, inlines);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::CallWith(const syntax::FunctionCall& node,
                                                         const Overloads& overloads,
                                                         std::vector<ExpressionPtr> arguments,
                                                         int position, bool inlines) {
  if (!overloads.routines.empty()) {
    ASSIGN_OR_RETURN(
        const std::optional<RoutineMatch> match,
        MatchCall(&binding_, node, overloads, ShapeOfCall(&binding_, node, arguments, position)));
    if (match) {
      ASSIGN_OR_RETURN(ExpressionPtr call,
                       CallOfRoutine(&binding_, *match, std::move(arguments), position));
      if (inlines) call = Inlined(&binding_, call);
      if (IsVolatile(call)) binding_.CountVolatileCall();
      return binding_.Use(std::move(call));
    }
  }
  if (node.variadic)
    return CallWithSpreadArray(&binding_, overloads, std::move(arguments), position);
  ASSIGN_OR_RETURN(ExpressionPtr bound,
                   binding_.resolver().MakeNamedCall(overloads, std::move(arguments),
                                                     node.argument_names, position));
  const Call* const call = As<Call>(bound);
  if (call != nullptr && call->function->volatility == Volatility::kVolatile)
    binding_.CountVolatileCall();
  return WithFactOfVersion(std::move(bound), binding_, scope_);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::CurrentValue& node,
                                                         int position) {
  Resolver& resolver = binding_.resolver();
  const std::string& name = node.name;
  const auto now_as = [&](Type type) -> absl::StatusOr<ExpressionPtr> {
    type.modifier = node.precision.value_or(-1);
    ASSIGN_OR_RETURN(ExpressionPtr now, resolver.MakeCall("now", {}, position));
    return resolver.Cast(std::move(now), type, CastContext::kExplicit, position);
  };
  if (name == "current_timestamp") return now_as({TypeId::kTimestamptz});
  if (name == "localtimestamp") return now_as(kTimestampType);
  if (name == "current_date") return now_as(kDateType);
  if (name == "current_time") return now_as({TypeId::kTimetz});
  if (name == "localtime") return now_as(kTimeType);
  if (name == "current_catalog") return resolver.MakeCall("current_database", {}, position);
  if (name == "current_schema") return resolver.MakeCall("current_schema", {}, position);
  if (name == "session_user") return resolver.MakeCall("session_user", {}, position);
  return resolver.MakeCall("current_user", {}, position);  // Also for USER and CURRENT_ROLE.
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindAggregate(const syntax::FunctionCall& node,
                                                              const Overloads& overloads,
                                                              int position) {
  Found inside{.share_subqueries = node.distinct};
  if (node.filter != nullptr) inside.reach = Found::Reach::kSometimes;
  ExpressionBinder binder(&binding_, &scope_, {.name = "an aggregate"}, &inside);
  AggregateCallPlan plan{.arguments = {}, .distinct = node.distinct};
  std::vector<ExpressionPtr> arguments;
  BoundAggregate bound;
  if (node.within_group) {
    ASSIGN_OR_RETURN(bound, binder.BindOrderedSet(node, overloads, position, &plan));
  } else {
    ASSIGN_OR_RETURN(arguments, binder.BindAll(node.arguments));
    RETURN_IF_ERROR(CheckStar(node, position));
    ASSIGN_OR_RETURN(bound, BindAggregateCall(&binding_, node, overloads, arguments, position));
    ASSIGN_OR_RETURN(plan.order, binder.BindOrder(node.order_by));
  }
  plan.aggregate = bound.call.aggregate;
  if (plan.aggregate->Has(kLeast) || plan.aggregate->Has(kGreatest))
    RETURN_IF_ERROR(CheckNotOrderOfXmin(*bound.call.arguments[0]));
  plan.arguments = std::move(bound.call.arguments);
  if (node.filter != nullptr) {
    ExpressionBinder filter(&binding_, &scope_, {.name = "FILTER"}, &inside);
    ASSIGN_OR_RETURN(plan.filter, filter.BindCondition(*node.filter));
  }
  if (node.distinct) {
    RETURN_IF_ERROR(CheckDistinctOrder(binding_.catalog(), node, plan, arguments));
    SortDistinctValues(binding_.catalog(), &plan);
  }
  AttributeSet used = AttributesOf(plan.arguments);
  for (const SortKey& key : plan.order) AddAttributes(*key.expression, &used);
  if (plan.filter != nullptr) AddAttributes(*plan.filter, &used);
  ASSIGN_OR_RETURN(ExpressionBinder* const owner,
                   OwnerOfAggregate(DependenciesOf(inside, std::move(used)), position));
  ASSIGN_OR_RETURN(const ExpressionPtr result,
                   owner->AddAggregate(std::move(plan), bound.call.result,
                                       std::move(inside.subqueries), position));
  return bound.Finished(result);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindGrouping(const syntax::Expressions& arguments,
                                                             int position) {
  constexpr size_t kArgumentsMax = 31;
  if (arguments.size() > kArgumentsMax)
    return SqlError("54023", "GROUPING must have fewer than 32 arguments", position);
  // A subquery must get the attribute that it has in GROUP BY.
  ExpressionBinder binder(&binding_, &scope_, {.name = "an aggregate"}, &found_);
  AggregateCallPlan plan{.aggregate = &GroupingFunction(), .arguments = {}};
  ASSIGN_OR_RETURN(plan.arguments, binder.BindAll(arguments));
  ASSIGN_OR_RETURN(
      ExpressionBinder* const owner,
      OwnerOfAggregate(DependenciesOf(found_, AttributesOf(plan.arguments)), position));
  if (!owner->clause_.aggregates)
    return NotAllowed("grouping operations", owner->clause_.name, position);
  return owner->AddAggregate(std::move(plan), kIntegerType, {}, position);
}

// An aggregate belongs to the innermost query whose columns it uses (PostgreSQL's manual, 4.2.7).
absl::StatusOr<ExpressionBinder*> ExpressionBinder::OwnerOfAggregate(const AttributeSet& used,
                                                                     int position) {
  if (scope_.HasAnyOf(used)) return this;
  for (const Scope* scope = scope_.outer(); scope != nullptr; scope = scope->outer()) {
    ExpressionBinder* owner = nullptr;
    for (ExpressionBinder* const binder : binding_.enclosing()) {
      if (&binder->scope_ == scope) owner = binder;
    }
    if (owner != nullptr && owner->HasAggregateAmong(used)) return NestedAggregate(position);
    if (!scope->HasAnyOf(used)) continue;
    if (owner != nullptr) return owner;
    return NotAllowed("aggregate functions", "FROM clause of their own query level", position);
  }
  return this;
}

bool ExpressionBinder::HasAggregateAmong(const AttributeSet& attributes) const {
  return std::any_of(found_.aggregates.begin(), found_.aggregates.end(),
                     [&](const auto& call) { return attributes.Has(call.result); });
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::AddAggregate(
    AggregateCallPlan plan, const Type& type, std::vector<logical::Subquery> subqueries,
    int position) {
  if (!clause_.aggregates) {
    if (std::string_view(clause_.name) == "an aggregate") return NestedAggregate(position);
    return NotAllowed("aggregate functions", clause_.name, position);
  }
  MoveBehind(&found_.below_aggregates, std::move(subqueries));
  const bool may_share = clause_.may_repeat_output || !HasVolatileInput(plan);
  for (const logical::Aggregation::Call& other : found_.aggregates) {
    if (may_share && SameCall(other.plan, plan)) return binding_.Ref(other.result);
  }
  const Attribute result = binding_.Add(plan.aggregate->name, type);
  found_.aggregates.push_back({.result = result, .plan = std::move(plan)});
  return binding_.Ref(result);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindWindow(const syntax::FunctionCall& node,
                                                           const Overloads& overloads,
                                                           int position) {
  if (!clause_.windows) {
    if (std::string_view(clause_.name) == "a window") {
      return SqlError("42P20", "window function calls cannot be nested", position);
    }
    if (std::string_view(clause_.name) == "an aggregate") {
      return SqlError(sqlstate::kGroupingError,
                      "aggregate function calls cannot contain window function calls", position);
    }
    return SqlError("42P20", absl::StrCat("window functions are not allowed in ", clause_.name),
                    position);
  }
  if (node.distinct) return NotSupported("DISTINCT for window functions", position);
  if (node.filter != nullptr && !overloads.are_aggregates())
    return NotSupported("FILTER for non-aggregate window functions", position);
  if (!node.order_by.empty())
    return NotSupported("aggregate ORDER BY for window functions", position);
  ExpressionBinder binder(&binding_, &scope_,
                          {.name = "a window", .aggregates = clause_.aggregates}, &found_);
  const Found::Reach reach = found_.reach;
  if (node.filter != nullptr) found_.reach = Found::Reach::kSometimes;
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> arguments, binder.BindAll(node.arguments));
  found_.reach = reach;
  WindowCallPlan plan;
  if (node.filter != nullptr) {
    ExpressionBinder filter(&binding_, &scope_, {.name = "FILTER"}, &found_);
    ASSIGN_OR_RETURN(plan.filter, filter.BindCondition(*node.filter));
  }
  const bool may_move = node.over->frame.start != syntax::WindowFrame::Bound::kUnbounded &&
                        std::ranges::none_of(arguments, IsVolatile) &&
                        (plan.filter == nullptr || !IsVolatile(plan.filter));
  ASSIGN_OR_RETURN(BoundAggregate bound,
                   BindWindowFunction(node, overloads, std::move(arguments), may_move, position));
  plan.function = bound.call.aggregate;
  plan.arguments = std::move(bound.call.arguments);
  ASSIGN_OR_RETURN(plan.partition_by, binder.BindAll(node.over->partition_by));
  ASSIGN_OR_RETURN(plan.order_by, binder.BindOrder(node.over->order_by));
  for (const ExpressionPtr& key : plan.partition_by)
    RETURN_IF_ERROR(CheckComparable(*key, "equality"));
  RETURN_IF_ERROR(BindFrame(*node.over, &plan));
  const bool may_share =
      clause_.may_repeat_output || (std::ranges::none_of(plan.arguments, IsVolatile) &&
                                    (plan.filter == nullptr || !IsVolatile(plan.filter)));
  for (const logical::Window::Call& other : found_.windows) {
    if (may_share && SameCall(other.plan, plan)) return bound.Finished(binding_.Ref(other.result));
  }
  const Attribute result = binding_.Add(node.name.back(), bound.call.result);
  found_.windows.push_back({.result = result, .plan = std::move(plan)});
  return bound.Finished(binding_.Ref(result));
}

absl::Status ExpressionBinder::BindFrame(const syntax::WindowDefinition& window,
                                         WindowCallPlan* plan) {
  using Frame = syntax::WindowFrame;
  const Frame& frame = plan->frame = window.frame;
  if (frame.unit == Frame::Unit::kGroups && plan->order_by.empty())
    return SqlError("42P20", "GROUPS mode requires an ORDER BY clause");
  ExpressionBinder binder(&binding_, &scope_, {.name = "a window frame"}, &found_);
  for (const auto& [bound, written] : {std::pair(frame.start, window.start_offset.get()),
                                       std::pair(frame.end, window.end_offset.get())}) {
    if (written == nullptr) continue;
    const int position = written->position;
    ASSIGN_OR_RETURN(ExpressionPtr offset, binder.Bind(*written));
    if (scope_.HasAnyOf(DependenciesOf(found_, AttributesOf(*offset)))) {
      return SqlError(sqlstate::kInvalidColumnReference,
                      "a frame offset must not contain variables", position);
    }
    if (VolatilityOf(*offset) == Volatility::kVolatile) {
      // An offset is computed once, as a subquery without outer references is.
      ASSIGN_OR_RETURN(offset, AddSubquery(SubqueryPlan::Kind::kScalar, logical::OneRow(), offset,
                                           offset->type, "offset"));
    }
    if (frame.unit == Frame::Unit::kRange) {
      RETURN_IF_ERROR(AddRangeBound(&binding_.resolver(), offset, bound == Frame::Bound::kPreceding,
                                    position, plan));
    } else {
      ASSIGN_OR_RETURN(
          plan->bounds.emplace_back(),
          binding_.resolver().Cast(offset, kBigintType, CastContext::kAssignment, position));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<BoundAggregate> ExpressionBinder::BindWindowFunction(
    const syntax::FunctionCall& node, const Overloads& overloads,
    std::vector<ExpressionPtr> arguments, bool may_move, int position) {
  if (overloads.are_aggregates()) {
    RETURN_IF_ERROR(CheckStar(node, position));
    return BindAggregateCall(&binding_, node, overloads, std::move(arguments), position, may_move);
  }
  if (overloads.routines.empty()) {
    ASSIGN_OR_RETURN(const ExpressionPtr call,
                     binding_.resolver().MakeCall(overloads, std::move(arguments), position));
    if (overloads.are_windows())
      return BoundAggregate{{As<Call>(call)->function, As<Call>(call)->arguments, call->type}};
  }
  return SqlError(sqlstate::kWrongObjectType,
                  absl::StrCat("OVER specified, but ", overloads.name,
                               " is not a window function nor an aggregate function"),
                  position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindRowFunction(const syntax::FunctionCall& node,
                                                                const Overloads& overloads,
                                                                int position) {
  // A built-in function that waits may also stand where only one value can.
  if (overloads.routines.empty() && overloads.functions[0]->waits() &&
      (!clause_.row_functions || found_.reach == Found::Reach::kSometimes)) {
    ASSIGN_OR_RETURN(const ExpressionPtr call, BindCall(node, overloads, position));
    return OnlyRowOf(call);
  }
  if (!clause_.row_functions) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    absl::StrCat("set-returning functions are not allowed in ", clause_.name),
                    position);
  }
  ASSIGN_OR_RETURN(const ExpressionPtr call, BindCall(node, overloads, position));
  RowFunction function = RowFunctionOf(&binding_, call);
  logical::FunctionScan scan{
      .function = function.function, .arguments = std::move(function.arguments), .columns = {}};
  // Set-returning functions advance in lockstep, so equal calls can share their columns.
  const auto same = [&](const logical::FunctionScan& other) {
    return other.function == scan.function &&
           std::equal(other.arguments.begin(), other.arguments.end(), scan.arguments.begin(),
                      scan.arguments.end(), [](const ExpressionPtr& a, const ExpressionPtr& b) {
                        return Alike(*a, *b) && VolatilityOf(*a) != Volatility::kVolatile;
                      });
  };
  for (const logical::FunctionScan& other : found_.row_functions) {
    if (same(other)) return RowValue(other.columns);
  }
  for (const RowFunction::Column& column : function.columns) {
    scan.columns.push_back(binding_.Add(column.name, column.type));
  }
  found_.row_functions.push_back(std::move(scan));
  return RowValue(found_.row_functions.back().columns);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::WithoutRowFunctions(Bound conditional,
                                                                    const char* name,
                                                                    int position) const {
  if (!conditional.ok() || found_.row_functions.empty()) return conditional;
  const AttributeSet used = DependenciesOf(found_, AttributesOf(**conditional));
  for (const logical::FunctionScan& function : found_.row_functions) {
    const Call* const call = As<Call>(function.arguments[0]);
    if (Waits(*function.arguments[0]) && (call == nullptr || call->function->routine == nullptr))
      continue;
    for (const Attribute column : function.columns) {
      if (!used.Has(column)) continue;
      return SqlError(sqlstate::kFeatureNotSupported,
                      absl::StrCat("set-returning functions are not allowed in ", name), position);
    }
  }
  return conditional;
}

// Returns a function's result as one value. Several columns form a record.
absl::StatusOr<ExpressionPtr> ExpressionBinder::RowValue(const std::vector<Attribute>& columns) {
  if (columns.size() == 1) return binding_.Ref(columns[0]);
  std::vector<ExpressionPtr> fields;
  std::vector<std::string> names;
  for (const Attribute column : columns) {
    fields.push_back(binding_.Ref(column));
    names.emplace_back(binding_.Info(column).name);
  }
  return binding_.resolver().MakeRow(std::move(fields), names, -1);
}

}  // namespace sql
