// Monitor: every five seconds, sets the gauges that no other part of the node owns, and adds the
// figures of all nodes and the heat of all shards to the history.
//
// Each node keeps the history of the whole cluster, so that of a dead node can still be read. In a
// large cluster one node, the surveyor, asks all the others, and they fetch its survey. A node
// whose surveyor fails makes that survey itself, and tries the next node in the following round.
//
// Place:       one per node, on loop 0. It computes on helper threads.
// Crash:       the history is saved by Close(), and every five minutes unless the cluster was idle
//              and whole. A crash loses the rest.
#ifndef SERVER_MONITOR_MONITOR_H_
#define SERVER_MONITOR_MONITOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/directory/shard_directory.h"
#include "paxos/permits.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "server/cluster_views.h"
#include "server/monitor/figures.h"
#include "server/monitor/heat.h"
#include "shardmaster/master.h"
#include "sql/engine/session/database.h"

namespace isochron::server {
class Survey;
}

namespace server {

class History;

struct MachineUse {
  uint64_t disk_size = 0;
  uint64_t disk_free = 0;
  uint64_t data = 0;
  uint64_t memory = 0;
  uint64_t memory_limit = 0;
  runtime::Duration processor{};
};

struct MonitorOptions {
  // It may block. Without it, as in the simulator, the monitor does not run.
  std::function<MachineUse()> read_machine;
  std::string directory;  // Where the history is saved.
};

class Monitor {
 public:
  // The arguments outlive it.
  Monitor(runtime::World* world, cluster::ShardDirectory* directory,
          shardmaster::ShardMaster* master, ClusterViews* views);
  ~Monitor();

  // `database` is the node's primary one, and must stay open until Close().
  void Start(MonitorOptions options, sql::Database* database);
  runtime::Task<void> Close();

  // The result never changes, and any thread may read it.
  std::shared_ptr<const History> history() const { return history_; }
  // The time of the history, in seconds since 1970.
  int64_t Now() const;

 private:
  struct Gauges;
  using Survey = isochron::server::Survey;

  runtime::Task<void> Run();
  runtime::Task<void> MeasureMachine();
  runtime::Task<void> MeasureTransactions();
  runtime::Task<absl::StatusOr<Survey>> FetchSurvey();
  // Returns this node's survey of the present round, and makes it if need be.
  runtime::Task<absl::StatusOr<Survey>> OwnSurvey();
  runtime::Task<void> SurveyShards();
  runtime::Task<void> SurveyNodes();
  runtime::Task<void> DeriveFigures();
  runtime::Task<void> Record(int64_t time, Survey survey);
  runtime::Task<void> Save();

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  shardmaster::ShardMaster& master_;
  ClusterViews& views_;
  MonitorOptions options_;
  sql::Database* database_ = nullptr;
  std::unique_ptr<Gauges> gauges_;
  MetricsReading reading_;
  runtime::MonotonicTime read_at_ = runtime::Now();
  std::vector<float> figures_;  // Empty until there have been two readings.
  std::shared_ptr<const History> history_;
  bool unsaved_ = false;
  bool eventful_ = false;     // The unsaved part shows work or trouble.
  runtime::NodeId surveyor_;  // The first node from this number on is asked.
  std::unique_ptr<Survey> survey_;
  runtime::MonotonicTime survey_due_ = runtime::MonotonicTime::Min();
  runtime::MonotonicTime shards_due_ = runtime::MonotonicTime::Min();
  paxos::Permits surveying_{1};
  std::vector<runtime::Network::Registration> answering_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace server

#endif  // SERVER_MONITOR_MONITOR_H_
