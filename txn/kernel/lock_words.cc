#include "txn/kernel/lock_words.h"

#include <limits>

#include "absl/hash/hash.h"
#include "runtime/base/threshold.h"
#include "txn/kernel/key_head.h"

namespace txn {
namespace {

constexpr size_t kWordBuckets = 256;
// Limits on the removed words that are kept for reuse, and on the memory of a word's key.
constexpr runtime::Threshold kSpareWordsMax{128, 2};
constexpr runtime::Threshold kWordKeyBytesMax{256, 5};

uint32_t BucketOfWord(absl::string_view key) {
  return static_cast<uint32_t>(absl::Hash<absl::string_view>()(key) % kWordBuckets);
}

}  // namespace

LockWords::Head LockWords::HeadOf(absl::string_view key) {
  return {KeyHead(key, 0), KeyHead(key, sizeof(uint64_t))};
}

LockWord* LockWords::Find(absl::string_view key) const {
  if (heads_.empty()) return nullptr;
  LockWord* word = buckets_[BucketOfWord(key)];
  while (word != nullptr && word->key != key) word = word->next;
  return word;
}

absl::InlinedVector<LockWord*, 4> LockWords::Within(const KeyRange& range) const {
  constexpr uint64_t kHighest = std::numeric_limits<uint64_t>::max();
  const Head first = HeadOf(range.start);
  const Head last = range.end.empty() ? Head(kHighest, kHighest) : HeadOf(range.end);
  absl::InlinedVector<LockWord*, 4> found;
  for (size_t i = 0; i < heads_.size(); ++i) {
    if (heads_[i] < first || last < heads_[i]) continue;
    if (range.Contains(words_[i]->key)) found.push_back(words_[i].get());
  }
  return found;
}

LockWord* LockWords::Add(const Key& key) {
  if (size() == words_max_ || key.size() > kWordKeyBytesMax) return nullptr;
  if (buckets_.empty()) buckets_.resize(kWordBuckets);
  if (size() == words_.size()) words_.push_back(std::make_unique<LockWord>());
  LockWord* const word = words_[size()].get();
  word->key = key;
  word->position = static_cast<uint32_t>(size());
  word->bucket = BucketOfWord(key);
  word->next = std::exchange(buckets_[word->bucket], word);
  heads_.push_back(HeadOf(key));
  return word;
}

void LockWords::Remove(LockWord* word) {
  LockWord** link = &buckets_[word->bucket];
  while (*link != word) link = &(*link)->next;
  *link = word->next;
  word->segment.holders.clear();
  word->segment.waiters.clear();
  // The last word takes its place.
  const uint32_t position = word->position;
  heads_[position] = heads_.back();
  heads_.pop_back();
  std::swap(words_[position], words_[size()]);
  words_[position]->position = position;
  if (words_.size() > size() + kSpareWordsMax) words_.pop_back();
}

}  // namespace txn
