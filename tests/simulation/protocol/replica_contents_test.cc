// Tests that the comparison of replicas reads every version, and reports only real differences.
#include "simulation/protocol/frame/replica_contents.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/records.h"
#include "tests/storage/store_rig.h"

namespace simulation {
namespace {

using runtime::Timestamp;
using storage::StoreRig;
using Versions = std::vector<KeyVersion>;

KeyVersion Written(storage::Key key, int64_t at, std::optional<std::string> value) {
  return {std::move(key), {Timestamp(at), std::move(value)}};
}

KeyVersion Deleted(storage::Key key, int64_t at) { return Written(std::move(key), at, {}); }

// Writes `versions` to a new store, collects its garbage up to `horizon`, and reads `range` back.
ReplicaContents Replica(const Versions& versions, int64_t horizon = 0,
                        const storage::KeyRange& range = {}) {
  StoreRig rig(1);
  CHECK(rig.Open().ok());
  storage::ApplyBatch batch = rig.NewBatch();
  for (const auto& [key, version] : versions) {
    if (version.value.has_value()) {
      batch.Put(key, version.timestamp, *version.value);
    } else {
      batch.Delete(key, version.timestamp);
    }
  }
  paxos::AppliedState applied;
  applied.configuration = paxos::Configuration::Initial({runtime::NodeId(1)});
  batch.SetApplied(StoreRig::kGroup, paxos::EncodeAppliedState(applied));
  CHECK(rig.Write(std::move(batch)).ok());
  CHECK(rig.Run(rig.store().CollectGarbage(StoreRig::kGroup, {}, Timestamp(horizon), "")).ok());
  storage::View view = rig.NewView();
  absl::StatusOr<ReplicaContents> contents = ReadContents(&view, range);
  CHECK(contents.ok()) << contents.status();
  return *std::move(contents);
}

TEST(ReplicaContentsTest, HoldsEveryVersionInTheRange) {
  const std::string in_pieces = std::string(5 << 20, 'x') + "end";
  const Versions inside = {Deleted("b", 3), Written("b", 2, in_pieces), Written("b", 1, ""),
                           Written(std::string("b\0", 2), 1, "zero"), Written("c", 4, "last")};
  Versions all = inside;
  all.push_back(Written("a", 1, "before"));
  all.push_back(Written("d", 1, "after"));
  EXPECT_TRUE(std::ranges::equal(Replica(all, 0, {"b", "d"}).versions, inside));
}

TEST(ReplicaContentsTest, CollectedGarbageIsNoDifference) {
  const Versions versions = {Written("a", 1, "old"), Written("a", 4, "visible"),
                             Written("a", 9, "new"), Written("b", 1, "old"), Deleted("b", 5)};
  const ReplicaContents whole = Replica(versions);
  const ReplicaContents collected = Replica(versions, 5);
  ASSERT_EQ(collected.versions.size(), 2u);
  EXPECT_EQ(Difference(whole, collected), "");
  EXPECT_EQ(Difference(collected, whole), "");
}

TEST(ReplicaContentsTest, NamesTheRowThatLacksAVersion) {
  // Row b is deleted, but a read at the horizon still sees it.
  const Versions versions = {Written("a", 4, "visible"), Written("a", 9, "new"),
                             Written("b", 5, "visible"), Deleted("b", 6), Written("c", 7, "new")};
  const ReplicaContents whole = Replica(versions, 5);
  for (size_t lost = 0; lost < versions.size(); ++lost) {
    Versions rest = versions;
    std::erase(rest, versions[lost]);
    const ReplicaContents lacking = Replica(rest, 5);
    const std::string expected = "row '" + versions[lost].key + "' has other versions";
    EXPECT_EQ(Difference(whole, lacking), expected);
    EXPECT_EQ(Difference(lacking, whole), expected);
  }
}

TEST(ReplicaContentsTest, ComparesValuesAndTimestamps) {
  const ReplicaContents one = Replica({Written("a", 1, "v")});
  EXPECT_NE(Difference(one, Replica({Written("a", 1, "w")})), "");
  EXPECT_NE(Difference(one, Replica({Written("a", 2, "v")})), "");
}

}  // namespace
}  // namespace simulation
