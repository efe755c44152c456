// Tests the store against a model, with random batches, row files, deleted ranges, garbage
// collection, folding, old views, crashes and full disks. It must always hold the prefix of the
// batches that its applied state names.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/tasks/sleep.h"
#include "storage/store/extents/extent_set.h"
#include "tests/storage/row_model.h"
#include "tests/storage/store_rig.h"
#include "tests/walk_seeds.h"

namespace storage {
namespace {

using runtime::Timestamp;
using namespace std::chrono_literals;

class ModelRun {
 public:
  ModelRun(uint64_t seed, bool with_files, bool with_ranges = false)
      : rig_(seed), random_(seed), with_files_(with_files), with_ranges_(with_ranges) {}

  uint64_t folded() const { return folded_; }
  uint64_t erased() const { return erased_; }
  bool had_history() const { return had_history_; }

  std::string Run(int crashes) {
    for (int crash = 0; crash < crashes; ++crash) {
      if (with_files_) rig_.options().files = TinyFileOptions(&random_);
      if (random_.Chance(0.2)) {  // Crash during Open().
        rig_.BeginOpen();
        rig_.RunFor(random_.Uniform(0ns, 2ms));
        rig_.Crash();
      }
      rig_.world().level().Set(random_.Chance(0.25) ? runtime::Level::k3 : runtime::Level::k4);
      if (const absl::Status opened = rig_.Open(); !opened.ok()) return opened.ToString();
      std::string wrong = CheckRecovered();
      for (int step = 0; wrong.empty() && step < 60; ++step) wrong = Step();
      if (!wrong.empty()) return absl::StrCat("before crash ", crash, ": ", wrong);
      End();
    }
    return "";
  }

 private:
  std::string CheckRecovered() {
    View view = rig_.NewView();
    const auto applied = view.Applied();
    if (!applied.ok()) return applied.status().ToString();
    uint64_t number = 0;
    if (!absl::SimpleAtoi(applied->value_or("0"), &number)) return "the applied state is garbage";
    if (number < synced_ || number > batches_.size()) {
      return absl::StrCat("applied is ", number, ", but ", synced_, " were synced and ",
                          batches_.size(), " written");
    }
    if (view.horizon() > horizon_) return "the horizon was never raised so far";
    horizon_ = view.horizon();
    batches_.resize(number);
    model_ = RowModel();
    for (const ModelBatch& batch : batches_) model_.Apply(batch);
    if (with_files_) Replay();
    return Compare(&view, model_);
  }

  // A group's rows may be newer than its applied state, so it writes some batches again.
  void Replay() {
    const size_t count = std::min<size_t>(batches_.size(), random_.Uniform(0, 10));
    for (size_t i = batches_.size() - count; i < batches_.size(); ++i) {
      CHECK(rig_.Write(ToApplyBatch(batches_[i], i + 1, StoreRig::kGroup, rig_.store().epoch()))
                .ok());
    }
    CHECK(rig_.Run(rig_.store().SyncApplied()).ok());
  }

  std::string Compare(View* view, const RowModel& model) {
    for (const auto& extent : view->extents().all())
      had_history_ = had_history_ || extent->file->form.is_history();
    const absl::StatusOr<std::string> different = Difference(view, model, &random_);
    return different.ok() ? *different : different.status().ToString();
  }

  ApplyBatch NextBatch() {
    const auto draw = with_files_ && random_.Chance(0.2) ? RandomFileBatch : RandomBatch;
    const size_t small = with_files_ ? 40 : 300;
    const size_t large = with_files_ ? 1000 : 20'000;
    batches_.push_back(draw(&random_, random_.Chance(0.1) ? large : small));
    if (with_ranges_ && random_.Chance(0.1)) batches_.back() = RandomRangeBatch(&random_);
    return ToApplyBatch(batches_.back(), batches_.size(), StoreRig::kGroup, rig_.store().epoch());
  }

  std::string Step() {
    const double what = random_.Fraction();
    if (what < 0.8) {
      const absl::Status written = rig_.Write(NextBatch());
      if (!written.ok()) return written.ToString();
      model_.Apply(batches_.back());
      return "";
    }
    if (what < 0.85) {
      const absl::Status synced = rig_.Run(rig_.store().SyncApplied());
      synced_ = batches_.size();
      return synced.ok() ? "" : synced.ToString();
    }
    if (what < 0.9) return CollectGarbage();
    View view = rig_.NewView();
    if (what < 0.95) return Compare(&view, model_);
    // An old view must stay unchanged through later writes and garbage collection.
    const RowModel past = model_;
    for (int i = 0; i < 10; ++i) {
      if (std::string wrong = random_.Chance(0.2) ? CollectGarbage() : Step(); !wrong.empty()) {
        return wrong;
      }
    }
    return Compare(&view, past);
  }

  std::string CollectGarbage() {
    const auto last = static_cast<int64_t>(batches_.size()) * 10;
    const Timestamp horizon(random_.Uniform(last / 2, last));
    horizon_ = std::max(horizon_, horizon);
    if (with_ranges_) {
      if (const absl::Status erased = Erase(horizon); !erased.ok()) return erased.ToString();
    }
    const absl::Status collected = rig_.RunSteps([&](std::string resume) {
      return rig_.store().CollectGarbage(StoreRig::kGroup, {}, horizon, std::move(resume));
    });
    if (!collected.ok()) return collected.ToString();
    return with_files_ && random_.Chance(0.7) ? Fold() : "";
  }

