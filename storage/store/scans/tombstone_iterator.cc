#include "storage/store/scans/tombstone_iterator.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "storage/store/extents/merged_iterator.h"
#include "storage/store/stored_key.h"

namespace storage {

const DeletedRange* TombstoneIterator::RangeOf(absl::string_view stored_key) {
  const std::vector<DeletedRanges::Entry>& all = ranges_.all();
  const auto ends_before = [stored_key](const DeletedRanges::Entry& one) {
    return absl::string_view(one->stored.end) <= stored_key;
  };
  if ((near_ < all.size() && ends_before(all[near_])) ||
      (near_ > 0 && !ends_before(all[near_ - 1]))) {
    near_ = static_cast<size_t>(std::ranges::partition_point(all, ends_before) - all.begin());
  }
  if (near_ == all.size() || stored_key < absl::string_view(all[near_]->stored.start)) {
    return nullptr;
  }
  return all[near_].get();
}

bool TombstoneIterator::FindTombstone() {
  if (!stored_.Valid()) return false;
  const leveldb::Slice slice = stored_.key();
  const absl::string_view stored_key(slice.data(), slice.size());
  const DeletedRange* const range = RangeOf(stored_key);
  in_range_ = range != nullptr;
  if (range == nullptr || !IsDataKey(stored_key)) return false;
  const std::optional<runtime::Timestamp> deleted =
      range->FirstBetween(TimestampOfDataKey(stored_key), runtime::Timestamp::Max());
  if (!deleted) return false;
  // A file has only rows. A damaged value of LevelDB is found when the caller reads it.
  if (merged_ == nullptr || merged_->in_leveldb()) {
    const leveldb::Slice value = stored_.value();
    const auto kind = static_cast<VersionKind>(value.empty() ? 0 : value[0]);
    if (kind != VersionKind::kRow && kind != VersionKind::kRowInPieces) return false;
  }
  tombstone_ = VersionKey(stored_key.substr(0, stored_key.size() - sizeof(int64_t)), *deleted);
  return true;
}

void TombstoneIterator::SeekToLast() {
  stored_.SeekToLast();
  place_ = Place::kAtStored;
  in_range_ = true;
}

void TombstoneIterator::Seek(const leveldb::Slice& target) {
  // The target may be the key of the current entry.
  previous_.assign(target.data(), target.size());
  stored_.Seek(previous_);
  place_ = FindTombstone() && tombstone_ >= previous_ ? Place::kBeforeStored : Place::kAtStored;
}

void TombstoneIterator::Next() {
  const Place left = std::exchange(place_, Place::kAtStored);
  if (left == Place::kBehindStored) stored_.Seek(tombstone_);
  if (left != Place::kAtStored) return;
  previous_.clear();
  if (in_range_) previous_.assign(stored_.key().data(), stored_.key().size());
  stored_.Next();
  // If the tombstone does not lie between the two, the row was replaced before the deletion.
  if (FindTombstone() && tombstone_ > previous_) place_ = Place::kBeforeStored;
}

void TombstoneIterator::Prev() {
  const Place left = std::exchange(place_, Place::kAtStored);
  const bool found = left == Place::kAtStored && FindTombstone();
  if (left != Place::kBehindStored) stored_.Prev();
  in_range_ = true;
  if (found && (!stored_.Valid() || stored_.key().compare(tombstone_) < 0)) {
    place_ = Place::kBehindStored;
  }
}

leveldb::Slice TombstoneIterator::key() const {
  return place_ == Place::kAtStored ? stored_.key() : leveldb::Slice(tombstone_);
}

leveldb::Slice TombstoneIterator::value() const {
  if (place_ == Place::kAtStored) return stored_.value();
  sealed_.assign(1, static_cast<char>(VersionKind::kDeletion));
  Seal(tombstone_, &sealed_);
  return sealed_;
}

}  // namespace storage
