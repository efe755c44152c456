#include "paxos/replica_move.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "paxos/codec.h"
#include "paxos/errors.h"
#include "paxos/group.h"
#include "paxos/paxos.pb.h"
#include "paxos/records.h"
#include "paxos/snapshot_shelf.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/host_table.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "storage/store/snapshots/range_snapshot.h"

namespace paxos {
namespace {

using runtime::RunOn;
using runtime::Task;

// The delay between attempts at a step that must not be given up.
constexpr Duration kInsistPause = std::chrono::milliseconds(50);
constexpr Duration kVacateMax = std::chrono::seconds(2);
// The new host holds the entries after the snapshot in memory until it has applied them.
constexpr size_t kMovedLogBytesMax = 256 << 20;

Task<absl::Status> InsistOnWrite(MoveSite* site, storage::LogWrite write) {
  while (!(co_await site->log().Write(write)).ok()) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kInsistPause));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> InsistOnResume(MoveSite* site, storage::RecoveredGroup log) {
  while (!(co_await site->Resume(log)).ok()) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kInsistPause));
  }
  co_return absl::OkStatus();
}

// One move. Its steps run one after another, so they may share the members across loops.
class ReplicaMove {
 public:
  ReplicaMove(storage::GroupId id, MoveSite* from, MoveSite* to)
      : id_(id), from_(*from), to_(*to) {}

  // Runs on the loop of the new host.
  Task<absl::StatusOr<Slot>> Run();

 private:
  // These run on the loop of the old host.
  Task<absl::StatusOr<wire::FetchSnapshotReply>> TakeSnapshot();
  Task<absl::StatusOr<wire::FetchSnapshotReply>> ReadChunk(std::string token, bool done = false);
  Task<absl::Status> HandOverLead(std::shared_ptr<Group> group);
  absl::Status CheckContinuesSnapshot(const Group& group) const;
  Task<absl::Status> Stop();
  Task<absl::StatusOr<std::vector<storage::LogEntry>>> ReadEntries(Slot first);
  Task<absl::Status> Depart();

  // These run on the loop of the new host.
  Task<absl::StatusOr<std::unique_ptr<storage::SnapshotInstaller>>> BeginInstall();
  Task<absl::Status> CopyRows();
  Task<absl::Status> CopyEntries();
  Task<absl::Status> Commit();
  Task<void> GiveUp();

  const storage::GroupId id_;
  MoveSite& from_;
  MoveSite& to_;
  uint64_t snapshot_ = 0;
  bool witness_ = false;
  AppliedState copied_;
  uint64_t takeovers_ = 0;
  const storage::Store* store_ = nullptr;  // The store that got the rows.
  // These are set once the replica has stopped.
  std::optional<storage::RecoveredGroup> old_log_;
  HardState promises_;
  Slot applied_;
  Slot first_moved_;  // The first slot of the new host's log.
};

Task<absl::StatusOr<Slot>> ReplicaMove::Run() {
  for (const MonotonicTime end = runtime::Now() + kVacateMax; !to_.Reserve(id_);) {
    if (runtime::Now() > end) co_return NotNow(id_, "its earlier rows are still being removed");
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kInsistPause));
  }
  absl::Status done = co_await CopyRows();
  if (done.ok()) done = co_await RunOn(from_.loop(), Stop());
  (co_await RunOn(from_.loop(), ReadChunk("", /*done=*/true))).IgnoreError();
  if (done.ok()) done = co_await CopyEntries();
  if (!done.ok()) {
    co_await GiveUp();
    co_return done;
  }
  CO_RETURN_IF_ERROR(co_await Commit());
  co_return applied_;
}

// --- The rows ---

Task<absl::StatusOr<wire::FetchSnapshotReply>> ReplicaMove::TakeSnapshot() {
  // A snapshot is of the last checkpoint, which a new replica has yet to write.
  if (const auto group = from_.FindGroup(id_); group == nullptr || group->checkpoint() == Slot()) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(2 * from_.options().checkpoint_pause));
  }
  CO_ASSIGN_OR_RETURN(const Permits::Permit no_merge, co_await from_.claims().Take());
  const std::shared_ptr<Group> group = from_.FindGroup(id_);
  if (group == nullptr) co_return NoSuchGroup(id_);
  if (!group->current()) co_return NotNow(id_, "this replica has no rows yet");
  takeovers_ = from_.takeovers();
  witness_ = group->witness();
  co_return co_await ReadChunk("");
}

