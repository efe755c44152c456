// The reports that RAISE makes, and which errors a handler may catch.
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_RAISE_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_RAISE_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/commands/interpreter/variables.h"

namespace sql::plpgsql {

absl::StatusOr<ErrorReport> RaisedReport(const Raise& raise, const Variables& variables);

// Whether client_min_messages lets a message of this severity pass.
bool ReachesClient(const std::string& severity, const Frame& frame);

// Queues a notice for the client. Fails with 53200 if the statement's notices are too large.
absl::Status SendNotice(const Frame& frame, ErrorReport notice);

// False if the transaction must not go on after the error: it was aborted or cancelled, or it has
// met a fault. Its caller may then repeat it.
bool IsCatchable(const absl::Status& error, const Frame& frame);

// Returns a boolean setting such as plpgsql.check_asserts, which exists only once it has been set.
bool IsSettingOn(const Frame& frame, const char* name, bool unset);

// Whether plpgsql.extra_errors or plpgsql.extra_warnings names the check.
bool IsExtraCheckOn(const Frame& frame, absl::string_view check);
// Returns what a check has found as an error, sends it as a warning, or drops it.
absl::Status ReportExtraCheck(const Frame& frame, absl::string_view check, ErrorReport found);
// Implements the check strict_multi_assignment.
absl::Status CheckFieldCount(const Frame& frame, size_t sources, size_t targets);

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_RAISE_H_
