// Tests where FindCut() divides a shard, and what the master says if no cut pays (SH-CUT).
#include "shardmaster/kernel/splits/cut.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "shardmaster/kernel/decide.h"
#include "shardmaster/kernel/placements.h"
#include "tests/shardmaster/followed_picture.h"
#include "tests/shardmaster/tenant_work.h"
#include "txn/kernel/lock_conflict.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using runtime::Random;
using testing::HasSubstr;

constexpr uint64_t kCutSeeds = 10;

Picture Sampled(const Work& work, uint64_t seed) {
  Picture picture = WithTenantTables(6);
  Random random(seed);
  ShardLoad& load = picture.shards[1].load;
  load.requests = 9000;
  while (load.samples.size() < 480) load.samples.push_back(work(&random));
  return picture;
}

Cut CutInto(uint32_t parts, const Picture& picture) {
  CutRequest request{.parts = {}, .into_sets = true};
  for (uint32_t node = 1; node <= parts; ++node) request.parts.push_back({1, NodeId(node)});
  return FindCut(picture, picture.shards[1], request).value_or(Cut());
}

size_t PartOf(const Cut& cut, const storage::Key& key) {
  const auto has = [&key](const storage::KeySet& part) { return part.Contains(key); };
  EXPECT_EQ(std::ranges::count_if(cut.parts, has), 1);
  return static_cast<size_t>(std::ranges::find_if(cut.parts, has) - cut.parts.begin());
}

// The share of new transactions that use several parts.
double ShareOfNewCut(const Cut& cut, const Work& work) {
  constexpr int kDraws = 1000;
  Random random(77);
  double several = 0;
  for (int i = 0; i < kDraws; ++i) {
    std::set<size_t> parts;
    for (const auto& touch : work(&random).touches) parts.insert(PartOf(cut, touch.key));
    several += parts.size() > 1 ? 1 : 0;
  }
  return several / kDraws;
}

std::string WhyWhole(const Work& work) {
  const Picture picture = Sampled(work, 1);
  return ExplainWholeShards(picture)[picture.shards[1].group];
}

TEST(CutTest, NoTenantIsCutAndEachGoesToItsClients) {
  for (uint64_t seed = 1; seed <= kCutSeeds; ++seed) {
    const Cut cut = CutInto(6, Sampled(OwnTenants(6), seed));
    EXPECT_EQ(ShareOfNewCut(cut, OwnTenants(6)), 0) << "SH-CUT: seed " << seed;
    int64_t away = 0;
    for (int64_t tenant = 0; tenant < kTenants; ++tenant)
      away += std::cmp_equal(PartOf(cut, RowKey(0, tenant)), 5 - tenant / 30) ? 0 : 1;
    EXPECT_LE(away, 10) << "seed " << seed;
    EXPECT_EQ(PartOf(cut, RowKey(7, 100)), 0) << "a table without samples stays";
  }
}

TEST(CutTest, WithClientsEverywhereThePartsAreEven) {
  for (uint64_t seed = 1; seed <= kCutSeeds; ++seed) {
    const Cut cut = CutInto(6, Sampled(AnyTenants(6), seed));
    EXPECT_EQ(ShareOfNewCut(cut, AnyTenants(6)), 0) << "SH-CUT: seed " << seed;
    EXPECT_LT(cut.busiest, 0.28) << "seed " << seed;
  }
}

TEST(CutTest, FewTenantsAreNotCutToFillMoreParts) {
  const Work work = [](Random* random) { return TransactionOf(random->Uniform(0, 2), 1, random); };
  const Cut cut = CutInto(6, Sampled(work, 1));
  EXPECT_EQ(ShareOfNewCut(cut, work), 0);
  EXPECT_EQ(std::ranges::count_if(cut.parts, &storage::KeySet::empty), 3);
}

