// LockWords: the segments of single keys that no range covers, found by a hash (TX-LOCK-WORD).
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

namespace txn {

struct LockWord {
  LockWord* next = nullptr;  // The next word in its bucket.
  uint32_t bucket = 0;
  uint32_t position = 0;  // Its place among all words.
  Key key = {};
  LockSegment segment = {};
};

class LockWords {
 public:
  explicit LockWords(size_t words_max) : words_max_(words_max) {}

  size_t size() const { return heads_.size(); }
  // Returns null if the key has no word.
  LockWord* Find(absl::string_view key) const;
  // Returns the words in the range, in an order that does not depend on the hash.
  absl::InlinedVector<LockWord*, 4> Within(const KeyRange& range) const;

  // Adds an empty word for a key that has none. Returns null if there is no room for it.
  LockWord* Add(const Key& key);
  void Remove(LockWord* word);

 private:
  using Head = std::pair<uint64_t, uint64_t>;
  static Head HeadOf(absl::string_view key);

  const size_t words_max_;
  std::vector<LockWord*> buckets_;  // Empty until the first word is added.
  std::vector<Head> heads_;         // One for each word.
  // The words, followed by removed ones, whose memory new words reuse.
  std::vector<std::unique_ptr<LockWord>> words_;
};

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_WORDS_H_
