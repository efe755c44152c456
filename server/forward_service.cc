#include "server/forward_service.h"

#include <chrono>
#include <set>
#include <utility>

#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/session/guests.h"
#include "txn/gateway/gateway.h"

namespace server {

using runtime::NodeId;
using runtime::RunOn;
using runtime::Task;

namespace {

constexpr size_t kForwardedStatementsMax = 1000;
constexpr runtime::Duration kRegionsLookEvery = std::chrono::milliseconds(500);

Task<bool> ShowRegions(sql::Database* database, sql::Forwarder::RegionsOfNodes regions) {
  database->core().forwarder().SetRegions(std::move(regions));
  co_return true;
}

Task<bool> ShowDistantNodes(txn::Gateway* gateway, std::set<NodeId> nodes) {
  gateway->SetDistant(std::move(nodes));
  co_return true;
}

Task<bool> ShowProgress(sql::Database* database, sql::forward::Progress progress) {
  co_return database->core().forwarder().Hear(progress.ticket(), progress.news());
}

// `database` is null if the call names no loop of this node.
Task<absl::StatusOr<sql::forward::ProgressReply>> AnswerProgress(sql::Database* database,
                                                                 sql::forward::Progress progress) {
  if (database != nullptr) {
    if (co_await RunOn(database->loop(), ShowProgress(database, std::move(progress))))
      co_return sql::forward::ProgressReply();
  }
  co_return absl::NotFoundError("nobody waits for this statement");
}

Task<absl::Status> AwaitCallEnd(runtime::Event* ended) {
  ended->Reset();
  co_return co_await ended->Wait();
}

}  // namespace

ForwardService::ForwardService(runtime::World* world, const Regions* regions)
    : world_(*world), regions_(*regions) {}

ForwardService::~ForwardService() = default;

Task<void> ForwardService::Open(std::vector<sql::Database*> databases) {
  if (regions_.own().empty()) co_return;
  for (sql::Database* const database : databases) loops_.push_back({database, nullptr});
  for (uint32_t i = 0; i < loops_.size(); ++i)
    co_await RunOn(loops_[i].database->loop(), OpenLoop(&loops_[i], i));
  runtime::Executor* const here = &runtime::Executor::Current();
  answering_.push_back(runtime::Serve<sql::forward::Request, sql::forward::Reply>(
      &world_.network(), sql::forward::kForward, here,
      [this](NodeId sender, sql::forward::Request request) {
        return Answer(sender, std::move(request));
      }));
  answering_.push_back(runtime::Serve<sql::forward::Progress, sql::forward::ProgressReply>(
      &world_.network(), sql::forward::kProgress, here,
      [this](NodeId sender, sql::forward::Progress progress) {
        const bool known = sender != NodeId() && progress.loop() < loops_.size();
        sql::Database* const database = known ? loops_[progress.loop()].database : nullptr;
        return AnswerProgress(database, std::move(progress));
      }));
  scope_.Spawn(FollowRegions());
}

Task<bool> ForwardService::OpenLoop(Loop* loop, uint32_t number) {
  loop->database->core().forwarder().Open(number);
  loop->guests = std::make_unique<sql::Guests>(&loop->database->core());
  co_return true;
}

Task<void> ForwardService::Close() {
  co_await scope_.Close();
  for (const auto& [call, scope] : running_) scope->Cancel();
  while (!running_.empty()) (co_await runtime::Shielded(AwaitCallEnd(&call_ended_))).IgnoreError();
  answering_.clear();
  for (Loop& loop : loops_) co_await RunOn(loop.database->loop(), CloseLoop(&loop));
  loops_.clear();
}

Task<bool> ForwardService::CloseLoop(Loop* loop) {
  co_await loop->guests->Close();
  loop->guests.reset();
  co_return true;
}

Task<void> ForwardService::FollowRegions() {
  sql::Forwarder::RegionsOfNodes shown;
  do {
    sql::Forwarder::RegionsOfNodes regions;
    for (const auto& [region, nodes] : regions_.Members()) {
      if (!regions_.Reaches(region)) continue;
      for (const NodeId node : nodes) regions.emplace(node, region);
    }
    if (regions == shown) continue;
    shown = std::move(regions);
    for (const Loop& loop : loops_)
      co_await RunOn(loop.database->loop(), ShowRegions(loop.database, shown));
    // The primary loop forwards no statement, but asks distant leaders for values of sequences.
    sql::Database* const primary = loops_.front().database->core().options().primary;
    if (primary == nullptr) continue;
    std::set<NodeId> distant;
    for (const auto& [node, region] : shown) {
      if (region != regions_.own()) distant.insert(node);
    }
    co_await RunOn(primary->loop(), ShowDistantNodes(&primary->core().gateway(), distant));
  } while ((co_await runtime::SleepFor(kRegionsLookEvery)).ok());
}

Task<absl::StatusOr<sql::forward::Reply>> ForwardService::Answer(NodeId sender,
                                                                 sql::forward::Request request) {
  // The request names a role, so only a node may make it.
  if (sender == NodeId()) co_return absl::PermissionDeniedError("only nodes forward statements");
  sql::forward::Reply reply;
  if (scope_.closed() || running_.size() == kForwardedStatementsMax) {
    reply.set_declined(true);
    co_return reply;
  }
  const uint64_t call = ++calls_;
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  running_.emplace(call, &scope);
  // A session's statements go to one loop, which then has their plans and knows their leaders.
  const Loop& loop = loops_[static_cast<uint32_t>(request.session().process_id()) % loops_.size()];
  reply = co_await runtime::Under(
      &scope, RunOn(loop.database->loop(), loop.guests->Run(sender, std::move(request))));
  running_.erase(call);
  call_ended_.Set();
  co_return reply;
}

}  // namespace server
