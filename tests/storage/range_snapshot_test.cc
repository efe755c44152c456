// Tests that a snapshot copies a range exactly between simulated machines, despite crashes and
// repeated, corrupt or foreign chunks (PX-SNAPSHOT).
#include "storage/store/snapshots/range_snapshot.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "storage/store/snapshots/snapshot_chunk.h"
#include "tests/storage/row_model.h"
#include "tests/storage/store_rig.h"
#include "tests/trials.h"

namespace storage {
namespace {

using runtime::Timestamp;
using namespace std::chrono_literals;

constexpr GroupId kSnapshotGroup = StoreRig::kGroup;

// A machine with a group that has applied something.
class Source {
 public:
  explicit Source(uint64_t seed, bool with_files = false)
      : rig_(seed), random_(seed), with_files_(with_files) {
    if (with_files) rig_.options().files = TinyFileOptions(&random_);
    rig_.world().level().Set(runtime::Level::k4);
    EXPECT_TRUE(rig_.Open().ok());
  }
  ~Source() {
    reader_ = nullptr;
    rig_.Close();
  }

  void Apply(int batches, size_t value_bytes_max = 400) {
    for (int i = 0; i < batches; ++i) {
      if (with_files_ && random_.Chance(0.02)) {
        const Timestamp now = TimestampOfBatch(model_.applied());
        CollectGarbage(now - 100ns);
        ASSERT_TRUE(rig_.Fold({}, now, now).ok());
      }
      const auto draw = with_files_ && random_.Chance(0.1) ? RandomFileBatch : RandomBatch;
      const ModelBatch batch = draw(&random_, value_bytes_max);
      model_.Apply(batch);
      ASSERT_TRUE(
          rig_.Write(ToApplyBatch(batch, model_.applied(), kSnapshotGroup, rig_.store().epoch()))
              .ok());
    }
  }
  void CollectGarbage(Timestamp horizon) {
    ASSERT_TRUE(rig_.RunSteps([&](std::string resume) {
                      return rig_.store().CollectGarbage(kSnapshotGroup, {}, horizon,
                                                         std::move(resume));
                    })
                    .ok());
  }
  // Takes a snapshot of the current state.
  void Snapshot(uint64_t id, size_t chunk_bytes) {
    absl::StatusOr<SnapshotReader> reader =
        SnapshotReader::Create(rig_.NewView(), {}, id, {.chunk_bytes_max = chunk_bytes});
    ASSERT_TRUE(reader.ok()) << reader.status();
    reader_ = std::make_unique<SnapshotReader>(*std::move(reader));
    snapshot_model_ = model_;
  }
  std::string ReadChunk(absl::string_view token) {
    absl::StatusOr<std::string> chunk = reader_->ReadChunk(token);
    EXPECT_TRUE(chunk.ok()) << chunk.status();
    return chunk.ok() ? *std::move(chunk) : "";
  }
  SnapshotReader& reader() { return *reader_; }
  const RowModel& snapshot_model() const { return snapshot_model_; }
  StoreRig& rig() { return rig_; }

