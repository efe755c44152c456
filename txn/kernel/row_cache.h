// RowCache: the newest versions of some of a shard's keys, in key order, and the gaps between them
// that are known to have no row (TX-CACHE).
//
//     entries      b = "1"        d = "2"   f: no row    h: unknown
//     gaps                 empty         unknown     empty
//
// Guarantee:   each entry and each known gap has a timestamp, and describes the applied state at
//              that timestamp and all later ones. A read at an earlier one misses.
// Owner:       a ShardMachine. It reports each version that it applies, and clears the cache when
//              its rows change in any other way. It asks only for keys that the shard owns.
// Filling:     only reads add knowledge, through a Fill. A write changes what is known already.
// Size:        the caches of a loop share a RowCachePool. It evicts with a hand that goes round all
//              entries, and spares those that were read since its last round (CLOCK).
// Concurrency: one loop.
#ifndef TXN_KERNEL_ROW_CACHE_H_
#define TXN_KERNEL_ROW_CACHE_H_

#include <atomic>
#include <boost/intrusive/list.hpp>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/store/view.h"
#include "txn/kernel/cache_tree.h"
#include "txn/kernel/lock.h"

namespace txn {

using runtime::Timestamp;

class RowCachePool;

// Returns what remains of a scan that stops after `key`, or nullopt if nothing does.
std::optional<KeyRange> RestAfter(const storage::ScanRequest& request, absl::string_view key);
// Returns the part of the requested range that a result with this `rest` answers for.
KeyRange ScannedPart(const storage::ScanRequest& request, const std::optional<KeyRange>& rest);

namespace internal {

using UnlinksItself =
    boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
template <typename T>
using ListOf = boost::intrusive::list<T, boost::intrusive::constant_time_size<false>>;

}  // namespace internal

class RowCache : public internal::UnlinksItself {
 public:
  // A larger key and value are not cached.
  static constexpr size_t kRowBytesMax = 32 << 10;
  // A scan that would return more misses, so that it does not hold up the loop.
  static constexpr size_t kScanRowsMax = 1024;
  static constexpr size_t kScanBytesMax = 256 << 10;
  // Forget() removes at most this many entries one by one, for the same reason.
  static constexpr size_t kForgottenEntriesMax = 4096;

  // Adds the results of one read of the store. Create it together with the read's view. It drops a
  // result if any of its keys has been written since.
  class Fill : public internal::UnlinksItself {
   public:
    // No version that is applied or being applied is above `since`.
    Fill(RowCache* cache, Timestamp since);
    Fill(const Fill&) = delete;
    Fill& operator=(const Fill&) = delete;

    void AddKey(const Key& key, const std::optional<storage::Cell>& row);
    // `rows` are all rows of the range, in either order.
    void AddRange(const KeyRange& range, const std::vector<storage::Row>& rows);

   private:
    friend class RowCache;

    RowCache& cache_;
    const Timestamp since_;
    std::vector<Key> written_;
    bool spoiled_ = false;  // Any key may have changed.
  };

  explicit RowCache(std::shared_ptr<RowCachePool> pool);
  ~RowCache();
  RowCache(const RowCache&) = delete;
  RowCache& operator=(const RowCache&) = delete;

  // --- Reads; a timestamp of Max() asks for the newest rows ---

  // Returns false on a miss. Otherwise sets `row`, to nullopt if the key has none.
  bool Get(absl::string_view key, Timestamp at, std::optional<storage::Cell>* row);
  // Returns what storage::View::Scan() would, or nullopt if any part of that is unknown.
  std::optional<storage::ScanResult> Scan(const storage::ScanRequest& request);
  // Returns the key's row if it is cached. It does not count as a read.
  std::optional<storage::Cell> Peek(absl::string_view key) const;
  // Returns the first key after `key` that begins a known gap, unless many entries come before it.
  std::optional<Key> NextKnownGap(absl::string_view key) const;

  // --- Changes ---

  // Whether the pool has so much free memory that rows which nobody has asked for displace none.
  bool HasRoom() const;
  // Whether Write() has nothing to do.
  bool idle() const { return tree_.empty() && fills_.empty(); }
  // With kBulk, a new row is not added to a known gap. The gap is forgotten instead.
  enum class Writes : uint8_t { kFew, kBulk };
  // Records a version that has reached the store. Nullopt is a deletion.
  void Write(absl::string_view key, Timestamp timestamp, std::optional<absl::string_view> value,
             Writes writes);
  // Forgets the ranges, or everything if they have many entries.
  void Forget(const std::vector<KeyRange>& ranges);
  // Takes constant time. The pool frees the memory later.
  void Clear();

 private:
  friend class RowCachePool;
  using Entry = CacheEntry;  // Null stands for the place after the last entry.

  Timestamp GapBefore(const Entry* next) const;
  void ForgetGapBefore(const Entry* next);
  // Sets the entry of `key`, and keeps the gaps around it. `next` is the first entry from `key` on.
  Entry* Put(Entry* next, absl::string_view key, Timestamp since,
             std::optional<absl::string_view> value);
  // Makes sure that `key` has an entry, without changing what is known.
  Entry* CutAt(absl::string_view key);
  // Joins two known gaps if this entry between them has no row.
  void JoinGaps(Entry* entry);
  // Returns the next entry. It leaves the gap before the entry to the caller.
  Entry* Remove(Entry* entry);
  void Evict(Entry* entry);

  // These append the scan's rows, up to the one that reaches a limit. They return false on a miss.
  struct Found;
  bool FindForward(const KeyRange& range, Found* found);
  bool FindBackward(const KeyRange& range, Found* found);

  const std::shared_ptr<RowCachePool> pool_;
  CacheTree tree_;
  Entry* hand_ = nullptr;  // The next entry that eviction looks at.
  internal::ListOf<Fill> fills_;
};

class RowCachePool {
 public:
  explicit RowCachePool(size_t bytes_max) : bytes_max_(bytes_max) {}
  ~RowCachePool();
  RowCachePool(const RowCachePool&) = delete;
  RowCachePool& operator=(const RowCachePool&) = delete;

  // Any thread may call this. The limit applies from the next addition.
  void set_bytes_max(size_t bytes) { bytes_max_.store(bytes, std::memory_order_relaxed); }
  // The memory of all entries, with the allocator's rounding, and of the trees.
  size_t bytes() const { return bytes_; }
  // Frees up to `count` entries of cleared caches.
  void FreeCleared(size_t count);

 private:
  friend class RowCache;
  using Entry = CacheEntry;

  // Returns an entry with room for a key and a value of this size together.
  Entry* Allocate(size_t size);
  void Free(Entry* entry);
  void MakeRoom();
  void EvictOne();

  std::atomic<size_t> bytes_max_;
  size_t bytes_ = 0;
  internal::ListOf<RowCache> caches_;  // The hand is in the first.
  std::list<CacheTree> cleared_;
};

}  // namespace txn

#endif  // TXN_KERNEL_ROW_CACHE_H_
