#include "sql/engine/plan/optimize/unique_rows.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <variant>
#include <vector>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/conditions/normal_form.h"
#include "sql/engine/plan/optimize/access_path.h"
#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/rewrites.h"

namespace sql {
namespace {

// Whether a condition equates `value` with one that reads none of `own`. An equality under another
// collation, or of another type, has a call around `value`, and so does not count.
bool EquatesWithGiven(const Conditions& conditions, const ExpressionPtr& value,
                      const AttributeSet& own) {
  return std::ranges::any_of(conditions, [&](const ExpressionPtr& condition) {
    if (IsVolatile(condition)) return false;
    if (ValueThatTermGives(condition, value).has_value()) return true;
    if (!IsEquality(condition)) return false;
    const std::vector<ExpressionPtr>& sides = As<Call>(condition)->arguments;
    const auto fixes = [&](size_t side) {
      return AlikeButForType(*sides[side], *value) && !AttributesOf(*sides[1 - side]).HasAnyOf(own);
    };
    return fixes(0) || fixes(1);
  });
}

// Adds conditions that hold in all rows of the relation. `own` gets the attributes of each step
// that has one of them.
void CollectFilters(const logical::Relation& relation, Conditions* conditions, AttributeSet* own) {
  own->AddAll(relation.attributes);
  const auto below = [&](const logical::RelationPtr& input) {
    CollectFilters(*input, conditions, own);
  };
  if (const auto* const join = std::get_if<logical::Join>(&relation.node)) {
    MoveBehind(conditions, join->conditions);
    std::ranges::for_each(join->inputs, below);
  } else if (const auto* const pair = std::get_if<logical::PairJoin>(&relation.node)) {
    if (pair->kind != JoinKind::kFull)
      below(pair->kind == JoinKind::kRight ? pair->right : pair->left);
  } else if (const auto* const extend = std::get_if<logical::Extend>(&relation.node)) {
    below(extend->input);
  } else if (const auto* const sort = std::get_if<logical::Sort>(&relation.node)) {
    below(sort->input);
  } else if (const auto* const limit = std::get_if<logical::Limit>(&relation.node)) {
    below(limit->input);
  }
}

struct OneRowProof {
  const Binding& binding;
  const logical::Relation& relation;
  const Conditions& conditions;

  // Tries the proof for an input, with those of `terms` that read none of `unknown`.
  bool HoldsFor(const logical::RelationPtr& input, const Conditions& terms,
                AttributeSet unknown) const {
    unknown.Remove(input->attributes);
    Conditions usable;
    std::ranges::copy_if(terms, std::back_inserter(usable), [&unknown](const ExpressionPtr& term) {
      return !AttributesOf(*term).HasAnyOf(unknown);
    });
    return HasOneRowAtMost(binding, *input, usable);
  }
  bool HoldsFor(const logical::RelationPtr& input) const {
    return HoldsFor(input, conditions, relation.attributes);
  }

  // A snapshot may be older than a secondary index, or than a key across partitions.
  bool operator()(const logical::Scan& node) const {
    const Table& table = *node.table.table;
    return std::ranges::any_of(table.indexes, [&](const Index& index) {
      return (&index == &table.primary() ||
              binding.estimator().Allows(PlanRewrite::kSecondaryIndexes)) &&
             !(index.across_partitions && binding.catalog().is_draft()) &&
             FixesUniqueKey({.table = node.table, .conditions = conditions}, index);
    });
  }
  bool operator()(const logical::Values& node) const { return node.rows.size() <= 1; }
  bool operator()(const logical::Subquery&) const { return true; }

  // Once an input has one row at most, its columns are given for the others.
  bool operator()(const logical::Join& node) const {
    Conditions terms = conditions;
    MoveBehind(&terms, node.conditions);
    AttributeSet unknown = relation.attributes;
    std::vector<logical::RelationPtr> open = node.inputs;
    while (!open.empty()) {
      const auto next = std::ranges::find_if(open, [&](const logical::RelationPtr& input) {
        return !OuterAttributesOf(*input).HasAnyOf(unknown) && HoldsFor(input, terms, unknown);
      });
      if (next == open.end() || runtime::Interrupted()) return false;
      unknown.Remove((*next)->attributes);
      open.erase(next);
    }
    return true;
  }
  bool operator()(const logical::PairJoin& node) const {
    if (node.kind == JoinKind::kFull) return false;
    const bool turned = node.kind == JoinKind::kRight;
    return HoldsFor(turned ? node.right : node.left) &&
           (node.kind >= JoinKind::kSemi ||
            HasOneRowAtMost(binding, turned ? *node.left : *node.right, node.conditions));
  }

