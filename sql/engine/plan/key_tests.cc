#include "sql/engine/plan/key_tests.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/plan/conditions/implied_bounds.h"
#include "sql/engine/plan/conditions/normal_form.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/rows/extent.h"

namespace sql {
namespace {

std::optional<size_t> ColumnOf(const TableColumns& table, const ExpressionPtr& expression) {
  const ColumnRef* const column = As<ColumnRef>(expression);
  if (column == nullptr || !table.Has(column->slot)) return std::nullopt;
  return column->slot - table.first;
}

template <const IndexSupport* kSupport>
std::string PrefixOfPattern(const std::string& pattern) {
  return kSupport->prefix(pattern);
}

// Returns the least text above all that start with `prefix`. No text has the byte 0xff.
std::string EndOfPrefix(const std::string& prefix) {
  std::string end = prefix;
  while (!end.empty() && static_cast<unsigned char>(end.back()) == 0xff) end.pop_back();
  if (end.empty()) return "\xff";
  end.back() = static_cast<char>(end.back() + 1);
  return end;
}

// Returns an expression for the start of every text that matches the pattern, or null.
ExpressionPtr PrefixCall(const IndexSupport* support, const ExpressionPtr& pattern) {
  const Type& type = pattern->type;
  if (support == &kLikeSupport)
    return InternalCall<PrefixOfPattern<&kLikeSupport>, true>("like_prefix", type, {pattern});
  if (support == &kRegexSupport)
    return InternalCall<PrefixOfPattern<&kRegexSupport>, true>("regex_prefix", type, {pattern});
  return support == &kStartsWithSupport ? pattern : nullptr;
}

// Derives the range ['abc', 'abd') from column LIKE 'abc%'. Unless the pattern is a constant, each
// run computes the bounds. They are right for any pattern, and span all texts if it has no prefix.
void AddPrefixTests(const TableColumns& table, KeyTest test, const Call& call,
                    std::vector<KeyTest>* tests) {
  const IndexSupport* const support = call.function->index;
  if (support == nullptr || support->prefix == nullptr) return;
  if (!call.arguments[0]->type.collation.compares_bytes()) return;
  const ExpressionPtr& pattern = call.arguments[1];
  ExpressionPtr start;
  ExpressionPtr end;
  if (const auto* const constant = std::get_if<Constant>(&pattern->node)) {
    const std::string prefix =
        constant->value.is_null() ? "" : support->prefix(constant->value.text());
    if (prefix.empty()) return;
    start = MakeConstant(pattern->type, Datum(prefix));
    end = MakeConstant(pattern->type, Datum(EndOfPrefix(prefix)));
  } else {
    if (!IsInOrderedIndex(table, test.column) || !AttributesOf(*pattern).empty() ||
        IsVolatile(pattern) || table.estimator == nullptr ||
        !table.estimator->Allows(PlanRewrite::kParameterValues))
      return;
    start = PrefixCall(support, pattern);
    if (start == nullptr || table.estimator->premises()->Ask(
                                kTextType, start, Datum(std::string())) == Standing::kEqual)
      return;
    end = InternalCall<EndOfPrefix, true>("prefix_end", pattern->type, {start});
  }
  test.exact = false;
  test.comparison = Comparison::kGreaterEqual;
  test.values = {std::move(start)};
  tests->push_back(test);
  test.comparison = Comparison::kLess;
  test.values = {std::move(end)};
  tests->push_back(std::move(test));
}

// Whether the operator holds only for values whose extents overlap or touch, or are empty.
bool NeedsOverlap(const Function& function) {
  if (function.comparison == Comparison::kEqual)
    return HasExtent(function.arguments[0]) || function.arguments[0] == Type{TypeId::kCube};
  return function.index != nullptr && function.index->needs_overlap;
}

void AddOverlapTest(const TableColumns& table, const Call& call, size_t number,
                    std::vector<KeyTest>* tests) {
  for (const size_t side : {0, 1}) {
    const std::optional<size_t> column = ColumnOf(table, call.arguments[side]);
    const ExpressionPtr& value = call.arguments[1 - side];
    if (!column.has_value() || !IsKnown(table, value)) continue;
    // The element of a user's range may have an extent too, but on another line.
    if (call.function->arguments[side].id == TypeId::kUnknown) continue;
    tests->push_back({.column = *column,
                      .comparison = Comparison::kNone,
                      .values = {value},
                      .condition = number,
                      .exact = false});
  }
}

void AddCallTests(const TableColumns& table, const Call& call, size_t number,
                  std::vector<KeyTest>* tests) {
  if (call.arguments.size() != 2) return;
  if (NeedsOverlap(*call.function)) AddOverlapTest(table, call, number, tests);
  const Comparison comparison = call.function->comparison;
  if (comparison == Comparison::kNone) {
    const std::optional<size_t> column = ColumnOf(table, call.arguments[0]);
    if (column.has_value())
      AddPrefixTests(table, {.column = *column, .condition = number}, call, tests);
    return;
  }
  if (comparison == Comparison::kNotEqual) return;
  for (const size_t side : {0, 1}) {
    const std::optional<size_t> column = ColumnOf(table, call.arguments[side]);
    const ExpressionPtr& value = call.arguments[1 - side];
    const Comparison of_side = side == 0 ? comparison : Mirrored(comparison);
    if (!column.has_value() || !IsKnown(table, value)) continue;
    tests->push_back(
        {.column = *column, .comparison = of_side, .values = {value}, .condition = number});
    return;
  }
}

void AddMembershipTest(const TableColumns& table, const ExpressionPtr& operand,
                       const std::vector<ExpressionPtr>& values, size_t number,
                       std::vector<KeyTest>* tests) {
  const std::optional<size_t> column = ColumnOf(table, operand);
  if (!column.has_value() || values.empty()) return;
  for (const ExpressionPtr& value : values) {
    if (!IsKnown(table, value)) return;
  }
  tests->push_back({.column = *column, .values = values, .condition = number});
}

}  // namespace

double KeyTest::length() const {
  return array ? kArrayLength : static_cast<double>(std::max<size_t>(1, values.size()));
}

void AddNullTest(const TableColumns& table, const ExpressionPtr& condition, size_t number,
                 std::vector<KeyTest>* tests) {
  const auto* const negation = As<NotExpression>(condition);
  const auto* const test = As<IsNullExpression>(negation != nullptr ? negation->term : condition);
  if (test == nullptr) return;
  if (const std::optional<size_t> column = ColumnOf(table, test->operand)) {
    tests->push_back(
        {.column = *column,
         .comparison = negation != nullptr ? Comparison::kNotEqual : Comparison::kEqual,
         .condition = number});
  }
}

bool IsKnown(const TableColumns& table, const ExpressionPtr& value) {
  if (IsConstant(value) || As<ParameterRef>(value) != nullptr) return true;
  bool known = VolatilityOf(*value) != Volatility::kVolatile;
  AttributesOf(*value).ForEach([&](Attribute attribute) { known &= !table.Has(attribute); });
  return known;
}

const KeyTest* FindTest(const std::vector<KeyTest>& tests, size_t column,
                        bool (*fits)(Comparison)) {
  const KeyTest* found = nullptr;
  for (const KeyTest& test : tests) {
    if (test.column == column && fits(test.comparison) &&
        (found == nullptr || test.length() < found->length()))
      found = &test;
  }
  return found;
}

bool IsInOrderedIndex(const TableColumns& table, size_t column) {
  const auto has_it = [column](const Index& index) {
    return !index.inverted && std::ranges::count(index.columns, column, &IndexColumn::column) > 0;
  };
  return std::ranges::any_of(table.table->indexes, has_it) ||
         (table.partitions != nullptr &&
          std::ranges::any_of(table.partitions->leaf_indexes(), has_it));
}

std::optional<ViewKeyTest> ChooseViewLookup(const Catalog& catalog, const TableColumns& table,
                                            const std::vector<ExpressionPtr>& conditions) {
  const SystemView* const view = SystemViewOf(catalog, *table.table);
  if (view == nullptr) return std::nullopt;
  std::vector<KeyTest> tests;
  for (const ExpressionPtr& condition : conditions) AddKeyTests(table, condition, 0, &tests);
  for (const ViewLookup& lookup : view->lookups) {
    for (KeyTest& test : tests) {
      if (test.comparison == Comparison::kEqual &&
          table.table->columns[test.column].name == lookup.column)
        return ViewKeyTest{&lookup, std::move(test)};
    }
  }
  return std::nullopt;
}

void AddKeyTests(const TableColumns& table, const ExpressionPtr& condition, size_t number,
                 std::vector<KeyTest>* tests) {
  for (const ImpliedBound& bound : ImpliedBoundsOf(condition)) {
    const std::optional<size_t> column = ColumnOf(table, bound.operand);
    if (!column || !IsInOrderedIndex(table, *column) || !IsKnown(table, bound.value)) continue;
    tests->push_back({.column = *column,
                      .comparison = bound.comparison,
                      .values = {bound.value},
                      .condition = number,
                      .exact = false});
  }
  if (const Call* const call = As<Call>(condition)) {
    AddCallTests(table, *call, number, tests);
  } else if (const auto* const in = As<InExpression>(condition)) {
    AddMembershipTest(table, in->operand, in->values, number, tests);
  } else if (const auto* const any = As<ArrayComparisonExpression>(condition)) {
    if (any->all || any->function->comparison != Comparison::kEqual) return;
    const size_t before = tests->size();
    AddMembershipTest(table, any->operand, {any->array}, number, tests);
    if (tests->size() > before) tests->back().array = true;
  } else if (const ColumnRef* const flag = TestedBoolean(condition);
             flag && table.Has(flag->slot)) {
    const bool value = As<NotExpression>(condition) == nullptr;
    tests->push_back({.column = flag->slot - table.first,
                      .values = {MakeConstant(kBooleanType, Datum(value))},
                      .condition = number});
  }
}

Comparison Mirrored(Comparison comparison) {
  switch (comparison) {
    case Comparison::kLess:
      return Comparison::kGreater;
    case Comparison::kLessEqual:
      return Comparison::kGreaterEqual;
    case Comparison::kGreater:
      return Comparison::kLess;
    case Comparison::kGreaterEqual:
      return Comparison::kLessEqual;
    default:
      return comparison;
  }
}

}  // namespace sql
