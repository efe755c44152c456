#include "sql/engine/expression/program.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/container/inlined_vector.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

// Whether the value is the same at each evaluation within one statement.
bool IsFixedForRun(const ExpressionPtr& expression) {
  return !AnyPart(*expression, [](const Expression& part) {
    if (const auto* call = std::get_if<Call>(&part.node))
      return call->function->volatility == Volatility::kVolatile;
    return std::holds_alternative<ColumnRef>(part.node) ||
           std::holds_alternative<VariableRef>(part.node) ||
           std::holds_alternative<OperandRef>(part.node);
  });
}

bool HasColumn(const ExpressionPtr& expression) {
  return AnyPart(*expression, [](const Expression& part) {
    return std::holds_alternative<ColumnRef>(part.node);
  });
}

// The other steps only point their register at a value. kMove moves one to a lower register.
bool WritesOwnValue(const Program::Step& step) {
  return step.expression != nullptr || step.op == Program::Op::kNextElement;
}

class ProgramCompiler {
 public:
  ProgramCompiler(const Expression* root, Program* program) : root_(root), program_(*program) {}

  // Adds the steps that compute `expression`, which may use the registers from `target` on. Returns
  // the place of its value: `target`, or a place that has the value already.
  Program::Operand Emit(const Expression& expression, uint32_t target) {
    return std::visit([&](const auto& node) { return this->EmitNode(node, expression, target); },
                      expression.node);
  }

 private:
  using Op = Program::Op;
  using Operand = Program::Operand;
  using Source = Operand::Source;
  using Jumps = absl::InlinedVector<size_t, 4>;  // The positions of steps that jump to one place.

  static Operand Register(uint32_t index) { return {.index = index}; }
  static Operand Place(Source source, size_t index) {
    return {.source = source, .index = static_cast<uint32_t>(index)};
  }
  static Operand Value(const Datum& value) {
    return {.source = Source::kConstant, .constant = &value};
  }
  static Operand Boolean(bool value) {
    static const Datum kFalse(false), kTrue(true);
    return Value(value ? kTrue : kFalse);
  }
  static Operand Null() {
    static const Datum kNull;
    return Value(kNull);
  }
  static bool IsIn(const Operand& operand, uint32_t target) {
    return operand.source == Source::kRegister && operand.index == target;
  }
  // The first free register after `operand` was computed with `target`.
  static uint32_t After(const Operand& operand, uint32_t target) {
    return IsIn(operand, target) ? target + 1 : target;
  }

  Program::Step& Add(Op op, uint32_t target, const Operand& a = {}, const Operand& b = {}) {
    program_.registers = std::max(program_.registers, target + 1);
    return program_.steps.emplace_back(
        Program::Step{.op = op, .target = target, .a = a, .b = b, .position = position_});
  }
  size_t AddJump(Op op, uint32_t target, const Operand& a = {}) {
    Add(op, target, a);
    return program_.steps.size() - 1;
  }
  // Makes the jumps lead to the step that is added next.
  void Land(const Jumps& jumps) {
    for (const size_t jump : jumps)
      program_.steps[jump].jump = static_cast<uint32_t>(program_.steps.size());
  }
  Operand Move(const Operand& value, uint32_t target) {
    if (!IsIn(value, target)) Add(Op::kMove, target, value);
    return Register(target);
  }
  Operand EmitInto(const Expression& expression, uint32_t target) {
    return Move(Emit(expression, target), target);
  }

  // Computes `parts` from left to right, and adds a step that has them as its arguments.
  Program::Step& AddWithArguments(Op op, const std::vector<ExpressionPtr>& parts,
                                  const Expression& expression, uint32_t target) {
    absl::InlinedVector<Operand, 3> arguments;
    uint32_t free = target;
    for (const ExpressionPtr& part : parts)
      free = After(arguments.emplace_back(Emit(*part, free)), free);
    Program::Step& step = Add(op, target);
    step.expression = &expression;
    step.first = static_cast<uint32_t>(program_.arguments.size());
    step.count = static_cast<uint32_t>(arguments.size());
    program_.arguments.insert(program_.arguments.end(), arguments.begin(), arguments.end());
    return step;
  }

