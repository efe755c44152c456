// Front: a node's client interfaces: SQL over PostgreSQL's protocol, and pages over HTTP.
//
// Place:       the upper half of a Node, on its loop; the lower half outlives it.
#ifndef SERVER_FRONT_H_
#define SERVER_FRONT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/tasks/task.h"
#include "runtime/world/byte_stream.h"
#include "server/console/console.h"
#include "server/experiments/faults.h"
#include "server/forward_service.h"
#include "server/http/http_server.h"
#include "server/node_services.h"
#include "server/node_views.h"
#include "server/regions.h"
#include "server/session_loops.h"
#include "sql/engine/session/database.h"
#include "sql/engine/wire/server.h"
#include "sql/services/audit/audit_trail.h"
#include "sql/services/backup/backup_service.h"
#include "sql/services/subscriptions/apply/apply_loops.h"
#include "txn/gateway/gateway.h"

namespace server {

struct FrontOptions {
  sql::DatabaseOptions database;
  sql::wire::ClientServerOptions clients;
  HttpServerOptions http;
  MonitorOptions monitor;
  ReportOptions report;
  sql::backup::BackupOptions backup;
  std::optional<sql::AuditOptions> audit;  // Without them, the node records nothing.
  bool console = true;
  runtime::RoundTrips round_trips;  // The delays that an experiment adds between regions.
};

// The lower parts of the node that Front uses.
struct FrontBase {
  runtime::World* world;
  truetime::TrueTime* truetime;
  cluster::ShardDirectory* directory;
  shardmaster::ShardMaster* master;
  cluster::ShardLoops* loops;
  txn::Gateway* gateway;
  NetworkSwitch* network_switch;
  // Returns OK if the node is ready for clients.
  std::function<absl::Status()> ready;
};

class Front {
 public:
  Front(FrontBase base, FrontOptions options);

  // Starts the session loops and the console. Call it before ServeSql().
  runtime::Task<void> Open();

  // These accept clients until Close(). The listeners must outlive this object.
  void ServeSql(runtime::StreamListener* listener) { clients_.Serve(listener); }
  void ServeHttp(runtime::StreamListener* listener) { http_.Serve(listener); }
  // Replaces the rules for future logins, and for the console's next requests.
  void SetAccessRules(sql::wire::AccessRules rules);
  // Clients with an open transaction have `grace` to end it.
  runtime::Task<void> Close(runtime::Duration grace);

  // The primary Database, on loop 0. It serves logins and the shard master.
  sql::Database& database() { return database_; }
  sql::backup::BackupService& backups() { return backups_; }
  const std::vector<sql::Database*>& session_databases() const { return loops_.databases(); }

 private:
  ConsoleBase BaseOfConsole();
  runtime::Task<std::string> StatusPage();

  const FrontBase base_;
  const FrontOptions options_;
  NodeViews own_views_;
  Regions regions_;
  Faults faults_;
  NodeServices services_;
  const std::unique_ptr<sql::AuditTrail> audit_;  // Null without FrontOptions::audit.
  sql::subscriptions::ApplyLoops apply_loops_;
  sql::Database database_;
  SessionLoops loops_;
  ForwardService forwarding_{base_.world, &regions_};
  sql::backup::BackupService backups_;
  std::optional<Console> console_;
  sql::wire::ClientServer clients_;
  HttpServer http_;
};

}  // namespace server

#endif  // SERVER_FRONT_H_
