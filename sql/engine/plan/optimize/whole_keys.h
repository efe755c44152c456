// Finds the conditions that name rows by a ctid that is not a column of the primary index. That is
// the record of a key with several columns, or the stored key of a row in a partitioned table.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_WHOLE_KEYS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_WHOLE_KEYS_H_

#include <optional>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/key_tests.h"

namespace sql {

// Returns an equality whose values suit KeySpan::whole_key. Its column has no meaning.
std::optional<KeyTest> FindWholeKeyTest(const TableColumns& table, const Conditions& conditions);

// Whether the condition uses the ctid of a partitioned table, which no leaf has as a column.
bool ReadsRowKey(const TableColumns& table, const Expression& condition);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_WHOLE_KEYS_H_
