// sql-jobs: a job commits numbered steps, while an operator pauses and resumes it. Its node freezes
// for longer than its lease, and other faults follow. No step commits twice (JOB-FENCE), and the
// job succeeds in the end.
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/session/database.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

class SteppingJob {
 public:
  SteppingJob(simulated::Universe* universe, int nodes) : universe_(*universe), nodes_(nodes) {}

  // Visits the nodes in turn until the job has ended.
  Task<absl::Status> Operate() {
    for (int turn = 0; !ended_; ++turn) {
      const runtime::NodeId id(static_cast<uint32_t>(turn % nodes_ + 1));
      ServerNode* const server = FindServerNode(universe_.node(id));
      if (server != nullptr && server->node() != nullptr) {
        server->SpawnWhileOpen(Visit(&server->node()->front().database().core()));
      }
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
    }
    co_return absl::OkStatus();
  }

  std::optional<runtime::NodeId> runner() const { return runner_; }
  void BeginPausing() { pausing_ = true; }
  void Finish() { finishing_ = true; }

 private:
  Task<void> Visit(sql::LoopShared* node) {
    constexpr sql::JobId kId = 1;
    node->job_runner()->Register("steps", {.run = std::bind_front(&SteppingJob::Step, this)});
    sql::Jobs& jobs = node->jobs();
    if (!std::exchange(started_, true)) {
      // The starting nodes may fill a small Paxos window. The next visit then tries again.
      const absl::Status start = (co_await jobs.Start({.kind = "steps"})).status();
      started_ = start.ok() || absl::IsUnknown(start);
    }
    const absl::StatusOr<sql::JobRecord> job = co_await jobs.Find(kId);
    if (!job.ok()) co_return;
    if (job->ended()) {
      ended_ = true;
      if (job->result != "done")
        universe_.Fail(absl::StrCat("LIVENESS: the job failed: ", job->error.message()));
    } else if (job->state == sql::JobState::kPaused) {
      std::ignore = co_await jobs.Resume(kId);
    } else if (pausing_ && !finishing_ && universe_.random().Chance(0.2)) {
      std::ignore = co_await jobs.Pause(kId);
    }
  }

  // The checkpoint has one byte for each step.
  Task<absl::StatusOr<std::string>> Step(sql::JobRun* run) {
    const runtime::NodeId node = run->record().node;
    if (runner_ && runner_ != node) universe_.node(node).experiments().Probe("sql.job_taken_over");
    runner_ = node;
    CO_ASSIGN_OR_RETURN(std::string steps, co_await run->ReadCheckpoint());
    while (!finishing_) {
      steps += '.';
      CO_RETURN_IF_ERROR(co_await run->SaveCheckpoint(steps));
      if (!committed_.insert(steps.size()).second) {
        universe_.Fail(absl::StrCat("JOB-FENCE: step ", steps.size(), " committed twice"));
      }
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(300ms));
    }
    co_return "done";
  }

  simulated::Universe& universe_;
  const int nodes_;
  std::set<size_t> committed_;
  std::optional<runtime::NodeId> runner_;
  bool started_ = false;
  bool pausing_ = false;
  bool finishing_ = false;
  bool ended_ = false;
};

}  // namespace

void RunSqlJobsScenario(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  // The polls for jobs must also work on hosts that rest (PX-REST).
  if (universe->seed() % 2 == 1) cluster.node_options().host.rest_after = 300ms;
  SteppingJob job(universe, cluster.nodes());
  cluster.Open();
  cluster.Begin(job.Operate());
  universe->RunFor(5s);
  if (job.runner()) {
    simulated::NodeWorld& frozen = universe->node(*job.runner());
    frozen.Pause();
    universe->RunFor(20s);
    frozen.Resume();
    universe->RunFor(3s);
  }
  job.BeginPausing();
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                15s);
  cluster.Settle();
  job.Finish();
  cluster.DemandEnd("a job does not end long after all has healed");
}

}  // namespace simulation
