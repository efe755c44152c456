// Tests parts that are row files: how they are cut, checked, installed and overwritten (TX-FILE).

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/group.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/simulated/memory_scratch.h"
#include "storage/files/field.h"
#include "storage/files/row_cutter.h"
#include "storage/files/row_file_builder.h"
#include "storage/store/extents/extent_set.h"
#include "storage/store/guards/key_order.h"
#include "tests/txn/shard_replica.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/writes/sorted_rows.h"
#include "txn/gateway/writes/write_buffer.h"
#include "txn/kernel/stamp.h"
#include "txn/leader/shard.h"
#include "txn/shard/part.h"
#include "txn/shard/shard_records.h"

namespace txn {
namespace {

Key NumberedKey(absl::string_view index, int number) {
  return absl::StrCat(index, absl::Dec(number, absl::kZeroPad6));
}

std::string FilePartOf(const std::vector<Key>& keys) {
  std::string records;
  for (const Key& key : keys) AppendPartRecord({PartRecord::Kind::kRow, key, "file"}, &records);
  return *MakeFilePart(records, {.block_rows = 100}, storage::FileFormat::kPages);
}

std::vector<KeyRange> RangesOfFiles(const storage::View& view) {
  std::vector<KeyRange> ranges;
  for (const auto& extent : view.extents().all()) ranges.push_back(extent->keys);
  return ranges;
}

class StagedFiles : public testing::Test {
 protected:
  using enum CommandResult::Kind;

  CommandResult::Kind Do(const ShardCommand& command) { return shard_.Do(command, ++now_).kind; }
  // Returns the commit timestamp.
  int64_t CommitParts(uint64_t parts, std::vector<Write> writes = {}) {
    EXPECT_EQ(Do(Prepare{.id = id_,
                         .age = {},
                         .coordinator = GroupId(9),
                         .writes = std::move(writes),
                         .locks = {{"c", "g"}},
                         .parts = parts}),
              kPrepared);
    const int64_t committed = now_;
    Do(Resolve{id_, Outcome::Committed(Timestamp(committed))});
    return committed;
  }

