// Stops and resumes the writes to one side of a move.
//
// A read-only default is not enough, because any client may override it. So each table also gets a
// trigger that refuses all changes but those of a subscription and of the move itself. In
// PostgreSQL, later tables get it too. The triggers' functions are in the schema isochron_migrate.
// Isochron refuses all other writes too. PostgreSQL cannot, so see late_writes.h.
//
// Concurrency: calls block. Each may run again after it was interrupted.
#ifndef CLI_MIGRATE_WRITE_GUARD_H_
#define CLI_MIGRATE_WRITE_GUARD_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// Fails if the side has a writer that StopWrites() cannot stop. It changes nothing.
absl::Status CheckWritesCanStop(Side* side);

// Ends the sessions of other programs. Once it succeeds, no further change of a table commits.
absl::Status StopWrites(Side* side);

// Takes back StopWrites(), and ends the sessions of other programs, which are read-only. The
// database gets back the default that it had. Without a guard, it does nothing.
absl::Status ResumeWrites(Side* side);

// Returns whether StopWrites() has left its schema in the database.
absl::StatusOr<bool> HasWriteGuard(Side* side);

}  // namespace cli

#endif  // CLI_MIGRATE_WRITE_GUARD_H_
