#include "sql/engine/plan/optimize/whole_keys.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// Whether the fields of a record type have exactly the types of the primary key's columns.
bool HasFieldsOfKey(const Table& table, const Type& type) {
  const auto same_type = [&table](const RecordField& field, const IndexColumn& key) {
    return field.type == table.columns[key.column].type;
  };
  return type.id == TypeId::kRecord && !type.array && type.definition &&
         std::ranges::equal(FieldsOf(type), table.primary().columns, same_type);
}

bool IsRecordOfKey(const TableColumns& table, const Expression& value) {
  const Call* const call = std::get_if<Call>(&value.node);
  const auto same_column = [&table](const ExpressionPtr& field, const IndexColumn& key) {
    return As<ColumnRef>(field) != nullptr &&
           As<ColumnRef>(field)->slot == table.first + key.column;
  };
  return call != nullptr && HasFieldsOfKey(*table.table, value.type) && BuildsRecord(*call) &&
         std::ranges::equal(call->arguments, table.table->primary().columns, same_column);
}

std::vector<KeyTest> TestsOfKeyRecord(const TableColumns& table, const ExpressionPtr& condition,
                                      size_t number) {
  std::vector<KeyTest> tests;
  const auto is_key = [&table](const Expression& part) { return IsRecordOfKey(table, part); };
  if (!AnyPart(*condition, is_key)) return tests;
  // AddKeyTests() looks for columns, so the first one stands in for the record. The other operand
  // of a test reads no column of the table, so no test is on that column itself.
  std::vector<ExpressionPtr> operands = PartsOf(*condition);
  const auto record =
      std::ranges::find_if(operands, [&](const ExpressionPtr& one) { return is_key(*one); });
  if (record == operands.end()) return tests;
  *record = MakeColumnRef((*record)->type, table.first, {});
  AddKeyTests(table, WithParts(*condition, std::move(operands)), number, &tests);
  std::erase_if(tests, [&table](const KeyTest& test) {
    return !std::ranges::all_of(test.values, [&](const ExpressionPtr& value) {
      return HasFieldsOfKey(*table.table, test.array ? ElementTypeOf(value->type) : value->type);
    });
  });
  return tests;
}

std::vector<KeyTest> TestsOfStoredKey(const TableColumns& table, const ExpressionPtr& condition) {
  std::vector<KeyTest> tests;
  if (ReadsRowKey(table, *condition)) AddKeyTests(table, condition, 0, &tests);
  // A leaf may prefer another index, so the condition must still be tested.
  for (KeyTest& test : tests) test.exact = false;
  return tests;
}

}  // namespace

std::optional<KeyTest> FindWholeKeyTest(const TableColumns& table, const Conditions& conditions) {
  if (table.row_keys != nullptr) return *table.row_keys;
  for (size_t i = 0; i < conditions.size(); ++i) {
    for (KeyTest& test : table.table->partitioning ? TestsOfStoredKey(table, conditions[i])
                                                   : TestsOfKeyRecord(table, conditions[i], i)) {
      if (test.comparison == Comparison::kEqual) return std::move(test);
    }
  }
  return std::nullopt;
}

bool ReadsRowKey(const TableColumns& table, const Expression& condition) {
  return table.partitions != nullptr &&
         AttributesOf(condition).Has(table.first + table.partitions->row_key_column());
}

}  // namespace sql
