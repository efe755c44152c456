// `isochron sim --scripts-from`: writes a pgbench script for each kind of transaction in statement
// logs. Transactions are of one kind if they differ only in their constants and parameters.
#ifndef CLI_APPLICATION_RECORDED_SCRIPTS_H_
#define CLI_APPLICATION_RECORDED_SCRIPTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace cli {

// `folder` must be new or empty. Returns the report for the user.
absl::StatusOr<std::string> WriteRecordedScripts(const std::vector<std::string>& logs,
                                                 const std::string& folder);

}  // namespace cli

#endif  // CLI_APPLICATION_RECORDED_SCRIPTS_H_