  // --- Values that need no step ---

  static Operand EmitNode(const Constant& node, const Expression&, uint32_t) {
    return Value(node.value);
  }
  static Operand EmitNode(const ColumnRef& node, const Expression&, uint32_t) {
    return Place(Source::kColumn, node.slot);
  }
  static Operand EmitNode(const ParameterRef& node, const Expression&, uint32_t) {
    return Place(Source::kParameter, node.index);
  }
  static Operand EmitNode(const VariableRef& node, const Expression&, uint32_t) {
    return Place(Source::kVariable, node.index);
  }
  Operand EmitNode(const OperandRef& node, const Expression&, uint32_t) const {
    for (size_t i = shared_.size(); i-- > 0;) {
      if (shared_[i].first == node.id) return shared_[i].second;
    }
    BrokenInvariant("a shared operand is used outside of its expression");
    return Null();
  }

  // --- Calls ---

  Operand EmitNode(const Call& node, const Expression& expression, uint32_t target) {
    const Function& function = *node.function;
    const int outer = position_;
    if (expression.position >= 0) position_ = expression.position;
    if (function.comparison != Comparison::kNone) {
      const Operand left = EmitCompared(*node.arguments[0], target);
      const Operand right = EmitCompared(*node.arguments[1], After(left, target));
      Add(Op::kCompare, target, left, right).function = &function;
    } else {
      const Op op = function.waits() ? Op::kWaitingCall : Op::kCall;
      Program::Step& step = AddWithArguments(op, node.arguments, expression, target);
      step.function = &function;
      if (function.routine != nullptr && std::ranges::none_of(node.arguments, HasColumn) &&
          VolatilityOf(expression) != Volatility::kVolatile)
        step.cache_key = NewExpressionId();
    }
    position_ = outer;
    return Register(target);
  }
  Operand EmitCompared(const Expression& side, uint32_t target) {
    const Operand value = Emit(side, target);
    const auto* const call = std::get_if<Call>(&side.node);
    if (call != nullptr && call->function->is_cast &&
        call->arguments[0]->type == Type{TypeId::kDate})
      program_.steps.back().op = Op::kComparedDate;
    return value;
  }
  Operand EmitNode(const SubqueryExpression& node, const Expression& expression, uint32_t target) {
    AddWithArguments(Op::kSubquery, node.arguments, expression, target);
    return Register(target);
  }
  Operand EmitNode(const ArrayExpression& node, const Expression& expression, uint32_t target) {
    AddWithArguments(Op::kArray, node.elements, expression, target);
    return Register(target);
  }

  // --- Conditions ---

  Operand EmitNode(const AndExpression& node, const Expression& expression, uint32_t target) {
    return EmitTerms(Op::kAnd, node.terms, expression, target);
  }
  Operand EmitNode(const OrExpression& node, const Expression& expression, uint32_t target) {
    return EmitTerms(Op::kOr, node.terms, expression, target);
  }
  // Adds a step that tests `condition`, which may use the registers from `free` on. The step
  // makes a comparison itself.
  size_t AddTest(Op op, uint32_t target, const Expression& condition, uint32_t free) {
    const Operand value = Emit(condition, free);
    const auto* const call = std::get_if<Call>(&condition.node);
    if (call == nullptr || call->function->comparison == Comparison::kNone)
      return AddJump(op, target, value);
    program_.steps.back().op = op;
    program_.steps.back().target = target;
    return program_.steps.size() - 1;
  }
  Operand EmitTerms(Op op, const std::vector<ExpressionPtr>& terms, const Expression& expression,
                    uint32_t target) {
    if (terms.empty()) return Boolean(op == Op::kAnd);
    Jumps decided;
    for (const ExpressionPtr& term : terms) {
      const bool begins = decided.empty();
      decided.push_back(AddTest(op, target, *term, begins ? target : target + 1));
      program_.steps.back().begins = begins;
      program_.steps.back().outermost = &expression == root_;
    }
    Land(decided);
    return Register(target);
  }
  Operand EmitNode(const NotExpression& node, const Expression&, uint32_t target) {
    Add(Op::kNot, target, Emit(*node.term, target));
    return Register(target);
  }
  Operand EmitNode(const IsNullExpression& node, const Expression&, uint32_t target) {
    Add(Op::kIsNull, target, Emit(*node.operand, target));
    return Register(target);
  }

