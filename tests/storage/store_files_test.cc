// Tests what row files cost and free: where rows lie after adoptions and folds, and when files go.
// store_model_test.cc checks that no read can tell.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <leveldb/iterator.h>

#include <string>
#include <utility>
#include <vector>

#include "storage/files/row_file_builder.h"
#include "storage/store/database.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/guards/key_order.h"
#include "storage/store/scans/range_scan.h"
#include "storage/store/snapshots/range_snapshot.h"
#include "storage/store/upkeep/range_survey.h"
#include "tests/storage/row_model.h"
#include "tests/storage/store_files_rig.h"

namespace storage {
namespace {

using runtime::Timestamp;
using namespace std::chrono_literals;

TEST_F(StoreFilesTest, TheFormatRisesWithTheFirstFile) {
  rig_.world().level().Set(runtime::Level::k2);
  Put(0, 1000, 5);
  EXPECT_EQ(CollectAndFold(10), 0u);
  EXPECT_EQ(Format()[0], 3);
  rig_.world().level().Set(runtime::Level::k3);
  EXPECT_EQ(CollectAndFold(10), 1000u);
  EXPECT_EQ(Format()[0], 4);
  rig_.Close();
  Open();
  EXPECT_EQ(Format()[0], 4);
}

TEST_F(StoreFilesTest, AReplayAdoptsNoSecondCopy) {
  ASSERT_TRUE(Adopt(0, 1000, 5).ok());
  ASSERT_TRUE(Adopt(0, 1000, 5).ok());
  EXPECT_EQ(FilesOnDisk(), 1);
  EXPECT_EQ(EntriesInLevelDb(), 2);
  EXPECT_EQ(Rows(), 1000u);
  EXPECT_EQ(Rows(Timestamp(4)), 0u);
}

TEST_F(StoreFilesTest, AFileBringsRowsIntoADeadStretch) {
  Put(0, 300, 5, "");
  View old = rig_.NewView();
  ASSERT_EQ(Rows(), 0u);
  ASSERT_TRUE(Adopt(100, 200, 6).ok());
  EXPECT_EQ(Rows(), 100u);
  // This scan finds the whole stretch dead again, through a view from before the adoption.
  EXPECT_TRUE(ScanAll(&old, {.range = {}, .at = kLater}).value().empty());
  EXPECT_EQ(Rows(), 100u);
}

TEST_F(StoreFilesTest, ABatchTellsTheRangesOfItsFiles) {
  ApplyBatch batch = rig_.NewBatch();
  ASSERT_TRUE(batch.AdoptFile(FileOf(3, 10), Timestamp(5)).ok());
  EXPECT_TRUE(absl::IsDataLoss(batch.AdoptFile("not a file", Timestamp(6))));
  batch.LeaveOutRows();
  ASSERT_TRUE(batch.AdoptFile(FileOf(20, 30), Timestamp(7)).ok());
  EXPECT_THAT(batch.adopted_ranges(), testing::ElementsAre(KeyRange{KeyOf(3), KeyAfter(KeyOf(9))}));
  EXPECT_EQ(batch.versions(), 7u);
  EXPECT_EQ(batch.newest(), Timestamp(5));
}

TEST_F(StoreFilesTest, TooManyOverlappingFilesBecomeVersionsAndAreJoinedLater) {
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(Adopt(i, 2000, 5 + i, 4).ok());
  EXPECT_EQ(FilesOnDisk(), 3);
  EXPECT_EQ(EntriesInLevelDb(), 506);
  EXPECT_EQ(CollectAndFold(1), 2000u);
  EXPECT_EQ(FilesOnDisk(), 1);
  EXPECT_EQ(Rows(), 2000u);
  EXPECT_EQ(Rows(Timestamp(6)), 1000u);
}

TEST_F(StoreFilesTest, AFullDiskRefusesTheFileAndKeepsNothingOfIt) {
  rig_.disk().SetCapacity(rig_.disk().used_bytes() + 100);
  EXPECT_TRUE(absl::IsResourceExhausted(Adopt(0, 1000, 5)));
  EXPECT_EQ(rig_.store().state(), StoreState::kFull);
  EXPECT_EQ(FilesOnDisk(), 0);
  rig_.store().SetMedium(Store::Medium::kMemory);
  rig_.RunFor(10s);
  ASSERT_TRUE(Adopt(0, 1000, 5).ok());
  EXPECT_EQ(EntriesInLevelDb(), 1000);
}

TEST_F(StoreFilesTest, ColdRowsAreFoldedOnceAndHotOnesNever) {
  Put(0, 10'000, 5);
  Put(0, 10'000, 500);
  EXPECT_EQ(CollectAndFold(1, Timestamp(550)), 0u);
  EXPECT_EQ(CollectAndFold(500), 10'000u);
  const int files = FilesOnDisk();
  EXPECT_LE(EntriesInLevelDb(), 2 * files + 10'000 / 500);
  for (const int horizon : {1, 600, 100'000}) EXPECT_EQ(CollectAndFold(horizon), 0u);
  EXPECT_EQ(FilesOnDisk(), files);
  EXPECT_EQ(Rows(), 10'000u);
}

// The parts of a large transaction may write one version twice, and so may their replay.
TEST_F(StoreFilesTest, AVersionThatMayBeWrittenAgainStaysInLevelDb) {
  Put(0, 1000, 5, "first");
  EXPECT_EQ(rig_.Fold({}, Timestamp(1), kLater, /*settled=*/Timestamp(4)).value(), 0u);
  Put(0, 1000, 5, "second");
  Put(1000, 2000, 2);
  ASSERT_EQ(CollectAndFold(1), 2000u);
  // The deletions force a rewrite while the replay is under way.
  Put(1000, 2000, 3, "");
  Put(100, 200, 5, "first");
  EXPECT_GT(CollectAndFold(3, Timestamp(4)), 0u);
  EXPECT_GE(EntriesInLevelDb(), 100);
  Put(100, 200, 5, "second");
  CollectAndFold(10);
  EXPECT_EQ(rig_.NewView().Get(KeyOf(150), kLater).value()->value, "second");
  EXPECT_EQ(Rows(), 1000u);
}

// LevelDB still has a tombstone for each row that has moved.
TEST_F(StoreFilesTest, AReadAfterAFoldPassesFewOfLevelDbsTombstones) {
  Put(0, 10'000, 5);
  ASSERT_EQ(CollectAndFold(10), 10'000u);
  View view = rig_.NewView();
  for (int row = 1; row < 10'000; row += 97) {
    const uint64_t before = KeyComparisons();
    ASSERT_TRUE(view.Get(KeyOf(row), kLater).value().has_value());
    ASSERT_LT(KeyComparisons() - before, 4000u) << row;
  }
}

TEST_F(StoreFilesTest, ATombstoneStaysUntilTheRowBelowItLeavesItsFile) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  Put(700, 701, 6, "");
  EXPECT_EQ(CollectAndFold(10), 0u) << "one row is not worth a rewrite";
  EXPECT_EQ(Rows(), 1999u) << "PX-FILES: a deleted row is back";
  EXPECT_EQ(CollectAndErase(10), 1999u);
  EXPECT_TRUE(rig_.NewView().Versions(KeyOf(700), kLater, 9).value().empty());
  EXPECT_EQ(FilesOnDisk(), 1);
}

TEST_F(StoreFilesTest, AnOldValueIsErasedAlthoughItsRowStaysHot) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  Put(700, 701, 6);
  Put(700, 701, kLater.nanoseconds());
  EXPECT_EQ(CollectAndErase(5), 0u) << "a read still needs it";
  EXPECT_GE(CollectAndErase(10), 1999u);
  EXPECT_EQ(rig_.NewView().Versions(KeyOf(700), kLater, 9).value().size(), 2u);
  EXPECT_EQ(CollectAndErase(10), 0u) << "the file has no garbage now";
}

TEST_F(StoreFilesTest, ADeletedRowIsErasedBehindManyNewOnes) {
  ASSERT_TRUE(Adopt(0, 40'000, 5, 2).ok());
  ApplyBatch batch = rig_.NewBatch();
  for (int row = 1; row < 2200; row += 2) batch.Put(KeyOf(row), Timestamp(6), "new");
  batch.Delete(KeyOf(39'000), Timestamp(6));
  ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  EXPECT_GE(CollectAndErase(10), 19'999u);
  EXPECT_TRUE(rig_.NewView().Versions(KeyOf(39'000), kLater, 9).value().empty());
}

TEST_F(StoreFilesTest, WithoutADeadlineOnlyTheShareOfGarbageCounts) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  Put(700, 710, 6, "");
  Put(900, 910, 6);
  const Timestamp next_year = kLater + 9000h;
  EXPECT_EQ(CollectAndFold(next_year.nanoseconds(), next_year), 0u);
  Put(1000, 1200, next_year.nanoseconds() + 1, "");
  EXPECT_EQ(CollectAndFold(next_year.nanoseconds() + 1, next_year + 1s), 1790u);
}

TEST_F(StoreFilesTest, AnUpdateIsFoldedOnlyWhenTheOldRowIsGarbage) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  Put(0, 1000, 20);
  EXPECT_EQ(CollectAndFold(10), 0u);
  EXPECT_EQ(CollectAndFold(20), 2000u);
  EXPECT_EQ(rig_.NewView().Versions(KeyOf(500), kLater, 9).value().size(), 1u);
}

TEST_F(StoreFilesTest, AFileIsNotRewrittenWhileReadsNeedTheRowsThatItReplaces) {
  Put(0, 1000, 5);
  ASSERT_TRUE(Adopt(0, 2000, 500'000).ok());
  EXPECT_EQ(CollectAndFold(10), 0u) << "the old rows cannot move";
  EXPECT_EQ(CollectAndFold(100'000), 0u) << "the old rows are no garbage";
  rig_.store().SetShortOfSpace(true);
  EXPECT_EQ(CollectAndFold(100'000), 0u) << "a rewrite frees nothing";
  EXPECT_EQ(Rows(Timestamp(100'000)), 1000u);
  EXPECT_EQ(CollectAndFold(500'000), 2000u);
  EXPECT_LE(EntriesInLevelDb(), 4);
}

TEST_F(StoreFilesTest, RowsInPiecesLieAmongTheRowsOfAFile) {
  ASSERT_TRUE(Adopt(0, 200, 5).ok());
  ApplyBatch batch = rig_.NewBatch();
  for (const int row : {50, 150}) {
    batch.PutPiece(KeyOf(row), Timestamp(6), 0, "in ");
    batch.PutPiece(KeyOf(row), Timestamp(6), 1, "pieces");
    batch.PutRowInPieces(KeyOf(row), Timestamp(6), 2);
  }
  ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  const auto value_of = [this](int row, ScanOrder order) {
    View view = rig_.NewView();
    const std::vector<Row> rows =
        ScanAll(&view, {.range = {}, .at = kLater, .order = order}).value();
    EXPECT_EQ(rows.size(), 200u);
    return std::ranges::find(rows, KeyOf(row), &Row::key)->value;
  };
  EXPECT_EQ(value_of(50, ScanOrder::kForward), "in pieces");
  EXPECT_EQ(value_of(150, ScanOrder::kReverse), "in pieces");
  ASSERT_TRUE(Adopt(150, 151, 7).ok());
  EXPECT_EQ(CollectAndFold(20'000), 199u);
  EXPECT_EQ(value_of(50, ScanOrder::kReverse), "in pieces");
  EXPECT_EQ(value_of(150, ScanOrder::kForward), "from a file");
  EXPECT_EQ(EntriesInLevelDb(), 5) << "two fences, and one row with its pieces";
}

TEST_F(StoreFilesTest, AFoldThatStopsEarlyBringsNoDeletedRowBack) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  Put(0, 1000, 6);
  Put(500, 1500, 7, "");
  ASSERT_TRUE(
      rig_.Run(rig_.store().CollectGarbage(StoreRig::kGroup, {KeyOf(5000), ""}, Timestamp(10), ""))
          .ok());
  const FoldRequest request{{KeyOf(0), ""}, Timestamp(10), kLater, kLater, [] { return true; }};
  EXPECT_EQ(rig_.Run(rig_.store().Fold(StoreRig::kGroup, request)).value().folded, 1000u);
  EXPECT_GE(EntriesInLevelDb(), 2000);
  EXPECT_EQ(Rows(), 1000u);
  CollectAndFold(10);
  EXPECT_LE(EntriesInLevelDb(), 10);
  EXPECT_EQ(Rows(), 1000u);
}

TEST_F(StoreFilesTest, AFileOfDeletedRowsGoesWhenNoViewHoldsIt) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  {
    View old = rig_.NewView();
    Put(0, 2000, 6, "");
    EXPECT_EQ(CollectAndFold(10, Timestamp(10)), 0u);
    EXPECT_EQ(EntriesInLevelDb(), 0);
    EXPECT_EQ(FilesOnDisk(), 1);
    EXPECT_TRUE(old.Get(KeyOf(1234), kLater).value().has_value());
  }
  rig_.RunFor(2s);
  EXPECT_EQ(FilesOnDisk(), 0);
  rig_.Crash();
  Open();
  EXPECT_EQ(Rows(), 0u);
}

TEST_F(StoreFilesTest, AFileWithoutARecordGoesAtOpening) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  rig_.Crash();
  ASSERT_EQ(FilesOnDisk(), 1);
  Open();
  EXPECT_EQ(FilesOnDisk(), 0);
}

TEST_F(StoreFilesTest, TwoGroupsShareAFileUntilOneIsRemoved) {
  ASSERT_TRUE(Adopt(0, 2000, 5).ok());
  const uint64_t bytes = rig_.store().ApproximateBytes({}).value();
  EXPECT_GT(bytes, 2000u);
  ASSERT_TRUE(rig_.RunSteps([&](std::string resume) {
                    return rig_.store().RemoveGroup(GroupId(9), {KeyOf(450), KeyOf(1950)},
                                                    std::move(resume));
                  })
                  .ok());
  EXPECT_EQ(Rows(), 500u);
  EXPECT_NEAR(static_cast<double>(rig_.store().ApproximateBytes({}).value()), bytes / 4.0,
              bytes / 20.0);
  EXPECT_EQ(CollectAndFold(1), 500u) << "the removed rows must leave the disk";
  EXPECT_EQ(FilesOnDisk(), 1);
}

TEST_F(StoreFilesTest, ManyFilesAreReadThroughFewOpenOnes) {
  rig_.Close();
  rig_.options().files.open_max = 16;
  Open();
  for (int i = 0; i < 300; ++i) ASSERT_TRUE(Adopt(i * 10, i * 10 + 10, 5).ok());
  EXPECT_EQ(Rows(), 3000u);
  EXPECT_EQ(CollectAndFold(1), 3000u);
  EXPECT_LE(FilesOnDisk(), 2);
}

TEST_F(StoreFilesTest, SurveysAndEstimatesReadFewBlocks) {
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(Adopt(i * 5000, i * 5000 + 5000, 5).ok());
  Put(100, 103, 6, "");
  Put(7000, 7002, 6, "x");
  Put(20'000, 20'010, 6, "x");
  const uint64_t before = rig_.disk().counts().operations;
  RangeSurvey survey(rig_.NewView(), {});
  while (!survey.done()) ASSERT_TRUE(survey.Step().ok());
  EXPECT_LT(rig_.disk().counts().operations - before, 100u) << "there are 200 blocks";
  const RangeStatistics counts = survey.Result();
  EXPECT_EQ(counts.rows, 20'007u);
  EXPECT_EQ(counts.versions, 20'015u);
  EXPECT_EQ(counts.live_bytes, 19'995u * 17 + 12 * 7);
  EXPECT_EQ(counts.total_bytes, 20'000u * 17 + 12 * 7 + 3 * 6);
  EXPECT_NEAR(std::stoi(counts.middle.value()), 10'000, 100);
  EXPECT_NEAR(static_cast<double>(EstimateRows(rig_.NewView(), {}).value()), 20'007, 5);
  EXPECT_EQ(EstimateRows(rig_.NewView(), {KeyOf(50), KeyOf(350)}).value(), 297u);
}

TEST_F(StoreFilesTest, DroppingAnEmptyExtentKeepsTheOtherExtentsOfItsFile) {
  ASSERT_TRUE(Adopt(0, 1000, 5, 10).ok());
  ApplyBatch batch = rig_.NewBatch();
  batch.file_edit().cuts = {{{KeyOf(501), KeyOf(503)}}, {{KeyOf(505), KeyOf(507)}}};
  ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  ASSERT_EQ(rig_.NewView().extents().all().size(), 3u);
  rig_.store().SetShortOfSpace(true);  // The fold then rewrites nothing.
  EXPECT_EQ(CollectAndFold(1), 0u);
  EXPECT_EQ(rig_.NewView().extents().all().size(), 2u);
  EXPECT_EQ(Rows(), 100u);
}

TEST_F(StoreFilesTest, AScanTakesWholeBlocksAroundAFewChanges) {
  ASSERT_TRUE(Adopt(0, 1000, 5).ok());
  Put(150, 152, 6);
  Put(420, 421, 6, "");
  View view = rig_.NewView();
  for (const auto& [order, wants, calls] :
       {std::tuple(BlockOrder::kByBlock, true, 10), std::tuple(BlockOrder::kByKey, true, 11),
        std::tuple(BlockOrder::kByKey, false, 0)}) {
    CountedBlocks blocks;
    blocks.wants = wants;
    int rows = 0;
    const auto count = [&rows](absl::string_view, Timestamp, absl::string_view) {
      return ++rows > 0;
    };
    EXPECT_FALSE(
        VisitBlocks(&view, {.range = {}, .at = kLater}, order, &blocks, count).value().rest);
    EXPECT_EQ(blocks.calls, calls);
    EXPECT_EQ(blocks.rows, wants ? 997u : 0u);
    EXPECT_EQ(rows, 2);
  }
}

TEST_F(StoreFilesTest, AScanPassesAllBlocksOfADeadStretchAtOnce) {
  ASSERT_TRUE(Adopt(0, 111'000, 5).ok());
  for (int row = 150; row < 110'000; row += 10'000) Put(row, row + 10'000, 6, "");
  ASSERT_EQ(Rows(), 1000u);
  View view = rig_.NewView();
  CountedBlocks blocks;
  size_t rows = 0;
  const auto count = [&rows](absl::string_view, Timestamp, absl::string_view) {
    return ++rows > 0;
  };
  // Passing these blocks one by one would end the page.
  const ScanRequest request{.range = {}, .at = kLater, .rows_max = 2000};
  EXPECT_FALSE(VisitBlocks(&view, request, BlockOrder::kByKey, &blocks, count).value().rest);
  EXPECT_EQ(blocks.rows, 900u);
  EXPECT_EQ(rows, 100u);
}

TEST_F(StoreFilesTest, AScanTakesWholeBlocksOfAFileThatOverridesOthers) {
  ASSERT_TRUE(Adopt(0, 2000, 5, 2).ok());
  ASSERT_TRUE(Adopt(501, 504, 6).ok());
  ASSERT_TRUE(Adopt(50, 2000, 7, 2).ok());
  Put(420, 421, 8, "");
  View view = rig_.NewView();
  for (const auto& [at, visible] : {std::pair(5, 1000u), {7, 1002u}, {8, 1001u}}) {
    CountedBlocks blocks;
    size_t rows = 0;
    const auto count = [&rows](absl::string_view, Timestamp, absl::string_view) {
      return ++rows > 0;
    };
    const ScanRequest request{.range = {}, .at = Timestamp(at), .rows_max = 2000};
    EXPECT_FALSE(VisitBlocks(&view, request, BlockOrder::kByKey, &blocks, count).value().rest);
    EXPECT_EQ(blocks.rows + rows, visible);
    EXPECT_LE(rows, 2u);
  }
}

TEST_F(StoreFilesTest, ARowInPiecesStaysInLevelDbUntilItIsGarbage) {
  ASSERT_TRUE(Adopt(0, 1000, 5).ok());
  ApplyBatch batch = rig_.NewBatch();
  batch.PutPiece(KeyOf(250), Timestamp(6), 0, "in ");
  batch.PutPiece(KeyOf(250), Timestamp(6), 1, "pieces");
  batch.PutRowInPieces(KeyOf(250), Timestamp(6), 2);
  ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  ASSERT_EQ(CollectAndErase(20'000), 999u);
  View view = rig_.NewView();
  CountedBlocks blocks;
  const auto count = [&blocks](absl::string_view, Timestamp, absl::string_view) {
    return ++blocks.rows > 0;
  };
  const ScanResult page =
      VisitBlocks(&view, {.range = {}, .at = kLater}, BlockOrder::kByBlock, &blocks, count).value();
  EXPECT_EQ(blocks.rows, 250u);
  EXPECT_THAT(page.rows, testing::ElementsAre(Row{KeyOf(250), Timestamp(6), "in pieces"}));
  EXPECT_EQ(page.rest.value().start, KeyAfter(KeyOf(250)));
  Put(0, 1000, 30'000, "");
  CollectAndFold(30'000);
  EXPECT_EQ(EntriesInLevelDb(), 0);
}

TEST_F(StoreFilesTest, TwoFilesOfTheSameKeysAreJoinedOnlyWhenOneIsGarbage) {
  ASSERT_TRUE(Adopt(0, 1000, 5).ok());
  ASSERT_TRUE(Adopt(0, 1000, 20).ok());
  EXPECT_EQ(CollectAndFold(10), 0u);
  EXPECT_EQ(CollectAndFold(20), 1000u);
  EXPECT_EQ(FilesOnDisk(), 1);
}

TEST_F(StoreFilesTest, AFoldThatIsStoppedLeavesCopiesForTheNextOne) {
  Put(0, 2000, 5);
  const FoldRequest request{{KeyOf(0), ""}, Timestamp(1), kLater, kLater, [] { return true; }};
  ASSERT_EQ(rig_.Run(rig_.store().Fold(StoreRig::kGroup, request)).value().folded, 2000u);
  EXPECT_EQ(EntriesInLevelDb(), 2000);
  EXPECT_EQ(Rows(), 2000u);
  CollectAndFold(1);
  EXPECT_LE(EntriesInLevelDb(), 6);
}

TEST_F(StoreFilesTest, InnerFencesGoAfterACompaction) {
  Put(0, 2000, 5);
  ASSERT_EQ(CollectAndFold(10), 2000u);
  CollectAndFold(10);
  EXPECT_GT(EntriesInLevelDb(), 2);
  // Each opening flushes a table, and LevelDB compacts when it has four.
  for (int i = 0; i < 5; ++i) {
    Put(5000, 5001, 20 + i, "");
    rig_.Close();
    Open();
  }
  EXPECT_EQ(CollectAndFold(30), 0u);
  EXPECT_EQ(EntriesInLevelDb(), 2);
  EXPECT_EQ(Rows(), 2000u);
}

TEST_F(StoreFilesTest, ASnapshotSendsFilesAsFiles) {
  ASSERT_TRUE(Adopt(0, 5000, 5).ok());
  const KeySet keys = KeySet::Of({{KeyOf(150), KeyOf(1050)}, {KeyOf(4000), ""}});
  SnapshotReader reader = SnapshotReader::Create(rig_.NewView(), keys, 1, {}).value();
  StoreRig target(2);
  ASSERT_TRUE(target.Open().ok());
  const auto installer =
      target.Run(SnapshotInstaller::Begin(&target.store(), StoreRig::kGroup, keys, 1)).value();
  size_t bytes = 0;
  while (!installer->done()) {
    const std::string chunk = reader.ReadChunk(installer->resume_token()).value();
    bytes += chunk.size();
    ASSERT_TRUE(target.Run(installer->Add(chunk)).ok());
  }
  ASSERT_TRUE(target.Run(SnapshotInstaller::Open(&target.store(), StoreRig::kGroup)).ok());
  EXPECT_LT(bytes, 1900u * 17);
  View view = target.NewView();
  EXPECT_EQ(view.extents().all().size(), 2u);
  EXPECT_EQ(ScanAll(&view, {.range = {}, .at = kLater}).value().size(), 1900u);
}

}  // namespace
}  // namespace storage
