// Moves a database from PostgreSQL to Isochron while it is in use, and back.
//
// Guarantees:  at most one side is writable by default at any time. The other becomes writable only
//              once it has the first one's last commit, its sequences and its large objects.
// Faults:      a move goes on from where it is when it runs again. It does that by itself when it
//              loses a connection.
#ifndef CLI_MIGRATE_DATABASE_MOVE_H_
#define CLI_MIGRATE_DATABASE_MOVE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/migrate/side.h"

namespace cli {

struct MoveOptions {
  enum class Goal : uint8_t { kCheck, kFollow, kCutOver, kGoBack, kEnd };

  Goal goal = Goal::kFollow;
  bool way_back = false;               // With kCutOver: PostgreSQL follows Isochron afterwards.
  bool skip_refused = false;           // Moves although some statements of the schema are refused.
  bool accept_schema_changes = false;  // The user has repeated them in Isochron.
};

// `source` is the database in PostgreSQL, and `cluster` is any database of Isochron. It prints its
// steps to standard output.
absl::Status MoveDatabase(Side* source, Side* cluster, const MoveOptions& options);

}  // namespace cli

#endif  // CLI_MIGRATE_DATABASE_MOVE_H_
