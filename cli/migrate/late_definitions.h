// The indexes and constraints that Isochron gets only after the first copy.
//
// An index is built faster than it is filled row by row, and a vector index is better for it. A
// CHECK constraint that is NOT VALID could refuse old rows.
//
// The comment on an empty publication has their statements until all have run.
#ifndef CLI_MIGRATE_LATE_DEFINITIONS_H_
#define CLI_MIGRATE_LATE_DEFINITIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// Drops them in the open block of `target`, and creates `publication` with their statements.
absl::Status PutDefinitionsAside(Side* target, const std::string& publication);

// Runs those statements one by one, and drops `publication`. After a fault it goes on where it was.
absl::Status AddLateDefinitions(Side* target, const std::string& publication);

// Drops the CHECK constraints that are NOT VALID. Returns the statements that add them again.
absl::StatusOr<std::string> TakeUncheckedConstraints(Side* side);

}  // namespace cli

#endif  // CLI_MIGRATE_LATE_DEFINITIONS_H_
