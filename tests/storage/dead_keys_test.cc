// TX-DEAD-KEYS: reads skip dead keys, and return the same rows as if they did not. The cost of a
// read is the number of keys that LevelDB compares for it.
#include <gtest/gtest.h>
#include <leveldb/write_batch.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/random.h"
#include "storage/store/guards/key_order.h"
#include "storage/store/scans/dead_stretches.h"
#include "storage/store/stored_key.h"
#include "tests/storage/row_model.h"
#include "tests/storage/store_rig.h"
#include "tests/walk_seeds.h"

namespace storage {
namespace {

using runtime::Timestamp;

Key NumberedKey(absl::string_view table, int64_t number) {
  return absl::StrFormat("%s/%06d", table, number);
}

KeyRange KeysOfTable(absl::string_view table) {
  return {absl::StrCat(table, "/"), absl::StrCat(table, "0")};
}

// --- The cost of reads ---

// A few seeks. Walking over the dead keys of these tests takes many times as much.
constexpr uint64_t kFewComparisons = 1000;
constexpr int kFinishedJobs = 4000;

class DeadKeysTest : public testing::TestWithParam<ScanOrder> {
 protected:
  DeadKeysTest() {
    rig_.options().write_buffer_bytes = 256 << 10;
    CHECK(rig_.Open().ok());
  }

