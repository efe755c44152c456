#include "sql/engine/plan/bind/same_subquery.h"

#include <algorithm>
#include <map>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace sql {
namespace {

// A logical tree as flat lists, with its own attributes numbered in the order of their appearance.
class SubqueryShape {
 public:
  SubqueryShape(Binding* binding, const logical::Subquery& subquery)
      : binding_(*binding), outer_(OuterAttributesOf(subquery)) {
    Add(subquery);
  }

  bool is_volatile() const { return volatile_; }
  bool Matches(const SubqueryShape& other) const {
    return !volatile_ && numbers_ == other.numbers_ && objects_ == other.objects_ &&
           std::equal(expressions_.begin(), expressions_.end(), other.expressions_.begin(),
                      other.expressions_.end(),
                      [](const auto& a, const auto& b) { return Alike(*a, *b); });
  }

 private:
  // Outer attributes get even numbers, own ones odd numbers.
  size_t NumberOf(Attribute attribute) {
    if (outer_.Has(attribute)) return 2 * attribute;
    return 2 * own_.try_emplace(attribute, own_.size()).first->second + 1;
  }
  void AddWorkingTable(size_t table) {
    numbers_.push_back(working_tables_.try_emplace(table, working_tables_.size()).first->second);
  }

  template <typename... Parts>
  void AddAll(const Parts&... parts) {
    (Add(parts), ...);
  }
  template <typename Part>
  void Add(const std::vector<Part>& parts) {
    numbers_.push_back(parts.size());
    for (const Part& part : parts) Add(part);
  }
  template <typename Option>
    requires std::is_enum_v<Option> || std::is_same_v<Option, bool>
  void Add(Option option) {
    numbers_.push_back(static_cast<size_t>(option));
  }
  void Add(Attribute attribute) { numbers_.push_back(NumberOf(attribute)); }
  // Names repeat across schemas and overloads, so only the record identifies a function.
  void Add(const Function* function) { objects_.push_back(function); }
  void Add(const SortKey& key) {
    AddAll(key.expression, key.order.descending, key.order.nulls_first);
  }
  void Add(const ExpressionPtr& expression) {
    Add(expression != nullptr);
    if (expression == nullptr) return;
    volatile_ |= VolatilityOf(*expression) == Volatility::kVolatile;
    expressions_.push_back(Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
      if (const auto* const inner = As<SubqueryExpression>(part)) {
        AddAll(binding_.inline_subqueries()[inner->number].subquery, inner->arguments);
        return MakeExpression(part->type, SubqueryExpression());
      }
      const ColumnRef* const column = As<ColumnRef>(part);
      return column == nullptr ? nullptr : MakeColumnRef(part->type, NumberOf(column->slot), {});
    }));
  }
  void Add(const logical::RelationPtr& relation) {
    numbers_.push_back(relation->node.index());
    std::visit([&](const auto& node) { this->Add(node); }, relation->node);
  }

  void Add(const logical::Scan& node) {
    const Table& table = *node.table.table;
    objects_.push_back(&table);
    AddAll(node.lock, node.table.partitions != nullptr);
    for (size_t i = 0; i < table.columns.size(); ++i) Add(node.table.first + i);
  }
  void Add(const logical::FunctionScan& node) {
    AddAll(node.function, node.arguments, node.with_ordinality, node.columns);
  }
  void Add(const logical::Recursion& node) {
    AddWorkingTable(node.table);
    AddAll(node.first, node.next, node.distinct, node.columns);
  }
  void Add(const logical::WorkingTable& node) {
    const auto& transitions = binding_.transition_tables();
    const auto transition =
        std::ranges::find(transitions, node.table, &std::pair<size_t, bool>::first);
    const bool is_own = working_tables_.contains(node.table);
    AddAll(is_own, transition != transitions.end());
    if (is_own) {
      AddWorkingTable(node.table);
    } else if (transition != transitions.end()) {
      Add(transition->second);  // Each use of OLD TABLE or NEW TABLE has a number of its own.
    } else {
      numbers_.push_back(node.table);
    }
    Add(node.materialized);
    Add(node.columns);
  }
  void Add(const logical::With& node) { AddAll(node.queries, node.input); }
  void Add(const logical::With::Query& node) {
    AddWorkingTable(node.table);
    Add(node.rows);
  }
  void Add(const logical::Computed& node) { AddAll(node.attribute, node.value); }
  void Add(const logical::Values& node) { AddAll(node.rows, node.columns); }
  void Add(const logical::Subquery& node) {
    AddAll(node.kind, node.query, node.value, node.result);
  }
  void Add(const logical::Join& node) { AddAll(node.inputs, node.conditions); }
  void Add(const logical::PairJoin& node) {
    AddAll(node.kind, node.left, node.right, node.conditions);
  }
  void Add(const logical::Extend& node) { AddAll(node.input, node.columns); }
  void Add(const logical::Apply& node) { AddAll(node.input, node.subquery); }
  void Add(const logical::Aggregation& node) { AddAll(node.input, node.groups, node.calls); }
  void Add(const logical::Aggregation::Call& node) {
    AddAll(node.result, node.plan.aggregate, node.plan.arguments, node.plan.filter,
           node.plan.distinct, node.plan.order);
  }
  void Add(const logical::Window& node) { AddAll(node.input, node.calls); }
  void Add(const logical::Window::Call& node) {
    AddAll(node.result, node.plan.function, node.plan.arguments, node.plan.partition_by,
           node.plan.order_by, node.plan.frame.unit, node.plan.frame.start, node.plan.frame.end,
           node.plan.frame.exclusion, node.plan.bounds, node.plan.filter);
  }
  void Add(const logical::Distinct& node) { AddAll(node.input, node.keys); }
  void Add(const logical::Sort& node) { AddAll(node.input, node.keys); }
  void Add(const logical::LockRows&) { volatile_ = true; }
  void Add(const logical::Limit& node) {
    AddAll(node.input, node.count, node.offset, node.ties, node.barrier);
  }
  void Add(const logical::SetOperation& node) {
    AddAll(node.kind, node.all, node.inputs, node.columns);
  }
  void Add(const logical::SetOperation::Input& node) { AddAll(node.relation, node.values); }

  Binding& binding_;
  const AttributeSet outer_;
  std::map<Attribute, size_t> own_;
  std::map<size_t, size_t> working_tables_;
  std::vector<size_t> numbers_;
  std::vector<const void*> objects_;  // Tables and functions.
  std::vector<ExpressionPtr> expressions_;
  bool volatile_ = false;
};

}  // namespace

bool SameSubquery(Binding* binding, const logical::Subquery& a, const logical::Subquery& b) {
  return a.kind == b.kind && a.query->node.index() == b.query->node.index() &&
         SubqueryShape(binding, a).Matches(SubqueryShape(binding, b));
}

bool IsVolatileSubquery(Binding* binding, const logical::Subquery& subquery) {
  return SubqueryShape(binding, subquery).is_volatile();
}

}  // namespace sql
