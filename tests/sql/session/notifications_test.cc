// Notifications in several shards, and across the finalize that changes their form (NOTIFY-ORDER).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/catalog/stripes.h"
#include "sql/engine/coordination/notification_store.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/standby_keys.h"
#include "storage/key_encoding.h"
#include "tests/sql/session/sql_cluster.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {
namespace {

using namespace std::chrono_literals;
using runtime::Level;
using testing::ElementsAre;

class NotifyingCluster {
 public:
  explicit NotifyingCluster(txn::TransactionClusterOptions options = {})
      : sql_(1, std::move(options)) {}

  SqlCluster& sql() { return sql_; }
  txn::TransactionCluster& nodes() { return sql_.cluster(); }
  // Each node has one such client.
  void Run(int node, const std::string& text) {
    sql_.client(absl::StrCat(node), node);
    EXPECT_EQ(sql_.Run(absl::StrCat(node), text).status(), absl::OkStatus()) << text;
  }
  // Returns the payloads that the node's client has now, or the SQLSTATE of their loss.
  std::vector<std::string> Heard(int node) {
    std::vector<std::string> payloads;
    while (true) {
      const auto messages = sql_.client(absl::StrCat(node))->session().TakeNotifications();
      if (!messages.ok()) return {ReportOf(messages.status()).sqlstate};
      if (messages->empty()) return payloads;
      for (const ChannelMessage& message : *messages) payloads.push_back(message.payload);
    }
  }
  // Runs the text in eight sessions at once, and returns the simulated time that they need.
  runtime::Duration RunInEight(const std::string& text) {
    std::vector<Client*> senders;
    senders.reserve(8);
    for (int i = 0; i < 8; ++i)
      senders.push_back(sql_.client(absl::StrCat("sender", i), 1 + i % 4));
    const runtime::MonotonicTime start = nodes().world(1).loop(0).Now();
    for (int i = 0; Client* const sender : senders) {
      const auto ended = std::make_shared<std::optional<bool>>();
      nodes().Begin(1 + i++ % 4, txn::KeepResult(sender->Run(text), ended));
    }
    nodes().RunFor(1ms);
    EXPECT_TRUE(nodes().RunUntil([&] { return std::ranges::none_of(senders, &Client::running); }));
    for (const Client* const sender : senders) EXPECT_EQ(sender->status(), absl::OkStatus());
    return nodes().world(1).loop(0).Now() - start;
  }
  // Returns the shards in which a range of these has a version.
  std::set<storage::GroupId> ShardsWritten(std::vector<storage::KeyRange> ranges) {
    txn::Gateway* const gateway = nodes().gateway(1);
    const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
    txn::VersionReader reader(reads.get(), {.ranges = std::move(ranges), .after = started_});
    const std::vector<storage::KeyVersion> versions = nodes().Await(1, reader.All())->value();
    std::set<storage::GroupId> shards;
    for (const storage::KeyVersion& version : versions)
      shards.insert(gateway->map().Find(version.key)->group);
    return shards;
  }
  std::set<storage::GroupId> ShardsOfStripes() {
    std::vector<storage::KeyRange> ranges;
    ranges.reserve(kStripes);
    for (uint32_t stripe = 0; stripe < kStripes; ++stripe)
      ranges.push_back(storage::PrefixRange(StripePrefix(stripe, Striped::kNotifications)));
    return ShardsWritten(std::move(ranges));
  }
  size_t CountStripedRows() {
    const std::unique_ptr<txn::ReadOnly> reads = nodes().gateway(1)->BeginReadOnly({});
    txn::RangeReader rows(reads.get(), {.range = changes::StandbyDataRanges({}).front()});
    rows.Keep([](const txn::ScannedRow& row) { return IsInStripe(row.key); });
    return nodes().Await(1, rows.Count())->value();
  }
  bool HasNumberedRows() {
    return !ShardsWritten({storage::PrefixRange(SystemPrefix(SystemRows::kNotifications))}).empty();
  }

