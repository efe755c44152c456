#include "txn/kernel/row_cache.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <new>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "runtime/base/threshold.h"

namespace txn {
namespace {

using OptionalBytes = std::optional<absl::string_view>;

constexpr Timestamp kNotCached = Timestamp::Max();
constexpr runtime::Threshold kCachedRowBytesMax{RowCache::kRowBytesMax, 16};
constexpr runtime::Threshold kHitRowsMax{RowCache::kScanRowsMax, 2};
constexpr runtime::Threshold kHitBytesMax{RowCache::kScanBytesMax, 40};
constexpr runtime::Threshold kRemovedEntriesMax{RowCache::kForgottenEntriesMax, 2};
// A fill that has seen more writes than this drops all its results.
constexpr runtime::Threshold kWritesDuringFillMax{256, 1};
// One eviction spares at most this many entries, so that its time is bounded.
constexpr int kSparedEntriesMax = 64;

// Returns what the allocator takes for an entry. Its sizes have four steps in each power of two.
size_t CacheEntryBytes(size_t key_and_value) {
  const size_t size = sizeof(CacheEntry) + key_and_value;
  const size_t step = std::max<size_t>(16, std::bit_floor(size) / 4);
  return (size + step - 1) / step * step;
}

bool FitsInCache(absl::string_view key, absl::string_view value = {}) {
  return key.size() + value.size() <= kCachedRowBytesMax;
}

// Whether what is known from `since` on serves a read at `at`.
bool ServesAt(Timestamp since, Timestamp at) { return since <= at && since != kNotCached; }

}  // namespace

std::optional<KeyRange> RestAfter(const storage::ScanRequest& request, absl::string_view key) {
  if (request.order == storage::ScanOrder::kReverse) {
    if (key == request.range.start) return std::nullopt;
    return KeyRange{request.range.start, Key(key)};
  }
  KeyRange rest{storage::KeyAfter(key), request.range.end};
  return rest.empty() ? std::nullopt : std::optional(std::move(rest));
}

KeyRange ScannedPart(const storage::ScanRequest& request, const std::optional<KeyRange>& rest) {
  if (!rest) return request.range;
  if (request.order == storage::ScanOrder::kReverse) return {rest->end, request.range.end};
  return {request.range.start, rest->start};
}

// --- Fills ---

RowCache::Fill::Fill(RowCache* cache, Timestamp since) : cache_(*cache), since_(since) {
  cache_.fills_.push_back(*this);
}

void RowCache::Fill::AddKey(const Key& key, const std::optional<storage::Cell>& row) {
  if (spoiled_ || std::ranges::find(written_, key) != written_.end()) return;
  const OptionalBytes value = row ? OptionalBytes(row->value) : std::nullopt;
  if (!FitsInCache(key, value.value_or(""))) return;
  const Timestamp since = row ? row->timestamp : since_;
  cache_.JoinGaps(cache_.Put(cache_.tree_.AtOrAfter(key), key, since, value));
  cache_.pool_->MakeRoom();
}

void RowCache::Fill::AddRange(const KeyRange& range, const std::vector<storage::Row>& rows) {
  const auto in_range = [&range](const Key& key) { return range.Contains(key); };
  if (spoiled_ || std::ranges::any_of(written_, in_range)) return;
  const auto fits = [](const storage::Row& row) { return FitsInCache(row.key, row.value); };
  if (range.empty() || !FitsInCache(range.start) || !FitsInCache(range.end) ||
      !std::ranges::all_of(rows, fits)) {
    return;
  }
  const CacheTree& tree = cache_.tree_;
  Entry* const end = range.end.empty() ? nullptr : cache_.CutAt(range.end);
  Entry* next = tree.AtOrAfter(range.start);
  const auto add = [&](absl::string_view key, Timestamp since, OptionalBytes value) {
    while (next != end && next->key() < key) next = cache_.Remove(next);
    Entry* const entry = cache_.Put(next, key, since, value);
    entry->gap_since = since_;
    next = tree.Next(entry);
  };
  const bool ascends = rows.empty() || rows.front().key <= rows.back().key;
  if (rows.empty() || (ascends ? rows.front() : rows.back()).key != range.start) {
    add(range.start, since_, std::nullopt);
  }
  for (size_t i = 0; i < rows.size(); ++i) {
    const storage::Row& row = rows[ascends ? i : rows.size() - 1 - i];
    add(row.key, row.timestamp, row.value);
  }
  while (next != end) next = cache_.Remove(next);
  if (end != nullptr) cache_.JoinGaps(end);
  cache_.JoinGaps(tree.Find(range.start));
  cache_.pool_->MakeRoom();
}

// --- Reads ---

RowCache::RowCache(std::shared_ptr<RowCachePool> pool)
    : pool_(std::move(pool)), tree_(&pool_->bytes_) {
  pool_->caches_.push_back(*this);
}

RowCache::~RowCache() {
  Clear();
  unlink();
}

bool RowCache::Get(absl::string_view key, Timestamp at, std::optional<storage::Cell>* row) {
  Entry* const entry = tree_.AtOrBefore(key);
  if (entry == nullptr) return false;
  const bool in_gap = entry->key() != key;
  if (!ServesAt(in_gap ? entry->gap_since : entry->since, at)) return false;
  entry->used = true;
  row->reset();
  if (in_gap) {
    // The gap needs both of its ends.
    if (Entry* const next = tree_.Next(entry)) next->used = true;
  } else if (entry->has_row) {
    *row = storage::Cell{entry->since, std::string(entry->value())};
  }
  return true;
}

std::optional<storage::Cell> RowCache::Peek(absl::string_view key) const {
  const Entry* const entry = tree_.Find(key);
  if (entry == nullptr || !entry->has_row) return std::nullopt;
  return storage::Cell{entry->since, std::string(entry->value())};
}

std::optional<Key> RowCache::NextKnownGap(absl::string_view key) const {
  constexpr int kPassedEntriesMax = 32;
  const Entry* entry = tree_.Next(tree_.AtOrBefore(key));
  for (int passed = 0; entry != nullptr && passed < kPassedEntriesMax; ++passed) {
    if (entry->gap_since != kNotCached) return Key(entry->key());
    entry = tree_.Next(entry);
  }
  return std::nullopt;
}

struct RowCache::Found {
  // Takes an entry within the range. Returns false on a miss.
  bool Take(const Entry& entry) {
    if (!ServesAt(entry.since, request.at)) return false;
    if (!entry.has_row) return true;
    rows.push_back(&entry);
    bytes += entry.key_size + entry.value_size;
    full = rows.size() >= request.rows_max || bytes >= request.bytes_max;
    if (!full && entry.leaf != prefetched) CacheTree::Prefetch(prefetched = entry.leaf);
    __builtin_prefetch(entry.value().data() + entry.value_size / 2);
    return rows.size() <= kHitRowsMax && bytes <= kHitBytesMax;
  }

