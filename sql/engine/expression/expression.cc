#include "sql/engine/expression/expression.h"

#include <algorithm>
#include <utility>

#include "sql/engine/expression/function.h"
#include "sql/engine/expression/setting_calls.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

// Visits the parts of each kind of node, in order.
struct PartLister {
  absl::FunctionRef<void(const ExpressionPtr&)> visit;

  void Add(const ExpressionPtr& part) const { visit(part); }
  void Add(const std::vector<ExpressionPtr>& some) const {
    for (const ExpressionPtr& part : some) visit(part);
  }

  void operator()(const Constant&) const {}
  void operator()(const ColumnRef&) const {}
  void operator()(const ParameterRef&) const {}
  void operator()(const VariableRef&) const {}
  void operator()(const Call& node) const { Add(node.arguments); }
  void operator()(const AndExpression& node) const { Add(node.terms); }
  void operator()(const OrExpression& node) const { Add(node.terms); }
  void operator()(const NotExpression& node) const { Add(node.term); }
  void operator()(const IsNullExpression& node) const { Add(node.operand); }
  void operator()(const InExpression& node) const {
    Add(node.operand);
    Add(node.values);
  }
  void operator()(const ArrayComparisonExpression& node) const {
    Add(node.operand);
    Add(node.array);
  }
  void operator()(const CaseExpression& node) const {
    for (const auto& [condition, result] : node.whens) {
      Add(condition);
      Add(result);
    }
    Add(node.otherwise);
  }
  void operator()(const CoalesceExpression& node) const { Add(node.terms); }
  void operator()(const ArrayExpression& node) const { Add(node.elements); }
  void operator()(const LetExpression& node) const {
    Add(node.operand);
    Add(node.body);
  }
  void operator()(const OperandRef&) const {}
  void operator()(const SubqueryExpression& node) const { Add(node.arguments); }
};

// Replaces a node's children, in the order in which PartLister lists them.
struct PartSetter {
  std::vector<ExpressionPtr>* parts;
  size_t next = 0;

  void Set(ExpressionPtr& part) { part = std::move((*parts)[next++]); }
  void Set(std::vector<ExpressionPtr>& some) {
    for (ExpressionPtr& part : some) Set(part);
  }

  void operator()(Constant&) {}
  void operator()(ColumnRef&) {}
  void operator()(ParameterRef&) {}
  void operator()(VariableRef&) {}
  void operator()(Call& node) { Set(node.arguments); }
  void operator()(AndExpression& node) { Set(node.terms); }
  void operator()(OrExpression& node) { Set(node.terms); }
  void operator()(NotExpression& node) { Set(node.term); }
  void operator()(IsNullExpression& node) { Set(node.operand); }
  void operator()(InExpression& node) {
    Set(node.operand);
    Set(node.values);
  }
  void operator()(ArrayComparisonExpression& node) {
    Set(node.operand);
    Set(node.array);
  }
  void operator()(CaseExpression& node) {
    for (auto& [condition, result] : node.whens) {
      Set(condition);
      Set(result);
    }
    Set(node.otherwise);
  }
  void operator()(CoalesceExpression& node) { Set(node.terms); }
  void operator()(ArrayExpression& node) { Set(node.elements); }
  void operator()(LetExpression& node) {
    Set(node.operand);
    Set(node.body);
  }
  void operator()(OperandRef&) {}
  void operator()(SubqueryExpression& node) { Set(node.arguments); }
};

}  // namespace

uint64_t NewExpressionId() {
  static std::atomic<uint64_t> last = 0;
  return last.fetch_add(1, std::memory_order_relaxed) + 1;
}

ExpressionPtr MakeExpression(Type type, Expression::Node node, int position) {
  return std::make_shared<const Expression>(Expression{type, std::move(node), position});
}

ExpressionPtr MakeConstant(Type type, Datum value) {
  return MakeExpression(type, Constant{std::move(value)});
}

ExpressionPtr MakeColumnRef(Type type, size_t slot, std::string name) {
  return MakeExpression(type, ColumnRef{slot, std::move(name)});
}

ExpressionPtr Relabelled(ExpressionPtr operand, const Type& type) {
  if (operand->type == type) return operand;
  // A call that builds a record finds the fields in its own type, so it must not lose them.
  if (type.id == TypeId::kRecord && operand->type.id == type.id && !type.definition) return operand;
  return std::make_shared<const Expression>(
      Expression{type, operand->node, operand->position, 0, operand->written_collation});
}

