#include "cli/client/sql_client.h"

#include <libpq-fe.h>
#include <poll.h>

#include <atomic>
#include <csignal>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/client/postgres_connection.h"
#include "cli/client/server_progress.h"
#include "cli/terminal/terminal.h"
#include "runtime/status_macros.h"

namespace cli {
namespace {

// The OIDs of the numeric types, which are right-aligned.
constexpr Oid kNumbers[] = {20, 21, 23, 26, 700, 701, 1700};

bool IsNumber(Oid type) {
  return std::find(std::begin(kNumbers), std::end(kNumbers), type) != std::end(kNumbers);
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

// "isochron", or null if the address or the environment names a database.
const char* DefaultDatabase(const std::string& info) {
  const bool named =
      NamesDatabase(PQconninfoParse(info.c_str(), nullptr)) || NamesDatabase(PQconndefaults());
  return named ? nullptr : "isochron";
}

// If `password` is null, libpq takes it from the address or the environment.
PGconn* Open(const std::string& address, const std::string& database, const char* password) {
  const std::string info = ConnectionInfo(address);
  // libpq expands the first dbname as a connection string; a second one overrides its database.
  const char* const names[] = {"dbname", "dbname", "password", "fallback_application_name",
                               nullptr};
  const char* const values[] = {info.c_str(),
                                database.empty() ? DefaultDatabase(info) : database.c_str(),
                                password, "isochron sql", nullptr};
  return PQconnectdbParams(names, values, /*expand_dbname=*/1);
}

ResultTable::Column ColumnOf(const PGresult* result, int column) {
  constexpr Oid kBoolean = 16;
  constexpr Oid kJson = 114;
  constexpr Oid kJsonb = 3802;
  const Oid type = PQftype(result, column);
  return {.name = PQfname(result, column),
          .right = IsNumber(type),
          .boolean = type == kBoolean,
          .json = type == kJson || type == kJsonb};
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
  std::string address;                // As the user gave it.
  const SqlHearer* hearer = nullptr;  // The callbacks of the running statements.
  std::optional<ServerProgress> progress;
};

SqlClient::SqlClient(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}
SqlClient::~SqlClient() = default;

absl::StatusOr<std::unique_ptr<SqlClient>> SqlClient::Connect(const std::string& address,
                                                              const std::string& database) {
  auto connection = std::make_unique<Connection>(Open(address, database, nullptr));
  if (PQconnectionNeedsPassword(connection->pg) != 0 && IsTerminal()) {
    const std::string password =
        AskSecretly(absl::StrCat("Password of ", PQuser(connection->pg), ": "));
    connection = std::make_unique<Connection>(Open(address, database, password.c_str()));
  }
  if (PQstatus(connection->pg) != CONNECTION_OK) return connection->CannotConnect();
  connection->address = address;
  PQsetNoticeProcessor(
      connection->pg,
      [](void* self, const char* text) {
        const SqlHearer* const hearer = static_cast<Connection*>(self)->hearer;
        if (hearer != nullptr && hearer->notice) hearer->notice(text);
      },
      connection.get());
  return std::unique_ptr<SqlClient>(new SqlClient(std::move(connection)));
}

absl::Status SqlClient::Run(const std::string& text, const SqlHearer& hearer) {
  PGconn* const pg = connection_->pg;
  if (PQstatus(pg) != CONNECTION_OK) {
    PQreset(pg);
    if (PQstatus(pg) != CONNECTION_OK) return connection_->CannotConnect();
  }
  connection_->hearer = &hearer;
  const InterruptsCancel interrupts(pg);
  absl::Status error;
  if (PQsendQuery(pg, text.c_str()) != 1) error = connection_->Broken();
  while (PGresult* const result = AwaitResult(pg, hearer)) {
    error.Update(TakeAnswer(result, hearer));
    PQclear(result);
  }
  connection_->hearer = nullptr;
  connection_->progress.reset();
  if (error.ok() || PQstatus(pg) == CONNECTION_OK) return error;
  return sql::SqlError(
      {.sqlstate = "08006",
       .message = absl::StrCat("the connection to ", address(),
                               " was lost; it is not known whether the statement took effect"),
       .detail = std::string(error.message()),
       .hint = "Check before you repeat it. A transaction that had not reached COMMIT is rolled "
               "back."});
}

absl::StatusOr<std::unique_ptr<SqlClient>> SqlClient::ConnectToDatabase(
    const std::string& database) const {
  return Connect(connection_->address, database);
}

absl::StatusOr<ResultTable> SqlClient::Ask(const std::string& text) {
  ResultTable table;
  SqlHearer hearer;
  hearer.answer = [&table](const SqlAnswer& answer) {
    if (answer.table) table = *answer.table;
  };
  RETURN_IF_ERROR(Run(text, hearer));
  return table;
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
  switch (PQresultStatus(answer)) {
    case PGRES_EMPTY_QUERY:
      return absl::OkStatus();
    case PGRES_COMMAND_OK:
      if (!hearer.answer) return absl::OkStatus();
      hearer.answer({.table = std::nullopt, .tag = PQcmdStatus(static_cast<PGresult*>(result))});
      return absl::OkStatus();
    case PGRES_TUPLES_OK:
      if (!hearer.answer) return absl::OkStatus();
      hearer.answer({.table = TableOf(answer), .tag = PQcmdStatus(static_cast<PGresult*>(result))});
      return absl::OkStatus();
    case PGRES_COPY_IN:
      return CopyIn(hearer);
    case PGRES_COPY_OUT:
      return CopyOut(hearer);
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

std::string SqlClient::database() const { return PQdb(connection_->pg); }

std::string SqlClient::address() const {
  return absl::StrCat(PQhost(connection_->pg), ":", PQport(connection_->pg));
}

}  // namespace cli
