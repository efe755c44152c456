// The RPC methods of gateways and shards (txn/service.proto). A handler's error travels in the
// reply as a refusal, and CallNode() converts it back to a status.
//
//   auto reply = co_await CallNode(&network, kCommit, node, request, 2s);
//
// RefusalOf(reply.status()) returns the shard's refusal. After an error without a refusal, the
// request may or may not have taken effect.
#ifndef TXN_CALLS_CALLS_H_
#define TXN_CALLS_CALLS_H_

#include <cstdint>
#include <functional>
#include <type_traits>
#include <utility>

#include "absl/status/statusor.h"
#include "paxos/routing.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "runtime/world/rpc.h"
#include "txn/calls/value_shelf.h"
#include "txn/service.pb.h"
#include "txn/shard/refusal.h"

namespace txn {

namespace proto = ::isochron::txn;

inline constexpr runtime::Method<proto::AccessRequest, proto::AccessReply> kAccess{
    "/isochron.txn.Shard/Access"};
inline constexpr runtime::Method<proto::PrepareRequest, proto::PrepareReply> kPrepare{
    "/isochron.txn.Shard/Prepare"};
inline constexpr runtime::Method<proto::CommitRequest, proto::CommitReply> kCommit{
    "/isochron.txn.Shard/Commit"};
inline constexpr runtime::Method<proto::ReportRequest, proto::ReportReply> kReport{
    "/isochron.txn.Shard/Report"};
inline constexpr runtime::Method<proto::VoteRequest, proto::VoteReply> kVote{
    "/isochron.txn.Shard/Vote"};
inline constexpr runtime::Method<proto::ResolveRequest, proto::ResolveReply> kResolve{
    "/isochron.txn.Shard/Resolve"};
inline constexpr runtime::Method<proto::ConcludeRequest, proto::ConcludeReply> kConclude{
    "/isochron.txn.Shard/Conclude"};
inline constexpr runtime::Method<proto::ReleaseRequest, proto::ReleaseReply> kRelease{
    "/isochron.txn.Shard/Release"};
inline constexpr runtime::Method<proto::KeepAliveRequest, proto::KeepAliveReply> kKeepAlive{
    "/isochron.txn.Shard/KeepAlive"};
inline constexpr runtime::Method<proto::OfferRequest, proto::OfferReply> kOffer{
    "/isochron.txn.Shard/Offer"};
inline constexpr runtime::Method<proto::DeleteRangeRequest, proto::DeleteRangeReply> kDeleteRange{
    "/isochron.txn.Shard/DeleteRange"};
inline constexpr runtime::Method<proto::ReadRequest, proto::ReadReply> kRead{
    "/isochron.txn.Shard/Read"};
inline constexpr runtime::Method<proto::ReadEachRequest, proto::ReadEachReply> kReadEach{
    "/isochron.txn.Shard/ReadEach"};
inline constexpr runtime::Method<proto::ConfirmLeaderRequest, proto::ConfirmLeaderReply>
    kConfirmLeader{"/isochron.txn.Shard/ConfirmLeader"};
inline constexpr runtime::Method<proto::ReclaimRequest, proto::ReclaimReply> kReclaim{
    "/isochron.txn.Shard/Reclaim"};
inline constexpr runtime::Method<proto::StageRequest, proto::StageReply> kStage{
    "/isochron.txn.Shard/Stage"};
inline constexpr runtime::Method<proto::AwaitInstallRequest, proto::AwaitInstallReply>
    kAwaitInstall{"/isochron.txn.Shard/AwaitInstall"};
inline constexpr runtime::Method<proto::ProbeRequest, proto::ProbeReply> kProbe{
    "/isochron.txn.Shard/Probe"};
inline constexpr runtime::Method<proto::FetchRequest, proto::FetchReply> kFetch{
    "/isochron.txn.Shard/Fetch"};

// Calls one node and returns its reply, its refusal as a status, or the transport error. Uses the
// shared lane, because a transaction makes several small calls. Staged parts travel alone.
template <typename Request, typename Reply>
runtime::Task<absl::StatusOr<Reply>> CallNode(runtime::Network* network,
                                              runtime::Method<Request, Reply> method,
                                              runtime::NodeId node, Request request,
                                              runtime::Duration timeout) {
  if constexpr (HasCells<Reply>) request.set_may_shelve(true);
  constexpr runtime::Lane kLane =
      std::is_same_v<Request, proto::StageRequest> ? runtime::Lane::kOwn : runtime::Lane::kShared;
  [[maybe_unused]] const uint64_t group = request.group();
  absl::StatusOr<Reply> reply =
      co_await paxos::CallReplica(network, method, node, std::move(request), timeout, kLane);
  if (reply.ok() && reply->has_refusal()) co_return ToStatus(Decode(reply->refusal()));
  if constexpr (HasCells<Reply>) {
    if (reply.ok() && reply->shelf() != 0) {
      CO_RETURN_IF_ERROR(co_await FetchShelved(network, node, group, reply->shelf(),
                                               reply->mutable_cells(), timeout));
    }
  }
  co_return reply;
}

}  // namespace txn

#endif  // TXN_CALLS_CALLS_H_
