#include "sql/engine/plan/optimize/delayed_columns.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/optimize/null_rows.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

using logical::RelationPtr;

// Counts the nodes of the expression, up to just above `most`.
size_t CountNodes(const Expression& expression, size_t most = SIZE_MAX) {
  size_t nodes = 0;
  AnyPart(expression, [&](const Expression&) { return ++nodes > most; });
  return nodes;
}

// Whether the tables of the relation can become inputs of a join around it.
bool CanJoinItsTables(const RelationPtr& relation) {
  if (const auto* const join = logical::As<logical::Join>(relation))
    return join->inputs.size() > 1 || CanJoinItsTables(join->inputs[0]);
  if (const auto* const extend = logical::As<logical::Extend>(relation))
    return extend->columns.empty() && CanJoinItsTables(extend->input);
  if (const auto* const limit = logical::As<logical::Limit>(relation))
    return limit->barrier && CanJoinItsTables(limit->input);
  const auto* const pair = logical::As<logical::PairJoin>(relation);
  return pair != nullptr ? pair->kind != JoinKind::kInner
                         : logical::As<logical::Scan>(relation) != nullptr;
}

bool IsOneEmptyRow(const RelationPtr& relation) {
  const auto* const values = logical::As<logical::Values>(relation);
  return values != nullptr && values->rows.size() == 1 && values->columns.empty();
}

// Whether the rows come from a LIMIT or from groups.
bool IsLimitedOrGrouped(const RelationPtr& relation) {
  if (const auto* const limit = logical::As<logical::Limit>(relation)) return !limit->barrier;
  if (const auto* const sort = logical::As<logical::Sort>(relation))
    return IsLimitedOrGrouped(sort->input);
  if (const auto* const filter = logical::As<logical::Join>(relation))
    return filter->inputs.size() == 1 && IsLimitedOrGrouped(filter->inputs[0]);
  return logical::As<logical::Aggregation>(relation) != nullptr;
}

// Whether a value that is computed on the rows of `input` must be computed there:
// - A value that reads no column of `input` could run before the conditions of `input`.
// - A value that waits would run for each joined row, instead of once for each of a few rows.
bool BelongsTo(const Expression& value, const RelationPtr& input) {
  if (logical::As<logical::Values>(input) != nullptr) return false;
  return !AttributesOf(value).HasAnyOf(input->attributes) ||
         (Waits(value) && IsLimitedOrGrouped(input));
}

class ColumnDelayer {
 public:
  explicit ColumnDelayer(bool pulls_up) : pulls_up_(pulls_up) {}

  // Removes the computed columns that can be delayed from the relation. Returns their attributes.
  // `joined` says that the relation is a side of a join.
  AttributeSet Open(RelationPtr* relation, bool joined = false) {
    if (runtime::Interrupted()) return {};
    joined_ = joined;
    const size_t taken = taken_;
    std::visit([&](auto& node) { Visit(&node, relation); }, (*relation)->node);
    if (taken == taken_) return {};
    AttributeSet delayed = (*relation)->attributes;
    // An empty step stays above a join, whose conditions may be the guards of the definitions.
    auto* const extend = logical::As<logical::Extend>(*relation);
    const bool vanishes =
        extend != nullptr && extend->columns.empty() && logical::IsPlainSource(extend->input);
    *relation = vanishes ? RelationPtr(extend->input) : logical::Make(std::move((*relation)->node));
    delayed.Remove((*relation)->attributes);
    return delayed;
  }

  void Substitute(ExpressionPtr* expression) const {
    if (definitions_.empty()) return;
    *expression = Rewrite(*expression, [this](const ExpressionPtr& part) -> ExpressionPtr {
      const ColumnRef* const column = As<ColumnRef>(part);
      const auto found = column != nullptr ? definitions_.find(column->slot) : definitions_.end();
      return found != definitions_.end() ? Relabelled(found->second, part->type) : nullptr;
    });
  }

  // Lets the relation compute these delayed columns.
  void Compute(RelationPtr* relation, const AttributeSet& delayed) {
    std::vector<logical::Computed> columns;
    AttributeSet read;
    delayed.ForEach([&](Attribute attribute) {
      auto definition = definitions_.extract(attribute);
      if (definition.empty()) return;
      AddAttributes(*definition.mapped(), &read);
      columns.push_back({attribute, std::move(definition.mapped())});
    });
    if (columns.empty()) return;
    logical::Extend extend{.input = *relation, .columns = {}};
    const auto is_read = [&](const logical::Computed& column) {
      return read.Has(column.attribute);
    };
    if (auto* const top = logical::As<logical::Extend>(*relation);
        top != nullptr && std::ranges::none_of(top->columns, is_read))
      extend = std::move(*top);
    extend.columns.insert(extend.columns.end(), columns.begin(), columns.end());
    *relation = logical::Make(std::move(extend));
  }

