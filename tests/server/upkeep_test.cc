// Tests whole nodes in the simulator: full disks, idle disks, and the usage counts of a cluster.
#include <gtest/gtest.h>
#include <leveldb/env.h>
#include <leveldb/helpers/memenv.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/simulated/simulated_disk.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "storage/work_reserve.h"
#include "tests/server/node_sql.h"
#include "tests/server/simulated_node.h"
#include "tests/walk_seeds.h"

namespace server {
namespace {

using runtime::NodeId;
using namespace std::chrono_literals;

// A Trio is a simulated cluster of three nodes with one shard.
class Trio {
 public:
  Trio(uint64_t seed, const AdjustNode& adjust) : universe_(seed, {.buggify = false}) {
    for (uint32_t node = 1; node <= 3; ++node) {
      AddMachine(&universe_, NodeId(node), /*shards=*/1, nullptr, /*shard_loops=*/1, adjust);
      AwaitOpen(node);
    }
    const auto has_three_voters = [this] {
      const auto& shards = FindNode(&universe_, NodeId(1))->node()->directory().known().shards();
      return shards.begin()->second.configuration.voters() == 3;
    };
    EXPECT_TRUE(universe_.RunUntil(has_three_voters, 120s));
  }

  simulated::Universe& universe() { return universe_; }
  simulated::SimulatedDisk& disk(uint32_t node) { return universe_.node(NodeId(node)).disk(); }
  std::string Sql(std::string text, uint32_t node = 1) {
    return absl::StrJoin(RunSql(&universe_, NodeId(node), std::move(text)), "\n");
  }
  void Restart(uint32_t node) {
    universe_.node(NodeId(node)).Crash();
    universe_.RunFor(100ms);
    universe_.node(NodeId(node)).Restart();
    AwaitOpen(node);
  }
  void SetDelay(runtime::Duration one_way) {
    for (uint32_t from = 1; from <= 3; ++from) {
      for (uint32_t to = 1; to <= 3; ++to) {
        if (from != to) universe_.link(NodeId(from), NodeId(to)).delay_min = one_way;
      }
    }
  }
  uint64_t BytesInFiles(uint32_t node, absl::string_view suffix) {
    uint64_t bytes = 0;
    for (const std::string& path : disk(node).Paths()) {
      simulated::SimulatedDisk::FilePtr file;
      if (absl::EndsWith(path, suffix) && disk(node).Open(path, &file).ok())
        bytes += file->data.size();
    }
    return bytes;
  }

 private:
  void AwaitOpen(uint32_t node) {
    const auto is_open = [&] {
      const SimulatedNode* const program = FindNode(&universe_, NodeId(node));
      return program != nullptr && program->open();
    };
    EXPECT_TRUE(universe_.RunUntil(is_open, 120s)) << "node " << node;
  }

