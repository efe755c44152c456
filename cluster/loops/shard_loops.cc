#include "cluster/loops/shard_loops.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "cluster/data_directory.h"
#include "cluster/directory/group_record.h"
#include "cluster/features.h"
#include "paxos/group.h"
#include "paxos/message_batcher.h"
#include "paxos/replica_move.h"
#include "paxos/routing.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/rest.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "runtime/world/host_table.h"
#include "runtime/world/world.h"

namespace cluster {

using runtime::Duration;
using runtime::RunOn;
using runtime::Task;
using storage::GroupId;

namespace {

// How often the local replicas' state is published to the directory.
constexpr Duration kPublishEvery = std::chrono::milliseconds(500);
// The delay before a loop that did not open, or a move that failed, is tried again.
constexpr Duration kLoopRetryPause = std::chrono::milliseconds(200);
constexpr Duration kCatchUpLook = std::chrono::milliseconds(10);
constexpr Duration kCatchUpMax = std::chrono::seconds(20);

bool HasFailingDisk(paxos::Host* host) {
  return host->store() == nullptr || absl::IsResourceExhausted(host->status());
}

struct LoopReport {
  absl::Status status;
  bool disk_failing;
  // A replica without state has no record.
  std::vector<std::pair<GroupId, std::optional<ShardRecord>>> groups = {};
};

LoopReport ReportOf(ShardLoop* loop) {
  LoopReport report{loop->host()->status(), HasFailingDisk(loop->host())};
  for (const std::shared_ptr<paxos::Group>& group : loop->host()->groups()) {
    report.groups.emplace_back(group->id(), RecordOf(group.get()));
  }
  return report;
}

Task<absl::Status> AwaitApplied(ShardLoop* loop, GroupId id, paxos::Slot slot) {
  while (true) {
    const std::shared_ptr<paxos::Group> group = loop->FindGroup(id);
    if (group == nullptr || (group->current() && group->applied() >= slot)) break;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kCatchUpLook));
  }
  co_return absl::OkStatus();
}

}  // namespace

ShardLoops::ShardLoops(ShardLoopBase base, ShardDirectory* directory)
    : base_(std::move(base)), directory_(*directory) {
  base_.host.waits_for_disk = [this](const absl::Status& why) {
    AtHome([this, why] { starting_ = why; });
  };
  MakeLoop(0)->Serve(directory);
}

// Close() ends with a reply from each loop, so no work is posted after it.
void ShardLoops::AtHome(std::function<void()> work) {
  auto unless_closed = [this, work = std::move(work)] {
    if (!scope_.closed()) work();
  };
  if (&runtime::Executor::Current() == maps_.loop()) return unless_closed();
  maps_.loop()->Post(std::move(unless_closed));
}

ShardLoop* ShardLoops::MakeLoop(int number) {
  std::unique_ptr<ShardLoop>& made = slots_[number].loop;
  if (made != nullptr) return made.get();
  // Local routing follows a new range immediately. Other nodes learn of it by gossip.
  const auto publish = [this](ShardLoop* loop, GroupId id) {
    const std::shared_ptr<paxos::Group> group = loop->FindGroup(id);
    const std::optional<ShardRecord> record = group ? RecordOf(group.get()) : std::nullopt;
    if (record) AtHome([this, record] { directory_.Learn(*record); });
  };
  const auto fetch = [this](ShardLoop* loop, GroupId group) {
    base_.world->experiments().Probe("cluster.merge_waits_for_move");
    AtHome([this, group, to = loop->number()] {
      if (opened_) BeginMove(group, to);
    });
  };
  made = std::make_unique<ShardLoop>(&base_, number, ShardLoop::Events{publish, fetch});
  return made.get();
}

// --- Opening and closing ---

