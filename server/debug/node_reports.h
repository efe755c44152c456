// NodeReports: fetches the settings, metrics and recent log of any node, for isochron.node_reports.
//
// Guarantee:   a node redacts its log before it replies (redaction.h). No shard is needed.
// Place:       one per node, on loop 0. The constructor's arguments outlive it.
#ifndef SERVER_DEBUG_NODE_REPORTS_H_
#define SERVER_DEBUG_NODE_REPORTS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "sql/engine/plan/system_view.h"

namespace isochron::server {
class NodeReport;
}

namespace server {

struct ReportOptions {
  std::string settings;  // The flags of the node as lines of text, without secrets.
  // Returns the last lines of the log. It runs on a helper thread, and may be null.
  std::function<std::string()> read_log;
};

class NodeReports {
 public:
  using Report = isochron::server::NodeReport;

  NodeReports(runtime::World* world, cluster::ShardDirectory* directory)
      : world_(*world), directory_(*directory) {}

  void Start(ReportOptions options);
  void Close() { answering_ = {}; }

  // Returns the definition of isochron.node_reports, for NodeBuiltins().
  static sql::SystemViews Views();

  runtime::Task<std::vector<runtime::NodeId>> ListNodes() const;
  runtime::Task<absl::StatusOr<Report>> Fetch(runtime::NodeId node) const;

 private:
  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  runtime::Network::Registration answering_;
};

}  // namespace server

#endif  // SERVER_DEBUG_NODE_REPORTS_H_