// The shelf also keeps the log after the snapshot from being truncated.
Task<absl::StatusOr<wire::FetchSnapshotReply>> ReplicaMove::ReadChunk(std::string token,
                                                                      bool done) {
  wire::FetchSnapshotRequest request;
  request.set_group(id_.value());
  request.set_snapshot(snapshot_);
  request.set_resume_token(std::move(token));
  request.set_not_before(1);
  request.set_done(done);
  request.set_witness(witness_);
  request.set_whole_files(true);
  co_return co_await from_.shelf().Serve(from_.world().node(), std::move(request));
}

Task<absl::StatusOr<std::unique_ptr<storage::SnapshotInstaller>>> ReplicaMove::BeginInstall() {
  CO_ASSIGN_OR_RETURN(const Permits::Permit claim, co_await to_.Claim(id_, copied_.keys));
  storage::Store* const store = to_.store();
  if (store == nullptr) co_return NotNow(id_, "the store is being replaced");
  store_ = store;
  // A store that was reopened may have the rows of an earlier stay again. GiveUp() removes them.
  CO_ASSIGN_OR_RETURN(const std::vector<storage::StoredGroup> stored, co_await store->Groups());
  if (std::ranges::count(stored, id_, &storage::StoredGroup::group) > 0) {
    co_return NotNow(id_, "its earlier rows are still being removed");
  }
  co_return co_await storage::SnapshotInstaller::Begin(store, id_, copied_.keys, snapshot_);
}

Task<absl::Status> ReplicaMove::CopyRows() {
  CO_ASSIGN_OR_RETURN(wire::FetchSnapshotReply part, co_await RunOn(from_.loop(), TakeSnapshot()));
  snapshot_ = part.snapshot();
  CO_ASSIGN_OR_RETURN(copied_, DecodeAppliedState(part.applied()));
  CO_ASSIGN_OR_RETURN(const auto installer, co_await BeginInstall());
  while (true) {
    const MonotonicTime next = to_.copy_pace().Took(part.chunk().size(), runtime::Now());
    CO_RETURN_IF_ERROR(co_await installer->Add(std::move(*part.mutable_chunk())));
    if (installer->done()) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await runtime::SleepUntil(next));
    CO_ASSIGN_OR_RETURN(part, co_await RunOn(from_.loop(), ReadChunk(installer->resume_token())));
  }
}

// --- Stopping ---

Task<absl::Status> ReplicaMove::HandOverLead(std::shared_ptr<Group> group) {
  const std::vector<Member> members = group->replica().configuration().members();
  absl::Status handed;
  for (const Member& member : members) {
    if (!group->leading()) co_return absl::OkStatus();
    if (!member.may_lead() || member.replica == group->replica().self()) continue;
    const Duration limit = 2 * from_.options().hand_over_max + 4 * from_.round_trip();
    handed = co_await runtime::WithTimeout(limit, group->Abdicate(member.replica));
  }
  co_return handed;
}

// The new host replays the log after the snapshot. It must not repeat a split or a merge, because
// the other group of either stays in the old store.
absl::Status ReplicaMove::CheckContinuesSnapshot(const Group& group) const {
  if (group.truncated_before() > Next(copied_.slot)) {
    return NotNow(id_, "its log was truncated during the copy");
  }
  if (group.applied_state().keys != copied_.keys || from_.takeovers() != takeovers_ ||
      from_.AwaitsChildOf(id_)) {
    return NotNow(id_, "a split or a merge came during the copy");
  }
  return absl::OkStatus();
}

