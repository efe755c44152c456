#include "sql/plan/key_tests.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "sql/plan/optimize/implication.h"
#include "sql/plan/system_view.h"
#include "sql/rows/extent.h"
#include "sql/types/type_definition.h"

namespace sql {
namespace {

std::optional<size_t> ColumnOf(const TableColumns& table, const ExpressionPtr& expression) {
  const ColumnRef* const column = As<ColumnRef>(expression);
  if (column == nullptr || !table.Has(column->slot)) return std::nullopt;
  return column->slot - table.first;
}

// Whether the value is the same for all rows of the table.
bool IsKnown(const TableColumns& table, const ExpressionPtr& value) {
  if (IsConstant(value) || As<ParameterRef>(value) != nullptr) return true;
  bool known = VolatilityOf(*value) != Volatility::kVolatile;
  AttributesOf(*value).ForEach([&](Attribute attribute) { known &= !table.Has(attribute); });
  return known;
}

// Returns the literal prefix of a LIKE pattern.
std::string PrefixOf(const std::string& pattern) {
  std::string prefix;
  for (size_t i = 0; i < pattern.size() && pattern[i] != '%' && pattern[i] != '_'; ++i) {
    if (pattern[i] == '\\' && ++i == pattern.size()) break;
    prefix += pattern[i];
  }
  return prefix;
}

// Derives the range ['abc', 'abd') from column LIKE 'abc%'.
void AddPrefixTests(const KeyTest& test, const ExpressionPtr& pattern,
                    std::vector<KeyTest>* tests) {
  const Constant* const constant = As<Constant>(pattern);
  if (constant == nullptr || constant->value.is_null()) return;
  std::string prefix = PrefixOf(constant->value.text());
  if (prefix.empty()) return;
  KeyTest from = test;
  from.exact = false;
  from.comparison = Comparison::kGreaterEqual;
  from.values = {MakeConstant(pattern->type, Datum(prefix))};
  tests->push_back(from);
  while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xff) prefix.pop_back();
  if (prefix.empty()) return;
  prefix.back() = static_cast<char>(prefix.back() + 1);
  from.comparison = Comparison::kLess;
  from.values = {MakeConstant(pattern->type, Datum(prefix))};
  tests->push_back(std::move(from));
}

// Whether the operator holds only for ranges or networks that overlap or touch, or are empty.
bool NeedsOverlap(const Function& function) {
  constexpr absl::string_view kOfRanges[] = {"=", "&&", "@>", "<@", "-|-"};
  constexpr absl::string_view kOfNetworks[] = {"=", "&&", "<<", "<<=", ">>", ">>="};
  const auto operand = std::ranges::find_if(function.arguments, HasExtent);
  if (!function.is_operator || operand == function.arguments.end()) return false;
  return IsRange(operand->id) ? std::ranges::count(kOfRanges, function.name) > 0
                              : std::ranges::count(kOfNetworks, function.name) > 0;
}

void AddOverlapTest(const TableColumns& table, const Call& call, size_t number,
                    std::vector<KeyTest>* tests) {
  for (const size_t side : {0, 1}) {
    const std::optional<size_t> column = ColumnOf(table, call.arguments[side]);
    const ExpressionPtr& value = call.arguments[1 - side];
    if (!column.has_value() || !IsKnown(table, value)) continue;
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
    if (column.has_value() && call.function->name == "~~" &&
        call.function->arguments[0].id == TypeId::kText &&
        call.arguments[0]->type.collation.compares_bytes())
      AddPrefixTests({.column = *column, .condition = number}, call.arguments[1], tests);
    return;
  }
  if (comparison == Comparison::kNotEqual) return;
  for (const size_t side : {0, 1}) {
    const std::optional<size_t> column = ColumnOf(table, call.arguments[side]);
    const ExpressionPtr& value = call.arguments[1 - side];
    if (!column.has_value() || !IsKnown(table, value)) continue;
    tests->push_back({.column = *column,
                      .comparison = side == 0 ? comparison : Mirrored(comparison),
                      .values = {value},
                      .condition = number});
    return;
  }
}

// The elements of a constant array, which an index can look up one by one.
std::optional<std::vector<ExpressionPtr>> ElementsOf(const ExpressionPtr& array) {
  if (const auto* const written = As<ArrayExpression>(array)) return written->elements;
  const Constant* const constant = As<Constant>(array);
  if (constant == nullptr || constant->value.is_null()) return std::nullopt;
  const Type type = ElementTypeOf(array->type);
  std::vector<ExpressionPtr> elements;
  for (const Datum& element : constant->value.array().elements)
    elements.push_back(MakeConstant(type, element));
  return elements;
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

// Whether the operator belongs to the operator class of a column of an inverted index.
bool CanSearch(const Table& table, const IndexColumn& column, absl::string_view operator_name) {
  if (operator_name == "@>") return true;
  if (BaseTypeOf(table.columns[column.column].type).array) {
    return operator_name == "<@" || operator_name == "&&" || operator_name == "=";
  }
  return column.operator_class != "jsonb_path_ops" &&
         (operator_name == "?" || operator_name == "?|" || operator_name == "?&");
}

// Whether `operand` is the table's column, or the index expression that this column stands for.
bool IsIndexedValue(const TableColumns& table, const Index& index, size_t column,
                    const ExpressionPtr& operand) {
  if (ColumnOf(table, operand) == column) return true;
  return table.rules != nullptr &&
         std::ranges::any_of(table.rules->Of(index).expressions, [&](const ComputedColumn& key) {
           return key.column == column &&
                  AlikeButForType(*operand, *OnAttributes(key.value, table.first));
         });
}

// Returns the operator of an inverted index that holds with its operands swapped, or "".
std::string CommutatorOf(const std::string& name) {
  if (name == "@>") return "<@";
  if (name == "<@") return "@>";
  return name == "&&" || name == "=" ? name : "";
}

}  // namespace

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

std::optional<KeySpan> InvertedSpanFor(const TableColumns& table, const Index& index,
                                       const ExpressionPtr& condition) {
  const Call* const call = As<Call>(condition);
  if (call == nullptr || call->arguments.size() != 2) return std::nullopt;
  for (const size_t side : {0, 1}) {
    const std::string name = side == 0 ? call->function->name : CommutatorOf(call->function->name);
    const ExpressionPtr& value = call->arguments[1 - side];
    for (size_t i = 0; i < index.columns.size(); ++i) {
      if (CanSearch(*table.table, index.columns[i], name) &&
          IsIndexedValue(table, index, index.columns[i].column, call->arguments[side]) &&
          IsKnown(table, value)) {
        return KeySpan{.prefix = {value}, .search = KeySpan::Search{i, name}};
      }
    }
  }
  return std::nullopt;
}

void AddKeyTests(const TableColumns& table, const ExpressionPtr& condition, size_t number,
                 std::vector<KeyTest>* tests) {
  if (const Call* const call = As<Call>(condition)) {
    AddCallTests(table, *call, number, tests);
  } else if (const auto* const in = As<InExpression>(condition)) {
    AddMembershipTest(table, in->operand, in->values, number, tests);
  } else if (const auto* const any = As<ArrayComparisonExpression>(condition)) {
    if (any->all || any->function->comparison != Comparison::kEqual) return;
    const auto elements = ElementsOf(any->array);
    if (elements.has_value()) {
      AddMembershipTest(table, any->operand, *elements, number, tests);
    } else {
      const size_t before = tests->size();
      AddMembershipTest(table, any->operand, {any->array}, number, tests);
      if (tests->size() > before) tests->back().array = true;
    }
  } else {
    // A bare boolean column tests column = true, and its negation column = false.
    const auto* const negation = As<NotExpression>(condition);
    const std::optional<size_t> column =
        ColumnOf(table, negation != nullptr ? negation->term : condition);
    if (!column.has_value()) return;
    tests->push_back({.column = *column,
                      .values = {MakeConstant(kBooleanType, Datum(negation == nullptr))},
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
