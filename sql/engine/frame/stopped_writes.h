// Refuses the writes to a database that `isochron migrate` has left (docs/develop/moving.md).
//
// The command gives that database a stored default. Unlike default_transaction_read_only, the
// setting also holds after BEGIN READ WRITE. The command's own sessions turn it off, and those of
// subscriptions take no stored defaults.
#ifndef SQL_ENGINE_FRAME_STOPPED_WRITES_H_
#define SQL_ENGINE_FRAME_STOPPED_WRITES_H_

#include "absl/status/status.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/types/error.h"

namespace sql {

// Fails with 25006 if a session with these settings must not change rows, definitions or sequences.
inline absl::Status CheckWritesNotStopped(const Settings& settings) {
  const auto found = settings.made_up().find("isochron_migrate.refuse_writes");
  if (found == settings.made_up().end() || found->second != "on") return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kReadOnlyTransaction,
                   .message = "isochron migrate has stopped the writes to this database",
                   .hint = "Connect to the other side of the move."});
}

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_STOPPED_WRITES_H_