  ShardReplica shard_{1, {.keys = {"b", "x"}, .generation = 1}};
  const TransactionId id_ = IdOf(1);
  int64_t now_ = 100;
};

TEST_F(StagedFiles, BecomeRowsAtTheCommitTimestampAndYieldToLaterWrites) {
  std::string later;
  AppendPartRecord({PartRecord::Kind::kRow, "d", "part"}, &later);
  AppendPartRecord({PartRecord::Kind::kDeletion, "e"}, &later);
  Do(Stage{id_, 2, later, {1}});
  for (int i = 0; i < 2; ++i) Do(Stage{id_, 1, FilePartOf({"c", "d", "e", "f"})});
  EXPECT_EQ(Do(Stage{id_, 3, FilePartOf({"w", "x"})}), kWrongRange);
  EXPECT_EQ(Do(Split{.generation = 1, .at = "f", .child = GroupId(77)}), kWrongRange);
  const int64_t s = CommitParts(2, {{"f", "prepare"}});
  {
    storage::View view = shard_.NewView();
    EXPECT_THAT(
        *shard_.state().staging().ReadWrites(id_, Timestamp(s), &view),
        testing::ElementsAre(Write{"c", "file"}, Write{"d", "file"}, Write{"e", "file"},
                             Write{"f", "file"}, Write{"d", "part"}, Write{"e", std::nullopt}));
  }
  for (int i = 0; i < 3; ++i) {
    shard_.Restore();
    Do(Unstage{id_});
  }
  EXPECT_TRUE(shard_.state().prepared().empty());
  for (const auto& [key, value] :
       std::map<Key, std::string>{{"c", "file"}, {"d", "part"}, {"e", "-"}, {"f", "prepare"}}) {
    EXPECT_EQ(shard_.Read(key, s - 1), "-");
    EXPECT_EQ(shard_.Read(key, s), value);
  }
}

TEST_F(StagedFiles, AreAdoptedOnlyIfNothingOverwritesThem) {
  std::string later;
  AppendPartRecord({PartRecord::Kind::kDeletion, "c2"}, &later);
  Do(Stage{id_, 1, FilePartOf({"c1", "c2", "c3"})});
  Do(Stage{id_, 2, FilePartOf({"d1", "d2", "d3"})});
  Do(Stage{id_, 3, FilePartOf({"e1", "e3"})});
  Do(Stage{id_, 4, later, {1}});
  CommitParts(4, {{"d2", "prepare"}, {"e2", "prepare"}});
  for (int i = 0; i < 5; ++i) {
    shard_.Restore();
    Do(Unstage{id_});
  }
  EXPECT_THAT(RangesOfFiles(shard_.NewView()),
              testing::ElementsAre(KeyRange{"e1", storage::KeyAfter("e3")}));
}

TEST_F(StagedFiles, CostLevelDbNothingForEachRow) {
  constexpr int kRows = 5000;
  std::vector<Key> keys(kRows);
  for (int i = 0; i < kRows; ++i) keys[static_cast<size_t>(i)] = NumberedKey("c", i);
  const uint64_t before = storage::KeyComparisons();
  Do(Stage{id_, 1, FilePartOf(keys)});
  const int64_t s = CommitParts(1);
  for (int i = 0; i < 2; ++i) Do(Unstage{id_});
  // Each entry takes several comparisons.
  EXPECT_LT(storage::KeyComparisons() - before, kRows / 5u);
  EXPECT_EQ(shard_.Read(keys.back(), s), "file");
  EXPECT_EQ(shard_.state().TakeInstalledBytes(), kRows * (keys[0].size() + 4));
}

TEST(CheckOfParts, RefusesEveryDamagedFileAndOneWithTimestampsOrWithoutRows) {
  const std::string part = FilePartOf({"c", "d", "e"});
  EXPECT_EQ(CheckPart(part), absl::OkStatus());
  for (size_t i = 1; i < part.size(); ++i) {
    std::string damaged = part;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    EXPECT_FALSE(CheckPart(damaged).ok()) << i;
    EXPECT_FALSE(CheckPart(part.substr(0, i)).ok()) << i;
  }
  storage::RowFileBuilder stamped({});
  ASSERT_TRUE(stamped.Add("c", "row", Timestamp(5)).ok());
  EXPECT_FALSE(CheckPart(part.front() + stamped.Finish()).ok());
  storage::RowFileBuilder history({}, {storage::FileFormat::kPages, Timestamp(5)});
  ASSERT_TRUE(history.Add("c", "row").ok());
  EXPECT_FALSE(CheckPart(part.front() + history.Finish()).ok());
  EXPECT_FALSE(CheckPart(FilePartOf({})).ok());
}

// The first two bytes of a key name its index.
class CutterOfShortIndexes final : public storage::RowCutter {
 public:
  storage::KeyCut CutKey(absl::string_view) const override { return {}; }
  void CutValue(absl::string_view, std::vector<storage::FieldCut>*) const override {}
  absl::string_view IndexOf(absl::string_view key) const override { return key.substr(0, 2); }
};

class FileLoads : public testing::Test {
 protected:
  static constexpr int kGateway = 4;
  struct Staged {
    std::vector<KeyRange> files;
    size_t records = 0;
    size_t bytes = 0;
  };

  explicit FileLoads(size_t parts_per_file = 8) : parts_per_file_(parts_per_file) {
    EXPECT_TRUE(Await(load_->Get({"a"}, LockMode::kShared)).ok());
  }

  template <typename T>
  T Await(runtime::Task<T> task) {
    return cluster_.Await(kGateway, std::move(task)).value();
  }
  runtime::Task<Transaction*> BeginOnNode() {
    std::unique_ptr<Transaction> transaction = cluster_.gateway(kGateway)->Begin();
    Transaction* const begun = transaction.get();
    cluster_.Begin(kGateway, BeOwner(std::move(transaction)));
    co_return begun;
  }