Task<absl::Status> ShardLoops::Recover(int number) {
  ShardLoop* const loop = MakeLoop(number);
  if (number > 0) {
    txn::ShardServer* const server = co_await On(loop, [this, map = maps_.Newest()](ShardLoop* it) {
      it->Serve(&maps_, map);
      return &it->shards();
    });
    first().shards().AddSibling(number, server);
  }
  co_return co_await RunOn(loop->executor(), loop->Recover());
}

Task<absl::Status> ShardLoops::RecoverAll() {
  CO_ASSIGN_OR_RETURN(
      const std::vector<int> numbers,
      co_await runtime::RunBlocking(
          &base_.world->blocking(),
          [files = &base_.world->files(), data = base_.data] { return ListLoops(files, data); }));
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(numbers.size());
  for (const int number : numbers) tasks.push_back(Recover(number));
  absl::Status all;
  for (const absl::Status& one : co_await runtime::WhenAll(std::move(tasks))) all.Update(one);
  co_return all;
}

Task<void> ShardLoops::Start(int number) {
  Slot& slot = slots_.at(number);
  slot.doorbell = {};
  co_await On(slot.loop.get(), [](ShardLoop* loop) {
    loop->Start();
    return true;
  });
  open_.push_back(slot.loop.get());
  if (!scope_.closed()) scope_.Spawn(TellDirectory(slot.loop.get()));
}

Task<absl::Status> ShardLoops::Open() {
  if (absl::Status recovered = co_await RecoverAll(); !recovered.ok()) {
    starting_ = recovered;
    co_return recovered;
  }
  for (int number = 0; number < runtime::kHostsMax; ++number) {
    if (slots_[number].loop != nullptr) {
      co_await Start(number);
      continue;
    }
    slots_[number].doorbell = base_.world->network().Receive(
        paxos::KindAtHost(paxos::kPaxosMessages, number), maps_.loop(),
        [this, number](runtime::NodeId, const std::string&) {
          if (!std::exchange(slots_[number].wanted, true)) scope_.Spawn(AnswerDoorbell(number));
        });
  }
  opened_ = true;
  co_return absl::OkStatus();
}

Task<absl::Status> ShardLoops::OpenLate(int number) {
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit turn, co_await opening_.Take());
  if (std::ranges::count(open_, number, &ShardLoop::number) > 0) co_return absl::OkStatus();
  const runtime::ClusterLevel& level = base_.world->level();
  if (!level.Allows(runtime::feature::kShardLoops)) {
    co_return absl::FailedPreconditionError("further shard loops need level 2");
  }
  CO_RETURN_IF_ERROR(co_await Recover(number));
  co_await Start(number);
  co_return absl::OkStatus();
}

Task<void> ShardLoops::AnswerDoorbell(int number) {
  if ((co_await OpenLate(number)).ok()) co_return;
  (co_await runtime::SleepFor(kLoopRetryPause)).IgnoreError();
  slots_[number].wanted = false;
}

Task<void> ShardLoops::HandOver() {
  std::vector<Task<bool>> tasks;
  tasks.reserve(open_.size());
  for (ShardLoop* const loop : open_) tasks.push_back(RunOn(loop->executor(), loop->HandOver()));
  co_await runtime::WhenAll(std::move(tasks));
}

Task<void> ShardLoops::Close() {
  opened_ = false;
  starting_ = absl::UnavailableError("the node is stopping");
  for (auto& [number, slot] : slots_) slot.doorbell = {};
  co_await scope_.Close();
  open_.clear();
  std::vector<Task<bool>> tasks;
  for (const auto& [number, slot] : slots_) {
    if (slot.loop != nullptr) tasks.push_back(RunOn(slot.loop->executor(), slot.loop->Close()));
  }
  co_await runtime::WhenAll(std::move(tasks));
}

// --- Reports ---

ShardLoop& ShardLoops::Of(GroupId group) const {
  runtime::Network& network = base_.world->network();
  return *slots_.at(network.hosts()->HostOf(network.self(), group.value())).loop;
}

absl::Status ShardLoops::status() const {
  if (!opened_) return starting_;
  absl::Status status = first().host()->status();
  for (const ShardLoop* const loop : open_) status.Update(slots_.at(loop->number()).status);
  return status;
}

