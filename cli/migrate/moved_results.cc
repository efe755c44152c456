#include "cli/migrate/moved_results.h"

#include "absl/strings/str_cat.h"
#include "cli/client/sql_client.h"
#include "runtime/base/status_macros.h"

namespace cli {

absl::Status LeaveFormerResults(Side* target, bool only_checks, std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(const std::string may_switch,
                   target->Value("SELECT (level >= 4)::text FROM isochron.cluster_level WHERE "
                                 "current_setting('isochron.former_results', true) = 'on'"));
  if (may_switch.empty()) return absl::OkStatus();
  if (may_switch != "true") {
    remarks->emplace_back(
        "The database keeps the former results of hashtext() and a few other functions. To get "
        "PostgreSQL's, run isochron finalize before the move.");
    return absl::OkStatus();
  }
  return only_checks ? absl::OkStatus()
                     : target->Run(absl::StrCat("ALTER DATABASE ", QuotedName(target->database()),
                                                " SET isochron.former_results = off"));
}

}  // namespace cli
