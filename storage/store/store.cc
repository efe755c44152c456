#include "storage/store/store.h"

#include <leveldb/cache.h>
#include <leveldb/env.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "storage/store/database.h"
#include "storage/store/guards/generation.h"
#include "storage/store/guards/manifest.h"
#include "storage/store/guards/mend_level.h"
#include "storage/store/read_errors.h"
#include "storage/store/stored_groups.h"
#include "storage/store/upkeep/range_work.h"

namespace storage {
namespace {

using runtime::Duration;
using runtime::Task;

// LevelDB's smallest memtable, so that simulated crashes also hit flushes and compactions.
constexpr size_t kTinyWriteBuffer = 64 << 10;
// Batches up to this size may be written directly on the loop. Larger ones count as bulk.
constexpr runtime::Threshold kBriefBytesMax{64 << 10, 128};
// Above this amount of unsynced data, the store syncs without a request.
constexpr runtime::Threshold kUnsyncedBytesMax{2 << 20, 1024};
// The timeout and polling interval of a large batch's wait for memtable room.
constexpr Duration kRoomWaitMax = std::chrono::seconds(1);
constexpr Duration kRoomPause = std::chrono::milliseconds(2);

absl::StatusOr<std::shared_ptr<Database>> OpenNewest(leveldb::Env* files,
                                                     const std::string& directory,
                                                     DatabaseOptions options) {
  ASSIGN_OR_RETURN(options.directory, NewestGeneration(files, directory));
  ASSIGN_OR_RETURN(const bool set_aside, IsSetAside(files, options.directory));
  if (set_aside) {
    return absl::DataLossError(absl::StrCat(options.directory, " is set aside as damaged"));
  }
  if (!options.in_memory) {
    absl::StatusOr<std::shared_ptr<Database>> opened = Database::Open(files, options);
    if (!absl::IsResourceExhausted(opened.status())) return opened;
  }
  // The disk is full, perhaps of the output of a compaction that ran out of space.
  RemoveUnfinishedTables(files, options.directory);
  return Database::Open(files, std::move(options));
}

StoreState StateAfter(const absl::Status& failure) {
  if (absl::IsDataLoss(failure)) return StoreState::kDamaged;
  return absl::IsResourceExhausted(failure) ? StoreState::kFull : StoreState::kFailing;
}

}  // namespace

std::shared_ptr<leveldb::Cache> NewBlockCache(size_t bytes) {
  return std::shared_ptr<leveldb::Cache>(leveldb::NewLRUCache(bytes));
}

absl::string_view StoreStateName(StoreState state) {
  switch (state) {
    case StoreState::kOpen:
      return "open";
    case StoreState::kFull:
      return "full";
    case StoreState::kFailing:
      return "failing";
    case StoreState::kDamaged:
      return "damaged";
    case StoreState::kClosed:
      return "closed";
  }
  return "unknown";
}

struct Store::PendingWrite {
  PendingWrite(ApplyBatch its_batch, Durability its_durability)
      : batch(std::move(its_batch)), durability(its_durability) {}

