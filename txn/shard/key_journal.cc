#include "txn/shard/key_journal.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/store/key_list.h"
#include "txn/kernel/lock.h"
#include "txn/shard/coarse_keys.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {

using runtime::Timestamp;

namespace {

// Older entries are joined in runs of this size, and each run shrinks to a half of it.
constexpr runtime::Threshold kJournalRunBytes{256 << 10, 256};
// The limit on the stored journal.
constexpr runtime::Threshold kJournalBytesMax = kJournalRunBytes.Times(8);
// The newest entries stay as they are, up to this size.
constexpr runtime::Threshold kExactJournalBytes = kJournalRunBytes.Times(4);
// An entry counts for this number of bytes, besides its keys.
constexpr size_t kJournalEntryBytes = 48;
// A journal that is not stored forgets its entries beyond this age and this size.
constexpr runtime::Duration kUnstoredJournalAge = std::chrono::minutes(1);
constexpr runtime::Threshold kUnstoredJournalBytesMax{256 << 10, 200};

size_t JournalBytesOf(const JournalEntry& entry) {
  return kJournalEntryBytes + entry.keys.size() + entry.ranges.size();
}

std::string ListOfRanges(const KeySet& keys) {
  std::string list;
  for (const KeyRange& range : keys) list += ListOfRange(range);
  return list;
}

// Returns the entry with only what it lists within `keys`.
JournalEntry PartOfEntry(const JournalEntry& entry, const KeySet& keys) {
  storage::KeyList points;
  storage::KeyList ranges;
  absl::Status read = storage::ForEachKey(entry.keys, [&](absl::string_view key) {
    if (keys.Contains(key)) points.Add(key);
  });
  read.Update(ForEachRange(entry.ranges, [&](const KeyRange& range) {
    for (const KeyRange& both : keys.Within(range)) {
      ranges.Add(both.start);
      ranges.Add(both.end);
    }
  }));
  return {.previous = entry.previous,
          .bound = entry.bound,
          .keys = points.bytes(),
          .ranges = read.ok() ? ranges.bytes() : ListOfRanges(keys)};
}

bool ListsNothing(const JournalEntry& entry) { return entry.keys.empty() && entry.ranges.empty(); }

// Makes `entry` list what `other` lists too.
void AddListsOf(const JournalEntry& other, JournalEntry* entry) {
  entry->keys += other.keys;
  entry->ranges += other.ranges;
}

void ShrinkEntry(size_t bytes_max, JournalEntry* entry) {
  if (Coarsen(bytes_max, entry).ok()) return;
  entry->keys.clear();
  entry->ranges = ListOfRange({});
}

// Consecutive entries of a journal.
struct JournalRun {
  size_t first = 0;
  size_t end = 0;
};

// Returns the run that is best joined, of a journal that is too large. A read that reaches into a
// joined entry pays for all of it. So this takes the run whose time is the shortest for its age.
JournalRun ChooseRun(const JournalReader::Entries& entries) {
  size_t old = entries.size();
  for (size_t exact = 0; old > 0; --old) {
    exact += JournalBytesOf(*entries[old - 1]);
    if (exact > kExactJournalBytes) break;
  }
  // The start of a journal may be Timestamp::Min(), whose distance to others overflows.
  const auto age = [&entries](Timestamp time) {
    return static_cast<double>(entries.back()->bound.nanoseconds()) -
           static_cast<double>(time.nanoseconds());
  };
  JournalRun best{0, old};
  double least = std::numeric_limits<double>::infinity();
  size_t bytes = 0;
  for (JournalRun run; run.end < old;) {
    bytes += JournalBytesOf(*entries[run.end++]);
    for (; bytes >= kJournalRunBytes; bytes -= JournalBytesOf(*entries[run.first++])) {
      const double ratio =
          age(entries[run.first]->previous) / (1 + age(entries[run.end - 1]->bound));
      if (ratio >= least) continue;
      least = ratio;
      best = run;
    }
  }
  return best;
}

}  // namespace

