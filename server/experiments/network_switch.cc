#include "server/experiments/network_switch.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/clocks.h"
#include "server/experiments/delay_line.h"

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

// `call` starts the call, once the request has travelled.
Task<absl::StatusOr<std::string>> CallFromAfar(
    std::function<Task<absl::StatusOr<std::string>>()> call, Duration delay) {
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(delay));
  absl::StatusOr<std::string> reply = co_await call();
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(delay));
  co_return reply;
}

}  // namespace

void NetworkSwitch::CutFor(Duration length, bool keeps_region) {
  cut_keeps_region_ = keeps_region;
  cut_until_ = (clocks().Raw() + length).nanoseconds();
}

Duration NetworkSwitch::CutRemaining() {
  return std::max(Duration(0), Duration(cut_until_ - clocks().Raw().nanoseconds()));
}

void NetworkSwitch::SetLink(NodeId peer, Duration delay, bool in_region) {
  const auto [at, is_new] = links_.try_emplace(peer);
  Link& link = at->second;
  link.delay = delay;
  link.in_region = in_region;
  if (!is_new) return;
  link.peer = peer;
  link.older = newest_link_;
  newest_link_ = &link;
}

const NetworkSwitch::Link* NetworkSwitch::FindLink(NodeId peer) const {
  const Link* link = newest_link_;
  while (link != nullptr && link->peer != peer) link = link->older;
  return link;
}

Duration NetworkSwitch::DelayTo(NodeId peer) const {
  const Link* const link = FindLink(peer);
  return link == nullptr ? Duration(0) : link->delay.load();
}

bool NetworkSwitch::Blocks(NodeId peer) {
  if (peer == self() || CutRemaining() == Duration(0)) return false;
  const Link* const link = FindLink(peer);
  return !(cut_keeps_region_ && link != nullptr && link->in_region);
}

Task<absl::StatusOr<std::string>> NetworkSwitch::Call(NodeId peer, std::string method,
                                                      std::string request, Duration timeout,
                                                      runtime::Lane lane) {
  if (Blocks(peer)) return FailCutOff(self());
  auto call = [=, this, name = std::move(method), bytes = std::move(request)]() mutable {
    return uncut_.Call(peer, std::move(name), std::move(bytes), timeout, lane);
  };
  const Duration delay = DelayTo(peer);
  if (delay == Duration(0)) return call();
  return runtime::WithTimeout(timeout, CallFromAfar(std::move(call), delay));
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
  const auto line = std::make_shared<DelayLine>(std::move(handler));
  const auto receiving = std::make_shared<Registration>(
      uncut_.Receive(kind, executor, [this, line](NodeId sender, std::string payload) {
        if (!Blocks(sender)) line->Add(sender, std::move(payload), DelayTo(sender));
      }));
  return Registration([line, receiving] {
    *receiving = {};
    line->Close();
  });
}

}  // namespace server
