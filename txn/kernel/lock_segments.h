// LockSegments: the key space, divided into segments at the bounds of the locks. All keys of a
// segment have the same holders and waiters. Any key of a lock therefore finds the lock, and gaps
// between rows are covered too.
//
//     locks      [b, f) of T1,  d of T2          segments   b       d       d\0      f
//                                                           T1      T1 T2   T1       -
//
// Equal neighbours are merged, so memory shrinks as locks are released, down to no segment at all.
// The steps of one request share a search, and new segments reuse the memory of removed ones.
//
// Words:       the segment of a single key that no range covers is kept outside the order, as a
//              word (lock_words.h). A range first moves the words within it into the order. So the
//              ordered segment of a word's key is always empty (TX-LOCK-WORD).
// Owner:       a LockTable.
#ifndef TXN_KERNEL_LOCK_SEGMENTS_H_
#define TXN_KERNEL_LOCK_SEGMENTS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "txn/kernel/lock_records.h"
#include "txn/kernel/lock_words.h"

namespace txn {

class LockSegments {
 public:
  using Segment = LockSegment;
  using Holder = LockSegment::Holder;
  using Waiter = LockSegment::Waiter;

  explicit LockSegments(size_t words_max) : words_(words_max) {}
  LockSegments(const LockSegments&) = delete;
  LockSegments& operator=(const LockSegments&) = delete;

  // Adds an entry for all keys of `range`. An existing entry combines both strengths.
  void AddHolder(const KeyRange& range, LockOwner* owner, LockStrength strength);
  void AddWaiter(const KeyRange& range, LockWaiter* waiter, LockStrength strength);
  // Removes the entry from all segments that `range` touches. Adjacent locks of one owner or
  // request may share a segment, so a caller that removes one lock must remove them all.
  void RemoveHolder(const KeyRange& range, const LockOwner* owner);
  void RemoveWaiter(const KeyRange& range, const LockWaiter* waiter);
  // Merges the equal neighbours in `range`.
  void Join(const KeyRange& range);

  // Whether `owner` holds at least `strength` on all keys of `range`.
  bool Holds(const KeyRange& range, const LockOwner* owner, LockStrength strength) const;

  // Returns what the owner's locks amount to on this key, or nullopt if it has none there.
  std::optional<LockStrength> StrengthOn(const Key& key, const LockOwner& owner) const;

  // Whether `test` is true for any segment that `range` touches. Stops at the first match. The
  // segments come in the order of the keys, except that all words come at the first gap.
  bool AnyOf(const KeyRange& range, absl::FunctionRef<bool(const Segment&)> test) const;
  // Calls `visit` with all these segments.
  template <typename Visit>
  void ForEach(const KeyRange& range, Visit visit) const {
    AnyOf(range, [&visit](const Segment& segment) {
      visit(segment);
      return false;
    });
  }

  // The number of ordered segments, and of words.
  size_t size() const { return segments_.size(); }
  size_t words() const { return words_.size(); }
  // The total number of holders and waiters in all segments.
  size_t entries() const { return entries_; }

 private:
  // Segments by first key. Each ends where the next begins; the last is unbounded.
  using Map = std::map<Key, Segment>;

  // Returns the first segment that begins after `key`.
  Map::const_iterator After(const Key& key) const;
  // The segment in which `range` begins, or the first one after that.
  Map::const_iterator FirstOf(const KeyRange& range) const;
  // Erasing an empty range only converts the iterator.
  Map::iterator Mutable(Map::const_iterator at) { return segments_.erase(at, at); }
  template <typename AnyMap, typename At>
  static bool IsIn(AnyMap& segments, const At& at, const KeyRange& range) {
    return at != segments.end() && (range.end.empty() || at->first < range.end);
  }

  // Whether the owner holds all keys of `range` in the gap before `next`, which must then be words.
  bool HoldsWords(const KeyRange& range, Map::const_iterator next, const LockOwner& owner,
                  LockStrength strength) const;
  // Returns the key's word, which may be new. Returns null if the key belongs in the order.
  LockWord* WordFor(const Key& key);
  void MoveIntoOrder(LockWord* word);
  // Calls `change` with the segment, and counts its entries.
  void Alter(Segment* segment, absl::FunctionRef<void(Segment&)> change);

  // Makes a segment begin at `key`; `next` is the first one that begins there or later.
  Map::iterator CutAt(Map::iterator next, const Key& key);
  // Calls `add` with segments that together have exactly the keys of `range`.
  void Add(const KeyRange& range, absl::FunctionRef<void(Segment&)> add);
  // Splits the ordered segments at both bounds of `range`, then calls `add` with each one in it.
  void AddInOrder(const KeyRange& range, absl::FunctionRef<void(Segment&)> add);
  // Calls `remove` with each segment that `range` touches, and joins those that are equal now.
  void Remove(const KeyRange& range, absl::FunctionRef<void(Segment&)> remove);
  // Removes the segment if it equals its predecessor. Returns the next segment.
  Map::iterator JoinWithPrevious(Map::iterator at);

  LockWords words_;
  Map segments_;
  mutable Map::const_iterator last_found_ = segments_.end();  // The last result of After().
  std::vector<Map::node_type> spare_;
  size_t entries_ = 0;  // The total number of entries in all segments.
};

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_SEGMENTS_H_
