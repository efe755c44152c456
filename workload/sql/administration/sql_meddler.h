// SqlMeddler: sends random requests to the shard master while other workloads run: splits, merges,
// moves, hand-overs, drains and changes of the replica count. A refused request is not an error.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_ADMINISTRATION_SQL_MEDDLER_H_
#define WORKLOAD_SQL_ADMINISTRATION_SQL_MEDDLER_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"

namespace workload {

struct SqlMeddlerOptions {
  // The table whose shards are split and merged, at primary keys from 1 to `keys`.
  std::string table;
  int keys = 40;
  int nodes = 3;
  runtime::Duration pause_mean = std::chrono::milliseconds(500);
};

class SqlMeddler {
 public:
  SqlMeddler(runtime::Random random, SqlConnector* connector, SqlMeddlerOptions options)
      : random_(random), connector_(*connector), options_(std::move(options)) {}

  // Runs until Stop(), then undrains all nodes and resets the replica count to 3. Returns
  // UNAVAILABLE if that cleanup times out.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }

  // The number of requests that were accepted.
  uint64_t done() const { return done_; }

 private:
  std::string Draw();
  runtime::Task<absl::Status> SetRight();

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlMeddlerOptions options_;
  bool stopped_ = false;
  uint64_t done_ = 0;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_ADMINISTRATION_SQL_MEDDLER_H_