void KeyJournal::Stored::Put(storage::GroupId group, const JournalEntry& entry,
                             storage::ApplyBatch* batch) {
  batch->PutState(group, JournalKey(entry.bound), EncodeJournalEntry(entry));
  bound = entry.bound;
  bytes += JournalBytesOf(entry);
}

void KeyJournal::Stored::PutHead(storage::GroupId group, storage::ApplyBatch* batch) const {
  wire::proto::JournalHead out;
  out.set_bound(bound.nanoseconds());
  out.set_start(start.nanoseconds());
  out.set_bytes(bytes);
  batch->PutState(group, kJournalHeadKey, out.SerializeAsString());
}

absl::Status KeyJournal::Restore(storage::Store* store, Timestamp applied) {
  ASSIGN_OR_RETURN(storage::View view, store->NewView(group_));
  ASSIGN_OR_RETURN(const std::optional<std::string> bytes, view.State(kJournalHeadKey));
  head_ = {.bound = applied};
  if (bytes) {
    ASSIGN_OR_RETURN(const auto in, wire::Parse<wire::proto::JournalHead>(*bytes));
    head_ = {.bound = Timestamp(in.bound()), .start = Timestamp(in.start()), .bytes = in.bytes()};
  }
  stored_ = bytes.has_value();
  bound_ = head_.bound;
  entries_.clear();
  unsealed_ = 0;
  expires_ = Timestamp::Min();
  return absl::OkStatus();
}

void KeyJournal::Add(const storage::ApplyBatch& batch) {
  if (batch.versions() == 0) return;
  JournalEntry entry{.previous = bound_, .bound = batch.newest(), .keys = batch.versioned_keys()};
  for (const KeyRange& range : batch.adopted_ranges()) entry.ranges += ListOfRange(range);
  for (const storage::RangeEdit& edit : batch.range_edits()) entry.ranges += ListOfRange(edit.keys);
  Append(std::move(entry));
}

void KeyJournal::AddMerged(storage::GroupId other, const KeySet& keys, Timestamp newest) {
  Append({.previous = bound_, .bound = newest, .ranges = ListOfRanges(keys), .merged = other});
}

void KeyJournal::Append(JournalEntry entry) {
  // A two-phase or a large commit may be applied after one with a higher timestamp.
  entry.bound = std::max(entry.bound, bound_ + runtime::Duration(1));
  bound_ = entry.bound;
  entries_.push_back(std::make_shared<const JournalEntry>(std::move(entry)));
  ++unsealed_;
}

void KeyJournal::Seal() {
  if (unsealed_ == 0) return;
  const auto first = entries_.end() - static_cast<ptrdiff_t>(std::exchange(unsealed_, 0));
  JournalEntry sealed{.previous = (*first)->previous, .bound = bound_};
  std::string text;
  std::vector<size_t> sizes;
  const auto add = [&](absl::string_view key) {
    text.append(key.data(), key.size());
    sizes.push_back(key.size());
  };
  for (auto entry = first; entry != entries_.end(); ++entry) {
    CHECK(storage::ForEachKey((*entry)->keys, add).ok());
    sealed.ranges += (*entry)->ranges;
  }
  std::vector<absl::string_view> keys;
  keys.reserve(sizes.size());
  for (const char* next = text.data(); const size_t size : sizes) {
    keys.emplace_back(next, size);
    next += size;
  }
  if (!std::ranges::is_sorted(keys)) std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  storage::KeyList list;
  for (const absl::string_view key : keys) list.Add(key);
  sealed.keys = list.bytes();
  if (sealed.keys.size() > kExactJournalBytes) ShrinkEntry(kExactJournalBytes / 2, &sealed);
  entries_.erase(first, entries_.end());
  entries_.push_back(std::make_shared<const JournalEntry>(std::move(sealed)));
}

