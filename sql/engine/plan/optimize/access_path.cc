#include "sql/engine/plan/optimize/access_path.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/plan/conditions/implied_bounds.h"
#include "sql/engine/plan/conditions/normal_form.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/implication.h"
#include "sql/engine/plan/optimize/index_match.h"
#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/optimize/nearest_planner.h"
#include "sql/engine/plan/optimize/whole_keys.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/term_tests.h"

namespace sql {
namespace {

// Whether a term fails on no row, once the values that it compares the rows with are computed. An
// equality counts too if it calls no routine on the row, because an index may have its expression.
bool FailsOnlyInKeys(const TableColumns& table, const ExpressionPtr& term) {
  std::vector<ExpressionPtr> parts = PartsOf(*term);
  if (As<Call>(term) == nullptr && As<InExpression>(term) == nullptr &&
      As<ArrayComparisonExpression>(term) == nullptr)
    return IsHarmless(term);
  for (ExpressionPtr& part : parts) {
    if (IsKnown(table, part)) part = MakeConstant(part->type, Datum());
  }
  const ExpressionPtr on_row = WithParts(*term, std::move(parts));
  return IsHarmless(on_row) || (IsEquality(on_row) && !Waits(*on_row));
}

void KeepCheaper(std::optional<AccessPath> path, std::optional<AccessPath>* best) {
  if (path && (!*best || path->cost < (*best)->cost)) *best = std::move(path);
}

class PathChooser {
 public:
  explicit PathChooser(const AccessRequest& request)
      : request_(request), estimator_(*request.table.estimator), estimated_(request.conditions) {
    // A guess cannot tell whether the nulls are few.
    const bool tests_nulls = estimator_.Knows(request.table);
    for (size_t i = 0; i < request.conditions.size(); ++i) {
      AddKeyTests(request.table, request.conditions[i], i, &tests_);
      if (tests_nulls) AddNullTest(request.table, request.conditions[i], i, &tests_);
      read_.AddAll(AttributesOf(*request.conditions[i]));
    }
    read_.AddAll(request.wanted);
    for (const Index& index : request.table.table->indexes) {
      if (!index.inverted && estimator_.Allows(PlanRewrite::kExpressionIndexes))
        AddExpressionTests(index);
    }
    selectivity_ = ShareOfConditions();
  }

  AccessPath Choose() {
    const std::vector<Index>& indexes = request_.table.table->indexes;
    if (!estimator_.Allows(PlanRewrite::kIndexScans)) return PathOfAllRows(indexes.front());
    std::optional<AccessPath> best;
    std::optional<AccessPath> nearest;
    for (const Index& index : indexes) {
      if (best &&
          (request_.table.by_primary_key || !estimator_.Allows(PlanRewrite::kSecondaryIndexes))) {
        break;
      }
      if (IsOutdated(*request_.table.table, index)) {
        if (!best) best = PathOfAllRows(index);
        continue;
      }
      // No index beats a single key, so the plan need not depend on the values in a predicate.
      const bool is_settled = best && best->unique && best->covering && best->entries == 1;
      if (index.partial() && (is_settled || !HasAllRows(index))) continue;
      std::optional<AccessPath> path = index.inverted ? InvertedPathOf(index) : PathOf(index);
      // The rounds of a search by distance would ignore a condition that narrows this index.
      if (!path || path->spans.empty())
        KeepCheaper(NearestPathOf(request_, index, selectivity_), &nearest);
      KeepCheaper(std::move(path), &best);
    }
    if (nearest && nearest->index->of_vectors() && ScanLocksForLittleGain(*best))
      best = std::exchange(nearest, std::nullopt);
    // A guess cannot tell whether a search by distance reads less than a lookup.
    if (nearest &&
        (nearest->index->of_vectors() || best->spans.empty() || estimator_.Knows(request_.table)))
      KeepCheaper(std::move(nearest), &best);
    ConsiderWholeKeys(&*best);
    if (best->unique || request_.table.by_primary_key) return *std::move(best);
    ConsiderLeafIndexes(&*best);
    if (indexes.size() > 1 && !request_.conditions.empty()) estimator_.NoteChoice();
    for (size_t i = 0; request_.may_unite && i < request_.conditions.size(); ++i) {
      if (std::optional<AccessPath> united = UnionFor(i, best->cost)) best = std::move(united);
    }
    return *std::move(best);
  }

  // A scan of a small table is a little faster than a vector search, but stops all inserts.
  bool ScanLocksForLittleGain(const AccessPath& scan) {
    constexpr double kSmallTableRows = 2000;
    constexpr double kSelectiveShare = 0.02;
    return scan.spans.empty() && request_.table.rows <= kSmallTableRows &&
           selectivity_ >= kSelectiveShare && estimator_.TakesLocks();
  }

