// Console: the web page at / of a node, and the JSON actions below /console/ that the page calls.
//
// The page's pictures come from the views of schema isochron. They are read without a transaction
// or a catalog lease, so the console keeps working while the cluster has no majority.
//
// Place:       one per node, on loop 0. Close() comes after that of the HTTP server and before that
//              of the database.
#ifndef SERVER_CONSOLE_CONSOLE_H_
#define SERVER_CONSOLE_CONSOLE_H_

#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "server/console/logins.h"
#include "server/experiments/faults.h"
#include "server/http/http_server.h"
#include "server/monitor/monitor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/wire/access_rules.h"

namespace server {

// The parts of the node that the console uses.
struct ConsoleBase {
  runtime::World* world;
  cluster::ShardDirectory* directory;
  Faults* faults;
  const Monitor* monitor;
  sql::Database* database;
  runtime::Executor* sql_loop;  // The loop of `database`.
  std::function<runtime::Task<absl::StatusOr<std::vector<sql::Row>>>(const sql::Table* view,
                                                                     const sql::Catalog* catalog)>
      read_view;
  std::function<absl::Status()> ready;
};

class Console {
 public:
  // `access` and `secret` are those of the SQL port.
  Console(ConsoleBase base, sql::wire::AccessRules access, const std::string& secret);
  void AddTo(HttpServer* http);
  runtime::Task<void> Close() { return logins_.Close(); }

 private:
  struct Call;
  using Reply = runtime::Task<absl::StatusOr<nlohmann::json>>;
  using Action = Reply (Console::*)(Call call);

  runtime::Task<HttpResponse> Answer(Action action, HttpRequest request);
  // Checks the request's origin, body and token, and then runs the action.
  Reply Dispatch(Action action, HttpRequest request);

  // Reads the newest catalog and the user's role. Fails if they are out of reach.
  runtime::Task<absl::StatusOr<std::optional<sql::Role>>> ReadRole(std::string user);

  Reply LogIn(Call call);
  Reply TryLogIn(Call call);
  Reply LogOut(Call call);
  Reply Describe(Call call);
  Reply ReadViews(Call call);
  Reply RunSql(Call call);
  Reply Query(Call call);
  Reply ReadHistory(Call call);
  Reply Cancel(Call call);
  Reply Reset(Call call);
  Reply Experiment(Call call);

  runtime::Task<nlohmann::json> ReadView(const sql::Table* view, std::string user);

  const ConsoleBase base_;
  const sql::wire::AccessRules access_;
  Logins logins_;
  std::shared_ptr<const sql::Catalog> catalog_;  // The newest one that could be read.
};

}  // namespace server

#endif  // SERVER_CONSOLE_CONSOLE_H_
