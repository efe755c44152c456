// StretchFinder: tells one walk over a range which dead stretches to skip, and notes the new ones
// that the walk passes (TX-DEAD-KEYS).
//
// A run is all that lies between two live keys. It is recorded if it is heavy: if it has many
// deleted keys, or LevelDB had to pass many of its own tombstones. The walk steps through a light
// stretch, which is then either joined to a heavy run or forgotten.
//
// Place:       part of KeyWalk. Keys are data prefixes, and edges are bounds between two keys.
// Concurrency: one thread from start to end, because it counts that thread's comparisons.
#ifndef STORAGE_STORE_SCANS_STRETCH_FINDER_H_
#define STORAGE_STORE_SCANS_STRETCH_FINDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "storage/store/scans/dead_stretches.h"
#include "storage/store/view.h"

namespace storage {

// LevelDB needs about this number of comparisons for what passing one deleted key costs a walk.
inline constexpr uint64_t kComparisonsPerWeight = 64;

class StretchFinder {
 public:
  // `view` must outlive the finder. `stored` is the range of stored keys that the walk covers.
  StretchFinder(View* view, const KeyRange& stored, runtime::Timestamp at, ScanOrder order);

  // Returns the edge at which the walk begins.
  std::string Begin();
  // The walk has arrived at a key. Returns the edge to go on from, if the key is to be skipped.
  std::optional<std::string> Arrive(absl::string_view prefix);
  // The key is dead, and was deleted at this timestamp.
  void PassDead(runtime::Timestamp deleted);
  // The key is live, or has a version above the walk's timestamp.
  void PassLive(absl::string_view prefix);
  // Whether a stretch to be skipped lies directly behind the key.
  bool Adjoins(absl::string_view prefix);
  // Skips that stretch, and returns the edge to go on from.
  std::string SkipAdjoining();

  // Whether the current run is worth recording.
  bool IsHeavy() const;
  // Ends the last run. The walk has passed everything before `edge`.
  void EndAt(absl::string_view edge);
  // Tells the store what was found. Call it only if the walk has met no error.
  void Share();

 private:
  // Returns the nearest stretch that the walk has not passed, or null.
  const DeadStretch* Ahead();
  bool IsWorthSkipping(const DeadStretch& stretch) const;
  // Skips Ahead() from `edge`, which lies in it or at its beginning. Returns its other end.
  std::string Skip(absl::string_view edge);
  // The weight of the keys between `from_` and the last arrival.
  uint64_t WalkedWeight() const;
  // Notes that nothing lives between `from_` and `edge`.
  void NoteWalked(absl::string_view edge);

  DeadStretches& stretches_;
  const KeyRange stored_;
  const StoreMoment read_;
  const uint64_t writes_max_;
  const bool forward_;
  const bool sees_all_rows_;  // The rows of a bad block may come back without a write.

  std::vector<DeadStretch> ahead_;  // In the order of the walk.
  size_t next_ = 0;                 // The first of `ahead_` that the walk has not passed.
  KeyRange unsearched_;             // Where further stretches may be.
  size_t search_count_ = 2;

  // What the walk has stepped through since the last live key or skip.
  std::string from_;
  uint64_t dead_keys_ = 0;
  runtime::Timestamp last_deletion_ = runtime::Timestamp::Min();
  uint64_t comparisons_from_;
  uint64_t comparisons_to_;

  // The current run.
  uint64_t run_weight_ = 0;  // Up to `from_`.
  size_t run_found_ = 0;     // The first of its entries in `found_`.

  std::vector<DeadStretch> found_;
  std::vector<std::string> stepped_through_;  // The starts of the stretches that were not skipped.
};

}  // namespace storage

#endif  // STORAGE_STORE_SCANS_STRETCH_FINDER_H_
