#include "sql/engine/plan/trees/logical.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace sql::logical {
namespace {

void AddTo(AttributeSet* attributes, const std::vector<Attribute>& columns) {
  for (const Attribute column : columns) attributes->Add(column);
}

// Computes the output attributes of a step.
struct Given {
  AttributeSet operator()(const Values& node) const { return Of(node.columns); }
  AttributeSet operator()(const Scan& node) const {
    AttributeSet given;
    given.AddRange(node.table.first, node.table.table->columns.size());
    return given;
  }
  AttributeSet operator()(const FunctionScan& node) const { return Of(node.columns); }
  AttributeSet operator()(const Subquery& node) const { return Of({node.result}); }
  AttributeSet operator()(const Join& node) const {
    AttributeSet given;
    for (const RelationPtr& input : node.inputs) given.AddAll(input->attributes);
    return given;
  }
  AttributeSet operator()(const PairJoin& node) const {
    AttributeSet given = node.left->attributes;
    if (node.kind == JoinKind::kInner || node.kind == JoinKind::kLeft ||
        node.kind == JoinKind::kRight || node.kind == JoinKind::kFull)
      given.AddAll(node.right->attributes);
    return given;
  }
  AttributeSet operator()(const Extend& node) const {
    AttributeSet given = node.input->attributes;
    for (const Computed& column : node.columns) given.Add(column.attribute);
    return given;
  }
  AttributeSet operator()(const Apply& node) const {
    AttributeSet given = node.input->attributes;
    given.Add(node.subquery.result);
    return given;
  }
  AttributeSet operator()(const Aggregation& node) const {
    AttributeSet given;
    for (const Computed& group : node.groups) given.Add(group.attribute);
    for (const Aggregation::Call& call : node.calls) given.Add(call.result);
    return given;
  }
  AttributeSet operator()(const Window& node) const {
    AttributeSet given = node.input->attributes;
    for (const Window::Call& call : node.calls) given.Add(call.result);
    return given;
  }
  AttributeSet operator()(const SetOperation& node) const { return Of(node.columns); }
  AttributeSet operator()(const Recursion& node) const { return Of(node.columns); }
  AttributeSet operator()(const WorkingTable& node) const { return Of(node.columns); }
  template <typename Other>  // The other steps keep their input's attributes.
  AttributeSet operator()(const Other& node) const {
    return node.input->attributes;
  }

  static AttributeSet Of(const std::vector<Attribute>& columns) {
    AttributeSet given;
    AddTo(&given, columns);
    return given;
  }
};

// Collects the attributes that a step and its inputs refer to.
struct References {
  AttributeSet* found;

  void Add(const ExpressionPtr& expression) const {
    if (expression != nullptr) AddAttributes(*expression, found);
  }
  void Add(const std::vector<ExpressionPtr>& expressions) const {
    for (const ExpressionPtr& expression : expressions) Add(expression);
  }
  void Add(const std::vector<SortKey>& keys) const {
    for (const SortKey& key : keys) Add(key.expression);
  }
  void Add(const RelationPtr& input) const { found->AddAll(OuterAttributesOf(*input)); }

  void operator()(const Values& node) const {
    for (const auto& row : node.rows) Add(row);
  }
  void operator()(const Scan&) const {}
  void operator()(const FunctionScan& node) const { Add(node.arguments); }
  void operator()(const Subquery& node) const {
    AttributeSet inside;
    References{&inside}.Add(node.query);
    References{&inside}.Add(node.value);
    inside.Remove(node.query->attributes);
    found->AddAll(inside);
  }
  void operator()(const Join& node) const {
    for (const RelationPtr& input : node.inputs) Add(input);
    Add(node.conditions);
  }
  void operator()(const PairJoin& node) const {
    Add(node.left);
    Add(node.right);
    Add(node.conditions);
    found->Remove(node.right->attributes);
  }
  void operator()(const Extend& node) const {
    Add(node.input);
    for (const Computed& column : node.columns) Add(column.value);
  }
  void operator()(const Apply& node) const {
    Add(node.input);
    (*this)(node.subquery);
  }
  void operator()(const Aggregation& node) const {
    Add(node.input);
    for (const Computed& group : node.groups) Add(group.value);
    for (const Aggregation::Call& call : node.calls) {
      Add(call.plan.arguments);
      Add(call.plan.filter);
      Add(call.plan.order);
    }
    found->Remove(node.input->attributes);
  }
  void operator()(const Window& node) const {
    Add(node.input);
    for (const Window::Call& call : node.calls) {
      Add(call.plan.arguments);
      Add(call.plan.partition_by);
      Add(call.plan.order_by);
      Add(call.plan.bounds);
      Add(call.plan.filter);
    }
  }
  void operator()(const Distinct& node) const {
    Add(node.input);
    Add(node.keys);
  }
  void operator()(const Sort& node) const {
    Add(node.input);
    Add(node.keys);
  }
  void operator()(const LockRows& node) const { Add(node.input); }
  void operator()(const Limit& node) const {
    Add(node.input);
    Add(node.count);
    Add(node.offset);
    Add(node.ties);
  }
  void operator()(const SetOperation& node) const {
    for (const SetOperation::Input& input : node.inputs) Add(input);
  }
  void operator()(const Recursion& node) const {
    Add(node.first);
    Add(node.next);
  }
  void operator()(const WorkingTable&) const {}
  void operator()(const With& node) const {
    Add(node.input);
    for (const With::Query& query : node.queries) Add(query.rows);
  }

