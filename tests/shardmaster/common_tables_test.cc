// Tests which tables the master gives local reads (SH-COMMON), and how it shares out the slices of
// a table without a key (SH-SLICES).
#include "shardmaster/kernel/splits/common_tables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "cluster/master.pb.h"
#include "shardmaster/kernel/decide.h"
#include "shardmaster/kernel/splits/cut.h"
#include "shardmaster/wants.h"
#include "storage/key_space.h"
#include "tests/shardmaster/followed_picture.h"
#include "tests/shardmaster/tenant_work.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using runtime::Random;
using testing::ElementsAre;
using testing::IsEmpty;
using namespace std::chrono_literals;

constexpr int64_t kPriceTable = 5;
constexpr uint64_t kPriceId = storage::kFirstIdInPart + kPriceTable;

// Node 1 leads shard 2 and is busy. The others are idle.
Picture BusyWith(const Work& work, uint64_t seed = 1) {
  Picture picture = WithTenantTables(6);
  Random random(seed);
  Picture::Shard& shard = picture.shards[1];
  shard.leader = NodeId(1);
  shard.load.requests = 4000;
  while (shard.load.samples.size() < 300) shard.load.samples.push_back(work(&random));
  for (Picture::Node& node : picture.nodes) {
    node.load = {.cpu = 0.2, .spare = 0.8, .counted = true, .uses = {{shard.group, 100, 600, 60}}};
  }
  picture.nodes[0].load.cpu = 1;
  picture.nodes[0].load.spare = 0;
  picture.nodes[0].load.strain = NodeLoad::Strain::kBusy;
  return picture;
}

// Half of the transactions read five prices. All read a row of their tenant in table 4.
txn::LoadSample WithPrices(Random* random) {
  const int64_t tenant = random->Uniform(0, kTenants - 1);
  txn::LoadSample sample = TransactionOf(tenant, 1 + static_cast<uint32_t>(tenant / 30), random);
  sample.touches.push_back({.key = RowKey(4, tenant)});
  for (int i = random->Chance(0.5) ? 5 : 0; i > 0; --i)
    sample.touches.push_back({.key = RowKey(kPriceTable, random->Uniform(0, 999))});
  return sample;
}

std::vector<uint64_t> ChosenIn(const Picture& picture) {
  return CommonTables::After(picture, Decide(picture));
}

// The prices have local reads, and shard 3 to themselves.
Picture WithCommonPrices() {
  Picture picture = WithTenantTables(6);
  picture.common = {kPriceId};
  AddWants({}, {.used = picture.used}, {}, &picture);
  FollowAll(&picture);
  return picture;
}

Picture::Shard* ShardOfPrices(Picture* picture) {
  return &*std::ranges::find(picture->shards, storage::KeySet(TableKeys(kPriceTable)),
                             &Picture::Shard::keys);
}

TEST(CommonTablesTest, ATableThatAllTenantsReadIsChosenAndOneOfTheTenantsIsNot) {
  for (uint64_t seed = 1; seed <= 10; ++seed)
    EXPECT_THAT(ChosenIn(BusyWith(WithPrices, seed)), ElementsAre(kPriceId)) << seed;
}

TEST(CommonTablesTest, ACopyForBalanceDoesNotPutOffRelief) {
  Picture picture = BusyWith(WithPrices);
  ASSERT_TRUE(picture.shards[1].configuration.AddLearner(NodeId(4)).ok());
  EXPECT_THAT(ChosenIn(picture), ElementsAre(kPriceId));
  picture.shards[1].load.samples.clear();
  EXPECT_THAT(Decide(picture),
              testing::Contains(testing::Field(&Order::kind, Order::Kind::kPromote)));
}

TEST(CommonTablesTest, ATableThatIsWrittenIsNotChosen) {
  Picture picture = BusyWith(WithPrices);
  picture.shards[1].load.samples[7].touches = {{.key = RowKey(kPriceTable, 3), .writes = true}};
  EXPECT_THAT(ChosenIn(picture), IsEmpty()) << "SH-COMMON: its writes would wait";
}

