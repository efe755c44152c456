// Check: tests a history against a consistency model, and returns evidence of any violation.
//
//   absl::StatusOr<Verdict> verdict = Check(history, {});   // strict serializability, black box
//   if (verdict.ok() && !verdict->valid()) std::cout << FormatVerdict(history, *verdict);
#ifndef WORKLOAD_CHECKER_CHECK_H_
#define WORKLOAD_CHECKER_CHECK_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "workload/checker/anomaly.h"
#include "workload/checker/graph.h"
#include "workload/checker/history.h"
#include "workload/checker/model.h"

namespace checker {

struct CheckOptions {
  Model model = StrictSerializable();
  // If true (white-box mode), the history's timestamps define the order, which is fast and exact.
  // Otherwise (black-box mode), the order is inferred from the values read.
  bool timestamps = false;
  // Assume that each register alone obeys this order, even if the model guarantees none.
  std::optional<Level> registers_ordered_by = {};
  // The number of examples to keep for each anomaly name.
  size_t examples_max = 3;
  // The work limit of the cycle search. See CycleQuery::steps_max.
  uint64_t steps_max = 20'000'000;
};

struct Verdict {
  Model model = StrictSerializable();
  bool timestamps = false;
  // The anomalies that break the model, by name.
  std::map<std::string, AnomalyLog::Found> anomalies;
  // The number of cyclic components for which the search hit its limit before deciding whether the
  // model allows them. Nonzero only for models weaker than serializable.
  uint64_t undecided = 0;

  // The size of the checked history.
  uint64_t transactions_ok = 0;
  uint64_t transactions_failed = 0;
  uint64_t transactions_unknown = 0;
  uint64_t failed_with_results = 0;  // The failed transactions whose reads were judged.
  uint64_t at_weaker_levels = 0;     // The transactions that did not ask for serializability.
  uint64_t dependencies = 0;         // Edges of the graph; 0 with timestamps.

  bool valid() const { return anomalies.empty() && undecided == 0; }
};

// Returns InvalidArgument if the history does not suit the chosen mode: a value was written to a
// key twice, a timestamp is missing, or timestamps are to order a transaction of a weaker level.
absl::StatusOr<Verdict> Check(const History& history, const CheckOptions& options);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_CHECK_H_
