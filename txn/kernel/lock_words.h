// LockWords: the segments of single keys that no range covers, found through the row cache (TX-LOCK-WORD).
//
// A lock on one key then adds no node to the ordered segments. A range must look at all words, so
// their number is limited, and it reads only the heads of their keys (key_head.h).
// Only the owning LockSegments uses this class.
#ifndef TXN_KERNEL_LOCK_WORDS_H_
#define TXN_KERNEL_LOCK_WORDS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "txn/kernel/lock_records.h"
#include "txn/kernel/row_cache.h"

namespace txn {

struct LockWord {
  CacheEntry* entry = nullptr;  // Null if the word is not in use.
  uint32_t position = 0;        // Its place among all words.
  Key key = {};
  LockSegment segment = {};
};

class LockWords {
 public:
  // Without a cache there are no words. It must outlive this object.
  LockWords(size_t words_max, RowCache* cache)
      : words_max_(cache == nullptr ? 0 : words_max), cache_(cache) {}

  size_t size() const { return heads_.size(); }
  // Returns null if the key has no word.
  LockWord* Find(absl::string_view key) const;
  // The word that was found or added last. Find() tries it first, so it spares a later search.
  LockWord*& recent() const { return recent_; }
  // Returns the words in the range, in an order that does not depend on the hash.
  absl::InlinedVector<LockWord*, 4> Within(const KeyRange& range) const;

  // Adds an empty word for a key that has none. Returns null if there is no room for it.
  LockWord* Add(const Key& key);
  void Remove(LockWord* word);

 private:
  using Head = std::pair<uint64_t, uint64_t>;
  static Head HeadOf(absl::string_view key);

  const size_t words_max_;
  RowCache* const cache_;
  mutable LockWord* recent_ = nullptr;
  std::vector<Head> heads_;  // One for each word.
  // The words, followed by removed ones, whose memory new words reuse.
  std::vector<std::unique_ptr<LockWord>> words_;
};

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_WORDS_H_
