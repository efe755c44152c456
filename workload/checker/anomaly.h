// Anomaly: a violation of the consistency model, with its evidence.
// AnomalyLog: counts anomalies by name, and keeps the first few of each name as examples.
#ifndef WORKLOAD_CHECKER_ANOMALY_H_
#define WORKLOAD_CHECKER_ANOMALY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "workload/checker/history.h"

namespace checker {

// The name for a failed transaction whose reads do not come from one state that existed.
inline constexpr char kInconsistentRead[] = "inconsistent-read";

// One edge of a dependency cycle, with its explanation.
struct AnomalyStep {
  TxnId from;
  TxnId to;
  std::string dependency;  // "ww", "wr", "rw", "process" or "realtime".
  std::string why;
};

struct Anomaly {
  std::string name = {};      // For example "G1a", "lost-update" or "G-single-realtime".
  std::string sentence = {};  // A description of the violation.
  std::vector<TxnId> transactions = {};
  std::vector<AnomalyStep> cycle = {};  // The cycle's edges in order; empty if it is not a cycle.
  bool shortest = true;                 // False if a shorter cycle may exist.
};

class AnomalyLog {
 public:
  explicit AnomalyLog(size_t examples_max) : examples_max_(examples_max) {}

  // Counts an anomaly. Calls `describe` only if the anomaly is kept as an example.
  void Add(absl::string_view name, absl::FunctionRef<Anomaly()> describe) {
    Found& found = by_name_[std::string(name)];
    if (found.count++ >= examples_max_) return;
    found.examples.push_back(describe());
    found.examples.back().name = std::string(name);
  }

  struct Found {
    uint64_t count = 0;
    std::vector<Anomaly> examples;
  };
  const std::map<std::string, Found>& by_name() const { return by_name_; }

 private:
  const size_t examples_max_;
  std::map<std::string, Found> by_name_;
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_ANOMALY_H_
