#include "txn/shard/journal_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <limits>
#include <ranges>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/store/key_list.h"
#include "txn/journal.pb.h"
#include "txn/kernel/lock.h"
#include "txn/shard/coarse_keys.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {

using runtime::Timestamp;

namespace {

constexpr uint64_t kJournalSignBit = uint64_t{1} << 63;
// The number of listed keys and ranges that one page may visit lies between these limits.
constexpr runtime::Threshold kListedKeysMin{1024, 1};
constexpr runtime::Threshold kListedKeysMax = kListedKeysMin.Times(16);

// The keys that one page visits.
struct ListedKeys {
  std::vector<KeyRange> ranges = {};  // Sorted and disjoint.
  std::optional<Key> next = {};       // Set if listed keys remain, from this one on.
};

bool IsQueried(const storage::VersionQuery& query, absl::string_view key) {
  const auto behind = std::ranges::partition_point(
      query.ranges, [key](const KeyRange& range) { return absl::string_view(range.start) <= key; });
  return behind != query.ranges.begin() && std::prev(behind)->Contains(key);
}

bool IsQueried(const storage::VersionQuery& query, const KeyRange& listed) {
  const auto first = std::ranges::partition_point(query.ranges, [&listed](const KeyRange& range) {
    return !range.end.empty() && range.end <= listed.start;
  });
  return first != query.ranges.end() && Overlap(*first, listed);
}

// Keeps the lowest `count` ranges, and leaves the others to the next page.
void KeepLowest(size_t count, ListedKeys* listed) {
  std::vector<KeyRange>& ranges = listed->ranges;
  UniteRanges(&ranges);
  if (ranges.size() <= count) return;
  listed->next = std::move(ranges[count].start);
  ranges.resize(count);
}

// Returns the lowest keys of the query that the entries list.
absl::StatusOr<ListedKeys> FindListedKeys(const JournalReader::Entries& entries,
                                          const storage::VersionQuery& query) {
  const size_t count_max = std::clamp<size_t>(query.rows_max, kListedKeysMin, kListedKeysMax);
  ListedKeys listed;
  const auto add = [&](KeyRange range) {
    listed.ranges.push_back(std::move(range));
    if (listed.ranges.size() > 2 * count_max) KeepLowest(count_max, &listed);
  };
  const auto add_key = [&](absl::string_view key) {
    if (listed.next && key >= absl::string_view(*listed.next)) return;
    if (IsQueried(query, key)) add(PointRange(Key(key)));
  };
  const auto add_range = [&](const KeyRange& range) {
    if (listed.next && range.start >= *listed.next) return;
    if (IsQueried(query, range)) add(listed.next ? Intersection(range, {"", *listed.next}) : range);
  };
  for (const auto& entry : entries) {
    RETURN_IF_ERROR(storage::ForEachKey(entry->keys, add_key));
    RETURN_IF_ERROR(ForEachRange(entry->ranges, add_range));
  }
  KeepLowest(count_max, &listed);
  return listed;
}

}  // namespace

std::string ListOfRange(const KeyRange& range) {
  storage::KeyList list;
  list.Add(range.start);
  list.Add(range.end);
  return list.bytes();
}

absl::Status ForEachRange(absl::string_view list,
                          const std::function<void(const KeyRange&)>& visit) {
  KeyRange range;
  bool has_start = false;
  RETURN_IF_ERROR(storage::ForEachKey(list, [&](absl::string_view key) {
    (has_start ? range.end : range.start).assign(key.data(), key.size());
    if (std::exchange(has_start, !has_start)) visit(range);
  }));
  return has_start ? wire::Bad("a range of the journal without an end") : absl::OkStatus();
}

std::string JournalKey(Timestamp bound) {
  std::string key(kJournalPrefix);
  const uint64_t number = static_cast<uint64_t>(bound.nanoseconds()) ^ kJournalSignBit;
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(number >> shift));
  return key;
}

std::string EncodeJournalEntry(const JournalEntry& entry) {
  wire::proto::JournalRecord out;
  out.set_previous(entry.previous.nanoseconds());
  out.set_keys(entry.keys);
  if (entry.ranges.empty()) return out.SerializeAsString();
  // A reader that does not know the ranges visits all keys, and so misses none.
  out.set_all_from("");
  wire::proto::JournalRanges ranges;
  ranges.set_starts_and_ends(entry.ranges);
  return out.SerializeAsString() + ranges.SerializeAsString();
}

absl::StatusOr<JournalEntry> DecodeJournalEntry(const storage::StateEntry& stored) {
  if (stored.key.size() != kJournalPrefix.size() + sizeof(uint64_t)) {
    return wire::Bad("a journal entry without a timestamp");
  }
  uint64_t number = 0;
  for (const char byte : stored.key) number = number << 8 | static_cast<uint8_t>(byte);
  ASSIGN_OR_RETURN(auto in, wire::Parse<wire::proto::JournalRecord>(stored.value));
  JournalEntry entry{.previous = Timestamp(in.previous()),
                     .bound = Timestamp(static_cast<int64_t>(number ^ kJournalSignBit)),
                     .keys = std::move(*in.mutable_keys())};
  if (!in.has_all_from()) return entry;
  ASSIGN_OR_RETURN(auto ranges, wire::Parse<wire::proto::JournalRanges>(stored.value));
  entry.ranges = std::move(*ranges.mutable_starts_and_ends());
  if (entry.ranges.empty()) entry.ranges = ListOfRange({in.all_from(), ""});
  return entry;
}

absl::Status JournalReader::Load(storage::View* view, Timestamp after) {
  after = std::max(after, stored_start_);
  if (after >= start_) return absl::OkStatus();
  // KeyJournal bounds the size of all entries together.
  ASSIGN_OR_RETURN(
      const std::vector<storage::StateEntry> stored,
      view->ScanState({storage::KeyAfter(JournalKey(after)), storage::KeyAfter(JournalKey(start_))},
                      std::numeric_limits<size_t>::max()));
  Entries older;
  Timestamp start = start_;
  for (const storage::StateEntry& one : std::views::reverse(stored)) {
    ASSIGN_OR_RETURN(JournalEntry entry, DecodeJournalEntry(one));
    if (entry.bound != start) break;
    start = entry.previous;
    older.push_back(std::make_shared<const JournalEntry>(std::move(entry)));
  }
  entries_.insert(entries_.begin(), older.rbegin(), older.rend());
  start_ = start;
  return absl::OkStatus();
}

absl::StatusOr<storage::VersionPage> JournalReader::Scan(storage::View* view,
                                                         const storage::VersionQuery& query,
                                                         Timestamp through) {
  if (query.after >= stored_start_) RETURN_IF_ERROR(Load(view, query.after));
  if (query.after < start_) return storage::ScanVersions(view, query, through);
  ASSIGN_OR_RETURN(ListedKeys listed, FindListedKeys(entries_, query));
  ASSIGN_OR_RETURN(storage::VersionPage page,
                   storage::ScanVersions(view, query.Within(listed.ranges), through));
  if (page.rest) listed.next = page.rest->ranges.front().start;
  if (listed.next) page.ContinueAt(query, *listed.next);
  return page;
}

}  // namespace txn
