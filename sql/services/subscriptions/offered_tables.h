// Asks a publisher what its publications offer, and finds the local tables for that.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_OFFERED_TABLES_H_
#define SQL_SERVICES_SUBSCRIPTIONS_OFFERED_TABLES_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/services/subscriptions/publisher.h"

namespace sql::subscriptions {

using TableName = std::pair<std::string, std::string>;  // The schema and the name.

struct OfferedTable {
  bool partitioned = false;
  std::vector<std::string> columns = {};
  // These of the columns are generated. PostgreSQL 18 is the first that can publish them.
  std::vector<std::string> generated = {};
  std::string filter = {};  // The rows meet this condition in the publisher's SQL, if it is set.
};
using OfferedTables = std::map<TableName, OfferedTable>;

// Makes the connection write money as Isochron reads it. Returns false, and changes nothing, if the
// publisher's money does not have two decimals, because its amounts would then change.
runtime::Task<absl::StatusOr<bool>> AskForOwnMoneyFormat(Publisher* publisher);

// Returns the tables of the publications. A partition is left out if its rows come under the name
// of an ancestor.
runtime::Task<absl::StatusOr<OfferedTables>> AskForTables(Publisher* publisher,
                                                          std::vector<std::string> publications);
// Returns those of `publications` that the publisher lacks.
runtime::Task<absl::StatusOr<std::vector<std::string>>> AskForMissing(
    Publisher* publisher, std::vector<std::string> publications);

// Returns the local table of this name. It must have the columns, and none of them is generated.
absl::StatusOr<const Table*> FindTarget(const Catalog& catalog, const TableName& name,
                                        const std::vector<std::string>& columns);

// Returns `columns` without those that both the publisher and the local table generate.
std::vector<std::string> ColumnsToWrite(const Table& table, std::vector<std::string> columns,
                                        const std::vector<std::string>& generated);

// These functions quote a table's name, and a list of names, for use in a statement.
// Returns whether a trigger of the table or of a partition fires for a subscription's changes.
bool HasReplicaTriggers(const Catalog& catalog, const Table& table);

std::string QuoteTable(const TableName& name);
std::string QuoteNames(const std::vector<std::string>& names);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_OFFERED_TABLES_H_