TEST(CommonTablesTest, NoTableIsChosenIfNoSplitWouldPayAnyway) {
  EXPECT_THAT(ChosenIn(BusyWith([](Random* random) {
                txn::LoadSample sample = WithPrices(random);
                for (txn::LoadSample::Touch& touch : sample.touches) {
                  if (touch.writes) touch.key = RowKey(0, random->Uniform(0, 99'999));
                }
                return sample;
              })),
              IsEmpty());
}

TEST(CommonTablesTest, NoTableIsChosenBelowLevel4OrAgainstAWishOrDuringABar) {
  Picture picture = BusyWith(WithPrices);
  picture.splits_into_sets = false;
  EXPECT_THAT(ChosenIn(picture), IsEmpty());
  picture = BusyWith(WithPrices);
  picture.cuts.push_back(RowKey(kPriceTable, 500));
  EXPECT_THAT(ChosenIn(picture), IsEmpty());
  picture = BusyWith(WithPrices);
  picture.not_common = {kPriceId};
  EXPECT_THAT(ChosenIn(picture), IsEmpty());
}

TEST(CommonTablesTest, ATableIsChosenIfTheTransactionsOfOtherShardsComeToReadIt) {
  Picture picture = BusyWith([](Random* random) {
    return txn::LoadSample{.client = NodeId(static_cast<uint32_t>(random->Uniform(1, 6))),
                           .touches = {{.key = RowKey(kPriceTable, random->Uniform(0, 999))}}};
  });
  EXPECT_THAT(ChosenIn(picture), IsEmpty()) << "they use no other shard, so a split will do";
  for (Picture::Node& node : picture.nodes)
    node.load.pairs = {{picture.shards[0].group, picture.shards[1].group, 600}};
  EXPECT_THAT(ChosenIn(picture), ElementsAre(kPriceId));
}

TEST(CommonTablesTest, TheTablesOnBothSidesOfItStayInOneShard) {
  Picture picture = WithCommonPrices();
  const auto has = [](const Picture::Shard& shard) { return shard.keys.Contains(TableKeys(0)); };
  const storage::KeySet& keys = std::ranges::find_if(picture.shards, has)->keys;
  EXPECT_TRUE(keys.Contains(TableKeys(7)));
  EXPECT_FALSE(keys.Overlaps(TableKeys(kPriceTable)));
}

TEST(CommonTablesTest, ATableThatIsDroppedOrGetsAWishIsNoLongerCommon) {
  for (const RangeWishes& wishes :
       {RangeWishes{.used = {TableKeys(0)}},
        RangeWishes{.used = {TableKeys(kPriceTable)}, .not_common = {kPriceId}},
        RangeWishes{.used = {TableKeys(kPriceTable)}, .apart = {TableKeys(kPriceTable)}},
        RangeWishes{.used = {TableKeys(kPriceTable)}, .places = {{TableKeys(kPriceTable), {}}}}}) {
    Picture picture = WithTenantTables(6);
    picture.common = {kPriceId};
    AddWants({}, wishes, {}, &picture);
    EXPECT_THAT(picture.common, IsEmpty());
    EXPECT_EQ(picture.edges.size(), 2 * wishes.apart.size());
  }
}

TEST(CommonTablesTest, FrequentWritesEndLocalReadsAndEachRelapseBarsThemLonger) {
  Picture picture = WithCommonPrices();
  Picture::Shard* const prices = ShardOfPrices(&picture);
  picture.nodes[3].load.local_reads[prices->group] = 2000;
  CommonTables judge;
  runtime::MonotonicTime now;
  const auto review = [&](runtime::Duration later) {
    picture.not_common.clear();
    now = now + later;
    picture.common = CommonTables::After(picture, judge.Review(now, &picture));
    return std::pair(!picture.common.empty(), !picture.not_common.empty());
  };
  prices->load.writes = 3;
  EXPECT_EQ(review(1s), std::pair(true, false));
  prices->load.writes = 6;
  for (const runtime::Duration bar : {15s, 60s}) {
    picture.common = {kPriceId};
    EXPECT_EQ(review(1s), std::pair(false, true)) << "SH-COMMON: its writes would wait";
    EXPECT_EQ(review(bar - 1s), std::pair(false, true));
    EXPECT_EQ(review(2s), std::pair(false, false));
  }
}

TEST(CommonTablesTest, ATableThatIsNoLongerReadLosesItsLocalReads) {
  Picture picture = WithCommonPrices();
  picture.nodes[3].load.local_reads[ShardOfPrices(&picture)->group] = 50;
  CommonTables judge;
  const runtime::MonotonicTime start;
  EXPECT_THAT(judge.Review(start, &picture), IsEmpty());
  EXPECT_THAT(judge.Review(start + 20min, &picture), IsEmpty());
  picture.nodes[3].load.local_reads.clear();
  EXPECT_THAT(judge.Review(start + 29min, &picture), IsEmpty());
  EXPECT_THAT(CommonTables::After(picture, judge.Review(start + 31min, &picture)), IsEmpty());
}

// Table 6 has no key. Its slices are the first 64 values, and its ordinary ids rise behind them.
TEST(SlicesTest, InsertsWithoutAKeyTieNothingAndEachPartGetsSlices) {
  Picture picture = BusyWith([next = 1000](Random* random) mutable {
    txn::LoadSample sample = OwnTenants(6)(random);
    sample.touches.push_back({.key = RowKey(6, next++), .writes = true});
    return sample;
  });
  const CutRequest request{.parts = {{}, {}, {}, {}}, .into_sets = true};
  EXPECT_GT(FindCut(picture, picture.shards[1], request).value_or(Cut()).share_cut, 0.5);
  picture.layout.slices = [](const storage::Key& start) {
    std::vector<storage::Key> keys;
    for (int64_t slice = 0; start == TableKeys(6).start && slice <= 64; ++slice)
      keys.push_back(RowKey(6, slice));
    return keys;
  };
  const Cut cut = FindCut(picture, picture.shards[1], request).value_or(Cut());
  ASSERT_EQ(cut.parts.size(), 4);
  EXPECT_EQ(cut.share_cut, 0);
  int64_t first = 0;
  for (const storage::KeySet& part : cut.parts) {
    EXPECT_EQ(part.Within({RowKey(6, 0), RowKey(6, 64)}),
              storage::KeySet(RowKey(6, first), RowKey(6, first + 16)))
        << "SH-SLICES";
    first += 16;
  }
}

}  // namespace
}  // namespace shardmaster
