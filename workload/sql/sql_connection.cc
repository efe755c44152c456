#include "workload/sql/sql_connection.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"

namespace workload {

runtime::Task<absl::StatusOr<SqlResult>> SqlConnection::RunAsText(
    std::string statement, std::vector<std::string> parameters) {
  std::vector<std::pair<std::string, std::string>> literals;
  literals.reserve(parameters.size());
  for (const std::string& parameter : parameters) {
    literals.emplace_back(absl::StrCat("$", literals.size() + 1),
                          absl::StrCat("'", absl::StrReplaceAll(parameter, {{"'", "''"}}), "'"));
  }
  CO_ASSIGN_OR_RETURN(std::vector<SqlResult> results,
                      co_await Run(absl::StrReplaceAll(statement, literals)));
  co_return std::move(results.front());
}

}  // namespace workload