  void Put(const Key& key, const std::string& value = "a row of the load") {
    ASSERT_EQ(load_->Put(key, value), absl::OkStatus());
    expected_[key] = value;
  }
  void PutAll(absl::string_view index, int first, int count,
              const std::string& value = "a row of the load") {
    SortedRows rows;
    for (int i = first; i < first + count; ++i) {
      ASSERT_TRUE(rows.Add(NumberedKey(index, i), value));
      expected_[NumberedKey(index, i)] = value;
    }
    ASSERT_EQ(load_->PutAll(rows), absl::OkStatus());
  }
  void Delete(const Key& key) {
    ASSERT_EQ(load_->Delete(key), absl::OkStatus());
    expected_.erase(key);
  }
  // Returns what the leader of a group has staged by now.
  Staged StagedIn(int number = 1) {
    cluster_.RunFor(std::chrono::seconds(1));
    const GroupId group(static_cast<uint64_t>(number));
    paxos::Host* const host = cluster_.program(cluster_.AwaitLeader(number))->host();
    storage::View view = *host->store()->NewView(group);
    const std::vector<storage::StateEntry> parts =
        *view.ScanState({PartKey(load_->id(), 0), PartKey(load_->id(), UINT64_MAX)}, SIZE_MAX);
    Staged staged;
    for (const storage::StateEntry& part : parts) {
      staged.bytes += part.value.size();
      if (FileOfPart(part.value)) {
        staged.files.push_back(*SpanOfPart(part.value));
      } else {
        staged.records += DecodePart(part.value)->size();
      }
    }
    return staged;
  }
  std::vector<KeyRange> Adopted() {
    paxos::Host* const host = cluster_.program(cluster_.AwaitLeader(1))->host();
    return RangesOfFiles(*host->store()->NewView(GroupId(1)));
  }
  Staged Flush() {
    EXPECT_EQ(Await(load_->Flush()), absl::OkStatus());
    return StagedIn();
  }
  static void ExpectDisjointAndInOneIndex(std::vector<KeyRange> files) {
    std::ranges::sort(files, {}, &KeyRange::start);
    for (size_t i = 0; i < files.size(); ++i) {
      EXPECT_EQ(files[i].start.substr(0, 2), files[i].end.substr(0, 2));
      EXPECT_TRUE(i == 0 || files[i - 1].end <= files[i].start) << files[i].start;
    }
  }
  void ExpectToCommit() {
    const absl::StatusOr<Timestamp> committed = Await(load_->Commit());
    ASSERT_EQ(committed.status(), absl::OkStatus());
    for (auto& [key, value] : expected_) value = Stamped(value, *committed);
    std::map<Key, std::string> found;
    Transaction* const reader = Await(BeginOnNode());
    for (std::optional<KeyRange> rest = KeyRange(); rest;) {
      ScanPage page = *Await(reader->Scan({.range = *rest}, kNoLock));
      for (ScannedRow& row : page.rows) found[row.key] = std::move(row.value);
      rest = page.rest;
    }
    EXPECT_TRUE(found == expected_);
  }

