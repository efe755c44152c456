// Finds what one side of a move has and the other lacks. It starts from the catalog, because a dump
// has only CREATE EXTENSION in place of an extension's members.
#ifndef CLI_MIGRATE_INVENTORY_H_
#define CLI_MIGRATE_INVENTORY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// Returns a list of what `to` lacks, or "" if it has all. The list covers every relation of `from`.
// Of extensions it also covers the versions, the routines, and the parts of the tables.
absl::StatusOr<std::string> ListLeftBehind(Side* from, Side* to);

// The rows of an extension fit only its version. So each CREATE EXTENSION among the statements of a
// dump gets the source's version, if the extension has tables and `target` offers that version.
absl::Status AskForSameVersions(Side* source, Side* target, std::vector<std::string>* statements);

}  // namespace cli

#endif  // CLI_MIGRATE_INVENTORY_H_
