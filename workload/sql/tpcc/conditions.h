// The twelve consistency conditions of TPC-C, and a thirteenth for the stock.
#ifndef WORKLOAD_SQL_TPCC_CONDITIONS_H_
#define WORKLOAD_SQL_TPCC_CONDITIONS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/tpcc/draws.h"

namespace workload::tpcc {

struct Violation {
  int condition;         // Its number in the specification.
  std::string evidence;  // A sentence that names the condition and one place where it fails.
};

// Returns the conditions that do not hold. Each is one statement, so clients may still be running.
runtime::Task<absl::StatusOr<std::vector<Violation>>> CheckConditions(SqlConnector* connector,
                                                                      Size size);

}  // namespace workload::tpcc

#endif  // WORKLOAD_SQL_TPCC_CONDITIONS_H_