bool ShardLoops::IsDiskFailing() const {
  return !opened_ || HasFailingDisk(first().host()) ||
         std::ranges::any_of(slots_, [](const auto& one) { return one.second.disk_failing; });
}

Task<void> ShardLoops::TellDirectory(ShardLoop* loop) {
  Duration rest = kPublishEvery;
  do {
    const LoopReport report = co_await On(loop, ReportOf);
    const runtime::MonotonicTime begin = runtime::Now();
    if (loop->number() > 0) {
      slots_.at(loop->number()).status = report.status;
      slots_.at(loop->number()).disk_failing = report.disk_failing;
    }
    std::vector<ShardRecord> newer;
    for (const auto& [id, record] : report.groups) {
      if (record) directory_.Learn(*record);
      const auto known = directory_.known().shards().find(id);
      if (known == directory_.known().shards().end()) continue;
      if (!record || record->configured_at < known->second.configured_at)
        newer.push_back(known->second);
    }
    rest = runtime::RestAfter(begin, kPublishEvery);
    co_await On(loop, [newer = std::move(newer)](ShardLoop* it) {
      for (const ShardRecord& shard : newer) {
        const std::shared_ptr<paxos::Group> group = it->FindGroup(shard.group);
        if (group != nullptr) group->OnReportedMembers(shard.configuration, shard.configured_at);
      }
      return true;
    });
  } while ((co_await runtime::SleepFor(rest)).ok());
}

// --- Moves ---

Task<absl::Status> ShardLoops::Move(GroupId group, int to) {
  if (!opened_) co_return starting_;
  if (to < 0 || to >= runtime::kHostsMax) {
    co_return absl::InvalidArgumentError(absl::StrCat("there is no shard loop ", to));
  }
  const std::shared_ptr<PendingMove> move = BeginMove(group, to);
  CO_RETURN_IF_ERROR(co_await move->ended.Wait());
  co_return move->result;
}

std::shared_ptr<ShardLoops::PendingMove> ShardLoops::BeginMove(GroupId group, int to) {
  std::shared_ptr<PendingMove>& move = moves_[{group, to}];
  if (move == nullptr) {
    move = std::make_shared<PendingMove>();
    scope_.Spawn(RunMove(group, to));
  }
  return move;
}

Task<absl::StatusOr<paxos::Slot>> ShardLoops::MoveInTurn(GroupId group, int to) {
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit turn, co_await moving_.Take());
  const ShardLoop& from = Of(group);
  if (from.number() == to) co_return paxos::Slot();
  if (group == GroupId(1)) co_return absl::InvalidArgumentError("shard 1 stays on loop 0");
  CO_RETURN_IF_ERROR(co_await OpenLate(to));
  CO_ASSIGN_OR_RETURN(const paxos::Slot applied,
                      co_await paxos::MoveReplica(group, &from.host()->site(),
                                                  &slots_.at(to).loop->host()->site()));
  base_.world->experiments().Probe("cluster.replica_changed_loop");
  base_.world->log().Write(runtime::Severity::kInfo, "server.loop_changed",
                           {{"group", group.value()}, {"from", from.number()}, {"to", to}});
  co_return applied;
}

Task<void> ShardLoops::RunMove(GroupId group, int to) {
  const absl::StatusOr<paxos::Slot> applied = co_await MoveInTurn(group, to);
  absl::Status result = applied.status();
  if (applied.ok()) {
    ShardLoop& loop = Of(group);
    result = co_await runtime::WithTimeout(
        kCatchUpMax, RunOn(loop.executor(), AwaitApplied(&loop, group, *applied)));
  } else {
    (co_await runtime::SleepFor(kLoopRetryPause)).IgnoreError();
  }
  const std::shared_ptr<PendingMove> move = moves_.extract({group, to}).mapped();
  move->result = std::move(result);
  move->ended.Set();
}

}  // namespace cluster