 private:
  // Opens the relation, and then lets it compute the delayed columns that satisfy `needed`.
  template <typename Needed>
  void OpenExcept(RelationPtr* relation, bool joined, const Needed& needed) {
    AttributeSet kept;
    Open(relation, joined).ForEach([&](Attribute attribute) {
      const auto found = definitions_.find(attribute);
      if (found != definitions_.end() && needed(attribute, found->second)) kept.Add(attribute);
    });
    Compute(relation, kept);
  }
  // Delays columns only within the relation.
  void OpenWithin(RelationPtr* relation) { Compute(relation, Open(relation)); }

  // Precondition: no column of the step is volatile. OFFSET, which applications write to have a
  // subquery computed on its own, keeps the columns too. A column that cannot fail leaves only if
  // it stands between a join and its tables, or if its subquery is only a row of values.
  void Visit(logical::Extend* node, RelationPtr*) {
    // Nested subqueries that each use a column twice would otherwise grow exponentially.
    constexpr size_t kAddedNodesMax = 400;
    const bool joined = joined_;
    Open(&node->input, joined);
    const bool is_in_the_way =
        joined && pulls_up_ && (CanJoinItsTables(node->input) || IsOneEmptyRow(node->input));
    const auto* const limit = logical::As<logical::Limit>(node->input);
    const bool stay = (limit != nullptr && limit->offset != nullptr) ||
                      std::ranges::any_of(node->columns, IsVolatile, &logical::Computed::value);
    const auto leaves = [&](logical::Computed& column) {
      const size_t nodes_max = CountNodes(*column.value) + kAddedNodesMax;
      Substitute(&column.value);
      if (stay || CountNodes(*column.value, nodes_max) > nodes_max) return false;
      return IsHarmless(column.value) ? is_in_the_way : !BelongsTo(*column.value, node->input);
    };
    for (logical::Computed& column : TakeIf(&node->columns, leaves)) {
      definitions_[column.attribute] = std::move(column.value);
      ++taken_;
    }
  }

  // Precondition: VALUES has one row, whose values read no column and cannot fail.
  void Visit(logical::Values* node, RelationPtr* step) {
    const auto is_fixed = [](const ExpressionPtr& value) {
      return AttributesOf(*value).empty() && IsHarmless(Fold(value));
    };
    if (!joined_ || !pulls_up_ || node->repeats_outer_row || node->rows.size() != 1 ||
        !std::ranges::all_of(node->rows[0], is_fixed)) {
      return VisitAny(step);
    }
    for (size_t i = 0; i < node->columns.size(); ++i)
      definitions_[node->columns[i]] = Fold(node->rows[0][i]);
    taken_ += node->columns.size();
    node->columns.clear();
    node->rows[0].clear();
  }

  void Visit(logical::Join* node, RelationPtr*) {
    const bool joined = joined_ || node->inputs.size() > 1;
    for (RelationPtr& input : node->inputs) {
      OpenExcept(&input, joined, [&](Attribute attribute, const ExpressionPtr& value) {
        return Waits(*value) && std::ranges::any_of(node->inputs, [&](const RelationPtr& other) {
                 return &other > &input && OuterAttributesOf(*other).Has(attribute);
               });
      });
    }
    for (ExpressionPtr& condition : node->conditions) Substitute(&condition);
  }

