// The errors of paxos/, one function each. Each error says whether and where to retry.
//
//   if (const absl::Status done = ...; RetryOf(done) == Retry::kElsewhere) node = LeaderOf(done);
//
// Retry logic should depend only on Retry. That value is lost when a status crosses the network, so
// RPC handlers must translate it.
#ifndef PAXOS_ERRORS_H_
#define PAXOS_ERRORS_H_

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "paxos/kernel/entry.h"
#include "runtime/base/strong_id.h"
#include "storage/ids.h"

namespace paxos {

enum class Retry : uint8_t {
  kNever,      // A retry would fail too.
  kHere,       // The request had no effect. Retry on this node later.
  kElsewhere,  // No effect. Retry at LeaderOf(), or at another member if that is unknown.
  kUnknown,    // The request may yet take effect. Find out its outcome before retrying.
};

// Returns kNever for a status that was not created in this file.
Retry RetryOf(const absl::Status& status);
// The node that may lead the group, if that is known.
std::optional<runtime::NodeId> LeaderOf(const absl::Status& status);

// FAILED_PRECONDITION, kElsewhere. This replica does not lead; `leader` may.
absl::Status NotLeader(storage::GroupId group, std::optional<runtime::NodeId> leader);
// FAILED_PRECONDITION, kElsewhere. There is no replica of the group here (any more).
absl::Status NoSuchGroup(storage::GroupId group);
// RESOURCE_EXHAUSTED, kHere. Too many proposals are pending.
absl::Status Overloaded(storage::GroupId group);
// UNAVAILABLE, kHere. The lease or the clock does not allow the request now.
absl::Status NotNow(storage::GroupId group, absl::string_view why);
// Keeps the code of `why`. RESOURCE_EXHAUSTED or UNAVAILABLE, kHere: the disk refuses writes for
// now. DATA_LOSS, kElsewhere: the disk has lost durable state.
absl::Status DiskTrouble(const absl::Status& why);
// UNKNOWN, kUnknown. The proposal in `slot` may or may not be chosen.
absl::Status OutcomeUnknown(storage::GroupId group, Slot slot, absl::string_view why);
// INVALID_ARGUMENT, kNever. The membership change is invalid.
absl::Status BadChange(storage::GroupId group, absl::string_view why);

}  // namespace paxos

#endif  // PAXOS_ERRORS_H_
