#include "cli/client/sql_client.h"

#include <libpq-fe.h>
#include <poll.h>
#include <sys/socket.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/client/postgres_connection.h"
#include "cli/client/server_progress.h"
#include "cli/common/terminal.h"
#include "cli/terminal/keyboard.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

struct BuiltInType {
  Oid oid;
  Oid array;
  ValueKind kind = ValueKind::kText;
};

// The OIDs of PostgreSQL's types, in their order, and of the arrays of these types.
constexpr BuiltInType kTypes[] = {
    {16, 1000, ValueKind::kBoolean},
    {17, 1001},
    {18, 1002},
    {19, 1003},
    {20, 1016, ValueKind::kExact},
    {21, 1005, ValueKind::kExact},
    {22, 1006},
    {23, 1007, ValueKind::kExact},
    {24, 1008},
    {25, 1009},
    {26, 1028, ValueKind::kExact},
    {28, 1011},
    {30, 1013},
    {114, 199, ValueKind::kJson},
    {650, 651},
    {700, 1021, ValueKind::kFloat},
    {701, 1022, ValueKind::kFloat},
    {774, 775},
    {829, 1040},
    {869, 1041},
    {1033, 1034},
    {1042, 1014},
    {1043, 1015},
    {1082, 1182, ValueKind::kDate},
    {1083, 1183},
    {1114, 1115, ValueKind::kTimestamp},
    {1184, 1185},
    {1186, 1187},
    {1266, 1270},
    {1560, 1561},
    {1562, 1563},
    {1700, 1231, ValueKind::kExact},
    {2202, 2207},
    {2203, 2208},
    {2204, 2209},
    {2205, 2210},
    {2206, 2211},
    {2249, 2287},
    {2950, 2951},
    {3802, 3807, ValueKind::kJson},
    {3904, 3905},
    {3906, 3907},
    {3908, 3909},
    {3910, 3911},
    {3912, 3913},
    {3926, 3927},
    {4072, 4073},
    {4089, 4090},
    {4096, 4097},
};
constexpr Oid kFirstUserOid = 16384;

void SetKind(Oid type, ResultTable::Column* column) {
  for (const BuiltInType& known : kTypes) {
    if (type != known.oid && type != known.array) continue;
    column->kind = known.kind;
    column->array = column->array || type == known.array;
  }
}

// The cancel handle of the running statement, or null. PQcancel() is safe in a signal handler.
std::atomic<PGcancel*> running = nullptr;
std::atomic<bool> cancel_requested = false;

void OnInterrupt(int) {
  cancel_requested = true;
  char error[256];
  if (PGcancel* const statement = running.load()) PQcancel(statement, error, sizeof(error));
}

// While this object exists, Ctrl-C cancels the statement instead of ending the shell.
class InterruptsCancel {
 public:
  explicit InterruptsCancel(PGconn* connection) : cancel_(PQgetCancel(connection)) {
    cancel_requested = false;
    running.store(cancel_);
    before_ = std::signal(SIGINT, OnInterrupt);
  }
  ~InterruptsCancel() {
    std::signal(SIGINT, before_);
    running.store(nullptr);
    PQfreeCancel(cancel_);
  }
  InterruptsCancel(const InterruptsCancel&) = delete;
  InterruptsCancel& operator=(const InterruptsCancel&) = delete;

 private:
  PGcancel* const cancel_;
  void (*before_)(int) = SIG_DFL;
};

// Whether the options name a database. Frees them.
bool NamesDatabase(PQconninfoOption* options) {
  bool named = false;
  for (const auto* option = options; option != nullptr && option->keyword != nullptr; ++option) {
    if (absl::string_view(option->keyword) == "dbname") named = option->val != nullptr;
  }
  PQconninfoFree(options);
  return named;
}

