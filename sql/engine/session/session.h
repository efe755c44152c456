// Session: one client's statements, transaction and settings.
//
//   Session session(&database, {.user = "ada"});
//   CO_RETURN_IF_ERROR(co_await session.Run("select 1", &output));
//
// Simple:      Run() takes text with any number of statements, as psql sends them.
// Extended:    Prepare(), Describe...(), Bind() and Execute() mirror the messages of the extended
//              protocol. The client chooses the names of statements and portals.
// Retries:     after an abort, the session runs the statement or the block again. The client gets
//              40001 only if it has seen a result that is now different (replayer.h).
// Errors:      after an error in a block, statements fail with 25P02 until it is rolled back.
// Concurrency: the loop of the database's gateway; one call at a time, except for Cancel().
#ifndef SQL_ENGINE_SESSION_SESSION_H_
#define SQL_ENGINE_SESSION_SESSION_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/byte_stream.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/frame/transaction/timeout_scope.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace txn {
class Transaction;
}

namespace sql {

class Catalog;
class Database;  // Defined in database.h.
class Frame;
struct Function;

// A login that counts against a connection limit, from Database::Admit() until its session ends.
struct CountedLogin {
  std::string user;
  TableId database;
  std::atomic<int32_t> process_id = 0;  // 0 until the session exists, which may be on another loop.
};

struct SessionOptions {
  std::string user = "isochron";
  std::string database = "isochron";
  std::string application_name = {};
  std::string client_address = {};
  // The settings from the client's startup message, such as "timezone" and "datestyle".
  std::vector<std::pair<std::string, std::string>> settings = {};
  TableId database_id = kInitialDatabase;  // The database that `database` names.
  // See ClientServerOptions::database_names.
  std::vector<std::string> database_aliases = {};
  // Where the session finds the stored defaults of its settings. It takes none if this is unset.
  // If it is null, the catalog was out of reach, and the first statement that needs it reads them.
  std::optional<std::shared_ptr<const Catalog>> defaults = {};
  // The session also takes the commands of the replication protocol.
  bool replication = false;
  // Whether pg_stat_statements and the metric of errors include the session.
  bool counts_statements = true;
  bool tls = false;  // Whether the connection is encrypted.
  // For the session of a job: the session user that has started the job.
  std::string job_login = {};
  std::shared_ptr<CountedLogin> counted = {};  // Database::Admit() sets it.
};

enum class TransactionState : uint8_t { kIdle, kInBlock, kFailed };

class Session {
 public:
  Session(Database* database, SessionOptions options);
  // Rolls back any open transaction. No call may be in progress.
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Returns an error if a startup setting was invalid. The session must not be used in that case.
  const absl::Status& opened() const;
  // Sets what inet_server_addr() and inet_server_port() show.
  void set_server_address(std::string address);

  // Runs the statements in `text`, stopping at the first error and returning it. They form one
  // transaction unless they include transaction control statements.
  runtime::Task<absl::Status> Run(std::string text, ResultSink* sink);
  // For the node's own work: calls `work` with the base frame, outside any block. The session views
  // show it as the statement `text`.
  using Work = std::function<runtime::Task<absl::Status>(Frame*)>;
  runtime::Task<absl::Status> RunWork(std::string text, Work work);

  // Looks up a type in the current schema. Fails with 42704 if it does not exist.
  runtime::Task<absl::StatusOr<Type>> FindType(uint32_t oid);
  // Looks up a function of Services::builtins. Returns null if none has this OID.
  const Function* FindBuiltin(int64_t oid) const;
  // An empty `name` replaces the unnamed statement. kUnknown in `parameters` means "infer the
  // type".
  runtime::Task<absl::Status> Prepare(std::string name, std::string text,
                                      std::vector<Type> parameters);
  // Checks a statement against the current schema before it is described or bound. Fails with 0A000
  // if its result columns have changed since it was prepared. Execute() checks this again.
  runtime::Task<absl::Status> Revalidate(std::string name);
  absl::StatusOr<StatementDescriptionPtr> DescribeStatement(absl::string_view name) const;
  // Returns the description if Revalidate() has nothing to do, and otherwise null. It is valid
  // until the session prepares, runs or closes a statement.
  const StatementDescription* DescribeIfValid(absl::string_view name) const;
  // `parameters` are of the types that DescribeStatement() gives.
  absl::Status Bind(absl::string_view portal, absl::string_view statement, Row parameters);
  // The result is valid until the portal is closed or replaced.
  absl::StatusOr<const StatementDescriptionPtr*> DescribePortal(absl::string_view portal) const;
  // Sends at most `rows_max` rows, or all if it is 0. Returns true if the portal is suspended:
  // Complete() was not called, and the next call resumes. Set `last` if Sync() follows immediately.
  // A statement outside a block is then its own transaction, which can be retried internally and
  // takes no locks if it only reads.
  runtime::Task<absl::StatusOr<bool>> Execute(std::string portal, uint64_t rows_max,
                                              ResultSink* sink, bool last = false);
  // The same without a limit on the rows.
  runtime::Task<absl::Status> ExecuteToEnd(std::string portal, ResultSink* sink, bool last);
  void CloseStatement(const std::string& name);
  void ClosePortal(const std::string& portal);
  // Ends a batch of the extended protocol and commits its implicit transaction.
  runtime::Task<absl::Status> Sync();
  // Does the same if that needs no wait. Otherwise it does nothing, and returns false.
  bool SyncAtOnce();
  // Call after sending an error. It fails an explicit block and rolls back an implicit one.
  runtime::Task<void> Failed();
  // Called with each error that is sent to the client. Internal errors are counted and logged.
  void RecordError(const ErrorReport& report);

  // Cancels the running statement with 57014. Call it on the session's loop.
  void Cancel();
  // Sets how pg_terminate_backend() ends this session. By default it only cancels the statement.
  void OnTerminate(std::function<void()> terminate);

  TransactionState state() const;
  // The transaction of the open read-write block. A replay would lose what is written through it.
  txn::Transaction& BlockTransaction();
  // The idle timeout that applies in the session's current state.
  Timeout idle_limit() const;
  // What the settings ask of the client's connection.
  const runtime::Keepalive& keepalive() const;
  const FormatOptions& format() const;
  int32_t process_id() const;
  // Returns the settings to send as ParameterStatus: all reported settings at the first call, and
  // later only those that changed.
  std::vector<std::pair<std::string, std::string>> TakeParameterStatus();
  // Returns the notices raised since the last call.
  std::vector<ErrorReport> TakeNotices();
  // Returns the notifications that have arrived, but none inside a transaction block. An error
  // means that some were lost, and must end the connection.
  absl::StatusOr<std::vector<ChannelMessage>> TakeNotifications();
  // `wake` is called on the session's loop when TakeNotifications() may have something new.
  void OnNotification(std::function<void()> wake);
  // `send` gets a notice that the client should see at once, while its statement is still waiting.
  void OnLongWait(std::function<runtime::Task<void>(ErrorReport)> send);

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_SESSION_H_
