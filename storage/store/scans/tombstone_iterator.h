// TombstoneIterator: shows a view's versions together with the tombstones that its deleted ranges
// stand for (deleted_ranges.h).
//
// Guarantees:  a row is preceded by a tombstone if its range was deleted before the key's next
//              version. That has the stored key and the sealed value of a real one.
// Cost:        three comparisons for an entry outside the deleted ranges. No row of a file is
//              rebuilt to find its tombstone.
// Errors:      those of the underlying iterators, which the caller must check.
// Concurrency: one thread.
#ifndef STORAGE_STORE_SCANS_TOMBSTONE_ITERATOR_H_
#define STORAGE_STORE_SCANS_TOMBSTONE_ITERATOR_H_

#include <leveldb/iterator.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "storage/store/deleted_ranges.h"

namespace storage {

class MergedIterator;

class TombstoneIterator final : public leveldb::Iterator {
 public:
  // All three must outlive the iterator. `merged` is `stored` if that has files, and else null.
  // Others may move `stored` until the next seek.
  TombstoneIterator(leveldb::Iterator* stored, const MergedIterator* merged,
                    const DeletedRanges* ranges)
      : stored_(*stored), merged_(merged), ranges_(*ranges) {}

  bool Valid() const override { return place_ != Place::kAtStored || stored_.Valid(); }
  void SeekToFirst() override { Seek({}); }
  void SeekToLast() override;
  void Seek(const leveldb::Slice& target) override;
  void Next() override;
  void Prev() override;
  leveldb::Slice key() const override;
  leveldb::Slice value() const override;
  leveldb::Status status() const override { return stored_.status(); }

 private:
  enum class Place : uint8_t {
    kAtStored,
    kBeforeStored,  // It is at a tombstone, and `stored_` is at the row behind that.
    kBehindStored,  // It is at a tombstone, and `stored_` is at the entry before that, or at none.
  };

  // Returns the deleted range that has this stored key, or null.
  const DeletedRange* RangeOf(absl::string_view stored_key);
  // Sets `tombstone_` if `stored_` is at a row whose range was deleted later.
  bool FindTombstone();

  leveldb::Iterator& stored_;
  const MergedIterator* const merged_;
  const DeletedRanges& ranges_;
  Place place_ = Place::kAtStored;
  size_t near_ = 0;        // The index of the first range that ends behind the last key.
  bool in_range_ = true;   // It is false only if `stored_` is outside all ranges.
  std::string tombstone_;  // Its stored key.
  std::string previous_;   // A buffer for Next().
  mutable std::string sealed_;
};

}  // namespace storage

#endif  // STORAGE_STORE_SCANS_TOMBSTONE_ITERATOR_H_
