#include "cli/migrate/side.h"

#include <charconv>
#include <chrono>
#include <cstdio>
#include <optional>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/common/printable.h"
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

// Adds the nodes of Isochron that do not answer, and whose sessions are therefore in no list.
absl::Status AddSilentNodes(Side* side, std::set<std::string>* nodes) {
  ASSIGN_OR_RETURN(const std::string view, side->Value("SELECT to_regclass('isochron.truetime')"));
  if (view.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const TextRows silent, side->Rows(R"(
      SELECT node FROM isochron.nodes EXCEPT SELECT node FROM isochron.truetime)"));
  for (const std::vector<std::string>& row : silent) nodes->insert(row[0]);
  return absl::OkStatus();
}

// Returns a query for the sessions that other programs have opened until now. Each row has the
// statement that ends one, its role, and whether this role may end it. The session of the way back
// is left out, because PostgreSQL would reconnect only after five seconds.
absl::StatusOr<std::string> QueryOfOtherSessions(Side* side) {
  ASSIGN_OR_RETURN(const TextRows facts, side->Rows(R"(
      SELECT to_regprocedure('isochron.terminate_session(int8, int4)'), clock_timestamp())"));
  const std::string of_others =
      " AND application_name !~ '^isochron_migrate_' AND application_name <> " +
      QuotedText(kMoveApplication);
  // In Isochron, pg_stat_activity has the sessions of one node only.
  if (!facts.at(0).at(0).empty()) {
    return R"(
      SELECT format('SELECT isochron.terminate_session(%s, %s);', node, session), user_name, true
      FROM isochron.sessions WHERE database = current_database())" +
           of_others;
  }
  // A role that is no superuser may not see the kind and the start of other roles' sessions.
  return absl::StrCat(R"(
      SELECT format('SELECT pg_terminate_backend(%s);', pid), usename,
        current_setting('is_superuser') = 'on' OR NOT rolsuper AND (
          pg_has_role(usename, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE'))
      FROM pg_stat_activity LEFT JOIN pg_roles ON rolname = usename
      WHERE datname = current_database()
      AND coalesce(backend_type = 'client backend', usename IS NOT NULL)
      AND coalesce(backend_start < )",
                      QuotedText(facts[0].at(1)), ", true)", of_others);
}

}  // namespace

void PauseMove(int milliseconds) {
  std::this_thread::sleep_for(std::chrono::milliseconds(milliseconds));
}

void TellOfMove(const std::string& text) {
  absl::PrintF("%s\n", Printable(text));
  std::fflush(stdout);
}

absl::StatusOr<Side> Side::Connect(const std::vector<SqlTarget>& targets) {
  ASSIGN_OR_RETURN(Options options, OptionsOfTarget(targets.front()));
  // An address with several hosts names a server and its standbys, one of which may replace it.
  if (const auto hosts = options.find("host");
      hosts != options.end() && hosts->second.find(',') != std::string::npos)
    options.try_emplace("target_session_attrs", "primary");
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

bool Side::used_password() const { return client_->used_password(); }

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

absl::StatusOr<std::vector<std::string>> Side::Column(const std::string& text) {
  ASSIGN_OR_RETURN(TextRows rows, Rows(text));
  std::vector<std::string> values;
  values.reserve(rows.size());
  for (std::vector<std::string>& row : rows) values.push_back(std::move(row.at(0)));
  return values;
}

absl::StatusOr<std::string> Side::CommentOnPublication(const std::string& name) {
  return Value(
      "SELECT obj_description(oid, 'pg_publication') FROM pg_publication WHERE pubname = " +
      QuotedText(name));
}

absl::StatusOr<bool> Side::HasSubscription(const std::string& name) {
  ASSIGN_OR_RETURN(const std::string found,
                   Value("SELECT true FROM pg_subscription WHERE subname = " + QuotedText(name)));
  return !found.empty();
}

absl::StatusOr<Side> Side::NewUsualSession() const {
  Options usual = options_;
  usual["application_name"] = kMoveApplication;
  ASSIGN_OR_RETURN(std::unique_ptr<SqlClient> client,
                   SqlClient::Connect(SqlTarget{.address = TextOfOptions(usual)}));
  return Side(std::move(usual), std::move(client));
}

absl::StatusOr<Side::MoneyFormat> Side::OtherMoneyFormat() const {
  ASSIGN_OR_RETURN(Side session, NewUsualSession());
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
  ASSIGN_OR_RETURN(const std::string list_sessions, QueryOfOtherSessions(this));
  constexpr int kRoundsMax = 100;
  std::set<std::string> old;
  std::set<std::string> spared;
  std::set<std::string> silent;
  for (int round = 0; round < kRoundsMax; ++round) {
    if (round == 1) RETURN_IF_ERROR(AddSilentNodes(this, &silent));
    ASSIGN_OR_RETURN(const TextRows sessions, Rows(list_sessions));
    std::string ends;
    for (const std::vector<std::string>& session : sessions) {
      // A session that is just starting is not listed yet, so one list is not enough.
      if (round < 2 && session[2] == "t") old.insert(session[0]);
      if (round < 2 && session[2] != "t") spared.insert(session[1]);
      if (old.contains(session[0])) ends += session[0];
    }
    if (ends.empty() && round > 0) {
      for (const std::string& node : silent)
        TellOfMove("Node " + node + " does not answer. Let its clients connect again.");
      if (spared.empty()) return absl::OkStatus();
      TellOfMove(absl::StrCat("This role may not end the sessions of ", absl::StrJoin(spared, ", "),
                              ". Let them connect again."));
      return absl::OkStatus();
    }
    if (!ends.empty()) RETURN_IF_ERROR(Run(ends));
    PauseMove(100);
  }
  return absl::FailedPreconditionError(
      absl::StrCat("some sessions at ", client_->address(),
                   " do not end; see pg_stat_activity, or isochron.sessions"));
}

}  // namespace cli
