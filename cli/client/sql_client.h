// SqlClient: the shell's connection to a node (libpq). Calls block, and Ctrl-C cancels the running
// statement.
#ifndef CLI_CLIENT_SQL_CLIENT_H_
#define CLI_CLIENT_SQL_CLIENT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/sql_target.h"
#include "cli/terminal/result_table.h"
#include "sql/engine/types/error.h"

namespace cli {

// The result of one statement.
struct SqlAnswer {
  std::optional<ResultTable> table;
  std::string tag;                   // The command tag, such as "INSERT 0 1".
  bool follows_copied_rows = false;  // The statement was COPY TO STDOUT.
};

using CopySender = std::function<absl::Status(const std::string& data)>;

// Callbacks that receive the output of statements as it arrives. Only those for COPY are required,
// and only for that statement.
struct SqlHearer {
  std::function<void(SqlAnswer answer)> answer;
  // Notices and warnings: "NOTICE:  relation "t" already exists, skipping".
  std::function<void(const std::string& text)> notice;
  // Sends all data of COPY FROM STDIN. An error cancels the statement.
  std::function<absl::Status(const CopySender& send)> copy_in;
  // Receives the data of COPY TO STDOUT.
  std::function<void(const std::string& data)> copy_out;
  // Called several times a second while the server is silent.
  std::function<void()> waiting;
  // Receives each message of START_REPLICATION, and may reply. Returns false to end the stream.
  std::function<bool(const std::string& data, const CopySender& reply)> copy_both = {};
};

// These quote an identifier and a string for use in a statement.
std::string QuotedName(const std::string& name);
std::string QuotedText(const std::string& text);

struct SqlNotification {
  std::string channel;
  std::string payload;
  int process_id;
};

class SqlClient {
 public:
  // Fails with SQLSTATE 08001 and libpq's message.
  static absl::StatusOr<std::unique_ptr<SqlClient>> Connect(SqlTarget target);
  static absl::StatusOr<std::unique_ptr<SqlClient>> Connect(const std::string& address);
  // Tries each target once, in turn. If nobody listens, the error says how to start a cluster.
  static absl::StatusOr<std::unique_ptr<SqlClient>> ConnectToAny(
      const std::vector<SqlTarget>& targets);
  ~SqlClient();
  SqlClient(const SqlClient&) = delete;
  SqlClient& operator=(const SqlClient&) = delete;

  // Runs all statements of `text`, up to the first that fails. SQLSTATE 08006: the connection was
  // lost and the outcome is unknown. The next call connects again.
  absl::Status Run(const std::string& text, const SqlHearer& hearer);
  // Runs `text` and returns its last result.
  absl::StatusOr<ResultTable> Ask(const std::string& text);
  // Lists the names and types of the statement's result columns, without running it.
  absl::StatusOr<ResultTable> Describe(const std::string& statement);
  // Finds out which columns of user-defined types are arrays, and the kinds of their elements.
  absl::Status ResolveUserTypes(ResultTable* table);
  // Sends only the SCRAM verifier, so that the node never sees the password.
  absl::Status SetPassword(const std::string& role, const std::string& password);
  // Returns the notifications that have arrived since the last call.
  std::vector<SqlNotification> TakeNotifications();
  // For use in SqlHearer::waiting. See ServerProgress::Poll().
  std::string Progress();

  // '=' between transactions, '*' in one, '!' in one that has failed.
  char transaction_mark() const;
  std::string server_version() const;
  std::string database() const;
  std::string user() const;
  std::string host() const;
  std::string port() const;
  // Returns "host:port".
  std::string address() const;
  // Whether the server has asked for a password.
  bool used_password() const;
  // Describes the encryption, or returns "" if there is none.
  std::string tls() const;
  // What this client connected to, with the password that the user typed.
  const SqlTarget& target() const;
  // Whether the user pressed Ctrl-C during the last statement.
  static bool interrupted();

 private:
  struct Connection;
  explicit SqlClient(std::unique_ptr<Connection> connection);
  absl::Status Reconnect();
  // Turns `error` into 08006 if the connection is lost.
  absl::Status CheckConnection(absl::Status error) const;
  absl::Status TakeAnswer(void* result, const SqlHearer& hearer);
  absl::Status CopyIn(const SqlHearer& hearer);
  absl::Status CopyOut(const SqlHearer& hearer);
  absl::Status CopyBoth(const SqlHearer& hearer);

  const std::unique_ptr<Connection> connection_;
};

}  // namespace cli

#endif  // CLI_CLIENT_SQL_CLIENT_H_
