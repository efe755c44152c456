// Side: the database at one end of a move, in PostgreSQL or in Isochron.
//
// Its sessions may write although the database is read-only by default. They have no timeouts, and
// print values in one fixed way.
//
// Concurrency: calls block.
#ifndef CLI_MIGRATE_SIDE_H_
#define CLI_MIGRATE_SIDE_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "cli/client/sql_target.h"

namespace cli {

using TextRows = std::vector<std::vector<std::string>>;

class Side {
 public:
  // Several targets are the nodes of one cluster.
  static absl::StatusOr<Side> Connect(const std::vector<SqlTarget>& targets);
  // Opens another session, by default in the same database.
  absl::StatusOr<Side> NewSession(const std::string& database = "", bool replication = false) const;
  // Opens a session with the settings that the user's other sessions have.
  absl::StatusOr<Side> NewUsualSession() const;

  SqlClient& client() { return *client_; }
  std::string database() const { return client_->database(); }
  // Returns the server's major version. That of Isochron is 15.
  int release() const;
  // Whether the server has asked this session for a password.
  bool used_password() const;
  // Returns the string with which another server connects to this database. It has the password.
  std::string ConnectionString() const;

  absl::Status Run(const std::string& text) { return client_->Run(text, {}); }
  // Returns the last statement's rows, with "" for each null.
  absl::StatusOr<TextRows> Rows(const std::string& text);
  // Returns the first value, or "" if there is no row.
  absl::StatusOr<std::string> Value(const std::string& text);
  // Returns the first value of each row.
  absl::StatusOr<std::vector<std::string>> Column(const std::string& text);
  // Returns "" if there is no comment, or no such publication.
  absl::StatusOr<std::string> CommentOnPublication(const std::string& name);
  absl::StatusOr<bool> HasSubscription(const std::string& name);

  // How the user's other sessions write money, by their lc_monetary.
  struct MoneyFormat {
    std::string example = {};  // Empty if they write it as this session and Isochron do.
    bool has_cents = true;     // Otherwise a stored value means another amount than it does here.
  };
  absl::StatusOr<MoneyFormat> OtherMoneyFormat() const;

  // Runs pg_dump or pg_dumpall here, and returns what it has printed.
  absl::StatusOr<std::string> Dump(const std::string& command);

  // Sets the database's default, runs `also` in the same transaction, and then ends the sessions
  // of all other programs, because those keep the old default. It names those that its role may not
  // end.
  absl::Status SetWritable(bool writable, const std::string& also = "");

 private:
  using Options = ConnectionOptions;

  Side(Options options, std::unique_ptr<SqlClient> client)
      : options_(std::move(options)), client_(std::move(client)) {}
  static absl::StatusOr<Side> Open(Options options, bool replication);

  Options options_;
  std::unique_ptr<SqlClient> client_;
};

// Sleeps between two polls or tries.
void PauseMove(int milliseconds);
// Prints a line for the user.
void TellOfMove(const std::string& text);

}  // namespace cli

#endif  // CLI_MIGRATE_SIDE_H_
