#include "storage/log/log_index.h"

#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"

namespace storage {
namespace {

// The approximate header size that is counted for each live record.
constexpr uint64_t kRecordBytes = 16;

uint64_t LiveBytes(const LogPlace& place) { return place.size + kRecordBytes; }

}  // namespace

void LogIndex::AddSegment(SegmentNumber number, uint64_t first_sequence) {
  CHECK(segments_.empty() || segments_.back().number + 1 == number) << "LogIndex inv 1";
  segments_.push_back({.number = number, .first_sequence = first_sequence});
}

void LogIndex::SetFileBytes(uint64_t bytes) {
  file_bytes_ += bytes - segments_.back().file_bytes;
  segments_.back().file_bytes = bytes;
}

void LogIndex::DropFirstSegment() {
  CHECK_GT(segments_.size(), 1u);
  CHECK_EQ(segments_.front().live_bytes, 0u) << "LogIndex inv 2";
  file_bytes_ -= segments_.front().file_bytes;
  segments_.pop_front();
}

void LogIndex::Born(SegmentNumber segment, uint64_t bytes) {
  segments_[segment - segments_.front().number].live_bytes += bytes;
  live_bytes_ += bytes;
}

void LogIndex::Died(SegmentNumber segment, uint64_t bytes) {
  LogSegment& in = segments_[segment - segments_.front().number];
  CHECK_GE(in.live_bytes, bytes) << "LogIndex inv 2";
  in.live_bytes -= bytes;
  live_bytes_ -= bytes;
}

absl::Status LogIndex::Apply(absl::string_view payload, BatchPlace batch, Metas* metas) {
  CHECK_EQ(batch.segment, segments_.back().number);
  RecordReader reader(payload);
  while (!reader.done()) {
    ASSIGN_OR_RETURN(const LogRecord record, reader.Next());
    LogPlace place = {.segment = batch.segment, .twin_distance = batch.twin_distance};
    if (record.kind == RecordKind::kMeta || record.kind == RecordKind::kEntry) {
      place.offset =
          batch.payload_offset + static_cast<uint32_t>(record.bytes.data() - payload.data());
      place.size = static_cast<uint32_t>(record.bytes.size());
    }
    ApplyRecord(record, place);
    if (metas == nullptr) continue;
    if (record.kind == RecordKind::kErase) metas->erase(record.group);
    if (record.kind == RecordKind::kMeta) {
      (*metas)[record.group].assign(record.bytes.data(), record.bytes.size());
    }
  }
  return absl::OkStatus();
}

void LogIndex::ApplyRecord(const LogRecord& record, const LogPlace& place) {
  if (record.kind == RecordKind::kErase) {
    Erase(record.group);
    return;
  }
  LogGroup& group = groups_[record.group];
  switch (record.kind) {
    case RecordKind::kMeta:
      if (group.meta.segment != 0) Died(group.meta.segment, LiveBytes(group.meta));
      group.meta = place;
      Born(place.segment, LiveBytes(place));
      break;
    case RecordKind::kEntry:
      PutEntry(&group, record.slot, place);
      break;
    case RecordKind::kTruncate:
      Truncate(&group, record.slot, place.segment);
      break;
    case RecordKind::kErase:
      break;
  }
}

void LogIndex::PutEntry(LogGroup* group, Slot slot, const LogPlace& place) {
  if (slot < group->truncated_before) return;
  Born(place.segment, LiveBytes(place));
  const auto [at, is_new] = group->entries.try_emplace(slot, place);
  if (is_new) return;
  Died(at->second.segment, LiveBytes(at->second));
  at->second = place;
}

void LogIndex::Truncate(LogGroup* group, Slot before, SegmentNumber said_in) {
  if (before < group->truncated_before) return;
  if (group->truncated_in != 0) Died(group->truncated_in, kRecordBytes);
  group->truncated_in = said_in;
  group->truncated_before = before;
  Born(said_in, kRecordBytes);
  const auto end = group->entries.lower_bound(before);
  for (auto at = group->entries.begin(); at != end; ++at) {
    Died(at->second.segment, LiveBytes(at->second));
  }
  group->entries.erase(group->entries.begin(), end);
}

void LogIndex::Erase(GroupId id) {
  const auto found = groups_.find(id);
  if (found == groups_.end()) return;
  const LogGroup& group = found->second;
  if (group.meta.segment != 0) Died(group.meta.segment, LiveBytes(group.meta));
  if (group.truncated_in != 0) Died(group.truncated_in, kRecordBytes);
  for (const auto& [slot, place] : group.entries) Died(place.segment, LiveBytes(place));
  groups_.erase(found);
}

bool LogIndex::IsLive(const LogRecord& record, const LogPlace& place) const {
  const auto found = groups_.find(record.group);
  if (found == groups_.end()) return false;
  const LogGroup& group = found->second;
  switch (record.kind) {
    case RecordKind::kErase:
      // An erase record only hides older records, which are gone by the time its segment is
      // removed.
      return false;
    case RecordKind::kMeta:
      return group.meta == place;
    case RecordKind::kTruncate:
      return group.truncated_in == place.segment && group.truncated_before == record.slot;
    case RecordKind::kEntry: {
      const auto at = group.entries.find(record.slot);
      return at != group.entries.end() && at->second == place;
    }
  }
  return false;
}

std::vector<PlacedEntry> LogIndex::Find(GroupId id, Slot from, Slot to, size_t bytes_max) const {
  std::vector<PlacedEntry> entries;
  const auto found = groups_.find(id);
  if (found == groups_.end()) return entries;
  const LogGroup& group = found->second;
  size_t bytes = 0;
  for (auto at = group.entries.lower_bound(from); at != group.entries.end() && at->first < to;
       ++at) {
    if (!entries.empty() && bytes + at->second.size > bytes_max) break;
    bytes += at->second.size;
    entries.push_back({at->first, at->second});
  }
  return entries;
}

Slot LogIndex::FirstSlot(const LogGroup& group) {
  return group.entries.empty() ? Slot() : group.entries.begin()->first;
}

Slot LogIndex::LastSlot(const LogGroup& group) {
  return group.entries.empty() ? Slot() : group.entries.rbegin()->first;
}

}  // namespace storage
