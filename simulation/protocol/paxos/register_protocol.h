// The RPC messages of register clients and membership operators. They are encoded as text, to keep
// traces readable.
//
// An error from paxos/errors.h is sent as retry advice: whether the caller may retry, and where.
#ifndef SIMULATION_PROTOCOL_PAXOS_REGISTER_PROTOCOL_H_
#define SIMULATION_PROTOCOL_PAXOS_REGISTER_PROTOCOL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/errors.h"
#include "runtime/base/time.h"
#include "simulation/protocol/frame/register_command.h"
#include "storage/ids.h"

namespace simulation {

inline constexpr char kRegisterCall[] = "/isochron.simulation.Register/Ask";

enum class RegisterAsk : uint8_t {
  kCommand,     // A write or compare-and-set, at a timestamp of at least now + `offset`.
  kRead,        // The newest value, at the leader.
  kReadAt,      // The value `offset` ago, or at the last safe time if 0; at any replica.
  kReadPinned,  // The value as of now, at the leader, which pins that timestamp.
  kMembers,     // Lists the members as "replica:node:" and v (voter), p (paired) or l (no vote).
  kAddLearner,  // Adds a learner on node `id`. `key` is the MemberRoleName(), or empty.
  kPromote,     // This and the next two act on replica `id`.
  kRemove,
  kAbdicate,
};

struct RegisterRequest {
  RegisterAsk ask = RegisterAsk::kRead;
  storage::GroupId group = {};
  runtime::Duration offset{};
  uint32_t id = 0;
  std::string key = {};
  RegisterCommand command = {};
  // These are sent only with a change of the members. See paxos::Group::Promote().
  uint32_t replaced = 0;
  std::optional<storage::Slot> since = {};
};

struct RegisterReply {
  bool ok = true;
  // The next two fields are set if the request failed.
  paxos::Retry retry = paxos::Retry::kNever;
  runtime::NodeId leader;  // The leader's node, or 0 if it is unknown.
  // The fields below are set if the request succeeded.
  storage::Slot slot;            // The log slot of the command, or of the listed members.
  runtime::Timestamp timestamp;  // The time of the command, the version or the read.
  RegisterResult result;         // For a read, `found` holds the value.
  std::string text;              // The member list, or an error message.
};

std::string EncodeRequest(const RegisterRequest& request);
absl::StatusOr<RegisterRequest> DecodeRequest(absl::string_view text);
std::string EncodeReply(const RegisterReply& reply);
absl::StatusOr<RegisterReply> DecodeReply(absl::string_view text);

// Converts a Paxos error to a reply with retry advice.
RegisterReply Refusal(const absl::Status& error);
RegisterReply Refusal(paxos::Retry retry, absl::string_view why);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_REGISTER_PROTOCOL_H_
