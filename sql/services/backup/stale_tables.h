// Finds the restored tables whose stored values may be wrong, because they were computed with a
// function, a type or a search configuration that the restore shares and that has changed since.
// So may those that were computed from OIDs (oid_dependents.h).
//
// It may name a table too many, and never one too few. A shared object counts as changed unless the
// backup is of this cluster and has the object's present revision. A body that is a string counts
// as using every object whose name it contains, and with EXECUTE as using all.
//
// Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_STALE_TABLES_H_
#define SQL_SERVICES_BACKUP_STALE_TABLES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/engine/catalog/catalog.h"

namespace sql::backup {

struct StaleTable {
  std::string cause = {};                        // The name of a changed object, if any.
  bool rows = false;                             // Its generated columns must be computed again.
  std::vector<IndexId> indexes = {};             // They must be built again.
  std::set<std::string> sound_constraints = {};  // The CHECKs and foreign keys that need no test.

  bool renumbered = false;                            // Some part of it depends on OIDs.
  bool rerouted = false;                              // Its rows may belong to other partitions.
  bool writes_for_oids = false;                       // Some writes have no other cause.
  std::set<std::string> renumbered_constraints = {};  // These depend on OIDs.
  // The rebuild lists what the rows break with their new OIDs: such constraints, and other parts.
  std::set<std::string> broken_constraints = {};
  std::set<std::string> broken_parts = {};
  bool unbuilt = false;  // The rebuild has failed for a row, so `indexes` become outdated.
};

struct StaleTables {
  std::map<TableId, StaleTable> tables = {};
  // The shared objects on which this result depends.
  std::map<ObjectId, uint64_t> revisions = {};
};

struct RestoredCatalog {
  const Catalog* catalog;         // The cluster's, with the restored objects.
  const CatalogChanges* created;  // Those objects.
  const Catalog* backup;          // Null if it is of another cluster.
  bool trusts_created = true;     // Otherwise those count as changed too.
};

StaleTables FindStaleTables(const RestoredCatalog& restored);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_STALE_TABLES_H_