  bool FixesUniqueKey(const Index& index) {
    if (IsOutdated(*request_.table.table, index) || (index.partial() && !HasAllRows(index)))
      return false;
    const AccessPath path = PathOf(index);
    return path.unique && path.spans.size() == 1 && path.spans.front().arrays.empty();
  }

 private:
  void ConsiderWholeKeys(AccessPath* best) {
    const Table& table = *request_.table.table;
    const std::optional<KeyTest> test = FindWholeKeyTest(request_.table, request_.conditions);
    if (!test || IsOutdated(table, table.primary())) return;
    if (AccessPath path = MakePath(table.primary(), MatchWholeKeys(table, *test));
        path.cost < best->cost)
      *best = std::move(path);
  }

  // Such a path is only an estimate, because each leaf chooses its own.
  void ConsiderLeafIndexes(AccessPath* best) {
    const PartitionTree* const tree = request_.table.partitions;
    if (tree == nullptr || !estimator_.Allows(PlanRewrite::kSecondaryIndexes)) return;
    for (const Index& index : tree->leaf_indexes()) {
      if (AccessPath path = PathOf(index); path.cost < best->cost) *best = std::move(path);
    }
  }

  // Reads each branch of an OR through an index of its own, if that is clearly below `cost`.
  // Precondition: the conditions may run several times for a row, so none is volatile.
  std::optional<AccessPath> UnionFor(size_t condition, double cost) const {
    constexpr size_t kBranchesMax = 32;
    const TableColumns& table = request_.table;
    const Conditions branches = BranchesOf(table, request_.conditions[condition]);
    if (branches.empty() || !estimator_.Allows(PlanRewrite::kIndexUnions) ||
        branches.size() > kBranchesMax || std::ranges::any_of(request_.conditions, IsVolatile) ||
        (table.table->partitioning && table.partitions == nullptr) ||
        (AnyWaits(request_.conditions) && !estimator_.Allows(PlanRewrite::kCallOnce)))
      return std::nullopt;
    AccessPath path{.index = &table.table->primary(), .united = condition};
    path.rows = std::max(1.0, table.rows * selectivity_);
    double found = 0;
    for (const ExpressionPtr& term : branches) {
      Conditions terms = TermsOf(term);
      // The earlier branches may guard a term that can fail, so it runs only within the whole OR.
      const auto needs_guard = [&](const ExpressionPtr& one) {
        return !FailsOnlyInKeys(table, one);
      };
      if (!path.branches.empty() && std::erase_if(terms, needs_guard) > 0)
        terms.push_back(request_.conditions[condition]);
      Conditions branch = request_.conditions;
      branch.insert(branch.erase(branch.begin() + static_cast<ptrdiff_t>(condition)), terms.begin(),
                    terms.end());
      const AccessPath part =
          ChooseAccess({.table = table, .conditions = branch, .wanted = request_.wanted});
      path.cost += part.cost + kKeepCost * part.rows;
      found += part.rows;
      if (part.spans.empty() || 2 * path.cost > cost || runtime::Interrupted()) return std::nullopt;
      path.branches.push_back(std::move(branch));
    }
    path.rows = std::min(path.rows, found);
    return path;
  }

  // Scans the primary index without relying on its order.
  AccessPath PathOfAllRows(const Index& primary) const {
    AccessPath path{.index = &primary, .filter = request_.conditions};
    path.covering = true;
    path.cost = path.entries = request_.table.rows;
    path.rows = std::max(1.0, path.entries * selectivity_);
    return path;
  }

  // An inverted index shows that its conditions are meant to be selective.
  double ShareOfConditions() const {
    double share = 1;
    Conditions others;
    for (size_t i = 0; i < estimated_.size(); ++i) {
      std::optional<TermSpan> found;
      for (const Index& index : request_.table.table->indexes) {
        if (index.inverted && !found)
          found = TermSpanFor(request_.table, index, {request_.conditions[i]});
      }
      if (found) share *= found->selectivity;
      if (!found) others.push_back(estimated_[i]);
    }
    return share * estimator_.ShareOf(request_.table, others);
  }

  // Whether a partial index has an entry for each row that the conditions select.
  bool HasAllRows(const Index& index) const {
    const TableColumns& table = request_.table;
    return table.rules != nullptr && estimator_.Allows(PlanRewrite::kPartialIndexes) &&
           Implies(MakeAnd(request_.conditions),
                   OnAttributes(table.rules->Of(index).predicate, table.first),
                   estimator_.premises());
  }

