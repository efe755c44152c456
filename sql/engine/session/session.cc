#include "sql/engine/session/session.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/commands/commands.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/job_login.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/request_runner.h"
#include "sql/engine/session/session_memory.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

struct Session::Parts {
  Parts(LoopShared* database, const SessionOptions& options)
      : state(database,
              {.tls = options.tls,
               .user = options.user,
               .application_name = options.application_name,
               .client_address = options.client_address,
               .connected = database->Now(),
               .database = options.database},
              options.database_id, options.database_aliases) {
    state.commands = &commands;
    state.tally.enabled = options.counts_statements;
    if (state.tally.enabled) database->usage().Count(state.scope.database(), Use::kSessions);
    replicates = options.replication;
    if (!options.job_login.empty()) state.settings.Fix(kJobLoginSetting, options.job_login);
    counted = options.counted;
    if (counted != nullptr) counted->process_id = state.record.process_id;
  }

  SessionState state;
  RequestRunner requests{&state, &commands};
  SessionCommands commands;
  absl::Status opened;
  bool replicates = false;
  bool told_standby = false;  // The client's value of in_hot_standby.
  std::shared_ptr<CountedLogin> counted;
};

Session::Session(Database* database, SessionOptions options)
    : parts_(std::make_unique<Parts>(&database->core(), options)) {
  if (!options.application_name.empty()) {
    options.settings.emplace(options.settings.begin(), "application_name",
                             options.application_name);
  }
  for (const auto& [name, value] : options.settings) {
    parts_->opened.Update(parts_->state.settings.SetInitial(name, value, SettingSource::kClient));
    WarnOfSetting(name, value, &parts_->state.notices);
  }
  if (options.defaults.value_or(nullptr) != nullptr)
    parts_->opened.Update(NoteLogin(*options.defaults, &parts_->state));
  if (options.defaults.has_value()) parts_->requests.TakeDefaults(options.defaults->get());
  parts_->state.ApplySettings();
}

Session::~Session() = default;

const absl::Status& Session::opened() const { return parts_->opened; }

Task<absl::Status> Session::Run(std::string text, ResultSink* sink) {
  if (parts_->replicates) {
    for (const ProtocolCommands& commands : parts_->state.database.services().protocol_commands) {
      if (commands.takes(text))
        return parts_->requests.RunProtocolCommand(&commands, std::move(text), sink);
    }
  }
  return parts_->requests.Run(std::move(text), sink);
}

Task<absl::Status> Session::RunWork(std::string text, Work work) {
  RequestRunner& requests = parts_->requests;
  requests.BeginStatement(text);
  absl::Status status = co_await requests.account().AdmitOwnWork();
  if (status.ok()) status = co_await requests.Bounded(work(requests.frame()));
  if (!status.ok()) requests.Fail();
  CO_RETURN_IF_ERROR(co_await requests.Sync());
  co_return status;
}

// --- The extended protocol ---

Task<absl::StatusOr<Type>> Session::FindType(uint32_t oid) {
  Frame* const frame = parts_->requests.frame();
  CO_RETURN_IF_ERROR(co_await parts_->requests.Bounded(LoadCatalog(frame)));
  if (std::optional<Type> type = TypeOfOid(frame->catalog(), oid)) co_return *std::move(type);
  co_return SqlError(sqlstate::kUndefinedObject,
                     absl::StrCat("type with OID ", oid, " does not exist"));
}

const Function* Session::FindBuiltin(int64_t oid) const {
  return parts_->state.database.services().builtins->functions->Find(oid);
}

Task<absl::Status> Session::Prepare(std::string name, std::string text,
                                    std::vector<Type> parameters) {
  RequestRunner& requests = parts_->requests;
  PreparedStatements& statements = parts_->commands.statements();
  requests.BeginStatement(text);
  if (name.empty()) statements.Close(name);
  CO_RETURN_IF_ERROR(statements.CheckNameFree(name));
  CO_ASSIGN_OR_RETURN(const ClientText read,
                      co_await requests.Parse(text, name.empty() && parameters.empty()));
  if (!name.empty()) {
    const ParsedStatement* const first =
        read.parsed->empty() ? nullptr : read.parsed->front().get();
    CO_RETURN_IF_ERROR(CheckMemoryToKeep(parts_->state, first));
  }
  co_return co_await requests.Bounded(statements.Prepare(
      requests.frame(), std::move(name), std::move(text), &read, std::move(parameters)));
}

Task<absl::Status> Session::Revalidate(std::string name) {
  RequestRunner& requests = parts_->requests;
  CO_ASSIGN_OR_RETURN(PreparedPtr statement, parts_->commands.statements().Find(name));
  if (IsStillValid(*requests.frame(), *statement)) co_return absl::OkStatus();
  co_return co_await requests.Bounded(RevalidatePrepared(requests.frame(), std::move(statement)));
}

absl::StatusOr<StatementDescriptionPtr> Session::DescribeStatement(absl::string_view name) const {
  ASSIGN_OR_RETURN(const PreparedPtr statement, parts_->commands.statements().Find(name));
  return statement->bound.described;
}

const StatementDescription* Session::DescribeIfValid(absl::string_view name) const {
  const PreparedStatement* const statement = parts_->commands.statements().Peek(name);
  const bool is_valid = statement != nullptr && IsStillValid(*parts_->requests.frame(), *statement);
  return is_valid ? statement->bound.described.get() : nullptr;
}

