#include "txn/kernel/row_cache.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <limits>
#include <new>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"

namespace txn {
namespace {

using OptionalBytes = std::optional<absl::string_view>;

constexpr Timestamp kNotCached = Timestamp::Max();
// A fill that has seen more writes than this drops all its results.
constexpr size_t kWritesDuringFillMax = 256;
// One eviction spares at most this many entries, so that its time is bounded.
constexpr int kSparedEntriesMax = 64;

// Returns what the allocator takes for an entry. Its sizes have four steps in each power of two.
size_t CacheEntryBytes(size_t key_and_value) {
  const size_t size = sizeof(internal::CacheEntry) + key_and_value;
  const size_t step = std::max<size_t>(16, std::bit_floor(size) / 4);
  return (size + step - 1) / step * step;
}

bool FitsInCache(absl::string_view key, absl::string_view value = {}) {
  return key.size() + value.size() <= RowCache::kRowBytesMax;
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
  cache_.JoinGaps(cache_.Put(cache_.tree_.lower_bound(key), key, since, value));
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
  internal::CacheTree& tree = cache_.tree_;
  const Place end = range.end.empty() ? tree.end() : cache_.CutAt(range.end);
  Place next = tree.lower_bound(range.start);
  const auto add = [&](absl::string_view key, Timestamp since, OptionalBytes value) {
    while (next != end && next->key() < key) next = cache_.Remove(next);
    next = cache_.Put(next, key, since, value);
    (next++)->gap_since = since_;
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
  if (end != tree.end()) cache_.JoinGaps(end);
  cache_.JoinGaps(tree.find(range.start));
  cache_.pool_->MakeRoom();
}

// --- Reads ---

RowCache::RowCache(std::shared_ptr<RowCachePool> pool) : pool_(std::move(pool)) {
  pool_->caches_.push_back(*this);
}

RowCache::~RowCache() {
  Clear();
  unlink();
}

bool RowCache::Get(absl::string_view key, Timestamp at, std::optional<storage::Cell>* row) {
  Place place = AtOrBefore(key);
  if (place == tree_.end()) return false;
  const bool in_gap = place->key() != key;
  if (!ServesAt(in_gap ? place->gap_since : place->since, at)) return false;
  place->used = true;
  row->reset();
  if (in_gap) {
    if (++place != tree_.end()) place->used = true;  // The gap needs both of its ends.
  } else if (place->has_row) {
    *row = storage::Cell{place->since, std::string(place->value())};
  }
  return true;
}

std::optional<storage::Cell> RowCache::Peek(absl::string_view key) const {
  const auto found = tree_.find(key);
  if (found == tree_.end() || !found->has_row) return std::nullopt;
  return storage::Cell{found->since, std::string(found->value())};
}

struct RowCache::Found {
  // Takes an entry within the range. Returns false on a miss.
  bool Take(const Entry& entry) {
    if (!ServesAt(entry.since, request.at)) return false;
    if (!entry.has_row) return true;
    rows.push_back(&entry);
    bytes += entry.key_size + entry.value_size;
    full = rows.size() >= request.rows_max || bytes >= request.bytes_max;
    return rows.size() <= kScanRowsMax && bytes <= kScanBytesMax;
  }

  const storage::ScanRequest& request;
  absl::InlinedVector<const Entry*, 128> rows = {};
  size_t bytes = 0;
  bool full = false;
};

bool RowCache::FindForward(const KeyRange& range, Found* found) {
  Place place = AtOrBefore(range.start);
  if (place == tree_.end()) return false;
  place->used = true;
  if (place->key() == range.start && !found->Take(*place)) return false;
  while (!found->full) {
    if (!ServesAt(place->gap_since, found->request.at)) return false;
    if (++place == tree_.end()) break;
    place->used = true;
    if (!range.end.empty() && place->key() >= range.end) break;
    if (!found->Take(*place)) return false;
  }
  return true;
}

bool RowCache::FindBackward(const KeyRange& range, Found* found) {
  Place place = range.end.empty() ? tree_.end() : tree_.lower_bound(range.end);
  if (place != tree_.end()) place->used = true;
  while (!found->full) {
    if (!ServesAt(GapBefore(place), found->request.at)) return false;
    (--place)->used = true;
    const int order = place->key().compare(range.start);
    if (order >= 0 && !found->Take(*place)) return false;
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

void RowCache::Write(absl::string_view key, Timestamp timestamp, OptionalBytes value,
                     Writes writes) {
  for (Fill& fill : fills_) {
    fill.spoiled_ = fill.spoiled_ || fill.written_.size() == kWritesDuringFillMax;
    if (!fill.spoiled_) fill.written_.emplace_back(key);
  }
  const Place place = AtOrBefore(key);
  if (place == tree_.end()) return;
  const bool in_gap = place->key() != key;
  if (in_gap && place->gap_since == kNotCached) return;
  const bool is_new = in_gap || !place->has_row;
  if (FitsInCache(key, value.value_or("")) && (writes == Writes::kFew || !is_new)) {
    JoinGaps(Put(in_gap ? std::next(place) : place, key, timestamp, value));
    pool_->MakeRoom();
  } else if (in_gap) {
    place->gap_since = kNotCached;
  } else {
    Evict(place);
  }
}

void RowCache::Forget(const KeyRange& range) {
  for (Fill& fill : fills_) fill.spoiled_ = true;
  Place place = tree_.lower_bound(range.start);
  if (place != tree_.begin()) std::prev(place)->gap_since = kNotCached;
  while (place != tree_.end() && range.Contains(place->key())) place = Remove(place);
}

void RowCache::Clear() {
  for (Fill& fill : fills_) fill.spoiled_ = true;
  if (!tree_.empty()) pool_->cleared_.emplace_back().swap(tree_);
  hand_ = tree_.end();
}

// --- Entries ---

RowCache::Place RowCache::AtOrBefore(absl::string_view key) {
  const Place after = tree_.upper_bound(key);
  return after == tree_.begin() ? tree_.end() : std::prev(after);
}

// NOLINTBEGIN(performance-unnecessary-value-param): a Place is one pointer.
Timestamp RowCache::GapBefore(Place next) {
  return next == tree_.begin() ? kNotCached : std::prev(next)->gap_since;
}

RowCache::Place RowCache::Put(Place next, absl::string_view key, Timestamp since,
                              OptionalBytes value) {
  const absl::string_view row = value.value_or("");
  const size_t size = key.size() + row.size();
  const bool exists = next != tree_.end() && next->key() == key;
  Place place = next;
  if (!exists || CacheEntryBytes(size) != CacheEntryBytes(key.size() + next->value_size)) {
    Entry* const entry = pool_->Allocate(size);
    entry->key_size = static_cast<uint16_t>(key.size());
    std::ranges::copy(key, reinterpret_cast<char*>(entry + 1));
    entry->gap_since = exists ? next->gap_since : GapBefore(next);
    entry->used = exists && next->used;
    place = tree_.insert_before(exists ? Remove(next) : next, *entry);
  }
  place->since = since;
  place->has_row = value.has_value();
  place->value_size = static_cast<uint32_t>(row.size());
  std::ranges::copy(row, reinterpret_cast<char*>(&*place + 1) + key.size());
  return place;
}

RowCache::Place RowCache::CutAt(absl::string_view key) {
  const Place next = tree_.lower_bound(key);
  if (next != tree_.end() && next->key() == key) return next;
  return Put(next, key, GapBefore(next), std::nullopt);
}

void RowCache::JoinGaps(Place place) {
  if (place->has_row) return;
  const Timestamp since = std::max({GapBefore(place), place->since, place->gap_since});
  if (since == kNotCached) return;
  std::prev(place)->gap_since = since;
  Remove(place);
}

RowCache::Place RowCache::Remove(Place place) {
  Entry* const entry = &*place;
  if (hand_ == place) ++hand_;
  const Place next = tree_.erase(place);
  pool_->Free(entry);
  return next;
}

RowCache::Place RowCache::Evict(Place place) {
  if (place != tree_.begin()) std::prev(place)->gap_since = kNotCached;
  return Remove(place);
}
// NOLINTEND(performance-unnecessary-value-param)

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
    if (Entry* const entry = cleared_.front().unlink_leftmost_without_rebalance()) {
      Free(entry);
    } else {
      cleared_.pop_front();
    }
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
    if (cache.hand_ == cache.tree_.end()) {
      caches_.pop_front();
      caches_.push_back(cache);
      caches_.front().hand_ = caches_.front().tree_.begin();
    } else if (std::exchange(cache.hand_->used, false) && ++spared <= kSparedEntriesMax) {
      ++cache.hand_;
    } else {
      cache.Evict(cache.hand_);
      return;
    }
  }
}

}  // namespace txn
