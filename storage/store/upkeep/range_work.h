// Incremental deletion of stored keys, for garbage collection and the removal of ranges.
//
// Each call examines a bounded number of a view's entries, adds deletions to a batch, and returns a
// resume position. The caller writes the batch. Blocks on the disk.
#ifndef STORAGE_STORE_UPKEEP_RANGE_WORK_H_
#define STORAGE_STORE_UPKEEP_RANGE_WORK_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "storage/key_set.h"
#include "storage/store/apply_batch.h"
#include "storage/store/upkeep/work_step.h"
#include "storage/store/view.h"

namespace storage {

// The number of entries that one step examines.
constexpr size_t kEntriesPerStep = 4096;

struct RangeWork {
  explicit RangeWork(StoreEpoch epoch) : batch(epoch) {}

  ApplyBatch batch;
  WorkStep step;
  // Asks FindGarbage() to mark its keys as dead also if it passes many tombstones of LevelDB.
  bool marks_tombstones = false;
};

// Deletes the versions that no read at or above `horizon` needs. Each key keeps only its newest
// version at or below the horizon, unless that is a tombstone. A tombstone is deleted only with the
// last older version, which would otherwise reappear. It deletes only from LevelDB, so a tombstone
// above a row in a file is left to folding (fold.h).
absl::Status FindGarbage(View* view, const KeyRange& range, runtime::Timestamp horizon,
                         const std::string& resume, RangeWork* work);

// TX-DROP: erases a part of the first range that was deleted at or below `horizon`. It cuts the
// keys out of the files without reading them, unless a file has later rows. It then deletes
// LevelDB's older versions, and forgets the deletion of the keys that it has finished. So it needs
// no position, and sets an empty one if it has found work. Outside `keys`, it only forgets.
absl::Status FindDeleted(View* view, const KeySet& keys, runtime::Timestamp horizon,
                         RangeWork* work);

// TX-DEAD-KEYS: walks all keys of a range, and records the dead stretches among them. A read cannot
// stop within a run of LevelDB's tombstones, so it must not be the first to find one.
absl::Status RecordDeadStretches(View* view, const KeyRange& range);

// Deletes all of LevelDB's entries in `stored`, a sorted list of ranges of stored keys.
absl::Status FindAll(View* view, const std::vector<KeyRange>& stored, const std::string& resume,
                     RangeWork* work);

}  // namespace storage

#endif  // STORAGE_STORE_UPKEEP_RANGE_WORK_H_
