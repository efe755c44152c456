// KeySet: the keys of a group, as a list of ranges.
//
// The ranges ascend and do not overlap. They may touch, and the set remembers such a boundary.
// As with KeyRange, {} is everything. A set of one range needs no memory beyond that range.
//
// Format: docs/formats.md, "Sets of ranges".
#ifndef STORAGE_KEY_SET_H_
#define STORAGE_KEY_SET_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_range.h"

namespace storage {

class KeySet {
 public:
  KeySet() = default;
  KeySet(KeyRange range) : span_(std::move(range)) {}  // NOLINT(google-explicit-constructor)
  KeySet(Key start, Key end) : span_{std::move(start), std::move(end)} {}
  // The ranges must ascend, and be neither empty nor overlapping.
  static KeySet Of(std::vector<KeyRange> ranges);
  // The empty set. Its span begins and ends at `place`, unless that is the first of all keys.
  static KeySet None(const Key& place = {});

  // From the first key to the end of the last range, with the gaps.
  const KeyRange& span() const { return span_; }
  bool empty() const { return span_.empty(); }
  // The ranges, in order.
  size_t size() const { return several_.empty() ? (empty() ? 0 : 1) : several_.size(); }
  const KeyRange* begin() const { return several_.empty() ? &span_ : several_.data(); }
  const KeyRange* end() const { return begin() + size(); }
  const KeyRange& operator[](size_t index) const { return begin()[index]; }

  bool Contains(absl::string_view key) const {
    return span_.Contains(key) && (several_.empty() || LastFrom(key)->Contains(key));
  }
  // False if a part of the range lies in a gap.
  bool Contains(const KeyRange& range) const {
    return span_.Contains(range) && (several_.empty() || HasNoGapIn(range));
  }
  bool ContainsAll(const KeySet& other) const;
  bool Overlaps(const KeySet& other) const { return !Within(other).empty(); }

  // The keys that `other` has too, and those that it lacks.
  KeySet Within(const KeySet& other) const;
  KeySet Without(const KeySet& other) const;
  // The keys of two sets that do not overlap. Where the two touch, their ranges become one.
  KeySet With(const KeySet& other) const;
  // The same keys with one more boundary. Nullopt unless `at` is a key after the start of a range.
  std::optional<KeySet> DividedAt(const Key& at) const;
  // The reverse. Nullopt unless two ranges touch at `at`.
  std::optional<KeySet> UnitedAt(const Key& at) const;

  // A set is stored as its span and these bytes, which are empty unless it has several ranges.
  std::string EncodeInner() const;
  // Returns DATA_LOSS if the bytes are malformed.
  static absl::StatusOr<KeySet> Decode(KeyRange span, absl::string_view inner);

  friend bool operator==(const KeySet&, const KeySet&) = default;

 private:
  // The last range that starts at or before `key`, which must be in the span.
  const KeyRange* LastFrom(absl::string_view key) const;
  bool HasNoGapIn(const KeyRange& range) const;

  KeyRange span_;
  std::vector<KeyRange> several_;  // Empty unless there are at least two.
};

}  // namespace storage

#endif  // STORAGE_KEY_SET_H_
