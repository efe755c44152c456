#include "server/experiments/network_switch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/clocks.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"

namespace server {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;

namespace {

Task<absl::StatusOr<std::string>> FailCutOff(NodeId node) {
  // A real failure takes time too. Without the pause, a retrying caller would never yield its loop.
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(20)));
  co_return absl::UnavailableError(absl::StrCat("an experiment has cut off node ", node.value()));
}

}  // namespace

void NetworkSwitch::CutFor(Duration length) {
  cut_until_ = (clocks().Raw() + length).nanoseconds();
}

Duration NetworkSwitch::CutRemaining() {
  return std::max(Duration(0), Duration(cut_until_ - clocks().Raw().nanoseconds()));
}

bool NetworkSwitch::Blocks(NodeId peer) { return peer != self() && CutRemaining() > Duration(0); }

Task<absl::StatusOr<std::string>> NetworkSwitch::Call(NodeId peer, std::string method,
                                                      std::string request, Duration timeout,
                                                      runtime::Lane lane) {
  if (Blocks(peer)) return FailCutOff(self());
  return uncut_.Call(peer, std::move(method), std::move(request), timeout, lane);
}

NetworkSwitch::Registration NetworkSwitch::Serve(std::string method, runtime::Executor* executor,
                                                 CallHandler handler) {
  return uncut_.Serve(std::move(method), executor,
                      [this, serve = std::move(handler)](NodeId caller, std::string request) {
                        return Blocks(caller) ? FailCutOff(self())
                                              : serve(caller, std::move(request));
                      });
}

absl::Status NetworkSwitch::Send(NodeId peer, runtime::MessageKind kind, std::string payload) {
  return Blocks(peer) ? absl::OkStatus() : uncut_.Send(peer, kind, std::move(payload));
}

NetworkSwitch::Registration NetworkSwitch::Receive(runtime::MessageKind kind,
                                                   runtime::Executor* executor,
                                                   MessageHandler handler) {
  return uncut_.Receive(kind, executor,
                        [this, receive = std::move(handler)](NodeId sender, std::string payload) {
                          if (!Blocks(sender)) receive(sender, std::move(payload));
                        });
}

}  // namespace server