  simulated::Universe universe_;
};

// --- Full disks ---

constexpr uint64_t kSmallDisk = 4 << 20;
constexpr uint64_t kLeastReserve = 512 << 10;

uint64_t FreeOn(const simulated::SimulatedDisk& disk) {
  const uint64_t size = disk.options().capacity_bytes;
  return size - std::min(size, disk.used_bytes());
}

// The simulator has only LevelDB's own compactions, so the memtables are small.
void UseSmallDisk(simulated::NodeWorld* world, NodeOptions* options) {
  world->disk().SetCapacity(kSmallDisk);
  paxos::HostOptions& host = options->host;
  host.store.write_buffer_bytes = 64 << 10;
  host.log.segment_bytes = 64 << 10;
  host.log_retained_bytes = 64 << 10;
  host.log_idle_bytes = 16 << 10;
  host.work_reserve = std::make_shared<storage::WorkReserve>(
      storage::WorkReserveOptions{.directory = "data",
                                  .bytes_min = kLeastReserve,
                                  .bytes_max = kSmallDisk / 2,
                                  .free_bytes = [world] { return FreeOn(world->disk()); },
                                  .used_bytes = [world] { return world->disk().used_bytes(); }});
}

bool SaysDiskFull(const std::string& answer) { return absl::StrContains(answer, "disk is full"); }

// This statement inserts rows that do not compress.
constexpr char kMoreRows[] =
    "INSERT INTO big SELECT sha512(x) || sha512(x || x) || sha512(x || x || x) "
    "FROM (SELECT random()::text::bytea AS x FROM generate_series(1, 150)) AS seeds";

// Inserts rows until the disks stay full. Returns false if they never do.
bool FillDisks(Trio* trio) {
  EXPECT_EQ(trio->Sql("CREATE TABLE big (pad bytea); CREATE TABLE small (n int, id serial)"), "");
  EXPECT_EQ(trio->Sql("INSERT INTO small VALUES (1)"), "");
  EXPECT_EQ(trio->Sql("SELECT 'made' FROM pg_create_logical_replication_slot('s', 'json')"),
            "made");
  for (int tries = 0, refusals = 0; tries < 500; ++tries) {
    refusals = SaysDiskFull(trio->Sql(kMoreRows)) ? refusals + 1 : 0;
    trio->universe().RunFor(refusals > 0 ? 3s : 250ms);
    if (refusals == 5) return true;
  }
  return false;
}

// Returns 0 if the node has released its work reserve. Nodes do not all do that at the same time.
uint64_t HeldReserve(Trio* trio, uint32_t node) { return trio->BytesInFiles(node, "work.spare"); }

bool MajorityHoldsReserve(Trio* trio) {
  int holders = 0;
  for (uint32_t node = 1; node <= 3; ++node) holders += HeldReserve(trio, node) > 0 ? 1 : 0;
  return holders >= 2;
}

// In the simulator, only further writes make LevelDB compact. A full disk takes these.
void WriteForASecond(Trio* trio) {
  trio->Sql("COMMENT ON TABLE small IS '" + std::string(20'000, 'x') + "'");
  trio->universe().RunFor(1s);
}

// PX-DISK-FULL: full disks still take DROP and its kin, and then have room again.
std::string WalkFullDisks(uint64_t seed) {
  Trio trio(seed, UseSmallDisk);
  if (!FillDisks(&trio)) return "the disks never stay full";
  const uint64_t full = trio.BytesInFiles(1, ".ldb");
  if (FreeOn(trio.disk(1)) + HeldReserve(&trio, 1) < 2 * kLeastReserve)
    return "rows have used the reserve";
  trio.Restart(2 + seed % 2);
  for (const char* text : {"DELETE FROM small", "TRUNCATE small RESTART IDENTITY",
                           "DO $$ BEGIN PERFORM pg_drop_replication_slot('s'); END $$",
                           seed % 2 == 1 ? "DROP TABLE big" : "TRUNCATE big"}) {
    if (const std::string error = trio.Sql(text); !error.empty()) {
      return absl::StrCat(text, " fails on a full disk: ", error);
    }
  }
  // The retention still keeps the rows.
  trio.universe().RunFor(10s);
  constexpr char kInsert[] = "INSERT INTO small VALUES (2)";
  if (!MajorityHoldsReserve(&trio) && !SaysDiskFull(trio.Sql(kInsert)))
    return "rows have used the reserve";
  EXPECT_EQ(trio.Sql("ALTER DATABASE isochron SET isochron.history_retention = '1s'"), "");
  for (int seconds = 0; !trio.Sql(kInsert).empty(); ++seconds) {
    if (seconds == 120) return "writes never resume";
    WriteForASecond(&trio);
  }
  for (uint32_t node = 1; node <= 3; ++node) {
    for (int seconds = 0; trio.BytesInFiles(node, ".ldb") > full / 2; ++seconds) {
      if (seconds == 120) return "the rows keep their space";
      WriteForASecond(&trio);
    }
    EXPECT_EQ(trio.Sql("SELECT n::text FROM small", node), "2");
  }
  return std::string(trio.universe().violation().message());
}

TEST(FullDiskWalk, DroppedRowsGiveTheirSpaceBack) { tests::WalkSeeds(5, WalkFullDisks); }

// Stores some rows. Another program then leaves `left` bytes on each disk, the reserve included.
void CrowdDisks(Trio* trio, uint64_t left) {
  EXPECT_EQ(trio->Sql("CREATE TABLE big (pad bytea)"), "");
  for (int i = 0; i < 12; ++i) EXPECT_EQ(trio->Sql(kMoreRows), "");
  trio->universe().RunFor(3s);
  for (uint32_t node = 1; node <= 3; ++node) {
    const uint64_t reserve = trio->BytesInFiles(node, ".spare");
    EXPECT_EQ(reserve, 2 * kLeastReserve);
    trio->disk(node).SetCapacity(trio->disk(node).used_bytes() - reserve + left);
  }
  trio->universe().RunFor(3s);
  EXPECT_TRUE(SaysDiskFull(trio->Sql(kMoreRows)));
}

TEST(FullDiskTest, DeletionsGetHalfOfWhatAnotherProgramLeaves) {
  Trio trio(1, UseSmallDisk);
  CrowdDisks(&trio, kLeastReserve * 7 / 8);
  EXPECT_EQ(trio.Sql("DELETE FROM big"), "");
  EXPECT_EQ(trio.Sql("SELECT count(*)::text FROM big"), "0");
  EXPECT_EQ(trio.universe().violation().message(), "");
}

// Their records lie in the stripes, among the keys of tables.
TEST(FullDiskTest, AuditedStatementsAndNotificationsUseTheReserve) {
  Trio trio(1, [](simulated::NodeWorld* world, NodeOptions* options) {
    UseSmallDisk(world, options);
    options->front.audit = sql::AuditOptions{.folder = "audit"};
  });
  EXPECT_EQ(trio.Sql("CREATE TABLE t (n int PRIMARY KEY) WITH (audit = 'all')"), "");
  EXPECT_EQ(trio.Sql("INSERT INTO t VALUES (1), (2), (3)"), "");
  CrowdDisks(&trio, kLeastReserve * 7 / 8);
  EXPECT_EQ(trio.Sql("SELECT count(*)::text FROM t"), "3");
  EXPECT_EQ(trio.Sql("DELETE FROM t WHERE n = 1"), "");
  EXPECT_EQ(trio.Sql("DELETE FROM big; NOTIFY c"), "");
  EXPECT_TRUE(SaysDiskFull(trio.Sql("INSERT INTO t VALUES (4); NOTIFY c")));
  EXPECT_EQ(trio.Sql("SELECT count(*)::text FROM isochron.audit_trail WHERE command = 'DELETE' "
                     "AND event = 'write'"),
            "1");
  EXPECT_EQ(trio.universe().violation().message(), "");
}

// A compaction that runs out of space leaves its output behind, and the disk without a free byte.
TEST(FullDiskTest, AFailedCompactionGivesItsSpaceBack) {
  Trio trio(1, UseSmallDisk);
  CrowdDisks(&trio, 2 * kLeastReserve);
  for (uint32_t node = 1; node <= 3; ++node) {
    simulated::SimulatedDisk& disk = trio.disk(node);
    ASSERT_TRUE(disk.Exists("data/store/000001/CURRENT"));
    const std::string path = "data/store/000001/999999.ldb";
    simulated::SimulatedDisk::FilePtr output;
    ASSERT_TRUE(disk.Create(path, &output).ok());
    ASSERT_TRUE(disk.Append(path, output, std::string(FreeOn(disk), 'x')).ok());
  }
  trio.universe().RunFor(10s);
  ASSERT_GT(FreeOn(trio.disk(1)), kLeastReserve);
  EXPECT_EQ(trio.Sql("SELECT count(*)::text FROM big"), "1800");
  EXPECT_EQ(trio.Sql("DELETE FROM big"), "");
  EXPECT_EQ(trio.universe().violation().message(), "");
}

// A store that tries the disk again has no reserve behind it.
TEST(FullDiskTest, ANodeRestartsAfterACompactionHasFilledBothReserves) {
  Trio trio(1, UseSmallDisk);
  EXPECT_EQ(trio.Sql("CREATE TABLE big (pad bytea)"), "");
  EXPECT_EQ(trio.Sql(kMoreRows), "");
  simulated::SimulatedDisk& disk = trio.disk(1);
  trio.universe().node(NodeId(1)).Crash();
  for (const std::string& path : disk.Paths()) {
    if (!absl::EndsWith(path, ".reserve") && !absl::EndsWith(path, ".spare")) continue;
    ASSERT_TRUE(disk.Remove(path).ok());
  }
  const std::string path = "data/store/000001/999999.ldb";
  simulated::SimulatedDisk::FilePtr output;
  ASSERT_TRUE(disk.Create(path, &output).ok());
  ASSERT_TRUE(disk.Append(path, output, std::string(FreeOn(disk), 'x')).ok());
  trio.universe().node(NodeId(1)).Restart();
  trio.universe().RunFor(10s);
  ASSERT_FALSE(disk.Exists(path));
  EXPECT_EQ(trio.Sql("SELECT count(*)::text FROM big"), "150");
  EXPECT_EQ(trio.universe().violation().message(), "");
}

TEST(WorkReserveTest, OnlyOtherProgramsLowerTheFloorOfDeletions) {
  const std::unique_ptr<leveldb::Env> files(leveldb::NewMemEnv(nullptr));
  uint64_t free = 0;
  uint64_t used = 0;
  storage::WorkReserve reserve({.directory = "data",
                                .bytes_min = 32,
                                .bytes_max = 256,
                                .free_bytes = [&free] { return free; },
                                .used_bytes = [&used] { return used; }});
  reserve.AddStored(1000);
  const auto room_at = [&](uint64_t now_free, uint64_t now_used) {
    free = now_free;
    used = now_used;
    return reserve.Update(files.get(), /*ran_out=*/false);
  };
  EXPECT_EQ(room_at(256, 1000), storage::Room::kDeletions);
  // The node's own writes leave half to compactions.
  EXPECT_EQ(room_at(128, 1128), storage::Room::kDeletions);
  EXPECT_EQ(room_at(127, 1129), storage::Room::kRecords);
  // They are compacted, and another program takes all but 100.
  EXPECT_EQ(room_at(100, 1000), storage::Room::kDeletions);
  EXPECT_EQ(room_at(49, 1051), storage::Room::kRecords);
  EXPECT_EQ(room_at(15, 1000), storage::Room::kRecords);
  EXPECT_EQ(room_at(7, 1000), storage::Room::kNone);
}

// --- Idle disks ---

TEST(IdleNodeTest, WritesOnlyItsVotes) {
  Trio trio(1, [](simulated::NodeWorld*, NodeOptions* options) {
    options->front.database.idle_after = 10s;
  });
  EXPECT_EQ(trio.Sql("CREATE TABLE t AS SELECT 1 AS n"), "");
  trio.universe().RunFor(30s);
  std::vector<uint64_t> syncs;
  std::vector<uint64_t> used;
  std::vector<uint64_t> in_store;
  for (uint32_t node = 1; node <= 3; ++node) {
    syncs.push_back(trio.disk(node).counts().syncs);
    used.push_back(trio.disk(node).used_bytes());
    in_store.push_back(trio.BytesInFiles(node, ".log"));
  }
  trio.universe().RunFor(30s);
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_LE(trio.disk(node).counts().syncs - syncs[node - 1], 31u) << node;
    EXPECT_LE(trio.disk(node).used_bytes() - used[node - 1], 31u * 4400) << node;
    EXPECT_EQ(trio.BytesInFiles(node, ".log"), in_store[node - 1]) << node;
  }
  // A node without a lease sees a change at once, and takes a lease again.
  EXPECT_EQ(trio.Sql("ALTER TABLE t ADD m text DEFAULT 'new'"), "");
  EXPECT_EQ(trio.Sql("SELECT m FROM t", 2), "new");
  trio.universe().RunFor(1s);
  Node* const second = FindNode(&trio.universe(), NodeId(2))->node();
  EXPECT_TRUE(second->front().database().core().schema_lease()->TrustedVersion().has_value());
}

// The nodes seem far from each other while they draw from a sequence and take an advisory lock.
TEST(IdleNodeTest, WritesNothingAtRest) {
  Trio trio(1, [](simulated::NodeWorld*, NodeOptions* options) {
    options->self.region = "eu";
    options->front.database.idle_after = 10s;
    options->host.rest_after = 3s;
  });
  trio.SetDelay(20ms);
  trio.universe().RunFor(15s);
  EXPECT_EQ(trio.Sql("CREATE TABLE t (id serial, n int); INSERT INTO t (n) VALUES (1)"), "");
  EXPECT_EQ(trio.Sql("SELECT pg_advisory_xact_lock(1)::text"), "");
  trio.SetDelay(50us);
  trio.universe().RunFor(30s);
  std::vector<uint64_t> syncs;
  syncs.reserve(3);
  for (uint32_t node = 1; node <= 3; ++node) syncs.push_back(trio.disk(node).counts().syncs);
  trio.universe().RunFor(30s);
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_EQ(trio.disk(node).counts().syncs, syncs[node - 1]) << node;
  }
  for (uint32_t node = 1; node <= 3; ++node) trio.Restart(node);
  EXPECT_EQ(trio.Sql("INSERT INTO t (n) VALUES (2) RETURNING id::text", 2), "2");
  EXPECT_EQ(trio.universe().violation().message(), "");
}

// --- Usage counts ---

TEST(UsageCountsTest, AreSummedAndResetOverAllNodes) {
  Trio trio(1, nullptr);
  EXPECT_EQ(trio.Sql("CREATE TABLE t (id int PRIMARY KEY)"), "");
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_EQ(trio.Sql(absl::StrCat("INSERT INTO t VALUES (", node, ")"), node), "");
    EXPECT_EQ(trio.Sql("SELECT id::text FROM t WHERE id = 1", node), "1");
  }
  constexpr char kCounts[] = "SELECT concat(n_tup_ins, ' ', idx_scan) FROM pg_stat_user_tables";
  EXPECT_EQ(trio.Sql(kCounts, 2), "3 3");
  trio.universe().node(NodeId(3)).Crash();
  EXPECT_EQ(trio.Sql(kCounts, 2), "2 2");
  EXPECT_EQ(trio.Sql("SELECT pg_stat_reset()", 1), "");
  EXPECT_EQ(trio.Sql(kCounts, 2), "0 0");
}

}  // namespace
}  // namespace server
