// The wire encoding of Paxos messages, and the parts shared with the disk records (records.h).
//
// Encoding appends to a protobuf, so that a batch is built in place. Decoding moves commands out of
// the protobuf. It checks that numbers cannot overflow, lists are ordered and lengths are within
// limits, and returns DATA_LOSS for invalid input.
#ifndef PAXOS_CODEC_H_
#define PAXOS_CODEC_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/kernel/hard_state.h"
#include "paxos/kernel/message.h"
#include "storage/ids.h"

namespace isochron::paxos {
class AppliedState;
class Ballot;
class Configuration;
class Entry;
class GroupMessage;
}  // namespace isochron::paxos

namespace paxos {

namespace wire = ::isochron::paxos;

// Limits for decoding, far above any real slot or round.
inline constexpr uint64_t kSlotMax = uint64_t{1} << 62;
inline constexpr uint64_t kRoundMax = uint64_t{1} << 62;
// The limit on entries in one message, far above the size of a log window.
inline constexpr uint64_t kEntriesMax = uint64_t{1} << 20;
inline constexpr Duration kLengthMax = std::chrono::hours(1);

void EncodeMessage(storage::GroupId group, const Message& message, wire::GroupMessage* out);
// Moves the commands out of `in`.
absl::StatusOr<Message> DecodeMessage(wire::GroupMessage* in);

void EncodeBallot(Ballot ballot, wire::Ballot* out);
absl::StatusOr<Ballot> DecodeBallot(const wire::Ballot& in);
void EncodeConfiguration(const Configuration& configuration, wire::Configuration* out);
absl::StatusOr<Configuration> DecodeConfiguration(const wire::Configuration& in);
void EncodeEntry(const Entry& entry, wire::Entry* out);
absl::StatusOr<Entry> DecodeEntry(wire::Entry* in);
absl::StatusOr<Slot> DecodeSlot(uint64_t slot);
absl::StatusOr<MemberRole> DecodeRole(int role);

}  // namespace paxos

#endif  // PAXOS_CODEC_H_