 private:
  SqlCluster sql_;
  const runtime::Timestamp started_ = nodes().program(1)->truetime().Now().earliest;
};

runtime::Task<absl::StatusOr<Level>> FindStoredLevel(const Level* level) { co_return *level; }

TEST(Notifications, SendersShareTheirCommitWait) {
  constexpr runtime::Duration kCommitWait = 50ms;
  NotifyingCluster cluster({.epsilon = kCommitWait / 2});
  cluster.Run(1, "LISTEN c");
  cluster.RunInEight("NOTIFY other");  // The nodes get their schema leases.
  EXPECT_LT(cluster.RunInEight("NOTIFY c"), 3 * kCommitWait);
  cluster.nodes().RunFor(1s);
  EXPECT_THAT(cluster.Heard(1), testing::SizeIs(8));
  // With the counter of level 3, they take turns.
  for (const int node : {1, 2, 3, 4}) cluster.nodes().world(node).level().Set(Level::k3);
  EXPECT_GT(cluster.RunInEight("NOTIFY other"), 8 * kCommitWait);
}

TEST(Notifications, TheyAreWrittenInAllShardsAndHeardInOrder) {
  NotifyingCluster cluster;
  cluster.Run(4, "LISTEN c");
  std::vector<std::string> sent;
  for (int i = 0; i < 100; ++i)
    cluster.Run(1 + i % 3, absl::StrCat("NOTIFY c, '", sent.emplace_back(absl::StrCat(i)), "'"));
  cluster.nodes().RunFor(1s);
  EXPECT_EQ(cluster.Heard(4), sent);
  EXPECT_THAT(cluster.ShardsOfStripes(), testing::SizeIs(txn::TransactionCluster::kGroups));
  EXPECT_FALSE(cluster.HasNumberedRows());
}

TEST(Notifications, AWriterUsesAStripeInItsOwnShard) {
  NotifyingCluster cluster;
  cluster.Run(1, "CREATE TABLE t (id int PRIMARY KEY)");
  for (int i = 0; i < 40; ++i)
    cluster.Run(1, absl::StrCat("INSERT INTO t VALUES (", i, "); NOTIFY c"));
  const std::set<storage::GroupId> striped = cluster.ShardsOfStripes();
  EXPECT_THAT(striped, testing::SizeIs(1));
  EXPECT_EQ(striped, cluster.ShardsWritten(changes::StandbyDataRanges({})));
}

TEST(Notifications, TheirRowsAreDeletedAndAListenerThatLagsStillHearsThem) {
  NotifyingCluster cluster;
  cluster.Run(4, "LISTEN c");
  cluster.Run(4, "NOTIFY c, 'a'");
  using runtime::NodeId;
  cluster.nodes().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(4)}});
  // The first sweep of node 1 also takes the row that node 4 cannot delete.
  for (const auto& [payload, rows] : {std::pair("b", 2u), std::pair("c", 1u)}) {
    cluster.Run(1, absl::StrCat("NOTIFY c, '", payload, "'"));
    EXPECT_EQ(cluster.CountStripedRows(), rows);
    cluster.nodes().RunFor(3s);
    EXPECT_EQ(cluster.CountStripedRows(), 0u);
  }
  cluster.nodes().universe().Heal();
  cluster.nodes().RunFor(15s);
  EXPECT_THAT(cluster.Heard(4), ElementsAre("a", "b", "c"));
}

TEST(Notifications, AListenerHearsOnlyWhatFollowsItsListen) {
  NotifyingCluster cluster({.epsilon = 25ms});
  cluster.Run(4, "LISTEN other");  // Its node polls, and lags behind the next commit.
  cluster.Run(1, "NOTIFY c, 'before'");
  cluster.Run(4, "LISTEN c");
  cluster.Run(1, "NOTIFY c, 'after'");
  cluster.Run(4, "NOTIFY c, 'own'; LISTEN d; NOTIFY d, 'with its LISTEN'");
  EXPECT_THAT(cluster.Heard(4), ElementsAre("after", "own", "with its LISTEN"));
}

TEST(Notifications, ManyMessagesOfOneTransactionKeepTheirOrder) {
  NotifyingCluster cluster;
  cluster.Run(1, "LISTEN c");
  cluster.Run(1, "SELECT pg_notify('c', rpad(n::text, 200)) FROM generate_series(1, 12000) n");
  const std::vector<std::string> heard = cluster.Heard(1);
  ASSERT_THAT(heard, testing::SizeIs(12000));
  for (size_t i = 0; i < heard.size(); ++i) ASSERT_EQ(std::stoul(heard[i]), i + 1);
}

// These transactions have 156 MB together, which exceeds a window.
TEST(Notifications, ALargeWindowIsReadInParts) {
  constexpr size_t kMessages = 19'500;
  constexpr size_t kAtOnce = 300;
  NotifyingCluster cluster;
  txn::TransactionCluster& nodes = cluster.nodes();
  runtime::Timestamp after = nodes.program(1)->truetime().Now().earliest;
  for (size_t sent = 0; sent < kMessages; sent += kAtOnce) {
    cluster.Run(1, absl::StrCat("SELECT pg_notify('c', rpad(n::text, 7999)) FROM generate_series(",
                                sent + 1, ", ", sent + kAtOnce, ") n"));
  }
  const runtime::Timestamp end = nodes.program(1)->truetime().Now().earliest;
  ASSERT_LT(end - after, 5s);  // A longer window would end early anyway.
  size_t heard = 0;
  int windows = 0;
  for (; after < end; ++windows) {
    const NotificationWindow window =
        nodes.Await(1, ReadNotifications(&nodes.world(1).level(), nodes.gateway(1), after, end))
            ->value();
    for (const NotificationEntry& entry : window.entries) {
      for (const auto& message : entry.messages) ASSERT_EQ(std::stoul(message->payload), ++heard);
    }
    after = window.through;
  }
  EXPECT_GT(windows, 1);
  EXPECT_EQ(heard, kMessages);
}