ExpressionPtr MakeAnd(std::vector<ExpressionPtr> terms) {
  std::vector<ExpressionPtr> flat;
  for (ExpressionPtr& term : terms) {
    if (const auto* inner = As<AndExpression>(term)) {
      flat.insert(flat.end(), inner->terms.begin(), inner->terms.end());
    } else {
      flat.push_back(std::move(term));
    }
  }
  if (flat.empty()) return MakeConstant(kBooleanType, Datum(true));
  if (flat.size() == 1) return std::move(flat.front());
  return MakeExpression(kBooleanType, AndExpression{std::move(flat)});
}

std::vector<ExpressionPtr> PartsOf(const Expression& expression) {
  std::vector<ExpressionPtr> parts;
  const auto append = [&](const ExpressionPtr& part) { parts.push_back(part); };
  std::visit(PartLister{append}, expression.node);
  return parts;
}

ExpressionPtr WithParts(const Expression& expression, std::vector<ExpressionPtr> parts) {
  Expression::Node node = expression.node;
  PartSetter setter{&parts};
  std::visit(setter, node);
  if (setter.next != parts.size()) BrokenInvariant("an expression got too many parts");
  return MakeExpression(expression.type, std::move(node), expression.position);
}

bool AnyPart(const Expression& expression, absl::FunctionRef<bool(const Expression&)> test) {
  bool found = test(expression);
  const auto search = [&](const ExpressionPtr& part) { found = found || AnyPart(*part, test); };
  if (!found) std::visit(PartLister{search}, expression.node);
  return found;
}

ExpressionPtr Rewrite(const ExpressionPtr& expression,
                      absl::FunctionRef<ExpressionPtr(const ExpressionPtr&)> replace) {
  if (ExpressionPtr other = replace(expression); other != nullptr) return other;
  std::vector<ExpressionPtr> parts = PartsOf(*expression);
  bool changed = false;
  for (ExpressionPtr& part : parts) {
    ExpressionPtr other = Rewrite(part, replace);
    changed |= other != part;
    part = std::move(other);
  }
  return changed ? WithParts(*expression, std::move(parts)) : expression;
}

bool IsLeaf(const Expression& expression) {
  const Expression::Node& node = expression.node;
  return std::holds_alternative<Constant>(node) || std::holds_alternative<ColumnRef>(node) ||
         std::holds_alternative<ParameterRef>(node) || std::holds_alternative<VariableRef>(node) ||
         std::holds_alternative<OperandRef>(node);
}

Volatility VolatilityOf(const Expression& expression) {
  Volatility highest = Volatility::kImmutable;
  AnyPart(expression, [&](const Expression& part) {
    if (const auto* call = std::get_if<Call>(&part.node)) {
      highest = std::max(highest, call->function->volatility);
    } else if (const auto* subquery = std::get_if<SubqueryExpression>(&part.node)) {
      highest = subquery->is_volatile ? Volatility::kVolatile : Volatility::kStable;
    }
    return highest == Volatility::kVolatile;
  });
  return highest;
}

unsigned TraitsOf(const Expression& expression) {
  const Call* const call = std::get_if<Call>(&expression.node);
  unsigned traits = call != nullptr ? call->function->traits : 0;
  for (const ExpressionPtr& part : PartsOf(expression)) traits |= TraitsOf(*part);
  return traits;
}

bool Waits(const Expression& expression) {
  return AnyPart(expression, [](const Expression& part) {
    const auto* const call = std::get_if<Call>(&part.node);
    return call != nullptr ? call->function->waits() || ChangesSetting(*call->function)
                           : std::holds_alternative<SubqueryExpression>(part.node);
  });
}

bool AnyWaits(const std::vector<ExpressionPtr>& expressions) {
  return std::ranges::any_of(expressions, [](const ExpressionPtr& part) { return Waits(*part); });
}

bool HasEffects(const ExpressionPtr& expression) {
  return Waits(*expression) && VolatilityOf(*expression) == Volatility::kVolatile;
}

bool HasSubquery(const ExpressionPtr& expression) {
  return AnyPart(*expression, [](const Expression& part) {
    return std::holds_alternative<SubqueryExpression>(part.node);
  });
}

}  // namespace sql
