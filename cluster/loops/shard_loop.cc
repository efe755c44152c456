#include "cluster/loops/shard_loop.h"

#include <utility>
#include <vector>

#include "cluster/data_directory.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "storage/store/guards/whole_file.h"
#include "txn/shard/vacant_state.h"

namespace cluster {

using runtime::Task;
using storage::GroupId;

namespace {

constexpr runtime::Duration kHandOverMax = std::chrono::seconds(2);
constexpr runtime::Duration kLastWords = std::chrono::milliseconds(500);

Task<absl::Status> HandOverGroup(std::shared_ptr<paxos::Group> group, paxos::ReplicaId successor) {
  co_return co_await runtime::WithTimeout(kHandOverMax, group->Abdicate(successor));
}

}  // namespace

ShardLoop::ShardLoop(const ShardLoopBase* base, int number, Events events)
    : base_(*base),
      number_(number),
      executor_(&base->world->loop(number % base->event_loops)),
      events_(std::move(events)) {}

void ShardLoop::Serve(txn::ShardMap* map) {
  txn::ShardServerOptions options = base_.shards;
  options.range_changed = [this](GroupId group) { events_.range_changed(this, group); };
  shards_.emplace(base_.world, base_.truetime, map, std::move(options), number_);
}

void ShardLoop::Serve(ShardMapVersions* maps, ShardMapVersions::VersionPtr first) {
  if (!shards_) Serve(&map_.emplace(maps, std::move(first)));
}

Task<absl::Status> ShardLoop::Recover() {
  if (host_ != nullptr) co_return absl::OkStatus();
  const std::string folder = FolderOfLoop(base_.data, number_);
  paxos::HostOptions options = base_.host;
  options.number = options.log.number = number_;
  options.log_directory = folder + "/log";
  options.store.directory = folder + "/store";
  options.find_vacant_state = txn::FindVacantState;
  options.needs_group = [this](GroupId group) { events_.needs_group(this, group); };
  std::function<txn::ShardDescriptor(GroupId)> founding = base_.founding;
  if (number_ > 0) {
    founding = [](GroupId) { return txn::ShardDescriptor(); };
    CO_RETURN_IF_ERROR(co_await runtime::RunBlocking(
        &base_.world->blocking(), [files = &base_.world->files(), folder, data = base_.data] {
          const absl::Status made = storage::MakeDirectory(files, folder);
          return made.ok() ? storage::SyncDirectory(files, data) : made;
        }));
  }
  CO_ASSIGN_OR_RETURN(host_, co_await paxos::Host::Recover(base_.world, base_.truetime,
                                                           shards_->Factory(std::move(founding)),
                                                           std::move(options)));
  co_return absl::OkStatus();
}

void ShardLoop::Start() {
  host_->Start();
  shards_->SetHost(host_.get());
  started_ = true;
}

Task<bool> ShardLoop::HandOver() {
  std::vector<Task<absl::Status>> tasks;
  for (const std::shared_ptr<paxos::Group>& group : host_->groups()) {
    if (!group->leading()) continue;
    std::vector<paxos::ReplicaId> successors;
    for (const paxos::Member& member : group->replica().configuration().members()) {
      if (member.may_lead() && member.node != base_.world->node())
        successors.push_back(member.replica);
    }
    if (successors.empty()) continue;
    tasks.push_back(HandOverGroup(group, successors[tasks.size() % successors.size()]));
  }
  co_await runtime::WhenAll(std::move(tasks));
  // Finish sending commit outcomes. Otherwise prepared participants would hold their locks until
  // they ask for the outcome themselves.
  co_await runtime::WithTimeout(kLastWords, shards_->AwaitIdle());
  co_return true;
}

Task<bool> ShardLoop::Close() {
  if (!shards_) co_return true;
  started_ = false;
  shards_->SetHost(nullptr);
  if (host_ != nullptr) co_await host_->Close();
  host_.reset();
  co_await shards_->Close();
  if (!map_) co_return true;
  co_await map_->Close();
  // These must be destroyed on this event loop.
  shards_.reset();
  map_.reset();
  co_return true;
}

}  // namespace cluster
