#include "cli/migrate/side.h"

#include <charconv>
#include <chrono>
#include <optional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "cli/shell/user_programs.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

constexpr char kMoveApplication[] = "isochron migrate";
// As options of the connection, these settings override stored defaults and survive a reconnection.
constexpr char kMoveSettings[] =
    " -c default_transaction_read_only=off -c statement_timeout=0 -c lock_timeout=0"
    " -c idle_in_transaction_session_timeout=0 -c idle_session_timeout=0 -c TimeZone=UTC"
    " -c DateStyle=ISO -c IntervalStyle=postgres -c extra_float_digits=3 -c bytea_output=hex"
    " -c search_path=pg_catalog -c row_security=off -c standard_conforming_strings=on"
    " -c client_encoding=UTF8 -c lc_monetary=C -c isochron_migrate.refuse_writes=off";
// An older server refuses a connection that sets transaction_timeout.
constexpr int kReleaseWithTransactionTimeout = 17;

int ReleaseOfServer(const SqlClient& client) {
  const std::string version = client.server_version();
  int major = 0;
  std::from_chars(version.data(), version.data() + version.size(), major);
  return major;
}

}  // namespace

void PauseMove(int milliseconds) {
  std::this_thread::sleep_for(std::chrono::milliseconds(milliseconds));
}

absl::StatusOr<Side> Side::Connect(const std::vector<SqlTarget>& targets) {
  ASSIGN_OR_RETURN(Options options, OptionsOfTarget(targets.front()));
  for (size_t i = 1; i < targets.size(); ++i) {
    ASSIGN_OR_RETURN(Options other, OptionsOfTarget(targets[i]));
    for (const char* const part : {"host", "port"}) options[part] += "," + other[part];
  }
  return Open(std::move(options), /*replication=*/false);
}

absl::StatusOr<Side> Side::Open(Options options, bool replication) {
  Options own = options;
  own["application_name"] = kMoveApplication;
  own["options"] += kMoveSettings;
  ASSIGN_OR_RETURN(
      std::unique_ptr<SqlClient> client,
      SqlClient::Connect(SqlTarget{.address = TextOfOptions(own), .replication = replication}));
  if (ReleaseOfServer(*client) >= kReleaseWithTransactionTimeout) {
    SqlTarget again = client->target();
    own["options"] += " -c transaction_timeout=0";
    again.address = TextOfOptions(own);
    ASSIGN_OR_RETURN(client, SqlClient::Connect(std::move(again)));
  }
  // Another server has neither this process's environment nor what the user has typed.
  const std::string& typed = client->target().password;
  if (!typed.empty()) options["password"] = typed;
  options.try_emplace("password", GetEnvironment("PGPASSWORD").value_or(""));
  options.try_emplace("host", client->host());
  options.try_emplace("port", client->port());
  options.try_emplace("user", client->user());
  options["dbname"] = client->database();
  return Side(std::move(options), std::move(client));
}

absl::StatusOr<Side> Side::NewSession(const std::string& database, bool replication) const {
  Options options = options_;
  if (!database.empty()) options["dbname"] = database;
  return Open(std::move(options), replication);
}

int Side::release() const { return ReleaseOfServer(*client_); }

std::string Side::ConnectionString() const { return TextOfOptions(options_); }

absl::StatusOr<TextRows> Side::Rows(const std::string& text) {
  ASSIGN_OR_RETURN(const ResultTable table, client_->Ask(text));
  TextRows rows;
  for (const auto& row : table.rows) {
    std::vector<std::string>& values = rows.emplace_back();
    for (const std::optional<std::string>& value : row) values.push_back(value.value_or(""));
  }
  return rows;
}

absl::StatusOr<std::string> Side::Value(const std::string& text) {
  ASSIGN_OR_RETURN(const TextRows rows, Rows(text));
  return rows.empty() ? "" : rows.front().at(0);
}

absl::StatusOr<Side::MoneyFormat> Side::OtherMoneyFormat() const {
  Options usual = options_;
  usual["application_name"] = kMoveApplication;
  ASSIGN_OR_RETURN(std::unique_ptr<SqlClient> client,
                   SqlClient::Connect(SqlTarget{.address = TextOfOptions(usual)}));
  Side session(std::move(usual), std::move(client));
  ASSIGN_OR_RETURN(const TextRows rows, session.Rows(R"(
      SELECT amount, pg_catalog.scale(amount::numeric)
      FROM CAST(-1234.5 AS pg_catalog.money) amount)"));
  const std::string& example = rows.at(0).at(0);
  return MoneyFormat{example == "-$1,234.50" ? "" : example, rows[0].at(1) == "2"};
}

absl::StatusOr<std::string> Side::Dump(const std::string& command) {
  constexpr char kSuccess[] = "-- The dump is complete.\n";
  // Other users of the machine can read a command line, so the password is in the environment.
  Options shown = options_;
  shown["options"] += " -c lc_monetary=C";
  const std::optional<std::string> before = GetEnvironment("PGPASSWORD");
  RETURN_IF_ERROR(SetEnvironment("PGPASSWORD", std::exchange(shown["password"], "")));
  absl::StatusOr<std::string> output = OutputOfProgram(absl::StrCat(
      command, " --no-password --encoding=UTF8 --dbname=", QuotedForShell(TextOfOptions(shown)),
      " && printf %s ", QuotedForShell(kSuccess)));
  RETURN_IF_ERROR(SetEnvironment("PGPASSWORD", before));
  if (!output.ok() || output->ends_with(kSuccess)) return output;
  return absl::FailedPreconditionError(absl::StrCat(
      command.substr(0, command.find(' ')),
      " has failed; it must be installed here, in at least the version of the source"));
}

absl::Status Side::SetWritable(bool writable, const std::string& also) {
  RETURN_IF_ERROR(Run(absl::StrCat("ALTER DATABASE ", QuotedName(database()),
                                   writable ? " RESET default_transaction_read_only;"
                                            : " SET default_transaction_read_only = on;",
                                   also)));
  ASSIGN_OR_RETURN(const std::string changed, Value("SELECT clock_timestamp()"));
  // The session of the way back stays, because PostgreSQL would reconnect only after five seconds.
  const std::string end_sessions = absl::StrCat(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() "
      "AND backend_type = 'client backend' AND application_name !~ '^isochron_migrate_' "
      "AND application_name <> ",
      QuotedText(kMoveApplication), " AND backend_start < ", QuotedText(changed));
  constexpr int kRoundsMax = 100;
  // A session that is just starting is not listed yet, so one empty list is not enough.
  for (int round = 0; round < kRoundsMax; ++round) {
    ASSIGN_OR_RETURN(const TextRows ended, Rows(end_sessions));
    if (ended.empty() && round > 0) return absl::OkStatus();
    PauseMove(100);
  }
  return absl::FailedPreconditionError(
      absl::StrCat("some sessions at ", client_->address(), " do not end; see pg_stat_activity"));
}

}  // namespace cli
