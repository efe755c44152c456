// Tests the values behind gossip: the chunked map, the journal and the ring of neighbours.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cluster/directory/chunked_map.h"
#include "cluster/directory/directory_journal.h"
#include "cluster/directory/neighbours.h"
#include "runtime/base/random.h"

namespace cluster {
namespace {

using runtime::NodeId;
using storage::GroupId;

TEST(ChunkedMapTest, ActsLikeAMapAndLeavesItsCopiesAlone) {
  runtime::Random random(1);
  ChunkedMap<int64_t, int> map;
  std::map<int64_t, int> model;
  std::vector<std::pair<ChunkedMap<int64_t, int>, std::map<int64_t, int>>> copies;
  for (int step = 0; step < 12'000; ++step) {
    const int64_t key = step < 500 ? 2 * step : random.Uniform(0, 1200);
    if (step < 500 || random.Chance(step < 4000 ? 0.8 : 0.001)) {
      map.Put(key, step);
      model[key] = step;
    } else {
      map.Erase(key);
      model.erase(key);
    }
    const int64_t probe = random.Uniform(0, 1200);
    ASSERT_EQ(map.lower_bound(probe) == map.end(), model.lower_bound(probe) == model.end());
    ASSERT_EQ(map.contains(probe), model.contains(probe));
    if (step % 400 == 0) copies.emplace_back(map, model);
  }
  for (const auto& [copy, expected] : copies) {
    using Entries = std::vector<std::pair<int64_t, int>>;
    EXPECT_EQ(copy.size(), expected.size());
    EXPECT_EQ(Entries(copy.begin(), copy.end()), Entries(expected.begin(), expected.end()));
    EXPECT_EQ(Entries(copy.rbegin(), std::reverse_iterator(copy.begin())),
              Entries(expected.rbegin(), expected.rend()));
  }
}

ShardRecord ShardAt(uint64_t group, uint64_t generation, storage::KeySet keys) {
  return {.group = GroupId(group),
          .descriptor = {.keys = std::move(keys), .generation = generation}};
}

TEST(ShardTableTest, RoutesAcrossGapsAndMerges) {
  ShardTable table;
  table.Merge(ShardAt(1, 2, {"", "f"}));
  table.Merge(ShardAt(2, 1, {"m", ""}));
  EXPECT_TRUE(table.HasGapBehind(GroupId(1)));
  EXPECT_EQ(table.Find("g")->range, (storage::KeyRange{"", "m"}));
  EXPECT_EQ(table.FindBelow("m")->group, GroupId(1));
  EXPECT_EQ(table.FindBelow("")->group, GroupId(2));
  EXPECT_TRUE(table.Merge(ShardAt(2, 2, {"m", "m"})));
  EXPECT_FALSE(table.Merge(ShardAt(2, 1, {"m", ""})));
  EXPECT_EQ(table.Find("x")->group, GroupId(1));
}

TEST(ShardTableTest, RoutesEachRangeOfAShard) {
  ShardTable table;
  table.Merge(ShardAt(1, 2, storage::KeySet::Of({{"", "f"}, {"m", "t"}})));
  table.Merge(ShardAt(2, 1, {"f", "m"}));
  EXPECT_EQ(table.Find("g")->group, GroupId(2));
  EXPECT_EQ(table.Find("p")->group, GroupId(1));
  EXPECT_EQ(table.Find("p")->range, (storage::KeyRange{"m", ""}));
  EXPECT_EQ(table.FindGroup(GroupId(1))->range, (storage::KeyRange{"", "t"}));
  EXPECT_TRUE(table.HasGapBehind(GroupId(1)));
  table.Merge(ShardAt(1, 3, {"", "f"}));
  EXPECT_EQ(table.Find("p")->group, GroupId(2));
  EXPECT_FALSE(table.HasGapBehind(GroupId(1)));
  EXPECT_TRUE(table.HasGapBehind(GroupId(2)));
}

TEST(DirectoryJournalTest, SendsChangesOrElseTheBlocksThatDiffer) {
  Directory known;
  for (uint64_t group = 1; group <= 1000; ++group) known.Merge(ShardAt(group, 1, {}));
  DirectoryJournal ahead(known, 2);
  const DirectoryJournal behind(known, 2);
  EXPECT_TRUE(ahead.Differences(behind.sums(), 0).records.shards().empty());
  for (const uint64_t group : {200, 201, 900}) ahead.Merge(ShardAt(group, 2, {}));
  EXPECT_EQ(ahead.ChangesSince(2)->shards().size(), 2);
  EXPECT_EQ(ahead.ChangesSince(1), std::nullopt);
  const DirectoryJournal::Page first = ahead.Differences(behind.sums(), 0);
  EXPECT_EQ(first.records.shards().size(), 128);
  const DirectoryJournal::Page last = ahead.Differences(behind.sums(), first.next_block.value());
  EXPECT_EQ(last.next_block, std::nullopt);
  known.Merge(first.records);
  known.Merge(last.records);
  EXPECT_EQ(DirectoryJournal(known, 2).sums(), ahead.sums());
}

TEST(NeighboursTest, AreFewAndReachBeyondAZoneWithHalfOfTheNodes) {
  Directory directory;
  for (uint32_t count = 1; count <= 64; ++count) {
    directory.Merge(NodeRecord{.node = NodeId(count), .zone = absl::StrCat(count % 2)});
    for (uint32_t node = 2; node <= count; node += 2) {
      const std::set<NodeId> neighbours = NeighboursOf(directory, NodeId(node));
      ASSERT_EQ(neighbours.size(), std::min<size_t>(count - 1, kNeighboursMax));
      ASSERT_FALSE(neighbours.contains(NodeId(node)));
      ASSERT_TRUE(std::ranges::any_of(neighbours, [](NodeId one) { return one.value() % 2 == 1; }));
    }
  }
  const std::set<NodeId> silent = NeighboursOf(directory, NodeId(1));
  const std::set<NodeId> others = NeighboursOf(directory, NodeId(1), silent);
  EXPECT_EQ(others.size(), kNeighboursMax);
  EXPECT_EQ(std::ranges::find_first_of(others, silent), others.end());
}

}  // namespace
}  // namespace cluster
