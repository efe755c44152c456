// Tests the parts of large transactions without a cluster: spilling, lock covers and staging.

#include <leveldb/cache.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "runtime/base/random.h"
#include "runtime/simulated/memory_scratch.h"
#include "storage/faults.h"
#include "tests/txn/shard_replica.h"
#include "txn/gateway/range_cover.h"
#include "txn/gateway/writes/sorted_rows.h"
#include "txn/gateway/writes/write_reader.h"
#include "txn/gateway/writes/write_spiller.h"
#include "txn/kernel/lock_table.h"
#include "txn/shard/part.h"
#include "txn/shard/shard_records.h"

namespace txn {

namespace {

using SpillModel = std::map<Key, WriteBuffer::Value>;

void ExpectWrites(const WriteBuffer& writes, const SpillModel& model, const KeyRange& range) {
  std::vector<std::pair<Key, WriteBuffer::Value>> expected;
  for (const auto& one : model) {
    if (range.Contains(one.first)) expected.emplace_back(one);
  }
  for (const bool backward : {false, true}) {
    std::vector<std::pair<Key, WriteBuffer::Value>> found;
    for (WriteReader reader(&writes, range, backward); reader.valid(); reader.Next()) {
      found.emplace_back(reader.key(), reader.ReadValue());
    }
    if (backward) std::ranges::reverse(found);
    EXPECT_TRUE(found == expected);
  }
  const std::optional<WriteBuffer::Value> own = *FindWrite(writes, range.start);
  EXPECT_TRUE(model.contains(range.start) ? own && *own == model.at(range.start) : !own);
}

TEST(Spilling, AgreesWithAModelThroughMergesRollbacksAndReadPoints) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    runtime::Random random(seed);
    const auto any_key = [&random] { return absl::StrCat(random.Uniform(0, 300)); };
    simulated::MemoryScratch scratch;
    WriteBuffer writes(SIZE_MAX, /*bulk_bytes=*/100 * seed);
    WriteSpiller spiller(&writes, &scratch, 1000 * seed);
    SpillModel model;
    std::vector<std::pair<WriteBuffer::Savepoint, SpillModel>> savepoints;
    std::vector<std::pair<ReadPoint, SpillModel>> points;
    const auto check_points = [&] {
      for (const auto& [point, then] : points) {
        writes.ReadAt(point);
        ExpectWrites(writes, then, {any_key(), any_key()});
      }
      writes.ReadAt(nullptr);
    };
    for (int step = 0; step < 2000; ++step) {
      const Key key = any_key();
      model[key] = absl::StrCat(step, std::string(random.Chance(0.01) ? 9000 : 200, 'x'));
      if (random.Chance(0.2)) model[key].reset();
      ASSERT_TRUE(writes.Set(key, model[key]).ok() && spiller.SpillIfFull().ok());
      if (random.Chance(0.03)) savepoints.emplace_back(writes.Save(), model);
      if (random.Chance(0.01) && !savepoints.empty()) {
        while (savepoints.size() > 1 && random.Chance(0.4)) savepoints.pop_back();
        check_points();
        std::erase_if(points,
                      [&](const auto& one) { return *one.first > savepoints.back().first; });
        writes.RollBackTo(savepoints.back().first);
        model = savepoints.back().second;
      }
      if (step % 50 == 0) points.emplace_back(writes.TakeReadPoint(), model);
      if (step % 150 == 1 && !points.empty()) points.pop_back();
      if (step % 40 == 0) ExpectWrites(writes, model, {any_key(), any_key()});
      ASSERT_LT(writes.runs().size(), 80u);
    }
    ExpectWrites(writes, model, {});
    check_points();
  }
}

// Counts the bytes that are written, and the files that are open.
class CountedScratch final : public runtime::ScratchSpace {
 public:
  absl::StatusOr<std::unique_ptr<runtime::ScratchFile>> Create() override {
    return std::make_unique<File>(this, *memory_.Create());
  }

