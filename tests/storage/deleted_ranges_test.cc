// Tests what a deleted range costs and frees, and how it travels. store_model_test.cc checks what
// reads see.
#include "storage/store/deleted_ranges.h"

#include <gtest/gtest.h>
#include <leveldb/iterator.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "storage/files/row_file_builder.h"
#include "storage/store/scans/version_scan.h"
#include "storage/store/snapshots/range_snapshot.h"
#include "tests/storage/row_model.h"
#include "tests/storage/store_rig.h"

namespace storage {
namespace {

using runtime::Timestamp;
using namespace std::chrono_literals;

class DeletedRangesTest : public testing::Test {
 protected:
  static constexpr GroupId kOwn = StoreRig::kGroup;
  static constexpr GroupId kHeir{8};

  DeletedRangesTest() : rig_(1) {
    rig_.options().write_buffer_bytes = 1 << 20;
    CHECK(rig_.Open().ok());
  }

  static Key KeyOf(int row) { return absl::StrFormat("%06d", row); }
  static KeyRange RangeOf(int from, int to) { return {KeyOf(from), KeyOf(to)}; }

  template <typename Fill>
  void Write(Fill fill) {
    ApplyBatch batch = rig_.NewBatch();
    batch.SetApplied(kOwn, "applied");
    fill(&batch);
    ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  }
  void Adopt(int from, int to, int64_t at) {
    RowFileBuilder file({.block_rows = 100});
    for (int row = from; row < to; ++row) CHECK(file.Add(KeyOf(row), "from a file").ok());
    Write([&](ApplyBatch* batch) { CHECK(batch->AdoptFile(file.Finish(), Timestamp(at)).ok()); });
  }
  void Put(int from, int to, int64_t at, const std::string& value = "from LevelDB") {
    Write([&](ApplyBatch* batch) {
      for (int row = from; row < to; ++row) batch->Put(KeyOf(row), Timestamp(at), value);
    });
  }
  void Delete(int from, int to, int64_t at) {
    Write([&](ApplyBatch* batch) { batch->DeleteRange(kOwn, RangeOf(from, to), Timestamp(at)); });
  }
  // Returns the number of entries that it has examined.
  uint64_t Erase(int64_t horizon, const KeySet& keys = {}, GroupId group = kOwn) {
    uint64_t examined = 0;
    while (rig_.store().HasDeletedToErase(group, Timestamp(horizon))) {
      examined += rig_.Run(rig_.store().EraseDeleted(group, keys, Timestamp(horizon)))->examined;
    }
    rig_.RunFor(2s);
    return examined;
  }

  static size_t RowsOf(View view, int64_t at) {
    return ScanAll(&view, {.range = {}, .at = Timestamp(at)}).value().size();
  }
  size_t Rows(int64_t at, GroupId group = kOwn) { return RowsOf(rig_.NewView(group), at); }
  size_t StoredEntries() {
    View view = rig_.NewView();
    leveldb::Iterator* const it = view.stored_iterator(View::Caching::kLeave).value();
    size_t count = 0;
    for (it->Seek(StoredData({}).start); it->Valid(); it->Next()) ++count;
    return count;
  }
  int64_t Files() {
    return std::ranges::count_if(
        rig_.disk().Paths(), [](const std::string& path) { return absl::EndsWith(path, ".rows"); });
  }