  // Treats conditions on the index's expressions as conditions on their hidden columns.
  // Precondition: the expression is the same in all its calls, and so in its collation.
  void AddExpressionTests(const Index& index) {
    const TableColumns& table = request_.table;
    if (table.rules == nullptr) return;
    for (const ComputedColumn& key : table.rules->Of(index).expressions) {
      const ExpressionPtr indexed = OnAttributes(key.value, table.first);
      const auto to_column = [&](const ExpressionPtr& part) {
        return AlikeButForType(*part, *indexed)
                   ? MakeColumnRef(part->type, table.first + key.column, {})
                   : nullptr;
      };
      for (size_t i = 0; i < request_.conditions.size(); ++i) {
        ExpressionPtr condition = Rewrite(request_.conditions[i], to_column);
        if (const std::optional<bool> value = ValueThatTermGives(request_.conditions[i], indexed)) {
          condition = to_column(indexed);
          if (!*value) condition = MakeExpression(kBooleanType, NotExpression{condition});
        }
        if (condition == request_.conditions[i]) continue;
        AddKeyTests(table, condition, i, &tests_);
        estimated_[i] = condition;
      }
    }
  }

  // All conditions stay in the filter.
  std::optional<AccessPath> InvertedPathOf(const Index& index) const {
    if (index.of_vectors() || request_.for_lookup_join) return std::nullopt;
    std::optional<TermSpan> found = TermSpanFor(request_.table, index, request_.conditions);
    if (!found) return std::nullopt;
    AccessPath path{.index = &index,
                    .spans = {std::move(found->span)},
                    .filter = request_.conditions,
                    .covering = false};
    path.entries = std::max(1.0, request_.table.rows * found->selectivity);
    path.rows = std::clamp(request_.table.rows * selectivity_, 1.0, path.entries);
    path.cost = kLookupCost * (1 + path.entries);
    if (!request_.order.empty()) {
      path.cost += kKeepCost * path.rows;
    } else if (request_.rows_wanted < path.rows) {
      path.cost *= request_.rows_wanted / path.rows;
    }
    return path;
  }

  AccessPath PathOf(const Index& index) {
    if (index.invalid) return MakePath(index, {});
    IndexMatch match = MatchIndex(request_.table, index, tests_);
    for (size_t i = 0; i < request_.conditions.size(); ++i) {
      if (As<OrExpression>(request_.conditions[i]) == nullptr) continue;
      std::optional<IndexMatch> branches = MatchBranches(index, i);
      if (!branches && estimator_.Knows(request_.table)) SplitByBranches(index, i, &match);
      if (branches.has_value() && branches->IsNarrowerThan(match)) match = *std::move(branches);
    }
    // An index is made partial to keep it small.
    if (index.partial()) {
      const TableColumns& table = request_.table;
      const double share = estimator_.ShareOf(
          table, TermsOf(OnAttributes(table.rules->Of(index).predicate, table.first)));
      match.selectivity = estimator_.Knows(table)
                              ? std::max(selectivity_, match.selectivity * share)
                              : match.selectivity * std::min(kPartialIndexShare, share);
    }
    return MakePath(index, std::move(match));
  }

  // For a condition such as (a = 1 AND b = 2) OR (a = 3 AND b = 4), returns the spans of all
  // branches. They must be points on the same columns, so that they cannot overlap.
  std::optional<IndexMatch> MatchBranches(const Index& index, size_t condition) {
    std::optional<IndexMatch> all;
    bool exact = true;
    for (const ExpressionPtr& branch : As<OrExpression>(request_.conditions[condition])->terms) {
      // The branch's terms are numbered after the request's conditions.
      std::vector<KeyTest> tests = tests_;
      const auto* const terms = As<AndExpression>(branch);
      const size_t count = terms != nullptr ? terms->terms.size() : 1;
      const size_t first = request_.conditions.size();
      for (size_t i = 0; i < count; ++i)
        AddKeyTests(request_.table, terms != nullptr ? terms->terms[i] : branch, first + i, &tests);
      IndexMatch match = MatchIndex(request_.table, index, tests);
      const auto own = std::lower_bound(match.implied.begin(), match.implied.end(), first);
      exact &= static_cast<size_t>(match.implied.end() - own) == count;
      match.implied.erase(own, match.implied.end());
      if (match.prefix == 0 || match.range) return std::nullopt;
      if (!all.has_value()) {
        all = std::move(match);
        continue;
      }
      if (match.prefix != all->prefix || match.implied != all->implied ||
          all->spans.size() + match.spans.size() > kSpansMax)
        return std::nullopt;
      all->selectivity += match.selectivity;
      all->points += match.points;
      all->single = 0;
      std::move(match.spans.begin(), match.spans.end(), std::back_inserter(all->spans));
    }
    if (all.has_value() && exact) all->implied.push_back(condition);
    return all;
  }

