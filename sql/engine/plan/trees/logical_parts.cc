#include "sql/engine/plan/trees/logical_parts.h"

#include <algorithm>
#include <memory>
#include <variant>
#include <vector>

namespace sql::logical {
namespace {

struct PartVisitor {
  absl::FunctionRef<void(RelationPtr*)> visit_input;
  absl::FunctionRef<void(ExpressionPtr*)> visit_expression;

  template <typename... Parts>
  void All(Parts&... parts) const {
    ((*this)(parts), ...);
  }
  template <typename Part>
  void operator()(std::vector<Part>& parts) const {
    for (Part& part : parts) (*this)(part);
  }
  void operator()(RelationPtr& input) const { visit_input(&input); }
  void operator()(ExpressionPtr& expression) const {
    if (expression != nullptr) visit_expression(&expression);
  }
  void operator()(SortKey& key) const { All(key.expression); }
  void operator()(Computed& column) const { All(column.value); }
  void operator()(Aggregation::Call& call) const {
    All(call.plan.arguments, call.plan.filter, call.plan.order);
  }
  void operator()(Window::Call& call) const {
    WindowCallPlan& plan = call.plan;
    All(plan.arguments, plan.partition_by, plan.order_by, plan.bounds, plan.filter);
  }
  void operator()(SetOperation::Input& input) const { All(input.relation, input.values); }
  void operator()(With::Query& query) const { All(query.rows); }

  void operator()(Values& node) const { All(node.rows); }
  void operator()(Scan&) const {}
  void operator()(FunctionScan& node) const { All(node.arguments); }
  void operator()(Subquery& node) const { All(node.query, node.value); }
  void operator()(Join& node) const { All(node.inputs, node.conditions); }
  void operator()(PairJoin& node) const { All(node.left, node.right, node.conditions); }
  void operator()(Extend& node) const { All(node.input, node.columns); }
  void operator()(Apply& node) const { All(node.input, node.subquery); }
  void operator()(Aggregation& node) const { All(node.input, node.groups, node.calls); }
  void operator()(Window& node) const { All(node.input, node.calls); }
  void operator()(Distinct& node) const { All(node.input, node.keys); }
  void operator()(Sort& node) const { All(node.input, node.keys); }
  void operator()(Limit& node) const { All(node.input, node.count, node.offset, node.ties); }
  void operator()(LockRows& node) const { All(node.input); }
  void operator()(SetOperation& node) const { All(node.inputs); }
  void operator()(Recursion& node) const { All(node.first, node.next); }
  void operator()(WorkingTable&) const {}
  void operator()(With& node) const { All(node.queries, node.input); }
};

// Whether the step itself is volatile, apart from its expressions.
bool IsVolatileStep(const Relation& step) {
  const auto is_volatile = [](const Function* function) {
    return function->volatility == Volatility::kVolatile;
  };
  if (const auto* const scan = std::get_if<FunctionScan>(&step.node))
    return is_volatile(scan->function);
  if (const auto* const groups = std::get_if<Aggregation>(&step.node)) {
    return std::ranges::any_of(groups->calls, is_volatile,
                               [](const Aggregation::Call& call) { return call.plan.aggregate; });
  }
  if (const auto* const window = std::get_if<Window>(&step.node)) {
    return std::ranges::any_of(window->calls, is_volatile,
                               [](const Window::Call& call) { return call.plan.function; });
  }
  return std::holds_alternative<LockRows>(step.node);
}

}  // namespace

void VisitParts(Relation::Node* node, absl::FunctionRef<void(RelationPtr*)> visit_input,
                absl::FunctionRef<void(ExpressionPtr*)> visit_expression) {
  std::visit(PartVisitor{visit_input, visit_expression}, *node);
}

bool AnyExpression(const RelationPtr& relation,
                   absl::FunctionRef<bool(const ExpressionPtr&)> test) {
  bool found = false;
  VisitParts(
      &relation->node, [&](RelationPtr* input) { found = found || AnyExpression(*input, test); },
      [&](ExpressionPtr* expression) { found = found || test(*expression); });
  return found;
}

bool AnyStep(const RelationPtr& relation, absl::FunctionRef<bool(const Relation&)> test) {
  bool found = test(*relation);
  VisitParts(
      &relation->node, [&](RelationPtr* input) { found = found || AnyStep(*input, test); },
      [](ExpressionPtr*) {});
  return found;
}

RelationPtr CopyOf(const RelationPtr& relation) {
  auto copy = std::make_shared<Relation>(*relation);
  VisitParts(
      &copy->node, [](RelationPtr* input) { *input = CopyOf(*input); }, [](ExpressionPtr*) {});
  return copy;
}

bool HasVolatileStep(const RelationPtr& relation) {
  return AnyExpression(relation, IsVolatile) || AnyStep(relation, IsVolatileStep);
}

bool HasLockingScan(const RelationPtr& relation) {
  return AnyStep(relation, [](const Relation& step) {
    const auto* const scan = std::get_if<Scan>(&step.node);
    return scan != nullptr && scan->lock != RowLock::kPlain;
  });
}

bool IsPlainSource(const RelationPtr& relation) {
  if (const auto* const filter = As<Join>(relation)) {
    return filter->inputs.size() == 1 && !AnyWaits(filter->conditions) &&
           IsPlainSource(filter->inputs[0]);
  }
  return As<Scan>(relation) != nullptr || As<Values>(relation) != nullptr;
}

}  // namespace sql::logical
