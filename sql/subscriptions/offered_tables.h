// Asks a publisher what its publications offer, and finds the local tables for that.
#ifndef SQL_SUBSCRIPTIONS_OFFERED_TABLES_H_
#define SQL_SUBSCRIPTIONS_OFFERED_TABLES_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/catalog/catalog.h"
#include "sql/subscriptions/publisher.h"

namespace sql::subscriptions {

using TableName = std::pair<std::string, std::string>;  // The schema and the name.

struct OfferedTable {
  bool partitioned = false;
  std::vector<std::string> columns = {};
  std::string filter = {};  // A condition in the publisher's SQL. Empty if all rows pass.
};
using OfferedTables = std::map<TableName, OfferedTable>;

// A partition is left out if its rows come under the name of an ancestor.
runtime::Task<absl::StatusOr<OfferedTables>> AskForTables(Publisher* publisher,
                                                          std::vector<std::string> publications);
// Returns those of `publications` that the publisher lacks.
runtime::Task<absl::StatusOr<std::vector<std::string>>> AskForMissing(
    Publisher* publisher, std::vector<std::string> publications);

// Returns the local table of this name. It must have the columns, and none of them is generated.
absl::StatusOr<const Table*> FindTarget(const Catalog& catalog, const TableName& name,
                                        const std::vector<std::string>& columns);

// These return SQL text.
std::string QuoteTable(const TableName& name);
std::string QuoteNames(const std::vector<std::string>& names);

}  // namespace sql::subscriptions

#endif  // SQL_SUBSCRIPTIONS_OFFERED_TABLES_H_
