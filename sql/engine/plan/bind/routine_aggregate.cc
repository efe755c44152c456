#include "sql/engine/plan/bind/routine_aggregate.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/resolver/polymorphism.h"
#include "sql/engine/plan/bind/routine_binder.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

// The record that the executor gets for a user's aggregate. The plan owns it.
struct AccumulatingFunction final : Function {
  Transition transition;
  bool for_window = false;
};

// Whether the transition is `array_append(state, argument)`.
bool IsAppend(const Transition& transition) {
  const Call* const call = As<Call>(transition.next);
  const auto is_column = [call](size_t slot) {
    const auto* const column = As<ColumnRef>(call->arguments[slot]);
    return column != nullptr && column->slot == slot;
  };
  return call != nullptr && call->function->routine == nullptr &&
         call->function->name == "array_append" && is_column(0) && is_column(1);
}

class TransitionAccumulator final : public Accumulator {
 public:
  explicit TransitionAccumulator(const Function& self)
      : transition_(static_cast<const AccumulatingFunction&>(self).transition),
        state_(&transition_) {}

  absl::Status Add(absl::Span<const Datum> arguments) override {
    if (Datum& list = state_.value(); appends_ && !list.is_null() && list.array().shape.empty()) {
      // The function would copy the array for each row.
      RETURN_IF_ERROR(CheckValueBytes(list.bytes() + arguments[0].bytes()));
      list.SetElement(list.array().elements.size(), arguments[0]);
      return absl::OkStatus();
    }
    const Row* const row = state_.Take(arguments);
    if (row == nullptr) return absl::OkStatus();
    ASSIGN_OR_RETURN(Datum next, Evaluate(*transition_.next, {.row = row}));
    state_.Set(std::move(next));
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override { return state_.value(); }
  size_t bytes() const override { return sizeof(*this) + state_.value().bytes(); }

 private:
  const Transition& transition_;
  const bool appends_ = IsAppend(transition_);
  TransitionState state_;
};

// Its result lists the arguments of all rows. A row without arguments is one null.
class ArgumentCollector final : public Accumulator {
 public:
  explicit ArgumentCollector(const Function& /*self*/) {}