  size_t written = 0;
  int open = 0;

 private:
  class File final : public runtime::ScratchFile {
   public:
    File(CountedScratch* space, std::unique_ptr<runtime::ScratchFile> file)
        : space_(*space), file_(std::move(file)) {
      ++space_.open;
    }
    ~File() override { --space_.open; }
    absl::Status Write(uint64_t offset, absl::string_view bytes) override {
      space_.written += bytes.size();
      return file_->Write(offset, bytes);
    }
    absl::Status Read(uint64_t offset, absl::Span<char> bytes) override {
      return file_->Read(offset, bytes);
    }

   private:
    CountedScratch& space_;
    std::unique_ptr<runtime::ScratchFile> file_;
  };

  simulated::MemoryScratch memory_;
};

TEST(Spilling, WritesALoadAboutOnceAndKeepsFewFilesOpen) {
  constexpr int kRows = 8000;
  constexpr size_t kValueBytes = 2000;
  CountedScratch scratch;
  WriteBuffer writes(SIZE_MAX, /*bulk_bytes=*/0);
  WriteSpiller spiller(&writes, &scratch, 400'000);
  for (int i = 0; i < kRows; ++i) {
    for (const char* index : {"b", "a"}) {
      ASSERT_TRUE(
          writes.Set(absl::StrCat(index, kRows * 2 + i), std::string(kValueBytes, 'x')).ok());
      ASSERT_TRUE(spiller.SpillIfFull().ok());
    }
    for (const WriteSpiller::Spilled& spilled : spiller.TakeSpilled()) {
      ASSERT_TRUE(spilled.order.ascends);
      ASSERT_EQ(spilled.order.ends.size(), 2u);
      ASSERT_EQ(spilled.order.covered.size(), 2u);
    }
    ASSERT_LT(scratch.open, 24);
  }
  EXPECT_EQ(writes.runs().front().run->level(), 2u);
  EXPECT_LT(scratch.written, 2 * kRows * kValueBytes * 12 / 10);
}

TEST(Spilling, AgreesWithAModelWhenMergesReferToBlocks) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    runtime::Random random(seed);
    simulated::MemoryScratch scratch;
    WriteBuffer writes(SIZE_MAX, /*bulk_bytes=*/0);
    WriteSpiller spiller(&writes, &scratch, 15'000 * seed);
    SpillModel model;
    std::optional<std::pair<WriteBuffer::Savepoint, SpillModel>> saved;
    for (int64_t step = 0; step < 2000; ++step) {
      const int64_t number = random.Chance(0.02) ? random.Uniform(0, step + 50) : step;
      const Key key = absl::StrCat(random.Uniform(1, 2), 10'000 + number);
      model[key] = absl::StrCat(step, std::string(random.Chance(0.02) ? 9000 : 1000, 'x'));
      if (random.Chance(0.05)) model[key].reset();
      ASSERT_TRUE(writes.Set(key, model[key]).ok() && spiller.SpillIfFull().ok());
      if (random.Chance(0.005)) saved.emplace(writes.Save(), model);
      if (saved && random.Chance(0.002)) {
        writes.RollBackTo(saved->first);
        model = saved->second;
      }
      if (step % 100 == 0) ExpectWrites(writes, model, {absl::StrCat(1, 10'000 + step / 2), key});
    }
    ExpectWrites(writes, model, {});
    for (const auto& [key, value] : model) ASSERT_TRUE(**FindWrite(writes, key) == value) << key;
  }
}

TEST(Spilling, AgreesWithAModelWhenSortedRowsSkipTheMemory) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    runtime::Random random(seed);
    simulated::MemoryScratch scratch;
    WriteBuffer writes(SIZE_MAX);
    WriteSpiller spiller(&writes, &scratch, 500 * seed);
    SpillModel model;
    std::optional<std::pair<WriteBuffer::Savepoint, SpillModel>> saved;
    std::optional<std::pair<ReadPoint, SpillModel>> point;
    int accepted = 0;
    for (int step = 0; step < 500; ++step) {
      const int64_t first = random.Uniform(1000, 1400);
      const std::string value = absl::StrCat(step, std::string(40, 'x'));
      SortedRows rows;
      for (int64_t i = 0; i < 5; ++i) ASSERT_TRUE(rows.Add(absl::StrCat(first + 2 * i), value));
      if (random.Chance(0.6) && spiller.Accepts(rows)) {
        ASSERT_TRUE(spiller.AddSorted(rows).ok());
        for (int64_t i = 0; i < 5; ++i) model[absl::StrCat(first + 2 * i)] = value;
        ++accepted;
      } else {
        model[absl::StrCat(first)] = value;
        ASSERT_TRUE(writes.Set(absl::StrCat(first), value).ok() && spiller.SpillIfFull().ok());
      }
      if (random.Chance(0.05)) saved.emplace(writes.Save(), model);
      if (random.Chance(0.1)) point.reset();
      if (random.Chance(0.1)) point.emplace(writes.TakeReadPoint(), model);
      if (saved && random.Chance(0.03)) {
        point.reset();
        writes.RollBackTo(saved->first);
        model = saved->second;
      }
      const KeyRange near{absl::StrCat(first + step % 4), absl::StrCat(first + 12)};
      ExpectWrites(writes, model, near);
      if (!point) continue;
      writes.ReadAt(point->first);
      ExpectWrites(writes, point->second, near);
      writes.ReadAt(nullptr);
    }
    EXPECT_GT(accepted, 100);
    ExpectWrites(writes, model, {});
  }
}

TEST(Spilling, AFullDiskLosesNoWrite) {
  simulated::MemoryScratch scratch(/*file_bytes_max=*/1);
  WriteBuffer writes(SIZE_MAX);
  ASSERT_TRUE(writes.Set("a", "1").ok());
  EXPECT_TRUE(storage::IsDiskFull(WriteSpiller(&writes, &scratch, 1).SpillIfFull()));
  ExpectWrites(writes, {{"a", "1"}}, {});
}

TEST(Escalation, JoinsTheRowsOfATableBeforeTheGapToAnother) {
  RangeCover cover(200);
  for (int i = 1000; i < 2000; ++i) {
    for (const char* table : {"a/", "c/"}) cover.Add(PointRange(absl::StrCat(table, i)));
  }
  EXPECT_THAT(cover.Ranges(),
              testing::ElementsAre(KeyRange{"a/1000", storage::KeyAfter("a/1999")},
                                   KeyRange{"c/1000", storage::KeyAfter("c/1999")}));
}

TEST(Escalation, ARangeAbsorbsTheLocksThatItCovers) {
  LockTable table({});
  std::vector<Lock> locks = {{PointRange("1500"), LockMode::kDelete}};
  for (int i = 1000; i < 3000; ++i) locks.push_back({PointRange(absl::StrCat(i)), {}});
  ASSERT_TRUE(table.TryAcquire(IdOf(1), {}, locks, {}));
  ASSERT_TRUE(table.TryAcquire(IdOf(1), {}, {{{"1", "3"}, LockMode::kShared}}, {}));
  EXPECT_EQ(table.locks(), 2u);
  EXPECT_EQ(table.segments().size(), 4u);
  for (const Lock& lock : locks) EXPECT_TRUE(table.Holds(IdOf(1), lock));
  table.Release(IdOf(1), {});
  EXPECT_EQ(table.segments().size(), 0u);
}

class StagingTest : public testing::Test {
 protected:
  using enum CommandResult::Kind;
  using enum PartRecord::Kind;

  CommandResult::Kind Do(const ShardCommand& command) { return shard_.Do(command, ++now_).kind; }
  CommandResult::Kind StageOne(uint64_t number, const PartRecord& record) {
    Stage stage{id_, number, ""};
    AppendPartRecord(record, &stage.part);
    return Do(stage);
  }
  CommandResult::Kind PrepareParts(uint64_t parts) {
    return Do(Prepare{
        .id = id_, .age = {}, .coordinator = GroupId(9), .locks = {{"c", "e"}}, .parts = parts});
  }
  bool HasParts() {
    const auto entries = shard_.NewView().ScanState({"s", "y"}, 2);
    return std::ranges::any_of(*entries, [](const auto& one) { return one.key != kPartsFenceKey; });
  }

  ShardReplica shard_{1, {.keys = {"b", "x"}, .generation = 1}};
  const TransactionId id_ = IdOf(1);
  int64_t now_ = 100;
};

TEST_F(StagingTest, PartsBecomeRowsAtTheCommitTimestampAcrossRestarts) {
  StageOne(2, {kPiece, "c", "cd", 1});
  StageOne(1, {kPiece, "c", "ab", 0});
  StageOne(3, {kRowInPieces, "c", "", 2});
  for (int i = 0; i < 2; ++i) StageOne(4, {kRow, "d", "1"});
  EXPECT_EQ(StageOne(5, {kRow, "z", "1"}), kWrongRange);
  ASSERT_EQ(PrepareParts(4), kPrepared);
  Do(Unstage{id_});  // It is not decided yet.
  const int64_t s = now_;
  Do(Resolve{id_, Outcome::Committed(Timestamp(s))});
  Do(Unstage{id_});
  {
    storage::View view = shard_.NewView();
    EXPECT_THAT(*shard_.state().staging().ReadWrites(id_, Timestamp(s), &view),
                testing::ElementsAre(txn::Write{"c", "abcd"}, txn::Write{"d", "1"}));
  }
  for (int i = 0; i < 4; ++i) {
    shard_.Restore();
    EXPECT_EQ(Do(Resolve{id_, Outcome::Committed(Timestamp(s))}), kCommitted);
    EXPECT_EQ(Do(Split{.generation = 1, .at = "d", .child = GroupId(77)}), kWrongRange);
    Do(Unstage{id_});
  }
  EXPECT_TRUE(shard_.state().prepared().empty());
  EXPECT_FALSE(HasParts());
  EXPECT_EQ(shard_.Read("c", s - 1), "-");
  EXPECT_EQ(shard_.Read("c", s), "abcd");
  EXPECT_EQ(shard_.Read("d", s), "1");
}

TEST_F(StagingTest, AMissingPartAbortsAndTheOthersAreDropped) {
  StageOne(1, {kRow, "c", "1"});
  EXPECT_EQ(PrepareParts(2), kAborted);
  EXPECT_EQ(StageOne(2, {kRow, "d", "1"}), kAborted);
  for (int i = 0; i < 2; ++i) Do(Unstage{id_});
  EXPECT_FALSE(HasParts());
  EXPECT_EQ(shard_.Read("c", now_), "-");
}

TEST(DeletedParts, AreNotReadWhenTheStateIsRestored) {
  constexpr uint64_t kParts = 100;
  storage::StoreRig rig(1);
  rig.options().block_cache_bytes = 1;
  ASSERT_TRUE(rig.Open().ok());
  StagingArea area;
  storage::ApplyBatch deletions = rig.NewBatch();
  for (uint64_t i = 0; i < kParts; ++i) {
    storage::View view = rig.NewView();
    ASSERT_TRUE(area.Add(IdOf(1), i, std::string(40'000, 'p'), "a", &view).ok());
    storage::ApplyBatch batch = rig.NewBatch();
    area.Checkpoint(ShardReplica::kGroup, &batch);
    ASSERT_TRUE(rig.Write(std::move(batch)).ok());
    area.Written();
    deletions.DeleteState(ShardReplica::kGroup, PartKey(IdOf(1), i));
  }
  const auto reads_after = [&](storage::ApplyBatch batch) {
    EXPECT_TRUE(rig.Write(std::move(batch)).ok());
    storage::View view = rig.NewView();
    const uint64_t before = rig.disk().counts().operations;
    EXPECT_TRUE(area.Restore(&view).ok());
    return rig.disk().counts().operations - before;
  };
  EXPECT_LT(reads_after(std::move(deletions)), kParts / 4);
  storage::ApplyBatch no_fence = rig.NewBatch();
  no_fence.DeleteState(ShardReplica::kGroup, kPartsFenceKey);
  EXPECT_GT(reads_after(std::move(no_fence)), kParts / 2);
}

TEST(InstalledParts, DoNotStayInTheCache) {
  constexpr uint64_t kParts = 50;
  constexpr size_t kPartBytes = 40'000;
  storage::StoreRig rig(1);
  // Opening a view caches the first block of each table, so the tables must have many parts.
  rig.options().write_buffer_bytes = 512 << 10;
  rig.options().block_cache = storage::NewBlockCache(64 << 20);
  ASSERT_TRUE(rig.Open().ok());
  StagingArea area;
  for (uint64_t i = 0; i < 2 * kParts; ++i) {
    storage::View view = rig.NewView();
    if (i < kParts) {
      ASSERT_TRUE(area.Add(IdOf(1), i, std::string(kPartBytes, 'p'), "a", &view).ok());
    } else {
      ASSERT_EQ(area.Take(IdOf(1), &view)->value().size(), kPartBytes);
    }
    storage::ApplyBatch batch = rig.NewBatch();
    area.Checkpoint(ShardReplica::kGroup, &batch);
    ASSERT_TRUE(rig.Write(std::move(batch)).ok());
    area.Written();
  }
  EXPECT_LT(rig.options().block_cache->TotalCharge(), kParts * kPartBytes / 5);
}

TEST(RowsInPieces, AreCollectedWithTheirVersion) {
  storage::StoreRig rig(1);
  ASSERT_TRUE(rig.Open().ok());
  storage::ApplyBatch batch = rig.NewBatch();
  for (const int t : {1, 2}) {
    for (const uint32_t i : {0u, 1u}) batch.PutPiece("a", Timestamp(t), i, absl::StrCat(t, i));
    batch.PutRowInPieces("a", Timestamp(t), 2);
  }
  ASSERT_TRUE(rig.Write(std::move(batch)).ok());
  EXPECT_EQ(
      rig.Run(rig.store().CollectGarbage(ShardReplica::kGroup, {}, Timestamp(3), ""))->deleted, 3u);
  EXPECT_EQ(*rig.NewView().Get("a", Timestamp(3)), (storage::Cell{Timestamp(2), "2021"}));
}

TEST(RepairedShardDeathTest, AcceptsACommitWithoutItsPrepareOnlyFromBeforeTheRepair) {
  storage::StoreRig rig(1);
  ASSERT_TRUE(rig.Open().ok());
  storage::ApplyBatch repair = rig.NewBatch();
  repair.PutState(
      ShardReplica::kGroup, kShardMetaKey,
      EncodeShardMeta({.descriptor = {{}, 1}, .marks = {}, .repaired_through = Timestamp(50)}));
  ASSERT_TRUE(rig.Write(std::move(repair)).ok());
  ShardState state(ShardReplica::kGroup, {}, 10);
  ASSERT_TRUE(state.Restore(&rig.store()).ok());
  storage::ApplyBatch batch = rig.NewBatch();
  const auto commit = [&](int64_t begun) {
    return state
        .Apply(Resolve{IdOf(begun), Outcome::Committed(Timestamp(60))}, Timestamp(70), &batch)
        ->kind;
  };
  EXPECT_EQ(commit(50), CommandResult::Kind::kCommitted);
  EXPECT_TRUE(std::get<Ended>(state.Written().at(0)).writes_lost);
  EXPECT_DEATH(commit(51), "TX-2PC.*has not prepared it");
}

}  // namespace

}  // namespace txn
