// Disk: a host's log and store. It opens them, and keeps the store in use through faults.
//
// Place:       part of a Host, on its loop. It knows the groups only through its Listener.
// Damage:      a failed read is only a suspicion (PX-CHECKSUM, PX-PASSING). The store is closed and
//              examined. It is opened again if it reads well. It is patched or set aside only if
//              the fault lasts while the rest of the disk works. The Mender handles row files.
// Space:       a full disk first gets the work reserve, with which deletions and compactions free
//              space. If that runs out too, the store stops writing, and the log gets its own
//              reserve, because reads need lease votes. The store tries the disk again while some
//              of that is free. The peers are told, and refuse the writes for which their majority
//              has no room (PX-DISK-FULL).
// Concurrency: one loop.
#ifndef PAXOS_DISK_H_
#define PAXOS_DISK_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/fall_back.h"
#include "paxos/host_options.h"
#include "paxos/store_rescue.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "storage/log/log_store.h"
#include "storage/room.h"
#include "storage/store/store.h"

namespace paxos {

class Disk {
 public:
  class Listener {
   public:
    virtual ReplicaCensus TakeCensus() const = 0;
    // The store has failed or is about to close. Its views must be released.
    virtual void ReleaseViews() = 0;
    // The store has gone out of use, or is open again and may have lost its unsynced writes.
    virtual void StoreChanged() = 0;
    // A read of a row file has failed, and the store stays in use (PX-MEND).
    virtual void FileSuspected() = 0;
    // The store was patched or set aside.
    virtual void StoreDamaged() = 0;
    // The store has been failing for a while.
    virtual runtime::Task<void> HandOverAll() = 0;
    // Called repeatedly while the disk is full.
    virtual void AnnounceFullDisk() = 0;

   protected:
    ~Listener() = default;
  };

  // The arguments must outlive the disk. Its tasks run in `scope`.
  Disk(runtime::World* world, const HostOptions* options, Listener* listener,
       runtime::TaskScope* scope)
      : world_(*world), options_(*options), listener_(*listener), scope_(*scope) {}

  // Call these in this order. The errors are those of Host::Open().
  runtime::Task<absl::Status> RecoverLog();
  using StoredGroups = std::map<storage::GroupId, storage::StoredGroup>;
  runtime::Task<absl::StatusOr<StoredGroups>> RecoverStore(ReplicaCensus census);
  void StartWatching();
  // Ignores the store's faults from now on. Close() follows once `scope` is closed.
  void StopWatching() { stopped_ = true; }
  runtime::Task<void> Close();

  storage::LogStore& log() const { return *log_; }
  // Null while the store is out of use. The pointer is valid until the caller suspends.
  storage::Store* store() const { return store_usable_ ? store_.get() : nullptr; }
  // Returns the current failure of the log, the store or the disk, if any.
  absl::Status status() const;
  storage::Room room() const;
  bool IsFull() const { return room() != storage::Room::kAll; }
  // Whether the store is out of use because it has reported damage.
  bool IsStoreDamaged() const { return !store_usable_ && absl::IsDataLoss(out_of_use_); }

  // Like Store::Groups(), but fails unless the same store is still open on return.
  runtime::Task<absl::StatusOr<std::vector<storage::StoredGroup>>> ReadStoredGroups() const;
  // Removes a group's rows and state from the store.
  runtime::Task<absl::Status> RemoveStored(storage::GroupId group) const;

  // --- Generations that were set aside (PX-LAST-COPY) ---

  bool may_have_set_aside() const { return may_have_set_aside_; }
  // Removes one, provided that `is_restored` holds before and after a sync of the store.
  runtime::Task<absl::Status> RemoveOldestSetAside(std::function<bool()> is_restored);
  // Closes the store for TakeBackAndReopen().
  runtime::Task<void> CloseForTakeBack();
  // Writes `copies` into the closed store, and opens it. Fails only if it is cancelled.
  runtime::Task<absl::Status> TakeBackAndReopen(SetAsideCopies copies);

 private:
  runtime::Task<absl::Status> OpenLog();
  runtime::Task<absl::Status> OpenStore();
  runtime::Task<absl::StatusOr<StoredGroups>> OpenStoreAndRead(bool has_lone);
  runtime::Task<void> FallBackAtStart(ReplicaCensus census);

  void StoreStateChanged();
  // Whether a file has been unreadable for too long. The first call starts the clock.
  bool HasStayedUnreadable();
  // Examines the closed store after `fault`, and restores it if it is damaged. OK means that it
  // should be opened now. Never returns DATA_LOSS.
  runtime::Task<absl::Status> Remedy(ReplicaCensus census, absl::Status fault, bool at_opening);
  // Patches the store, or else sets it aside.
  runtime::Task<absl::Status> Restore(ReplicaCensus census, absl::Status damage);
  runtime::Task<absl::Status> SetStoreAside(ReplicaCensus census, absl::Status damage);
  // The caller goes on with CloseStore() and UseStoreAgain(), or with ReplaceStore().
  void StopUsingStore(absl::Status why);
  runtime::Task<void> CloseStore();
  // Remedies `fault`, if there is one, and opens the store. Fails only if it is cancelled.
  runtime::Task<absl::Status> UseStoreAgain(absl::Status fault);
  runtime::Task<void> ReplaceStore();
  // Acts on a store that stays out of use.
  runtime::Task<void> WatchStore();

  bool RanOutOfSpace() const;
  storage::Store::Medium StoreMedium() const;
  void SetDiskFull(bool full);
  void LogFullDisk(bool was_full);
  // Updates the work reserve and `reserve_room_`.
  runtime::Task<void> UpdateRoom(bool ran_out);
  runtime::Task<absl::Status> TakeReserve();
  runtime::Task<void> ReleaseReserve();
  // Takes the log's reserve again, if compactions can spare it. Returns whether it did.
  runtime::Task<bool> RetakeReserve();
  // Announces the full disk, and waits until the next announcement is due.
  runtime::Task<absl::Status> AnnounceFullDisk();
  // Keeps the store in memory until the log has its reserve again. After `pause`, it needs less.
  runtime::Task<absl::Status> OutlastFullDisk(runtime::Duration pause);
  runtime::Task<void> WatchSpace();

  runtime::World& world_;
  const HostOptions& options_;
  Listener& listener_;
  runtime::TaskScope& scope_;

  std::unique_ptr<storage::LogStore> log_;
  std::unique_ptr<storage::Store> store_;
  // Stores that were closed. They are kept because tasks may still point to them.
  std::vector<std::unique_ptr<storage::Store>> retired_stores_;
  bool store_usable_ = false;
  absl::Status out_of_use_;  // Why the store is not usable.
  std::optional<runtime::MonotonicTime> unreadable_since_;
  // How often the store has reported damage and then read well, and when it last did.
  int false_alarms_ = 0;
  runtime::MonotonicTime false_alarm_at_;
  bool may_have_set_aside_ = true;
  bool disk_full_ = false;  // The store keeps its changes in memory.
  storage::Room reserve_room_ = storage::Room::kAll;
  runtime::MonotonicTime released_at_;  // When `reserve_room_` last fell below kAll.
  // The store's size, as the work reserve knows it, and when it is measured again.
  int64_t stored_bytes_ = 0;
  runtime::MonotonicTime measure_at_ = runtime::MonotonicTime::Min();
  bool stopped_ = false;
};

}  // namespace paxos

#endif  // PAXOS_DISK_H_