  ApplyBatch batch;
  Durability durability;
  runtime::Event done;
  absl::Status status;
};

// Written data that is not synced yet, and the callers waiting for the sync.
struct Store::PendingSync {
  StoreEpoch epoch;
  std::shared_ptr<Database> database;
  runtime::UnsyncedLogs::Backlog unsynced;
  std::vector<std::shared_ptr<PendingWrite>> writes;
};

// Lets a Database, from any thread, notify a store that may have been destroyed.
struct Store::Link {
  Store* store = nullptr;
};

// ---- Opening and closing.

Task<absl::StatusOr<std::unique_ptr<Store>>> Store::Open(runtime::World* world,
                                                         StoreOptions options) {
  return Open(world, std::move(options), Medium::kDisk);
}

Task<absl::StatusOr<std::unique_ptr<Store>>> Store::Open(runtime::World* world,
                                                         StoreOptions options, Medium medium) {
  if (world->experiments().Buggify("storage.tiny_write_buffer")) {
    options.write_buffer_bytes = kTinyWriteBuffer;
  }
  std::unique_ptr<Store> store(new Store(world, std::move(options)));
  store->medium_ = medium;
  absl::Status opened = co_await store->OpenDatabase();
  if (!opened.ok()) {
    store->state_ = StoreState::kClosed;
    co_return opened;
  }
  store->epoch_ = StoreEpoch(1);
  store->state_ = StoreState::kOpen;
  store->status_ = absl::OkStatus();
  store->scope_.Spawn(store->RunWrites());
  store->scope_.Spawn(store->RunSyncs());
  store->compacted_.Set();
  // A compaction may have failed before the store was listening.
  if (opened = store->database_->Readable(); !opened.ok()) store->Failed(opened);
  if (store->options_.compact_period > Duration(0)) store->scope_.Spawn(store->RunCompactions());
  co_return store;
}

Store::Store(runtime::World* world, StoreOptions options)
    : world_(*world),
      options_(std::move(options)),
      link_(std::make_shared<Link>(Link{this})),
      scope_(runtime::Executor::Current()) {}

Store::~Store() = default;

Task<absl::Status> Store::OpenDatabase() {
  DatabaseOptions options;
  options.write_buffer_bytes = options_.write_buffer_bytes;
  options.block_cache_bytes = options_.block_cache_bytes;
  options.block_cache = options_.block_cache;
  options.open_files_max = options_.open_files_max;
  options.files = options_.files;
  options.in_memory = medium_ == Medium::kMemory;
  // Simulated workloads delete too few rows to make a heavy stretch.
  if (world_.experiments().Buggify("storage.short_dead_stretches")) options.heavy_stretch = 1;
  options.read_failed = [loop = &runtime::Executor::Current(),
                         weak = std::weak_ptr<Link>(link_)](const absl::Status& why) {
    loop->Post([weak, why] {
      if (const std::shared_ptr<Link> link = weak.lock()) link->store->Failed(why);
    });
  };
  if (options_.file_suspected) {
    options.is_mended = [level = &world_.level()] { return AllowsMending(*level); };
    options.suspected = [loop = &runtime::Executor::Current(), weak = std::weak_ptr<Link>(link_)] {
      loop->Post([weak] {
        if (const std::shared_ptr<Link> link = weak.lock()) link->store->options_.file_suspected();
      });
    };
  }
  absl::StatusOr<std::shared_ptr<Database>> opened = co_await runtime::RunBlocking(
      &world_.blocking(),
      [files = &world_.files(), directory = options_.directory, options = std::move(options)] {
        return OpenNewest(files, directory, options);
      });
  CO_RETURN_IF_ERROR(opened.status());
  database_ = *std::move(opened);
  if (database_->log_bytes_dropped() > 0) {
    world_.log().Write(runtime::Severity::kInfo, "storage.log_cut",
                       {{"bytes", database_->log_bytes_dropped()}});
  }
  co_return absl::OkStatus();
}

Task<void> Store::CloseDatabase() {
  if (database_ == nullptr) co_return;
  database_->Retire();
  retired_ = database_;
  // Release it off the loop: the last owner blocks on LevelDB's background work.
  co_await runtime::RunBlocking(&world_.blocking(),
                                [database = std::exchange(database_, nullptr)]() mutable {
                                  database.reset();
                                  return true;
                                });
}

Task<void> Store::Close() {
  if (state_ == StoreState::kClosed) co_return;
  const absl::Status closed = absl::CancelledError("the store was closed");
  RefuseQueued(closed);
  SetState(StoreState::kClosed, closed);
  co_await scope_.Close();
  co_await CloseDatabase();
}

Task<absl::Status> Store::Wipe(runtime::World* world, std::string directory) {
  co_return co_await runtime::RunBlocking(
      &world->blocking(), [files = &world->files(), directory = std::move(directory)] {
        return StartNextGeneration(files, directory);
      });
}

// ---- States.

void Store::SetState(StoreState state, absl::Status status) {
  if (state_ == StoreState::kClosed) return;
  status_ = std::move(status);  // An attempt may fail for another reason than the one before.
  if (state_ == state) return;
  state_ = state;
  world_.log().Write(
      state == StoreState::kOpen ? runtime::Severity::kInfo : runtime::Severity::kWarning,
      "storage.state", {{"state", StoreStateName(state)}, {"why", std::string(status_.message())}});
  queued_.Set();
  if (options_.state_changed) options_.state_changed();
}

void Store::Failed(const absl::Status& why) {
  if (state_ == StoreState::kDamaged || state_ == StoreState::kClosed) return;
  if (epoch_ == StoreEpoch()) return;  // During the first opening, Open() returns the error.
  // The errors that follow a failed read must not make the store forget which file it was.
  if (UnreadableFile(status_) && !absl::IsDataLoss(why)) return;
  if (database_ != nullptr) database_->Retire();
  RefuseQueued(why);
  SetState(StateAfter(why), why);
}

void Store::SetMedium(Medium medium) {
  if (std::exchange(medium_, medium) == medium) return;
  Failed(absl::UnavailableError("the store is being opened again"));
}

void Store::End(const PendingWrites& writes, const absl::Status& status) {
  for (const std::shared_ptr<PendingWrite>& write : writes) {
    write->status = status;
    write->done.Set();
  }
}

void Store::RefuseQueued(const absl::Status& why) {
  const std::deque<std::shared_ptr<PendingWrite>> queued = std::exchange(queue_, {});
  End({queued.begin(), queued.end()}, why);
  queued_bytes_ = 0;
  for (const PendingSync& sync : std::exchange(syncs_, {})) End(sync.writes, why);
}

// ---- Writing.

// The writer task: writes queued batches while the store is open, and otherwise reopens it.
Task<void> Store::RunWrites() {
  runtime::Backoff backoff(options_.retry_pause_min, options_.retry_pause_max);
  while (state_ != StoreState::kDamaged && state_ != StoreState::kClosed) {
    if (state_ != StoreState::kOpen) {
      if (!(co_await runtime::SleepFor(backoff.Next())).ok()) co_return;
      co_await Reopen();
      if (state_ == StoreState::kOpen && database_->in_memory()) backoff.Reset();
    } else if (to_compact_) {
      co_await BeginCompaction();
    } else if (queue_.empty()) {
      queued_.Reset();
      if (!(co_await queued_.Wait()).ok()) co_return;
    } else if (!compacted_.is_set() &&
               !database_->HasRoomFor(options_.write_buffer_bytes * 5 / 4)) {
      // LevelDB 1.23 can crash if a flush fails during a manual compaction. So the memtable must
      // not fill up before that ends.
      if (!(co_await runtime::SleepFor(std::chrono::milliseconds(1))).ok()) co_return;
    } else {
      co_await WriteQueued();
      if (state_ == StoreState::kOpen) backoff.Reset();
    }
  }
}

Task<void> Store::WriteQueued() {
  PendingWrites written;
  PendingWrites to_sync;
  std::vector<ApplyBatch> batches;
  size_t bytes = 0;
  bool edits_files = false;
  do {
    std::shared_ptr<PendingWrite> next = std::move(queue_.front());
    queue_.pop_front();
    bytes += next->batch.bytes();
    edits_files = edits_files || !next->batch.file_edit().empty();
    NoteDead(next->batch.TakeDead());
    batches.push_back(std::move(next->batch));
    (next->durability == Durability::kSynced ? to_sync : written).push_back(std::move(next));
  } while (!queue_.empty() && queue_.front()->batch.file_edit().cuts.empty() &&
           bytes + queue_.front()->batch.bytes() <= options_.write_bytes_max);
  queued_bytes_ -= bytes;
  // A small batch only touches memory, which is cheaper than a hand-off to another thread.
  const bool in_memory = bytes <= kBriefBytesMax && !edits_files && database_->HasRoomFor(bytes);
  // Sync early, so that a later SyncApplied() has little to wait for. Bulk writes do not count:
  // they are soon flushed to tables, and their log is deleted.
  if (bytes <= kBriefBytesMax) unsynced_bytes_ += bytes;
  const bool sync = !to_sync.empty() || (unsynced_bytes_ > kUnsyncedBytesMax && !syncing_);
  if (sync) unsynced_bytes_ = 0;
  const StoreEpoch epoch = epoch_;
  const std::shared_ptr<Database> database = database_;
  absl::StatusOr<runtime::UnsyncedLogs::Backlog> unsynced = co_await runtime::RunBlocking(
      &world_.blocking(),
      [database, batches = std::move(batches),
       sync]() mutable -> absl::StatusOr<runtime::UnsyncedLogs::Backlog> {
        ApplyBatch& merged = batches.front();
        for (size_t i = 1; i < batches.size(); ++i) merged.Append(batches[i]);
        RETURN_IF_ERROR(database->Write(&merged));
        return sync ? database->TakeUnsynced() : runtime::UnsyncedLogs::Backlog();
      },
      in_memory ? runtime::Blocks::kSeldom : runtime::Blocks::kOften);
  if (!unsynced.ok()) Failed(unsynced.status());
  End(written, unsynced.status());
  if (edits_files) NoteUnusedFiles();
  if (!sync) co_return;
  if (state_ != StoreState::kOpen) {
    End(to_sync, status_);
    co_return;
  }
  syncs_.push_back({epoch, database, *std::move(unsynced), std::move(to_sync)});
  to_sync_.Set();
}

// The sync task: syncs written batches while further writes continue.
Task<void> Store::RunSyncs() {
  while (true) {
    while (syncs_.empty()) {
      to_sync_.Reset();
      if (!(co_await to_sync_.Wait()).ok()) co_return;
    }
    PendingSync sync = std::move(syncs_.front());
    syncs_.pop_front();
    syncing_ = true;
    const absl::Status synced = co_await runtime::RunBlocking(
        &world_.blocking(),
        [database = std::move(sync.database), unsynced = std::move(sync.unsynced)]() mutable {
          return database->Sync(std::move(unsynced));
        });
    syncing_ = false;
    if (!synced.ok() && sync.epoch == epoch_) Failed(synced);
    End(sync.writes, synced);
  }
}

// Makes one attempt to reopen. A failed write may leave half a record in LevelDB's log, and only
// reopening cuts that off.
Task<void> Store::Reopen() {
  co_await CloseDatabase();
  if (!retired_.expired()) co_return;  // A view still holds the old database.
  if (std::optional<std::string> path = UnreadableFile(status_)) {
    // PX-PASSING: opening reads few blocks, so its success would not show that the error is gone.
    const absl::Status read = co_await runtime::RunBlocking(
        &world_.blocking(),
        [files = &world_.files(), path = *std::move(path)] { return ReadThrough(files, path); });
    if (!read.ok()) co_return;
  }
  const Medium medium = medium_;
  absl::Status opened = co_await OpenDatabase();
  if (medium != medium_ || state_ == StoreState::kDamaged) co_return;
  if (opened.ok()) opened = database_->Readable();
  if (opened.ok()) {
    epoch_ = StoreEpoch(epoch_.value() + 1);
    SetState(StoreState::kOpen, absl::OkStatus());
  } else {
    SetState(StateAfter(opened), opened);
  }
}

Task<absl::Status> Store::Write(ApplyBatch batch) {
  return WriteAs(std::move(batch), Durability::kWritten);
}

Task<absl::Status> Store::SyncApplied() { return WriteAs(ApplyBatch(epoch_), Durability::kSynced); }

Task<absl::Status> Store::WriteAs(ApplyBatch batch, Durability durability) {
  if (batch.has_unplaced()) CO_RETURN_IF_ERROR(co_await WriteFilesOf(&batch));
  if (state_ != StoreState::kOpen) co_return status_;
  if (batch.epoch() != epoch_) {
    co_return absl::AbortedError("the store was opened again: read the applied state and replay");
  }
  if (durability == Durability::kSynced && database_->in_memory()) {
    co_return absl::ResourceExhaustedError("the disk of the store is full");
  }
  if (queued_bytes_ + batch.bytes() > options_.queue_bytes_max && !queue_.empty()) {
    co_return absl::ResourceExhaustedError("the store's write queue is full");
  }
  auto write = std::make_shared<PendingWrite>(std::move(batch), durability);
  queued_bytes_ += write->batch.bytes();
  queue_.push_back(write);
  queued_.Set();
  CO_RETURN_IF_ERROR(co_await write->done.Wait());
  co_return write->status;
}

Task<absl::Status> Store::WriteBigAs(ApplyBatch batch, Durability durability) {
  const size_t of_others = options_.write_buffer_bytes / 2;
  const runtime::MonotonicTime end = runtime::Now() + kRoomWaitMax;
  // The files that the batch adopts do not enter a memtable.
  const size_t bytes = batch.changes().ApproximateSize() + of_others;
  while (state_ == StoreState::kOpen && !database_->HasRoomFor(bytes) && runtime::Now() < end) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kRoomPause));
  }
  co_return co_await WriteAs(std::move(batch), durability);
}