 private:
  StoreRig rig_;
  runtime::Random random_;
  const bool with_files_;
  RowModel model_;
  RowModel snapshot_model_;
  std::unique_ptr<SnapshotReader> reader_;
};

absl::StatusOr<std::unique_ptr<SnapshotInstaller>> Begin(StoreRig* rig, uint64_t id,
                                                         KeyRange range = {}) {
  return rig->Run(SnapshotInstaller::Begin(&rig->store(), kSnapshotGroup, std::move(range), id));
}

absl::Status Install(Source* source, StoreRig* target, uint64_t id) {
  absl::StatusOr<std::unique_ptr<SnapshotInstaller>> installer = Begin(target, id);
  if (!installer.ok()) return installer.status();
  while (!(*installer)->done()) {
    const absl::Status added =
        target->Run((*installer)->Add(source->ReadChunk((*installer)->resume_token())));
    if (!added.ok()) return added;
  }
  EXPECT_EQ((*installer)->applied(), source->reader().applied());
  return target->Run(SnapshotInstaller::Open(&target->store(), kSnapshotGroup));
}

void ExpectHolds(StoreRig* target, const RowModel& model, uint64_t seed) {
  runtime::Random random(seed);
  View view = target->NewView();
  const absl::StatusOr<std::string> different = Difference(&view, model, &random);
  ASSERT_TRUE(different.ok()) << different.status();
  EXPECT_EQ(*different, "");
}

StoredGroup OnlyGroup(StoreRig* rig) {
  const auto groups = rig->Run(rig->store().Groups());
  CHECK(groups.ok() && groups->size() == 1) << groups.status();
  return groups->front();
}

TEST(RangeSnapshotTest, MatchesTheGroupsAppliedState) {
  Source source(1);
  source.Apply(200);
  source.CollectGarbage(Timestamp(900));
  source.Snapshot(5, 2000);
  source.Apply(50);  // These batches are not in the snapshot.
  source.CollectGarbage(Timestamp(2400));
  StoreRig target(2);
  ASSERT_TRUE(target.Open().ok());
  ASSERT_TRUE(Install(&source, &target, 5).ok());
  ExpectHolds(&target, source.snapshot_model(), 1);
  EXPECT_EQ(target.NewView().horizon(), Timestamp(900));
  // The installed state survives a crash, and the install mark is gone.
  target.Crash();
  ASSERT_TRUE(target.Open().ok());
  EXPECT_FALSE(OnlyGroup(&target).install.has_value());
  EXPECT_EQ(OnlyGroup(&target).applied, "200");
  ExpectHolds(&target, source.snapshot_model(), 2);
  target.Close();
}

TEST(RangeSnapshotTest, ReplacedDataDoesNotReappear) {
  Source old_source(3);
  old_source.Apply(150);
  old_source.Snapshot(1, 1500);
  Source source(4);
  source.Apply(100);
  source.Snapshot(2, 1500);
  StoreRig target(5);
  ASSERT_TRUE(target.Open().ok());
  ASSERT_TRUE(Install(&old_source, &target, 1).ok());
  ASSERT_TRUE(Install(&source, &target, 2).ok());
  ExpectHolds(&target, source.snapshot_model(), 1);
  target.Close();
}

// A LevelDB seek walks over tombstones, here those of a whole deleted copy. An install must pay
// that cost only once.
TEST(RangeSnapshotTest, EarlierDeletionsAreNotRescannedForEachChunk) {
  Source source(14);
  source.Apply(600, 2000);
  StoreRig target(15);
  target.options().block_cache_bytes = 1;
  ASSERT_TRUE(target.Open().ok());
  const auto operations_of_install = [&](uint64_t id) {
    source.Snapshot(id, 2000);
    const uint64_t before = target.disk().counts().operations;
    EXPECT_TRUE(Install(&source, &target, id).ok());
    return target.disk().counts().operations - before;
  };
  const uint64_t into_nothing = operations_of_install(1);
  ASSERT_TRUE(target
                  .RunSteps([&](std::string resume) {
                    return target.store().RemoveGroup(kSnapshotGroup, {}, std::move(resume));
                  })
                  .ok());
  EXPECT_LT(operations_of_install(2), 3 * into_nothing);
  ExpectHolds(&target, source.snapshot_model(), 3);
  target.Close();
}

TEST(RangeSnapshotTest, OnlyTheRangeIsCopiedAndReplaced) {
  StoreRig from(6);
  StoreRig to(7);
  ASSERT_TRUE(from.Open().ok());
  ASSERT_TRUE(to.Open().ok());
  for (StoreRig* rig : {&from, &to}) {
    ApplyBatch batch = rig->NewBatch();
    for (const char* key : {"a", "b", "c", "d"}) {
      batch.Put(key, Timestamp(1), rig == &from ? "new" : "old");
    }
    batch.SetApplied(kSnapshotGroup, "1");
    batch.PutState(GroupId(8), "other", "kept");
    ASSERT_TRUE(rig->Write(std::move(batch)).ok());
  }
  const KeyRange range{"b", "d"};
  absl::StatusOr<SnapshotReader> reader = SnapshotReader::Create(from.NewView(), range, 1, {});
  absl::StatusOr<std::unique_ptr<SnapshotInstaller>> installer = Begin(&to, 1, range);
  ASSERT_TRUE(to.Run((*installer)->Add(*reader->ReadChunk(""))).ok());
  EXPECT_TRUE((*installer)->done());
  EXPECT_TRUE(absl::IsFailedPrecondition(to.store().NewView(kSnapshotGroup).status()));
  ASSERT_TRUE(to.Run(SnapshotInstaller::Open(&to.store(), kSnapshotGroup)).ok());
  View view = to.NewView();
  std::string values;
  const auto rows = ScanAll(&view, {.range = {}, .at = Timestamp(1)});
  for (const Row& row : *rows) {
    values += absl::StrCat(row.key, "=", row.value, " ");
  }
  EXPECT_EQ(values, "a=old b=new c=new d=old ");
  EXPECT_EQ(*to.NewView(GroupId(8)).State("other"), "kept");
}

TEST(RangeSnapshotTest, ReplacesAndRemovesSeveralRangesButNothingBetweenThem) {
  StoreRig from(6);
  StoreRig to(7);
  for (StoreRig* rig : {&from, &to}) {
    ASSERT_TRUE(rig->Open().ok());
    ApplyBatch batch = rig->NewBatch();
    for (const char* key : {"a", "b", "c", "d", "e"})
      batch.Put(key, Timestamp(1), rig == &from ? "new" : "old");
    if (rig == &to) batch.Put("ee", Timestamp(1), "stale");
    batch.SetApplied(kSnapshotGroup, "1");
    ASSERT_TRUE(rig->Write(std::move(batch)).ok());
  }
  const auto rows_at_receiver = [&to] {
    View view = to.NewView(GroupId(8));
    const auto rows = ScanAll(&view, {.range = {}, .at = Timestamp(1)});
    std::string values;
    for (const Row& row : *rows) absl::StrAppend(&values, row.key, "=", row.value, " ");
    return values;
  };
  const KeySet keys = KeySet::Of({{"a", "b"}, {"b", "c"}, {"e", ""}});
  auto reader = SnapshotReader::Create(from.NewView(), keys, 1, {.chunk_bytes_max = 1});
  // Each chunk has one row, and an installer of its own that resumes from the stored mark.
  for (bool done = false; !done;) {
    auto installer = to.Run(SnapshotInstaller::Begin(&to.store(), kSnapshotGroup, keys, 1));
    ASSERT_TRUE(to.Run((*installer)->Add(*reader->ReadChunk((*installer)->resume_token()))).ok());
    done = (*installer)->done();
  }
  EXPECT_EQ(rows_at_receiver(), "a=new b=new c=old d=old e=new ");
  const auto remove = [&](std::string resume) {
    return to.store().RemoveGroup(kSnapshotGroup, keys, std::move(resume));
  };
  ASSERT_TRUE(to.RunSteps(remove).ok());
  EXPECT_EQ(rows_at_receiver(), "c=old d=old ");
}

// After a crash at any moment, the group is either complete or marked as not installed. In the
// second case the install resumes, or restarts with another snapshot.
TEST(RangeSnapshotTest, AnInstallIsAtomicAcrossCrashes) {
  for (uint64_t seed = 0; seed < tests::Trials(60); ++seed) {
    SCOPED_TRACE(seed);
    runtime::Random random(seed);
    Source source(seed, /*with_files=*/seed % 2 == 1);
    StoreRig target(seed + 1000);
    if (seed % 3 == 0) target.options().files.overlap_max = 1;
    ASSERT_TRUE(target.Open().ok());
    if (random.Chance(0.5)) {  // The target starts with an older copy.
      Source old_source(seed + 2000, /*with_files=*/seed % 4 > 1);
      old_source.Apply(60);
      old_source.Snapshot(1, 3000);
      ASSERT_TRUE(Install(&old_source, &target, 1).ok());
    }
    source.Apply(120);
    uint64_t id = 10;
    source.Snapshot(id, 1000);
    bool resumed = false;
    for (bool done = false; !done;) {
      absl::StatusOr<std::unique_ptr<SnapshotInstaller>> installer = Begin(&target, id);
      ASSERT_TRUE(installer.ok()) << installer.status();
      resumed = resumed || !(*installer)->resume_token().empty();
      const int64_t chunks = random.Uniform(0, 60);
      for (int64_t i = 0; i < chunks && !(*installer)->done(); ++i) {
        ASSERT_TRUE(
            target.Run((*installer)->Add(source.ReadChunk((*installer)->resume_token()))).ok());
      }
      target.Begin((*installer)->done()
                       ? SnapshotInstaller::Open(&target.store(), kSnapshotGroup)
                       : (*installer)->Add(source.ReadChunk((*installer)->resume_token())));
      target.RunFor(random.Uniform(0ns, 300us));
      // Crash first, so that the tasks end before the installer that they use.
      target.Crash();
      installer = absl::CancelledError();
      ASSERT_TRUE(target.Open().ok());
      const StoredGroup group = OnlyGroup(&target);
      done = !group.applied.empty();
      if (done) EXPECT_EQ(group.applied, source.reader().applied());
      if (group.install) {
        EXPECT_TRUE(absl::IsFailedPrecondition(target.store().NewView(kSnapshotGroup).status()));
        // The snapshot may be complete but not yet opened for reading.
        if (done) {
          ASSERT_TRUE(target.Run(SnapshotInstaller::Open(&target.store(), kSnapshotGroup)).ok());
        }
      }
      if (!done && random.Chance(0.15)) {  // Switch to a new snapshot, as after losing the source.
        source.Apply(5);
        source.Snapshot(++id, 1000);
      }
    }
    ExpectHolds(&target, source.snapshot_model(), seed);
    target.Close();
  }
}

TEST(RangeSnapshotTest, AWrongChunkIsRefusedAndChangesNothing) {
  Source source(8);
  source.Apply(120);
  source.Snapshot(3, 1000);
  StoreRig target(9);
  ASSERT_TRUE(target.Open().ok());
  absl::StatusOr<std::unique_ptr<SnapshotInstaller>> installer = Begin(&target, 3);
  const std::string first = source.ReadChunk("");
  ASSERT_TRUE(target.Run((*installer)->Add(first)).ok());
  const std::string token = (*installer)->resume_token();
  const std::string second = source.ReadChunk(token);

  runtime::Random random(1);
  std::vector<std::string> wrong = {first, "", second.substr(0, second.size() / 2)};
  source.Snapshot(4, 1000);
  wrong.push_back(source.ReadChunk(token));
  for (int i = 0; i < 500; ++i) {
    std::string flipped = second;
    const auto bit =
        static_cast<size_t>(random.Uniform(0, static_cast<int64_t>(flipped.size()) * 8 - 1));
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << (bit % 8)));
    wrong.push_back(flipped);
  }
  for (const std::string& chunk : wrong) {
    const absl::Status added = target.Run((*installer)->Add(chunk));
    ASSERT_TRUE(absl::IsInvalidArgument(added)) << added;
  }
  EXPECT_EQ((*installer)->resume_token(), token);
  EXPECT_FALSE(target.store().damaged());
  EXPECT_TRUE(target.Run((*installer)->Add(second)).ok());
  target.Close();
}

TEST(RangeSnapshotTest, AnInstallMustCoverTheRangeOfAnUnfinishedOne) {
  StoreRig target(10);
  ASSERT_TRUE(target.Open().ok());
  ASSERT_TRUE(Begin(&target, 1, {"a", "m"}).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(Begin(&target, 2, {"a", "c"}).status()));
  EXPECT_TRUE(Begin(&target, 3, {"a", "z"}).ok());
  ASSERT_TRUE(target
                  .RunSteps([&](std::string resume) {
                    return target.store().RemoveGroup(kSnapshotGroup, {"a", "z"},
                                                      std::move(resume));
                  })
                  .ok());
  EXPECT_TRUE(target.Run(target.store().Groups())->empty());
  EXPECT_TRUE(Begin(&target, 4, {"a", "c"}).ok());
  target.Close();
}

TEST(RangeSnapshotTest, AGroupThatAppliedNothingHasNoSnapshot) {
  StoreRig rig(11);
  ASSERT_TRUE(rig.Open().ok());
  EXPECT_TRUE(
      absl::IsFailedPrecondition(SnapshotReader::Create(rig.NewView(), {}, 1, {}).status()));
  rig.Close();
}

}  // namespace
}  // namespace storage
