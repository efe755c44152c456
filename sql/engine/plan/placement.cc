#include "sql/engine/plan/placement.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/conditions/conditions.h"

namespace sql {
namespace {

using logical::RelationPtr;

bool GivesAnyOf(const logical::FunctionScan& function, const AttributeSet& wanted) {
  return std::any_of(function.columns.begin(), function.columns.end(),
                     [&](Attribute column) { return wanted.Has(column); });
}

// Makes the function number its rows, and returns that column.
ExpressionPtr OrdinalityOf(Binding* binding, logical::FunctionScan* function) {
  if (!std::exchange(function->with_ordinality, true))
    function->columns.push_back(binding->Add("ordinality", kBigintType));
  return binding->Ref(function->columns.back());
}

// The functions' rows side by side: a full join on their row numbers.
absl::StatusOr<RelationPtr> SideBySide(Binding* binding,
                                       std::vector<logical::FunctionScan> functions) {
  logical::FunctionScan& first = functions.front();
  const bool only_arrays =
      std::all_of(functions.begin(), functions.end(), [&first](const auto& function) {
        return function.function == first.function && function.function->variadic &&
               !function.with_ordinality;
      });
  if (only_arrays || functions.size() == 1) {
    // unnest() takes several arrays itself.
    for (size_t i = 1; i < functions.size(); ++i) {
      MoveBehind(&first.arguments, std::move(functions[i].arguments));
      first.columns.insert(first.columns.end(), functions[i].columns.begin(),
                           functions[i].columns.end());
    }
    return logical::Make(std::move(first));
  }
  std::vector<ExpressionPtr> numbers = {OrdinalityOf(binding, &first)};
  RelationPtr rows = logical::Make(std::move(first));
  for (size_t i = 1; i < functions.size(); ++i) {
    ASSIGN_OR_RETURN(const ExpressionPtr number, binding->resolver().MakeCoalesce(numbers, -1));
    numbers.push_back(OrdinalityOf(binding, &functions[i]));
    ASSIGN_OR_RETURN(const ExpressionPtr equal,
                     binding->resolver().MakeOperator("=", {number, numbers.back()}, -1));
    rows = logical::Make(logical::PairJoin{.kind = JoinKind::kFull,
                                           .left = std::move(rows),
                                           .right = logical::Make(std::move(functions[i])),
                                           .conditions = {equal}});
  }
  return rows;
}

RelationPtr ForEachRow(RelationPtr relation, RelationPtr rows) {
  const auto* const values = logical::As<logical::Values>(relation);
  if (values != nullptr && values->rows.size() == 1 && values->columns.empty()) return rows;
  return logical::Make(logical::PairJoin{.kind = JoinKind::kInner,
                                         .left = std::move(relation),
                                         .right = std::move(rows),
                                         .conditions = {}});
}

}  // namespace

AttributeSet DependenciesOf(const Found& found, AttributeSet wanted) {
  for (AttributeSet fresh = wanted; !fresh.empty();) {
    AttributeSet next;
    for (const logical::Subquery& subquery : found.subqueries) {
      if (fresh.Has(subquery.result)) next.AddAll(OuterAttributesOf(subquery));
    }
    for (const logical::FunctionScan& function : found.row_functions) {
      if (GivesAnyOf(function, fresh)) next.AddAll(AttributesOf(function.arguments));
    }
    next.Remove(wanted);
    wanted.AddAll(next);
    fresh = std::move(next);
  }
  return wanted;
}

AttributeSet RowFunctionColumns(const Found& found) {
  AttributeSet columns;
  for (const logical::FunctionScan& function : found.row_functions) {
    for (const Attribute column : function.columns) columns.Add(column);
  }
  return columns;
}

RelationPtr PlaceSubqueries(RelationPtr relation, const AttributeSet& wanted, Found* found) {
  const AttributeSet needed = DependenciesOf(*found, wanted);
  const auto is_needed = [&](const logical::Subquery& subquery) {
    return needed.Has(subquery.result);
  };
  return ApplySubqueries(std::move(relation), TakeIf(&found->subqueries, is_needed));
}

absl::StatusOr<RelationPtr> PlaceRowFunctions(Binding* binding, RelationPtr relation,
                                              const AttributeSet& wanted, Found* found) {
  const AttributeSet needed = DependenciesOf(*found, wanted);
  // Each round places the functions whose arguments hold no other function that is still to place.
  for (;;) {
    const AttributeSet unplaced = RowFunctionColumns(*found);
    AttributeSet ready;
    AttributeSet arguments;
    for (const logical::FunctionScan& function : found->row_functions) {
      const AttributeSet own = DependenciesOf(*found, AttributesOf(function.arguments));
      if (!GivesAnyOf(function, needed) || own.HasAnyOf(unplaced)) continue;
      for (const Attribute column : function.columns) ready.Add(column);
      arguments.AddAll(own);
    }
    if (ready.empty()) return relation;
    const auto is_ready = [&](const logical::FunctionScan& function) {
      return GivesAnyOf(function, ready);
    };
    ASSIGN_OR_RETURN(RelationPtr rows,
                     SideBySide(binding, TakeIf(&found->row_functions, is_ready)));
    relation = ForEachRow(PlaceSubqueries(std::move(relation), arguments, found), std::move(rows));
  }
}

}  // namespace sql