// If two calls overlap, the later may record the rows of the earlier as damaged again. Those rows
// are then mended once more after the next opening.
Task<absl::Status> Store::WriteAndVouch(ApplyBatch batch, KeySet rows, Durability durability) {
  if (state_ != StoreState::kOpen) co_return status_;
  const StoreEpoch epoch = batch.epoch();
  const std::shared_ptr<const KnownDamage> known = database_->damage().current();
  if (known != nullptr && !known->recorded.empty()) {
    KnownDamage rest = *known;
    rest.Forget(rows);
    batch.PutStored(MetaKey(kDamageRecord), EncodeDamage(rest.recorded));
  }
  CO_RETURN_IF_ERROR(co_await WriteAs(std::move(batch), durability));
  if (state_ == StoreState::kOpen && epoch_ == epoch) {
    database_->damage().Change([&rows](KnownDamage* damage) { damage->Forget(rows); });
  }
  co_return absl::OkStatus();
}

// ---- Reading.

absl::StatusOr<std::shared_ptr<Database>> Store::database() const {
  if (state_ != StoreState::kOpen) return status_;
  return database_;
}

absl::StatusOr<View> Store::NewView(GroupId group) const {
  ASSIGN_OR_RETURN(std::shared_ptr<Database> opened, database());
  return Database::NewView(std::move(opened), group, Database::Installing::kRefused);
}

