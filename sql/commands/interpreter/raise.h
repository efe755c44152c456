// The reports that RAISE makes, and which errors a handler may catch.
#ifndef SQL_COMMANDS_INTERPRETER_RAISE_H_
#define SQL_COMMANDS_INTERPRETER_RAISE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/commands/interpreter/variables.h"

namespace sql::plpgsql {

absl::StatusOr<ErrorReport> RaisedReport(const Raise& raise, const Variables& variables);

// Whether client_min_messages lets a message of this severity pass.
bool ReachesClient(const std::string& severity, const Frame& frame);

// False if the transaction must not go on after the error: it was aborted or cancelled, or it has
// met a fault. Its caller may then repeat it.
bool IsCatchable(const absl::Status& error, const Frame& frame);

// Returns a boolean setting such as plpgsql.check_asserts, which exists only once it has been set.
bool IsSettingOn(const Frame& frame, const char* name, bool unset);

}  // namespace sql::plpgsql

#endif  // SQL_COMMANDS_INTERPRETER_RAISE_H_
