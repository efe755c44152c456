#include "storage/store/deleted_ranges.h"

#include <leveldb/db.h>
#include <leveldb/iterator.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/key_set.h"
#include "storage/store/apply_batch.h"
#include "storage/store/database.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

using Timestamps = std::vector<runtime::Timestamp>;

std::string StateKeyOfRange(const DeletedRange& range) {
  return absl::StrCat(kDeletedRangePrefix, range.keys.start);
}

std::string EncodeDeletedRange(const DeletedRange& range) {
  std::string bytes;
  AppendBytes(range.keys.end, &bytes);
  for (const runtime::Timestamp time : range.times) {
    AppendFixed64(static_cast<uint64_t>(time.nanoseconds()), &bytes);
  }
  return bytes;
}

absl::StatusOr<DeletedRanges::Entry> DecodeDeletedRange(absl::string_view start,
                                                        absl::string_view bytes) {
  Decoder decoder(bytes);
  KeyRange keys{Key(start), Key(decoder.TakeBytes())};
  Timestamps times;
  while (!decoder.at_end()) times.emplace_back(static_cast<int64_t>(decoder.TakeFixed64()));
  RETURN_IF_ERROR(decoder.Finish("a deleted range"));
  if (keys.empty() || times.empty() ||
      std::ranges::adjacent_find(times, std::greater_equal<>()) != times.end()) {
    return absl::DataLossError("the store has a malformed record of a deleted range");
  }
  return std::make_shared<const DeletedRange>(std::move(keys), std::move(times));
}

absl::StatusOr<std::vector<DeletedRanges::Entry>> ReadDeletedRanges(leveldb::DB* leveldb,
                                                                    GroupId group) {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  const std::unique_ptr<leveldb::Iterator> it(leveldb->NewIterator(options));
  const std::string prefix = StateKey(group, kDeletedRangePrefix);
  std::vector<DeletedRanges::Entry> ranges;
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    const absl::string_view key(it->key().data(), it->key().size());
    ASSIGN_OR_RETURN(const absl::string_view value,
                     Unseal(key, {it->value().data(), it->value().size()}));
    ASSIGN_OR_RETURN(ranges.emplace_back(), DecodeDeletedRange(key.substr(prefix.size()), value));
  }
  RETURN_IF_ERROR(FromLevelDb(it->status()));
  return ranges;
}

// Sorts ranges that do not overlap, and joins those that touch and have the same timestamps.
std::vector<DeletedRanges::Entry> JoinDeletedRanges(std::vector<DeletedRange> pieces) {
  std::ranges::sort(pieces, {},
                    [](const DeletedRange& one) -> const Key& { return one.keys.start; });
  std::vector<DeletedRanges::Entry> joined;
  for (DeletedRange& piece : pieces) {
    if (piece.times.empty()) continue;
    if (!joined.empty() && joined.back()->keys.end == piece.keys.start &&
        joined.back()->times == piece.times) {
      piece.keys.start = joined.back()->keys.start;
      joined.pop_back();
    }
    joined.push_back(
        std::make_shared<const DeletedRange>(std::move(piece.keys), std::move(piece.times)));
  }
  return joined;
}

}  // namespace

DeletedRange::DeletedRange(KeyRange its_keys, Timestamps its_times)
    : keys(std::move(its_keys)), stored(StoredData(keys)), times{std::move(its_times)} {}

std::optional<runtime::Timestamp> DeletedRange::FirstBetween(runtime::Timestamp after,
                                                             runtime::Timestamp through) const {
  const auto first = std::ranges::upper_bound(times, after);
  if (first == times.end() || *first > through) return std::nullopt;
  return *first;
}

// --- DeletedRanges ---

absl::Span<const DeletedRanges::Entry> DeletedRanges::Overlapping(const KeyRange& range) const {
  const auto first = std::ranges::partition_point(all_, [&range](const Entry& one) {
    return !one->keys.end.empty() && one->keys.end <= range.start;
  });
  const auto end = std::partition_point(first, all_.end(), [&range](const Entry& one) {
    return !range.empty() && (range.end.empty() || one->keys.start < range.end);
  });
  return {all_.data() + (first - all_.begin()), static_cast<size_t>(end - first)};
}

const DeletedRange* DeletedRanges::Find(absl::string_view key) const {
  const auto behind = std::ranges::partition_point(
      all_, [key](const Entry& one) { return absl::string_view(one->keys.start) <= key; });
  if (behind == all_.begin() || !(*std::prev(behind))->keys.Contains(key)) return nullptr;
  return std::prev(behind)->get();
}