  // As in PostgreSQL, a list that does not depend on the row is an array, all of whose elements are
  // computed. A short list without effects is compared value by value, which gives the same result.
  Operand EmitNode(const InExpression& node, const Expression& expression, uint32_t target) {
    const bool fixed = std::ranges::all_of(node.values, IsFixedForRun);
    const bool as_array = fixed ? node.values.size() >= SortedElements::kElementsMin
                                : std::ranges::none_of(node.values, HasColumn) &&
                                      VolatilityOf(expression) == Volatility::kVolatile;
    if (as_array) return EmitSearchOfList(node, expression, fixed, target);
    if (node.values.empty()) return Boolean(false);
    const Operand operand = Emit(*node.operand, target + 1);
    const uint32_t free = After(operand, target + 1);
    Jumps found;
    for (const ExpressionPtr& value : node.values) {
      Program::Step& step = Add(Op::kOr, target, operand, Emit(*value, free));
      step.function = node.equal;
      step.begins = found.empty();
      found.push_back(program_.steps.size() - 1);
    }
    Land(found);
    return Register(target);
  }

  Operand EmitSearchOfList(const InExpression& node, const Expression& expression, bool fixed,
                           uint32_t target) {
    const Operand operand = Emit(*node.operand, target);
    const uint32_t free = After(operand, target);
    const auto is_constant = [](const ExpressionPtr& value) { return As<Constant>(value); };
    if (std::ranges::all_of(node.values, is_constant) && CanSort(*node.equal, /*all=*/false)) {
      Array values;
      for (const ExpressionPtr& value : node.values)
        values.elements.push_back(As<Constant>(value)->value);
      const SortedElements* const sorted = Sort(*node.equal, Datum(std::move(values)));
      AddSearch(node.equal, false, target, operand, Value(sorted->array())).sorted = sorted;
      return Register(target);
    }
    const size_t recall = fixed ? AddJump(Op::kRecall, free) : 0;
    AddWithArguments(Op::kArray, node.values, expression, free);
    if (fixed) AddRemember(recall);
    AddSearch(node.equal, false, target, operand, Register(free)).cache_key =
        fixed && CanSort(*node.equal, /*all=*/false) ? NewExpressionId() : 0;
    return Register(target);
  }

  Operand EmitNode(const ArrayComparisonExpression& node, const Expression&, uint32_t target) {
    const Operand operand = Emit(*node.operand, target);
    const uint32_t free = After(operand, target);
    const bool is_kept = IsLeaf(*node.array) || As<SubqueryExpression>(node.array) != nullptr;
    const bool fixed = !is_kept && IsFixedForRun(node.array);
    const size_t recall = fixed ? AddJump(Op::kRecall, free) : 0;
    const Operand array = fixed ? EmitInto(*node.array, free) : Emit(*node.array, free);
    if (fixed) AddRemember(recall);
    Program::Step& step = AddSearch(node.function, node.all, target, operand, array);
    if (!CanSort(*node.function, node.all)) return Register(target);
    if (array.source != Source::kConstant) {
      if (is_kept || fixed) step.cache_key = NewExpressionId();
    } else if (SortedElements::PaysFor(*array.constant)) {
      step.sorted = Sort(*node.function, *array.constant);
    }
    return Register(target);
  }

