// The entry points of the scenarios.
#ifndef SIMULATION_SCENARIOS_SCENARIO_LIST_H_
#define SIMULATION_SCENARIOS_SCENARIO_LIST_H_

#include "runtime/simulated/universe.h"
#include "simulation/scenario.h"

namespace simulation {

void RunTrueTimeScenario(simulated::Universe* universe);
void RunTrueTimeLiarScenario(simulated::Universe* universe);
void RunNeighboursScenario(simulated::Universe* universe);
void RunGossipScenario(simulated::Universe* universe);
void RunLeapScenario(simulated::Universe* universe);
void RunRuntimeScenario(simulated::Universe* universe);
void RunStorageScenario(simulated::Universe* universe);
void RunLastCopyScenario(simulated::Universe* universe);
void RunPaxosScenario(simulated::Universe* universe);
void RunPaxosReconfigScenario(simulated::Universe* universe);
void RunPaxosWitnessScenario(simulated::Universe* universe);
void RunPaxosLiarScenario(simulated::Universe* universe);
void RunPaxosSlowScenario(simulated::Universe* universe);
void RunPaxosRestScenario(simulated::Universe* universe);
void RunBankScenario(simulated::Universe* universe);
void RunAppendScenario(simulated::Universe* universe);
void RunHotRowScenario(simulated::Universe* universe);
void RunRegisterScenario(simulated::Universe* universe);
void RunWriteSkewScenario(simulated::Universe* universe);
void RunLongForkScenario(simulated::Universe* universe);
void RunPhantomScenario(simulated::Universe* universe);
void RunExternalScenario(simulated::Universe* universe);
void RunReferenceScenario(simulated::Universe* universe);
void RunLargeScenario(simulated::Universe* universe);
void RunHugeScenario(simulated::Universe* universe);
void RunThresholdsScenario(simulated::Universe* universe);
void RunHandOverScenario(simulated::Universe* universe);
void RunRebalanceScenario(simulated::Universe* universe);
void RunWitnessesScenario(simulated::Universe* universe);
void RunTransactionLiarScenario(simulated::Universe* universe);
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
Scenario SqlBackupScenario();
Scenario SqlStandbyScenario();
Scenario SqlScheduleScenario();
Scenario SqlCutOffScenario();
Scenario SqlIdsScenario();
Scenario SqlLocalReadsScenario();
Scenario SqlUpgradeScenario();
Scenario CyclesScenario();
Scenario WoundWaitScenario();

// The scenarios of steered/, with their required probes.
Scenario ReshapeScenario();
Scenario ReshapeFaultsScenario();
Scenario ForgetScenario();
Scenario ClocksScenario();
Scenario ReadsScenario();
Scenario RoutesScenario();
Scenario PlannedScenario();
Scenario SqlClocksScenario();
Scenario SqlLeaseScenario();
Scenario SqlMasterScenario();

}  // namespace simulation

#endif  // SIMULATION_SCENARIOS_SCENARIO_LIST_H_
