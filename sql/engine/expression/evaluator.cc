#include "sql/engine/expression/evaluator.h"

#include <algorithm>
#include <array>
#include <memory>
#include <variant>

#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/time/calendar.h"

namespace sql {

using runtime::Task;

namespace {

// The results of conditions point to these, so that they cost no assignment of a Datum.
const Datum kNullResult;
const Datum kFalseResult(false);
const Datum kTrueResult(true);

const Datum* ResultOf(bool value) { return value ? &kTrueResult : &kFalseResult; }

[[gnu::cold]] const Datum& MissingValue() {
  BrokenInvariant("an expression refers to a column or parameter that is missing");
  return kNullResult;
}

const Datum& ValueAt(const Row* values, size_t index) {
  return values != nullptr && index < values->size() ? (*values)[index] : MissingValue();
}

// Returns the value of the most frequent expressions, which need no program, and else null.
const Datum* ValueWithoutSteps(const Expression& expression, const Evaluation& in) {
  const auto at = [](const Row* values, size_t index) {
    return values != nullptr && index < values->size() ? &(*values)[index] : nullptr;
  };
  const Expression::Node& node = expression.node;
  if (const auto* column = std::get_if<ColumnRef>(&node)) return at(in.row, column->slot);
  if (const auto* constant = std::get_if<Constant>(&node)) return &constant->value;
  if (const auto* parameter = std::get_if<ParameterRef>(&node))
    return at(in.parameters, parameter->index);
  return nullptr;
}

// Neither value is null. All types that are held as integers sort as those do.
[[gnu::always_inline]] inline bool ComparisonHolds(const Function& function, const Datum& left,
                                                   const Datum& right) {
  const bool integers = left.kind() == Datum::Kind::kInteger && right.kind() == left.kind();
  const int order = integers
                        ? (left.integer() > right.integer()) - (left.integer() < right.integer())
                        : Compare(function.arguments[0], left, right);
  return Satisfies(function.comparison, order);
}

// Whether a function of this value may take more than a millisecond.
bool IsLarge(const Datum& value) {
  constexpr size_t kTextBytes = 256 << 10, kNumberBytes = 4 << 10;
  if (value.kind() == Datum::Kind::kText) return value.text().size() > kTextBytes;
  return value.kind() == Datum::Kind::kDecimal && value.bytes() > kNumberBytes;
}

absl::Status CannotWait() { return InternalError("an expression waits in a step that cannot"); }

}  // namespace

Evaluator::Evaluator(const Expression& expression, const Evaluation& in, Use use)
    : in_(in),
      use_(use),
      result_(ValueWithoutSteps(expression, in)),
      program_(result_ == nullptr ? &ProgramOf(expression) : nullptr),
      registers_(program_ == nullptr ? 0 : program_->registers),
      own_(program_ == nullptr ? 0 : program_->computed) {}

bool Evaluator::Run() {
  if (runtime::Interrupted()) [[unlikely]] {
    error_ = runtime::InterruptReason();
  } else if (result_ == nullptr) {
    absl::Status guarded = Guarded([this] { RunSteps(); });
    if (!guarded.ok()) error_ = std::move(guarded);
  }
  return result_ != nullptr || !error_.ok();
}

Task<> Evaluator::Finish() {
  do {
    const Step& step = program_->steps[next_ - 1];
    Row arguments = std::exchange(extra().waiting_arguments, {});
    const bool keeps = step.cache_key != 0 && in_.subqueries != nullptr &&
                       in_.subqueries->KeepsCallsOf(*step.function, use_ == Use::kFilter);
    Row kept = keeps ? arguments : Row();
    auto wait = step.op == Program::Op::kSubquery
                    ? in_.subqueries->Run(&std::get<SubqueryExpression>(step.expression->node),
                                          std::move(arguments))
                    : in_.session->Call(step.function, std::move(arguments));
    absl::StatusOr<Datum> result = co_await std::move(wait);
    if (!result.ok()) {
      error_ = std::move(result).status();
      co_return;
    }
    if (keeps) in_.subqueries->KeepCall(step.cache_key, std::move(kept), *result);
    own_[step.target] = *std::move(result);
    if (!Keep(step)) co_return;
  } while (!Run());
}

absl::StatusOr<Datum> Evaluator::TakeValue() {
  if (!error_.ok()) return std::move(error_);
  if (IsOwn(0, result_)) return std::move(own_[0]);
  return *result_;
}

absl::StatusOr<bool> Evaluator::TakeIsTrue() {
  if (!error_.ok()) return std::move(error_);
  if (result_->is_null()) return false;
  if (result_->kind() == Datum::Kind::kBoolean) return result_->boolean();
  return InternalError("a condition is not a boolean");
}

// --- Registers ---

[[gnu::always_inline]] inline const Datum& Evaluator::Get(const Program::Operand& operand) const {
  using Source = Program::Operand::Source;
  if (operand.source == Source::kColumn) return ValueAt(in_.row, operand.index);
  if (operand.source == Source::kConstant) return *operand.constant;
  if (operand.source == Source::kRegister) return *registers_[operand.index];
  return ValueAt(operand.source == Source::kParameter ? in_.parameters : in_.variables,
                 operand.index);
}

inline void Evaluator::Point(uint32_t target, const Datum* value) {
  registers_[target] = value;
  if (extra_ != nullptr) [[unlikely]]
    Release(IsOwn(target, value) ? target + 1 : target);
}

inline bool Evaluator::Keep(const Step& step) {
  const Datum& value = own_[step.target];
  registers_[step.target] = &value;
  return (value.kind() < Datum::Kind::kText && extra_ == nullptr) || CountLarge(step);
}

bool Evaluator::CountLarge(const Step& step) {
  constexpr size_t kLargeBytes = 4096;
  ValueBudget budget;
  if (extra_ != nullptr) {
    Release(step.target + 1);
    auto& large = extra_->large;
    if (!large.empty() && large.back().first == step.target) large.pop_back();
    if (!large.empty()) budget = large.back().second;
  }
  const size_t before = budget.bytes();
  if (!budget.Add(own_[step.target])) return Fail(step, ValueBudget::Exceeded());
  if (budget.bytes() - before < kLargeBytes) return true;
  extra().large.emplace_back(step.target, budget);
  // A large value took long to compute, and one expression may compute many.
  return !runtime::Interrupted() || Fail(step, runtime::InterruptReason());
}

void Evaluator::Release(uint32_t first) {
  for (auto& large = extra_->large; !large.empty() && large.back().first >= first; large.pop_back())
    own_[large.back().first] = Datum();
}

Evaluator::Extra& Evaluator::extra() {
  if (extra_ == nullptr) extra_ = std::make_unique<Extra>();
  return *extra_;
}

[[gnu::cold]] bool Evaluator::Fail(const Step& step, absl::Status error) {
  error_ = At(step.position, std::move(error));
  return false;
}

// --- Steps ---

[[gnu::always_inline]] inline const Datum* Evaluator::Compare(const Function& function,
                                                              const Datum& left,
                                                              const Datum& right) {
  if (left.is_null() || right.is_null()) return &kNullResult;
  if (function.comparison == Comparison::kNone) return CallOperator(function, left, right);
  return ResultOf(ComparisonHolds(function, left, right));
}

[[gnu::always_inline]] inline const Datum* Evaluator::Test(const Step& step) {
  const Datum& a = Get(step.a);
  if (step.function != nullptr) return Compare(*step.function, a, Get(step.b));
  return a.is_null() ? &kNullResult : ResultOf(a.boolean());
}

const Datum* Evaluator::CallOperator(const Function& function, const Datum& left,
                                     const Datum& right) {
  const std::array<const Datum*, 2> values = {&left, &right};
  Datum result;
  error_ = function.plain()(function, Arguments(values), in_, &result);
  if (!error_.ok()) return nullptr;
  return result.is_null() ? &kNullResult : ResultOf(result.boolean());
}

[[gnu::always_inline]] inline bool Evaluator::RunStep(const Step& step, size_t* next) {
  using Op = Program::Op;
  const auto set = [&](const Datum* result) {
    if (result != nullptr) Point(step.target, result);
    return result != nullptr;
  };
  const auto jump_if = [&](bool condition) {
    if (condition) *next = step.jump;
    return true;
  };
  switch (step.op) {
    case Op::kMove:
      return Move(step);
    case Op::kCall:
      return Call(step);
    case Op::kComparedDate:
      return CastComparedDate(step);
    case Op::kWaitingCall:
    case Op::kSubquery:
      next_ = *next;
      return BeginWait(step);
    case Op::kArray:
      return MakeArray(step);
    case Op::kCompare:
      return set(Test(step));
    case Op::kSearch:
      return Search(step);
    case Op::kNot:
      return set(Get(step.a).is_null() ? &kNullResult : ResultOf(!Get(step.a).boolean()));
    case Op::kIsNull:
      return set(ResultOf(Get(step.a).is_null()));
    case Op::kAnd:
    case Op::kOr: {
      const Datum* const term = Test(step);
      const Datum* const neutral = ResultOf(step.op == Op::kAnd);
      if (term == neutral) return !step.begins || set(term);
      const bool filters = step.op == Op::kAnd && step.outermost && use_ == Use::kFilter;
      return set(term) && jump_if(term != &kNullResult || filters);
    }
    case Op::kJump:
      return jump_if(true);
    case Op::kJumpUnlessTrue:
      return jump_if(Test(step) != &kTrueResult);
    case Op::kJumpIfNull:
      return jump_if(Get(step.a).is_null());
    case Op::kJumpUnlessNull:
      return jump_if(!Get(step.a).is_null());
    case Op::kRecall:
      return jump_if(in_.arrays != nullptr && set(in_.arrays->Recall(step.cache_key)));
    case Op::kRemember:
      if (in_.arrays != nullptr)
        error_ = in_.arrays->Remember(step.cache_key, *registers_[step.target]);
      return error_.ok();
    case Op::kBeginElements:
      extra().loops.emplace_back();
      return true;
    case Op::kNextElement:
      return NextElement(step, next);
    case Op::kAddElement:
      return AddElement(step) && jump_if(true);
  }
  return false;
}

[[gnu::noinline]] void Evaluator::RunSteps() {
  const Step* const steps = program_->steps.data();
  const size_t end = program_->steps.size();
  for (size_t next = next_; next < end;) {
    const Step& step = steps[next++];
    if (!RunStep(step, &next)) return;
  }
  result_ = &Get(program_->result);
}

bool Evaluator::Move(const Step& step) {
  const Datum* const value = &Get(step.a);
  // The registers above the target are free after this step.
  if (step.a.source == Program::Operand::Source::kRegister && step.a.index > step.target &&
      IsOwn(step.a.index, value)) {
    own_[step.target] = std::move(own_[step.a.index]);
    return Keep(step);
  }
  Point(step.target, value);
  return true;
}

bool Evaluator::Call(const Step& step) {
  constexpr uint32_t kCallsPerCheck = 32;
  if (++calls_ % kCallsPerCheck == 0 && runtime::Interrupted())
    return Fail(step, runtime::InterruptReason());
  absl::FixedArray<const Datum*, 8> arguments(step.count);
  const Function& function = *step.function;
  bool large = false;
  for (size_t i = 0; i < step.count; ++i) {
    const Datum& argument = Argument(step, i);
    if (function.strict && argument.is_null()) {
      Point(step.target, &kNullResult);
      return true;
    }
    large |= IsLarge(argument);
    arguments[i] = &argument;
  }
  // Not every function checks for interrupts, so other sessions must not wait for a long call.
  std::optional<runtime::SelfContained> alone;
  if (large && function.volatility == Volatility::kImmutable) alone.emplace().LeaveLoop();
  absl::Status status = function.plain()(function, Arguments(arguments, &step.expression->type),
                                         in_, &own_[step.target]);
  return status.ok() ? Keep(step) : Fail(step, std::move(status));
}

// A date beyond the range of timestamps cannot be cast to one, but can be compared with one. It
// sorts between the finite timestamps and infinity.
bool Evaluator::CastComparedDate(const Step& step) {
  if (Call(step)) return true;
  if (!HasState(error_, "22008")) return false;
  error_ = absl::OkStatus();
  const int64_t days = Argument(step, 0).integer();
  own_[step.target] =
      Datum(days + (days > 0 ? kInfiniteFuture - INT32_MAX : kInfinitePast + INT32_MAX));
  return Keep(step);
}

bool Evaluator::BeginWait(const Step& step) {
  const auto* const subquery = std::get_if<SubqueryExpression>(&step.expression->node);
  if (subquery != nullptr ? in_.subqueries == nullptr : in_.session == nullptr)
    return Fail(step, CannotWait());
  Row arguments;
  arguments.reserve(step.count);
  for (size_t i = 0; i < step.count; ++i) arguments.push_back(Argument(step, i));
  const Datum* known = nullptr;
  if (subquery != nullptr) {
    known = in_.subqueries->Find(*subquery, arguments);
  } else if (step.function->strict && std::ranges::any_of(arguments, &Datum::is_null)) {
    known = &kNullResult;
  } else if (step.cache_key != 0 && in_.subqueries != nullptr) {
    known = in_.subqueries->FindCall(step.cache_key, arguments);
  }
  if (known == nullptr) {
    extra().waiting_arguments = std::move(arguments);
    return false;
  }
  // A run with other arguments may replace a result that has arguments.
  if (step.count == 0) {
    Point(step.target, known);
    return true;
  }
  own_[step.target] = *known;
  return Keep(step);
}

bool Evaluator::MakeArray(const Step& step) {
  Array array;
  array.elements.reserve(step.count);
  ValueBudget budget;
  for (size_t i = 0; i < step.count; ++i) {
    const Datum& element = Argument(step, i);
    if (!budget.Add(element)) return Fail(step, ValueBudget::Exceeded());
    const Program::Operand& from = program_->arguments[step.first + i];
    if (from.source == Program::Operand::Source::kRegister && from.index >= step.target &&
        IsOwn(from.index, &element)) {
      array.elements.push_back(std::move(own_[from.index]));
    } else {
      array.elements.push_back(element);
    }
  }
  own_[step.target] = Datum(std::move(array));
  return Keep(step);
}

bool Evaluator::Search(const Step& step) {
  const Datum& operand = Get(step.a);
  const Datum& array = Get(step.b);
  const SortedElements* sorted = step.sorted;
  if (step.cache_key != 0 && in_.arrays != nullptr)
    sorted = in_.arrays->Search(step.cache_key, step.function->arguments[0], array);
  const Datum* const decisive = ResultOf(!step.all);
  const Datum* result = ResultOf(step.all);
  if (array.is_null() || (operand.is_null() && !array.array().elements.empty())) {
    result = &kNullResult;
  } else if (sorted != nullptr) {
    result = sorted->Contains(operand) ? decisive : sorted->has_null() ? &kNullResult : result;
  } else {
    constexpr uint32_t kElementsPerCheck = 1024;
    for (const Datum& element : array.array().elements) {
      if (++calls_ % kElementsPerCheck == 0 && runtime::Interrupted())
        return Fail(step, runtime::InterruptReason());
      const Datum* const compared = Compare(*step.function, operand, element);
      if (compared == nullptr) return false;
      if (compared == decisive || compared == &kNullResult) result = compared;
      if (compared == decisive) break;
    }
  }
  Point(step.target, result);
  return true;
}

bool Evaluator::NextElement(const Step& step, size_t* next) {
  Loop& loop = extra_->loops.back();
  const Array& array = registers_[step.target]->array();
  if (loop.next < array.elements.size()) {
    Point(step.target + 1, &array.elements[loop.next++]);
    return true;
  }
  own_[step.target] = Datum(Array{loop.results.Finish().elements, array.shape});
  extra_->loops.pop_back();
  *next = step.jump;
  return Keep(step);
}

bool Evaluator::AddElement(const Step& step) {
  absl::Status added = extra_->loops.back().results.Add(Get(step.a));
  return added.ok() || Fail(step, std::move(added));
}

// --- Lists of expressions ---

bool RowEvaluator::Run() {
  values_.reserve(expressions_.size());
  while (values_.size() < expressions_.size() && error_.ok()) {
    if (!current_ && !current_.emplace(*expressions_[values_.size()], in_).Run()) return false;
    absl::StatusOr<Datum> value = current_->TakeValue();
    current_.reset();
    if (!value.ok()) {
      error_ = std::move(value).status();
    } else if (!budget_.Add(values_.emplace_back(*std::move(value)))) {
      error_ = ValueBudget::Exceeded();
    }
  }
  return true;
}

Task<> RowEvaluator::Finish() {
  do {
    co_await current_->Finish();
  } while (!Run());
}

absl::StatusOr<Row> RowEvaluator::TakeRow() {
  if (!error_.ok()) return std::move(error_);
  return std::move(values_);
}

// --- Expressions that never wait ---

[[gnu::flatten]] absl::StatusOr<Datum> Evaluate(const Expression& expression,
                                                const Evaluation& in) {
  if (const Datum* const value = ValueWithoutSteps(expression, in)) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    return *value;
  }
  Evaluator evaluator(expression, in);
  if (!evaluator.Run()) return CannotWait();
  return evaluator.TakeValue();
}

