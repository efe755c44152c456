// Tests the store's life cycle: full and failing disks, damage and wiping, and reopening while in
// use.
#include "storage/store/store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "storage/store/database.h"
#include "storage/store/upkeep/range_survey.h"
#include "tests/storage/row_model.h"
#include "tests/storage/store_rig.h"
#include "tests/trials.h"

namespace storage {
namespace {

using runtime::Timestamp;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using namespace std::chrono_literals;

constexpr GroupId kGroup = StoreRig::kGroup;

ApplyBatch Applying(StoreRig* rig, int number, size_t row_bytes = 10) {
  ApplyBatch batch = rig->NewBatch();
  batch.Put(absl::StrCat("row", number), Timestamp(number), std::string(row_bytes, 'v'));
  batch.SetApplied(kGroup, absl::StrCat(number));
  return batch;
}

std::string Applied(StoreRig* rig) { return rig->NewView().Applied()->value_or("none"); }

bool AwaitState(StoreRig* rig, StoreState state) {
  return rig->universe().RunUntil([&] { return rig->store().state() == state; }, 60s);
}

TEST(StoreTest, ReadsBelowTheHorizonAreRefused) {
  StoreRig rig(1);
  ASSERT_TRUE(rig.Open().ok());
  ASSERT_TRUE(rig.Write(Applying(&rig, 10)).ok());
  ASSERT_TRUE(rig.Run(rig.store().CollectGarbage(kGroup, {}, Timestamp(8), "")).ok());
  View view = rig.NewView();
  const absl::Status refused = view.Get("row10", Timestamp(7)).status();
  EXPECT_TRUE(absl::IsOutOfRange(refused));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("a read at 7ns is below the horizon"));
  EXPECT_TRUE(absl::IsOutOfRange(view.Scan({.range = {}, .at = Timestamp(7)}).status()));
  EXPECT_TRUE(view.Get("row10", Timestamp(8)).ok());
  // Each group has its own horizon, and a horizon never decreases.
  EXPECT_TRUE(rig.NewView(GroupId(1)).Get("row10", Timestamp(7)).ok());
  ASSERT_TRUE(rig.Run(rig.store().CollectGarbage(kGroup, {}, Timestamp(3), "")).ok());
  EXPECT_EQ(rig.NewView().horizon(), Timestamp(8));
}

runtime::Task<void> Note(runtime::Task<absl::Status> write, std::string name,
                         std::vector<std::string>* ended) {
  EXPECT_TRUE((co_await std::move(write)).ok());
  ended->push_back(std::move(name));
}

TEST(StoreTest, ABigBatchWaitsUntilThereIsRoomForItAndForOthers) {
  StoreRig rig(3);
  ASSERT_TRUE(rig.Open().ok());
  const size_t buffer = rig.options().write_buffer_bytes;
  const std::shared_ptr<Database> database = *rig.store().database();
  int rows = 0;
  // Fill the memtable directly, so that LevelDB has no chance to flush it between writes.
  while (database->HasRoomFor(buffer)) {
    ApplyBatch batch = Applying(&rig, ++rows, 1000);
    ASSERT_TRUE(database->Write(&batch.changes()).ok());
  }
  EXPECT_TRUE(database->HasRoomFor(buffer / 2));
  std::vector<std::string> ended;
  rig.Spawn(Note(
      rig.store().WriteBigAs(Applying(&rig, rows + 1, buffer / 2), Store::Durability::kWritten),
      "big", &ended));
  rig.Spawn(Note(rig.store().Write(Applying(&rig, rows + 2)), "small", &ended));
  rig.RunFor(100ms);
  EXPECT_THAT(ended, ElementsAre("small", "big"));
}

// A deleted key has more versions than one step examines. Its tombstone must be collected last.
TEST(StoreTest, ADeletionIsCollectedOnlyWithAllThatItHides) {
  StoreRig rig(2);
  ASSERT_TRUE(rig.Open().ok());
  constexpr int kVersions = 10'000;
  for (int i = 1; i <= kVersions;) {
    ApplyBatch batch = rig.NewBatch();
    for (int end = i + 500; i < end; ++i) batch.Put("k", Timestamp(i), "v");
    ASSERT_TRUE(rig.Write(std::move(batch)).ok());
  }
  ApplyBatch batch = rig.NewBatch();
  batch.Delete("k", Timestamp(kVersions + 1));
  batch.Put("l", Timestamp(kVersions + 1), "kept");
  ASSERT_TRUE(rig.Write(std::move(batch)).ok());
  std::optional<std::string> resume = "";
  int steps = 0;
  for (; resume.has_value(); ++steps) {
    auto step = rig.Run(rig.store().CollectGarbage(kGroup, {}, Timestamp(kVersions + 5), *resume));
    ASSERT_TRUE(step.ok()) << step.status();
    resume = step->resume;
    EXPECT_FALSE(rig.NewView().Get("k", Timestamp(kVersions + 5))->has_value()) << steps;
  }
  EXPECT_GT(steps, 2);
  EXPECT_TRUE(rig.NewView().Versions("k", Timestamp::Max(), 10)->empty());
  EXPECT_EQ(rig.NewView().Newest("l")->value().value, "kept");
}

TEST(StoreTest, AFullDiskRefusesWritesUntilThereIsRoom) {
  StoreRig rig(3);
  std::vector<std::string> states;
  rig.options().state_changed = [&] { states.emplace_back(StoreStateName(rig.store().state())); };
  ASSERT_TRUE(rig.Open().ok());
  const StoreEpoch epoch = rig.store().epoch();
  rig.disk().SetCapacity(rig.disk().used_bytes() + 500'000);
  int acknowledged = 0;
  absl::Status written;
  while (written.ok()) {
    written = rig.Write(Applying(&rig, acknowledged + 1, 5000));
    if (written.ok()) ++acknowledged;
  }
  EXPECT_TRUE(absl::IsResourceExhausted(written)) << written;
  EXPECT_GT(acknowledged, 20);
  EXPECT_EQ(rig.store().state(), StoreState::kFull);
  EXPECT_TRUE(absl::IsResourceExhausted(rig.Write(rig.NewBatch())));
  EXPECT_TRUE(absl::IsResourceExhausted(rig.store().NewView(kGroup).status()));
  rig.disk().SetCapacity(1 << 30);
  ASSERT_TRUE(AwaitState(&rig, StoreState::kOpen));
  // Acknowledged writes survive the reopening, and batches of the old epoch are refused.
  EXPECT_GT(rig.store().epoch(), epoch);
  EXPECT_EQ(Applied(&rig), absl::StrCat(acknowledged));
  EXPECT_TRUE(absl::IsAborted(rig.Write(ApplyBatch(epoch))));
  EXPECT_TRUE(rig.Write(Applying(&rig, acknowledged + 1)).ok());
  EXPECT_EQ(states.front(), "full");
  EXPECT_EQ(states.back(), "open");
}

TEST(StoreTest, AfterAnErrorItIsOpenedAgainWithAPrefix) {
  runtime::Random random(4);
  for (uint64_t seed = 0; seed < tests::Trials(100); ++seed) {
    SCOPED_TRACE(seed);
    StoreRig rig(seed);
    ASSERT_TRUE(rig.Open().ok());
    rig.disk().faults().fail_at = static_cast<uint64_t>(random.Uniform(1, 60));
    int acknowledged = 0;
    absl::Status written;
    for (int i = 1; written.ok() && i < 100; ++i) {
      written = rig.Write(Applying(&rig, i, 3000));
      if (written.ok()) acknowledged = i;
    }
    if (written.ok()) continue;
    ASSERT_TRUE(absl::IsUnavailable(written)) << written;
    ASSERT_TRUE(
        rig.universe().RunUntil([&] { return rig.store().state() == StoreState::kOpen; }, 60s));
    View view = rig.NewView();
    int applied = 0;
    ASSERT_TRUE(absl::SimpleAtoi(view.Applied()->value_or("0"), &applied));
    EXPECT_LE(applied, acknowledged + 1);
    const auto rows = ScanAll(&view, {.range = {}, .at = Timestamp::Max()});
    EXPECT_EQ(rows->size(), static_cast<size_t>(applied));
  }
}

TEST(StoreTest, AnOldViewFailsAndDelaysReopening) {
  StoreRig rig(5);
  ASSERT_TRUE(rig.Open().ok());
  ASSERT_TRUE(rig.Write(Applying(&rig, 1)).ok() && rig.Run(rig.store().SyncApplied()).ok());
  {
    View view = rig.NewView();
    ASSERT_TRUE(rig.Write(Applying(&rig, 2)).ok());
    rig.disk().faults().fail_at = 1;
    EXPECT_FALSE(rig.Run(rig.store().SyncApplied()).ok());
    EXPECT_TRUE(absl::IsUnavailable(view.Newest("row1").status()));
    rig.RunFor(20s);
    EXPECT_EQ(rig.store().state(), StoreState::kFailing);
  }
  EXPECT_TRUE(AwaitState(&rig, StoreState::kOpen));
  EXPECT_EQ(Applied(&rig), "1");
}

// A read detects and reports damage in an open store. After a wipe the store is empty and usable.
TEST(StoreTest, ADamagedStoreIsWipedAndFilledAgain) {
  StoreRig rig(6);
  std::vector<std::string> states;
  rig.options().state_changed = [&] { states.emplace_back(StoreStateName(rig.store().state())); };
  ASSERT_TRUE(rig.Open().ok());
  for (int i = 1; i < 40; ++i) ASSERT_TRUE(rig.Write(Applying(&rig, i, 4000)).ok());
  for (const std::string& path : rig.disk().Paths()) {
    if (!absl::EndsWith(path, ".ldb")) continue;
    for (uint64_t byte = 0; byte < 60'000; byte += 500) rig.disk().FlipBit(path, byte * 8);
  }
  // Even NewView() may hit a corrupt block, when it reads the group's record.
  absl::StatusOr<View> view = rig.store().NewView(kGroup);
  EXPECT_TRUE(absl::IsDataLoss(
      view.ok() ? view->Scan({.range = {}, .at = Timestamp::Max()}).status() : view.status()));
  view = absl::CancelledError();
  EXPECT_TRUE(AwaitState(&rig, StoreState::kDamaged));
  EXPECT_TRUE(absl::IsDataLoss(rig.Write(Applying(&rig, 50))));
  EXPECT_TRUE(absl::IsDataLoss(rig.store().NewView(kGroup).status()));
  EXPECT_THAT(states, ElementsAre("damaged"));
  rig.Close();
  EXPECT_TRUE(absl::IsDataLoss(rig.Open())) << "damage does not heal by itself";
  ASSERT_TRUE(rig.Wipe().ok());
  rig.Crash();  // The wiped data must not reappear.
  ASSERT_TRUE(rig.Open().ok());
  EXPECT_TRUE(rig.Run(rig.store().Groups())->empty());
  EXPECT_TRUE(rig.Write(Applying(&rig, 1)).ok());
  EXPECT_EQ(Applied(&rig), "1");
}

TEST(StoreTest, AWipeThatIsCutOffByACrashHasWipedAllOrNothing) {
  runtime::Random random(7);
  int wiped = 0;
  constexpr int kTrials = 60;
  for (uint64_t seed = 0; seed < kTrials; ++seed) {
    StoreRig rig(seed);
    ASSERT_TRUE(rig.Open().ok());
    for (int i = 1; i < 30; ++i) ASSERT_TRUE(rig.Write(Applying(&rig, i, 4000)).ok());
    ASSERT_TRUE(rig.Run(rig.store().SyncApplied()).ok());
    rig.Close();
    rig.Begin(Store::Wipe(&rig.world(), rig.options().directory));
    rig.RunFor(random.Uniform(0ns, 400us));
    rig.Crash();
    ASSERT_TRUE(rig.Open().ok()) << seed;
    const std::string applied = Applied(&rig);
    if (applied == "none") ++wiped;
    if (applied != "none") {
      View view = rig.NewView();
      EXPECT_EQ(applied, "29") << seed;
      EXPECT_EQ(ScanAll(&view, {.range = {}, .at = Timestamp::Max()})->size(), 29u) << seed;
    }
  }
  EXPECT_GT(wiped, 0);
  EXPECT_LT(wiped, kTrials);
}

TEST(StoreTest, AGroupThatIsRemovedIsGoneAndCountsAsNotInstalledMeanwhile) {
  StoreRig rig(8);
  ASSERT_TRUE(rig.Open().ok());
  for (int i = 0; i < 20; ++i) {
    ApplyBatch batch = rig.NewBatch();
    for (int k = 0; k < 500; ++k) batch.Put(absl::StrCat("m", i * 500 + k), Timestamp(1), "v");
    batch.Put("other", Timestamp(1), "v");
    batch.PutState(kGroup, absl::StrCat("lock", i), "held");
    batch.PutState(GroupId(8), "lock", "held");
    batch.SetApplied(kGroup, "1");
    batch.SetApplied(GroupId(8), "1");
    ASSERT_TRUE(rig.Write(std::move(batch)).ok());
  }
  auto step = rig.Run(rig.store().RemoveGroup(kGroup, {"m", "n"}, ""));
  ASSERT_TRUE(step.ok() && step->resume.has_value());
  rig.Crash();
  ASSERT_TRUE(rig.Open().ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(rig.store().NewView(kGroup).status()));
  EXPECT_EQ(rig.Run(rig.store().Groups())->front().install->keys, (KeyRange{"m", "n"}));
  ASSERT_TRUE(rig.RunSteps([&](std::string resume) {
                   return rig.store().RemoveGroup(kGroup, {"m", "n"}, std::move(resume));
                 })
                  .ok());
  const auto groups = rig.Run(rig.store().Groups());
  ASSERT_EQ(groups->size(), 1u);
  EXPECT_EQ(groups->front().group, GroupId(8));
  View view = rig.NewView(GroupId(8));
  EXPECT_EQ(ScanAll(&view, {.range = {}, .at = Timestamp(1)})->size(), 1u);
  EXPECT_EQ(*view.State("lock"), "held");
  EXPECT_TRUE(rig.NewView().ScanState({}, 10)->empty());
}

TEST(StoreTest, TheMiddleOfARangeHalvesItsBytes) {
  StoreRig rig(9);
  ASSERT_TRUE(rig.Open().ok());
  runtime::Random random(9);
  uint64_t live = 0;
  for (int i = 0; i < 60; ++i) {
    ApplyBatch batch = rig.NewBatch();
    for (int k = 0; k < 200; ++k) {
      const std::string key = std::to_string(1'000'000 + i * 200 + k);
      // The first tenth of the rows are much bigger.
      const std::string value(static_cast<size_t>(i < 6 ? 900 : 20), 'v');
      batch.Put(key, Timestamp(1), "old");
      batch.Put(key, Timestamp(2), value);
      live += key.size() + value.size();
    }
    batch.Delete("0", Timestamp(1));
    ASSERT_TRUE(rig.Write(std::move(batch)).ok());
  }
  RangeSurvey survey(rig.NewView(), {});
  int steps = 0;
  for (; !survey.done(); ++steps) ASSERT_TRUE(survey.Step().ok());
  EXPECT_GT(steps, 3);
  const RangeStatistics statistics = survey.Result();
  EXPECT_EQ(statistics.rows, 12'000u);
  EXPECT_EQ(statistics.live_bytes, live);
  EXPECT_EQ(statistics.versions, 24'001u);
  EXPECT_EQ(statistics.total_bytes, live + 12'000 * 10 + 1);
  ASSERT_TRUE(statistics.middle.has_value());
  RangeSurvey lower(rig.NewView(), {"", *statistics.middle});
  while (!lower.done()) ASSERT_TRUE(lower.Step().ok());
  const double share =
      static_cast<double>(lower.Result().total_bytes) / static_cast<double>(statistics.total_bytes);
  EXPECT_NEAR(share, 0.5, 1.0 / 256);
}

TEST(StoreTest, RowsAreEstimatedWithoutReadingThemAll) {
  StoreRig rig(13);
  ASSERT_TRUE(rig.Open().ok());
  runtime::Random random(13);
  constexpr int kManyRows = 200'000;
  for (int first = 0; first < kManyRows; first += 1000) {
    ApplyBatch batch = rig.NewBatch();
    for (int k = first; k < first + 1000; ++k) {
      std::string value(100, ' ');
      for (char& letter : value) letter = static_cast<char>(random.Next());
      batch.Put(std::to_string(1'000'000 + k), Timestamp(1), value);
    }
    ASSERT_TRUE(rig.Write(std::move(batch)).ok());
  }
  EXPECT_EQ(*EstimateRows(rig.NewView(), {"1000000", "1001000"}), 1000u);
  EXPECT_EQ(*EstimateRows(rig.NewView(), {"2", "3"}), 0u);
  const double estimate = static_cast<double>(*EstimateRows(rig.NewView(), {}));
  EXPECT_GT(estimate, kManyRows / 2);
  EXPECT_LT(estimate, kManyRows * 2);
}

TEST(StoreTest, TheQueueIsBounded) {
  StoreRig rig(10);
  rig.options().queue_bytes_max = 10'000;
  ASSERT_TRUE(rig.Open().ok());
  rig.Begin(rig.store().Write(Applying(&rig, 1, 8000)));
  rig.Begin(rig.store().Write(Applying(&rig, 2, 8000)));
  EXPECT_TRUE(absl::IsResourceExhausted(rig.Write(Applying(&rig, 3, 8000))));
  EXPECT_TRUE(rig.Write(Applying(&rig, 3, 10)).ok());
  EXPECT_FALSE(rig.NewView().Newest("row2")->has_value());
}

TEST(StoreTest, QueuedWritesKeepTheirCallOrder) {
  StoreRig rig(11);
  ASSERT_TRUE(rig.Open().ok());
  for (int i = 1; i <= 50; ++i) rig.Begin(rig.store().Write(Applying(&rig, i)));
  ASSERT_TRUE(rig.Run(rig.store().SyncApplied()).ok());
  EXPECT_EQ(Applied(&rig), "50");
  rig.Crash();
  ASSERT_TRUE(rig.Open().ok());
  EXPECT_EQ(Applied(&rig), "50");
}

}  // namespace
}  // namespace storage
