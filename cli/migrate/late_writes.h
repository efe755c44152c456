// Finds the writes that PostgreSQL cannot refuse after a cut-over: those of a superuser to
// sequences and large objects.
//
// The comment on the schema isochron_migrate has their state at the cut-over, and the function
// isochron_migrate.late_writes() compares with it. Isochron refuses all writes, so it has neither.
//
// Concurrency: calls block.
#ifndef CLI_MIGRATE_LATE_WRITES_H_
#define CLI_MIGRATE_LATE_WRITES_H_

#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

struct LateWrites {
  std::set<std::string> sequences;  // The names have their schemas, and are quoted.
  bool has_large_objects = false;
  std::string report;  // A sentence that names all of them, or "" if there are none.

  // Fails if CopyKeepingLateWrites() could not keep them all.
  absl::Status CheckNoneIsLost() const;
};

// Call it after StopWrites(), and before the sequences and large objects are copied.
absl::Status WatchForLateWrites(Side* side);

// Finds none if the side is not watched.
absl::StatusOr<LateWrites> FindLateWrites(Side* side);

// Copies the large objects and the sequences. A sequence with a late write never moves back. Fails
// before it changes anything if a large object of `to` has one.
absl::Status CopyKeepingLateWrites(Side* from, Side* to);

}  // namespace cli

#endif  // CLI_MIGRATE_LATE_WRITES_H_
