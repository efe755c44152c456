// LogIndex: the disk location of every live log record, and the live bytes of each segment.
//
// It is built by applying durable batches in disk order, both at recovery and in normal operation.
// It is used on the log store's loop.
//
// Invariants: (1) segments have adjacent numbers, oldest first;
//             (2) live_bytes of a segment is the sum over the records that are live in it;
//             (3) no entry of a group is below its truncated_before.
#ifndef STORAGE_LOG_LOG_INDEX_H_
#define STORAGE_LOG_LOG_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/ids.h"
#include "storage/log/log_format.h"

namespace storage {

// The location of a record in the log's files.
struct LogPlace {
  SegmentNumber segment = 0;  // 0 if there is no record.
  uint32_t offset = 0;        // The file offset of the bytes in the batch's first copy.
  uint32_t size = 0;
  uint32_t twin_distance = 0;  // The distance to the same bytes in the second copy.

  friend bool operator==(const LogPlace&, const LogPlace&) = default;
};

struct PlacedEntry {
  Slot slot;
  LogPlace place;
};

// Where the payload of a batch is.
struct BatchPlace {
  SegmentNumber segment = 0;
  uint32_t payload_offset = 0;
  uint32_t twin_distance = 0;
};

// The locations of one group's records. Kept small, since a node has thousands of groups.
struct LogGroup {
  LogPlace meta;
  SegmentNumber truncated_in = 0;  // The segment with the truncation record; 0 if none.
  Slot truncated_before;
  // Entries arrive in any order, because the cleaner rewrites old entries after newer ones.
  absl::btree_map<Slot, LogPlace> entries;
};

struct LogSegment {
  SegmentNumber number = 0;
  uint64_t first_sequence = 0;
  uint64_t file_bytes = 0;
  uint64_t live_bytes = 0;
};

class LogIndex {
 public:
  using Metas = std::map<GroupId, std::string>;

  // Appends a segment. The first segment may have any number.
  void AddSegment(SegmentNumber number, uint64_t first_sequence);
  // Updates the file size of the newest segment.
  void SetFileBytes(uint64_t bytes);
  // Drops the oldest segment, which must have no live records and must not be the newest.
  void DropFirstSegment();

  // Indexes a durable batch of the newest segment, and copies its metadata to `metas` if that is
  // not null. Returns DATA_LOSS for malformed records.
  absl::Status Apply(absl::string_view payload, BatchPlace batch, Metas* metas);

  // Whether the record at `place` is still needed. `place.offset` and `place.size` refer to the
  // record's bytes, if it has any.
  bool IsLive(const LogRecord& record, const LogPlace& place) const;

  // Locates the entries in [from, to), up to `bytes_max` bytes. The first entry may exceed the
  // limit.
  std::vector<PlacedEntry> Find(GroupId group, Slot from, Slot to, size_t bytes_max) const;

  const absl::btree_map<GroupId, LogGroup>& groups() const { return groups_; }
  const std::deque<LogSegment>& segments() const { return segments_; }
  uint64_t file_bytes() const { return file_bytes_; }
  uint64_t live_bytes() const { return live_bytes_; }

  // The first and last slots with an entry; 0 if the group has none.
  static Slot FirstSlot(const LogGroup& group);
  static Slot LastSlot(const LogGroup& group);

 private:
  void ApplyRecord(const LogRecord& record, const LogPlace& place);
  void PutEntry(LogGroup* group, Slot slot, const LogPlace& place);
  void Truncate(LogGroup* group, Slot before, SegmentNumber said_in);
  void Erase(GroupId group);
  void Born(SegmentNumber segment, uint64_t bytes);
  void Died(SegmentNumber segment, uint64_t bytes);

  absl::btree_map<GroupId, LogGroup> groups_;
  std::deque<LogSegment> segments_;
  uint64_t file_bytes_ = 0;  // The total size of all segments.
  uint64_t live_bytes_ = 0;  // The size of the live records, counting one copy.
};

}  // namespace storage

#endif  // STORAGE_LOG_LOG_INDEX_H_
