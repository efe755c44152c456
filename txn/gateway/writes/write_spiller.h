// WriteSpiller: keeps a WriteBuffer's memory bounded by moving its writes to temporary files.
//
// Merges:      eight runs of one level become one run of the next, so the number of runs is
//              logarithmic. Each spill advances the merges by twice its own size, so no call takes
//              long.
// Loads:       only runs with ascending keys are staged ahead (TX-STAGE-AHEAD). When the keys stop
//              ascending, the spiller ends layer 0 before the run that has them.
// Open run:    SortedRows skip the memory, and join the newest run while that is *open*. It ends
//              when it is full, when another layer has begun, and before the next spill.
// Pressure:    while the node is short of memory, it spills long before `bytes_max`.
// Concurrency: one loop. No method suspends.

#ifndef TXN_GATEWAY_WRITES_WRITE_SPILLER_H_
#define TXN_GATEWAY_WRITES_WRITE_SPILLER_H_

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "runtime/world/scratch.h"
#include "txn/gateway/writes/write_buffer.h"
#include "txn/gateway/writes/write_run.h"

namespace txn {

class WriteSpiller {
 public:
  struct Spilled {
    SpilledRun run;
    WriteOrder order;
  };

  // The arguments must outlive this object. `scratch` may be null if the buffer refuses writes
  // beyond `bytes_max` itself.
  WriteSpiller(WriteBuffer* writes, runtime::ScratchSpace* scratch, size_t bytes_max)
      : writes_(*writes), scratch_(scratch), bytes_max_(bytes_max) {}

  // Call after each write. An error loses no write. The buffer may exceed `bytes_max` by an eighth,
  // so that a step of a bulk job, which only just exceeds it, is staged without a file.
  absl::Status SpillIfFull() {
    if (full() && writes_.bytes_ - bytes_max_ > bytes_max_ / 8) return Spill();
    if (writes_.bytes_ > kEarlySpillBytesMin) SpillIfShortOfMemory();
    return absl::OkStatus();
  }
  // Whether AddSorted() may take the rows. They must make the transaction large, unless it is
  // already, and no write in memory or in the open run may lie among them.
  bool Accepts(const SortedRows& rows) const;
  absl::Status AddSorted(const SortedRows& rows);
  absl::Status EndOpenRun();
  // Returns the runs that the last call has ended, once, even if they have been merged since.
  std::vector<Spilled> TakeSpilled() { return std::exchange(spilled_, {}); }
  // Whether the writes exceed `bytes_max`.
  bool outgrown() const { return full() || !writes_.runs_.empty(); }

 private:
  static constexpr size_t kEarlySpillBytesMin = 64 << 10;

  struct Merge {
    std::vector<SpilledRun> inputs;
    std::vector<WriteRun::Cursor> cursors;  // Newest first.
    WriteRun::Builder output;
  };

  struct OpenRun {
    WriteRun::Builder builder;
    std::set<Key> ends = {};  // The last key of each stream.
    std::vector<KeyRange> covered = {};
  };

  bool full() const { return writes_.bytes_ > bytes_max_; }
  // A rollback may have removed the run of `open_`.
  bool HasOpenRun() const;
  absl::Status Spill();
  void SpillIfShortOfMemory();
  absl::StatusOr<std::shared_ptr<WriteRun::File>> NewFile(bool shared);
  absl::StatusOr<std::shared_ptr<WriteRun::File>> FileForSpill();
  absl::Status AdvanceAll(uint64_t bytes);
  // Starts or continues the merge of a level, if it has enough runs.
  absl::Status Advance(size_t level, uint64_t bytes);
  // Copies the lowest key, or takes the blocks that start with it. Returns false if no key is left.
  static absl::StatusOr<bool> MergeKey(Merge* merge);

  WriteBuffer& writes_;
  runtime::ScratchSpace* const scratch_;
  const size_t bytes_max_;
  std::unique_ptr<OpenRun> open_;
  std::vector<Spilled> spilled_;
  bool may_spill_early_ = true;           // It ends with the first failure.
  bool all_ascend_ = true;                // Whether all spills have.
  std::weak_ptr<WriteRun::File> shared_;  // The file of the last spill.
  std::map<size_t, Merge> merges_;        // By the level of the inputs.
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_WRITE_SPILLER_H_
