// Narrows the row level security of a returning table to what a newer one allows too. Nothing here
// waits.
#ifndef SQL_SERVICES_BACKUP_RIGHTS_POLICIES_H_
#define SQL_SERVICES_BACKUP_RIGHTS_POLICIES_H_

#include "sql/services/backup/renumbering.h"
#include "sql/services/backup/rights/timeline.h"

namespace sql::backup {

struct PolicyLimit {
  const Catalog* now;
  const Catalog* draft;    // `now` with the returning objects.
  const Table* old;        // The returning table, with its old ids.
  const Table* newer;      // One of Timeline::LimitsOf().
  const Renumbering* ids;  // It maps `newer`, and what that uses, to the returning objects.
};

// A permissive policy stays only if both tables have it. The restrictive ones of both apply. A
// table that had no row level security takes all policies of the newer one. If a restrictive policy
// does not fit the old columns, no permissive one stays.
void NarrowPolicies(const PolicyLimit& limit, Table* table, Notes* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RIGHTS_POLICIES_H_
