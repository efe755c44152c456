// Brings calls and messages to the host that has a group's replica.
//
// Each host serves its own variant of every method and message kind, so nothing passes another
// loop. Those of host 0 are the plain ones. A call for a group that is on another host of the node
// is redirected. A message goes to the host with the sender's number, which forwards it if need be.
#ifndef PAXOS_ROUTING_H_
#define PAXOS_ROUTING_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "runtime/world/rpc.h"

namespace paxos {

constexpr runtime::MessageKind KindAtHost(runtime::MessageKind kind, int host) {
  return runtime::MessageKind(kind.value() | static_cast<uint32_t>(host) << 16);
}
std::string MethodAtHost(const char* path, int host);

// The host of this node that has the group, if that is not `host`.
std::optional<int> OtherHostOf(runtime::Network* network, uint64_t group, int host);
// The host of `node` that is believed to have the group.
int HostToCall(runtime::Network* network, runtime::NodeId node, uint64_t group);

namespace internal {

absl::Status RedirectTo(int host);
// If `error` is a redirect, remembers its host and returns true.
bool LearnRedirect(runtime::Network* network, runtime::NodeId node, uint64_t group,
                   const absl::Status& error);

template <typename Reply>
runtime::Task<absl::StatusOr<Reply>> Redirect(int host) {
  co_return RedirectTo(host);
}

}  // namespace internal

// Like runtime::Call(), for a request that has the field `group`. It follows one redirect. A second
// one means that the replica has just moved, and is returned as UNAVAILABLE.
template <typename Request, typename Reply>
runtime::Task<absl::StatusOr<Reply>> CallReplica(runtime::Network* network,
                                                 runtime::Method<Request, Reply> method,
                                                 runtime::NodeId node, Request request,
                                                 runtime::Duration timeout,
                                                 runtime::Lane lane = runtime::Lane::kOwn) {
  for (bool redirected = false;; redirected = true) {
    const int host = HostToCall(network, node, request.group());
    const absl::StatusOr<std::string> bytes = co_await network->Call(
        node, MethodAtHost(method.path, host), request.SerializeAsString(), timeout, lane);
    if (bytes.ok()) co_return runtime::ParseReply(method, node, *bytes);
    if (!internal::LearnRedirect(network, node, request.group(), bytes.status()) || redirected) {
      co_return bytes.status();
    }
  }
}

// Like runtime::Serve(), for the groups of `host`, on the current loop.
template <typename Request, typename Reply, typename Handler>
[[nodiscard]] runtime::Network::Registration ServeReplicas(runtime::Network* network,
                                                           runtime::Method<Request, Reply> method,
                                                           int host, Handler handler) {
  return runtime::ServeAs<Request, Reply>(
      network, MethodAtHost(method.path, host), method, &runtime::Executor::Current(),
      [network, host, handler](runtime::NodeId caller, Request request) {
        const std::optional<int> other = OtherHostOf(network, request.group(), host);
        return other ? internal::Redirect<Reply>(*other) : handler(caller, std::move(request));
      });
}

}  // namespace paxos

#endif  // PAXOS_ROUTING_H_