// Returns null if the address or the environment names a database.
const char* DefaultDatabase(const SqlTarget& target, const std::string& info) {
  const bool named =
      NamesDatabase(PQconninfoParse(info.c_str(), nullptr)) || NamesDatabase(PQconndefaults());
  return named ? nullptr : target.default_database.c_str();
}

PGconn* OpenTarget(const SqlTarget& target) {
  const std::string info = ConnectionInfo(target.address);
  // libpq expands the first dbname as a connection string. Later values override its parts, unless
  // they are empty.
  const char* const names[] = {
      "dbname",      "dbname", "user", "host", "port", "password", "fallback_application_name",
      "replication", nullptr};
  const char* const values[] = {
      info.c_str(),
      target.database.empty() ? DefaultDatabase(target, info) : target.database.c_str(),
      target.user.c_str(),
      target.host.c_str(),
      target.port.c_str(),
      target.password.c_str(),
      target.replication ? "isochron changes" : "isochron sql",
      target.replication ? "database" : "",
      nullptr};
  return PQconnectdbParams(names, values, /*expand_dbname=*/1);
}

ResultTable::Column ColumnOf(const PGresult* result, int index) {
  ResultTable::Column column{.name = PQfname(result, index), .type = PQftype(result, index)};
  SetKind(column.type, &column);
  column.right =
      !column.array && (column.kind == ValueKind::kExact || column.kind == ValueKind::kFloat);
  return column;
}

PGresult* AwaitResult(PGconn* pg, const SqlHearer& hearer) {
  while (hearer.waiting && PQisBusy(pg) != 0) {
    pollfd input{PQsocket(pg), POLLIN, 0};
    if (poll(&input, 1, 200) == 0) hearer.waiting();
    if (PQconsumeInput(pg) == 0) break;
  }
  return PQgetResult(pg);
}

ResultTable TableOf(const PGresult* result) {
  ResultTable table;
  for (int column = 0; column < PQnfields(result); ++column) {
    table.columns.push_back(ColumnOf(result, column));
  }
  table.rows.resize(static_cast<size_t>(PQntuples(result)));
  for (int row = 0; row < PQntuples(result); ++row) {
    for (int column = 0; column < PQnfields(result); ++column) {
      std::optional<std::string>& value = table.rows[static_cast<size_t>(row)].emplace_back();
      if (PQgetisnull(result, row, column) == 0) value = PQgetvalue(result, row, column);
    }
  }
  return table;
}

}  // namespace

