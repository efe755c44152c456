// The node of a schema change fails at each of its commits, briefly or for good (SC-CLAIM).
#include <gtest/gtest.h>

#include <iterator>
#include <memory>
#include <optional>
#include <string>

#include "sql/engine/catalog/key_space.h"
#include "storage/key_encoding.h"
#include "tests/sql/migration/schema_cluster.h"
#include "tests/walk_seeds.h"

namespace sql {

namespace {

using namespace std::chrono_literals;

constexpr int kChanger = 4;  // This node has no replicas.

enum class Fault : uint8_t { kCrash, kPause, kDeaf, kMute };
struct Outage {
  Fault fault;
  runtime::Duration length;
};
// A commit gives up after 10 s, and a claim expires after 15 s. A minute allows for a sweep.
constexpr Outage kOutages[] = {{Fault::kCrash, 0s},
                               {Fault::kPause, 60s},
                               {Fault::kDeaf, 11s},
                               {Fault::kMute, 11s},
                               {Fault::kDeaf, 60s}};

struct Moment {
  const char* probe;
  uint64_t visit;
};
// The first step of a build claims the table, and the second writes entries.
constexpr Moment kMoments[] = {{"sql.wait.build_step", 1},
                               {"sql.wait.build_step", 2},
                               {"sql.wait.schema_commit", 1},
                               {"sql.wait.removal", 1}};

bool RunTo(const Moment& moment, txn::TransactionCluster* cluster) {
  const auto visits = [&] {
    const auto& probes = cluster->universe().probes();
    return probes.contains(moment.probe) ? probes.at(moment.probe) : 0;
  };
  const uint64_t wanted = visits() + moment.visit;
  return cluster->RunUntil([&] { return visits() >= wanted; });
}

void Suffer(const Outage& outage, SchemaCluster* sql) {
  if (outage.fault == Fault::kCrash) return sql->Crash(kChanger);
  simulated::Universe& universe = sql->cluster().universe();
  simulated::NodeWorld& node = sql->cluster().world(kChanger);
  const auto cut_links = [&](bool cut) {
    for (const auto& [peer, world] : universe.nodes()) {
      if (peer == node.node()) continue;
      universe.link(peer, node.node()).cut = cut && outage.fault == Fault::kDeaf;
      universe.link(node.node(), peer).cut = cut && outage.fault != Fault::kDeaf;
      // This also loses the commit request that is under way.
      if (cut && outage.fault == Fault::kMute) universe.BreakConnection(node.node(), peer);
    }
  };
  cut_links(true);
  if (outage.fault == Fault::kPause) node.Pause();
  universe.RunFor(outage.length);
  if (outage.fault == Fault::kPause) node.Resume();
  cut_links(false);
}

runtime::Task<absl::StatusOr<txn::ScanPage>> ReadRecords(txn::Gateway* gateway, SystemRows kind) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
  const txn::ScanQuery query{.range = storage::PrefixRange(SystemPrefix(kind))};
  co_return co_await reads->Scan(query);
}

std::string WalkInterruptedChange(uint64_t seed) {
  SchemaCluster sql(seed);
  sql.Run(1,
          "create table t (a int primary key, b int); create index old on t (b);"
          "insert into t select i, i from generate_series(1, 30) i");
  const auto answer = std::make_shared<std::optional<std::string>>();
  const char* const change =
      "begin; set isochron.online_build_rows = 0;"
      "create unique index new on t (b); drop index old; commit";
  sql.cluster().Begin(kChanger, txn::KeepResult(sql.Start(kChanger, change), answer));
  if (!RunTo(kMoments[seed % std::size(kMoments)], &sql.cluster())) return "no such moment";
  const Outage& outage = kOutages[seed % std::size(kOutages)];
  Suffer(outage, &sql);
  // No statement uses the table, so the other nodes must find the work themselves.
  sql.cluster().RunFor(70s);

  if (!answer->has_value() && outage.fault != Fault::kCrash) return "the change hangs";
  const std::string told = answer->value_or("40003");
  const std::string index =
      sql.Run(1, "select relname from pg_class where relname in ('old', 'new')");
  if (index != "old" && index != "new") return "half a migration is visible";
  if (!told.starts_with("40003") && (told == "COMMIT") != (index == "new")) {
    return "a client was told the wrong outcome: " + told;
  }
  if (told.starts_with("23")) return "the build collided with its own entries";
  if (sql.Run(2, "select count(*) from t where b between 1 and 30") != "30")
    return "entries are missing";
  if (sql.StoredRows() != 60) return "entries are left behind";
  for (const SystemRows kind : {SystemRows::kRemovals, SystemRows::kClaims}) {
    if (!sql.nodes().Must(1, ReadRecords(sql.nodes().gateway(1), kind)).rows.empty())
      return "records are left behind";
  }
  return sql.Run(3, "create index on t (b, a)") == "CREATE INDEX" ? "" : "the table stays busy";
}

// The two sizes are coprime, so these seeds make all combinations.
TEST(InterruptedChangeWalk, EndsWholeAndLeavesNothing) {
  tests::WalkSeeds(std::size(kMoments) * std::size(kOutages), WalkInterruptedChange);
}

}  // namespace

}  // namespace sql