  // (a, b) > (1, 2) is a > 1 OR (a = 1 AND b > 2), so its branches reach further into the index
  // than its bound a >= 1. Their spans may overlap, and all conditions stay in the filter.
  void SplitByBranches(const Index& index, size_t condition, IndexMatch* whole) const {
    IndexMatch all{.prefix = whole->prefix,
                   .single = whole->single,
                   .points = 0,
                   .range = true,
                   .selectivity = 0};
    bool is_deeper = false;
    for (const ExpressionPtr& branch : As<OrExpression>(request_.conditions[condition])->terms) {
      std::vector<KeyTest> tests;
      for (const ExpressionPtr& term : TermsOf(branch))
        AddKeyTests(request_.table, term, condition, &tests);
      tests.insert(tests.end(), tests_.begin(), tests_.end());
      IndexMatch match = MatchIndex(request_.table, index, tests);
      if ((match.prefix <= whole->prefix && !match.range) ||
          all.spans.size() + match.spans.size() > kSpansMax)
        return;
      is_deeper |= match.prefix > whole->prefix;
      all.points += match.points;
      all.selectivity += match.selectivity;
      std::ranges::move(match.spans, std::back_inserter(all.spans));
    }
    // The estimates of adjacent spans need not add up exactly.
    if (!is_deeper || all.selectivity > 2 * whole->selectivity) return;
    all.selectivity = std::min(all.selectivity, whole->selectivity);
    *whole = std::move(all);
  }

  AccessPath MakePath(const Index& index, IndexMatch match) {
    AccessPath path{.index = &index};
    path.unique =
        index.unique && match.prefix == index.columns.size() &&
        std::ranges::all_of(match.spans, [](const KeySpan& span) { return span.nulls.empty(); });
    path.covering = Covers(index);
    ChooseOrder(match, &path);

    const double entries = path.unique
                               ? match.points
                               : std::max(match.points, request_.table.rows * match.selectivity);
    path.entries = entries;
    path.rows = std::min(entries, std::max(1.0, request_.table.rows * selectivity_));
    // A whole key names one leaf, and each leaf has a primary index.
    const bool whole_key = !match.spans.empty() && match.spans.front().whole_key;
    const double places = PartitionsSearched() * BucketsToSearch(index, match.prefix);
    path.cost = kLookupCost * match.points * (whole_key ? 1 : places) +
                entries * (path.covering ? 1 : kLookupCost);
    if (!whole_key && (match.prefix > 0 || match.range))
      path.cost += estimator_.RowsOutside(request_.table, index);
    if (match.prefix == 0 && !match.range && entries < kTableRowsMin && !index.partial())
      path.cost += kTableRowsMin - entries;
    const bool sorted = path.ordering.Satisfies(request_.order);
    if (!sorted) {
      path.cost += kKeepCost * path.rows;
    } else if (request_.rows_wanted < path.rows &&
               (!request_.for_lookup_join || match.prefix > 0)) {
      // The scan stops once it has enough rows.
      path.cost *= request_.rows_wanted / path.rows;
    }

    for (size_t i = 0; i < request_.conditions.size(); ++i) {
      if (!std::binary_search(match.implied.begin(), match.implied.end(), i))
        path.filter.push_back(request_.conditions[i]);
    }
    if (match.prefix > 0 || match.range) path.spans = std::move(match.spans);
    return path;
  }

  // Sets the ordering and the direction of a path.
  void ChooseOrder(const IndexMatch& match, AccessPath* path) const {
    const std::vector<OrderColumn>& order = request_.order;
    path->ordering = OrderingOf(*path->index, match);
    if (!path->ordering.Satisfies(order)) {
      Ordering turned = path->ordering;
      for (OrderColumn& column : turned.columns) {
        column.order.descending = !column.order.descending;
        column.order.nulls_first = !column.order.nulls_first;
      }
      path->backward = turned.Satisfies(order);
      if (path->backward) path->ordering = std::move(turned);
    }
    if (BucketsToSearch(*path->index, match.single) == 1) return;
    // Buckets are merged only for an order that is asked for.
    Ordering unmerged{.constants = path->ordering.constants};
    if (unmerged.Satisfies(order) || !path->ordering.Satisfies(order))
      path->ordering = std::move(unmerged);
  }

