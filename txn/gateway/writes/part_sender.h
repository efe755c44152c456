// PartSender: sends a large transaction's parts to their shards (TX-STAGE, TX-STAGE-AHEAD).
//
// Waves:       the parts of one wave are sent in parallel. They get their numbers when the wave
//              begins, which is after all earlier parts have been acknowledged.
// Files:       helper threads make the files of the next few waves meanwhile (TX-FILE). A file
//              whose shard has changed is cut and made again. A later part names the early files
//              that it may overwrite.
// Ahead:       a load's runs go out in the background while the transaction writes on. An error
//              only pauses that. The next spill or the commit sends the same parts again.
// Owner:       the transaction, and the background task while it runs.
// Concurrency: one loop. Call Stop() and await Idle() before AddRest().

#ifndef TXN_GATEWAY_WRITES_PART_SENDER_H_
#define TXN_GATEWAY_WRITES_PART_SENDER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/range_cover.h"
#include "txn/gateway/writes/part_cutter.h"
#include "txn/gateway/writes/write_buffer.h"
#include "txn/gateway/writes/write_run.h"
#include "txn/gateway/writes/write_spiller.h"

namespace txn {

// What a transaction has staged in one group.
struct StagedInGroup {
  uint64_t parts = 0;
  RangeCover written;
  RangeCover deleted;
};

class PartSender : public std::enable_shared_from_this<PartSender> {
 public:
  struct Part {
    explicit Part(PartRows cut) : rows(std::move(cut)) {}

    const PartRows rows;
    std::string file;  // If it is empty once `ready` is set, the records are sent.
    runtime::Event ready;
    // These are set when its wave begins.
    storage::GroupId group;
    Key range_start;  // The start of the shard's range that has all its keys.
    uint64_t number = 0;
  };
  using Wave = std::vector<std::shared_ptr<Part>>;

  PartSender(GatewayCore* core, TransactionId id);

  // Call it with each run that `writes` has spilled. It may add a savepoint to `writes`.
  void NoteSpill(WriteSpiller::Spilled spilled, WriteBuffer* writes, const LockLedger& ledger);

  // Ends the background work after its current wave.
  void Stop() { stopped_ = true; }
  runtime::Task<absl::Status> Idle();

  // Adds the writes that it lacks. They must not change until NextWave() has returned no parts.
  void AddRest(const WriteBuffer* writes);
  // Returns what is unanswered of the last wave, or else a new wave, or no parts at the end. It may
  // be called again after an error. It reads the writes only before it first suspends.
  runtime::Task<absl::StatusOr<Wave>> NextWave();
  // Errors are refusals.
  runtime::Task<absl::Status> Send(Wave wave);
  std::map<storage::GroupId, StagedInGroup> TakeStaged() { return std::move(staged_); }

 private:
  // The first run decides when the spilled writes of layer 0 are sent.
  enum class Timing : uint8_t { kUndecided, kAhead, kAtCommit };

  // A file that has been staged ahead.
  struct EarlyFile {
    uint64_t number = 0;
    size_t source = 0;
    Key first_key;
    Key last_key;
  };

  bool MakesFiles() const;
  void AddGathered();
  // Cuts parts until enough of them wait.
  absl::Status FillQueue();
  // Returns the shard that has all the rows, if there is one.
  std::optional<ShardLocation> ShardOf(const PartRows& rows) const;
  // Puts the rows into the queue before `place`, as one part for each shard.
  void Enqueue(size_t place, PartRows rows);
  absl::Status BeginWave();
  // Returns the unanswered parts, which no shard has stored, to the queue.
  void TakeBackWave();
  static runtime::Task<void> MakeFile(GatewayCore* core, std::shared_ptr<Part> part);
  static runtime::Task<void> SendAhead(std::shared_ptr<PartSender> self);
  runtime::Task<absl::Status> SendPart(std::shared_ptr<Part> part);
  // Returns the numbers of the early files that may have one of the keys.
  std::vector<uint64_t> FindOverwritten(const PartRows& rows) const;
  void NoteStaged(Part* part);

  GatewayCore& core_;
  const TransactionId id_;
  PartCutter cutter_;
  Timing timing_ = Timing::kUndecided;
  // The last runs, and their order. A source takes a run for each stream, so its files are large.
  std::vector<SpilledRun> gathered_;
  WriteOrder gathered_order_;
  // The runs of each source that goes ahead. They tell which keys its files may have.
  std::vector<std::vector<WriteRun>> early_sources_;
  std::vector<EarlyFile> early_files_;
  std::deque<std::shared_ptr<Part>> queue_;
  std::map<uint64_t, std::shared_ptr<Part>> unanswered_;  // By number.
  uint64_t last_number_ = 0;
  std::map<storage::GroupId, StagedInGroup> staged_;
  std::set<storage::GroupId> locked_groups_;
  bool stopped_ = false;
  runtime::Event idle_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_PART_SENDER_H_
