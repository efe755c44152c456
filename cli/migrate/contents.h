// The contents of a database that moves: its tables, their checksums, and the data that no
// subscription carries. All of it works in both directions.
#ifndef CLI_MIGRATE_CONTENTS_H_
#define CLI_MIGRATE_CONTENTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// A table that stores rows itself: a plain one or a partition.
struct MovedTable {
  std::string name;     // With its schema, and quoted.
  std::string columns;  // Quoted, with commas.
  bool unlogged = false;
  // PostgreSQL refuses to update or delete its rows once it is published.
  bool lacks_identity = false;
};

absl::StatusOr<std::vector<MovedTable>> ListMovedTables(Side* side);

// Compares the tables as the open blocks of the two sessions see them. Returns a sentence on
// success, and otherwise names each table that differs.
absl::StatusOr<std::string> CompareTables(const std::vector<MovedTable>& tables, Side* from,
                                          Side* to);

// Refreshes each materialized view of `to` that has rows in `from`.
absl::Status RefreshMovedViews(Side* from, Side* to);

// These replace what `to` has. Nobody else may write to either side.
absl::Status CopyWholeTable(const MovedTable& table, Side* from, Side* to);
absl::Status CopySequences(Side* from, Side* to);
absl::Status CopyLargeObjects(Side* from, Side* to);

}  // namespace cli

#endif  // CLI_MIGRATE_CONTENTS_H_
