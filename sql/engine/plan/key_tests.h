// Key tests: the predicates on single columns that an index can answer.
#ifndef SQL_ENGINE_PLAN_KEY_TESTS_H_
#define SQL_ENGINE_PLAN_KEY_TESTS_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class Estimator;      // Defined in estimates.h.
class PartitionTree;  // Defined in partition_tree.h.

// Tests that a column equals one of `values`, or compares it with a bound. The values are known
// before the table is read.
struct KeyTest {
  size_t column = 0;  // The column's position in the table.
  // kNone means that the column overlaps the value, or that one of them is an empty range.
  Comparison comparison = Comparison::kEqual;
  std::vector<ExpressionPtr> values = {};
  bool array = false;  // The only value is an array: column = ANY (array).
  // The number of the source condition. If its tests are `exact`, they can replace it.
  size_t condition = 0;
  bool exact = true;

  // Only AddNullTest() makes these two, which have no values.
  bool is_null() const { return values.empty() && comparison == Comparison::kEqual; }
  bool is_not_null() const { return comparison == Comparison::kNotEqual; }
  bool is_bound() const { return comparison > Comparison::kNotEqual; }
  // Estimates how many values an equality allows.
  double length() const;
};

// A table whose columns are attributes from `first` on.
struct TableColumns {
  const Table* table = nullptr;
  Attribute first = 0;
  double rows = 0;                            // The table's estimated row count.
  const TableRules* rules = nullptr;          // Set if the table has partial or expression indexes.
  const PartitionTree* partitions = nullptr;  // Set for a partitioned table, except with ONLY.
  Estimator* estimator = nullptr;             // Set for a table that is read.
  bool by_primary_key = false;                // A scan may use no other index.
  // In a partition: the stored keys to which the reader of the whole table restricts its rows.
  const KeyTest* row_keys = nullptr;

  bool Has(Attribute attribute) const {
    return attribute >= first && attribute < first + table->columns.size();
  }
  AttributeSet attributes() const {
    AttributeSet all;
    all.AddRange(first, table->columns.size());
    return all;
  }
};

// Appends the key tests that `condition` implies, with `number` as their KeyTest::condition. It
// finds most in a term in normal form (conditions/normal_form.h).
void AddKeyTests(const TableColumns& table, const ExpressionPtr& condition, size_t number,
                 std::vector<KeyTest>* tests);

// Does the same for IS NULL and IS NOT NULL.
void AddNullTest(const TableColumns& table, const ExpressionPtr& condition, size_t number,
                 std::vector<KeyTest>* tests);

// Returns the test with which the best of a system view's lookups can be used, and that lookup.
struct ViewKeyTest {
  const ViewLookup* lookup = nullptr;
  KeyTest test;
};
std::optional<ViewKeyTest> ChooseViewLookup(const Catalog& catalog, const TableColumns& table,
                                            const std::vector<ExpressionPtr>& conditions);

// Whether the value is the same for all rows of the table.
bool IsKnown(const TableColumns& table, const ExpressionPtr& value);

// Returns the test of the column with the fewest values whose comparison fits, or null.
const KeyTest* FindTest(const std::vector<KeyTest>& tests, size_t column, bool (*fits)(Comparison));

// Whether the column, given by its position, is a key of an index that is not inverted.
bool IsInOrderedIndex(const TableColumns& table, size_t column);

// Returns the comparison that holds with its operands swapped.
Comparison Mirrored(Comparison comparison);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_KEY_TESTS_H_
