// Corrupts one byte of a store. The store must report damage or return correct data, and never a
// wrong or missing row (PX-CHECKSUM).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/simulated/simulated_disk.h"
#include "runtime/simulated/simulated_env.h"
#include "storage/log/write_ahead_log.h"
#include "storage/repair/generation_writer.h"
#include "storage/repair/salvage.h"
#include "storage/store/database.h"
#include "storage/store/extents/file_rows.h"
#include "tests/storage/row_model.h"
#include "tests/trials.h"

namespace storage {
namespace {

using ::testing::HasSubstr;

constexpr GroupId kDamagedGroup{3};
constexpr char kDirectory[] = "store";

using Image = std::map<std::string, std::string>;  // Files by path.

// A disk with some files, and the database that is made of them.
class Machine {
 public:
  explicit Machine(const Image& image = {})
      : recorder_(1, simulated::Timestamp(0)),
        disk_(&recorder_, simulated::NodeId(1), {}, 1),
        env_(&disk_) {
    env_.CreateDir(kDirectory);
    for (const auto& [path, content] : image) {
      leveldb::WritableFile* opened = nullptr;
      EXPECT_TRUE(env_.NewWritableFile(path, &opened).ok());
      const std::unique_ptr<leveldb::WritableFile> file(opened);
      EXPECT_TRUE(file->Append(content).ok());
    }
  }
  ~Machine() { disk_.RunBackgroundWork(); }

  absl::Status Open() {
    absl::StatusOr<std::shared_ptr<Database>> opened = Database::Open(
        &env_, {.directory = kDirectory, .write_buffer_bytes = 64 << 10, .block_cache_bytes = 1});
    disk_.RunBackgroundWork();
    if (!opened.ok()) return opened.status();
    database_ = *std::move(opened);
    return absl::OkStatus();
  }
  absl::Status Write(ApplyBatch batch) {
    absl::Status written = PlaceFiles(database_.get(), &batch);
    if (written.ok()) written = database_->Write(&batch);
    disk_.RunBackgroundWork();
    return written;
  }
  Image ReadFiles() {
    Image image;
    for (const std::string& path : disk_.Paths()) {
      if (path != kDirectory) EXPECT_TRUE(ReadWholeFile(&env_, path, &image[path]).ok());
    }
    return image;
  }
  const std::shared_ptr<Database>& database() { return database_; }
  leveldb::Env& env() { return env_; }
  simulated::SimulatedDisk& disk() { return disk_; }
  void Close() { database_ = nullptr; }