  void Visit(logical::PairJoin* node, RelationPtr*) {
    const bool full = node->kind == JoinKind::kFull;
    const bool joined = node->kind != JoinKind::kInner;
    const Conditions matched = full ? Conditions() : node->conditions;
    std::vector<logical::Computed> above;
    if (full || node->kind == JoinKind::kRight) {
      OpenNullable(&node->left, matched, &above);
    } else {
      OpenExcept(&node->left, joined, [&](Attribute attribute, const ExpressionPtr& value) {
        return Waits(*value) && OuterAttributesOf(*node->right).Has(attribute);
      });
    }
    if (full || node->kind == JoinKind::kLeft) {
      OpenNullable(&node->right, matched, &above);
    } else {
      Open(&node->right, joined);
    }
    for (ExpressionPtr& condition : node->conditions) Substitute(&condition);
    for (logical::Computed& column : above)
      definitions_[column.attribute] = std::move(column.value);
  }
  // Precondition: a column is null in the rows that the join adds. If it is not so by itself, it
  // gets a definition in `above` that tests a witness first. As in PostgreSQL, such a column stays
  // if it waits, so that it runs once for each row of its side.
  void OpenNullable(RelationPtr* side, const Conditions& matched,
                    std::vector<logical::Computed>* above) {
    std::optional<ExpressionPtr> witness;
    OpenExcept(side, /*joined=*/true, [&](Attribute attribute, const ExpressionPtr& value) {
      if (VanishesWith(value, (*side)->attributes)) return false;
      if (!pulls_up_ || Waits(*value)) return true;
      if (!witness) witness = WitnessOf(*side, matched);
      if (*witness != nullptr) above->push_back({attribute, OnlyWithWitness(*witness, value)});
      return *witness == nullptr;
    });
  }

  // As in a join, a value that waits is not copied into a subquery, which would compute it for each
  // of its own rows.
  void Visit(logical::Apply* node, RelationPtr*) {
    OpenExcept(&node->input, /*joined=*/false,
               [node](Attribute attribute, const ExpressionPtr& value) {
                 return Waits(*value) && OuterAttributesOf(node->subquery).Has(attribute);
               });
    Open(&node->subquery.query);
    if (node->subquery.value != nullptr) Substitute(&node->subquery.value);
  }

  // Every row needs the keys of these two steps.
  void Visit(logical::Sort* node, RelationPtr*) {
    std::vector<ExpressionPtr> keys;
    keys.reserve(node->keys.size());
    for (const SortKey& key : node->keys) keys.push_back(key.expression);
    OpenExceptKeys(&node->input, keys);
    for (SortKey& key : node->keys) Substitute(&key.expression);
  }
  void Visit(logical::Distinct* node, RelationPtr*) {
    OpenExceptKeys(&node->input, node->keys);
    for (ExpressionPtr& key : node->keys) Substitute(&key);
  }
  void OpenExceptKeys(RelationPtr* input, const std::vector<ExpressionPtr>& keys) {
    const AttributeSet columns = PlainColumnsAmong(keys);
    OpenExcept(input, /*joined=*/false,
               [&](Attribute attribute, const ExpressionPtr&) { return columns.Has(attribute); });
  }

  // No definition leaves a security barrier, the recheck of a locked row, or the queries that it
  // may read.
  void Visit(logical::Limit* node, RelationPtr* step) {
    if (node->barrier) return OpenWithin(&node->input);
    VisitAny(step);
  }
  void Visit(logical::LockRows* node, RelationPtr*) { OpenWithin(&node->input); }
  void Visit(logical::With* node, RelationPtr*) {
    for (logical::With::Query& query : node->queries) {
      const AttributeSet delayed = Open(&query.rows.relation);
      for (ExpressionPtr& value : query.rows.values) Substitute(&value);
      // Grouping sets read the kept rows under the same attributes.
      delayed.ForEach([this](Attribute attribute) { definitions_.erase(attribute); });
    }
    OpenWithin(&node->input);
  }

  // Above this step, the attribute of a key stands for the group's value.
  void Visit(logical::Aggregation* node, RelationPtr* step) {
    VisitAny(step);
    for (const logical::Computed& group : node->groups) definitions_.erase(group.attribute);
    for (const logical::Aggregation::Call& call : node->calls) definitions_.erase(call.result);
  }

  template <typename Other>
  void Visit(Other*, RelationPtr* step) {
    VisitAny(step);
  }
  void VisitAny(RelationPtr* step) {
    logical::VisitParts(
        &(*step)->node, [this](RelationPtr* input) { Open(input); },
        [this](ExpressionPtr* expression) { Substitute(expression); });
  }

  const bool pulls_up_;
  bool joined_ = false;  // The argument of Open(), until the step has opened an input.
  std::map<Attribute, ExpressionPtr> definitions_;  // Those that no step computes.
  size_t taken_ = 0;
};

}  // namespace

void DelayColumns(RelationPtr* relation, const std::vector<ExpressionPtr*>& outputs,
                  const Estimator& estimator) {
  if (!estimator.Allows(PlanRewrite::kDelayColumns)) return;
  ColumnDelayer delayer(estimator.Allows(PlanRewrite::kPullUp));
  const AttributeSet delayed = delayer.Open(relation);
  for (ExpressionPtr* const output : outputs) delayer.Substitute(output);
  delayer.Compute(relation, delayed);
}

}  // namespace sql
