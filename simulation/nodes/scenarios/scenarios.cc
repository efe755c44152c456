#include <vector>

#include "simulation/nodes/node_scenarios.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/story/node_plays.h"
#include "simulation/protocol/scenario.h"

namespace simulation {
namespace {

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
      SqlTenantsScenario(),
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
      SqlNotifyScenario(),
      {"sql-replay",
       "clients that never retry lose no block to kills, splits and schema changes",
       RunSqlReplayScenario,
       {"sql.replay.step_repeated", "sql.replay.result_changed", "txn.request_withdrawn"}},
  };
}

std::vector<Scenario> SqlServiceScenarios() {
  return {
      {"sql-audit",
       "audit triggers record each committed change once, and nothing else",
       RunSqlAuditScenario,
       {"sql.spread_audit_row_filed"}},
      {"sql-stream",
       "a subscriber gets every transaction whole and in order, from any node",
       RunSqlStreamScenario,
       {"simulation.journal_filled", "txn.file_installed"}},
      {"sql-subscription",
       "a subscription applies each transaction of its publisher exactly once",
       RunSqlSubscriptionScenario,
       {"sql.subscription_change_in_copy", "sql.subscription_copy_undone",
        "sql.subscription_applied_ahead"}},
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
      SqlSetsScenario(),
      SqlUpgradeScenario(),
      SqlClocksScenario(),
      SqlLeaseScenario(),
      SqlMasterScenario(),
      SqlRoutesScenario(),
      {"sql-thresholds", "other SQL scenarios while pages, batches, parts and caches are tiny",
       RunSqlThresholdsScenario},
  };
}

}  // namespace

void AddNodeScenarios() {
  if (FindScenario(SqlScenarios().front().name) != nullptr) return;
  AddScenarios(SqlScenarios());
  AddScenarios(SqlServiceScenarios());
  AddPlays(SqlPlays());
  AddPlays(ScriptedPlays());
}

}  // namespace simulation
