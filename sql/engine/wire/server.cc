#include "sql/engine/wire/server.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/observer.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/recorded_text.h"
#include "sql/engine/types/error.h"
#include "sql/engine/wire/client_channel.h"
#include "sql/engine/wire/conversation.h"

namespace sql::wire {
namespace {

using runtime::ByteStream;
using runtime::CancelScope;
using runtime::Task;

// The pause after a failed accept, for example when file descriptors run out.
constexpr runtime::Duration kAcceptPause = std::chrono::milliseconds(100);
// The time allowed for sending a fatal error before disconnecting.
constexpr runtime::Duration kLastWords = std::chrono::seconds(1);
// The longest message that is buffered for a client that has not logged in.
constexpr size_t kLoginMessageBytesMax = 65535;
constexpr size_t kWarnedNamesMax = 100;

Task<absl::Status> Wait(runtime::Event* event) { co_return co_await event->Wait(); }

// Turns DEADLINE_EXCEEDED into an error that names the authentication timeout.
absl::Status InTime(absl::Status status) {
  if (!absl::IsDeadlineExceeded(status)) return status;
  return SqlError(sqlstate::kQueryCancelled, "canceling authentication due to timeout");
}

// A client that has not logged in chooses the names in its errors.
std::string CutForLog(absl::string_view text) {
  constexpr size_t kLoggedBytesMax = 512;
  std::string cut(text);
  CutRecordedText(kLoggedBytesMax, &cut);
  return cut;
}

void ReportLogin(const Database& database, const SessionOptions& client, int32_t process_id,
                 const absl::Status& outcome) {
  database.services().observer->AfterLogin({.user = client.user,
                                            .database = client.database,
                                            .client_address = client.client_address,
                                            .application_name = client.application_name,
                                            .process_id = process_id,
                                            .replication = client.replication},
                                           ForAudit(outcome));
}

}  // namespace

ClientServer::ClientServer(runtime::World* world, Database* database, ClientServerOptions options)
    : world_(*world),
      database_(*database),
      options_(std::move(options)),
      secrets_(options_.secret),
      authenticator_(&world_.log(), options_.login_services, options_.access),
      open_(world_.metrics().GetGauge("isochron_sql_connections", "SQL clients that are connected",
                                      {})),
      accepted_(world_.metrics().GetCounter("isochron_sql_connections_total",
                                            "Connections of SQL clients", {})),
      refused_(world_.metrics().GetCounter("isochron_sql_connections_refused_total",
                                           "SQL clients that were not let in", {})),
      request_times_(world_.metrics().GetLatencyHistogram(
          "isochron_sql_request_seconds", "From a client's request to the end of its answer", {})),
      listening_(runtime::Executor::Current()),
      connections_(runtime::Executor::Current()) {
  database_.core().shared().connections_max() = options_.connections_max;
  CHECK_GE(options_.secret.size(), 16u) << "keys made from a short secret can be guessed";
  UseSessionLoops({database});
}

ClientServer::~ClientServer() = default;

void ClientServer::UseSessionLoops(const std::vector<Database*>& databases) {
  CHECK(streams_ == 0 && !databases.empty());
  loops_.clear();
  for (Database* const database : databases) loops_.push_back({database});
}

void ClientServer::Serve(runtime::StreamListener* listener) { listening_.Spawn(Accept(listener)); }

Task<void> ClientServer::Accept(runtime::StreamListener* listener) {
  while (!listening_.cancel_scope().cancelled()) {
    absl::StatusOr<std::unique_ptr<ByteStream>> stream = co_await listener->Accept();
    if (stream.ok()) {
      accepted_.Add();
      connections_.Spawn(Talk(*std::move(stream)));
    } else if (!listening_.cancel_scope().cancelled()) {
      world_.log().Write(runtime::Severity::kWarning, "sql.accept",
                         {{"error", stream.status().message()}});
      (void)co_await runtime::SleepFor(kAcceptPause);
    }
  }
}

Task<void> ClientServer::Talk(std::unique_ptr<ByteStream> stream) {
  ++streams_;
  CancelScope* const connection = co_await runtime::CurrentCancelScope();
  ClientChannel channel(stream.get(), connection, kLoginMessageBytesMax);
  const absl::Status end = co_await Welcome(&channel, connection);
  if (!end.ok() && !channel.gone()) {
    const ErrorReport report = ReportOf(end);
    world_.log().Write(runtime::Severity::kInfo, "sql.client_ended",
                       {{"client", stream->peer()},
                        {"sqlstate", report.sqlstate},
                        {"error", CutForLog(end.message())}});
    channel.out().Report(Severity::kFatal, report, /*text=*/{});
    (void)co_await channel.Flush();
  }
  if (--streams_ == 0) all_left_.Set();
}

Task<absl::Status> ClientServer::Welcome(ClientChannel* channel, CancelScope* connection) {
  const runtime::MonotonicTime deadline =
      runtime::Executor::Current().Now() + options_.authentication_timeout;
  const auto startup = co_await runtime::Under(
      &welcoming_, runtime::WithDeadline(deadline, ReceiveStartup(channel)));
  CO_RETURN_IF_ERROR(InTime(startup.status()));
  if (const auto* request = std::get_if<CancelRequest>(&*startup)) {
    if (request->secret_key == secrets_.CancelKey(request->process_id)) {
      co_await database_.CancelStatement(request->process_id);
    }
    co_return absl::OkStatus();  // Do not reveal whether the session exists.
  }
  co_return co_await LetIn(channel, std::get<SessionOptions>(*startup), deadline, connection);
}

absl::Status ClientServer::CheckRoom(const SessionOptions& session) const {
  const bool shell =
      session.application_name == "psql" || session.application_name == "isochron sql";
  size_t reserved = shell ? kReservedConnections : 0;
  const std::shared_ptr<const Catalog> catalog = session.defaults.value_or(nullptr);
  if (catalog != nullptr && catalog->enforces_rights()) {
    const bool superuser = Rights(*catalog, session.user).is_superuser();
    reserved = superuser ? std::max(reserved, kReservedForAnyProgram) : 0;
  }
  if (connections() < options_.connections_max + reserved) return absl::OkStatus();
  return SqlError(sqlstate::kTooManyConnections, "sorry, too many clients already");
}

// The built-in names work without the catalog, so an operator can log in while its shard is down.
Task<absl::Status> ClientServer::FindDatabase(SessionOptions* session, bool warns) {
  const std::string& name = session->database;
  const std::vector<std::string>& aliases = options_.database_names;
  session->database_aliases = aliases;
  const bool initial = name == "isochron" || std::ranges::count(aliases, name) > 0;
  if (initial || name == "postgres") {
    if (!initial) session->database_id = kPostgresDatabase;
    session->defaults = co_await database_.CatalogIfInReach();
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                      co_await database_.CatalogForLogin());
  session->defaults = catalog;
  if (const Object* const database = catalog->FindDatabase(name)) {
    session->database_id = database->id;
    co_return absl::OkStatus();
  }
  if (std::ranges::count(aliases, "*") == 0) {
    if (name == "template1") {
      session->database_id = kTemplateDatabase;
      co_return absl::OkStatus();
    }
    // A client that names no database sends the name of its role.
    if (name == session->user) {
      session->database = "isochron";
      co_return absl::OkStatus();
    }
    co_return SqlError({.sqlstate = sqlstate::kInvalidDatabase,
                        .message = absl::StrCat("database \"", name, "\" does not exist"),
                        .hint = "Connect to \"isochron\", where you can run CREATE DATABASE."});
  }
  if (warned_names_.size() == kWarnedNamesMax) warned_names_.clear();
  if (warns && warned_names_.insert(name).second) {
    world_.log().Write(runtime::Severity::kWarning, "sql.unknown_database",
                       {{"database", CutForLog(name)},
                        {"effect", "the name leads to the database isochron"},
                        {"remedy", "list the names in use with --database-names"}});
  }
  co_return absl::OkStatus();
}

std::vector<std::string> ClientServer::NamesForRules(const std::string& database) const {
  std::vector<std::string> names = {database};
  if (database != "isochron") return names;
  std::ranges::copy_if(options_.database_names, std::back_inserter(names),
                       [](const std::string& alias) { return alias != "*"; });
  return names;
}

Applicant ClientServer::ApplicantOf(const ClientChannel& channel, const SessionOptions& session,
                                    const std::string& sent, bool database_exists) const {
  const bool initial = database_exists && session.database_id == kInitialDatabase;
  return {.client = &channel.stream(),
          .user = session.user,
          .database = NamesForRules(initial ? "isochron" : session.database),
          .catalog = session.defaults ? session.defaults->get() : nullptr,
          .alias = initial && sent != "isochron" ? sent : ""};
}

Task<absl::Status> ClientServer::Identify(ClientChannel* channel, SessionOptions* session,
                                          absl::Status* found) {
  const AccessRules rules = authenticator_.rules();
  const std::string sent = session->database;
  SessionOptions before = *session;
  absl::Status exists;
  if (rules.need_catalog()) exists = co_await FindDatabase(&before, /*warns=*/false);
  if (!exists.ok() && !HasState(exists, sqlstate::kInvalidDatabase)) co_return exists;
  CO_ASSIGN_OR_RETURN(const AccessRule* const rule,
                      rules.Find(ApplicantOf(*channel, before, sent, exists.ok())));
  before.defaults.reset();
  CO_RETURN_IF_ERROR(
      co_await authenticator_.Authenticate(channel, session->user, rule, &database_, &secrets_));
  // The client may have taken its time, so the catalog is read again.
  *found = co_await FindDatabase(session, /*warns=*/true);
  if (!found->ok()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const AccessRule* const again,
                      rules.Find(ApplicantOf(*channel, *session, sent, /*database_exists=*/true)));
  if (again == rule) co_return absl::OkStatus();
  co_return SqlError(sqlstate::kInvalidAuthorization,
                     "the database or the role has changed during the login");
}

Task<absl::Status> ClientServer::LetIn(ClientChannel* channel, SessionOptions options,
                                       runtime::MonotonicTime deadline, CancelScope* connection) {
  absl::Status found;
  absl::Status admitted = co_await runtime::Under(
      &welcoming_, runtime::WithDeadline(deadline, Identify(channel, &options, &found)));
  if (admitted.ok() && found.ok()) {
    found = co_await runtime::Under(&welcoming_,
                                    runtime::WithDeadline(deadline, database_.Admit(&options)));
  }
  // Only sessions count against the limit, so clients that never log in cannot use it up.
  if (admitted.ok()) admitted = CheckRoom(options);
  if (admitted.ok()) {
    channel->out().AuthenticationOk();
    admitted = found;
  }
  if (!admitted.ok()) refused_.Add();
  options.client_address = channel->stream().peer();
  options.tls = channel->stream().tls();
  // Many clients leave when they are asked for a password, and come back with one.
  if (!admitted.ok() && !channel->gone()) ReportLogin(database_, options, 0, InTime(admitted));
  CO_RETURN_IF_ERROR(InTime(admitted));
  channel->MarkAuthenticated(options_.message_bytes_max);
  // Check for shutdown here, because a login that never waited has not noticed the cancellation.
  CO_RETURN_IF_ERROR(welcoming_.reason());
  co_return co_await MoveAndConverse(channel, std::move(options), connection);
}

Task<absl::Status> ClientServer::MoveAndConverse(ClientChannel* channel, SessionOptions options,
                                                 CancelScope* connection) {
  SessionLoop& loop = *std::ranges::min_element(loops_, {}, &SessionLoop::clients);
  ++loop.clients;
  ++sessions_;
  open_.Add(1);
  channel->LeaveLoop();
  absl::Status end =
      co_await runtime::RunOn(loop.database->loop(), Converse(&loop, channel, std::move(options)));
  end.Update(channel->JoinLoop(connection));
  open_.Add(-1);
  --sessions_;
  --loop.clients;
  co_return end;
}

Task<absl::Status> ClientServer::Converse(SessionLoop* loop, ClientChannel* channel,
                                          SessionOptions options) {
  CancelScope connection(co_await runtime::CurrentCancelScope());
  const absl::Cleanup leave = [channel] {
    if (!runtime::Executor::Current().crashing()) channel->LeaveLoop();
  };
  CO_RETURN_IF_ERROR(channel->JoinLoop(&connection));
  Session session(loop->database, options);
  session.set_server_address(channel->stream().OwnAddress());
  const int32_t process_id = session.process_id();
  ReportLogin(*loop->database, options, process_id, session.opened());
  CO_RETURN_IF_ERROR(session.opened());
  for (const auto& [name, value] : session.TakeParameterStatus()) {
    channel->out().ParameterStatus(name, value);
  }
  channel->out().BackendKeyData(process_id, secrets_.CancelKey(process_id));

  Conversation conversation(channel, &session, &connection, &request_times_);
  session.OnTerminate([&conversation] { conversation.Abort(); });
  CHECK(loop->conversations.emplace(process_id, &conversation).second) << process_id;
  const absl::Status end = co_await conversation.Run();
  loop->conversations.erase(process_id);
  co_return end;
}

Task<size_t> ClientServer::TellEach(SessionLoop* loop, void (Conversation::*order)()) {
  for (const auto& [process_id, conversation] : loop->conversations) (conversation->*order)();
  co_return loop->conversations.size();
}

// Messages to a loop keep their order, so this also reaches a client that is still moving there.
Task<void> ClientServer::TellAll(void (Conversation::*order)()) {
  std::vector<Task<size_t>> telling;
  telling.reserve(loops_.size());
  for (SessionLoop& loop : loops_) {
    telling.push_back(runtime::RunOn(loop.database->loop(), TellEach(&loop, order)));
  }
  co_await runtime::WhenAll(std::move(telling));
}

Task<bool> ClientServer::AllLeft(runtime::Duration timeout) {
  if (streams_ == 0) co_return true;
  all_left_.Reset();
  co_return (co_await runtime::WithTimeout(timeout, Wait(&all_left_))).ok();
}

Task<void> ClientServer::Close(runtime::Duration grace) {
  co_await listening_.Close();
  welcoming_.Cancel(SqlError(sqlstate::kCannotConnectNow, "the database system is shutting down"));
  co_await TellAll(&Conversation::Stop);
  if (!co_await AllLeft(grace)) {
    co_await TellAll(&Conversation::Abort);
    co_await AllLeft(kLastWords);
  }
  co_await connections_.Close();
}

}  // namespace sql::wire
