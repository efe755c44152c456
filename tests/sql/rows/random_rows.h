// Generates random values, rows and tables, with many duplicates, nulls and edge cases.
#ifndef TESTS_SQL_ROWS_RANDOM_ROWS_H_
#define TESTS_SQL_ROWS_RANDOM_ROWS_H_

#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// Types that can be used in keys, some with modifiers.
const std::vector<Type>& KeyTypes();
// Column types that cannot be used in keys.
const std::vector<Type>& OtherTypes();

// Returns null with a probability of one in eight.
Datum RandomDatum(const Type& type, runtime::Random* random);
Row RandomRow(const Table& table, runtime::Random* random);

// Columns of random types, a primary key, and two more indexes, one of them unique.
Table RandomTable(runtime::Random* random);

// Formats a value without losing detail, so 1.50 differs from 1.5.
std::string Shown(const Type& type, const Datum& value);
std::vector<std::string> Shown(const Table& table, const Row& row);

}  // namespace sql

#endif  // TESTS_SQL_ROWS_RANDOM_ROWS_H_
