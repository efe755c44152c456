// The row cache: what it knows, what it forgets, and random walks against a store of all versions.
#include "txn/kernel/row_cache.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <map>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

using storage::Cell;
using storage::ScanOrder;
using storage::ScanRequest;
using storage::ScanResult;

class RowCacheTest : public testing::Test {
 protected:
  // Returns the key's value, "-" if it has no row, and "?" on a miss.
  std::string Known(const Key& key, Timestamp at = Timestamp::Max()) {
    std::optional<Cell> row;
    if (!cache_.Get(key, at, &row)) return "?";
    return row ? row->value : "-";
  }
  // Caches the keys from "b" to before "f", which have had one row since time 10.
  void FillRange() {
    RowCache::Fill(&cache_, Timestamp(10)).AddRange({"b", "f"}, {{"c", Timestamp(5), "old"}});
  }

  const std::shared_ptr<RowCachePool> pool_ = std::make_shared<RowCachePool>(64 << 10);
  RowCache cache_{pool_};
};

TEST_F(RowCacheTest, KnowsTheGapsOfARangeFromTheTimeOfItsFill) {
  FillRange();
  EXPECT_EQ(Known("a") + Known("b") + Known("c") + Known("e") + Known("f"), "?-old-?");
  EXPECT_EQ(Known("c", Timestamp(4)) + Known("c", Timestamp(5)), "?old");
  EXPECT_EQ(Known("e", Timestamp(9)) + Known("e", Timestamp(10)), "?-");
}

TEST_F(RowCacheTest, FindsTheNextKnownGapBeyondSingleRows) {
  FillRange();
  RowCache::Fill(&cache_, Timestamp(10)).AddKey("a1", Cell{Timestamp(5), "alone"});
  EXPECT_EQ(cache_.NextKnownGap("a"), "b");
  EXPECT_EQ(cache_.NextKnownGap("b"), "c");
  EXPECT_EQ(cache_.NextKnownGap("c"), std::nullopt);
}

TEST_F(RowCacheTest, AWriteChangesOnlyWhatIsKnown) {
  cache_.Write("c", Timestamp(5), "old", RowCache::Writes::kFew);
  EXPECT_EQ(pool_->bytes(), 0u);
  FillRange();
  for (const char* key : {"a", "d"})
    cache_.Write(key, Timestamp(20), "new", RowCache::Writes::kFew);
  EXPECT_EQ(Known("a") + Known("d") + Known("d", Timestamp(19)) + Known("e"), "?new?-");
}

TEST_F(RowCacheTest, AQueueLeavesNoDeletedRowsBehind) {
  FillRange();
  const size_t before = pool_->bytes();
  for (int i = 0; i < 100; ++i) {
    const Key key = absl::StrCat("d", i);
    cache_.Write(key, Timestamp(20 + 2 * i), "job", RowCache::Writes::kFew);
    cache_.Write(key, Timestamp(21 + 2 * i), std::nullopt, RowCache::Writes::kFew);
  }
  EXPECT_EQ(pool_->bytes(), before);
  EXPECT_EQ(Known("d99") + Known("d99", Timestamp(218)), "-?");
}

TEST_F(RowCacheTest, ALoadAddsNoRows) {
  FillRange();
  const size_t before = pool_->bytes();
  for (const char* key : {"c", "d"})
    cache_.Write(key, Timestamp(20), "new", RowCache::Writes::kBulk);
  EXPECT_EQ(Known("c") + Known("d"), "new?");
  EXPECT_EQ(pool_->bytes(), before);
}

TEST_F(RowCacheTest, AFillDropsOnlyTheKeysThatWereWrittenMeanwhile) {
  RowCache::Fill fill(&cache_, Timestamp(10));
  cache_.Write("a", Timestamp(20), "new", RowCache::Writes::kFew);
  for (const char* key : {"a", "b"}) fill.AddKey(key, Cell{Timestamp(5), "old"});
  EXPECT_EQ(Known("a") + Known("b"), "?old");
}