Task<absl::StatusOr<std::vector<StoredGroup>>> Store::Groups() {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<Database> opened, database());
  co_return co_await runtime::RunBlocking(
      &world_.blocking(), [opened = std::move(opened)] { return ReadGroups(opened); });
}

absl::StatusOr<uint64_t> Store::ApproximateBytes(const KeyRange& range) const {
  ASSIGN_OR_RETURN(const std::shared_ptr<Database> opened, database());
  return opened->DiskBytes(range);
}

// ---- Long work, by steps.

Task<absl::StatusOr<WorkStep>> Store::CollectGarbage(GroupId group, KeyRange range,
                                                     runtime::Timestamp horizon,
                                                     std::string resume) {
  CO_ASSIGN_OR_RETURN(View view, NewView(group));
  const bool raised = horizon > view.horizon();
  // The group's stored horizon may be higher. But a replay could still bring back a version below
  // that, in a file, after this step has deleted the tombstone that hides it.
  RangeWork work(epoch_);
  work.marks_tombstones = short_of_space_;
  if (raised) work.batch.PutStored(GroupKey(group), EncodeGroupRecord({horizon, std::nullopt}));
  absl::StatusOr<RangeWork> done = co_await runtime::RunBlocking(
      &world_.blocking(),
      [view = std::move(view), range = std::move(range), horizon, resume = std::move(resume),
       work = std::move(work)]() mutable -> absl::StatusOr<RangeWork> {
        RETURN_IF_ERROR(FindGarbage(&view, range, horizon, resume, &work));
        return std::move(work);
      },
      runtime::Blocks::kLong);
  co_return co_await FinishStep(std::move(done), /*must_write=*/raised);
}

