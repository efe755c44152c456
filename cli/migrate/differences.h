// Finds what changes during a move and travels with no subscription: definitions, and the rows of
// materialized views. All of it works in both directions.
#ifndef CLI_MIGRATE_DIFFERENCES_H_
#define CLI_MIGRATE_DIFFERENCES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// Returns a line for each table with its columns, and for each sequence, index and routine.
absl::StatusOr<std::vector<std::string>> OutlineOfSide(Side* side);

// Returns a sentence that names all that ListLeftBehind() finds, or "" if there is nothing.
absl::StatusOr<std::string> ReportLeftBehind(Side* from, Side* to);

// Returns a sentence that names each index and routine of `from` which `to` lacks or defines in
// another way, or "" if there is none.
absl::StatusOr<std::string> ReportOtherDefinitions(Side* from, Side* to);

// Returns a sentence that names each materialized view whose rows differ in the open blocks of the
// two sessions, or "" if there is none.
absl::StatusOr<std::string> ReportOtherViewRows(Side* from, Side* to);

}  // namespace cli

#endif  // CLI_MIGRATE_DIFFERENCES_H_