absl::Status Session::Bind(absl::string_view portal, absl::string_view statement, Row parameters) {
  Portals& portals = parts_->commands.portals();
  const Frame& frame = *parts_->requests.frame();
  ASSIGN_OR_RETURN(PreparedPtr prepared, parts_->commands.statements().Find(statement));
  RETURN_IF_ERROR(portals.CheckNameFree(frame, portal));
  if (!portal.empty())
    RETURN_IF_ERROR(CheckMemoryToKeep(parts_->state, prepared->bound.parsed.get()));
  ++prepared->uses;
  // The clock is not read for the unnamed portal, which takes the start of its Execute().
  const int64_t now = portal.empty() ? parts_->state.request.statement_start
                                     : ToTimestamptz(parts_->state.database.Now());
  portals.Add(std::string(portal), Portal(frame, std::move(prepared), std::move(parameters), now));
  return absl::OkStatus();
}

absl::StatusOr<const StatementDescriptionPtr*> Session::DescribePortal(
    absl::string_view portal) const {
  ASSIGN_OR_RETURN(const Portal* const found, parts_->commands.portals().Find(portal));
  return &found->description();
}

Task<absl::StatusOr<bool>> Session::Execute(std::string portal, uint64_t rows_max, ResultSink* sink,
                                            bool last) {
  bool suspended = false;
  CO_RETURN_IF_ERROR(
      co_await parts_->requests.Execute(std::move(portal), rows_max, last, &suspended, sink));
  co_return suspended;
}

Task<absl::Status> Session::ExecuteToEnd(std::string portal, ResultSink* sink, bool last) {
  return parts_->requests.Execute(std::move(portal), 0, last, /*suspended=*/nullptr, sink);
}

void Session::CloseStatement(const std::string& name) { parts_->commands.statements().Close(name); }

void Session::ClosePortal(const std::string& portal) { parts_->commands.portals().Close(portal); }

Task<absl::Status> Session::Sync() { return parts_->requests.Sync(); }

bool Session::SyncAtOnce() { return parts_->requests.SyncAtOnce(); }

void Session::set_server_address(std::string address) {
  parts_->state.server_address = std::move(address);
}

Task<void> Session::Failed() {
  parts_->requests.Fail();
  co_await parts_->state.ReleaseLocks();
}

// --- Between statements ---

void Session::RecordError(const ErrorReport& report) {
  if (SessionState& state = parts_->state; state.tally.enabled) {
    state.database.counts().CountError(report.sqlstate);
    if (report.sqlstate == sqlstate::kDeadlockDetected)
      state.database.usage().Count(state.scope.database(), Use::kDeadlocks);
  }
  if (report.sqlstate == sqlstate::kInternalError)
    parts_->state.database.RecordInternalError(report);
}

void Session::Cancel() { parts_->requests.Cancel(); }

void Session::OnTerminate(std::function<void()> terminate) {
  parts_->state.record.terminate = std::move(terminate);
}

txn::Transaction& Session::BlockTransaction() {
  return parts_->state.block.transaction()->underlying();
}

TransactionState Session::state() const {
  const TransactionBlock& block = parts_->state.block;
  if (!block.is_explicit()) return TransactionState::kIdle;
  return block.failed() ? TransactionState::kFailed : TransactionState::kInBlock;
}

Timeout Session::idle_limit() const {
  const SettingEffects& effects = parts_->state.settings.effects();
  if (state() == TransactionState::kIdle) {
    return {.after = effects.idle_session_timeout,
            .sqlstate = "57P05",
            .message = "terminating connection due to idle-session timeout"};
  }
  return {.after = effects.idle_in_transaction_timeout,
          .sqlstate = "25P03",
          .message = "terminating connection due to idle-in-transaction timeout"};
}

const runtime::Keepalive& Session::keepalive() const {
  return parts_->state.settings.effects().keepalive;
}

const FormatOptions& Session::format() const { return parts_->state.format; }

int32_t Session::process_id() const { return parts_->state.record.process_id; }

std::vector<std::pair<std::string, std::string>> Session::TakeParameterStatus() {
  std::vector<std::pair<std::string, std::string>> changes = parts_->state.settings.TakeChanges();
  const bool on_standby = parts_->state.on_standby;
  if (std::exchange(parts_->told_standby, on_standby) != on_standby) {
    std::erase_if(changes, [](const auto& change) { return change.first == "in_hot_standby"; });
    changes.emplace_back("in_hot_standby", on_standby ? "on" : "off");
  }
  return changes;
}

std::vector<ErrorReport> Session::TakeNotices() {
  if (parts_->state.notices.empty()) return {};
  const SettingEffects& effects = parts_->state.settings.effects();
  std::erase_if(parts_->state.notices, [&](const ErrorReport& notice) {
    if (!notice.severity.empty()) return false;
    return !(IsWarning(notice.sqlstate) ? effects.send_warnings : effects.send_notices);
  });
  return std::exchange(parts_->state.notices, {});
}

absl::StatusOr<std::vector<ChannelMessage>> Session::TakeNotifications() {
  if (parts_->state.block.open()) return std::vector<ChannelMessage>();
  return parts_->state.channels.Take();
}

void Session::OnLongWait(std::function<Task<void>(ErrorReport)> send) {
  parts_->requests.wait_watcher().OnLongWait(std::move(send));
}

void Session::OnNotification(std::function<void()> wake) {
  parts_->state.channels.OnMessage(std::move(wake));
}

}  // namespace sql
