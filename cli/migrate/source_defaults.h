// Gives a moved database the defaults that its sessions had in the source, such as the isolation
// level and the time zone. A dump has only those of ALTER DATABASE, and not those of the server.
#ifndef CLI_MIGRATE_SOURCE_DEFAULTS_H_
#define CLI_MIGRATE_SOURCE_DEFAULTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// `target` has an open block, in which the dump has run. A level in `isolation` replaces that of
// the source. `remarks` gets sentences on what has moved, and on what cannot.
absl::Status KeepDefaults(Side* source, Side* target, const std::string& isolation,
                          std::vector<std::string>* remarks);

// Makes `isolation` the default of the database, and returns a sentence that says so.
absl::StatusOr<std::string> SetIsolation(Side* target, const std::string& isolation);

}  // namespace cli

#endif  // CLI_MIGRATE_SOURCE_DEFAULTS_H_
