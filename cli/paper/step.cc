#include "cli/paper/step.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"

namespace cli {

absl::Status InStep(const std::string& step, const absl::Status& status) {
  if (status.ok()) return status;
  std::string message = absl::StrCat(step, ": ", status.message());
  // For an error that is not from SQL, the report has another message, and the first as its detail.
  const sql::ErrorReport report = sql::ReportOf(status);
  if (report.message == status.message() && !report.detail.empty())
    absl::StrAppend(&message, " (", report.detail, ")");
  return {status.code(), message};
}

}  // namespace cli