 private:
  void Add(const SetOperation::Input& input) const {
    AttributeSet inside;
    References{&inside}.Add(input.relation);
    References{&inside}.Add(input.values);
    inside.Remove(input.relation->attributes);
    found->AddAll(inside);
  }
};

// Whether a column is never null in the rows of a relation.
struct NeverNull {
  Attribute attribute;

  bool In(const RelationPtr& relation) const {
    return relation->attributes.Has(attribute) && std::visit(*this, relation->node);
  }

  // Whether the condition is `attribute IS NOT NULL`.
  bool IsNotNull(const ExpressionPtr& condition) const {
    const auto* const negation = sql::As<NotExpression>(condition);
    const auto* const is_null =
        negation == nullptr ? nullptr : sql::As<IsNullExpression>(negation->term);
    const auto* const column = is_null == nullptr ? nullptr : sql::As<ColumnRef>(is_null->operand);
    return column != nullptr && column->slot == attribute;
  }

  bool operator()(const Scan& node) const {
    return node.table.table->columns[attribute - node.table.first].not_null;
  }
  bool operator()(const Join& node) const {
    return std::any_of(node.conditions.begin(), node.conditions.end(),
                       [&](const ExpressionPtr& condition) { return IsNotNull(condition); }) ||
           std::any_of(node.inputs.begin(), node.inputs.end(),
                       [&](const RelationPtr& input) { return In(input); });
  }
  bool operator()(const PairJoin& node) const {
    if (node.kind == JoinKind::kFull) return false;
    return In(node.kind == JoinKind::kRight ? node.right : node.left);
  }
  bool operator()(const Extend& node) const { return In(node.input); }
  bool operator()(const Apply& node) const { return In(node.input); }
  bool operator()(const Aggregation& node) const { return In(node.input); }
  bool operator()(const Window& node) const { return In(node.input); }
  bool operator()(const Distinct& node) const { return In(node.input); }
  bool operator()(const Sort& node) const { return In(node.input); }
  bool operator()(const Limit& node) const { return In(node.input); }
  bool operator()(const Values& node) const { return node.rows.empty(); }
  bool operator()(const SetOperation& node) const {
    const size_t column = std::ranges::find(node.columns, attribute) - node.columns.begin();
    return std::ranges::all_of(node.inputs, [column](const SetOperation::Input& input) {
      return IsNeverNull(*input.relation, *input.values[column]);
    });
  }
  template <typename Other>
  bool operator()(const Other&) const {
    return false;
  }
};

// A join with a volatile condition cannot be flattened into a larger join, where the condition
// would run for different rows.
bool HasVolatileCondition(const Join& join) {
  return std::any_of(join.conditions.begin(), join.conditions.end(), [](const auto& condition) {
    return VolatilityOf(*condition) == Volatility::kVolatile;
  });
}

void MoveInto(std::vector<ExpressionPtr>* target, std::vector<ExpressionPtr> source) {
  target->insert(target->end(), std::make_move_iterator(source.begin()),
                 std::make_move_iterator(source.end()));
}

}  // namespace

RelationPtr Make(Relation::Node node) {
  auto relation = std::make_shared<Relation>(std::move(node));
  relation->attributes = std::visit(Given{}, relation->node);
  return relation;
}

RelationPtr OneRow() { return Make(Values{.rows = {{}}, .columns = {}}); }

RelationPtr Filter(RelationPtr relation, std::vector<ExpressionPtr> conditions) {
  if (conditions.empty()) return relation;
  if (Join* join = As<Join>(relation); join != nullptr) {
    MoveInto(&join->conditions, std::move(conditions));
    return relation;
  }
  Join join;
  join.inputs.push_back(std::move(relation));
  join.conditions = std::move(conditions);
  return Make(std::move(join));
}

RelationPtr Combine(RelationPtr left, RelationPtr right) {
  Join join;
  for (RelationPtr* side : {&left, &right}) {
    if (Join* inner = As<Join>(*side); inner != nullptr && !HasVolatileCondition(*inner)) {
      for (RelationPtr& input : inner->inputs) join.inputs.push_back(std::move(input));
      MoveInto(&join.conditions, std::move(inner->conditions));
    } else if (const Values* values = As<Values>(*side);
               values == nullptr || values->rows.size() != 1 || !values->columns.empty()) {
      join.inputs.push_back(std::move(*side));
    }
  }
  if (join.inputs.empty()) return Filter(OneRow(), std::move(join.conditions));
  return Make(std::move(join));
}

std::vector<Computed> ColumnsOfInput(const SetOperation& operation, size_t input) {
  std::vector<Computed> columns;
  columns.reserve(operation.columns.size());
  for (size_t i = 0; i < operation.columns.size(); ++i)
    columns.push_back({operation.columns[i], operation.inputs[input].values[i]});
  return columns;
}

AttributeSet OuterAttributesOf(const Relation& relation) {
  AttributeSet outer;
  std::visit(References{&outer}, relation.node);
  outer.Remove(relation.attributes);
  return outer;
}

AttributeSet OuterAttributesOf(const Subquery& subquery) {
  AttributeSet outer;
  References{&outer}(subquery);
  return outer;
}

bool IsNeverNull(const Relation& relation, const Expression& expression) {
  if (const auto* constant = std::get_if<Constant>(&expression.node))
    return !constant->value.is_null();
  if (IsConstant(expression)) return true;  // A literal of a template.
  const auto* const column = std::get_if<ColumnRef>(&expression.node);
  return column != nullptr && relation.attributes.Has(column->slot) &&
         std::visit(NeverNull{column->slot}, relation.node);
}

}  // namespace sql::logical