struct SqlClient::Connection {
  explicit Connection(PGconn* made) : pg(made) {}
  ~Connection() { PQfinish(pg); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  absl::Status Broken() const { return ConnectionError(PQerrorMessage(pg)); }
  absl::Status CannotConnect() const {
    return sql::SqlError({.sqlstate = "08001", .message = std::string(Broken().message())});
  }

  PGconn* const pg;
  SqlTarget target;
  const SqlHearer* hearer = nullptr;  // The callbacks of the running statements.
  std::optional<ServerProgress> progress;
  bool copied_out = false;  // The next result ends a COPY TO STDOUT.
};

SqlClient::SqlClient(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}
SqlClient::~SqlClient() = default;

absl::StatusOr<std::unique_ptr<SqlClient>> SqlClient::Connect(const std::string& address) {
  return Connect(SqlTarget{.address = address});
}

absl::StatusOr<std::unique_ptr<SqlClient>> SqlClient::ConnectToAny(
    const std::vector<SqlTarget>& targets) {
  absl::Status error;
  std::string unheard;
  for (const SqlTarget& target : targets) {
    absl::StatusOr<std::unique_ptr<SqlClient>> client = Connect(target);
    if (client.ok()) return client;
    // libpq reports the cause only as text.
    if (absl::EndsWith(client.status().message(), std::generic_category().message(ECONNREFUSED))) {
      absl::StrAppend(&unheard, client.status().message(), "; ");
    } else {
      error.Update(client.status());
    }
  }
  if (!error.ok()) return error;
  return sql::SqlError(
      {.sqlstate = "08001", .message = unheard + "isochron demo starts a cluster"});
}

absl::StatusOr<std::unique_ptr<SqlClient>> SqlClient::Connect(SqlTarget target) {
  if (target.prompt == SqlTarget::Prompt::kAlways && target.password.empty()) {
    ASSIGN_OR_RETURN(target.password, AskSecretly("Password: "));
  }
  auto connection = std::make_unique<Connection>(OpenTarget(target));
  if (PQconnectionNeedsPassword(connection->pg) != 0 && IsTerminal() &&
      target.prompt == SqlTarget::Prompt::kIfNeeded) {
    ASSIGN_OR_RETURN(target.password,
                     AskSecretly(absl::StrCat("Password of ", PQuser(connection->pg), ": ")));
    connection = std::make_unique<Connection>(OpenTarget(target));
  }
  if (PQstatus(connection->pg) != CONNECTION_OK) return connection->CannotConnect();
  connection->target = std::move(target);
  PQsetNoticeProcessor(
      connection->pg,
      [](void* self, const char* text) {
        const SqlHearer* const hearer = static_cast<Connection*>(self)->hearer;
        if (hearer != nullptr && hearer->notice) hearer->notice(text);
      },
      connection.get());
  return std::unique_ptr<SqlClient>(new SqlClient(std::move(connection)));
}

absl::Status SqlClient::Reconnect() {
  if (PQstatus(connection_->pg) != CONNECTION_OK) PQreset(connection_->pg);
  return PQstatus(connection_->pg) == CONNECTION_OK ? absl::OkStatus()
                                                    : connection_->CannotConnect();
}

absl::Status SqlClient::Run(const std::string& text, const SqlHearer& hearer) {
  PGconn* const pg = connection_->pg;
  RETURN_IF_ERROR(Reconnect());
  connection_->hearer = &hearer;
  const InterruptsCancel interrupts(pg);
  absl::Status error;
  if (PQsendQuery(pg, text.c_str()) != 1) error = connection_->Broken();
  while (PGresult* const result = AwaitResult(pg, hearer)) {
    error.Update(TakeAnswer(result, hearer));
    PQclear(result);
    // libpq would report an unfinished COPY for ever.
    if (!error.ok() && PQstatus(pg) != CONNECTION_OK) break;
  }
  connection_->hearer = nullptr;
  connection_->progress.reset();
  return CheckConnection(std::move(error));
}

absl::Status SqlClient::CheckConnection(absl::Status error) const {
  if (error.ok() || PQstatus(connection_->pg) == CONNECTION_OK) return error;
  return sql::SqlError(
      {.sqlstate = "08006",
       .message = absl::StrCat("the connection to ", address(),
                               " was lost; it is not known whether the statement took effect"),
       .detail = std::string(error.message()),
       .hint = "Check before you repeat it. A transaction that had not reached COMMIT is rolled "
               "back."});
}

absl::StatusOr<ResultTable> SqlClient::Ask(const std::string& text) {
  ResultTable table;
  SqlHearer hearer;
  hearer.answer = [&table](SqlAnswer answer) {
    if (answer.table) table = *std::move(answer.table);
  };
  RETURN_IF_ERROR(Run(text, hearer));
  return table;
}

absl::StatusOr<ResultTable> SqlClient::Describe(const std::string& statement) {
  RETURN_IF_ERROR(Reconnect());
  using Result = std::unique_ptr<PGresult, decltype(&PQclear)>;
  Result result(PQprepare(connection_->pg, "", statement.c_str(), 0, nullptr), PQclear);
  if (PQresultStatus(result.get()) == PGRES_COMMAND_OK)
    result.reset(PQdescribePrepared(connection_->pg, ""));
  if (PQresultStatus(result.get()) != PGRES_COMMAND_OK)
    return CheckConnection(ErrorOf(result.get()));
  if (PQnfields(result.get()) == 0) return ResultTable();
  std::string rows;
  for (int i = 0; i < PQnfields(result.get()); ++i) {
    absl::StrAppend(&rows, i == 0 ? "(" : ", (", QuotedText(PQfname(result.get(), i)), ", ",
                    PQftype(result.get(), i), "::oid, ", PQfmod(result.get(), i), ")");
  }
  return Ask(absl::StrCat(R"(SELECT n AS "Column", format_type(t, m) AS "Type" FROM (VALUES )",
                          rows, ") columns (n, t, m)"));
}

absl::Status SqlClient::ResolveUserTypes(ResultTable* table) {
  for (ResultTable::Column& column : table->columns) {
    Oid type = column.type;
    // Each step goes from an array to its elements, or from a domain to its base type.
    while (type >= kFirstUserOid) {
      ASSIGN_OR_RETURN(const ResultTable found,
                       Ask(absl::StrCat("SELECT typtype <> 'd', CASE typtype WHEN 'd' THEN "
                                        "typbasetype ELSE typelem END FROM pg_type WHERE oid = ",
                                        type)));
      if (found.rows.empty() || !absl::SimpleAtoi(found.rows[0][1].value_or(""), &type)) break;
      if (type != 0 && found.rows[0][0] == "t") column.array = true;
      SetKind(type, &column);
    }
  }
  return absl::OkStatus();
}

absl::Status SqlClient::SetPassword(const std::string& role, const std::string& password) {
  const std::unique_ptr<char, decltype(&PQfreemem)> verifier(
      PQencryptPasswordConn(connection_->pg, password.c_str(), role.c_str(), "scram-sha-256"),
      PQfreemem);
  if (verifier == nullptr) return connection_->Broken();
  return Run(
      absl::StrCat("ALTER ROLE ", QuotedName(role), " PASSWORD ", QuotedText(verifier.get())), {});
}

std::vector<SqlNotification> SqlClient::TakeNotifications() {
  // None arrive in a transaction. There, only a statement may find that the connection is lost.
  if (PQtransactionStatus(connection_->pg) == PQTRANS_IDLE) PQconsumeInput(connection_->pg);
  std::vector<SqlNotification> notifications;
  while (PGnotify* const one = PQnotifies(connection_->pg)) {
    notifications.push_back({one->relname, one->extra, one->be_pid});
    PQfreemem(one);
  }
  return notifications;
}

std::string SqlClient::Progress() {
  if (!connection_->progress) connection_->progress.emplace(connection_->pg);
  return connection_->progress->Poll();
}

std::string QuotedName(const std::string& name) {
  return absl::StrCat("\"", absl::StrReplaceAll(name, {{"\"", "\"\""}}), "\"");
}

std::string QuotedText(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
}

absl::Status SqlClient::TakeAnswer(void* result, const SqlHearer& hearer) {
  const auto* const answer = static_cast<const PGresult*>(result);
  const bool copied_out =
      std::exchange(connection_->copied_out, PQresultStatus(answer) == PGRES_COPY_OUT);
  switch (PQresultStatus(answer)) {
    case PGRES_EMPTY_QUERY:
      return absl::OkStatus();
    case PGRES_COMMAND_OK:
      if (!hearer.answer) return absl::OkStatus();
      hearer.answer({.table = std::nullopt,
                     .tag = PQcmdStatus(static_cast<PGresult*>(result)),
                     .follows_copied_rows = copied_out});
      return absl::OkStatus();
    case PGRES_TUPLES_OK:
      if (!hearer.answer) return absl::OkStatus();
      hearer.answer({.table = TableOf(answer), .tag = PQcmdStatus(static_cast<PGresult*>(result))});
      return absl::OkStatus();
    case PGRES_COPY_IN:
      return CopyIn(hearer);
    case PGRES_COPY_OUT:
      return CopyOut(hearer);
    case PGRES_COPY_BOTH:
      return CopyBoth(hearer);
    default:
      return ErrorOf(answer);
  }
}

absl::Status SqlClient::CopyIn(const SqlHearer& hearer) {
  absl::Status sent = hearer.copy_in([this](const std::string& data) {
    if (cancel_requested) return sql::SqlError("57014", "canceling statement due to user request");
    const int put = PQputCopyData(connection_->pg, data.data(), static_cast<int>(data.size()));
    return put == 1 ? absl::OkStatus() : connection_->Broken();
  });
  if (absl::IsCancelled(sent)) cancel_requested = true;
  const char* const failure = sent.ok() && !cancel_requested ? nullptr : "canceled by the client";
  if (PQputCopyEnd(connection_->pg, failure) != 1) return connection_->Broken();
  return sent;
}

absl::Status SqlClient::CopyOut(const SqlHearer& hearer) {
  char* data = nullptr;
  int length = 0;
  while ((length = PQgetCopyData(connection_->pg, &data, 0)) > 0) {
    hearer.copy_out(std::string(data, static_cast<size_t>(length)));
    PQfreemem(data);
  }
  return length == -1 ? absl::OkStatus() : connection_->Broken();
}

absl::Status SqlClient::CopyBoth(const SqlHearer& hearer) {
  constexpr int kSilenceMaxMilliseconds = 15'000;  // A node sends a keepalive each second.
  PGconn* const pg = connection_->pg;
  const CopySender reply = [this, pg](const std::string& data) {
    const bool sent = PQputCopyData(pg, data.data(), static_cast<int>(data.size())) == 1;
    return sent && PQflush(pg) == 0 ? absl::OkStatus() : connection_->Broken();
  };
  for (bool wanted = true;;) {
    char* data = nullptr;
    const int length = PQgetCopyData(pg, &data, /*async=*/1);
    if (length == -1) return absl::OkStatus();
    if (length > 0 && wanted) {
      wanted = hearer.copy_both && hearer.copy_both({data, static_cast<size_t>(length)}, reply);
      if (!wanted) PQputCopyEnd(pg, nullptr);
    }
    PQfreemem(data);
    if (length > 0) continue;
    pollfd input{PQsocket(pg), POLLIN, 0};
    if (length < 0 || poll(&input, 1, kSilenceMaxMilliseconds) == 0) shutdown(input.fd, SHUT_RDWR);
    if (PQconsumeInput(pg) == 0) return connection_->Broken();
  }
}

char SqlClient::transaction_mark() const {
  switch (PQtransactionStatus(connection_->pg)) {
    case PQTRANS_IDLE:
    case PQTRANS_UNKNOWN:  // The connection is lost, and its transaction with it.
      return '=';
    case PQTRANS_INERROR:
      return '!';
    default:
      return '*';
  }
}

std::string SqlClient::server_version() const {
  const char* const version = PQparameterStatus(connection_->pg, "server_version");
  return version == nullptr ? "" : version;
}

bool SqlClient::used_password() const { return PQconnectionUsedPassword(connection_->pg) != 0; }

std::string SqlClient::database() const { return PQdb(connection_->pg); }
std::string SqlClient::user() const { return PQuser(connection_->pg); }
std::string SqlClient::host() const { return PQhost(connection_->pg); }
std::string SqlClient::port() const { return PQport(connection_->pg); }
std::string SqlClient::address() const { return absl::StrCat(host(), ":", port()); }

std::string SqlClient::tls() const {
  if (PQsslInUse(connection_->pg) == 0) return "";
  return absl::StrCat("protocol: ", PQsslAttribute(connection_->pg, "protocol"),
                      ", cipher: ", PQsslAttribute(connection_->pg, "cipher"));
}

const SqlTarget& SqlClient::target() const { return connection_->target; }

bool SqlClient::interrupted() { return cancel_requested; }

}  // namespace cli
