// The list of a place's backups, and the times that they can restore.
#ifndef CLI_CLIENT_BACKUP_LIST_H_
#define CLI_CLIENT_BACKUP_LIST_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/result_table.h"

namespace cli {

// Returns what isochron.list_backups() does, but reads the place in this process.
absl::StatusOr<ResultTable> ReadBackupList(const std::string& url, const std::string& passphrase);

// Returns a line for each stretch of time that the whole backups of the list cover.
std::string DescribeCoverage(const ResultTable& list);

}  // namespace cli

#endif  // CLI_CLIENT_BACKUP_LIST_H_