  bool operator()(const logical::Aggregation& node) const {
    return std::ranges::all_of(node.groups, [&](const logical::Computed& group) {
      const ExpressionPtr key = binding.Ref(group.attribute);
      return EquatesWithGiven(conditions, key, relation.attributes) ||
             IsSameInAllRows(*node.input, group.value);
    });
  }
  bool operator()(const logical::Distinct& node) const {
    const auto is_given = [&](const ExpressionPtr& key) {
      return EquatesWithGiven(conditions, key, relation.attributes) ||
             IsSameInAllRows(*node.input, key);
    };
    return std::ranges::all_of(node.keys, is_given) || HoldsFor(node.input);
  }
  bool operator()(const logical::SetOperation& node) const {
    return node.kind != logical::SetOperation::Kind::kUnionAll && !node.all &&
           std::ranges::all_of(node.columns, [&](Attribute column) {
             return EquatesWithGiven(conditions, binding.Ref(column), relation.attributes);
           });
  }
  bool operator()(const logical::Limit& node) const {
    const Constant* const count =
        node.count != nullptr && node.ties.empty() ? As<Constant>(node.count) : nullptr;
    return (count != nullptr && !count->value.is_null() && count->value.integer() == 1) ||
           HoldsFor(node.input);
  }
  // The other steps with an input return each of its rows at most once.
  template <typename Other>
  bool operator()([[maybe_unused]] const Other& node) const {
    if constexpr (requires { node.input; }) {
      return HoldsFor(node.input);
    } else {
      return false;
    }
  }
};

}  // namespace

bool HasOneRowAtMost(const Binding& binding, const logical::Relation& relation,
                     const Conditions& conditions) {
  return std::visit(OneRowProof{binding, relation, conditions}, relation.node);
}

bool IsSameInAllRows(const logical::Relation& relation, const ExpressionPtr& value) {
  if (IsVolatile(value)) return false;
  Conditions conditions;
  AttributeSet own;
  CollectFilters(relation, &conditions, &own);
  return !AttributesOf(*value).HasAnyOf(own) || EquatesWithGiven(conditions, value, own);
}

bool TellsEqualKeysApart(const ExpressionPtr& condition, const AttributeSet& keys) {
  if (const ColumnRef* const column = As<ColumnRef>(condition))
    return keys.Has(column->slot) && EqualValuesMayDiffer(condition->type);
  const Function* function = nullptr;
  if (const Call* const call = As<Call>(condition)) function = call->function;
  if (const auto* const in = As<InExpression>(condition)) function = in->equal;
  if (const auto* const any = As<ArrayComparisonExpression>(condition)) function = any->function;
  const bool compares = function != nullptr ? function->comparison != Comparison::kNone
                                            : As<IsNullExpression>(condition) != nullptr;
  return std::ranges::any_of(PartsOf(*condition), [&](const ExpressionPtr& part) {
    return !(compares && IsLeaf(*part)) && TellsEqualKeysApart(part, keys);
  });
}

bool DependsOnlyOnKeys(const ExpressionPtr& condition, const std::vector<ExpressionPtr>& keys,
                       AttributeSet all) {
  const ExpressionPtr rest = Rewrite(condition, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const auto is_it = [&part](const ExpressionPtr& key) {
      return !IsLeaf(*key) && !EqualValuesMayDiffer(key->type) && AlikeButForType(*key, *part);
    };
    return std::ranges::any_of(keys, is_it) ? MakeConstant(part->type, Datum()) : nullptr;
  });
  const AttributeSet columns = PlainColumnsAmong(keys);
  const AttributeSet read = AttributesOf(*rest);
  all.Remove(columns);
  return (rest != condition || read.HasAnyOf(columns)) && !read.HasAnyOf(all) &&
         !TellsEqualKeysApart(rest, columns);
}

}  // namespace sql
