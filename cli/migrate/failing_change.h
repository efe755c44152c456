// Finds out why PostgreSQL does not follow Isochron. It writes its error only to its log, which a
// client cannot read. So this applies the same transaction there as SQL, and takes it back.
#ifndef CLI_MIGRATE_FAILING_CHANGE_H_
#define CLI_MIGRATE_FAILING_CHANGE_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// `name` is that of the slot and of the publication. Returns the error of the first transaction
// that the slot has not confirmed, with its table, or "" if it has none.
absl::StatusOr<std::string> FindFailingChange(const Side& isochron, const Side& postgresql,
                                              const std::string& name);

}  // namespace cli

#endif  // CLI_MIGRATE_FAILING_CHANGE_H_