TEST_F(RowCacheTest, RowsThatAreReadOutlastManyThatAreNot) {
  RowCache other(pool_);
  RowCache::Fill(&cache_, Timestamp(10)).AddKey("hot", Cell{Timestamp(5), "row"});
  for (int i = 0; i < 5000; ++i) {
    RowCache::Fill(i % 2 == 0 ? &cache_ : &other, Timestamp(10))
        .AddKey(absl::StrCat(i * 7919 % 5000), Cell{Timestamp(5), std::string(100, 'v')});
    ASSERT_EQ(Known("hot"), "row");
    ASSERT_LE(pool_->bytes(), 64u << 10);
  }
  EXPECT_GT(pool_->bytes(), 63u << 10);
}

TEST_F(RowCacheTest, AClearedEntryCountsUntilItIsFreed) {
  RowCache::Fill(&cache_, Timestamp(10)).AddKey("key", Cell{Timestamp(5), std::string(100, 'v')});
  cache_.Clear();
  EXPECT_EQ(Known("key"), "?");
  EXPECT_EQ(pool_->bytes(), 160u);  // A header of 32 bytes, and the allocator's next size.
  pool_->FreeCleared(1);
  EXPECT_EQ(pool_->bytes(), 0u);
}

TEST(RowCacheForget, ManyEntriesAreLeftToThePool) {
  constexpr size_t kMany = RowCache::kForgottenEntriesMax;
  const auto pool = std::make_shared<RowCachePool>(64 << 20);
  RowCache cache(pool);
  for (size_t i = 0; i < 4 * kMany; ++i) {
    RowCache::Fill(&cache, Timestamp(10)).AddKey(absl::StrCat(i % 4, "/", i), Cell{});
  }
  cache.Forget({{"0", "1"}});
  EXPECT_FALSE(cache.Peek("0/0"));
  EXPECT_TRUE(cache.Peek("1/1"));
  const size_t before = pool->bytes();
  cache.Forget({{"1", "2"}, {"2", "4"}});
  EXPECT_TRUE(cache.idle());
  EXPECT_GT(pool->bytes(), before / 2);
  pool->FreeCleared(2 * kMany);
  EXPECT_EQ(pool->bytes(), 0u);
}

// Writes, reads and slow fills in a random order. Every hit must equal the versions.
class CacheWalk {
 public:
  explicit CacheWalk(uint64_t seed) : random_(seed) {}

  // Returns false if a hit was wrong.
  bool Step() {
    const double what = random_.Fraction();
    if (what < 0.2) Write();
    if (what >= 0.2 && what < 0.4) BeginFill();
    if (what >= 0.4 && what < 0.6 && !fills_.empty()) EndFill();
    if (what >= 0.6 && what < 0.61) ChangeBehindIt();
    return pool_->bytes() <= bytes_max_ && CheckKey() && CheckScan();
  }
  int hits() const { return hits_; }

 private:
  struct SlowFill {
    std::unique_ptr<RowCache::Fill> fill;
    KeyRange range;
    std::vector<storage::Row> rows;
  };

  Key SomeKey() {
    const Key key(random_.Chance(0.95) ? 1 : 0, static_cast<char>(random_.Uniform('a', 'l')));
    return random_.Chance(0.2) ? storage::KeyAfter(key) : key;
  }
  KeyRange SomeRange() {
    KeyRange range{SomeKey(), SomeKey()};
    if (range.empty() && random_.Chance(0.9)) std::swap(range.start, range.end);
    return range;
  }
  ScanOrder SomeOrder() { return random_.Chance(0.5) ? ScanOrder::kForward : ScanOrder::kReverse; }
  Timestamp SomeTime() {
    return random_.Chance(0.5) ? Timestamp::Max() : Timestamp(now_ - random_.Uniform(0, 20));
  }

