// The pages of docs/reference, as Markdown. Their text depends only on the program.
#ifndef CLI_REFERENCE_REFERENCE_PAGES_H_
#define CLI_REFERENCE_REFERENCE_PAGES_H_

#include <string>

#include "absl/status/statusor.h"

namespace cli {

std::string FunctionsPage();
std::string SettingsPage();
std::string ViewsPage();
// The parts of a node register their metrics as they start. So this runs a node for a moment, on
// loopback, with its files in the empty directory `scratch`.
absl::StatusOr<std::string> MetricsPage(const std::string& scratch);

}  // namespace cli

#endif  // CLI_REFERENCE_REFERENCE_PAGES_H_
