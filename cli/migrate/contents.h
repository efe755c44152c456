// The contents of a database that moves: its tables, their checksums, and the data that no
// subscription carries. The members of extensions count as any others. All of it works in both
// directions.
#ifndef CLI_MIGRATE_CONTENTS_H_
#define CLI_MIGRATE_CONTENTS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// A table that stores rows itself: a plain one or a partition.
struct MovedTable {
  std::string name;     // The name has its schema, and is quoted.
  std::string columns;  // The columns' names are quoted, and separated by commas.
  bool unlogged = false;
  // The table has no key that a publication sends whole, so it needs REPLICA IDENTITY FULL.
  bool lacks_identity = false;
  // PostgreSQL would refuse to update the table if it were published, because its replica identity
  // would include a virtual generated column.
  bool has_virtual_identity = false;
  // The primary key has a generated column, which PostgreSQL as a subscriber cannot match.
  bool has_generated_key = false;
  // PostgreSQL as a subscriber has no key to find a row by, and so compares all columns.
  bool is_found_by_all_columns = false;
  // It belongs to an extension, whose script may have inserted rows on both sides.
  bool of_extension = false;

  // A subscription carries the table's rows. Any other table is copied while the writes stop.
  bool IsPublished() const { return !unlogged && !has_virtual_identity; }
};

absl::StatusOr<std::vector<MovedTable>> ListMovedTables(Side* side);
// Returns the quoted names of the user's relations with this `relkind`.
absl::StatusOr<std::vector<std::string>> ListRelations(Side* side, char kind);

// Makes `publication` send those of the tables that a subscription can carry.
absl::Status PublishMovedTables(const std::vector<MovedTable>& tables,
                                const std::string& publication, Side* source);
// Empties the published tables of extensions that `subscription` does not have yet. Their first
// copy brings the script's rows too, as the source has them now.
absl::Status RemoveRowsOfScripts(const std::vector<MovedTable>& tables,
                                 const std::string& subscription, Side* target);

// Returns a line break, the table's name, a space and its checksum, or "" if it has no rows.
absl::StatusOr<std::string> LineOfChecksum(const MovedTable& table, Side* side);

// Compares the tables as the open blocks of the two sessions see them. Returns a sentence on
// success, and otherwise names each table that differs.
absl::StatusOr<std::string> CompareTables(const std::vector<MovedTable>& tables, Side* from,
                                          Side* to);
// The same for the large objects, and for all tables that both sides have.
absl::StatusOr<std::string> CompareContents(Side* from, Side* to);

// Refreshes each materialized view of `to` that has rows in `from`. `isochron` is one of the two.
absl::Status RefreshMovedViews(Side* from, Side* to, Side* isochron);

// These functions replace what `to` has. Nobody else may write to `to` meanwhile. The first needs
// an open block without triggers and foreign keys.
absl::Status CopyWholeTable(const MovedTable& table, Side* from, Side* to);
// Each sequence in `used` stays where it is, if it is ahead of that of `from`. Fails if a sequence
// is behind afterwards.
absl::Status CopySequences(Side* from, Side* to, const std::set<std::string>& used);
// An object that both sides have keeps its comment in `to`.
absl::Status CopyLargeObjects(Side* from, Side* to);

}  // namespace cli

#endif  // CLI_MIGRATE_CONTENTS_H_
