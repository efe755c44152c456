// RegisterCommand: a register update as stored in a group's log, and its result. The encoding is
// text, such as "cas k3 17 18", to keep traces readable.
#ifndef SIMULATION_PROTOCOL_FRAME_REGISTER_COMMAND_H_
#define SIMULATION_PROTOCOL_FRAME_REGISTER_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/ids.h"
#include "storage/key_range.h"
#include "workload/keys/linearizability/register_history.h"

namespace simulation {

using workload::RegisterValue;

// Keys and values are words without blanks.
struct RegisterCommand {
  workload::RegisterAction action = workload::RegisterAction::kWrite;  // Never a read.
  std::string key = {};
  RegisterValue written = {};
  RegisterValue expected = {};  // Used only by compare-and-set.

  friend bool operator==(const RegisterCommand&, const RegisterCommand&) = default;
};

std::string EncodeCommand(const RegisterCommand& command);
absl::StatusOr<RegisterCommand> DecodeCommand(absl::string_view text);

// An absent value is encoded as "-".
std::string EncodeValue(const RegisterValue& value);
RegisterValue DecodeValue(absl::string_view text);

struct RegisterResult {
  bool took_effect = false;
  RegisterValue found = {};  // The register's value before the command.

  friend bool operator==(const RegisterResult&, const RegisterResult&) = default;
};

// Returns the result of `command` on a register whose value is `found`.
RegisterResult Perform(const RegisterCommand& command, RegisterValue found);

// The key range of a group's rows, and the row key of one register.
storage::KeyRange RowsOf(storage::GroupId group);
storage::Key RowKey(storage::GroupId group, absl::string_view key);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_REGISTER_COMMAND_H_