  StoreRig rig_;
};

TEST_F(DeletedRangesTest, FilesGoUnreadOnceTheHorizonHasPassed) {
  for (int from = 0; from < 10'000; from += 1000) Adopt(from, from + 1000, 5);
  ASSERT_TRUE(rig_.Run(rig_.store().SyncApplied()).ok());
  const uint64_t used = rig_.disk().used_bytes();
  const size_t stored = StoredEntries();
  Delete(1000, 9000, 10);
  ASSERT_TRUE(rig_.Run(rig_.store().SyncApplied()).ok());
  EXPECT_LT(rig_.disk().used_bytes(), used + 300);
  EXPECT_EQ(Rows(9), 10'000u);
  EXPECT_EQ(Rows(10), 2000u);
  Erase(9);
  EXPECT_EQ(StoredEntries(), stored);

  View old = rig_.NewView();
  EXPECT_LE(Erase(10), 2 * 8u) << "only the fences are read";
  EXPECT_EQ(RowsOf(std::move(old), 9), 10'000u);
  rig_.RunFor(2s);
  EXPECT_EQ(Files(), 2);
  EXPECT_EQ(StoredEntries(), 2000u);
  EXPECT_TRUE(absl::IsOutOfRange(rig_.NewView().Get(KeyOf(5000), Timestamp(9)).status()));
  EXPECT_TRUE(rig_.NewView().ScanState({}, 10)->empty());
}

TEST_F(DeletedRangesTest, ErasingKeepsLaterRowsAndOutlastsCrashes) {
  Put(0, 10'000, 5);
  Put(77, 78, 6, std::string(5 << 20, 'x'));  // It is stored in pieces.
  Delete(0, 10'000, 10);
  Put(100, 200, 11);
  Adopt(300, 400, 12);
  while (rig_.store().HasDeletedToErase(kOwn, Timestamp(20))) {
    ASSERT_TRUE(rig_.Run(rig_.store().EraseDeleted(kOwn, {}, Timestamp(20))).ok());
    ASSERT_TRUE(rig_.Run(rig_.store().SyncApplied()).ok());
    rig_.Crash();
    ASSERT_TRUE(rig_.Open().ok());
    ASSERT_EQ(Rows(20), 200u);
  }
  EXPECT_EQ(StoredEntries(), 200u);
}

TEST_F(DeletedRangesTest, AKeyWithMoreVersionsThanAStepIsErased) {
  Write([](ApplyBatch* batch) {
    for (int64_t at = 1; at <= 10'000; ++at) batch->Put("", Timestamp(at), "row");
  });
  Write([](ApplyBatch* batch) { batch->DeleteRange(kOwn, {}, Timestamp(5000)); });
  Erase(5000);
  EXPECT_EQ(StoredEntries(), 5000u);
}

TEST_F(DeletedRangesTest, AnHeirGetsTheDeletionsOfItsKeysAndErasesOnlyThose) {
  Put(0, 100, 5);
  const KeySet given = RangeOf(50, 100);
  Write([&given](ApplyBatch* batch) {
    batch->DeleteRange(kOwn, RangeOf(20, 80), Timestamp(10));
    batch->InheritDeletedRanges(kHeir, kOwn, given);
  });
  EXPECT_EQ(Rows(10, kHeir), 70u);
  EXPECT_EQ(Rows(10), 40u) << "it may still serve the keys that it has given away";
  Erase(10, RangeOf(0, 50));
  EXPECT_EQ(StoredEntries(), 70u);
  EXPECT_EQ(Rows(9, kHeir), 70u);
  Erase(10, given, kHeir);
  EXPECT_EQ(StoredEntries(), 40u);
}

TEST_F(DeletedRangesTest, ASnapshotReplacesTheDeletedRangesOfItsReceiver) {
  Adopt(0, 1000, 5);
  Delete(0, 500, 10);
  StoreRig target(2);
  ASSERT_TRUE(target.Open().ok());
  ApplyBatch own = target.NewBatch();
  own.DeleteRange(kOwn, RangeOf(900, 1000), Timestamp(7));
  ASSERT_TRUE(target.Write(std::move(own)).ok());
  SnapshotReader reader = SnapshotReader::Create(rig_.NewView(), {}, 1, {}).value();
  const auto installer = target.Run(SnapshotInstaller::Begin(&target.store(), kOwn, {}, 1)).value();
  while (!installer->done()) {
    ASSERT_TRUE(target.Run(installer->Add(*reader.ReadChunk(installer->resume_token()))).ok());
  }
  ASSERT_TRUE(target.Run(SnapshotInstaller::Open(&target.store(), kOwn)).ok());
  EXPECT_EQ(RowsOf(target.NewView(), 9), 1000u);
  EXPECT_EQ(RowsOf(target.NewView(), 10), 500u);
}

TEST_F(DeletedRangesTest, AReaderOfVersionsMayTakeTheRangesWhole) {
  Put(0, 3, 1);
  Delete(0, 2, 2);
  Put(1, 9, 5);
  Delete(4, 8, 10);
  Delete(8, 9, 30);
  View view = rig_.NewView();
  std::string found;
  std::optional<VersionQuery> query =
      VersionQuery{.ranges = {RangeOf(0, 6), RangeOf(7, 9)}, .after = Timestamp(2), .rows_max = 2};
  query->whole_ranges = true;
  while (query) {
    const VersionPage page = ScanVersions(&view, *query, Timestamp(20)).value();
    for (const KeyVersion& one : page.versions) {
      absl::StrAppend(&found, one.key.substr(5), one.end ? "-" + one.end->substr(5) : "", "@",
                      one.timestamp.nanoseconds(), " ");
    }
    query = page.rest;
  }
  EXPECT_EQ(found, "1@5 2@5 3@5 4-6@10 7-8@10 8@5 ");
}

}  // namespace
}  // namespace storage
