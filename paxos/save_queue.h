// SaveQueue: writes the saves of all groups to the log store, in order.
//
// Order:       a group's saves become durable in the order of arrival. If the log refuses a write,
//              that write and all later ones are repeated in order before any new one. An earlier
//              save must never overwrite a later save, or be reported after it (PX-DURABLE).
// Batching:    the saves of one loop turn form one write, and several writes may be in flight.
//              While the disk fails, saves accumulate; writing resumes automatically.
// Concurrency: one loop.
#ifndef PAXOS_SAVE_QUEUE_H_
#define PAXOS_SAVE_QUEUE_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "paxos/group_home.h"
#include "paxos/instruments.h"
#include "paxos/signal.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "storage/log/log_store.h"

namespace paxos {

class SaveQueue {
 public:
  using DurableCallback = std::function<void(storage::GroupId, SaveId)>;

  // The pointer arguments must outlive the queue. `durable` is called for each completed save.
  SaveQueue(storage::LogStore* log, Instruments* instruments, runtime::TaskScope* scope,
            DurableCallback durable);
  ~SaveQueue();

  void Add(GroupSave save);
  // Starts writing the added saves.
  void Flush();
  bool gathering() const { return !gathering_.empty(); }
  // The approximate size of the saves that are not durable yet.
  size_t bytes() const { return bytes_; }
  // Waits until all saves added so far are durable.
  runtime::Task<absl::Status> Drain();

 private:
  struct Batch;

  static std::vector<storage::LogWrite> Encode(const Batch& batch);
  runtime::Task<void> Write(std::shared_ptr<Batch> batch);
  runtime::Task<void> WriteAgain();
  void Ended(Batch* batch);
  void ReportDurable();

  storage::LogStore& log_;
  Instruments& instruments_;
  runtime::TaskScope& scope_;
  const DurableCallback durable_;
  std::vector<GroupSave> gathering_;
  std::deque<std::shared_ptr<Batch>> under_way_;  // The few writes in flight, oldest first.
  bool trouble_ = false;
  size_t bytes_ = 0;
  uint64_t added_ = 0;
  uint64_t durable_count_ = 0;
  Signal changed_;
};

}  // namespace paxos

#endif  // PAXOS_SAVE_QUEUE_H_