[[gnu::flatten]] absl::StatusOr<bool> Holds(const Expression& condition, const Evaluation& in) {
  // The most frequent filter of a scan compares a column with a value, and needs no registers.
  const auto* const call = std::get_if<Call>(&condition.node);
  if (call != nullptr && call->function->comparison != Comparison::kNone) {
    const Datum* const left = ValueWithoutSteps(*call->arguments[0], in);
    const Datum* const right = ValueWithoutSteps(*call->arguments[1], in);
    if (left != nullptr && right != nullptr) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      return Guarded([&]() -> absl::StatusOr<bool> {
        return !left->is_null() && !right->is_null() &&
               ComparisonHolds(*call->function, *left, *right);
      });
    }
  }
  Evaluator evaluator(condition, in, Evaluator::Use::kFilter);
  if (!evaluator.Run()) return CannotWait();
  return evaluator.TakeIsTrue();
}

absl::StatusOr<Datum> SessionFacts::KeyOfCurrentRow(const Table&, size_t) const {
  return NotSupported("WHERE CURRENT OF in this place");
}

absl::StatusOr<Datum> SessionFacts::DrawFraction() const {
  return Datum(this->random().Fraction());
}

absl::StatusOr<RowAddresses*> SessionFacts::UseRowAddresses() const {
  return NotSupported("ctid in this place");
}

absl::Status SessionFacts::SetConfig(const std::string&, const std::optional<std::string>&,
                                     bool) const {
  return NotSupported("set_config() outside of a client's session");
}

runtime::Task<absl::StatusOr<Datum>> SessionFacts::Call(const Function* function, Row) const {
  co_return NotSupported(function->name + "() in this place");
}

runtime::Task<absl::StatusOr<Datum>> SessionFacts::Fire(const TriggerCall*) const {
  co_return NotSupported("a trigger in this place");
}

runtime::Task<absl::StatusOr<std::vector<Row>>> SessionFacts::ReadView(const ViewRequest*) const {
  co_return NotSupported("a system view in this place");
}

}  // namespace sql
