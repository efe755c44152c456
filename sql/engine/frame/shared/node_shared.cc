#include "sql/engine/frame/shared/node_shared.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "runtime/tasks/run_on.h"
#include "runtime/tasks/when.h"
#include "sql/engine/frame/shared/counted_tables.h"
#include "txn/gateway/gateway_core.h"

namespace sql {

using runtime::Task;

namespace {

using PartPtr = std::shared_ptr<NodeShared::LoopPart>;

Task<std::vector<SessionRecord>> CopySessions(PartPtr part, NodeShared::SessionTest test) {
  std::vector<SessionRecord> records;
  for (const auto& [process_id, session] : part->sessions) {
    if (!test(*session)) continue;
    records.push_back(*session);
    const auto account = part->accounts.find(process_id);
    if (account != part->accounts.end() && account->second->resting() > 0)
      records.back().wait = AdmissionWait::kRest;
  }
  co_return records;
}

Task<bool> SignalSession(PartPtr part, int32_t process_id, SessionSignal signal) {
  const auto found = part->sessions.find(process_id);
  if (found == part->sessions.end()) co_return false;
  if (signal == SessionSignal::kCancel) found->second->cancel();
  // The call may destroy the session, so it goes through a copy of the function.
  if (signal == SessionSignal::kTerminate) std::function(found->second->terminate)();
  co_return true;
}

Task<runtime::Timestamp> OldestSnapshotOfLoop(PartPtr part, runtime::Timestamp limit) {
  if (part->gateway == nullptr) co_return runtime::Timestamp::Max();
  co_return part->gateway->core().snapshots().OldestFrom(limit);
}

Task<UsageReport> UsageOfLoop(PartPtr part, UsageRequest request) {
  co_return part->usage.Answer(request);
}

ReplayCounters MakeReplayCounters(runtime::Metrics* metrics) {
  const auto replays = [metrics](const char* outcome) -> runtime::Counter& {
    return metrics->GetCounter("isochron_sql_replays_total",
                               "Aborted transaction blocks, by the outcome of their replay",
                               {{"outcome", outcome}});
  };
  return {
      .same = replays("same"),
      .changed = replays("changed"),
      .impossible = replays("impossible"),
      .learned = metrics->GetCounter("isochron_sql_learned_locks_total",
                                     "Kinds of SELECT that the node began to lock for update", {})};
}

}  // namespace

NodeShared::NodeShared(runtime::World* world)
    : world_(*world),
      started_(world->clocks().Realtime()),
      row_ids_(world->node()),
      replay_counters_(MakeReplayCounters(&world->metrics())) {
  for (int i = 0; i < world->loop_count(); ++i) {
    parts_.push_back(std::make_shared<LoopPart>());
    parts_.back()->gate = std::make_unique<runtime::Gate>(&runtime::ThrottleOf(&world->blocking()),
                                                          &world->metrics());
  }
}

NodeShared::LoopPart& NodeShared::PartOfThisLoop() {
  int index = 0;
  while (&world_.loop(index) != &runtime::Executor::Current()) ++index;
  return *parts_[static_cast<size_t>(index)];
}

int32_t NodeShared::NewProcessId() {
  return static_cast<int32_t>(sessions_opened_++ % std::numeric_limits<int32_t>::max()) + 1;
}

template <typename T, typename... Arguments>
Task<std::vector<T>> NodeShared::OnEachLoop(Task<T> (*work)(PartPtr, Arguments...),
                                            Arguments... arguments) {
  std::vector<Task<T>> tasks;
  tasks.reserve(parts_.size());
  for (int index = 0; const PartPtr& part : parts_) {
    tasks.push_back(runtime::RunOn(&world_.loop(index++), work(part, arguments...)));
  }
  return runtime::WhenAll(std::move(tasks));
}

Task<std::vector<SessionRecord>> NodeShared::Sessions() {
  return SessionsWhere([](const SessionRecord&) { return true; });
}

Task<std::optional<SessionRecord>> NodeShared::FindSession(int64_t process_id) {
  std::vector<SessionRecord> found = co_await SessionsWhere(
      [process_id](const SessionRecord& session) { return session.process_id == process_id; });
  if (found.empty()) co_return std::nullopt;
  co_return std::move(found.front());
}

Task<std::vector<SessionRecord>> NodeShared::SessionsWhere(SessionTest test) {
  std::vector<SessionRecord> all;
  for (std::vector<SessionRecord>& of_loop : co_await OnEachLoop(&CopySessions, std::move(test))) {
    std::ranges::move(of_loop, std::back_inserter(all));
  }
  std::ranges::sort(all, {}, &SessionRecord::process_id);
  co_return all;
}

Task<bool> NodeShared::Signal(int32_t process_id, SessionSignal signal) {
  co_return std::ranges::count(co_await OnEachLoop(&SignalSession, process_id, signal), true) > 0;
}

Task<runtime::Timestamp> NodeShared::OldestSnapshot(runtime::Timestamp limit) {
  co_return std::ranges::min(co_await OnEachLoop(&OldestSnapshotOfLoop, limit));
}

Task<UsageReport> NodeShared::AskForUsage(UsageRequest request) {
  UsageReport sum;
  for (const UsageReport& part : co_await OnEachLoop(&UsageOfLoop, request)) sum.Add(part);
  co_return sum;
}

void NodeShared::TellPlanners(const FactsByTable& facts) {
  const auto shared = std::make_shared<const FactsByTable>(facts);
  for (int index = 0; const PartPtr& part : parts_) {
    world_.loop(index++).Post([part, shared] {
      if (part->sizes != nullptr) part->sizes->Learn(*shared);
    });
  }
}

}  // namespace sql