  // Writes or deletes the keys at a new timestamp.
  void Change(const std::vector<Key>& keys, bool live) {
    now_ = now_ + runtime::Duration(1);
    ApplyBatch batch = rig_.NewBatch();
    for (const Key& key : keys) live ? batch.Put(key, now_, "row") : batch.Delete(key, now_);
    ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  }
  // LevelDB steps backwards through a memtable by searching, which takes more comparisons.
  static uint64_t SomeSteps() {
    return (GetParam() == ScanOrder::kForward ? 3 : 15) * kFewComparisons;
  }
  // The key of a queue's job. Later jobs come later in the order of the scan.
  static Key Job(absl::string_view table, int number) {
    return NumberedKey(table, GetParam() == ScanOrder::kForward ? number : 999'999 - number);
  }
  static std::vector<Key> Jobs(absl::string_view table, int first, int count) {
    std::vector<Key> keys;
    for (int i = first; i < first + count; ++i) keys.push_back(Job(table, i));
    return keys;
  }
  void FinishJobs(absl::string_view table) {
    Change(Jobs(table, 0, kFinishedJobs), true);
    Change(Jobs(table, 0, kFinishedJobs), false);
  }
  void Collect() {
    ASSERT_TRUE(rig_.RunSteps([&](std::string resume) {
                      return rig_.store().CollectGarbage(StoreRig::kGroup, {}, now_,
                                                         std::move(resume));
                    })
                    .ok());
  }
  // Leaves only tombstones, which the store does not know of, as after a restart.
  void EraseJobs(absl::string_view table) {
    const std::vector<Key> jobs = Jobs(table, 0, 2 * kFinishedJobs);
    Change(jobs, true);
    ApplyBatch batch = rig_.NewBatch();
    for (const Key& job : jobs) batch.changes().Delete(DataKey(job, now_));
    ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  }

  // Returns the first key of the range, or "", and sets `cost_`.
  Key First(View view, KeyRange range, Timestamp at = Timestamp::Max()) {
    const uint64_t before = KeyComparisons();
    ScanResult page{.rows = {}, .rest = std::move(range)};
    while (page.rows.empty() && page.rest) {
      page = view.Scan({.range = *page.rest, .at = at, .order = GetParam(), .rows_max = 1}).value();
    }
    cost_ = KeyComparisons() - before;
    return page.rows.empty() ? "" : page.rows[0].key;
  }
  Key First(KeyRange range) { return First(rig_.NewView(), std::move(range)); }

  // Adds a job, takes it, and finds the queue empty, a hundred times. Returns the highest cost.
  uint64_t RunJobs(const KeyRange& queue, const std::function<Key(int)>& job) {
    uint64_t highest = 0;
    for (int i = 0; i < 100; ++i) {
      const uint64_t before = KeyComparisons();
      EXPECT_EQ(rig_.NewView().Get(job(i), Timestamp::Max()).value(), std::nullopt);
      highest = std::max(highest, KeyComparisons() - before);
      Change({job(i)}, true);
      EXPECT_EQ(First(queue), job(i));
      highest = std::max(highest, cost_);
      Change({job(i)}, false);
      EXPECT_EQ(First(queue), "");
      highest = std::max(highest, cost_);
    }
    return highest;
  }
  uint64_t RunJobs(absl::string_view table) {
    return RunJobs(KeysOfTable(table), [&](int i) { return Job(table, kFinishedJobs + i); });
  }

  StoreRig rig_{1};
  Timestamp now_{0};
  uint64_t cost_ = 0;
};

TEST_P(DeadKeysTest, OnlyTheFirstScanPaysForFinishedJobs) {
  FinishJobs("jobs");
  EXPECT_EQ(First(KeysOfTable("jobs")), "");
  EXPECT_GT(cost_, 4 * kFewComparisons);
  EXPECT_LT(RunJobs("jobs"), kFewComparisons);
}

TEST_P(DeadKeysTest, JobsMayHaveRandomKeys) {
  FinishJobs("jobs");
  First(KeysOfTable("jobs"));
  const auto job = [](int i) { return Job("jobs", i * 7919 % kFinishedJobs) + "x"; };
  EXPECT_LT(RunJobs(KeysOfTable("jobs"), job), kFewComparisons);
}

TEST_P(DeadKeysTest, OnlyTheFirstScanPaysForTombstonesInAndAroundItsRange) {
  for (const char* table : {"a", "jobs", "z"}) EraseJobs(table);
  EXPECT_EQ(First(KeysOfTable("jobs")), "");
  EXPECT_GT(cost_, 4 * kFewComparisons);
  EXPECT_LT(RunJobs("jobs"), kFewComparisons);
}

TEST_P(DeadKeysTest, NoScanPaysForTheTombstonesThatACollectionHasMadeOrPassed) {
  EraseJobs("jobs");
  Collect();
  EXPECT_EQ(First(KeysOfTable("jobs")), "");
  EXPECT_LT(cost_, kFewComparisons);
  FinishJobs("mail");
  Collect();
  EXPECT_EQ(First(KeysOfTable("mail")), "");
  EXPECT_LT(cost_, kFewComparisons);
}

TEST_P(DeadKeysTest, OnlyTheFirstLookupPaysForTheTombstonesBehindItsKey) {
  EraseJobs("jobs");
  for (int i = 0; i < 50; ++i) {
    const uint64_t before = KeyComparisons();
    EXPECT_EQ(rig_.NewView().Get(NumberedKey("a", i), now_).value(), std::nullopt);
    EXPECT_EQ(KeyComparisons() - before < kFewComparisons, i > 0) << i;
    Change({NumberedKey("a", i)}, true);
  }
}

// The index has the entries of finished jobs on both sides of each new one.
TEST_P(DeadKeysTest, ABurstOfJobsLeavesTheOtherPrioritiesSkipped) {
  for (const char* priority : {"index/1", "index/2", "index/3"}) FinishJobs(priority);
  First(KeysOfTable("index"));
  Change(Jobs("index/2", kFinishedJobs, 200), true);
  for (const Key& job : Jobs("index/2", kFinishedJobs, 200)) {
    ASSERT_EQ(First(KeysOfTable("index")), job);
    ASSERT_LT(cost_, kFewComparisons);
    Change({job}, false);
  }
  EXPECT_EQ(First(KeysOfTable("index")), "");
  EXPECT_LT(cost_, 2 * kFewComparisons);
}

TEST_P(DeadKeysTest, AnOlderReadWalksOnlyOverWhatHasDiedSince) {
  FinishJobs("jobs");
  First(KeysOfTable("jobs"));
  Change({Job("jobs", 5000)}, true);
  const Timestamp then = now_;
  View old_view = rig_.NewView();
  Change({Job("jobs", 5000)}, false);
  RunJobs("jobs");
  EXPECT_EQ(First(std::move(old_view), KeysOfTable("jobs")), Job("jobs", 5000));
  EXPECT_LT(cost_, SomeSteps());
  Change({Job("jobs", 0)}, true);
  EXPECT_EQ(First(rig_.NewView(), KeysOfTable("jobs"), then), Job("jobs", 5000));
  EXPECT_LT(cost_, SomeSteps());
  EXPECT_EQ(First({}), Job("jobs", 0));
}

TEST_P(DeadKeysTest, AHotRowCostsAFewSeeksBeforeAndAfterItsVersionsAreCollected) {
  for (int i = 0; i < kFinishedJobs; ++i) Change({"hot/1"}, true);
  const auto cost_of_reads = [&](Timestamp since) {
    View view = rig_.NewView();
    const uint64_t before = KeyComparisons();
    EXPECT_EQ(ScanAll(&view, {.range = {}, .at = since, .order = GetParam()})->size(), 1);
    size_t steps = 10;
    EXPECT_EQ(view.FindChange({}, now_, false, &steps)->changed, std::nullopt);
    return KeyComparisons() - before;
  };
  EXPECT_LT(cost_of_reads(Timestamp(kFinishedJobs / 2)), SomeSteps());
  Collect();
  cost_of_reads(now_);
  EXPECT_LT(cost_of_reads(now_), kFewComparisons);
}

TEST_P(DeadKeysTest, ASearchForChangesSkipsOnlyOlderDeletions) {
  FinishJobs("jobs");
  First(KeysOfTable("jobs"));
  size_t steps = 1;
  const ChangeSearch none = rig_.NewView().FindChange({}, now_, false, &steps).value();
  EXPECT_FALSE(none.changed || none.resume);
  const Timestamp before = now_ - runtime::Duration(1);
  EXPECT_TRUE(rig_.NewView().FindChange({}, before, true, &steps)->changed);
}

TEST_P(DeadKeysTest, ABriefScanGivesUpUntilTheDeadKeysAreKnown) {
  FinishJobs("jobs");
  const ScanRequest request{.range = {}, .at = now_, .order = GetParam(), .rows_max = 1};
  View view = rig_.NewView();
  view.set_brief(true);
  EXPECT_TRUE(absl::IsDeadlineExceeded(view.Scan(request).status()));
  First({});
  EXPECT_EQ(view.Scan(request).value().rest, std::nullopt);
}

INSTANTIATE_TEST_SUITE_P(Orders, DeadKeysTest,
                         testing::Values(ScanOrder::kForward, ScanOrder::kReverse));

// --- The bound on memory ---

void WriteThrough(DeadStretches* stretches, const Key& key) {
  leveldb::WriteBatch batch;
  batch.Put(DataKey(key, Timestamp(1)), "");
  stretches->BeginWrite(batch);
  stretches->EndWrite();
}

TEST(DeadStretchesTest, ABulkLoadStaysWithinTheMemoryAndDisplacesNoHeavyStretch) {
  constexpr size_t kBytes = 8 << 10;
  DeadStretches stretches(DeadStretches::kHeavy, kBytes);
  stretches.Add({{StoredData(KeysOfTable("jobs")), 1000}, {StoredData(KeysOfTable("load")), 1000}},
                0);
  for (int i = 0; i < 2000; ++i) {
    WriteThrough(&stretches, NumberedKey("load", i));
    ASSERT_LE(stretches.bytes(), 3 * kBytes);
    ASSERT_FALSE(stretches.Covers(DataPrefix(NumberedKey("load", i)), {Timestamp::Max(), 5000}));
  }
  EXPECT_TRUE(stretches.Covers(DataPrefix("jobs/1"), {}));
  // The list of recent writes does not reach back to this read, so its stretch must be ignored.
  stretches.Add({{StoredData({NumberedKey("load", 0), NumberedKey("load", 1)}), 1000}}, 0);
  EXPECT_FALSE(stretches.Covers(DataPrefix(NumberedKey("load", 0)), {Timestamp::Max(), 5000}));
}

TEST(DeadStretchesTest, AReadOlderThanTheListedPartsSkipsNothing) {
  DeadStretches stretches(DeadStretches::kHeavy, 8 << 10);
  for (int i = 0; i < 1000; ++i) {
    const KeyRange job{NumberedKey("jobs", i), NumberedKey("jobs", i + 1)};
    stretches.Add({{StoredData(job), 1, {Timestamp(i), 0}}}, 0);
  }
  const auto find = [&](int at) {
    KeyRange all = StoredData({});
    return stretches.Find(&all, ScanOrder::kForward, 1, {Timestamp(at), 0});
  };
  ASSERT_EQ(find(990).size(), 1);
  EXPECT_EQ(find(990)[0].stored, StoredData({NumberedKey("jobs", 0), NumberedKey("jobs", 991)}));
  EXPECT_TRUE(find(500).empty());
}

// --- Against a model ---

// Writes and deletes runs of keys, also below the newest timestamp, collects garbage, and reads
// through new and old views.
class DeadKeysWalk {
 public:
  explicit DeadKeysWalk(uint64_t seed) : rig_(seed), random_(seed) {}

