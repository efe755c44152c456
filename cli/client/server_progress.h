// ServerProgress: asks a node how far an index build or a COPY has come.
//
// It uses a second connection, and never waits for an answer. If the node refuses the connection or
// the query, no progress is known.
#ifndef CLI_CLIENT_SERVER_PROGRESS_H_
#define CLI_CLIENT_SERVER_PROGRESS_H_

#include <libpq-fe.h>

#include <string>

namespace cli {

class ServerProgress {
 public:
  // Starts to connect with the parameters of `watched`, which runs the statement.
  explicit ServerProgress(PGconn* watched);
  ~ServerProgress() { PQfinish(pg_); }
  ServerProgress(const ServerProgress&) = delete;
  ServerProgress& operator=(const ServerProgress&) = delete;

  // Returns the latest answer, such as "COPY FROM, 1200 rows", or "". Call it repeatedly.
  const std::string& Poll();

 private:
  void ContinueConnecting();

  PGconn* const pg_;
  const std::string query_;
  PostgresPollingStatusType connecting_ = PGRES_POLLING_WRITING;
  bool refused_ = false;
  std::string latest_;
};

}  // namespace cli

#endif  // CLI_CLIENT_SERVER_PROGRESS_H_
