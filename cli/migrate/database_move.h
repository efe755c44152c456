// Moves a database from PostgreSQL to Isochron while it is in use, and back.
//
// Guarantees:  at most one side is writable by default at any time. The other becomes writable only
//              once the first refuses all changes of its tables, and the other has its last commit,
//              its sequences and its large objects.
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
  bool way_back = false;               // PostgreSQL follows Isochron after the cut-over.
  bool skip_refused = false;           // The move goes on without the objects that are refused.
  bool accept_schema_changes = false;  // The user has repeated the source's changes in Isochron.
  bool copies_back = false;            // PostgreSQL gets copies of tables, and need not catch up.
  std::string isolation;               // If it is empty, the database keeps the source's level.
};

// Works towards the goal, and prints the steps to standard output. `source` is the database in
// PostgreSQL, and `cluster` is any database of Isochron.
absl::Status MoveDatabase(Side* source, Side* cluster, const MoveOptions& options);

}  // namespace cli

#endif  // CLI_MIGRATE_DATABASE_MOVE_H_
