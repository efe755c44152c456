// The two ways back to PostgreSQL. It follows Isochron by a subscription if it can. Otherwise it
// waits, and gets a copy of each changed table while the writes are stopped.
#ifndef CLI_MIGRATE_WAY_BACK_H_
#define CLI_MIGRATE_WAY_BACK_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/contents.h"
#include "cli/migrate/side.h"

namespace cli {

// Returns the statement with which `postgresql` follows the publication `name` of `isochron`.
std::string WayBackStatement(const Side& postgresql, const Side& isochron, const std::string& name);

// Fails, with the remedy, if that subscription does not follow one of the tables.
absl::Status CheckWayBackFollows(Side* postgresql, const std::string& name,
                                 const std::vector<MovedTable>& tables);

// Tries WayBackStatement(), and takes it back. Returns why PostgreSQL can only wait, or "" if it
// can follow. With `connects`, the publication must exist, and any other fault is an error.
absl::StatusOr<std::string> WhyPostgresqlMustWait(const Side& postgresql, const Side& isochron,
                                                  const std::string& name, bool connects);

// Replaces the rows of each table whose checksums differ, in one transaction of PostgreSQL. Returns
// their number. Nobody may write to either side meanwhile.
absl::StatusOr<size_t> CopyChangedTables(const std::vector<MovedTable>& tables, Side* isochron,
                                         const Side& postgresql);

// Lets the open block of `postgresql` write to the tables as a subscription does, without triggers
// and foreign keys. Their owner may do that too. Returns the statements that must precede a commit.
absl::StatusOr<std::string> SuspendTriggers(const std::vector<std::string>& tables,
                                            Side* postgresql);

}  // namespace cli

#endif  // CLI_MIGRATE_WAY_BACK_H_
