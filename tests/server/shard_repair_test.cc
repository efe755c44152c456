// Tests the repair of a shard whose outcomes lie in pages (PX-LAST-COPY, TX-ONCE).
#include "server/shard_repair.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "runtime/base/check.h"
#include "runtime/simulated/simulated_env.h"
#include "storage/coding.h"
#include "storage/repair/generation_writer.h"
#include "storage/store/guards/generation.h"
#include "storage/store/stored_key.h"
#include "txn/shard/shard_records.h"

namespace server {
namespace {

// The store has two pages, with the commits 10, 20, 30 and 40, 50. The shard's own record is lost.
class RepairWithPages : public testing::Test {
 protected:
  static constexpr storage::GroupId kShard{1};

  RepairWithPages() {
    replica_.group = kShard;
    replica_.known.generation = 1;
    AddPage({10, 20, 30});
    AddPage({40, 50});
  }

  static txn::TransactionId Id(int64_t begun) {
    return {runtime::Timestamp(begun), runtime::NodeId(1), 7};
  }
  static txn::Outcome CommitOf(int64_t begun) {
    return txn::Outcome::Committed(runtime::Timestamp(begun + 1));
  }
  static std::string Stored(absl::string_view key) { return storage::StateKey(kShard, key); }

  // Follows docs/formats.md, "A shard".
  void AddPage(std::initializer_list<int64_t> begun) {
    std::string page;
    int64_t last = 0;
    for (const int64_t one : begun) {
      storage::AppendVarint(static_cast<uint64_t>(one - last), &page);
      page += "\x01\x07\x01\x01";  // The gateway, the sequence number, and a commit 1 ns later.
      last = one;
    }
    state_[txn::OutcomePageKey(Id(last))] = page;
  }
  void AddShardRecord(const txn::OutcomeMarks& marks) {
    state_[std::string(txn::kShardMetaKey)] =
        txn::EncodeShardMeta({.descriptor = replica_.known, .marks = marks});
  }
  void AddPrepared(int64_t begun) {
    txn::PreparedTransaction prepared;
    prepared.id = Id(begun);
    prepared.age = txn::Age::Of(prepared.id);
    prepared.coordinator = storage::GroupId(2);
    state_[txn::PreparedKey(prepared.id)] = txn::EncodePrepared(prepared);
  }
  void LogCommitOf(int64_t begun) {
    paxos::AcceptedEntry& logged = replica_.log.emplace_back();
    logged.slot = paxos::Slot(replica_.log.size());
    logged.entry.kind = paxos::EntryKind::kCommand;
    logged.entry.timestamp = runtime::Timestamp(100 + begun);
    logged.entry.command = std::make_shared<const std::string>(
        txn::EncodeCommand(txn::Resolve{.id = Id(begun), .outcome = CommitOf(begun)}));
  }

  ShardRepair Plan() {
    const std::string generation = storage::NewestGeneration(&files_, "store").value();
    {
      auto writer = storage::GenerationWriter::Open(&files_, generation, options_).value();
      for (const auto& [key, value] : state_) writer.Put(Stored(key), value);
      CHECK(writer.Finish({}).ok());
    }
    const auto store =
        storage::Salvage::Open(&files_, generation, storage::Salvage::Logs::kPrefix).value();
    return PlanShardRepair(replica_, store.get()).value();
  }
  txn::TransactionId NewestAfterRepair() {
    const std::optional<std::string> record = Plan().changes.at(Stored(txn::kShardMetaKey));
    return txn::DecodeShardMeta(record.value_or("")).value().marks.newest;
  }

 private:
  simulated::Recorder recorder_{1, runtime::Timestamp(0)};
  simulated::SimulatedDisk disk_{&recorder_, runtime::NodeId(1), {}, 1};
  simulated::SimulatedEnv files_{&disk_};
  const storage::StoreOptions options_{.directory = "store"};
  std::map<std::string, std::string> state_;
  StrandedReplica replica_;
};

TEST_F(RepairWithPages, ANewShardRecordCoversAllPages) { EXPECT_EQ(NewestAfterRepair(), Id(50)); }

TEST_F(RepairWithPages, AnOldShardRecordIsRaisedToTheLastPage) {
  AddShardRecord({.newest = Id(30)});
  EXPECT_EQ(NewestAfterRepair(), Id(50));
}

TEST_F(RepairWithPages, AShardRecordAboveAllPagesStays) {
  AddShardRecord({.newest = Id(60)});
  EXPECT_EQ(NewestAfterRepair(), Id(60));
}

TEST_F(RepairWithPages, APreparedRecordIsDroppedOnlyIfAPageHasItsOutcome) {
  const std::map<int64_t, bool> ended = {{5, false}, {10, true}, {25, false},
                                         {30, true}, {40, true}, {55, false}};
  for (const auto& one : ended) AddPrepared(one.first);
  const ShardRepair plan = Plan();
  for (const auto& [begun, dropped] : ended) {
    EXPECT_EQ(plan.changes.contains(Stored(txn::PreparedKey(Id(begun)))), dropped) << begun;
  }
  EXPECT_EQ(plan.lost_transactions, 0u);
}

TEST_F(RepairWithPages, ACommitInTheLogIsLostOnlyIfNoPageHasIt) {
  for (const int64_t begun : {20, 35, 50}) LogCommitOf(begun);
  const ShardRepair plan = Plan();
  EXPECT_EQ(plan.lost_transactions, 1u);
  EXPECT_EQ(plan.changes.at(Stored(txn::OutcomeKey(Id(35)))), txn::EncodeOutcome(CommitOf(35)));
  EXPECT_FALSE(plan.changes.contains(Stored(txn::OutcomeKey(Id(20)))));
  EXPECT_FALSE(plan.changes.contains(Stored(txn::OutcomeKey(Id(50)))));
}

// The replay will not find an outcome that the sweep has passed, so it needs a record.
TEST_F(RepairWithPages, ASweptOutcomeInAPageDoesNotCount) {
  AddShardRecord({.forgotten_before = Id(30).begun, .swept_before = Id(30), .newest = Id(50)});
  for (const int64_t begun : {20, 30}) LogCommitOf(begun);
  const ShardRepair plan = Plan();
  EXPECT_TRUE(plan.changes.contains(Stored(txn::OutcomeKey(Id(20)))));
  EXPECT_FALSE(plan.changes.contains(Stored(txn::OutcomeKey(Id(30)))));
}

}  // namespace
}  // namespace server
