// The store on real files and threads: views are read on helper threads while the loop writes,
// collects garbage and copies a snapshot. Only here can a store ask LevelDB for a compaction.
#include <gtest/gtest.h>
#include <leveldb/env.h>

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/real/real_world.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/blocking.h"
#include "storage/files/row_file_builder.h"
#include "storage/store/database.h"
#include "storage/store/guards/generation.h"
#include "storage/store/guards/key_order.h"
#include "storage/store/snapshots/range_snapshot.h"
#include "storage/store/store.h"

namespace storage {
namespace {

using real::RealWorld;
using runtime::Task;
using runtime::Timestamp;

constexpr GroupId kRealGroup{1};
constexpr int kBatches = 300;
constexpr int kRows = 40;

// Each batch writes all rows, so every view must see all rows with one timestamp. Half of them move
// through keys that the readers have found dead (TX-DEAD-KEYS).
Task<absl::Status> WriteBatches(Store* store) {
  for (int batch = 1; batch <= kBatches; ++batch) {
    ApplyBatch changes(store->epoch());
    std::set<Key> keys;
    for (int row = 0; row < kRows; ++row) {
      const auto key = [row](int in) { return absl::StrCat(row % 2 * (in % 5 + 1), "/", row); };
      keys.insert(key(batch));
      if (key(batch - 1) != key(batch)) changes.Delete(key(batch - 1), Timestamp(batch));
    }
    // Views begin while the set of files changes, too.
    RowFileBuilder file({});
    for (const Key& key : keys) {
      if (batch % 10 != 0) changes.Put(key, Timestamp(batch), std::string(200, 'v'));
      if (batch % 10 == 0) CO_RETURN_IF_ERROR(file.Add(key, std::string(200, 'v')));
    }
    if (!file.empty()) CO_RETURN_IF_ERROR(changes.AdoptFile(file.Finish(), Timestamp(batch)));
    changes.SetApplied(kRealGroup, absl::StrCat(batch));
    CO_RETURN_IF_ERROR(co_await store->Write(std::move(changes)));
    if (batch % 50 != 0) continue;
    CO_ASSIGN_OR_RETURN(const WorkStep step,
                        co_await store->CollectGarbage(kRealGroup, {}, Timestamp(batch - 20), ""));
    static_cast<void>(step);
    if (batch % 150 != 0) continue;
    FoldRequest fold{.range = {},
                     .horizon = Timestamp(batch),
                     .settled = Timestamp(batch),
                     .now = Timestamp::Max()};
    CO_RETURN_IF_ERROR((co_await store->Fold(kRealGroup, std::move(fold))).status());
  }
  co_return absl::OkStatus();
}

absl::Status CheckView(View* view) {
  ASSIGN_OR_RETURN(const std::optional<std::string> applied, view->Applied());
  ASSIGN_OR_RETURN(const ScanResult rows, view->Scan({.range = {}, .at = Timestamp::Max()}));
  if (!applied.has_value()) return absl::OkStatus();
  if (rows.rows.size() != kRows) return absl::InternalError("rows are missing");
  for (const Row& row : rows.rows) {
    if (absl::StrCat(row.timestamp.nanoseconds()) != *applied) {
      return absl::InternalError("a row is not of the applied batch");
    }
  }
  return absl::OkStatus();
}

Task<void> ReadViews(RealWorld* world, Store* store, bool* written, absl::Status* failed) {
  while (!*written && failed->ok()) {
    absl::StatusOr<View> view = store->NewView(kRealGroup);
    if (!view.ok()) {
      *failed = view.status();
      co_return;
    }
    const absl::Status checked = co_await runtime::RunBlocking(
        &world->blocking(), [held = *std::move(view)]() mutable { return CheckView(&held); });
    if (!checked.ok()) *failed = checked;
  }
}

Task<absl::Status> Copy(RealWorld* world, Store* from, Store* to) {
  CO_ASSIGN_OR_RETURN(View view, from->NewView(kRealGroup));
  CO_ASSIGN_OR_RETURN(SnapshotReader reader,
                      SnapshotReader::Create(std::move(view), {}, 1, {.chunk_bytes_max = 4000}));
  CO_ASSIGN_OR_RETURN(auto installer, co_await SnapshotInstaller::Begin(to, kRealGroup, {}, 1));
  while (!installer->done()) {
    absl::StatusOr<std::string> chunk = co_await runtime::RunBlocking(
        &world->blocking(),
        [source = &reader, token = installer->resume_token()] { return source->ReadChunk(token); });
    CO_RETURN_IF_ERROR(chunk.status());
    CO_RETURN_IF_ERROR(co_await installer->Add(*std::move(chunk)));
  }
  CO_RETURN_IF_ERROR(co_await SnapshotInstaller::Open(to, kRealGroup));
  CO_ASSIGN_OR_RETURN(View copy, to->NewView(kRealGroup));
  co_return CheckView(&copy);
}

Task<absl::Status> ReadWhileWriting(RealWorld* world, Store* store) {
  bool written = false;
  absl::Status failed;
  runtime::TaskScope readers(world->loop(0));
  for (int i = 0; i < 3; ++i) readers.Spawn(ReadViews(world, store, &written, &failed));
  absl::Status status = co_await WriteBatches(store);
  written = true;
  co_await readers.Join();
  CO_RETURN_IF_ERROR(status);
  co_return failed;
}

Task<absl::Status> UseStores(RealWorld* world, std::string directory) {
  const std::string target = directory + "-copy";
  for (const std::string& path : {directory, target}) {
    CO_RETURN_IF_ERROR(co_await Store::Wipe(world, path));
  }
  StoreOptions options{.directory = directory, .write_buffer_bytes = 64 << 10};
  CO_ASSIGN_OR_RETURN(auto store, co_await Store::Open(world, options));
  absl::Status status = co_await ReadWhileWriting(world, store.get());
  options.directory = target;
  CO_ASSIGN_OR_RETURN(auto copy, co_await Store::Open(world, options));
  if (status.ok()) status = co_await Copy(world, store.get(), copy.get());
  if (status.ok()) status = co_await store->SyncApplied();
  co_await store->Close();
  co_await copy->Close();
  for (const std::string& path : {directory, target}) {
    CO_RETURN_IF_ERROR(co_await Store::Wipe(world, path));
  }
  co_return status;
}

// --- Folding ---

Key KeyOfRealRow(int row) { return absl::StrFormat("%06d", row); }

StoreOptions FoldingOptions(std::string directory) {
  return {.directory = std::move(directory),
          .compact_period = std::chrono::milliseconds(5),
          .files = {.folds = true, .fold_bytes_min = 1000}};
}

Task<absl::Status> FoldAllRows(Store* store) {
  FoldRequest fold{
      .range = {}, .horizon = Timestamp(10), .settled = Timestamp(10), .now = Timestamp::Max()};
  CO_ASSIGN_OR_RETURN(const FoldStep step, co_await store->Fold(kRealGroup, std::move(fold)));
  co_return step.folded > 0 ? absl::OkStatus() : absl::InternalError("no row was folded");
}

Task<absl::Status> AwaitBackgroundWork(std::function<bool()> is_done) {
  for (int looks = 0; !is_done(); ++looks) {
    if (looks == 2000) co_return absl::DeadlineExceededError("the background work does not come");
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(10)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ReadFoldedRows(RealWorld* world, std::string directory) {
  CO_RETURN_IF_ERROR(co_await Store::Wipe(world, directory));
  CO_ASSIGN_OR_RETURN(auto store, co_await Store::Open(world, FoldingOptions(directory)));
  ApplyBatch rows(store->epoch());
  for (int row = 0; row < 2000; ++row) rows.Put(KeyOfRealRow(row), Timestamp(5), "a row");
  absl::Status status = co_await store->Write(std::move(rows));
  if (status.ok()) status = co_await FoldAllRows(store.get());
  const auto read_is_cheap = [&store] {
    const uint64_t before = KeyComparisons();
    EXPECT_TRUE(store->NewView(kRealGroup)->Get(KeyOfRealRow(1), Timestamp(10))->has_value());
    return KeyComparisons() - before < 100;
  };
  if (status.ok()) status = co_await AwaitBackgroundWork(read_is_cheap);
  co_await store->Close();
  CO_RETURN_IF_ERROR(status);
  co_return co_await Store::Wipe(world, directory);
}

// Other deletions do not pause, so an ordinary compaction would come only after half a minute. They
// are worth one only with those that follow the fold's compaction.
Task<absl::Status> ReadBehindGrowth(RealWorld* world, std::string directory) {
  CO_RETURN_IF_ERROR(co_await Store::Wipe(world, directory));
  StoreOptions options = FoldingOptions(directory);
  options.compact_period = std::chrono::seconds(1);
  options.files.fold_bytes = 64 << 10;
  CO_ASSIGN_OR_RETURN(auto store, co_await Store::Open(world, std::move(options)));
  ApplyBatch rows(store->epoch());
  for (int row = 0; row < 2000; ++row) rows.Put(KeyOfRealRow(row), Timestamp(5), "a hot row");
  rows.MarkDead({"x", "y"}, 20'000);
  absl::Status status = co_await store->Write(std::move(rows));
  FoldRequest fold{
      .range = {}, .horizon = Timestamp(1), .settled = Timestamp(10), .now = Timestamp(10)};
  const absl::StatusOr<FoldStep> step = co_await store->Fold(kRealGroup, std::move(fold));
  EXPECT_GT(step.value_or(FoldStep()).folded, 1000U);
  for (int looks = 0; status.ok(); ++looks) {
    const uint64_t before = KeyComparisons();
    EXPECT_TRUE(store->NewView(kRealGroup)->Get(KeyOfRealRow(1), Timestamp(10))->has_value());
    if (KeyComparisons() - before < 100) break;
    ApplyBatch other(store->epoch());
    other.MarkDead({"y", "z"});
    status = co_await store->Write(std::move(other));
    status.Update(co_await runtime::SleepFor(std::chrono::milliseconds(20)));
    if (looks == 1000) status.Update(absl::DeadlineExceededError("the compaction does not come"));
  }
  // Each compaction begins a memtable.
  const auto memtables = [&store] { return (*store->database())->memtables(); };
  const uint64_t before = memtables();
  ApplyBatch later(store->epoch());
  later.MarkDead({"y", "z"}, 20'000);
  status.Update(co_await store->Write(std::move(later)));
  if (status.ok()) status = co_await AwaitBackgroundWork([&] { return memtables() > before; });
  co_await store->Close();
  CO_RETURN_IF_ERROR(status);
  co_return co_await Store::Wipe(world, directory);
}

// Joins two files that LevelDB's tables record, and waits until the store has removed one.
Task<absl::Status> JoinTwoFiles(Store* store, std::string first_file) {
  for (const int from : {0, 100}) {
    RowFileBuilder file({});
    for (int row = from; row < from + 100; ++row) {
      CO_RETURN_IF_ERROR(file.Add(KeyOfRealRow(row), "a row"));
    }
    ApplyBatch batch(store->epoch());
    CO_RETURN_IF_ERROR(batch.AdoptFile(file.Finish(), Timestamp(5)));
    CO_RETURN_IF_ERROR(co_await store->Write(std::move(batch)));
  }
  CO_RETURN_IF_ERROR(co_await store->Flush());
  const auto is_gone = [&] { return !store->world().files().FileExists(first_file); };
  EXPECT_FALSE(is_gone());
  CO_RETURN_IF_ERROR(co_await FoldAllRows(store));
  co_return co_await AwaitBackgroundWork(is_gone);
}

Task<absl::Status> LoseLevelDbsLog(RealWorld* world, std::string directory) {
  leveldb::Env* const files = &world->files();
  CO_RETURN_IF_ERROR(co_await Store::Wipe(world, directory));
  CO_ASSIGN_OR_RETURN(auto store, co_await Store::Open(world, FoldingOptions(directory)));
  const std::string generation = NewestGeneration(files, directory).value();
  const absl::Status joined = co_await JoinTwoFiles(store.get(), generation + "/000001.rows");
  co_await store->Close();
  CO_RETURN_IF_ERROR(joined);
  std::vector<std::string> names;
  EXPECT_TRUE(files->GetChildren(generation, &names).ok());
  for (const std::string& name : names) {
    if (!name.ends_with(".log")) continue;
    EXPECT_TRUE(leveldb::WriteStringToFile(files, "", absl::StrCat(generation, "/", name)).ok());
  }
  CO_ASSIGN_OR_RETURN(store, co_await Store::Open(world, FoldingOptions(directory)));
  EXPECT_EQ(store->NewView(kRealGroup)->Scan({.range = {}, .at = Timestamp(10)})->rows.size(),
            200u);
  co_await store->Close();
  co_return co_await Store::Wipe(world, directory);
}

absl::Status RunOnRealFiles(Task<absl::Status> (*story)(RealWorld*, std::string),
                            const std::string& name) {
  real::RealWorldOptions options;
  options.loops = 1;
  options.log = real::LogDestination::kNowhere;
  ASSIGN_OR_RETURN(const std::unique_ptr<RealWorld> world, RealWorld::Create(options));
  world->level().Set(runtime::Level::k3);
  std::string directory;
  EXPECT_TRUE(world->files().GetTestDirectory(&directory).ok());
  return world->RunUntilDone(story(world.get(), absl::StrCat(directory, "/", name)));
}

TEST(StoreRealTest, ViewsAreConsistentOnOtherThreads) {
  EXPECT_EQ(RunOnRealFiles(UseStores, "store_real_test"), absl::OkStatus());
}

TEST(StoreRealTest, TheTombstonesOfASmallFoldAreCompactedWithoutFurtherWrites) {
  EXPECT_EQ(RunOnRealFiles(ReadFoldedRows, "store_real_fold"), absl::OkStatus());
}

TEST(StoreRealTest, AGrowingTablesTombstonesGoAtOnceAndOthersAreNotForgotten) {
  EXPECT_EQ(RunOnRealFiles(ReadBehindGrowth, "store_real_growth"), absl::OkStatus());
}

// PX-LAST-COPY: a lone replica replays its own log over the older state.
TEST(StoreRealTest, DamageToLevelDbsLogLosesNoRowOfAReplacedFile) {
  EXPECT_EQ(RunOnRealFiles(LoseLevelDbsLog, "store_real_log"), absl::OkStatus());
}

}  // namespace
}  // namespace storage
