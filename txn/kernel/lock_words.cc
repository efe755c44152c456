#include "txn/kernel/lock_words.h"

#include <limits>

#include "txn/kernel/key_head.h"

namespace txn {
namespace {

constexpr size_t kWordKeyBytesMax = 256;

}  // namespace

LockWords::Head LockWords::HeadOf(absl::string_view key) {
  return {KeyHead(key, 0), KeyHead(key, sizeof(uint64_t))};
}

LockWord* LockWords::Find(absl::string_view key) const {
  if (heads_.empty()) return nullptr;
  if (recent_ != nullptr && recent_->entry != nullptr && recent_->key == key) return recent_;
  return recent_ = cache_->WordOf(key);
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
  if (size() == words_.size()) words_.push_back(std::make_unique<LockWord>());
  LockWord* const word = words_[size()].get();
  word->key = key;
  word->position = static_cast<uint32_t>(size());
  cache_->Attach(word);
  recent_ = word;
  heads_.push_back(HeadOf(key));
  return word;
}

void LockWords::Remove(LockWord* word) {
  cache_->Detach(word);
  word->segment.holders.clear();
  word->segment.waiters.clear();
  // The last word takes its place.
  const uint32_t position = word->position;
  heads_[position] = heads_.back();
  heads_.pop_back();
  std::swap(words_[position], words_[size()]);
  words_[position]->position = position;
}

}  // namespace txn
