#include "txn/shard/key_journal.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "runtime/check.h"
#include "runtime/status_macros.h"
#include "storage/store/key_list.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {

using runtime::Timestamp;

namespace {

constexpr size_t kJournalBytesMax = 1 << 20;
// What an entry counts for, besides its keys.
constexpr size_t kJournalEntryBytes = 48;
// The limits of a journal that is not stored.
constexpr runtime::Duration kUnstoredJournalAge = std::chrono::minutes(1);
constexpr size_t kUnstoredJournalBytesMax = 256 << 10;

size_t JournalBytesOf(const JournalEntry& entry) { return kJournalEntryBytes + entry.keys.size(); }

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
  Append({.previous = bound_, .bound = batch.newest(), .keys = batch.versioned_keys()});
}

void KeyJournal::AddAllFrom(storage::Key first, Timestamp newest) {
  Append({.previous = bound_, .bound = newest, .all_from = std::move(first)});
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
    const std::optional<Key>& from = (*entry)->all_from;
    if (from && (!sealed.all_from || *from < *sealed.all_from)) sealed.all_from = from;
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
  if (list.bytes().size() <= kJournalBytesMax) {
    sealed.keys = list.bytes();
  } else {
    sealed.all_from = Key();
  }
  entries_.erase(first, entries_.end());
  entries_.push_back(std::make_shared<const JournalEntry>(std::move(sealed)));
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
  Seal();
  if (!stored_ && (may_store_ == nullptr || !may_store_())) return ForgetOld();
  const Stored before = head_;
  // Views have the last checkpoint by now. They lack this one until its batch is written.
  while (!entries_.empty() && entries_.front()->bound <= head_.bound) entries_.pop_front();
  // An error only leaves old entries in place, and the store reports its own failures.
  if (stored_) TrimStored(store, horizon, batch).IgnoreError();
  for (const auto& entry : entries_) head_.Put(group_, *entry, batch);
  head_.bound = bound_;
  if (!std::exchange(stored_, true) || head_ != before) head_.PutHead(group_, batch);
}

absl::Status KeyJournal::TrimStored(storage::Store* store, Timestamp horizon,
                                    storage::ApplyBatch* batch) {
  if (head_.bytes == 0 || (head_.bytes <= kJournalBytesMax && horizon < expires_)) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(storage::View view, store->NewView(group_));
  for (size_t count = 2;; count *= 2) {
    ASSIGN_OR_RETURN(
        const std::vector<storage::StateEntry> oldest,
        view.ScanState({storage::KeyAfter(JournalKey(head_.start)), Key(kJournalHeadKey)}, count));
    for (const storage::StateEntry& stored : oldest) {
      ASSIGN_OR_RETURN(const JournalEntry entry, DecodeJournalEntry(stored));
      expires_ = entry.bound;
      if (entry.bound > horizon && head_.bytes <= kJournalBytesMax) return absl::OkStatus();
      batch->DeleteState(group_, stored.key);
      head_.start = entry.bound;
      head_.bytes -= std::min(head_.bytes, JournalBytesOf(entry));
    }
    if (oldest.size() < count) break;
  }
  head_.bytes = 0;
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
    JournalEntry part{.previous = theirs.bound, .bound = entry->bound, .all_from = entry->all_from};
    storage::KeyList keys;
    const absl::Status read = storage::ForEachKey(entry->keys, [&](absl::string_view key) {
      if (child->range.Contains(key)) keys.Add(key);
    });
    if (!read.ok()) part.all_from = Key();
    part.keys = keys.bytes();
    if (!part.keys.empty() || part.all_from) theirs.Put(child->group, part, &child->state);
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
