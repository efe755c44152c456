#include "sql/plan/logical_parts.h"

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

}  // namespace sql::logical
