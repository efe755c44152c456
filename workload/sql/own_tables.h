// A workload's own tables, and how it tells them from a user's tables of the same names.
//
// Guarantees:  a table passes as the workload's only if it has the comment of MarkOwnTable(), or
//              if it has no comment and exactly the shape that an earlier release gave it.
#ifndef WORKLOAD_SQL_OWN_TABLES_H_
#define WORKLOAD_SQL_OWN_TABLES_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace workload {

struct OwnTable {
  const char* name;
  // What CREATE TABLE has in parentheses: the columns, the primary key, and then the checks as
  // pg_get_constraintdef() prints them. Releases up to 0.3.0 made this shape, without a mark.
  const char* definition;
  bool linked = false;  // The workload also gives it indexes or foreign keys.
};

// Returns statements that create the table and mark it. `storage` has its storage parameters.
std::string CreateOwnTable(const OwnTable& table, const std::string& storage = "");
// Returns the statement that marks a table.
std::string MarkOwnTable(const std::string& name);

// Returns a query about the relation that has this table's name.
std::string AskWhoseTable(const OwnTable& table);
// Takes the rows of that query. Fails with 42P07 if the name belongs to somebody else's relation.
absl::Status CheckOwnTable(const OwnTable& table,
                           const std::vector<std::vector<std::optional<std::string>>>& rows);

}  // namespace workload

#endif  // WORKLOAD_SQL_OWN_TABLES_H_