void DeletedRanges::Change(GroupId group, const KeyRange& keys, runtime::Timestamp forgotten,
                           const Timestamps& added, ApplyBatch* batch) {
  const absl::Span<const Entry> old = Overlapping(keys);
  std::vector<DeletedRange> pieces;
  std::vector<KeyRange> covered;
  for (const Entry& one : old) {
    batch->DeleteState(group, StateKeyOfRange(*one));
    covered.push_back(one->keys);
    const KeySet whole(one->keys);
    for (const KeyRange& outside : whole.Without(keys)) pieces.emplace_back(outside, one->times);
    Timestamps times;
    std::set_union(std::ranges::upper_bound(one->times, forgotten), one->times.end(), added.begin(),
                   added.end(), std::back_inserter(times));
    pieces.emplace_back(whole.Within(keys).span(), std::move(times));
  }
  for (const KeyRange& gap : KeySet(keys).Without(KeySet::Of(std::move(covered)))) {
    pieces.emplace_back(gap, added);
  }
  const std::vector<Entry> made = JoinDeletedRanges(std::move(pieces));
  for (const Entry& one : made) {
    batch->PutState(group, StateKeyOfRange(*one), EncodeDeletedRange(*one));
  }
  const auto first = all_.begin() + (old.data() - all_.data());
  all_.insert(all_.erase(first, first + std::ssize(old)), made.begin(), made.end());
}

void DeletedRanges::FindOldest() {
  oldest_ = runtime::Timestamp::Max();
  for (const Entry& one : all_) oldest_ = std::min(oldest_, one->times.front());
}

// --- DeletedRangeBook ---

absl::StatusOr<std::shared_ptr<const DeletedRanges>> DeletedRangeBook::Of(leveldb::DB* leveldb,
                                                                          GroupId group) {
  const std::scoped_lock lock(mutex_);
  if (const auto known = groups_.find(group); known != groups_.end()) return known->second;
  auto read = std::make_shared<DeletedRanges>();
  ASSIGN_OR_RETURN(read->all_, ReadDeletedRanges(leveldb, group));
  read->FindOldest();
  if (read->all_.empty()) read = nullptr;
  return groups_[group] = std::move(read);
}

absl::StatusOr<DeletedRangeBook::Edited> DeletedRangeBook::Edit(leveldb::DB* leveldb,
                                                                ApplyBatch* batch) {
  Edited edited;
  const auto copy_of = [&](GroupId group) -> absl::StatusOr<DeletedRanges*> {
    std::shared_ptr<DeletedRanges>& copy = edited[group];
    if (copy != nullptr) return copy.get();
    ASSIGN_OR_RETURN(const std::shared_ptr<const DeletedRanges> stored, Of(leveldb, group));
    copy = std::make_shared<DeletedRanges>(stored != nullptr ? *stored : DeletedRanges());
    return copy.get();
  };
  constexpr runtime::Timestamp kNone = runtime::Timestamp::Min();
  for (const RangeEdit& edit : batch->range_edits()) {
    if (edit.kind == RangeEdit::Kind::kReread) {
      edited[edit.group] = nullptr;
      continue;
    }
    ASSIGN_OR_RETURN(DeletedRanges* const own, copy_of(edit.group));
    if (edit.kind == RangeEdit::Kind::kDelete) {
      own->Change(edit.group, edit.keys, kNone, {edit.at}, batch);
    } else if (edit.kind == RangeEdit::Kind::kForget) {
      own->Change(edit.group, edit.keys, edit.at, {}, batch);
    } else {
      ASSIGN_OR_RETURN(const DeletedRanges* const theirs, copy_of(edit.from));
      for (const DeletedRanges::Entry& one : theirs->Overlapping(edit.keys)) {
        own->Change(edit.group, KeySet(one->keys).Within(edit.keys).span(), kNone, one->times,
                    batch);
      }
    }
  }
  for (const auto& [group, ranges] : edited) {
    if (ranges != nullptr) ranges->FindOldest();
  }
  return edited;
}

void DeletedRangeBook::Publish(const Edited& edited) {
  if (edited.empty()) return;
  const std::scoped_lock lock(mutex_);
  for (const auto& [group, ranges] : edited) {
    if (ranges == nullptr) {
      groups_.erase(group);
    } else {
      groups_[group] = ranges->all_.empty() ? nullptr : ranges;
    }
  }
}

}  // namespace storage