  // Estimates in how many partitions each span is looked up.
  double PartitionsSearched() const {
    const PartitionTree* const tree = request_.table.partitions;
    if (tree == nullptr) return 1;
    const std::vector<ExpressionPtr>& keys = tree->node(0).level.keys;
    const ColumnRef* const key = keys.empty() ? nullptr : As<ColumnRef>(keys.front());
    const bool pruned =
        key != nullptr && std::ranges::count(tests_, key->slot, &KeyTest::column) > 0;
    return pruned ? 1 : std::max(1.0, static_cast<double>(tree->leaves().size()));
  }

  bool Covers(const Index& index) const {
    const Table& table = *request_.table.table;
    if (&index == &table.primary()) return true;
    bool covers = true;
    read_.ForEach([&](Attribute attribute) {
      if (!request_.table.Has(attribute)) return;
      const size_t column = attribute - request_.table.first;
      const auto is_it = [&](const IndexColumn& other) { return other.column == column; };
      covers &=
          std::any_of(index.columns.begin(), index.columns.end(), is_it) ||
          std::any_of(table.primary().columns.begin(), table.primary().columns.end(), is_it) ||
          std::find(index.include.begin(), index.include.end(), column) != index.include.end();
    });
    return covers;
  }

  // Entries are in the order of the index's columns, then of the primary key's.
  Ordering OrderingOf(const Index& index, const IndexMatch& match) const {
    Ordering ordering;
    const Table& table = *request_.table.table;
    const auto add = [&](const IndexColumn& column) {
      ordering.columns.push_back({.attribute = AttributeInOrders(index, column),
                                  .order = column.order,
                                  .not_null = table.columns[column.column].not_null});
    };
    for (size_t i = 0; i < index.columns.size(); ++i) {
      if (index.columns[i].by_extent) return ordering;
      if (i < match.single) {
        ordering.constants.Add(AttributeInOrders(index, index.columns[i]));
      } else {
        add(index.columns[i]);
      }
    }
    if (&index != &table.primary()) {
      for (const IndexColumn& column : table.primary().columns) add(column);
    }
    ordering.total = true;
    return ordering;
  }

  Attribute AttributeInOrders(const Index& index, const IndexColumn& column) const {
    const TableColumns& table = request_.table;
    const Attribute own = table.first + column.column;
    if (table.rules == nullptr || request_.order.empty() ||
        !table.table->columns[column.column].is_index_expression()) {
      return own;
    }
    for (const ComputedColumn& key : table.rules->Of(index).expressions) {
      if (key.column != column.column) continue;
      const Type& type = table.table->columns[key.column].type;
      return IndexedValueOf(table, *Relabelled(OnAttributes(key.value, table.first), type))
          .value_or(own);
    }
    return own;
  }

  const AccessRequest& request_;
  Estimator& estimator_;
  Conditions estimated_;  // The conditions, with hidden columns for index expressions.
  std::vector<KeyTest> tests_;
  AttributeSet read_;
  double selectivity_ = 1;
};

}  // namespace

AccessPath ChooseAccess(const AccessRequest& request) { return PathChooser(request).Choose(); }

bool FixesUniqueKey(const AccessRequest& request, const Index& index) {
  return index.unique && PathChooser(request).FixesUniqueKey(index);
}

Conditions BranchesOf(const TableColumns& table, const ExpressionPtr& condition) {
  Conditions branches;
  if (const auto* const any = As<OrExpression>(condition)) {
    for (const ExpressionPtr& term : any->terms) {
      Conditions inner = BranchesOf(table, term);
      MoveBehind(&branches, inner.empty() ? Conditions{term} : std::move(inner));
    }
  } else if (const auto* const in = As<InExpression>(condition);
             in != nullptr &&
             (IsKnown(table, in->operand) ? AttributesOf(in->values).HasAnyOf(table.attributes())
                                          : OperandOfOrderedCast(in->operand) != nullptr)) {
    for (const ExpressionPtr& value : in->values)
      branches.push_back(MakeExpression(kBooleanType, Call{in->equal, {in->operand, value}}));
  }
  return branches;
}

void ReplaceKeys(AccessPath* path, absl::FunctionRef<ExpressionPtr(const ExpressionPtr&)> replace) {
  for (KeySpan& span : path->spans) {
    for (ExpressionPtr& value : span.prefix) value = replace(value);
    for (KeySpan::Bound& bound : span.low) bound.value = replace(bound.value);
    for (KeySpan::Bound& bound : span.high) bound.value = replace(bound.value);
  }
}

}  // namespace sql
