// Which objects a scope means, and where their keys are. Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_SELECTION_H_
#define SQL_SERVICES_BACKUP_SELECTION_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/services/backup/file_format.h"

namespace sql::backup {

// Returns "cluster", "database shop" or "tables a, b of database shop".
std::string DescribeScope(const pb::Scope& scope);

// Returns the spans with the object's keys. An interleaved table has its indexes in its own span,
// and its rows in that of its root.
std::set<ObjectId> SpansOf(const Catalog& catalog, const Object& object);

// Finds a table by its name in a scope, such as `orders` or `"Shop".orders`. It may return null.
const Table* FindScopeTable(const Catalog& catalog, ObjectId database, const std::string& name);

// Fails if the catalog lacks the scope's database or one of its tables.
absl::Status CheckScope(const Catalog& catalog, const pb::Scope& scope);

// Returns the objects of the scope, with their databases but without roles. Tables bring their
// partitions, children, sequences and all that their definitions use. They do not bring the tables
// that their foreign keys reference, nor their parents.
//
// `is_shared` is asked about each table or view that a definition only reads. If it says yes, that
// relation is left out, and brings nothing.
std::set<ObjectId> SelectObjects(const Catalog& catalog, const pb::Scope& scope,
                                 const std::function<bool(const Table&)>& is_shared = nullptr);

// Removes a table's ties to the objects that SelectObjects() has left out. Returns the names of the
// foreign keys that this drops.
std::vector<std::string> CutTies(const std::set<ObjectId>& selected, Table* table);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_SELECTION_H_
