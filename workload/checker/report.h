// Formats a verdict as text or as JSON.
#ifndef WORKLOAD_CHECKER_REPORT_H_
#define WORKLOAD_CHECKER_REPORT_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "workload/checker/check.h"
#include "workload/checker/history.h"

namespace checker {

// Returns a summary of the history, the verdict, and each anomaly with its transactions. For a
// cycle, it also explains each edge.
std::string FormatVerdict(const History& history, const Verdict& verdict);

// Like FormatVerdict(), but returns a JSON object on one line.
std::string FormatVerdictJson(const History& history, const Verdict& verdict);

// Runs Check() and turns an invalid history into an INTERNAL error. The message contains `rule`,
// the names of the anomalies and FormatVerdict().
absl::Status Judge(absl::string_view rule, const History& history, const CheckOptions& options);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_REPORT_H_