bool Store::HasDeletedToErase(GroupId group, runtime::Timestamp horizon) const {
  if (state_ != StoreState::kOpen) return false;
  const auto ranges = database_->DeletedRangesOf(group);
  return ranges.ok() && *ranges != nullptr && (*ranges)->oldest() <= horizon;
}

Task<absl::StatusOr<WorkStep>> Store::EraseDeleted(GroupId group, KeySet keys,
                                                   runtime::Timestamp horizon) {
  CO_ASSIGN_OR_RETURN(View view, NewView(group));
  absl::StatusOr<RangeWork> done = co_await runtime::RunBlocking(
      &world_.blocking(),
      [view = std::move(view), keys = std::move(keys), horizon,
       work = RangeWork(epoch_)]() mutable -> absl::StatusOr<RangeWork> {
        RETURN_IF_ERROR(FindDeleted(&view, keys, horizon, &work));
        return std::move(work);
      },
      runtime::Blocks::kLong);
  const bool found = done.ok() && done->step.resume.has_value();
  if (found && !done->batch.file_edit().empty()) world_.experiments().Probe("storage.files_erased");
  co_return co_await FinishStep(std::move(done), /*must_write=*/found);
}

Task<absl::StatusOr<WorkStep>> Store::RemoveGroup(GroupId group, KeySet keys, std::string resume) {
  if (resume.empty()) {
    ApplyBatch mark(epoch_);
    mark.PutStored(GroupKey(group),
                   EncodeGroupRecord({runtime::Timestamp::Min(), InstallMark{0, keys, ""}}));
    mark.changes().Delete(AppliedKey(group));
    for (const KeyRange& range : keys) mark.file_edit().cuts.push_back({range});
    CO_RETURN_IF_ERROR(co_await WriteAndVouch(std::move(mark), keys, Durability::kSynced));
  }
  co_return co_await DeleteStored(group, StoredStateAndRows(group, keys), std::move(resume));
}

