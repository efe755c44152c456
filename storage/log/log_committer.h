// LogCommitter: group commit. It collects writes into batches, and syncs each batch before it
// starts the next. After a disk failure it continues in a new segment.
//
// Place:       a part of the LogStore, on its loop; it alone writes to segments.
// Order:       Admit() and Gather() preserve the order of their callers. A durable batch is added
//              to the index and the cache before its writers are notified.
// Errors:      see LogStore. Retries of a batch use the same bytes and sequence number, so it does
//              not matter which attempt survives a crash.
#ifndef STORAGE_LOG_LOG_COMMITTER_H_
#define STORAGE_LOG_LOG_COMMITTER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "storage/log/log_cache.h"
#include "storage/log/log_index.h"
#include "storage/log/log_metrics.h"
#include "storage/log/log_segment.h"
#include "storage/log/log_store.h"

namespace storage {

// A record to copy to the newest segment, if it is still live when the batch is built.
struct Relocation {
  LogRecord record;
  LogPlace place;
};

// The last batch before a restart. It may not have been synced, so it is rewritten first.
struct LogTail {
  uint64_t sequence = 1;
  SegmentNumber segment = 1;  // The new segment to write the batch to.
  std::string payload;
};

class LogCommitter {
 public:
  // A batch of writes that is being collected or written.
  struct Gathering {
    std::string payload;
    size_t writes = 0;
    size_t bytes = 0;  // The queue space that its writes reserved.
    runtime::Event done;
    absl::Status result;  // Valid once `done` is set.
  };

  // `world`, `index`, `cache` and `metrics` must outlive the committer.
  LogCommitter(runtime::World* world, std::string directory, LogStoreOptions options,
               LogIndex* index, LogCache* cache, LogMetrics* metrics);

  // Rewrites the tail into a new segment and starts accepting writes. On error, nothing is started.
  runtime::Task<absl::Status> Start(LogTail tail, LogIndex::Metas* metas);
  // Refuses new writes, and flushes queued ones unless the disk is failing. A final empty batch
  // proves that the last real batch was synced.
  runtime::Task<void> Close();

  // Reserves queue space for `bytes`, waiting in FIFO order. After OK, call Gather() at once.
  runtime::Task<absl::Status> Admit(size_t bytes);
  // Like Admit(), but returns false instead of waiting.
  bool TryAdmit(size_t bytes);
  // Adds `writes`, for which `bytes` were reserved, to the open batch.
  std::shared_ptr<Gathering> Gather(absl::Span<const LogWrite> writes, size_t bytes);

  // Rewrites the `relocations` that are still live when their batch is built. One call at a time.
  runtime::Task<absl::Status> Relocate(const std::vector<Relocation>* relocations);

  LogState state() const { return state_; }
  absl::Status Check() const;

  // Marks the log as permanently damaged, because both copies of some data are corrupt.
  void SetDamaged(const absl::Status& why);
  // Requests cleaning of all segments through `segment`, as after a corrupt copy was found.
  void CleanThrough(SegmentNumber segment);
  SegmentNumber clean_through() const { return clean_through_; }
  // Set after each batch.
  runtime::Event& written() { return written_; }

 private:
  struct Attempt;
  struct RoomWaiter;

  runtime::Task<void> Run();
  // Builds the next batch's payload. Sets `gathering` to its writes, or to null if it has none.
  std::shared_ptr<const std::string> MakePayload(std::shared_ptr<Gathering>* gathering);
  runtime::Task<absl::Status> WriteUntilDurable(std::shared_ptr<const std::string> payload);
  runtime::Task<absl::Status> WriteOnce(std::shared_ptr<const std::string> payload,
                                        LogIndex::Metas* metas);
  absl::Status Durable(const std::shared_ptr<const std::string>& payload, uint64_t offset,
                       LogIndex::Metas* metas);
  void Finish(Gathering* gathering, const absl::Status& result);
  void FailQueued(const absl::Status& why);
  bool Fits(size_t bytes) const;
  void Release(size_t bytes);
  void MakeRoom();
  void SetState(LogState state, const absl::Status& why);

  runtime::World* const world_;
  const std::string directory_;
  const LogStoreOptions options_;
  LogIndex* const index_;
  LogCache* const cache_;
  LogMetrics* const metrics_;

  LogState state_ = LogState::kHealthy;
  absl::Status trouble_;                   // Why the log is not healthy.
  std::unique_ptr<SegmentWriter> writer_;  // If null, the next batch starts a new segment.
  SegmentNumber next_segment_ = 1;         // The number of the next segment file.
  uint64_t next_sequence_ = 1;
  SegmentNumber clean_through_ = 0;

  std::deque<std::shared_ptr<Gathering>> queue_;
  size_t queued_bytes_ = 0;  // Bytes admitted but not yet durable.
  runtime::WaitList room_waiters_;
  int waking_ = 0;  // Admitted writers that have not called Gather() yet.
  const std::vector<Relocation>* relocations_ = nullptr;
  std::shared_ptr<Gathering> relocated_;

  runtime::Event work_;
  runtime::Event written_;
  runtime::Event closing_;
  runtime::TaskScope scope_;
};

}  // namespace storage

#endif  // STORAGE_LOG_LOG_COMMITTER_H_
