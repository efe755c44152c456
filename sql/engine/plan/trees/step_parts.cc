#include "sql/engine/plan/trees/step_parts.h"

#include <variant>

#include "sql/engine/expression/function.h"
#include "sql/engine/expression/setting_calls.h"

namespace sql {
namespace {

// Visits the members in which an expression may wait. sql/engine/exec/README.md lists those places.
class PartCollector {
 public:
  explicit PartCollector(StepParts* parts) : parts_(*parts) {}

  void Add(const PlanPtr& plan) {
    if (plan != nullptr) parts_.plans.push_back(plan.get());
  }
  void Add(const ExpressionPtr& expression) { parts_.Add(expression); }
  void Add(const SubqueryArgument& argument) { Add(argument.value); }
  void Add(const ScanPlan& scan) {
    Add(scan.keys);
    if (scan.index == nullptr && scan.hashed != nullptr) Add(scan.hashed->all);
  }
  template <typename Part>
  void Add(const std::vector<Part>& list) {
    for (const Part& part : list) Add(part);
  }
  template <typename Node>
  void Add([[maybe_unused]] const Node& node) {
    if constexpr (requires { node.input; }) Add(node.input);
    if constexpr (requires { node.inputs; }) Add(node.inputs);
    if constexpr (requires { node.left; }) Add(node.left);
    if constexpr (requires { node.right; }) Add(node.right);
    if constexpr (requires { node.first; }) Add(node.first);
    if constexpr (requires { node.next; }) Add(node.next);
    if constexpr (requires { node.subquery; }) Add(node.subquery);
    if constexpr (requires { node.query; }) Add(node.query);
    if constexpr (requires { node.queries; }) Add(node.queries);
    if constexpr (requires { node.rows; }) Add(node.rows);
    if constexpr (requires { node.arguments; }) Add(node.arguments);
    if constexpr (requires { node.expressions; }) Add(node.expressions);
    if constexpr (requires { node.condition; }) Add(node.condition);
    if constexpr (requires { node.count; }) Add(node.count);
    if constexpr (requires { node.offset; }) Add(node.offset);
  }

 private:
  StepParts& parts_;
};

}  // namespace

void StepParts::Add(const ExpressionPtr& expression) {
  if (expression == nullptr) return;
  AnyPart(*expression, [this](const Expression& part) {
    const auto* const call = std::get_if<Call>(&part.node);
    if (call != nullptr && (call->function->waits() || ChangesSetting(*call->function)))
      calls.push_back(call);
    const auto* const subquery = std::get_if<SubqueryExpression>(&part.node);
    if (subquery != nullptr && subquery->plan != nullptr)
      plans.push_back(subquery->plan->query.get());
    return false;
  });
}

StepParts PartsOfStep(const Plan& step) {
  StepParts parts;
  std::visit([&parts](const auto& node) { PartCollector(&parts).Add(node); }, step.node);
  return parts;
}

bool IsWriteStep(const Plan& step) {
  return std::holds_alternative<InsertPlan>(step.node) ||
         std::holds_alternative<UpdatePlan>(step.node) ||
         std::holds_alternative<DeletePlan>(step.node) ||
         std::holds_alternative<MergePlan>(step.node);
}

}  // namespace sql
