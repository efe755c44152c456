// The host's handling of a full disk (PX-DISK-FULL).
//
// Reads need a leader, and a leader needs lease votes, which are written to the log. So the store
// stops writing to the disk, the log gets the reserved space, and the host notifies its peers. They
// refuse writes that would use up the reserve of a node that their majority needs.
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "paxos/host_core.h"
#include "runtime/blocking.h"
#include "runtime/experiments.h"
#include "runtime/log.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "storage/log/disk_reserve.h"

namespace paxos {
namespace {

using runtime::Task;

// How often the disk's state is checked, and a full disk announced.
constexpr Duration kSpacePeriod = std::chrono::milliseconds(250);
// How long a peer's disk counts as full after its last announcement.
constexpr Duration kAnnouncementLife = std::chrono::milliseconds(1500);
// How long the reserve is kept from a store that is still closing its files.
constexpr Duration kStoreSwitchMax = std::chrono::seconds(2);

}  // namespace

bool Host::Core::HasFullDisk(runtime::NodeId node) const {
  if (node == world_.node()) return disk_full_ || RanOutOfSpace();
  const auto heard = full_peers_.find(node);
  return heard != full_peers_.end() && executor_.Now() < heard->second + kAnnouncementLife;
}

bool Host::Core::RanOutOfSpace() const {
  return log_->state() == storage::LogState::kFull ||
         (store_usable_ && store_->state() == storage::StoreState::kFull);
}

storage::Store::Medium Host::Core::StoreMedium() const {
  return disk_full_ ? storage::Store::Medium::kMemory : storage::Store::Medium::kDisk;
}

void Host::Core::SetDiskFull(bool full) {
  if (std::exchange(disk_full_, full) == full) return;
  if (full) world_.experiments().Probe("paxos.disk_full");
  world_.log().Write(full ? runtime::Severity::kError : runtime::Severity::kInfo,
                     full ? "paxos.disk_full" : "paxos.disk_has_room", {});
  if (store_usable_) store_->SetMedium(StoreMedium());
}

Task<absl::Status> Host::Core::TakeReserve() {
  co_return co_await runtime::RunBlocking(
      &world_.blocking(), [files = &world_.files(), directory = options_.log_directory] {
        return storage::TakeReserve(files, directory);
      });
}

Task<void> Host::Core::ReleaseReserve() {
  co_await runtime::RunBlocking(&world_.blocking(),
                                [files = &world_.files(), directory = options_.log_directory] {
                                  storage::ReleaseReserve(files, directory);
                                  return true;
                                });
}

Task<absl::Status> Host::Core::AnnounceFullDisk() {
  std::set<runtime::NodeId> peers;
  for (const auto& [id, group] : groups_) {
    for (const Member& member : group->replica().configuration().members()) {
      if (member.node != world_.node()) peers.insert(member.node);
    }
  }
  for (const runtime::NodeId peer : peers) {
    world_.network().Send(peer, kDiskFullMessages, "").IgnoreError();
  }
  co_return co_await runtime::SleepFor(kSpacePeriod);
}

Task<absl::Status> Host::Core::OutlastFullDisk() {
  SetDiskFull(true);
  const MonotonicTime end = executor_.Now() + kStoreSwitchMax;
  while (store_usable_ && !store_->status().ok() && executor_.Now() < end) {
    CO_RETURN_IF_ERROR(co_await AnnounceFullDisk());
  }
  co_await ReleaseReserve();
  do {
    CO_RETURN_IF_ERROR(co_await AnnounceFullDisk());
  } while (log_->state() == storage::LogState::kFull || !(co_await TakeReserve()).ok());
  SetDiskFull(false);
  co_return absl::OkStatus();
}

Task<void> Host::Core::WatchSpace() {
  do {
    if (HasFullDisk(world_.node()) && !(co_await OutlastFullDisk()).ok()) co_return;
  } while ((co_await runtime::SleepFor(kSpacePeriod)).ok());
}

}  // namespace paxos