Task<absl::Status> ReplicaMove::Stop() {
  const std::shared_ptr<Group> group = from_.FindGroup(id_);
  if (group == nullptr) co_return NoSuchGroup(id_);
  CO_RETURN_IF_ERROR(co_await HandOverLead(group));
  CO_ASSIGN_OR_RETURN(const Permits::Permit no_merge, co_await from_.claims().Take());
  if (!group->current()) co_return NotNow(id_, "it has lost its state during the copy");
  CO_RETURN_IF_ERROR(CheckContinuesSnapshot(*group));
  if (!from_.Reserve(id_)) co_return NoSuchGroup(id_);
  CO_ASSIGN_OR_RETURN(promises_, co_await from_.Suspend(group));
  applied_ = group->applied();
  // PX-WITNESS-LOG: a witness takes along the entries that other members may need.
  first_moved_ =
      std::max(group->truncated_before(), Next(std::min(copied_.slot, group->NeededAfter())));
  old_log_ = {.group = id_,
              .meta = EncodeGroupMeta(promises_, group->founding().get()),
              .truncated_before = group->truncated_before(),
              .first = {},
              .last = group->replica().window().last(),
              .bytes = group->status().log_bytes};
  co_return CheckContinuesSnapshot(*group);
}

// --- The log ---

Task<absl::StatusOr<std::vector<storage::LogEntry>>> ReplicaMove::ReadEntries(Slot first) {
  co_return co_await from_.log().Read(id_, first, Next(old_log_->last),
                                      from_.options().fetch_bytes_max);
}

Task<absl::Status> ReplicaMove::CopyEntries() {
  storage::LogWrite write{.group = id_, .erase = true, .meta = EncodeArrivingMeta()};
  write.truncate_before = first_moved_;
  size_t bytes = 0;
  for (Slot first = first_moved_; write.erase || first <= old_log_->last;) {
    CO_ASSIGN_OR_RETURN(write.entries, co_await RunOn(from_.loop(), ReadEntries(first)));
    first = Next(write.entries.empty() ? old_log_->last : write.entries.back().slot);
    for (const storage::LogEntry& entry : write.entries) {
      if (entry.slot > copied_.slot) bytes += entry.bytes.size();
    }
    if (bytes > kMovedLogBytesMax) co_return NotNow(id_, "too much was written during the copy");
    CO_RETURN_IF_ERROR(co_await to_.log().Write(std::exchange(write, {.group = id_})));
  }
  if (to_.store() != store_) co_return NotNow(id_, "the store was replaced during the copy");
  co_return store_->status();
}

// A failed write may have reached the disk, so there is no way back from the first one.
Task<absl::Status> ReplicaMove::Commit() {
  storage::RecoveredGroup log = *old_log_;
  log.meta = EncodeGroupMeta(promises_, nullptr);
  log.truncated_before = first_moved_;
  CO_RETURN_IF_ERROR(co_await InsistOnWrite(&to_, {.group = id_, .meta = log.meta}));
  to_.world().experiments().Probe("paxos.wait.in_two_logs");
  CO_RETURN_IF_ERROR(co_await RunOn(from_.loop(), Depart()));
  co_return co_await InsistOnResume(&to_, std::move(log));
}

Task<absl::Status> ReplicaMove::Depart() {
  // PX-ONE-HOST: otherwise a crash could bring back promises that the replica has since replaced.
  CO_RETURN_IF_ERROR(co_await InsistOnWrite(&from_, {.group = id_, .erase = true}));
  runtime::World& world = from_.world();
  world.network().hosts()->Find(world.node(), id_.value())->host = to_.options().number;
  from_.Vacate(id_);
  co_return absl::OkStatus();
}

Task<void> ReplicaMove::GiveUp() {
  if (old_log_) {
    to_.world().experiments().Probe("paxos.move_undone");
    (co_await RunOn(from_.loop(), InsistOnResume(&from_, *old_log_))).IgnoreError();
    // The next start erases the partial copy if this fails.
    (co_await to_.log().Write({.group = id_, .erase = true})).IgnoreError();
  }
  to_.Vacate(id_);
}

Task<absl::StatusOr<Slot>> RunMove(storage::GroupId group, MoveSite* from, MoveSite* to) {
  ReplicaMove move(group, from, to);
  co_return co_await move.Run();
}

}  // namespace

Task<absl::StatusOr<Slot>> MoveReplica(storage::GroupId group, MoveSite* from, MoveSite* to) {
  return RunOn(to->loop(), RunMove(group, from, to));
}

}  // namespace paxos