  const size_t parts_per_file_;
  simulated::MemoryScratch scratch_;
  const CutterOfShortIndexes cutter_;
  // A run has about 250 rows.
  TransactionCluster cluster_{1,
                              {.gateway = {.write_bytes_max = 20'000,
                                           .scratch = &scratch_,
                                           .part_bytes = 2000,
                                           .file_bytes_min = 500,
                                           .parts_per_file = parts_per_file_,
                                           .files = {.cutter = &cutter_}}}};
  Transaction* const load_ = Await(BeginOnNode());
  std::map<Key, std::string> expected_;
};

TEST_F(FileLoads, StageSeveralStreamsAheadAndLogLessThanTheirRows) {
  for (int i = 0; i < 1000; ++i) {
    for (const char* stream : {"b1", "b2odd", "b2even"}) Put(NumberedKey(stream, i));
  }
  const Staged ahead = StagedIn();
  EXPECT_GE(ahead.files.size(), 9u);
  const Staged all = Flush();
  EXPECT_LE(all.files.size(), 15u);
  EXPECT_LT(all.records, 60u);
  EXPECT_LT(all.bytes, 3000u * 10);
  ExpectDisjointAndInOneIndex(all.files);
  ExpectToCommit();
}

TEST_F(FileLoads, OfSortedRowsSkipTheBufferOnceItIsFull) {
  for (int i = 0; i < 2000; i += 50) {
    for (const char* stream : {"b1", "b2odd", "b2even"}) PutAll(stream, i, 50);
  }
  EXPECT_EQ(load_->writes().writes().size(), 200u);
  Put(NumberedKey("b1", 2000));
  EXPECT_GE(StagedIn().files.size(), 6u);
  const Staged all = Flush();
  EXPECT_LT(all.records, 60u);
  ExpectDisjointAndInOneIndex(all.files);
  ExpectToCommit();
  EXPECT_EQ(Adopted().size(), all.files.size());
}

TEST_F(FileLoads, OfSortedRowsKeepTheLastWriteOfEachKey) {
  for (int i = 0; i < 3000; i += 300) PutAll("b1", i, 300);
  ASSERT_FALSE(StagedIn().files.empty());
  Delete(NumberedKey("b1", 5));
  Put(NumberedKey("b1", 3100), "early");
  PutAll("b1", 3000, 150, "over the buffer");
  PutAll("b1", 1000, 100, "over a file");
  PutAll("b1", 1090, 20, "over the open run");
  PutAll("b2", 0, 100, std::string(kPendingStamp));
  PutAll("b3", 0, 3, std::string(3000, 'x'));
  const Transaction::Savepoint savepoint = load_->Save();
  const std::map<Key, std::string> saved = expected_;
  for (int i = 0; i < 3000; i += 300) PutAll("b4", i, 300);
  cluster_.RunFor(std::chrono::seconds(1));
  load_->RollBackTo(savepoint);
  expected_ = saved;
  PutAll("b1", 2000, 100, "after the savepoint");
  Flush();
  PutAll("b1", 2050, 10, "after the parts");
  ExpectToCommit();
}

class LoadsOfTinyRuns : public FileLoads {
 protected:
  LoadsOfTinyRuns() : FileLoads(/*parts_per_file=*/500) {}
};

TEST_F(LoadsOfTinyRuns, LeaveTheRestForLargerFilesOnceTheyAreFarAhead) {
  // There are 200 runs, and the shards get no time meanwhile.
  for (int i = 0; i < 2400; ++i) Put(NumberedKey("b1", i), std::string(1900, 'x'));
  EXPECT_LT(Flush().files.size(), 110u);
}

TEST_F(FileLoads, InNoOrderBecomeDisjointFilesAtTheCommit) {
  for (int i = 0; i < 3000; ++i) Put(NumberedKey(i % 2 == 0 ? "b1" : "b2", i * 1117 % 3000));
  EXPECT_EQ(StagedIn().bytes, 0u);
  const Staged all = Flush();
  EXPECT_LT(all.records, 60u);
  ExpectDisjointAndInOneIndex(all.files);
  ExpectToCommit();
}

TEST_F(FileLoads, StillMakeFilesAfterTheirOrderEnds) {
  for (int i = 0; i < 1100; ++i) Put(NumberedKey("b1", i));
  for (int i = 0; i < 2000; ++i) Put(NumberedKey("b2", i * 1117 % 2000));
  EXPECT_LT(Flush().records, 60u);
  ExpectToCommit();
}

TEST_F(FileLoads, OverwriteTheirOwnFilesWithRecords) {
  for (int i = 0; i < 1000; ++i) Put(NumberedKey("b1", i));
  const size_t files = StagedIn().files.size();
  ASSERT_GT(files, 0u);
  for (int i = 0; i < 1500; ++i) {
    if (i % 5 == 0) {
      Delete(NumberedKey("b1", i));
    } else {
      Put(NumberedKey("b1", i), "second");
    }
  }
  const Staged all = Flush();
  EXPECT_GT(all.files.size(), files);
  ExpectDisjointAndInOneIndex(all.files);
  Put(NumberedKey("b1", 1499), "after the parts");
  Delete(NumberedKey("b1", 1498));
  ExpectToCommit();
  for (const KeyRange& file : Adopted()) EXPECT_GE(file.start, NumberedKey("b1", 1000));
}

TEST_F(FileLoads, KeepTheirFilesIfSomeNewKeysComeLate) {
  for (int i = 0; i < 2000; ++i) {
    Put(NumberedKey("b1", 2 * i));
    if (i % 50 == 49) Put(NumberedKey("b1", i));
  }
  ASSERT_FALSE(StagedIn().files.empty());
  const Staged all = Flush();
  ExpectToCommit();
  EXPECT_EQ(Adopted().size(), all.files.size());
}

TEST_F(FileLoads, KeepStampsLargeRowsAndShortStretchesAsRecords) {
  for (int i = 0; i < 230; ++i) Put(NumberedKey("b1", i));
  Put(NumberedKey("b1", 10), std::string(kPendingStamp) + "stamped");
  Put(NumberedKey("b1", 20), std::string(3000, 'x'));  // Two pieces and their row.
  Delete(NumberedKey("b1", 30));
  for (int i = 0; i < 3; ++i) Put(NumberedKey("b2", i));
  const Staged all = Flush();
  EXPECT_FALSE(all.files.empty());
  EXPECT_EQ(all.records, 8u);
  ExpectToCommit();
}

TEST_F(FileLoads, AreFoundThroughTheJournal) {
  const Timestamp before = load_->id().begun;
  for (int i = 0; i < 1000; ++i) Put(NumberedKey("b1", i));
  ExpectToCommit();
  ASSERT_FALSE(Adopted().empty());
  paxos::Host* const host = cluster_.program(cluster_.AwaitLeader(1))->host();
  JournalReader journal = MachineOf(host->FindGroup(GroupId(1))).journal().ReaderAfter(before);
  storage::View view = *host->store()->NewView(GroupId(1));
  size_t versions = 0;
  std::optional rest = storage::VersionQuery{.ranges = {{"b", "c"}}, .after = before};
  while (rest) {
    const storage::VersionPage page = *journal.Scan(&view, *rest, Timestamp::Max());
    versions += page.versions.size();
    rest = page.rest;
  }
  EXPECT_EQ(versions, 1000u);
}

TEST_F(FileLoads, EndTheirFilesAtShards) {
  for (char letter = 'b'; letter <= 'z'; ++letter) {
    for (int i = 0; i < 40; ++i) Put(NumberedKey(std::string(1, letter), i));
  }
  Flush();
  for (const int group : {1, 2, 3}) EXPECT_FALSE(StagedIn(group).files.empty());
  ExpectToCommit();
}

TEST_F(FileLoads, MakeNoFileBelowLevel3) {
  cluster_.world(kGateway).level().Set(runtime::Level::k2);
  for (int i = 0; i < 1000; ++i) Put(NumberedKey("b1", i));
  const Staged all = Flush();
  EXPECT_TRUE(all.files.empty());
  EXPECT_EQ(all.records, 1000u);
  ExpectToCommit();
}

TEST_F(FileLoads, ALeaderLogsNoDamagedFile) {
  std::string part = FilePartOf({"b1", "b2"});
  part[2] = static_cast<char>(part[2] ^ 1);  // Only a read of the block finds this.
  ASSERT_TRUE(SpanOfPart(part).ok());
  proto::StageRequest request;
  wire::Encode(load_->id(), request.mutable_stage()->mutable_id());
  request.mutable_stage()->set_part(part);
  GatewayCore& core = const_cast<GatewayCore&>(cluster_.gateway(kGateway)->core());
  const auto reply = Await(core.caller().Call(kStage, GroupId(1), request, MonotonicTime::Max()));
  EXPECT_THAT(reply.status().ToString(), testing::HasSubstr("malformed part"));
  EXPECT_EQ(StagedIn().bytes, 0u);
}

}  // namespace
}  // namespace txn