  std::string Run() {
    if (const absl::Status opened = rig_.Open(); !opened.ok()) return opened.ToString();
    for (int step = 0; step < 60; ++step) {
      Write();
      if (random_.Chance(0.05)) Collect();
      views_.emplace_back(rig_.NewView(), versions_);
      if (views_.size() > 4) views_.pop_front();
      for (int i = 0; i < 6; ++i) {
        auto& [view, versions] = views_[static_cast<size_t>(
            random_.Uniform(0, static_cast<int64_t>(views_.size()) - 1))];
        if (const std::string wrong = Check(&view, versions); !wrong.empty()) {
          return absl::StrCat("TX-DEAD-KEYS: in step ", step, ", ", wrong);
        }
      }
    }
    return "";
  }

 private:
  static constexpr int64_t kKeys = 240;
  // Whether each version of each key is a row.
  using Versions = std::map<Key, std::map<Timestamp, bool>>;

  // Every other key directly follows the one before.
  static Key KeyAt(int64_t index) {
    const Key key = NumberedKey("", index / 2);
    return index % 2 == 0 ? key : KeyAfter(key);
  }
  Key AnyKey() { return KeyAt(random_.Uniform(0, kKeys)); }

  void Write() {
    now_ += 10;
    const bool live = random_.Chance(0.4);
    const int64_t first = random_.Uniform(0, kKeys);
    const int64_t count = random_.Uniform(1, live && random_.Chance(0.7) ? 2 : 150);
    ApplyBatch batch = rig_.NewBatch();
    for (int64_t i = first; i < first + count; ++i) {
      const Key key = KeyAt(i % kKeys);
      const Timestamp at(std::max(horizon_ + 1, now_ - random_.Uniform(0, 14)));
      if (!versions_[key].emplace(at, live).second) continue;
      if (!live) {
        batch.Delete(key, at);
      } else if (random_.Chance(0.1)) {
        batch.PutPiece(key, at, 0, "row");
        batch.PutRowInPieces(key, at, 1);
      } else {
        batch.Put(key, at, "row");
      }
    }
    CHECK(rig_.Write(std::move(batch)).ok());
  }