  ScanResult Stored(const ScanRequest& request) const {
    ScanResult result;
    for (const auto& [key, versions] : versions_) {
      const auto after = versions.upper_bound(request.at);
      if (!request.range.Contains(key) || after == versions.begin()) continue;
      const auto& [timestamp, value] = *std::prev(after);
      if (value) result.rows.push_back({key, timestamp, *value});
    }
    if (request.order == ScanOrder::kReverse) std::ranges::reverse(result.rows);
    if (result.rows.size() < request.rows_max) return result;
    result.rows.resize(request.rows_max);
    result.rest = RestAfter(request, result.rows.back().key);
    return result;
  }

  void Write() {
    const Key key = SomeKey();
    std::optional<std::string>& value = versions_[key][Timestamp(++now_)];
    const int64_t size =
        random_.Chance(0.02) ? int64_t{RowCache::kRowBytesMax} + 1 : random_.Uniform(0, 40);
    if (random_.Chance(0.6)) value = std::string(size, static_cast<char>(now_));
    cache_.Write(key, Timestamp(now_), value,
                 random_.Chance(0.9) ? RowCache::Writes::kFew : RowCache::Writes::kBulk);
  }

  // As the parts of a large transaction, or a snapshot, do.
  void ChangeBehindIt() {
    const KeyRange range = SomeRange();
    const Key key = SomeKey();
    if (range.Contains(key)) versions_[key][Timestamp(++now_)] = "staged";
    if (random_.Chance(0.2)) return cache_.Clear();
    cache_.Forget({range});
  }

  void BeginFill() {
    const ScanRequest request{.range = random_.Chance(0.4) ? PointRange(SomeKey()) : SomeRange(),
                              .at = Timestamp::Max(),
                              .order = SomeOrder(),
                              .rows_max = static_cast<size_t>(random_.Uniform(1, 8))};
    ScanResult result = Stored(request);
    fills_.push_back({nullptr, ScannedPart(request, result.rest), std::move(result.rows)});
    fills_.back().fill = std::make_unique<RowCache::Fill>(&cache_, Timestamp(now_));
  }

  void EndFill() {
    const auto slow = random_.Chance(0.8) ? std::prev(fills_.end()) : fills_.begin();
    if (!IsPoint(slow->range)) {
      slow->fill->AddRange(slow->range, slow->rows);
    } else if (slow->rows.empty()) {
      slow->fill->AddKey(slow->range.start, std::nullopt);
    } else {
      slow->fill->AddKey(slow->range.start, Cell{slow->rows[0].timestamp, slow->rows[0].value});
    }
    fills_.erase(slow);
  }

  bool CheckKey() {
    const ScanRequest request{.range = PointRange(SomeKey()), .at = SomeTime()};
    std::optional<Cell> row;
    if (!cache_.Get(request.range.start, request.at, &row)) return true;
    ++hits_;
    std::vector<storage::Row> rows;
    if (row) rows.push_back({request.range.start, row->timestamp, row->value});
    return rows == Stored(request).rows;
  }

  bool CheckScan() {
    const ScanRequest request{SomeRange(), SomeTime(), SomeOrder(),
                              static_cast<size_t>(random_.Uniform(1, 8))};
    const std::optional<ScanResult> cached = cache_.Scan(request);
    if (!cached) return true;
    ++hits_;
    const ScanResult stored = Stored(request);
    return cached->rows == stored.rows && cached->rest == stored.rest;
  }

  runtime::Random random_;
  const size_t bytes_max_ = random_.Chance(0.5) ? 600 : 1 << 20;
  const std::shared_ptr<RowCachePool> pool_ = std::make_shared<RowCachePool>(bytes_max_);
  RowCache cache_{pool_};
  std::list<SlowFill> fills_;
  std::map<Key, std::map<Timestamp, std::optional<std::string>>> versions_;
  int64_t now_ = 0;
  int hits_ = 0;
};

TEST(RowCacheWalk, EveryHitEqualsTheStore) {
  tests::WalkSeeds(40, [](uint64_t seed) -> std::string {
    CacheWalk walk(seed);
    for (int step = 0; step < 500; ++step) {
      if (!walk.Step()) return absl::StrCat("TX-CACHE: the cache is wrong after step ", step);
    }
    return walk.hits() > 0 ? "" : "no read has hit the cache";
  });
}

}  // namespace
}  // namespace txn
