// DeadStretches: the ranges of a store in which reads have found no row, so that later reads can
// skip them in one seek (TX-DEAD-KEYS).
//
// Invariant:   each key in a stretch has no version, or its newest version is a deletion. Reads add
//              stretches (stretch_finder.h). A write cuts its keys out before it becomes visible.
// Old reads:   a part of a stretch holds only for reads at or above its last deletion, through a
//              view that is no older than the view that found it. The newest parts are listed, so
//              that a slightly older read still skips the rest of the stretch.
// Place:       part of Database, which passes every write through it. It knows nothing of groups,
//              and starts empty whenever the store is opened.
// Keys:        all ranges are of stored keys, and are bounded by data prefixes (stored_key.h).
// Bounded:     about 10 MB. Beyond that it forgets, which costs later reads only time.
// Concurrency: thread-safe, except that writes must not overlap.
#ifndef STORAGE_STORE_SCANS_DEAD_STRETCHES_H_
#define STORAGE_STORE_SCANS_DEAD_STRETCHES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "storage/store/view.h"

namespace leveldb {
class WriteBatch;
}

namespace storage {

// A point in a store's history: a timestamp, and a number of writes to the database.
struct StoreMoment {
  runtime::Timestamp timestamp = runtime::Timestamp::Min();
  uint64_t writes = 0;

  bool Includes(const StoreMoment& other) const {
    return timestamp >= other.timestamp && writes >= other.writes;
  }
};

struct DeadStretch {
  KeyRange stored;
  // The estimated cost of walking through it, in deleted keys.
  uint64_t weight = 0;
  // It holds for the reads that include this moment.
  StoreMoment since = {};
};

class DeadStretches {
 public:
  // The memory for each of the stretches, their newest parts, and the keys of the newest writes.
  static constexpr size_t kBytesMax = 3 << 20;

  // Walking through a stretch of this weight costs more than a seek.
  static constexpr uint64_t kHeavy = 16;

  explicit DeadStretches(uint64_t heavy = kHeavy, size_t bytes_max = kBytesMax)
      : heavy_(heavy), bytes_max_(bytes_max) {}

  // The weight from which a stretch is heavy, and so worth recording.
  uint64_t heavy() const { return heavy_; }

  // Call these before and after each write to LevelDB. `adopted` has the keys of its new files.
  void BeginWrite(const leveldb::WriteBatch& changes, const std::vector<KeyRange>& adopted = {});
  void EndWrite() { ++writes_ended_; }
  // A snapshot has all writes that ended before it was taken, and none that began afterwards.
  uint64_t writes_ended() const { return writes_ended_; }
  uint64_t writes_begun() const { return writes_begun_; }

  // Records what a read has found through a view that had at least `writes_seen` writes.
  void Add(const std::vector<DeadStretch>& found, uint64_t writes_seen);
  // Forgets the stretches that begin at `starts`, unless they are heavy.
  void DropLight(const std::vector<std::string>& starts);

  // Whether the key with this data prefix is in a stretch that holds for `read` as a whole.
  bool Covers(absl::string_view prefix, StoreMoment read);
  // Examines the first `count` stretches that overlap `*stored`, in the given order. Returns the
  // parts that hold for `read`, in that order, and leaves the unexamined range in `*stored`.
  std::vector<DeadStretch> Find(KeyRange* stored, ScanOrder order, size_t count, StoreMoment read);

  // The memory in use.
  size_t bytes() const;

 private:
  struct Stretch {
    std::string end;
    uint64_t weight = 0;
    StoreMoment since;
    uint64_t used = 0;  // The value of `uses_` at its last use.
  };
  using Stretches = std::map<std::string, Stretch, std::less<>>;  // By their starts.
  // A range that one read has added.
  struct Part {
    KeyRange stored;
    StoreMoment since;
    StoreMoment all_since;  // Includes `since` of this part and of all earlier ones.
  };
  struct Written {
    uint64_t number = 0;
    std::string prefixes;           // The data prefixes of its keys, each after its length.
    std::vector<KeyRange> adopted;  // The stored ranges of its files.

    size_t bytes() const;
  };

  // These need the lock.
  Stretches::iterator Containing(absl::string_view prefix);
  void Insert(std::string start, Stretch stretch);
  Stretches::iterator Erase(Stretches::iterator stretch);
  void Join(const DeadStretch& found);
  void CutOut(absl::string_view prefix);
  void CutOutRange(const KeyRange& stored);
  void ListPart(const DeadStretch& found);
  // Returns the listed parts that overlap `stored` and are too new for `read`, sorted by start.
  std::vector<KeyRange> PartsAfter(StoreMoment read, const KeyRange& stored) const;
  void ForgetIfFull();

  const uint64_t heavy_;
  const size_t bytes_max_;
  std::atomic<uint64_t> writes_begun_ = 0;
  std::atomic<uint64_t> writes_ended_ = 0;
  mutable std::mutex mutex_;
  Stretches stretches_;  // No two of them overlap or touch.
  size_t stretch_bytes_ = 0;
  uint64_t uses_ = 0;
  std::deque<Part> parts_;  // Oldest first.
  size_t part_bytes_ = 0;
  StoreMoment unlisted_since_;   // Includes `since` of all parts that have left `parts_`.
  std::deque<Written> written_;  // Oldest first.
  size_t written_bytes_ = 0;
  uint64_t unlisted_write_ = 0;  // The last write that has left `written_`.
};

}  // namespace storage

#endif  // STORAGE_STORE_SCANS_DEAD_STRETCHES_H_
