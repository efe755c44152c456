#include "sql/expression/expression.h"

#include <iterator>
#include <utility>

#include "sql/types/internal_error.h"

namespace sql {
namespace {

// Appends the parts of each kind of node, in order.
struct PartLister {
  std::vector<ExpressionPtr>* parts;

  void Add(const ExpressionPtr& part) { parts->push_back(part); }
  void Add(const std::vector<ExpressionPtr>& some) {
    parts->insert(parts->end(), some.begin(), some.end());
  }

  void operator()(const Constant&) {}
  void operator()(const ColumnRef&) {}
  void operator()(const ParameterRef&) {}
  void operator()(const VariableRef&) {}
  void operator()(const Call& node) { Add(node.arguments); }
  void operator()(const AndExpression& node) { Add(node.terms); }
  void operator()(const OrExpression& node) { Add(node.terms); }
  void operator()(const NotExpression& node) { Add(node.term); }
  void operator()(const IsNullExpression& node) { Add(node.operand); }
  void operator()(const InExpression& node) {
    Add(node.operand);
    Add(node.values);
  }
  void operator()(const ArrayComparisonExpression& node) {
    Add(node.operand);
    Add(node.array);
  }
  void operator()(const CaseExpression& node) {
    for (const auto& [condition, result] : node.whens) {
      Add(condition);
      Add(result);
    }
    Add(node.otherwise);
  }
  void operator()(const CoalesceExpression& node) { Add(node.terms); }
  void operator()(const ArrayExpression& node) { Add(node.elements); }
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
    node.sorted = nullptr;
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
};

}  // namespace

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
  return MakeExpression(type, operand->node, operand->position);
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
  std::visit(PartLister{&parts}, expression.node);
  return parts;
}

ExpressionPtr WithParts(const Expression& expression, std::vector<ExpressionPtr> parts) {
  Expression::Node node = expression.node;
  PartSetter setter{&parts};
  std::visit(setter, node);
  if (setter.next != parts.size()) BrokenInvariant("an expression got too many parts");
  return MakeExpression(expression.type, std::move(node), expression.position);
}

}  // namespace sql
