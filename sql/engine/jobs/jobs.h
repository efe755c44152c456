// Jobs: long work that the cluster records, so that it outlives its client and its node.
//
//   runner->Register("backup", {.run = ...});                      // on each node, at its start
//   CO_ASSIGN_OR_RETURN(JobId id, co_await jobs->Start({.kind = "backup", ...}));
//   CO_ASSIGN_OR_RETURN(std::string result, co_await jobs->Await(id));
//
// Rights:      the caller checks them.
// Place:       one per gateway, on its loop. job_runner.h runs the jobs.
// Concurrency: one loop; any number of calls at a time.
#ifndef SQL_ENGINE_JOBS_JOBS_H_
#define SQL_ENGINE_JOBS_JOBS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"
#include "sql/engine/liveness/liveness_rows.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

class NodeLiveness;

using JobId = int64_t;

struct JobSpec {
  std::string kind;
  std::string description = {};
  std::string user = {};
  std::string arguments = {};  // Only the job's kind interprets them. No view shows them.
};

struct JobProgress {
  std::string phase = {};
  int64_t done = 0;
  int64_t total = 0;  // 0 if unknown.

  friend bool operator==(const JobProgress&, const JobProgress&) = default;
};

// The numbers are stored. A job that is cancelling or failing is being cleaned up.
enum class JobState : uint8_t {
  kRunning,
  kPaused,
  kCancelling,
  kFailing,
  kSucceeded,
  kCancelled,
  kFailed
};
const char* JobStateName(JobState state);

struct JobRecord {
  bool ended() const { return state >= JobState::kSucceeded; }
  void Succeed(std::string with) {
    state = JobState::kSucceeded;
    result = std::move(with);
    error = absl::OkStatus();
  }

  JobId id = 0;
  JobSpec spec;
  std::string schedule = {};  // The schedule that started it, if any.
  // It is part of a client's transaction, so no other node can continue it.
  bool attached = false;
  JobState state = JobState::kRunning;
  JobProgress progress = {};
  runtime::Timestamp created = runtime::Timestamp::Min();
  runtime::Timestamp finished = runtime::Timestamp::Min();
  // The number of the latest run, its node, and the lease after which another may begin.
  int64_t run = 0;
  runtime::NodeId node = {};
  LeaseMark lease = {};
  std::string result = {};
  absl::Status error = {};
};

// Starts a job at regular times, but not while its previous job is unfinished.
struct JobSchedule {
  std::string name;
  JobSpec spec;
  runtime::Duration every;
  runtime::Timestamp next = runtime::Timestamp::Min();  // Min() means now.
  JobId last_job = 0;
  // When a job last succeeded, or the first one began. Min() below level 3.
  runtime::Timestamp succeeded = runtime::Timestamp::Min();
};

// These two change a schedule as part of the caller's transaction. The first keeps the time of the
// next job if `keeps_time` is set and the interval is the same.
runtime::Task<absl::Status> SetScheduleIn(JobSchedule schedule, bool keeps_time,
                                          txn::Transaction* transaction);
absl::Status DropScheduleIn(const std::string& name, txn::Transaction* transaction);

// These two start and cancel a job as part of the caller's transaction. The first gives `job` its
// id. The second ignores a job that has ended. Call Jobs::Wake() after the commit.
runtime::Task<absl::Status> StartJobIn(JobRecord* job, txn::Transaction* transaction);
runtime::Task<absl::Status> CancelJobIn(JobId id, txn::Transaction* transaction);

class Jobs {
 public:
  // `wake` tells this node's runner that there is work.
  Jobs(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
       NodeLiveness* liveness, std::function<void()> wake)
      : world_(*world),
        truetime_(*truetime),
        gateway_(*gateway),
        liveness_(*liveness),
        wake_(std::move(wake)) {}

  // Requires level 2, and fails with 55000 below it.
  runtime::Task<absl::StatusOr<JobId>> Start(JobSpec spec);
  // Waits for the job's end, and returns its result or its error. If the caller is cancelled, the
  // job goes on.
  runtime::Task<absl::StatusOr<std::string>> Await(JobId id);

  // These fail with 42704 if there is no such job, and with 55000 if it is too late.
  runtime::Task<absl::Status> Pause(JobId id) { return Steer(id, JobState::kPaused); }
  runtime::Task<absl::Status> Resume(JobId id) { return Steer(id, JobState::kRunning); }
  runtime::Task<absl::Status> Cancel(JobId id) { return Steer(id, JobState::kCancelling); }

  runtime::Task<absl::StatusOr<JobRecord>> Find(JobId id);
  runtime::Task<absl::StatusOr<std::vector<JobRecord>>> List();

  // Replaces a schedule of the same name. Requires level 2.
  runtime::Task<absl::Status> SetSchedule(JobSchedule schedule);
  runtime::Task<absl::Status> DropSchedule(std::string name);
  runtime::Task<absl::StatusOr<std::vector<JobSchedule>>> Schedules();

  void Wake() const { wake_(); }
  runtime::World& world() { return world_; }
  txn::Gateway& gateway() { return gateway_; }
  truetime::TrueTime& truetime() { return truetime_; }
  NodeLiveness& liveness() { return liveness_; }
  runtime::Timestamp Now() const { return truetime_.Now().middle(); }

 private:
  runtime::Task<absl::Status> Steer(JobId id, JobState wanted);

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  NodeLiveness& liveness_;
  const std::function<void()> wake_;
};

}  // namespace sql

#endif  // SQL_ENGINE_JOBS_JOBS_H_