 private:
  simulated::Recorder recorder_;
  simulated::SimulatedDisk disk_;
  simulated::SimulatedEnv env_;
  std::shared_ptr<Database> database_;
};

// A store's files at one moment, and the batches written to it.
struct Written {
  Image image;
  std::vector<ModelBatch> batches;
};

Written WriteStore(uint64_t seed, int openings) {
  Written written;
  runtime::Random random(seed);
  Machine machine;
  for (int opening = 0; opening < openings; ++opening) {
    EXPECT_TRUE(machine.Open().ok());
    const int64_t count = random.Uniform(50, 250);
    for (int64_t i = 0; i < count; ++i) {
      // Every second store has row files.
      const auto draw = seed % 2 == 1 && random.Chance(0.02) ? RandomFileBatch : RandomBatch;
      written.batches.push_back(draw(&random, 300));
      EXPECT_TRUE(machine
                      .Write(ToApplyBatch(written.batches.back(), written.batches.size(),
                                          kDamagedGroup, StoreEpoch(1)))
                      .ok());
    }
    EXPECT_TRUE(machine.database()->Sync(machine.database()->TakeUnsynced()).ok());
    // Copy the files while the store is open, as a killed process would leave them.
    written.image = machine.ReadFiles();
    machine.Close();
  }
  return written;
}

enum class Outcome { kHarmless, kOlderPrefix, kDamaged, kWrong };

// Opens and fully reads the store twice, and classifies the outcome.
Outcome Judge(const Image& image, const std::vector<ModelBatch>& batches, std::string* why) {
  Machine machine(image);
  Outcome outcome = Outcome::kHarmless;
  for (int opening = 0; opening < 2; ++opening) {
    absl::Status status = machine.Open();
    *why = status.ToString();
    if (!status.ok()) return absl::IsDataLoss(status) ? Outcome::kDamaged : Outcome::kWrong;
    absl::StatusOr<View> view =
        Database::NewView(machine.database(), kDamagedGroup, Database::Installing::kRefused);
    absl::StatusOr<std::optional<std::string>> applied =
        view.ok() ? view->Applied() : absl::StatusOr<std::optional<std::string>>(view.status());
    *why = applied.status().ToString();
    if (!applied.ok())
      return absl::IsDataLoss(applied.status()) ? Outcome::kDamaged : Outcome::kWrong;
    uint64_t number = 0;
    *why = "applied";
    if (!absl::SimpleAtoi(applied->value_or("0"), &number)) return Outcome::kWrong;
    RowModel model;
    for (uint64_t i = 0; i < number; ++i) model.Apply(batches[i]);
    runtime::Random random(number);
    const absl::StatusOr<std::string> different = Difference(&*view, model, &random);
    *why = different.ok() ? *different : different.status().ToString();
    if (!different.ok()) {
      // After detecting damage, the store must refuse further reads.
      const bool remembered = machine.database()->damaged() && !view->Newest("a").ok();
      return absl::IsDataLoss(different.status()) && remembered ? Outcome::kDamaged
                                                                : Outcome::kWrong;
    }
    if (!different->empty()) return Outcome::kWrong;
    if (number < batches.size()) outcome = Outcome::kOlderPrefix;
    view = absl::CancelledError();
    machine.Close();
  }
  return outcome;
}

TEST(StoreDamageTest, AnIntactStoreIsReadCompletely) {
  const Written written = WriteStore(1, 4);
  std::string why;
  EXPECT_EQ(Judge(written.image, written.batches, &why), Outcome::kHarmless) << why;
  EXPECT_GE(written.image.size(), 6u);
}

class WrongByteTest : public testing::TestWithParam<uint64_t> {};

// 2,000 trials in all.
TEST_P(WrongByteTest, IsFoundOrHarmless) {
  runtime::Random random(GetParam());
  std::map<Outcome, int> outcomes;
  for (uint64_t seed = 2 * GetParam(); seed < 2 * GetParam() + 2; ++seed) {
    const Written written = WriteStore(seed, static_cast<int>(random.Uniform(1, 4)));
    for (int trial = 0; trial < 100; ++trial) {
      Image image = written.image;
      auto file = image.begin();
      do {
        file = std::next(image.begin(), random.Uniform(0, static_cast<int64_t>(image.size()) - 1));
      } while (file->second.empty());
      // Favour small files and the ends of files, where the critical metadata is.
      const auto size = static_cast<int64_t>(file->second.size());
      int64_t at = random.Uniform(0, size - 1);
      if (random.Chance(0.3)) at = std::max<int64_t>(0, size - 1 - random.Uniform(0, 60));
      const char before = file->second[static_cast<size_t>(at)];
      char& byte = file->second[static_cast<size_t>(at)];
      while (byte == before) byte = static_cast<char>(random.Next());
      std::string why;
      const Outcome outcome = Judge(image, written.batches, &why);
      ASSERT_NE(outcome, Outcome::kWrong) << "seed " << seed << ", byte " << at << " of " << size
                                          << " in " << file->first << ": " << why;
      ++outcomes[outcome];
    }
  }
  // The trials are meaningful only if each outcome occurred.
  EXPECT_GT(outcomes[Outcome::kHarmless], 0);
  EXPECT_GT(outcomes[Outcome::kDamaged], 30);
  EXPECT_GT(outcomes[Outcome::kOlderPrefix], 0);
}

INSTANTIATE_TEST_SUITE_P(Seeds, WrongByteTest, testing::Range<uint64_t>(0, tests::Trials(10)));

TEST(StoreDamageTest, AMissingOrTruncatedFileIsDetectedOrLeavesAPrefix) {
  runtime::Random random(11);
  for (uint64_t seed = 100; seed < 100 + tests::Trials(20); ++seed) {
    const Written written = WriteStore(seed, 3);
    for (const auto& [path, content] : written.image) {
      for (const bool gone : {true, false}) {
        Image image = written.image;
        if (gone) {
          image.erase(path);
        } else {
          const auto size = static_cast<int64_t>(content.size());
          image[path].resize(
              static_cast<size_t>(random.Uniform(0, std::max<int64_t>(size - 1, 0))));
        }
        std::string why;
        ASSERT_NE(Judge(image, written.batches, &why), Outcome::kWrong)
            << "seed " << seed << ", " << path << (gone ? " gone: " : " cut: ") << why;
      }
    }
  }
}

// Salvages the image into a new generation. Returns the number of keys that it has given up.
size_t ExpectExactSalvage(const Image& image, const std::vector<ModelBatch>& batches) {
  Machine machine(image);
  const auto salvage = Salvage::Open(&machine.env(), kDirectory, Salvage::Logs::kPrefix).value();
  const Damage& damage = salvage->damage();
  {
    GenerationWriter to = GenerationWriter::Open(&machine.env(), "copy", {}).value();
    EXPECT_TRUE(to.Copy(salvage.get(), StoredData({})).ok());
    EXPECT_TRUE(to.Finish(damage).ok());
  }
  View view = Database::NewView(Database::Open(&machine.env(), {.directory = "copy"}).value(),
                                kDamagedGroup, Database::Installing::kAllowed)
                  .value();
  RowModel model;
  for (const ModelBatch& batch : batches) model.Apply(batch);
  size_t lost = 0;
  for (const Key& key : model.Keys()) {
    const KeyRange rows{key, KeyAfter(key)};
    const auto versions = view.Versions(key, runtime::Timestamp::Max(), 1'000'000);
    lost += versions.ok() ? 0 : 1;
    EXPECT_EQ(versions.ok(), CheckRows(damage, rows).ok());
    if (!versions.ok()) continue;
    EXPECT_EQ(*versions, model.Versions(key));
    size_t visited = 0;
    EXPECT_TRUE(salvage
                    ->ForEach(StoredData(rows),
                              [&visited](const std::string&, absl::string_view) {
                                ++visited;
                                return absl::OkStatus();
                              })
                    .ok());
    EXPECT_EQ(visited, versions->size());
  }
  return lost;
}

TEST(StoreDamageTest, ASalvageKeepsTheIntactBlocksOfRowFiles) {
  runtime::Random random(5);
  const Written written = WriteStore(7, 2);
  EXPECT_EQ(ExpectExactSalvage(written.image, written.batches), 0u);
  EXPECT_TRUE(CheckTables(&Machine(written.image).env(), kDirectory).ok());
  int smaller_losses = 0;
  for (const auto& [path, content] : written.image) {
    if (!absl::EndsWith(path, ".rows")) continue;
    SCOPED_TRACE(path);
    Image flipped = written.image;
    flipped[path][random.Uniform(0, static_cast<int64_t>(content.size()) - 1)] ^= 1;
    Image gone = written.image;
    gone.erase(path);
    for (const Image* image : {&flipped, &gone}) {
      EXPECT_TRUE(absl::IsDataLoss(CheckTables(&Machine(*image).env(), kDirectory)));
    }
    const size_t lost = ExpectExactSalvage(flipped, written.batches);
    EXPECT_GT(lost, 0u);
    smaller_losses += lost < ExpectExactSalvage(gone, written.batches) ? 1 : 0;
  }
  EXPECT_GT(smaller_losses, 0);
}

// The table with the records of the files is lost, and the files are not.
TEST(StoreDamageTest, ASalvageGivesUpTheKeysOfAFileWithoutItsRecord) {
  const Written written = WriteStore(7, 3);
  for (const auto& [path, content] : written.image) {
    if (!absl::EndsWith(path, ".ldb")) continue;
    Image image = written.image;
    image[path][0] ^= 1;
    ExpectExactSalvage(image, written.batches);
  }
}

TEST(StoreDamageTest, AnUnknownFormatIsRefusedWithAMessage) {
  Machine machine;
  ASSERT_TRUE(machine.Open().ok());
  ApplyBatch batch(StoreEpoch(1));
  batch.PutStored(MetaKey("format"), std::string("\x09\0\0\0", 4));
  ASSERT_TRUE(machine.Write(std::move(batch)).ok());
  machine.Close();
  const absl::Status opened = machine.Open();
  EXPECT_TRUE(absl::IsFailedPrecondition(opened)) << opened;
  EXPECT_THAT(std::string(opened.message()),
              HasSubstr("has format 9, and this program knows only formats 2 to 4"));
}

// A row moved under another key with all its bytes: LevelDB's checksums are right, ours is not.
TEST(StoreDamageTest, ARowUnderAWrongKeyIsFound) {
  Machine machine;
  ASSERT_TRUE(machine.Open().ok());
  ApplyBatch batch(StoreEpoch(1));
  batch.Put("a", runtime::Timestamp(5), "row of a");
  ASSERT_TRUE(machine.Write(std::move(batch)).ok());
  std::string sealed;
  ASSERT_TRUE(
      machine.database()->leveldb().Get({}, DataKey("a", runtime::Timestamp(5)), &sealed).ok());
  for (const std::string& wrong :
       {DataKey("b", runtime::Timestamp(5)), DataKey("a", runtime::Timestamp(6))}) {
    ASSERT_TRUE(machine.database()->leveldb().Put({}, wrong, sealed).ok());
  }
  for (const char* key : {"a", "b"}) {
    machine.Close();
    ASSERT_TRUE(machine.Open().ok());
    absl::StatusOr<View> view =
        Database::NewView(machine.database(), kDamagedGroup, Database::Installing::kRefused);
    EXPECT_TRUE(absl::IsDataLoss(view->Newest(key).status()));
    EXPECT_TRUE(machine.database()->damaged());
    EXPECT_TRUE(absl::IsDataLoss(view->Newest("c").status())) << "a damaged store serves nothing";
  }
}

// ---- The write-ahead log.

TEST(WriteAheadLogTest, ALogTruncatedAnywhereIsTrimmedToWholeRecords) {
  // Vary the batch sizes, to get whole records, fragments, and records that end near a block
  // boundary.
  runtime::Random random(3);
  Machine machine;
  ASSERT_TRUE(machine.Open().ok());
  std::set<size_t> ends;
  std::string path;
  for (const std::string& file : machine.disk().Paths()) {
    if (absl::EndsWith(file, ".log")) path = file;
  }
  const auto size = [&] {
    uint64_t bytes = 0;
    EXPECT_TRUE(machine.env().GetFileSize(path, &bytes).ok());
    return static_cast<size_t>(bytes);
  };
  ends.insert(0);
  ends.insert(size());
  while (size() < 60'000) {
    leveldb::WriteBatch batch;
    batch.Put("k", std::string(static_cast<size_t>(random.Uniform(0, 3000)), 'v'));
    ASSERT_TRUE(machine.database()->leveldb().Write({}, &batch).ok());
    ASSERT_TRUE(machine.database()->Sync(machine.database()->TakeUnsynced()).ok());
    ends.insert(size());
  }
  std::string log;
  ASSERT_TRUE(ReadWholeFile(&machine.env(), path, &log).ok());
  EXPECT_EQ(CleanLogPrefix(log), log.size());
  for (size_t cut = 0; cut < log.size(); cut += 1 + cut % 7) {
    const size_t clean = CleanLogPrefix(absl::string_view(log).substr(0, cut));
    ASSERT_EQ(clean, *std::prev(ends.upper_bound(cut))) << "cut at " << cut;
    std::string flipped = log;
    flipped[cut] = static_cast<char>(flipped[cut] ^ 0x10);
    ASSERT_EQ(CleanLogPrefix(flipped), *std::prev(ends.upper_bound(cut))) << "flipped at " << cut;
  }
}

}  // namespace
}  // namespace storage