  absl::Status Add(absl::Span<const Datum> arguments) override {
    const Datum nothing;
    for (const Datum& value : arguments.empty() ? absl::MakeConstSpan(&nothing, 1) : arguments) {
      values_.elements.push_back(value);
      bytes_ += value.bytes();
    }
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override { return Datum(values_); }
  size_t bytes() const override { return bytes_; }

 private:
  Array values_;
  size_t bytes_ = sizeof(*this);
};

template <typename T>
std::unique_ptr<Accumulator> StartAccumulating(const Function& self) {
  return std::make_unique<T>(self);
}

// The body of an aggregate whose transition the window runs. Only its address is used.
std::unique_ptr<Accumulator> LeaveToWindow(const Function& /*self*/) { return nullptr; }

// Equal calls get the same record, so the binder can tell that they are equal.
absl::StatusOr<const AccumulatingFunction*> AccumulatingFunctionOf(Binding* binding,
                                                                   const Function& aggregate,
                                                                   bool for_window, bool moves) {
  for (const std::shared_ptr<const Function>& known : binding->own_functions()) {
    if (known->routine != aggregate.routine || known->arguments != aggregate.arguments) continue;
    const auto* const function = static_cast<const AccumulatingFunction*>(known.get());
    if (function->for_window == for_window && (function->transition.inverse != nullptr) == moves)
      return function;
  }
  auto function =
      std::make_shared<AccumulatingFunction>(AccumulatingFunction{aggregate, {}, for_window});
  ASSIGN_OR_RETURN(function->transition, BindTransition(binding, aggregate, moves));
  const Expression& next = *function->transition.next;
  const bool needs_session = Waits(next) || VolatilityOf(next) != Volatility::kImmutable;
  const bool collects = needs_session && !for_window;
  function->body =
      collects ? &StartAccumulating<ArgumentCollector> : &StartAccumulating<TransitionAccumulator>;
  if (moves || (needs_session && for_window)) function->body = &LeaveToWindow;
  function->result = collects ? Type{TypeId::kRecord, /*array=*/true} : next.type;
  function->traits = kCollects;
  function->since = runtime::Level::k2;
  binding->own_functions().push_back(function);
  return function.get();
}

absl::StatusOr<BoundAggregate> BindRoutineAggregate(Binding* binding, const Call& call,
                                                    bool for_window, bool moves) {
  const Function& aggregate = *call.function;
  RETURN_IF_ERROR(Rights(binding->catalog()).Require(*aggregate.routine, privilege::kExecute));
  binding->access().needs.push_back({aggregate.routine->id, privilege::kExecute});
  binding->access().for_one_user |= binding->catalog().enforces_rights();
  binding->inlined_routines().insert(aggregate.routine->id);
  ASSIGN_OR_RETURN(const AccumulatingFunction* const function,
                   AccumulatingFunctionOf(binding, aggregate, for_window, moves));
  BoundAggregate bound{{function, call.arguments, function->result}};
  const Type& state = function->transition.next->type;
  bound.finish = MakeColumnRef(function->result, 0, aggregate.name);
  if (std::get<AggregateBody>(function->body) == &StartAccumulating<ArgumentCollector>)
    bound.finish = MakeExpression(state, Call{&aggregate, {bound.finish}});
  const Routine::Aggregate& definition =
      moves ? aggregate.routine->moving : aggregate.routine->aggregate;
  if (!definition.final.empty()) {
    std::vector<Type> types = {state};
    if (definition.final_extra) std::ranges::copy(aggregate.arguments, std::back_inserter(types));
    bool strict = false;
    ASSIGN_OR_RETURN(const ExpressionPtr last,
                     BindSupportCall(binding, definition.final, types, &strict));
    bound.finish = Rewrite(last, [&bound](const ExpressionPtr& part) -> ExpressionPtr {
      const auto* const column = As<ColumnRef>(part);
      if (column == nullptr) return nullptr;
      return column->slot == 0 ? Relabelled(bound.finish, part->type)
                               : MakeConstant(part->type, Datum());
    });
  }
  ASSIGN_OR_RETURN(bound.finish,
                   binding->Use(binding->resolver().Cast(bound.finish, aggregate.result,
                                                         CastContext::kAssignment, -1)));
  return bound;
}

}  // namespace

ExpressionPtr BoundAggregate::Finished(const ExpressionPtr& accumulated) const {
  if (finish == nullptr) return accumulated;
  return Rewrite(finish, [&accumulated](const ExpressionPtr& part) -> ExpressionPtr {
    return As<ColumnRef>(part) != nullptr ? Relabelled(accumulated, part->type) : nullptr;
  });
}

absl::StatusOr<BoundAggregate> BindAggregateCall(Binding* binding, const syntax::FunctionCall& node,
                                                 const Overloads& overloads,
                                                 std::vector<ExpressionPtr> arguments, int position,
                                                 bool may_move) {
  if (!node.argument_names.empty() && node.over == nullptr)
    return SqlError(sqlstate::kFeatureNotSupported, "aggregates cannot use named arguments",
                    position);
  if (!overloads.routines.empty()) {
    ASSIGN_OR_RETURN(
        const std::optional<RoutineMatch> match,
        MatchCall(binding, node, overloads, ShapeOfCall(binding, node, arguments, position)));
    if (match) {
      ASSIGN_OR_RETURN(const ExpressionPtr call,
                       CallOfRoutine(binding, *match, std::move(arguments), position));
      return BindRoutineAggregate(binding, *As<Call>(call), node.over != nullptr,
                                  may_move && !match->routine->moving.inverse.empty());
    }
  }
  if (!node.argument_names.empty())
    return NotSupported("an argument by name in this function", position);
  ASSIGN_OR_RETURN(
      Resolver::AggregateCall call,
      binding->resolver().MakeAggregate(overloads, std::move(arguments), position, node.distinct));
  if (call.aggregate->Has(kOrderedSet)) {
    return SqlError(sqlstate::kWrongObjectType,
                    "WITHIN GROUP is required for ordered-set aggregate " + overloads.name,
                    position);
  }
  return BoundAggregate{std::move(call)};
}

absl::StatusOr<ExpressionPtr> BindSupportCall(Binding* binding, const Routine::Support& support,
                                              const std::vector<Type>& types, bool* strict) {
  std::vector<ExpressionPtr> columns;
  columns.reserve(types.size());
  for (const Type& type : types) columns.push_back(MakeColumnRef(type, columns.size(), "state"));
  Overloads overloads = binding->resolver().BuiltIn(support.built_in);
  if (const Routine* const routine = binding->catalog().FindRoutine(support.routine))
    overloads = {routine->schema + "." + routine->name, {}, {routine}};
  ASSIGN_OR_RETURN(
      const std::optional<RoutineMatch> match,
      ChooseRoutine(binding->catalog(), overloads, {.types = types, .variadic = true}));
  ASSIGN_OR_RETURN(const ExpressionPtr call,
                   match ? CallOfRoutine(binding, *match, std::move(columns), -1)
                         : binding->resolver().MakeCall(overloads, std::move(columns), -1));
  *strict = As<Call>(call) == nullptr || As<Call>(call)->function->strict;
  return binding->Use(match ? Inlined(binding, call) : call);
}

absl::StatusOr<Transition> BindTransition(Binding* binding, const Function& aggregate, bool moves) {
  const Routine::Aggregate& definition =
      moves ? aggregate.routine->moving : aggregate.routine->aggregate;
  const std::vector<uint32_t> declared = aggregate.routine->InputTypes();
  PolymorphicTypes polymorphic;
  for (size_t i = 0; i < declared.size(); ++i) {
    if (IsPolymorphic(declared[i])) polymorphic.Add(declared[i], aggregate.arguments[i]);
  }
  ASSIGN_OR_RETURN(const Type state, polymorphic.Actual(binding->catalog(), definition.state_type));
  std::vector<Type> types = aggregate.arguments;
  types.insert(types.begin(), state);
  Transition transition;
  ASSIGN_OR_RETURN(const ExpressionPtr next,
                   BindSupportCall(binding, definition.transition, types, &transition.strict));
  ASSIGN_OR_RETURN(transition.next,
                   binding->resolver().Cast(next, state, CastContext::kAssignment, -1));
  if (moves) {
    bool strict = false;
    ASSIGN_OR_RETURN(const ExpressionPtr inverse,
                     BindSupportCall(binding, definition.inverse, types, &strict));
    if (strict != transition.strict) {
      return SqlError(
          sqlstate::kInvalidFunctionDefinition,
          "only one of MSFUNC and MINVFUNC of aggregate " + aggregate.name + " is strict");
    }
    ASSIGN_OR_RETURN(transition.inverse,
                     binding->resolver().Cast(inverse, state, CastContext::kAssignment, -1));
  }
  if (definition.initial_state) {
    ASSIGN_OR_RETURN(transition.initial, FromText(state, *definition.initial_state, {}));
  }
  return transition;
}

const Transition* TransitionForWindow(const Function& aggregate) {
  if (std::get<AggregateBody>(aggregate.body) != &LeaveToWindow) return nullptr;
  return &static_cast<const AccumulatingFunction&>(aggregate).transition;
}

const Row* TransitionState::Take(absl::Span<const Datum> arguments) {
  if (strict_) {
    if (std::ranges::any_of(arguments, &Datum::is_null)) return nullptr;
    if (std::exchange(empty_, false) && !arguments.empty()) {
      Set(arguments[0]);
      return nullptr;
    }
    if (value().is_null()) return nullptr;
  }
  row_.insert(row_.end(), arguments.begin(), arguments.end());
  return &row_;
}

}  // namespace sql
