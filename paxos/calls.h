// The unary RPCs between the members of a group.
#ifndef PAXOS_CALLS_H_
#define PAXOS_CALLS_H_

#include "paxos/paxos.pb.h"
#include "paxos/routing.h"
#include "runtime/world/rpc.h"

namespace paxos {

inline constexpr runtime::Method<isochron::paxos::FetchChosenRequest,
                                 isochron::paxos::FetchChosenReply>
    kFetchChosen{"/isochron.paxos.Member/FetchChosen"};

inline constexpr runtime::Method<isochron::paxos::FetchSnapshotRequest,
                                 isochron::paxos::FetchSnapshotReply>
    kFetchSnapshot{"/isochron.paxos.Member/FetchSnapshot"};

inline constexpr runtime::Method<isochron::paxos::StoreStateRequest,
                                 isochron::paxos::StoreStateReply>
    kStoreState{"/isochron.paxos.Member/StoreState"};

inline constexpr runtime::Method<isochron::paxos::FetchRowsRequest, isochron::paxos::FetchRowsReply>
    kFetchRows{"/isochron.paxos.Member/FetchRows"};

inline constexpr runtime::Method<isochron::paxos::VerifyRowsRequest,
                                 isochron::paxos::VerifyRowsReply>
    kVerifyRows{"/isochron.paxos.Member/VerifyRows"};

inline constexpr runtime::Method<isochron::paxos::JoinRequest, isochron::paxos::JoinReply> kJoin{
    "/isochron.paxos.Member/Join"};

}  // namespace paxos

#endif  // PAXOS_CALLS_H_
