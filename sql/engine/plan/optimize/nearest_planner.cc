#include "sql/engine/plan/optimize/nearest_planner.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "sql/engine/expression/terms/inverted_index.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/plan/bind/same_subquery.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/physical_planner.h"

namespace sql {
namespace {

// Returns the step that makes the attribute. It looks only through steps whose result for one row
// with that attribute does not depend on the other such rows, so that those may stay unread.
const logical::Relation::Node& RowwiseSourceOf(const logical::Relation& rows, Attribute attribute) {
  std::vector<logical::RelationPtr> inputs;
  if (const auto* const join = std::get_if<logical::Join>(&rows.node)) {
    inputs = join->inputs;
  } else if (const auto* const pair = std::get_if<logical::PairJoin>(&rows.node)) {
    if (pair->kind != JoinKind::kFull)
      inputs = {pair->kind == JoinKind::kRight ? pair->right : pair->left};
  } else if (const auto* const extend = std::get_if<logical::Extend>(&rows.node)) {
    inputs = {extend->input};
  } else if (const auto* const apply = std::get_if<logical::Apply>(&rows.node)) {
    inputs = {apply->input};
  } else if (const auto* const limit = std::get_if<logical::Limit>(&rows.node)) {
    if (limit->barrier) inputs = {limit->input};
  }
  for (const logical::RelationPtr& input : inputs) {
    if (input->attributes.Has(attribute)) return RowwiseSourceOf(*input, attribute);
  }
  return rows.node;
}

// If the value is a column that `rows` computes, returns its expression.
ExpressionPtr ComputationOf(const ExpressionPtr& value, const logical::Relation& rows) {
  const ColumnRef* const column = As<ColumnRef>(value);
  if (column == nullptr || !rows.attributes.Has(column->slot)) return value;
  const auto* const extend = std::get_if<logical::Extend>(&RowwiseSourceOf(rows, column->slot));
  if (extend == nullptr) return value;
  const auto found =
      std::ranges::find(extend->columns, column->slot, &logical::Computed::attribute);
  return ComputationOf(found->value, *extend->input);
}

// Returns the one table that the value reads, or null. A partition may have indexes of its own.
const TableColumns* SearchableTableOf(const Expression& value, const logical::Relation& rows) {
  const AttributeSet read = AttributesOf(value);
  const logical::Scan* scan = nullptr;
  read.ForEach([&](Attribute attribute) {
    scan = std::get_if<logical::Scan>(&RowwiseSourceOf(rows, attribute));
  });
  if (scan == nullptr || !scan->table.attributes().HasAll(read) || Waits(value)) return nullptr;
  const auto may_serve = [](const Index& index) {
    return index.inverted || index.columns.front().by_extent;
  };
  const bool may_have_index = scan->table.partitions != nullptr ||
                              std::ranges::any_of(scan->table.table->indexes, may_serve);
  return may_have_index ? &scan->table : nullptr;
}

// Returns the subqueries of `rows` that the target reads, or nullopt if it may differ between rows.
std::optional<std::vector<const logical::Subquery*>> SubqueriesOfTarget(
    const ExpressionPtr& target, const logical::Relation& rows, Binding* binding) {
  std::vector<const logical::Subquery*> subqueries;
  bool fixed = !IsVolatile(target);
  AttributesOf(*target).ForEach([&](Attribute attribute) {
    if (!rows.attributes.Has(attribute)) return;
    const logical::Relation::Node& source = RowwiseSourceOf(rows, attribute);
    const auto* const apply = std::get_if<logical::Apply>(&source);
    const auto* const subquery =
        apply != nullptr ? &apply->subquery : std::get_if<logical::Subquery>(&source);
    fixed = fixed && subquery != nullptr && !IsVolatileSubquery(binding, *subquery) &&
            !OuterAttributesOf(*subquery).HasAnyOf(rows.attributes);
    subqueries.push_back(subquery);
  });
  if (!fixed) return std::nullopt;
  return subqueries;
}

// Whether a column of the index has the operand of the search.
bool HasOperand(const TableColumns& table, const Index& index, size_t place,
                const NearestSearch& search) {
  const size_t indexed = index.columns[place].column;
  if (const ColumnRef* const column = As<ColumnRef>(search.vector)) return column->slot == indexed;
  return table.rules != nullptr &&
         std::ranges::any_of(table.rules->Of(index).expressions, [&](const ComputedColumn& key) {
           return key.column == indexed && AlikeButForType(*search.vector, *key.value);
         });
}

// Returns the span for the rounds of a widening scan, or nullopt if the index cannot serve them.
std::optional<KeySpan> SpanForRounds(const TableColumns& table, const Index& index,
                                     const NearestSearch& search) {
  const IndexSupport& support = *search.distance->index;
  const ExpressionPtr target =
      MakeExpression(search.distance->arguments[1 - search.side], VariableRef{search.target});
  if (!index.inverted) {
    const bool serves = index.columns.front().by_extent && HasOperand(table, index, 0, search) &&
                        (target->type.id == TypeId::kPoint || target->type.id == TypeId::kCube);
    return serves ? std::optional(KeySpan{.low = {{.value = target}}}) : std::nullopt;
  }
  KeySpan::Search terms{.test = search.distance,
                        .query = search.side == 0 ? support.left : support.right,
                        .column_first = search.side == 0};
  const InvertedIndex classes(*table.table, index);
  for (; terms.query != nullptr && terms.column < index.columns.size(); ++terms.column) {
    if (classes.Has(terms.column, support.terms) && HasOperand(table, index, terms.column, search))
      return KeySpan{.prefix = {target}, .search = terms};
  }
  return std::nullopt;
}

bool Widens(const Function& distance) {
  return distance.index != nullptr && distance.index->around != nullptr;
}

// Returns about how many entries a search of a vector index reads to fetch this number of rows. It
// reads far more than it fetches, so a plain scan wins if its conditions leave few rows to compare.
double EntriesSearched(double fetched) {
  constexpr double kEntriesMin = 2000;
  constexpr double kEntriesPerFetch = 32;
  return std::max(kEntriesMin, kEntriesPerFetch * fetched);
}

}  // namespace

std::optional<AccessPath> NearestPathOf(const AccessRequest& request, const Index& index,
                                        double share) {
  // An entry is far smaller than a row with its vector.
  constexpr double kEntryCost = 0.25;
  // A fetch brings the vector even if the conditions reject its row, and a plain scan does not.
  constexpr double kFetchCost = 3 * kLookupCost;
  // A widening scan reads about so many ranges of keys, and so many rows for each that it needs.
  constexpr double kRangesRead = 50;
  constexpr double kRowsPerResult = 8;
  const NearestSearchPtr search = SearchOf(request.order);
  const TableColumns& table = request.table;
  if (search == nullptr || request.for_lookup_join || !table.Has(request.order.front().attribute) ||
      index.invalid || index.of_vectors() == Widens(*search->distance))
    return std::nullopt;
  AccessPath path{.index = &index,
                  .filter = request.conditions,
                  .covering = false,
                  .ordering = {.columns = request.order}};
  path.rows = std::max(1.0, table.rows * share);
  // The predicate of a partial index is taken to be the selective part of the conditions.
  const double indexed = index.partial() ? path.rows : table.rows;
  const double needed = indexed * std::min(1.0, request.rows_wanted / path.rows);
  if (index.of_vectors()) {
    if (OperatorOf(VectorIndex(*table.table, index).metric()) != search->distance->name ||
        !HasOperand(table, index, 0, *search))
      return std::nullopt;
    path.entries = std::min(indexed, EntriesSearched(needed));
    path.cost = kEntryCost * path.entries + kFetchCost * needed;
    return path;
  }
  std::optional<KeySpan> span = SpanForRounds(table, index, *search);
  if (!span) return std::nullopt;
  path.spans = {*std::move(span)};
  path.entries = std::min(indexed, kRowsPerResult * needed);
  path.cost = kLookupCost * (kRangesRead + path.entries);
  return path;
}

std::optional<Step> PhysicalPlanner::SortNearest(const logical::Relation& rows,
                                                 const std::vector<SortKey>& keys,
                                                 const Wanted& wanted) {
  const SortKey& first = keys.front();
  if (wanted.first == nullptr || !wanted.order.empty() || first.order.descending ||
      first.order.nulls_first || RepresentationOf(first.expression->type) != Datum::Kind::kReal)
    return std::nullopt;
  const ExpressionPtr distance = ComputationOf(first.expression, rows);
  const Call* const call = As<Call>(distance);
  if (call == nullptr || !call->function->is_operator ||
      (call->function->extension != "vector" && !Widens(*call->function)))
    return std::nullopt;
  for (const size_t side : {0, 1}) {
    const ExpressionPtr vector = ComputationOf(call->arguments[side], rows);
    const ExpressionPtr target = ComputationOf(call->arguments[1 - side], rows);
    const TableColumns* const table = SearchableTableOf(*vector, rows);
    const auto subqueries = SubqueriesOfTarget(target, rows, &binding_);
    if (table == nullptr || !subqueries) continue;
    const auto search = std::make_shared<const NearestSearch>(
        NearestSearch{.distance = call->function,
                      .vector = Lower(vector, RowLayout(*table->table, table->first)),
                      .side = side,
                      .target = binding_.AddVariable(),
                      .count = binding_.AddVariable(),
                      .cutoff = binding_.AddVariable()});
    Wanted below{.attributes = wanted.attributes, .rows = wanted.rows};
    for (const SortKey& key : keys) AddAttributes(*key.expression, &below.attributes);
    AttributesOf(*vector).ForEach(
        [&](Attribute column) { below.order = {{.attribute = column, .nearest = search}}; });
    binding_.estimator().NoteChoice();
    Step input = Build(rows, below);
    Step one_row = MakeStep(ValuesPlan{.rows = {{}}}, {}, 1);
    for (const logical::Subquery* subquery : *subqueries)
      one_row = Apply(std::move(one_row), *subquery);
    SortPlan sort{.input = nullptr,
                  .keys = LowerOn(keys, &input),
                  .limit = Lower(wanted.first, {}),
                  .nearest = search,
                  .target = Project(std::move(one_row), {{.name = {}, .value = target}}).plan};
    sort.input = input.plan;
    return MakeStep(std::move(sort), std::move(input.layout),
                    std::min(input.plan->rows, wanted.rows));
  }
  return std::nullopt;
}

}  // namespace sql