  // It may stop after any step.
  absl::Status Erase(Timestamp horizon) {
    while (rig_.store().HasDeletedToErase(StoreRig::kGroup, horizon) && random_.Chance(0.9)) {
      const absl::StatusOr<WorkStep> step =
          rig_.Run(rig_.store().EraseDeleted(StoreRig::kGroup, {}, horizon));
      if (!step.ok()) return step.status();
      erased_ += step->erased_bytes;
    }
    return absl::OkStatus();
  }

  Timestamp Settled() const { return TimestampOfBatch(model_.applied()); }
  Timestamp Now() const { return TimestampOfBatch(batches_.size() + 2); }

  // Folds all keys or some of them, while a batch is written.
  std::string Fold() {
    rig_.store().SetShortOfSpace(random_.Chance(0.1));
    const KeyRange range = random_.Chance(0.7) ? KeyRange() : KeyRange{"\x01", "a\xfe"};
    std::optional<absl::Status> written;
    rig_.Spawn(WriteLater(NextBatch(), random_.Uniform(0ns, 2ms), &written));
    const absl::StatusOr<uint64_t> folded =
        rig_.Fold(range, horizon_, Now(), Settled(), /*erases=*/random_.Chance(0.3));
    CHECK(rig_.universe().RunUntil([&] { return written.has_value(); }, 10s));
    if (!written->ok()) return written->ToString();
    model_.Apply(batches_.back());
    if (!folded.ok()) return folded.status().ToString();
    folded_ += *folded;
    if (random_.Chance(0.5)) rig_.RunFor(1s);  // Unused files are removed.
    return "";
  }

  runtime::Task<void> WriteLater(ApplyBatch batch, runtime::Duration pause,
                                 std::optional<absl::Status>* written) {
    (co_await runtime::SleepFor(pause)).IgnoreError();
    *written = co_await rig_.store().Write(std::move(batch));
  }

  // Ends a round by crashing the machine with writes in flight.
  void End() {
    if (random_.Chance(0.1)) rig_.Close();
    if (with_files_ && rig_.is_open()) {
      if (random_.Chance(0.2))
        rig_.disk().SetCapacity(rig_.disk().used_bytes() + random_.Uniform(0, 5000));
      rig_.Begin(rig_.store().Fold(StoreRig::kGroup, {{}, horizon_, Settled(), Now()}));
    }
    const int64_t writes = random_.Uniform(0, 20);
    for (int64_t i = 0; i < writes && rig_.is_open(); ++i) {
      rig_.Begin(rig_.store().Write(NextBatch()));
      if (random_.Chance(0.1)) rig_.Begin(rig_.store().SyncApplied());
      if (batches_.back().block_rows > 0) break;  // A later batch could overtake this one.
    }
    rig_.RunFor(random_.Uniform(0ns, with_files_ ? 10ms : 1ms));
    rig_.Crash();
    rig_.disk().SetCapacity(simulated::DiskOptions().capacity_bytes);
  }

  StoreRig rig_;
  runtime::Random random_;
  const bool with_files_;
  const bool with_ranges_;
  uint64_t folded_ = 0;
  uint64_t erased_ = 0;
  bool had_history_ = false;
  std::vector<ModelBatch> batches_;  // All batches that may have been written.
  RowModel model_;                   // The result of the batches known to be written.
  uint64_t synced_ = 0;
  Timestamp horizon_ = Timestamp::Min();
};

class StoreModelTest : public testing::TestWithParam<uint64_t> {};

TEST_P(StoreModelTest, TheContentsMatchAPrefixOfTheBatches) {
  for (uint64_t i = 0; i < 4; ++i) {
    const uint64_t seed = GetParam() * 4 + i;
    ASSERT_EQ(ModelRun(seed, /*with_files=*/false).Run(8), "") << "seed " << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, StoreModelTest, testing::Range<uint64_t>(0, 8));

TEST(RowFilesWalkTest, NoReadDependsOnWhereARowLies) {
  uint64_t folded = 0;
  bool had_history = false;
  tests::WalkSeeds(4, [&](uint64_t seed) {
    ModelRun run(seed, /*with_files=*/true);
    const std::string wrong = run.Run(6);
    folded += run.folded();
    had_history = had_history || run.had_history();
    return wrong.empty() ? wrong : "PX-FILES: " + wrong;
  });
  EXPECT_GT(folded, 0u);
  EXPECT_TRUE(had_history);
}

TEST(DeletedRangesWalkTest, ARangeReadsAsIfEachRowWereDeleted) {
  uint64_t erased = 0;
  tests::WalkSeeds(4, [&erased](uint64_t seed) {
    ModelRun run(seed, /*with_files=*/seed % 4 != 0, /*with_ranges=*/true);
    const std::string wrong = run.Run(6);
    erased += run.erased();
    return wrong.empty() ? wrong : "TX-DROP: " + wrong;
  });
  EXPECT_GT(erased, 0u);
}

}  // namespace
}  // namespace storage