// Node 1 learns of the finalize first. Node 2 sends without knowing of it, and node 4 listens.
TEST(Notifications, AFinalizeLosesAndRepeatsNone) {
  for (const Level before : {Level::k1, Level::k3}) {
    Level stored = before;
    NotifyingCluster cluster;
    const auto level = [&cluster](int node) { return &cluster.nodes().world(node).level(); };
    for (const int node : {1, 2, 3, 4}) level(node)->Set(before);
    for (const int node : {1, 4}) cluster.Run(node, "LISTEN c");
    cluster.Run(1, "NOTIFY c, 'a'");
    for (const int node : {1, 2, 3, 4}) {
      level(node)->SetPromised(Level::k4);
      level(node)->SetFinder([&stored] { return FindStoredLevel(&stored); });
    }
    cluster.Run(2, "NOTIFY c, 'b'");
    EXPECT_TRUE(cluster.HasNumberedRows());
    EXPECT_THAT(cluster.ShardsOfStripes(), testing::IsEmpty());

    stored = Level::k4;
    level(1)->Set(Level::k4);
    cluster.Run(1, "NOTIFY c, 'c'");
    cluster.Run(2, "NOTIFY c, 'd'");
    cluster.Run(1, "NOTIFY c, 'e'");
    cluster.nodes().RunFor(1s);
    for (const int node : {2, 3, 4}) level(node)->Set(Level::k4);
    cluster.Run(2, "NOTIFY c, 'f'");
    cluster.nodes().RunFor(1s);
    EXPECT_THAT(cluster.ShardsOfStripes(), testing::Not(testing::IsEmpty()));
    for (const int node : {1, 4})
      EXPECT_THAT(cluster.Heard(node), ElementsAre("a", "b", "c", "d", "e", "f"));
  }
}

TEST(Notifications, ANodeThatLagsBeyondTheHistoryEndsItsListeners) {
  txn::TransactionClusterOptions options;
  options.shards.machine.version_retention = 15s;
  NotifyingCluster cluster(options);
  cluster.Run(4, "LISTEN c");
  using runtime::NodeId;
  cluster.nodes().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(4)}});
  for (int i = 0; i < 60; ++i) {
    cluster.Run(1, "NOTIFY c");
    cluster.nodes().RunFor(2s);
  }
  cluster.nodes().universe().Heal();
  cluster.nodes().RunFor(15s);
  EXPECT_THAT(cluster.Heard(4), ElementsAre("54000"));
}

TEST(Stripes, EachFoundingShardHasOneAndNoStandbyGetsThem) {
  for (int shards = 1; shards <= int{kStripes}; ++shards) {
    for (const storage::KeyRange& range : FoundingRanges(shards)) {
      bool has_one = false;
      for (uint32_t stripe = 0; stripe < kStripes; ++stripe)
        has_one = has_one || range.Contains(storage::IdPrefix(IdOfStripe(stripe)));
      EXPECT_TRUE(has_one) << shards;
    }
  }
  for (uint32_t stripe = 0; stripe < kStripes; ++stripe) {
    EXPECT_GE(IdOfStripe(stripe) % kIdsPerPart, kTableIdsEnd);
    EXPECT_TRUE(changes::IsLocalToCluster(StripePrefix(stripe, Striped::kNotifications)));
    EXPECT_FALSE(IsInStripe(storage::IdPrefix(IdOfStripe(stripe) - 1)));
    EXPECT_FALSE(IsInStripe(storage::IdPrefix(IdOfStripe(stripe) + 1)));
  }
}

// A placement that took a stripe would draw the records of all other tables into its regions.
TEST(Stripes, NoPlacementSpansOne) {
  const Catalog empty(1, ObjectSet());
  const auto database = std::make_shared<DatabaseDefinition>(*empty.FindDatabase(kInitialDatabase));
  database->placements = {{.name = "eu"}};
  const auto placed_in = [](uint64_t part) {
    const auto table = std::make_shared<Table>();
    table->id = TableId(part * kIdsPerPart + storage::kFirstIdInPart);
    table->name = absl::StrCat("t", part);
    table->placement = "eu";
    return table;
  };
  // Stripe 0 ends part 6, and stripe 1 ends part 14.
  const Catalog catalog(
      2, {database, placed_in(5), placed_in(6), placed_in(7), placed_in(14), placed_in(42)});
  std::vector<bool> adjoins;
  for (const PlacedRange& keys : PlacedRanges(catalog)) adjoins.push_back(keys.adjoins);
  EXPECT_THAT(adjoins, ElementsAre(false, true, false, true, false));
}

}  // namespace
}  // namespace sql
