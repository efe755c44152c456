// The entry points of the scenarios of complete nodes.
#ifndef SIMULATION_NODES_SCENARIOS_SCENARIO_LIST_H_
#define SIMULATION_NODES_SCENARIOS_SCENARIO_LIST_H_

#include "runtime/simulated/universe.h"
#include "simulation/protocol/scenario.h"

namespace simulation {

void RunBrokenLinkScenario(simulated::Universe* universe);
void RunSqlBankScenario(simulated::Universe* universe);
void RunSqlRebalanceScenario(simulated::Universe* universe);
void RunSqlLoopsScenario(simulated::Universe* universe);
Scenario SqlRegionsScenario();
Scenario SqlAcrossScenario();
void RunSqlReplaceScenario(simulated::Universe* universe);
void RunSqlRecoverScenario(simulated::Universe* universe);
void RunSqlPassingFaultsScenario(simulated::Universe* universe);
void RunSqlAppendScenario(simulated::Universe* universe);
Scenario SqlConstraintsScenario();
Scenario SqlLevelsScenario();
Scenario SqlLoadScenario();
Scenario SqlForwardScenario();
Scenario SqlSerialScenario();
Scenario SqlOverloadScenario();
void RunSqlMigrateScenario(simulated::Universe* universe);
void RunSqlHistoryScenario(simulated::Universe* universe);
void RunSqlJobsScenario(simulated::Universe* universe);
void RunSqlLivenessScenario(simulated::Universe* universe);
void RunSqlBulkScenario(simulated::Universe* universe);
void RunSqlCoordinateScenario(simulated::Universe* universe);
void RunSqlAuditScenario(simulated::Universe* universe);
void RunSqlStreamScenario(simulated::Universe* universe);
void RunSqlSubscriptionScenario(simulated::Universe* universe);
void RunSqlRightsScenario(simulated::Universe* universe);
void RunSqlReplayScenario(simulated::Universe* universe);
void RunSqlSchemaScenario(simulated::Universe* universe);
void RunSqlThresholdsScenario(simulated::Universe* universe);
Scenario SqlBackupScenario();
Scenario SqlStandbyScenario();
Scenario SqlScheduleScenario();
Scenario SqlCutOffScenario();
Scenario SqlIdsScenario();
Scenario SqlNotifyScenario();
Scenario SqlLocalReadsScenario();
Scenario SqlUpgradeScenario();
Scenario SqlTenantsScenario();
Scenario SqlSetsScenario();

// The scenarios of steered/, with their required probes.
Scenario SqlClocksScenario();
Scenario SqlLeaseScenario();
Scenario SqlMasterScenario();
Scenario SqlRoutesScenario();

}  // namespace simulation

#endif  // SIMULATION_NODES_SCENARIOS_SCENARIO_LIST_H_
