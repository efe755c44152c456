// WriteBuffer: a transaction's uncommitted writes, with savepoints.
//
// Place:       one for each read-write transaction, at its gateway.
// Savepoints:  are numbered from 0. A key's previous value is saved once per savepoint, so repeated
//              writes to a key use no more memory.
// Read points: a read point is a savepoint that is only read at. Once it is dropped, the next
//              Save() or TakeReadPoint() frees its versions, unless they have been spilled.
// Limit:       counts the bytes of keys and values, including those saved for undo.
// Streams:     a load writes a few ascending sequences of keys in turn, such as a table and its
//              indexes. A large buffer keeps its place in each, so such a write needs no search.
// Spilling:    WriteSpiller moves the writes from memory to runs in temporary files.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_WRITES_WRITE_BUFFER_H_
#define TXN_GATEWAY_WRITES_WRITE_BUFFER_H_

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "txn/gateway/read_point.h"
#include "txn/kernel/lock.h"

namespace txn {

class WriteRun;  // Defined in write_run.h.

// A run, without the writes that were rolled back since it was written.
struct SpilledRun {
  std::shared_ptr<const WriteRun> run;
  size_t layer_max = 0;  // Writes of higher layers were rolled back.

  friend bool operator==(const SpilledRun&, const SpilledRun&) = default;
};

// The order in which the writes in memory have come.
struct WriteOrder {
  bool ascends = true;  // Nearly all of them have continued a stream.
  // The last key of each stream that has a fair share of them, sorted.
  std::vector<Key> ends = {};
  // Ranges with all their keys. They leave out the gap behind each stream.
  std::vector<KeyRange> covered = {};
};

class WriteBuffer {
 public:
  using Value = std::optional<std::string>;  // Nullopt deletes the row.
  using Savepoint = size_t;
  struct Written {
    Value value;
    size_t layer = 0;  // The number of savepoints at the time of the write.
    size_t undo = 0;   // Above layer 0, the position of the key's previous entry in the undo list.
    ColumnMask columns = kAllColumns;  // Those that this and the earlier writes have changed.
  };
  using Writes = std::map<Key, Written>;

  // The bookkeeping bytes charged for each write, on top of its key and value.
  static constexpr size_t kWriteOverhead = 64;

  // It looks for streams once it has more than `bulk_bytes`.
  explicit WriteBuffer(size_t bytes_max, size_t bulk_bytes = SIZE_MAX)
      : bytes_max_(bytes_max), bulk_bytes_(bulk_bytes) {}
  WriteBuffer(const WriteBuffer&) = delete;
  WriteBuffer& operator=(const WriteBuffer&) = delete;

  // Returns RESOURCE_EXHAUSTED, and changes nothing, if the write would exceed the limit.
  absl::Status Set(Key key, Value value, ColumnMask columns = kAllColumns);

  Savepoint Save();
  // Undoes the writes since `savepoint` and discards later savepoints. CHECKs that it exists.
  void RollBackTo(Savepoint savepoint);
  // Drops all writes and savepoints. Nothing may have been spilled.
  void Clear();

  // A rollback to an earlier savepoint moves the point back to that.
  ReadPoint TakeReadPoint();
  // Makes Find(), WriteCursor and write_reader.h see only the writes before `point`.
  void ReadAt(const ReadPoint& point) { visible_layer_ = point != nullptr ? *point : SIZE_MAX; }
  size_t visible_layer() const { return visible_layer_; }
  // Returns the version of an entry of writes() that reads see, or null if there is none.
  const Value* VisibleValue(const Written& newest) const;

  // Find() and writes() see only the writes in memory. Find() returns null for other keys.
  const Value* Find(const Key& key) const;
  const Writes& writes() const { return writes_; }
  // The spilled runs, oldest first. A write in memory is newer than any spilled write of its key.
  const std::vector<SpilledRun>& runs() const { return runs_; }
  bool empty() const { return writes_.empty() && runs_.empty(); }
  // The size of the writes in memory and of all that were spilled.
  size_t bytes() const { return bytes_ + spilled_bytes_; }
  WriteOrder Order() const;

 private:
  friend class WriteSpiller;

  // An undo record: a key's entry before it was written.
  struct Before {
    Key key;
    std::optional<Written> written;
  };

  // The end of a layer: a savepoint, a read point, or both.
  struct Boundary {
    size_t undo_size = 0;
    bool permanent = false;  // It is a savepoint, or a run has writes on either side of it.
    std::weak_ptr<size_t> read_point = {};
  };

  struct Stream {
    Writes::iterator last;
    size_t writes = 0;
    size_t used_at = 0;   // The value of Streams::writes after its last write.
    size_t follower = 0;  // The stream that came after it the last time.
  };
  struct Streams {
    std::vector<Stream> all;
    size_t current = 0;
    size_t writes = 0;
    size_t strays = 0;       // The writes that have continued no stream.
    std::bitset<64> recent;  // Which of the last writes were such.
  };
  // The first entry at or after a key, and the stream that the key continues.
  struct Place {
    Writes::iterator found;
    std::optional<size_t> stream = {};
  };

  Place Locate(const Key& key);
  void NoteInStream(std::optional<size_t> stream, Writes::iterator written);
  // Returns the boundary after the writes so far.
  Boundary& EndLayer();
  // Removes the last boundary, and the versions that only it needed.
  void MergeLastLayers();
  static size_t Cost(const Key& key, const Value& value);
  static size_t Cost(const Before& before);

  const size_t bytes_max_;
  const size_t bulk_bytes_;
  Writes writes_;
  Streams streams_;
  std::vector<Before> undo_;
  std::vector<Boundary> boundaries_;
  size_t visible_layer_ = SIZE_MAX;
  size_t bytes_ = 0;    // Invariant: the cost of writes_ and undo_.
  bool saved_ = false;  // Nothing was written since the last boundary.
  std::vector<SpilledRun> runs_;
  size_t spilled_bytes_ = 0;
};

// Iterates over the buffered writes in a range, in scan order.
class WriteCursor {
 public:
  WriteCursor(const WriteBuffer* writes, const KeyRange& range, bool backward);

  bool valid() const { return value_ != nullptr; }
  const Key& key() const { return current()->first; }
  const WriteBuffer::Value& value() const { return *value_; }
  void Next();

 private:
  WriteBuffer::Writes::const_iterator current() const;
  void Step();
  void SkipInvisible();

  const WriteBuffer& writes_;
  const WriteBuffer::Value* value_ = nullptr;
  const bool backward_;
  WriteBuffer::Writes::const_iterator first_;
  WriteBuffer::Writes::const_iterator end_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_WRITE_BUFFER_H_
