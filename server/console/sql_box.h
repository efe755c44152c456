// SqlBox: the SQL session of one console tab. It returns results as JSON.
//
// Concurrency: the tasks run on the loop of the database, one at a time. Close() must complete
//              before the destructor, which may run on any loop.
#ifndef SERVER_CONSOLE_SQL_BOX_H_
#define SERVER_CONSOLE_SQL_BOX_H_

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/session/session.h"

namespace server {

class SqlBox {
 public:
  SqlBox(sql::Database* database, std::string user, std::string client_address);

  // Runs `text` in a session on `database`, which replaces a session on any other. The reply has
  // "results", "notices", "elapsed_ms", "in_transaction", and perhaps "error" and "timeline".
  runtime::Task<nlohmann::json> Run(std::string database, std::string text);
  // Like Run() followed by Close(), for the queries of the panels. No statistics count them.
  runtime::Task<nlohmann::json> RunOnce(std::string database, std::string text);
  // Ends the session and rolls back its transaction. Returns false if there was no session.
  runtime::Task<bool> Close();

 private:
  // After a failure, the previous session is still open.
  runtime::Task<absl::Status> UseDatabase(std::string name);
  bool InTransaction() const;
  // Ends the session for pg_terminate_backend(), or cancels its statement so that Run() ends it.
  void Terminate();
  // Returns isochron.timeline if a transaction has committed since the last call, or else null.
  runtime::Task<nlohmann::json> NewTimeline();

  sql::Database& database_;
  sql::SessionOptions options_;
  std::unique_ptr<sql::Session> session_;
  std::string last_timeline_;
  bool running_ = false;
  bool terminated_ = false;  // The tab has not been told yet.
};

}  // namespace server

#endif  // SERVER_CONSOLE_SQL_BOX_H_
