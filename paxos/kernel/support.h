// Support: one node's short promise to another, on which all lease votes between them rest
// (PX-SUPPORT). Such a vote ends when its own lease or the support ends, whichever comes first.
// The driver renews and withdraws supports (paxos/support_keeper.h).
#ifndef PAXOS_KERNEL_SUPPORT_H_
#define PAXOS_KERNEL_SUPPORT_H_

#include <cstdint>
#include <memory>

#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"

namespace paxos {

// A support that was withdrawn is never renewed: the next one has a new id. 0 means no support.
using SupportId = runtime::StrongId<struct SupportIdTag, uint64_t>;

// The end of a vote or a support, at the node that gave it. The fields are those of Vote.
struct VoteEnd {
  runtime::Timestamp held_until = runtime::Timestamp::Min();
  runtime::Timestamp expiry = runtime::Timestamp::Min();
};

// A support, at the node that received it.
struct HeldSupport {
  SupportId id;
  // The driver advances this one value for all groups. It is not sent: the receiver fills it in,
  // and leaves it null if it does not know the id.
  std::shared_ptr<const runtime::Timestamp> expiry = nullptr;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_SUPPORT_H_
