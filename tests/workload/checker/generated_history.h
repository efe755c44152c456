// Generates random histories of a serial database, in which each transaction takes effect at one
// moment between its start and its end.
#ifndef TESTS_WORKLOAD_CHECKER_GENERATED_HISTORY_H_
#define TESTS_WORKLOAD_CHECKER_GENERATED_HISTORY_H_

#include <cstdint>
#include <vector>

#include "runtime/base/random.h"
#include "workload/checker/history.h"
#include "workload/checker/history_builder.h"

namespace checker {

struct GenerateOptions {
  Datatype datatype = Datatype::kLists;
  size_t transactions = 60;
  int64_t keys = 4;
  int64_t operations_max = 4;
  // The maximum distance of a transaction's start and end from its timestamp. Timestamps are 10
  // apart.
  int64_t window_max = 80;
  double fails = 0.05;
  double unknown = 0.05;
};

struct GeneratedTransaction {
  std::vector<EventOperation> asked;
  std::vector<EventOperation> answered;
  Outcome outcome = Outcome::kOk;
  bool writes = false;
  int64_t begin = 0;
  int64_t end = 0;
  int64_t timestamp = 0;  // The position in the serial order.
};

// Returns strictly serializable transactions, in their serial order.
std::vector<GeneratedTransaction> Generate(const GenerateOptions& options, runtime::Random* random);

// Builds a history with timestamps on all committed transactions. Assigns processes so that none
// runs two transactions at once.
History MakeHistory(const std::vector<GeneratedTransaction>& transactions);

}  // namespace checker

#endif  // TESTS_WORKLOAD_CHECKER_GENERATED_HISTORY_H_