Task<absl::StatusOr<WorkStep>> Store::DeleteStored(GroupId group, std::vector<KeyRange> stored,
                                                   std::string resume) {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<Database> opened, database());
  absl::StatusOr<RangeWork> done = co_await runtime::RunBlocking(
      &world_.blocking(),
      [opened = std::move(opened), group, stored = std::move(stored), resume = std::move(resume),
       work = RangeWork(epoch_)]() mutable -> absl::StatusOr<RangeWork> {
        ASSIGN_OR_RETURN(View view,
                         Database::NewView(opened, group, Database::Installing::kAllowed));
        RETURN_IF_ERROR(FindAll(&view, stored, resume, &work));
        return std::move(work);
      },
      runtime::Blocks::kLong);
  const bool ends_group = done.ok() && !done->step.resume.has_value() && group != GroupId();
  if (ends_group) {
    done->batch.changes().Delete(GroupKey(group));
    done->batch.EditRanges({RangeEdit::Kind::kReread, group});
  }
  co_return co_await FinishStep(std::move(done), ends_group);
}

Task<absl::StatusOr<WorkStep>> Store::FinishStep(absl::StatusOr<RangeWork> work, bool must_write) {
  CO_RETURN_IF_ERROR(work.status());
  if (!must_write && work->step.deleted == 0) {
    NoteDead(work->batch.TakeDead());
  } else {
    CO_RETURN_IF_ERROR(co_await WriteBigAs(std::move(work->batch), Durability::kWritten));
  }
  co_return std::move(work->step);
}

}  // namespace storage
