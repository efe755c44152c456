// LockSegments: the key space, divided into segments at the bounds of the locks. All keys of a
// segment have the same holders and waiters. Any key of a lock therefore finds the lock, and gaps
// between rows are covered too.
//
//     locks      [b, f) of T1,  d of T2          segments   b       d       d\0      f
//                                                           T1      T1 T2   T1       -
//
// Equal neighbours are merged, so memory shrinks as locks are released, down to no segment at all.
// The steps of one request share a search, and new segments reuse the memory of removed ones. So an
// uncontended lock costs one search and no allocation.
// Only the owning LockTable uses this class.
#ifndef TXN_KERNEL_LOCK_SEGMENTS_H_
#define TXN_KERNEL_LOCK_SEGMENTS_H_

#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "txn/kernel/lock_records.h"

namespace txn {

class LockSegments {
 public:
  struct Holder {
    LockOwner* owner;
    LockStrength strength;

    friend bool operator==(const Holder&, const Holder&) = default;
  };
  struct Waiter {
    LockWaiter* waiter;
    LockStrength strength;

    friend bool operator==(const Waiter&, const Waiter&) = default;
  };
  // Both lists are sorted oldest first and have no duplicates, so equal segments compare equal.
  struct Segment {
    absl::InlinedVector<Holder, 2> holders;
    absl::InlinedVector<Waiter, 1> waiters;

    size_t entries() const { return holders.size() + waiters.size(); }
    // Returns the strength with which `owner` holds these keys, if it does.
    std::optional<LockStrength> StrengthOf(const LockOwner& owner) const;
    friend bool operator==(const Segment&, const Segment&) = default;
  };

  LockSegments() = default;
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

  // Calls `visit` with the segments that `range` touches, in the order of the keys.
  template <typename Visit>
  void ForEach(const KeyRange& range, Visit visit) const {
    for (auto at = FirstOf(range); IsIn(segments_, at, range); ++at) visit(at->second);
  }

  // Whether `test` is true for any segment that `range` touches. Stops at the first match.
  template <typename Test>
  bool AnyOf(const KeyRange& range, Test test) const {
    for (auto at = FirstOf(range); IsIn(segments_, at, range); ++at) {
      if (test(at->second)) return true;
    }
    return false;
  }

  size_t size() const { return segments_.size(); }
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

  // Makes a segment begin at `key`; `next` is the first one that begins there or later.
  Map::iterator CutAt(Map::iterator next, const Key& key);
  // Splits segments at both bounds of `range`, then calls `add` with each segment in it.
  template <typename AddTo>
  void Add(const KeyRange& range, AddTo add);
  // Calls `remove` with each segment that `range` touches, and joins those that are equal now.
  template <typename RemoveFrom>
  void Remove(const KeyRange& range, RemoveFrom remove);
  // Removes the segment if it equals its predecessor. Returns the next segment.
  Map::iterator JoinWithPrevious(Map::iterator at);

  Map segments_;
  mutable Map::const_iterator last_found_ = segments_.end();  // The last result of After().
  std::vector<Map::node_type> spare_;
  size_t entries_ = 0;  // The total number of entries in all segments.
};

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_SEGMENTS_H_
