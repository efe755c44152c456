#include <string>
#include <utility>
#include <vector>

#include "runtime/simulated/universe.h"
#include "simulation/scenario.h"
#include "simulation/scenarios/scenario_list.h"

namespace simulation {
namespace {

std::vector<std::string> ProbesOfMemberChanges() {
  return {"simulation.members_changed",   "simulation.read_as_of",
          "simulation.outdated_order",    "simulation.chosen_with_pair",
          "steered.simulation.wait.pair", "steered.simulation.wait.member_change"};
}

std::vector<Scenario> LowerScenarios() {
  return {
      {"runtime", "calls, messages and synced writes under crashes, partitions and bad disks",
       RunRuntimeScenario},
      {"truetime",
       "clocks within their bounds: intervals contain the true time and never go back",
       RunTrueTimeScenario,
       {"truetime.held_latest", "truetime.step", "truetime.recovered"}},
      {"truetime-liar",
       "a minority of clocks exceed their error bounds and are detected in one round",
       RunTrueTimeLiarScenario,
       {"truetime.disjoint", "truetime.outside_majority"}},
      {"truetime-neighbours",
       "many nodes ask few for the time, and a zone of wrong clocks is still found",
       RunNeighboursScenario,
       {"truetime.outside_majority"}},
      {"gossip",
       "many directories agree by their changes, and a stale map asks only its shard",
       RunGossipScenario,
       {"cluster.journal_too_short", "cluster.directory_paged"}},
      {"truetime-leap", "a leap second: intervals contain the smeared time, and nodes stay usable",
       RunLeapScenario},
      {"storage", "stored bits flip: the damage is harmless, or is detected and repaired",
       RunStorageScenario},
      {"last-copy", "damaged files of lone replicas: rows are read correctly or refused",
       RunLastCopyScenario},
      {"paxos", "linearizable registers under crashes, partitions, bad disks and hand-overs",
       RunPaxosScenario},
      {"paxos-reconfig",
       "linearizable registers while members change and disks are lost or damaged",
       RunPaxosReconfigScenario, ProbesOfMemberChanges()},
      {"paxos-witness",
       "the same with witnesses, which store no rows, and a read-only replica, which has no vote",
       RunPaxosWitnessScenario, ProbesOfMemberChanges()},
      {"paxos-liar", "clocks exceed their error bounds: reads may be stale, but replicas agree",
       RunPaxosLiarScenario},
      {"paxos-slow",
       "distant nodes with slow processors keep their leaders, and leases shrink again",
       RunPaxosSlowScenario,
       {"paxos.slack_grown", "paxos.slack_shrunk"}},
      {"paxos-rest",
       "idle nodes do not save their renewed lease votes, are woken, and crash",
       RunPaxosRestScenario,
       {"paxos.votes_renewed_at_rest", "paxos.crashed_at_rest", "paxos.leader_woken"}},
  };
}

std::vector<Scenario> TransactionScenarios() {
  return {
      {"bank",
       "transfers between shards: the total is the same in every snapshot",
       RunBankScenario,
       {"txn.read_confirmed_locks", "txn.reclaim_searched", "txn.cache_checked", "txn.at_once"}},
      {"append",
       "lists appended to and read in transactions: strictly serializable",
       RunAppendScenario,
       {"txn.commit_under_promises", "txn.read_passed_open_slots"}},
      {"register", "registers read and written in transactions: strictly serializable",
       RunRegisterScenario},
      {"write-skew",
       "transactions keep a constraint over two rows: no write skew",
       RunWriteSkewScenario,
       {"txn.wait.guards"}},
      {"long-fork", "blind writes in different shards: no two snapshots disagree on their order",
       RunLongForkScenario},
      {"phantom",
       "inserts and deletes that depend on a range scan: no phantoms",
       RunPhantomScenario,
       {"txn.wait.guards"}},
      {"external", "a transaction that starts after another has committed is ordered after it",
       RunExternalScenario},
      {"rebalance",
       "transactions while shards split, merge and move: each key has one shard",
       RunRebalanceScenario,
       {"simulation.shard_split", "simulation.shards_merged", "simulation.ranges_joined",
        "simulation.range_divided", "txn.reclaim_searched"}},
      {"witnesses",
       "the same with witnesses and read-only replicas: either data centre may be lost",
       RunWitnessesScenario,
       {"simulation.shard_split", "simulation.shards_merged", "simulation.caught_up_from_witness",
        "txn.file_installed"}},
      {"reference",
       "a foreign key under existence locks: no child lacks its parent",
       RunReferenceScenario,
       {"txn.wait.guards"}},
      {"large",
       "transactions beyond their buffers, while shards change: all rows or none",
       RunLargeScenario,
       {"txn.staged_ahead", "txn.file_installed", "txn.file_overwritten", "storage.file_adopted",
        "storage.file_not_kept", "storage.folded"}},
      {"huge",
       "transactions of 100,000 rows, with the default buffers: all rows or none",
       RunHugeScenario,
       {"txn.file_installed"}},
      {"hot-row",
       "writers of one list follow each other along the log: strictly serializable",
       RunHotRowScenario,
       {"txn.read_proposed_commit", "txn.outcome_told_early"}},
      {"hand-over",
       "hand-overs, splits and moves without faults: open transactions keep locks",
       RunHandOverScenario,
       {"txn.locks_inherited", "simulation.lock_went_to_child", "txn.reclaim_searched"}},
      {"txn-liar", "clocks exceed their error bounds: transactions stay serializable",
       RunTransactionLiarScenario},
      CyclesScenario(),
      WoundWaitScenario(),
      ReshapeScenario(),
      ReshapeFaultsScenario(),
      ForgetScenario(),
      ClocksScenario(),
      ReadsScenario(),
      RoutesScenario(),
      PlannedScenario(),
      {"thresholds", "several workloads while pages, batches, parts and caches are tiny",
       RunThresholdsScenario},
  };
}

std::vector<Scenario> SqlScenarios() {
  return {
      {"sql-broken-link", "single links stay cut: every node still writes and reads all shards",
       RunBrokenLinkScenario},
      {"sql-bank", "SQL transfers on complete nodes: totals are exact, no transfer runs twice",
       RunSqlBankScenario},
      {"sql-rebalance", "SQL transfers during automatic and manual splits, merges and moves",
       RunSqlRebalanceScenario},
      {"sql-loops",
       "the same while replicas move between the shard loops of their nodes",
       RunSqlLoopsScenario,
       {"cluster.replica_changed_loop", "paxos.move_cut_by_crash"}},
      SqlRegionsScenario(),
      SqlAcrossScenario(),
      {"sql-replace", "a node loses its disk and rejoins at its address: the cluster heals",
       RunSqlReplaceScenario},
      {"sql-recover", "two of three nodes are lost: recovery keeps every transfer whole",
       RunSqlRecoverScenario},
      {"sql-passing-faults",
       "disk faults strike all nodes at once and pass: every row is served again",
       RunSqlPassingFaultsScenario,
       {"paxos.state_taken_back"}},
      {"sql-append", "lists in SQL transactions of every form: strictly serializable",
       RunSqlAppendScenario},
      SqlConstraintsScenario(),
      SqlLevelsScenario(),
      SqlLocalReadsScenario(),
      SqlCutOffScenario(),
      {"sql-schema",
       "an index and a column are added and dropped under writes: rows and index agree",
       RunSqlSchemaScenario},
      {"sql-migrate",
       "transactions change the schema under writes: all or nothing, no write lost",
       RunSqlMigrateScenario,
       {"steered.sql.wait.schema_commit", "steered.sql.wait.build_step",
        "steered.sql.wait.removal"}},
      SqlLoadScenario(),
      SqlIdsScenario(),
      {"sql-replay",
       "clients that never retry lose no block to kills, splits and schema changes",
       RunSqlReplayScenario,
       {"sql.replay.step_repeated", "sql.replay.result_changed", "txn.request_withdrawn"}},
  };
}

std::vector<Scenario> SqlServiceScenarios() {
  return {
      {"sql-audit", "audit triggers record each committed change once, and nothing else",
       RunSqlAuditScenario},
      {"sql-stream",
       "a subscriber gets every transaction whole and in order, from any node",
       RunSqlStreamScenario,
       {"simulation.journal_filled", "txn.file_installed"}},
      {"sql-subscription",
       "a subscription applies each transaction of its publisher exactly once",
       RunSqlSubscriptionScenario,
       {"sql.subscription_change_in_copy", "sql.subscription_copy_undone"}},
      {"sql-rights", "no statement runs with a revoked right", RunSqlRightsScenario},
      {"sql-history",
       "readers hold old versions while shards collect, split and merge",
       RunSqlHistoryScenario,
       {"sql.history_collected", "sql.history_held"}},
      {"sql-jobs",
       "a job moves between nodes and commits no step twice",
       RunSqlJobsScenario,
       {"sql.job_taken_over"}},
      {"sql-liveness",
       "one record keeps a node's leases alive, and none outlasts its takeover",
       RunSqlLivenessScenario,
       {"sql.incarnation_expired", "sql.lease_lost"}},
      SqlForwardScenario(),
      SqlSerialScenario(),
      SqlOverloadScenario(),
      {"sql-bulk",
       "commit timestamp columns, bulk DML and expiry stay exact under faults",
       RunSqlBulkScenario,
       {"sql.bulk_resumed"}},
      {"sql-coordinate",
       "sequences and advisory locks: no value twice, one holder at a time",
       RunSqlCoordinateScenario,
       {"sql.advisory_lease_revoked", "sql.advisory_release_learned", "sql.wait.sequence_blocks",
        "steered.sql.wait.sequence_commit"}},
      SqlBackupScenario(),
      SqlScheduleScenario(),
      SqlStandbyScenario(),
      SqlUpgradeScenario(),
      SqlClocksScenario(),
      SqlLeaseScenario(),
      SqlMasterScenario(),
  };
}

}  // namespace

const std::vector<Scenario>& Scenarios() {
  static const auto* const scenarios = [] {
    auto* const all = new std::vector<Scenario>;
    for (const auto& some :
         {LowerScenarios(), TransactionScenarios(), SqlScenarios(), SqlServiceScenarios()}) {
      all->insert(all->end(), some.begin(), some.end());
    }
    return all;
  }();
  return *scenarios;
}

const Scenario* FindScenario(absl::string_view name) {
  for (const Scenario& scenario : Scenarios()) {
    if (name == scenario.name) return &scenario;
  }
  return nullptr;
}

SeedResult RunSeed(const Scenario& scenario, uint64_t seed, const std::set<std::string>& without,
                   simulated::TraceSink* trace, const ClusterShape& shape) {
  simulated::UniverseOptions options;
  options.without = without;
  options.nodes = shape.nodes;
  options.delay = shape.delay;
  options.geography = shape.geography;
  if (shape.geography.empty() && !scenario.regions.empty()) {
    options.nodes = shape.nodes.value_or(static_cast<int>(scenario.regions.size()));
    options.geography = *runtime::Geography::Of(scenario.regions);
  }
  simulated::Universe universe(seed, std::move(options));
  universe.SetTrace(trace);
  scenario.run(&universe);
  SeedResult result{.seed = seed,
                    .hash = universe.hash(),
                    .events = universe.events(),
                    .simulated = universe.now() - runtime::MonotonicTime(),
                    .violation = universe.violation(),
                    .probes = universe.probes()};
  universe.SetTrace(nullptr);
  return result;
}

}  // namespace simulation