absl::Status KeyJournal::TakeOverMerged(storage::Store* store) {
  const std::shared_ptr<const JournalEntry> merge = entries_.back();
  std::vector<KeyRange> listed;
  RETURN_IF_ERROR(
      ForEachRange(merge->ranges, [&listed](const KeyRange& one) { listed.push_back(one); }));
  const KeySet gained = KeySet::Of(std::move(listed));
  KeyJournal other(*merge->merged);
  RETURN_IF_ERROR(other.Restore(store, merge->bound));
  JournalReader theirs = other.ReaderAfter(Timestamp::Min());
  ASSIGN_OR_RETURN(storage::View their_view, store->NewView(other.group_));
  RETURN_IF_ERROR(theirs.Load(&their_view, Timestamp::Min()));
  JournalReader own = ReaderAfter(Timestamp::Min());
  ASSIGN_OR_RETURN(storage::View own_view, store->NewView(group_));
  RETURN_IF_ERROR(own.Load(&own_view, Timestamp::Min()));

  // Each entry keeps its bound, so the stored ones are overwritten.
  std::map<Timestamp, JournalEntry> by_bound;
  for (const auto& entry : own.entries()) {
    if (entry != merge) AddListsOf(*entry, &by_bound[entry->bound]);
  }
  // The other journal does not list the versions up to its start.
  AddListsOf(*merge, &by_bound[theirs.start()]);
  for (const auto& entry : theirs.entries()) {
    const JournalEntry part = PartOfEntry(*entry, gained);
    if (!ListsNothing(part)) AddListsOf(part, &by_bound[entry->bound]);
  }
  entries_.clear();
  unsealed_ = 0;
  bound_ = head_.bound = own.start();
  head_.bytes = 0;
  expires_ = Timestamp::Min();
  for (auto& [bound, entry] : by_bound) {
    if (bound <= bound_) continue;
    entry.previous = std::exchange(bound_, bound);
    entry.bound = bound;
    entries_.push_back(std::make_shared<const JournalEntry>(std::move(entry)));
  }
  return absl::OkStatus();
}

void KeyJournal::ForgetOld() {
  size_t bytes = 0;
  auto kept = entries_.end();
  for (; kept != entries_.begin(); --kept) {
    const JournalEntry& entry = *kept[-1];
    bytes += JournalBytesOf(entry);
    if (bytes > kUnstoredJournalBytesMax || entry.bound < bound_ - kUnstoredJournalAge) break;
  }
  entries_.erase(entries_.begin(), kept);
}

void KeyJournal::Checkpoint(storage::Store* store, Timestamp horizon, storage::ApplyBatch* batch) {
  const Stored before = head_;
  // After an error, the entry of the merge stays, and lists all keys that were gained.
  if (stored_ && unsealed_ > 0 && entries_.back()->merged) TakeOverMerged(store).IgnoreError();
  Seal();
  if (!stored_ && (may_store_ == nullptr || !may_store_())) return ForgetOld();
  // Views have the last checkpoint by now. They lack this one until its batch is written.
  while (!entries_.empty() && entries_.front()->bound <= head_.bound) entries_.pop_front();
  // An error only leaves old entries in place, and the store reports its own failures.
  if (stored_) TrimStored(store, horizon, batch).IgnoreError();
  if (head_.bytes > kJournalBytesMax) ShrinkStored(store, batch).IgnoreError();
  for (const auto& entry : entries_) head_.Put(group_, *entry, batch);
  head_.bound = bound_;
  if (!std::exchange(stored_, true) || head_ != before) head_.PutHead(group_, batch);
}

