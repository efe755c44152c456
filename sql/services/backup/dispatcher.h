// Dispatcher: spreads the steps of one job over the nodes.
//
// A reading step goes to a follower of its shard if there is one. If a node fails a step, this node
// runs it, and that node gets no steps for a while. So a job needs no node but its own, and a
// directory need not be shared.
//
// Concurrency: the loop of the job, and one call at a time.
#ifndef SQL_SERVICES_BACKUP_DISPATCHER_H_
#define SQL_SERVICES_BACKUP_DISPATCHER_H_

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/schema_service.h"
#include "sql/engine/session/database.h"
#include "sql/services/backup/worker.h"

namespace sql::backup {

// The parts of a node that jobs use. They outlive the jobs.
struct JobBase {
  runtime::World* world;
  Database* database;
  SchemaService* schema;  // With the gateway and the catalogs of the jobs' loop.
  const Builtins* builtins;
  const BackupOptions* options;
  Worker* worker;
  runtime::Gauge* last_backup;
  runtime::Counter* failed_expiries;
  Surveyor survey;
  std::string cluster;
  runtime::Network::Registration serving = {};  // The worker's.
};

class Dispatcher {
 public:
  // With `gently`, steps have the priority of jobs. Otherwise they are never slowed.
  Dispatcher(const JobBase* base, bool gently) : base_(*base), gently_(gently) {}

  // How many steps keep all nodes busy for a while.
  size_t round_size() const {
    if (base_.options->round_size > 0) return base_.options->round_size;
    return 2 * kStepsPerNode * std::max<size_t>(survey_.nodes.size(), 3);
  }
  // Returns the results in the order of the steps.
  runtime::Task<absl::StatusOr<std::vector<pb::StepResult>>> Run(std::vector<pb::Step> steps);

 private:
  runtime::NodeId Choose(const pb::Step& step);
  bool Avoids(runtime::NodeId node) const;
  runtime::Task<absl::StatusOr<pb::StepResult>> RunAt(runtime::NodeId node, paxos::Permits* lanes,
                                                      pb::Step step);

  const JobBase& base_;
  const bool gently_;
  Survey survey_;
  runtime::MonotonicTime next_survey_ = runtime::MonotonicTime::Min();
  std::map<runtime::NodeId, size_t> given_;
  std::map<runtime::NodeId, runtime::MonotonicTime> avoided_until_;
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_DISPATCHER_H_
