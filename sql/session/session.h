// Session: one client's conversation: its statements, its transaction, its settings.
//
//   Session session(&database, {.user = "ada"});
//   CO_RETURN_IF_ERROR(co_await session.Run("select 1", &output));
//
// Simple:      Run() takes text with any number of statements, as psql sends them.
// Extended:    Prepare(), Describe...(), Bind() and Execute(), as drivers ask for them; names are theirs.
// Retries:     a statement outside of a transaction block, and a block whose results nobody has seen yet,
//              are tried again inside when they lose against another transaction. Others get 40001.
// After an error in a block, all but ROLLBACK is refused with 25P02.
// Concurrency: the loop of the database's gateway; one call at a time, but for Cancel().
#ifndef SQL_SESSION_SESSION_H_
#define SQL_SESSION_SESSION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/plan/plan.h"
#include "sql/session/timeout_scope.h"
#include "sql/types/datum.h"
#include "sql/types/error.h"
#include "sql/types/format.h"

namespace sql {

class Database;  // database.h

struct SessionOptions {
  std::string user = "isochron";
  std::string database = "isochron";
  std::string application_name = {};
  std::string client_address = {};
  // As the client's startup message has them: "timezone", "datestyle"...
  std::vector<std::pair<std::string, std::string>> settings = {};
};

// Where the results of statements go. Calls come in the order of the protocol's messages; who takes them
// may wait (a slow client holds the statement up). An error ends the statement.
class ResultSink {
 public:
  virtual ~ResultSink() = default;

  // Before the first row of a statement that gives rows.
  virtual runtime::Task<absl::Status> Columns(std::vector<OutputColumn> columns) = 0;
  virtual runtime::Task<absl::Status> Rows(std::vector<Row> rows) = 0;
  // "INSERT 0 1"; empty: the text held no statement.
  virtual runtime::Task<absl::Status> Complete(std::string tag) = 0;

  // COPY FROM STDIN: tells the client to send, then gives what came, piece by piece; none: the end.
  struct CopyFormat {
    bool binary = false;
    size_t columns = 0;
  };
  virtual runtime::Task<absl::Status> BeginCopyIn(CopyFormat format) = 0;
  virtual runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() = 0;
  // COPY TO STDOUT
  virtual runtime::Task<absl::Status> BeginCopyOut(CopyFormat format) = 0;
  virtual runtime::Task<absl::Status> PutCopyData(std::string data) = 0;
  virtual runtime::Task<absl::Status> EndCopyOut() = 0;
};

enum class TransactionState : uint8_t { kIdle, kInBlock, kFailed };

struct StatementDescription {
  std::vector<Type> parameters;
  // None: it gives no rows.
  std::optional<std::vector<OutputColumn>> columns;
};
using StatementDescriptionPtr = std::shared_ptr<const StatementDescription>;

class Session {
 public:
  Session(Database* database, SessionOptions options);
  // No call is under way. What was open is rolled back.
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Not OK: a setting of the client's startup message is wrong; then it must not be used.
  const absl::Status& opened() const;

  // Stops at the first error, which is also what a client is told then. Several statements are one
  // transaction, unless they say something else.
  runtime::Task<absl::Status> Run(std::string text, ResultSink* sink);

  // `name` empty: the unnamed one, which the next replaces. `parameters`: kUnknown where left open.
  runtime::Task<absl::Status> Prepare(std::string name, std::string text,
                                      std::vector<Type> parameters);
  // Checks a statement against the current schema, before it is described or bound. 0A000: its
  // result would have other columns than when it was prepared. Execute() checks this again.
  runtime::Task<absl::Status> Revalidate(std::string name);
  absl::StatusOr<StatementDescriptionPtr> DescribeStatement(const std::string& name) const;
  // `parameters` are of the types that DescribeStatement() gives.
  runtime::Task<absl::Status> Bind(std::string portal, std::string statement, Row parameters);
  absl::StatusOr<StatementDescriptionPtr> DescribePortal(const std::string& portal) const;
  // At most `rows_max` rows (0: all). Whether there may be more: then Complete() was not called, and the
  // next call goes on. `last`: Sync() follows at once. Then a statement outside of a block is a transaction
  // of its own, which reads without locks, and is tried again inside if it has to be.
  runtime::Task<absl::StatusOr<bool>> Execute(std::string portal, uint64_t rows_max,
                                              ResultSink* sink, bool last = false);
  void CloseStatement(const std::string& name);
  void ClosePortal(const std::string& portal);
  // The end of a batch of the extended protocol: commits what was run outside of a block.
  runtime::Task<absl::Status> Sync();
  // An error was told to the client: a block has failed, what was outside of one is rolled back.
  runtime::Task<void> Failed();
  // Called with each error that is sent to the client. Internal errors are counted and logged.
  void RecordError(const ErrorReport& report);

  // Ends the statement that is running with 57014. From the session's loop.
  void Cancel();

  TransactionState state() const;
  // How long the client may say nothing, as the session stands now, before it is sent away.
  Timeout idle_limit() const;
  const FormatOptions& format() const;
  int32_t process_id() const;
  // What the client is to be told of settings: all at first, later those that have changed since the last
  // call.
  std::vector<std::pair<std::string, std::string>> TakeParameterStatus();
  // Notices since the last call.
  std::vector<ErrorReport> TakeNotices();

 private:
  class Core;
  const std::unique_ptr<Core> core_;
};

}  // namespace sql

#endif  // SQL_SESSION_SESSION_H_