absl::Status KeyJournal::TrimStored(storage::Store* store, Timestamp horizon,
                                    storage::ApplyBatch* batch) {
  if (head_.bytes == 0 || horizon < expires_) return absl::OkStatus();
  ASSIGN_OR_RETURN(storage::View view, store->NewView(group_));
  for (size_t count = 2;; count *= 2) {
    ASSIGN_OR_RETURN(
        const std::vector<storage::StateEntry> oldest,
        view.ScanState({storage::KeyAfter(JournalKey(head_.start)), Key(kJournalHeadKey)}, count));
    for (const storage::StateEntry& stored : oldest) {
      ASSIGN_OR_RETURN(const JournalEntry entry, DecodeJournalEntry(stored));
      expires_ = entry.bound;
      if (entry.bound > horizon) return absl::OkStatus();
      batch->DeleteState(group_, stored.key);
      head_.start = entry.bound;
      head_.bytes -= std::min(head_.bytes, JournalBytesOf(entry));
    }
    if (oldest.size() < count) break;
  }
  head_.bytes = 0;
  return absl::OkStatus();
}

absl::Status KeyJournal::ShrinkStored(storage::Store* store, storage::ApplyBatch* batch) {
  ASSIGN_OR_RETURN(storage::View view, store->NewView(group_));
  JournalReader stored({}, head_.bound, head_.start);
  // No reader gets past a gap or a damaged entry, so all before those can go.
  const absl::Status loaded = stored.Load(&view, Timestamp::Min());
  if (!absl::IsDataLoss(loaded)) RETURN_IF_ERROR(loaded);
  ASSIGN_OR_RETURN(const std::vector<storage::StateEntry> unreachable,
                   view.ScanState({storage::KeyAfter(JournalKey(head_.start)),
                                   storage::KeyAfter(JournalKey(stored.start()))},
                                  std::numeric_limits<size_t>::max()));
  for (const storage::StateEntry& entry : unreachable) batch->DeleteState(group_, entry.key);
  head_.start = std::max(head_.start, stored.start());
  JournalReader::Entries entries = stored.entries();
  head_.bytes = 0;
  for (const auto& entry : entries) head_.bytes += JournalBytesOf(*entry);
  while (head_.bytes > kJournalBytesMax) {
    const JournalRun run = ChooseRun(entries);
    const auto first = entries.begin() + static_cast<ptrdiff_t>(run.first);
    const auto last = entries.begin() + static_cast<ptrdiff_t>(run.end - 1);
    JournalEntry joined{.previous = (*first)->previous, .bound = (*last)->bound};
    for (auto entry = first; entry <= last; ++entry) {
      AddListsOf(**entry, &joined);
      head_.bytes -= JournalBytesOf(**entry);
      if (entry != last) batch->DeleteState(group_, JournalKey((*entry)->bound));
    }
    ShrinkEntry(kJournalRunBytes / 2, &joined);
    batch->PutState(group_, JournalKey(joined.bound), EncodeJournalEntry(joined));
    head_.bytes += JournalBytesOf(joined);
    *last = std::make_shared<const JournalEntry>(std::move(joined));
    entries.erase(first, last);
  }
  return absl::OkStatus();
}

void KeyJournal::HandOn(storage::Store* store, paxos::Birth* child) const {
  if (!stored_) return;
  JournalReader all = ReaderAfter(Timestamp::Min());
  // After an error, the child gets a shorter journal.
  if (absl::StatusOr<storage::View> view = store->NewView(group_); view.ok()) {
    all.Load(&*view, Timestamp::Min()).IgnoreError();
  }
  Stored theirs{.bound = all.start()};
  for (const auto& entry : all.entries()) {
    JournalEntry part = PartOfEntry(*entry, child->keys);
    part.previous = theirs.bound;
    if (!ListsNothing(part)) theirs.Put(child->group, part, &child->state);
  }
  theirs.PutHead(child->group, &child->state);
}

JournalReader KeyJournal::ReaderAfter(Timestamp after) const {
  const auto first = std::ranges::partition_point(
      entries_, [after](const auto& entry) { return entry->bound <= after; });
  return {JournalReader::Entries(first, entries_.end()),
          first == entries_.end() ? bound_ : (*first)->previous,
          stored_ ? head_.start : Timestamp::Max()};
}

}  // namespace txn