  const storage::ScanRequest& request;
  absl::InlinedVector<const Entry*, 128> rows = {};
  size_t bytes = 0;
  bool full = false;
  const CacheNode* prefetched = nullptr;
};

bool RowCache::FindForward(const KeyRange& range, Found* found) {
  Entry* entry = tree_.AtOrBefore(range.start);
  if (entry == nullptr) return false;
  entry->used = true;
  if (entry->key() == range.start && !found->Take(*entry)) return false;
  while (!found->full) {
    if (!ServesAt(entry->gap_since, found->request.at)) return false;
    entry = tree_.Next(entry);
    if (entry == nullptr) break;
    entry->used = true;
    if (!range.end.empty() && entry->key() >= range.end) break;
    if (!found->Take(*entry)) return false;
  }
  return true;
}

bool RowCache::FindBackward(const KeyRange& range, Found* found) {
  Entry* entry = range.end.empty() ? nullptr : tree_.AtOrAfter(range.end);
  if (entry != nullptr) entry->used = true;
  while (!found->full) {
    entry = tree_.Previous(entry);
    if (entry == nullptr || !ServesAt(entry->gap_since, found->request.at)) return false;
    entry->used = true;
    const int order = entry->key().compare(range.start);
    if (order >= 0 && !found->Take(*entry)) return false;
    if (order <= 0) break;
  }
  return true;
}

std::optional<storage::ScanResult> RowCache::Scan(const storage::ScanRequest& request) {
  storage::ScanResult result;
  if (request.range.empty()) return result;
  Found found{.request = request};
  const bool forward = request.order == storage::ScanOrder::kForward;
  if (!(forward ? FindForward(request.range, &found) : FindBackward(request.range, &found))) {
    return std::nullopt;
  }
  result.rows.reserve(found.rows.size());
  for (const Entry* const entry : found.rows) {
    result.rows.push_back({Key(entry->key()), entry->since, std::string(entry->value())});
  }
  if (found.full) result.rest = RestAfter(request, found.rows.back()->key());
  return result;
}

// --- Changes ---

bool RowCache::HasRoom() const {
  return pool_->bytes_ < pool_->bytes_max_.load(std::memory_order_relaxed) / 8 * 7;
}

void RowCache::Write(absl::string_view key, Timestamp timestamp, OptionalBytes value,
                     Writes writes) {
  for (Fill& fill : fills_) {
    fill.spoiled_ = fill.spoiled_ || fill.written_.size() == kWritesDuringFillMax;
    if (!fill.spoiled_) fill.written_.emplace_back(key);
  }
  Entry* const entry = tree_.AtOrBefore(key);
  if (entry == nullptr) return;
  const bool in_gap = entry->key() != key;
  if (in_gap && entry->gap_since == kNotCached) return;
  const bool is_new = in_gap || !entry->has_row;
  if (FitsInCache(key, value.value_or("")) && (writes == Writes::kFew || !is_new)) {
    JoinGaps(Put(in_gap ? tree_.Next(entry) : entry, key, timestamp, value));
    pool_->MakeRoom();
  } else if (in_gap) {
    entry->gap_since = kNotCached;
  } else {
    Evict(entry);
  }
}

void RowCache::Forget(const std::vector<KeyRange>& ranges) {
  for (Fill& fill : fills_) fill.spoiled_ = true;
  size_t removed = 0;
  for (const KeyRange& range : ranges) {
    Entry* entry = tree_.AtOrAfter(range.start);
    ForgetGapBefore(entry);
    while (entry != nullptr && range.Contains(entry->key())) {
      if (++removed > kRemovedEntriesMax) return Clear();
      entry = Remove(entry);
    }
  }
}

void RowCache::Clear() {
  for (Fill& fill : fills_) fill.spoiled_ = true;
  if (!tree_.empty()) pool_->cleared_.push_back(std::move(tree_));
  hand_ = nullptr;
}

// --- Entries ---

Timestamp RowCache::GapBefore(const Entry* next) const {
  const Entry* const previous = tree_.Previous(next);
  return previous == nullptr ? kNotCached : previous->gap_since;
}

void RowCache::ForgetGapBefore(const Entry* next) {
  if (Entry* const previous = tree_.Previous(next)) previous->gap_since = kNotCached;
}

RowCache::Entry* RowCache::Put(Entry* next, absl::string_view key, Timestamp since,
                               OptionalBytes value) {
  const absl::string_view row = value.value_or("");
  const size_t size = key.size() + row.size();
  const bool exists = next != nullptr && next->key() == key;
  Entry* entry = next;
  if (!exists || CacheEntryBytes(size) != CacheEntryBytes(key.size() + next->value_size)) {
    entry = pool_->Allocate(size);
    entry->key_size = static_cast<uint16_t>(key.size());
    std::ranges::copy(key, reinterpret_cast<char*>(entry + 1));
    entry->gap_since = exists ? next->gap_since : GapBefore(next);
    if (exists) {
      entry->used = next->used;
      if (hand_ == next) hand_ = entry;
      tree_.Replace(next, entry);
      pool_->Free(next);
    } else {
      tree_.Insert(entry);
    }
  }
  entry->since = since;
  entry->has_row = value.has_value();
  entry->value_size = static_cast<uint32_t>(row.size());
  std::ranges::copy(row, reinterpret_cast<char*>(entry + 1) + key.size());
  return entry;
}

RowCache::Entry* RowCache::CutAt(absl::string_view key) {
  Entry* const next = tree_.AtOrAfter(key);
  if (next != nullptr && next->key() == key) return next;
  return Put(next, key, GapBefore(next), std::nullopt);
}

void RowCache::JoinGaps(Entry* entry) {
  if (entry->has_row) return;
  const Timestamp since = std::max({GapBefore(entry), entry->since, entry->gap_since});
  if (since == kNotCached) return;
  tree_.Previous(entry)->gap_since = since;
  Remove(entry);
}

RowCache::Entry* RowCache::Remove(Entry* entry) {
  Entry* const next = tree_.Next(entry);
  if (hand_ == entry) hand_ = next;
  tree_.Erase(entry);
  pool_->Free(entry);
  return next;
}

void RowCache::Evict(Entry* entry) {
  ForgetGapBefore(entry);
  Remove(entry);
}

// --- The pool ---

RowCachePool::~RowCachePool() { FreeCleared(std::numeric_limits<size_t>::max()); }

RowCachePool::Entry* RowCachePool::Allocate(size_t size) {
  const size_t bytes = CacheEntryBytes(size);
  bytes_ += bytes;
  return new (::operator new(bytes)) Entry();
}

void RowCachePool::Free(Entry* entry) {
  bytes_ -= CacheEntryBytes(size_t{entry->key_size} + entry->value_size);
  entry->~Entry();
  ::operator delete(entry);
}

void RowCachePool::FreeCleared(size_t count) {
  for (; count > 0 && !cleared_.empty(); --count) {
    CacheTree& tree = cleared_.front();
    Entry* const last = tree.Previous(nullptr);
    tree.Erase(last);
    Free(last);
    if (tree.empty()) cleared_.pop_front();
  }
}

void RowCachePool::MakeRoom() {
  while (bytes_ > bytes_max_.load(std::memory_order_relaxed)) {
    if (cleared_.empty()) {
      EvictOne();
    } else {
      FreeCleared(1);
    }
  }
}

void RowCachePool::EvictOne() {
  for (int spared = 0;;) {
    RowCache& cache = caches_.front();
    if (cache.hand_ == nullptr) {
      caches_.pop_front();
      caches_.push_back(cache);
      caches_.front().hand_ = caches_.front().tree_.Next(nullptr);
    } else if (std::exchange(cache.hand_->used, false) && ++spared <= kSparedEntriesMax) {
      cache.hand_ = cache.tree_.Next(cache.hand_);
    } else {
      cache.Evict(cache.hand_);
      return;
    }
  }
}

}  // namespace txn
