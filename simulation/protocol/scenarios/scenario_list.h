// The entry points of the protocol's scenarios.
#ifndef SIMULATION_PROTOCOL_SCENARIOS_SCENARIO_LIST_H_
#define SIMULATION_PROTOCOL_SCENARIOS_SCENARIO_LIST_H_

#include "runtime/simulated/universe.h"
#include "simulation/protocol/scenario.h"

namespace simulation {

void RunTrueTimeScenario(simulated::Universe* universe);
void RunTrueTimeLiarScenario(simulated::Universe* universe);
void RunNeighboursScenario(simulated::Universe* universe);
void RunGossipScenario(simulated::Universe* universe);
void RunLeapScenario(simulated::Universe* universe);
void RunRuntimeScenario(simulated::Universe* universe);
void RunStorageScenario(simulated::Universe* universe);
void RunLastCopyScenario(simulated::Universe* universe);
void RunMendScenario(simulated::Universe* universe);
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
void RunDropScenario(simulated::Universe* universe);
void RunThresholdsScenario(simulated::Universe* universe);
void RunHandOverScenario(simulated::Universe* universe);
void RunRebalanceScenario(simulated::Universe* universe);
void RunWitnessesScenario(simulated::Universe* universe);
void RunTransactionLiarScenario(simulated::Universe* universe);
Scenario ClusterTimeScenario();
Scenario CyclesScenario();
Scenario WoundWaitScenario();

// The scenarios of steered/, with their required probes.
Scenario ReshapeScenario();
Scenario ReshapeFaultsScenario();
Scenario ForgetScenario();
Scenario ClocksScenario();
Scenario ReadsScenario();
Scenario GiveWayScenario();
Scenario RoutesScenario();
Scenario PlannedScenario();

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_SCENARIOS_SCENARIO_LIST_H_
