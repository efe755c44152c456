// MemberSet: the rows of a subquery, for `(a, b) IN (SELECT ...)` with SQL's rules for nulls.
//
// Guarantee:   while memory lasts, a test costs one lookup for each pattern of nulls in the rows.
// Memory:      the distinct rows, and a copy for each of the first few patterns of nulls that are
//              looked for.
// Owner:       the SubqueryRunner of a statement.
#ifndef SQL_ENGINE_EXEC_MEMBER_SET_H_
#define SQL_ENGINE_EXEC_MEMBER_SET_H_

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Returns the result of `a = b` for two rows: true, false or null.
Datum EqualityOfRows(const std::vector<Type>& types, const Row& a, const Row& b);

class MemberSet {
 public:
  MemberSet(std::vector<Type> types, const ExecutionContext* context)
      : context_(*context), rows_(std::move(types), context) {}

  // Add all rows before the first test.
  absl::Status Add(Row row);
  // Returns true, false or null.
  Datum Contains(const Row& row);

 private:
  using Nulls = std::vector<bool>;  // For each column, whether it is null.

  // Returns the rows with these columns set to null, or null if there is no room for them.
  const KeyTable* RowsWith(const Nulls& nulls);

  const ExecutionContext& context_;
  KeyTable rows_;
  std::set<Nulls> patterns_;  // Those of the rows that have a null.
  std::map<Nulls, std::unique_ptr<KeyTable>> copies_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_MEMBER_SET_H_
