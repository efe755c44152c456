// The rescue of a lone replica whose staged parts are damaged (PX-LAST-COPY).
#include "txn/shard/vacant_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "paxos/store_rescue.h"
#include "runtime/simulated/simulated_env.h"
#include "storage/repair/generation_writer.h"
#include "storage/store/guards/generation.h"
#include "storage/store/guards/whole_file.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {
namespace {

// One table holds six parts of each of two transactions. The first transaction is installed, and
// the second has its parts 3 to 5 left. The deletions of the other parts are lost.
class DamagedParts : public testing::Test {
 protected:
  static constexpr GroupId kShard{1};
  static constexpr uint64_t kParts = 6;

  DamagedParts() {
    runtime::Random random(1);
    auto writer = storage::GenerationWriter::Open(&files_, Generation(), options_).value();
    for (uint64_t i = 0; i < 2 * kParts; ++i) {
      std::string& part = parts_.emplace_back();
      while (part.size() < 70'000) part.push_back(static_cast<char>(random.Next()));
      writer.Put(KeyOfPart(i), part);
    }
    wire::proto::StagedRecord summary;
    summary.set_parts(kParts);
    summary.set_next(3);
    writer.Put(storage::StateKey(kShard, StagedKey(Id(1))), summary.SerializeAsString());
    EXPECT_TRUE(writer.Finish({}).ok());
  }

  static TransactionId Id(uint64_t number) { return {Timestamp(1), runtime::NodeId(1), number}; }
  static std::string KeyOfPart(uint64_t i) {
    return storage::StateKey(kShard, PartKey(Id(i / kParts), i % kParts));
  }
  std::string Generation() { return storage::NewestGeneration(&files_, "store").value(); }

  void Damage(uint64_t part) {
    // Opening the store moves its log into a table.
    ASSERT_TRUE(storage::GenerationWriter::Open(&files_, Generation(), options_).ok());
    for (const std::string& path : disk_.Paths()) {
      if (!path.ends_with(".ldb")) continue;
      const size_t at = storage::ReadWholeFile(&files_, path)->value().find(parts_[part]);
      if (at != std::string::npos && disk_.FlipBit(path, 8 * at)) return;
    }
    FAIL() << "no table has the part";
  }

  // Returns the parts in the new generation, and sets `refused_`.
  std::vector<uint64_t> Rescue() {
    paxos::ReplicaCensus census;
    census.replicas[kShard].lone = true;
    EXPECT_TRUE(paxos::RescueStore(&files_, options_, census, FindVacantState).ok());
    const auto store =
        storage::Salvage::Open(&files_, Generation(), storage::Salvage::Logs::kPrefix).value();
    refused_ = !store->RecordedDamage()->empty();
    std::vector<uint64_t> found;
    for (uint64_t i = 0; i < parts_.size(); ++i) {
      if (store->Find(KeyOfPart(i)).value() == parts_[i]) found.push_back(i);
    }
    return found;
  }

  simulated::Recorder recorder_{1, Timestamp(0)};
  simulated::SimulatedDisk disk_{&recorder_, runtime::NodeId(1), {}, 1};
  simulated::SimulatedEnv files_{&disk_};
  const storage::StoreOptions options_{.directory = "store"};
  std::vector<std::string> parts_;
  bool refused_ = false;
};

TEST_F(DamagedParts, OfAnEndedTransactionCostNothing) {
  Damage(2);
  EXPECT_THAT(Rescue(), testing::ElementsAre(9, 10, 11));
  EXPECT_FALSE(refused_);
}

TEST_F(DamagedParts, ThatAreAlreadyInstalledCostNothing) {
  Damage(7);
  EXPECT_THAT(Rescue(), testing::ElementsAre(9, 10, 11));
  EXPECT_FALSE(refused_);
}

TEST_F(DamagedParts, ThatAreStillNeededStopTheShard) {
  Damage(10);
  EXPECT_THAT(Rescue(), testing::IsEmpty());
  EXPECT_TRUE(refused_);
}

}  // namespace
}  // namespace txn