  static bool CanSort(const Function& function, bool all) {
    return function.comparison == (all ? Comparison::kNotEqual : Comparison::kEqual);
  }
  const SortedElements* Sort(const Function& comparison, Datum array) {
    program_.sorted.push_back(
        std::make_unique<SortedElements>(comparison.arguments[0], std::move(array)));
    return program_.sorted.back().get();
  }
  Program::Step& AddSearch(const Function* function, bool all, uint32_t target,
                           const Operand& operand, const Operand& array) {
    Program::Step& step = Add(Op::kSearch, target, operand, array);
    step.function = function;
    step.all = all;
    return step;
  }
  // Ends the steps that the kRecall step at `recall` skips.
  void AddRemember(size_t recall) {
    const uint64_t key = NewExpressionId();
    program_.steps[recall].cache_key = key;
    Add(Op::kRemember, program_.steps[recall].target).cache_key = key;
    Land({recall});
  }

  // --- Choices ---

  Operand EmitNode(const CaseExpression& node, const Expression&, uint32_t target) {
    Jumps done;
    for (const auto& [condition, result] : node.whens) {
      const size_t next = AddTest(Op::kJumpUnlessTrue, target, *condition, target);
      EmitInto(*result, target);
      done.push_back(AddJump(Op::kJump, target));
      Land({next});
    }
    EmitInto(*node.otherwise, target);
    Land(done);
    return Register(target);
  }
  Operand EmitNode(const CoalesceExpression& node, const Expression&, uint32_t target) {
    if (node.terms.empty()) return Null();
    Jumps done;
    for (const ExpressionPtr& term : node.terms)
      done.push_back(AddJump(Op::kJumpUnlessNull, target, EmitInto(*term, target)));
    Land(done);
    return Register(target);
  }

  // --- Shared operands ---

  Operand EmitNode(const LetExpression& node, const Expression&, uint32_t target) {
    if (node.for_each_element) return EmitLoop(node, target);
    const Operand operand = Emit(*node.operand, target);
    return Move(EmitBody(node, operand, After(operand, target)), target);
  }
  Operand EmitLoop(const LetExpression& node, uint32_t target) {
    const size_t is_null = AddJump(Op::kJumpIfNull, target, EmitInto(*node.operand, target));
    Add(Op::kBeginElements, target);
    const size_t next = AddJump(Op::kNextElement, target);
    const Operand result = EmitBody(node, Register(target + 1), target + 2);
    Add(Op::kAddElement, target + 1, result).jump = static_cast<uint32_t>(next);
    Land({is_null, next});
    return Register(target);
  }
  Operand EmitBody(const LetExpression& node, const Operand& operand, uint32_t target) {
    shared_.emplace_back(node.id, operand);
    const Operand result = Emit(*node.body, target);
    shared_.pop_back();
    return result;
  }

  const Expression* const root_;
  Program& program_;
  std::vector<std::pair<uint64_t, Operand>> shared_;  // The operands in scope, by id.
  int position_ = -1;  // Comes from the innermost enclosing call that has a position.
};

}  // namespace

std::unique_ptr<const Program> Compile(const Expression& expression) {
  auto program = std::make_unique<Program>();
  program->result = ProgramCompiler(&expression, program.get()).Emit(expression, 0);
  for (const Program::Step& step : program->steps) {
    if (WritesOwnValue(step)) program->computed = std::max(program->computed, step.target + 1);
  }
  return program;
}

ProgramCache::~ProgramCache() { delete get(); }

const Program& ProgramCache::Keep(std::unique_ptr<const Program> program) const {
  const Program* known = nullptr;
  return program_.compare_exchange_strong(known, program.get()) ? *program.release() : *known;
}

}  // namespace sql
