#include "txn/shard/journal_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <limits>
#include <ranges>
#include <set>

#include "runtime/status_macros.h"
#include "storage/store/key_list.h"
#include "txn/kernel/lock.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {

using runtime::Timestamp;

namespace {

constexpr uint64_t kJournalSignBit = uint64_t{1} << 63;
// Limits on the listed keys that one page visits.
constexpr size_t kListedKeysMin = 1024;
constexpr size_t kListedKeysMax = 16 << 10;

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

// Returns the lowest keys of the query that the entries list.
absl::StatusOr<ListedKeys> FindListedKeys(const JournalReader::Entries& entries,
                                          const storage::VersionQuery& query) {
  const size_t keys_max = std::clamp(query.rows_max, kListedKeysMin, kListedKeysMax);
  std::set<Key, std::less<>> keys;
  const auto add = [&](absl::string_view key) {
    if (keys.size() > keys_max && key >= absl::string_view(*keys.rbegin())) return;
    if (!IsQueried(query, key)) return;
    keys.emplace(key);
    if (keys.size() > keys_max + 1) keys.erase(std::prev(keys.end()));
  };
  std::optional<Key> all_from;
  for (const auto& entry : entries) {
    RETURN_IF_ERROR(storage::ForEachKey(entry->keys, add));
    if (entry->all_from && (!all_from || *entry->all_from < *all_from)) all_from = entry->all_from;
  }
  if (all_from) keys.erase(keys.lower_bound(*all_from), keys.end());
  ListedKeys listed;
  if (keys.size() > keys_max) listed.next = std::move(keys.extract(std::prev(keys.end())).value());
  listed.ranges.reserve(keys.size() + 1);
  for (const Key& key : keys) listed.ranges.push_back(PointRange(key));
  if (all_from && !listed.next) listed.ranges.push_back({*std::move(all_from), ""});
  return listed;
}

}  // namespace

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
  if (entry.all_from) out.set_all_from(*entry.all_from);
  return out.SerializeAsString();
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
  if (in.has_all_from()) entry.all_from = in.all_from();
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