// As in pgbench's own tables, where a branch has a block of tellers and of accounts.
TEST(CutTest, KeysThatOnlyRiseWithTheTenantGetBoundariesOfTheirOwn) {
  const Work work = [](Random* random) {
    const int64_t branch = random->Uniform(0, 11);
    txn::LoadSample sample;
    for (const auto& [table, rows] : {std::pair(0, 1), {1, 10}, {2, 100'000}})
      sample.touches.push_back(
          {RowKey(table, branch * rows + random->Uniform(0, rows - 1)), "", true});
    return sample;
  };
  for (uint64_t seed = 1; seed <= kCutSeeds; ++seed) {
    const Cut cut = CutInto(4, Sampled(work, seed));
    EXPECT_LT(ShareOfNewCut(cut, work), 0.07) << "seed " << seed;
    EXPECT_LT(cut.busiest, 0.45) << "seed " << seed;
  }
}

// As in TPC-C, where some transactions use another warehouse, and many read the items.
TEST(CutTest, StrayKeysDoNotMoveTheBoundaries) {
  const Work work = [](Random* random) {
    txn::LoadSample sample = TransactionOf(random->Uniform(0, 11), 1, random);
    if (random->Chance(0.1)) sample.touches[2].key = RowKey(2, random->Uniform(0, 11), 7);
    for (int items = random->Chance(0.45) ? 10 : 0; items > 0; --items)
      sample.touches.push_back({RowKey(4, random->Uniform(0, 99'999))});
    return sample;
  };
  const Work local = [](Random* random) {
    return TransactionOf(random->Uniform(0, 11), 1, random);
  };
  for (uint64_t seed = 1; seed <= kCutSeeds; ++seed) {
    const Cut cut = CutInto(4, Sampled(work, seed));
    EXPECT_EQ(ShareOfNewCut(cut, local), 0) << "seed " << seed;
    EXPECT_LT(cut.busiest, 0.6) << "seed " << seed;
    EXPECT_EQ(cut.tie, TableKeys(4));
    EXPECT_TRUE(cut.reads_tie);
  }
}

TEST(CutTest, ABorrowedBoundarySeparatesNoFamily) {
  // Only one tenant is used, so its rows are divided. In table 0 they are one family.
  const Work work = [](Random* random) {
    const int64_t table = random->Chance(0.9) ? 1 : 0;
    return txn::LoadSample{.touches = {{RowKey(table, 5, random->Uniform(0, 999))}}};
  };
  Picture picture = Sampled(work, 1);
  picture.layout.family_start = [](const storage::Key& key) {
    return TableKeys(0).Contains(key) ? key.substr(0, RowKey(0, 5).size()) : key;
  };
  const Cut cut = CutInto(4, picture);
  EXPECT_NE(PartOf(cut, RowKey(1, 5, 0)), PartOf(cut, RowKey(1, 5, 999)));
  EXPECT_EQ(PartOf(cut, RowKey(0, 5)), PartOf(cut, RowKey(0, 5, 999)));
}

TEST(CutTest, ABoundaryHasWholeValuesOfItsOwnTable) {
  const Work work = [](Random* random) {
    txn::LoadSample sample = TransactionOf(random->Uniform(0, 99) << 20, 1, random);
    if (random->Chance(0.02)) sample.touches.push_back({RowKey(5, int64_t{1} << 50)});
    return sample;
  };
  Picture picture = Sampled(work, 1);
  const size_t one_value = RowKey(0, 0).size();
  picture.layout.whole_values = [one_value](const storage::Key& key, size_t bytes) {
    return key.substr(0, std::max(bytes, one_value));
  };
  const Cut cut = CutInto(2, picture);
  for (int64_t table = 0; table < 4; ++table)
    EXPECT_EQ(cut.parts[1].Within(TableKeys(table)).span().start.size(), one_value);
  EXPECT_EQ(PartOf(cut, TableKeys(5).start), PartOf(cut, RowKey(5, int64_t{1} << 60)));
}

TEST(CutTest, IdlePartsWithManyRangesAreMergedAgain) {
  Picture picture = WithTenantTables(3);
  std::vector<std::vector<storage::KeyRange>> ranges(3);
  for (int64_t i = 0; i < 300; ++i) ranges[i % 3].push_back({RowKey(0, i), RowKey(0, i + 1)});
  for (uint64_t part = 1; part < 3; ++part) {
    Picture::Shard shard = picture.shards[1];
    shard.group = storage::GroupId(2 + part);
    shard.keys = storage::KeySet::Of(ranges[part]);
    picture.shards[1].keys = picture.shards[1].keys.Without(shard.keys);
    picture.shards.push_back(shard);
  }
  for (Picture::Shard& shard : picture.shards) shard.load.range_bytes.resize(shard.keys.size());
  FollowAll(&picture);
  EXPECT_EQ(picture.shards.size(), 2);
}

TEST(CutTest, OneTableIsCutAtTheMedianOfItsRequests) {
  // Nine requests in ten go to the last tenth of the keys. The true median is 9444.
  const Work work = [](Random* random) {
    const int64_t row =
        random->Chance(0.9) ? random->Uniform(9000, 9999) : random->Uniform(0, 8999);
    return txn::LoadSample{.touches = {{RowKey(0, row)}}};
  };
  const Cut cut = CutInto(2, Sampled(work, 1));
  EXPECT_EQ(PartOf(cut, RowKey(0, 9250)), 0);
  EXPECT_EQ(PartOf(cut, RowKey(0, 9650)), 1);
}

TEST(CutTest, TheReasonNamesWhatKeepsAShardWhole) {
  EXPECT_EQ(WhyWhole(AnyTenants(6)), "");
  EXPECT_THAT(WhyWhole([](Random* random) {
                return txn::LoadSample{
                    .touches = {{RowKey(0, random->Chance(0.95) ? 5 : random->Uniform(0, 9))}}};
              }),
              HasSubstr("of its requests are for one key"));
  EXPECT_THAT(WhyWhole([next = 0](Random*) mutable {
                return txn::LoadSample{.touches = {{RowKey(0, next++), "", true}}};
              }),
              HasSubstr("move along the keys"));
  EXPECT_THAT(WhyWhole(RandomTransfers(6)), HasSubstr(txn::PrintKeys(TableKeys(0))));
  const Work global_index = [](Random* random) {
    txn::LoadSample sample = AnyTenants(6)(random);
    sample.touches.push_back({RowKey(5, random->Uniform(0, 1 << 30)), "", true});
    return sample;
  };
  EXPECT_THAT(WhyWhole(global_index),
              testing::AllOf(HasSubstr(txn::PrintKeys(TableKeys(5))), HasSubstr("tenant's id")));
}

TEST(CutTest, ASplitForSizeCutsNoTenant) {
  Picture picture = Sampled(AnyTenants(6), 1);
  picture.nodes.resize(3);
  Picture::Shard& shard = picture.shards[1];
  shard.load.bytes = 17 * picture.rules.bytes_max;
  shard.load.middle = RowKey(2, 80, 50'000);
  const std::vector<Order> orders = Decide(picture);
  ASSERT_EQ(orders.at(0).kind, Order::Kind::kSplit);
  Follow(orders[0], &picture);
  const Cut cut{.parts = {picture.shards[1].keys, picture.shards[2].keys}};
  EXPECT_EQ(ShareOfNewCut(cut, AnyTenants(6)), 0);
  EXPECT_NE(PartOf(cut, RowKey(2, 70)), PartOf(cut, RowKey(2, 90)));
}

}  // namespace
}  // namespace shardmaster