  void Collect() {
    horizon_ = random_.Uniform(horizon_, now_);
    CHECK(rig_.RunSteps([&](std::string resume) {
                return rig_.store().CollectGarbage(StoreRig::kGroup, {}, Timestamp(horizon_),
                                                   std::move(resume));
              })
              .ok());
  }

  std::string Check(View* view, const Versions& versions) {
    ScanRequest request{.range = {}, .at = Timestamp::Max()};
    if (random_.Chance(0.6)) request.range = {AnyKey(), AnyKey()};
    if (random_.Chance(0.6)) {
      request.at = std::max(view->horizon(), Timestamp(now_ - random_.Uniform(0, 80)));
    }
    request.order = random_.Chance(0.5) ? ScanOrder::kForward : ScanOrder::kReverse;
    request.rows_max = static_cast<size_t>(random_.Uniform(1, 30));
    const bool only_deletions = random_.Chance(0.5);
    std::vector<Row> rows;
    std::optional<Key> changed;
    for (const auto& [key, history] : versions) {
      if (!request.range.Contains(key)) continue;
      const auto later = history.upper_bound(request.at);
      const bool live = later != history.begin() && std::prev(later)->second;
      if (live) rows.push_back({key, std::prev(later)->first, "row"});
      if (random_.Chance(0.05) && view->Get(key, request.at)->has_value() != live) {
        return "a lookup differs";
      }
      const auto counts = [&](const auto& version) { return !only_deletions || !version.second; };
      if (!changed && std::any_of(later, history.end(), counts)) changed = key;
    }
    if (request.order == ScanOrder::kReverse) std::ranges::reverse(rows);
    if (ScanAll(view, request).value() != rows) return "a scan differs";
    ChangeSearch search{.changed = {}, .resume = request.range.start};
    while (search.resume) {
      size_t steps = 40;
      const KeyRange rest{*search.resume, request.range.end};
      search = view->FindChange(rest, request.at, only_deletions, &steps).value();
    }
    return search.changed == changed ? "" : "a search for changes differs";
  }

  StoreRig rig_;
  runtime::Random random_;
  Versions versions_;
  std::deque<std::pair<View, Versions>> views_;
  int64_t now_ = 100;
  int64_t horizon_ = 0;
};

TEST(DeadKeysWalkTest, ReadsMatchAPlainModel) {
  tests::WalkSeeds(6, [](uint64_t seed) { return DeadKeysWalk(seed).Run(); });
}

}  // namespace
}  // namespace storage
