#include "truetime/clock_exchange.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"

namespace truetime {
namespace {

constexpr char kWhatTimeIsIt[] = "/isochron.truetime.Clock/WhatTimeIsIt";

// The reply is empty: only the clock stamps on the call and the reply matter.
runtime::Task<absl::StatusOr<std::string>> Answer(runtime::NodeId, std::string) { co_return ""; }

}  // namespace

ClockExchange::ClockExchange(runtime::World* world, ClockExchangeOptions options,
                             const ContradictionDetector* detector)
    : world_(*world), options_(options), detector_(detector), scope_(runtime::Executor::Current()) {
  answering_ = world_.network().Serve(kWhatTimeIsIt, &runtime::Executor::Current(), Answer);
}

void ClockExchange::SetPeers(std::vector<runtime::NodeId> peers) {
  std::erase(peers, world_.node());
  peers_ = std::move(peers);
}

void ClockExchange::Start() { scope_.Spawn(AskInTurn()); }

runtime::Task<void> ClockExchange::Close() { co_await scope_.Close(); }

std::vector<runtime::NodeId> ClockExchange::Heard() const {
  std::vector<runtime::NodeId> heard;
  for (const runtime::NodeId peer : peers_) {
    if (detector_ == nullptr || detector_->Hears(peer)) heard.push_back(peer);
  }
  return heard;
}

runtime::Task<void> ClockExchange::AskInTurn() {
  while (true) {
    const int64_t turns = std::max<int64_t>(std::ssize(Heard()), 1);
    if (!(co_await runtime::SleepFor(options_.each_within / turns)).ok()) co_return;
    const std::vector<runtime::NodeId> heard = Heard();
    if (heard.empty()) continue;
    next_ = (next_ + 1) % heard.size();
    // Each call is a separate task, so an unresponsive peer does not delay the others.
    scope_.Spawn(Ask(heard[next_]));
  }
}

runtime::Task<void> ClockExchange::Ask(runtime::NodeId peer) {
  (co_await world_.network().Call(peer, kWhatTimeIsIt, "", options_.call_timeout)).IgnoreError();
}

}  // namespace truetime
