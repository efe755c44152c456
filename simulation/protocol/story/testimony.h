// Retells an anomaly in a history as its clients lived it: what each one did, and what it was told.
//
// The testimony goes into the trace, where narrator.h finds it.
// The history's times must be true time.
#ifndef SIMULATION_PROTOCOL_STORY_TESTIMONY_H_
#define SIMULATION_PROTOCOL_STORY_TESTIMONY_H_

#include "runtime/simulated/universe.h"
#include "workload/checker/check.h"
#include "workload/checker/history_builder.h"

namespace simulation {

// Traces the anomaly with the fewest transactions. Returns false if the checker finds none.
bool Testify(simulated::Universe* universe, const checker::History& history,
             const checker::CheckOptions& options);

// Returns a recorder that stamps its events with true time.
checker::HistoryRecorder TimedRecorder(const simulated::Universe* universe);
// Fails the run, with a testimony, unless the history is strictly serializable.
void JudgeSqlHistory(simulated::Universe* universe, const checker::History& history);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_TESTIMONY_H_
