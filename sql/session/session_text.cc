// Handles query texts, the end of batches and cancellation, and tracks the session's state between
// requests.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/executor.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/frame/shared/error_names.h"
#include "sql/frame/transaction/timeout_scope.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Longer texts are parsed in the background, so that their statements can be cancelled meanwhile.
constexpr size_t kLongText = 64 << 10;
// The number of bytes of the last statement that the session views show.
constexpr size_t kShownBytes = 1000;

}  // namespace

Session::Core::Core(LoopShared* database, SessionOptions options)
    : database_(*database),
      database_name_(std::move(options.database)),
      database_aliases_(std::move(options.database_aliases)),
      scope_(options.database_id, options.user),
      record_{.user = std::move(options.user),
              .application_name = std::move(options.application_name),
              .client_address = std::move(options.client_address),
              .connected = database->Now(),
              .database = database_name_},
      views_(database, &settings_, &timeline_, &statements_, &portals_, &block_, &calls_,
             &roles_and_comments_, &progress_.lasting) {
  record_.cancel = record_.terminate = [this] { Cancel(); };
  record_.process_id = database_.Register(&record_);
  SetState("idle");
  settings_.Fix("session_authorization", record_.user);
  if (!record_.application_name.empty()) {
    opened_.Update(
        settings_.SetInitial("application_name", record_.application_name, SettingSource::kClient));
  }
  for (const auto& [name, value] : options.settings) {
    opened_.Update(settings_.SetInitial(name, value, SettingSource::kClient));
  }
  if (options.defaults.has_value()) TakeDefaults(options.defaults->get());
  UpdateFormat();
}

Session::Core::~Core() {
  ClosePortals();
  if (!scope_.temporary_schema().empty() && !runtime::Executor::Current().crashing()) {
    database_.temporary_schemas().Release(scope_.database(), scope_.temporary_schema());
  }
  database_.Unregister(record_.process_id);
}

void Session::Core::SetState(absl::string_view state) {
  record_.state = std::string(state);
  record_.since = database_.Now();
}

int64_t Session::Core::clock() const { return inputs_.Clock(ToTimestamptz(database_.Now())); }

int64_t Session::Core::NewRowId() const {
  return inputs_.RowId(database_.row_ids().Next(ToTimestamptz(database_.Now())));
}

void Session::Core::UpdateFormat() {
  const SettingEffects& effects = settings_.effects();
  time_zone_ = effects.time_zone;
  record_.application_name = effects.application_name;
  format_.time_zone = &time_zone_;
  format_.names = &names_;
  format_.interval_style = effects.interval_style;
  format_.date_order = effects.date_order;
  format_.bytea_escape = effects.bytea_escape;
  format_.extra_float_digits = effects.extra_float_digits;
}

void Session::Core::BeginStatement(absl::string_view text) {
  SetState("active");
  record_.query.assign(text.data(), std::min(text.size(), kShownBytes));
  statement_start_ = ToTimestamptz(record_.since);
  if (!block_.open()) format_.now = statement_start_;
  UpdateFormat();
}

void Session::Core::EndStatement() {
  UpdateFormat();
  const bool was_active = record_.state == "active";
  const runtime::Timestamp started = record_.since;
  SetState(!block_.open()    ? "idle"
           : block_.failed() ? "idle in transaction (aborted)"
                             : "idle in transaction");
  const DatabaseOptions& options = database_.options();
  const runtime::Duration duration = record_.since - started;
  if (was_active && duration >= options.slow_after && options.on_slow_statement) {
    options.on_slow_statement(
        {record_.user, record_.application_name, started, duration, record_.query});
  }
}

Task<absl::StatusOr<std::shared_ptr<const ParsedText>>> Session::Core::Parse(std::string text) {
  std::shared_ptr<const ParsedText> parsed;
  if (text.size() <= kLongText) {
    CO_ASSIGN_OR_RETURN(parsed, database_.statements().Parse(text));
  } else {
    CO_RETURN_IF_ERROR(co_await Bounded(ParseLong(std::move(text), &parsed)));
  }
  for (const ParsedStatementPtr& each : *parsed) {
    for (const syntax::Name& name : each->statement().names_with_database) {
      CO_RETURN_IF_ERROR(CheckQualifiedName(name, *this));
    }
  }
  if (lacks_defaults_) CO_RETURN_IF_ERROR(co_await Bounded(CatchUpOnDefaults(parsed.get())));
  co_return parsed;
}

Task<absl::Status> Session::Core::ParseLong(std::string text,
                                            std::shared_ptr<const ParsedText>* parsed) {
  CO_ASSIGN_OR_RETURN(*parsed, co_await database_.long_texts().Parse(std::move(text)));
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::Run(std::string text, ResultSink* sink) {
  BeginStatement(text);
  absl::StatusOr<std::shared_ptr<const ParsedText>> statements = co_await Parse(std::move(text));
  absl::Status status = statements.status();
  if (status.ok() && (*statements)->empty()) {
    status = co_await sink->Complete("");
  } else if (status.ok()) {
    status = co_await RunAll(*std::move(statements), sink);
  }
  if (!status.ok()) Failed();
  if (!calls_.locks().empty()) co_await ReleaseLocks();
  if (!block_.open()) ClosePortals();
  progress_ = {};
  EndStatement();
  co_return status;
}

Task<absl::Status> Session::Core::RunAll(std::shared_ptr<const ParsedText> statements,
                                         ResultSink* sink) {
  const bool alone = statements->size() == 1;
  // A text of such statements can be retried as a whole.
  const auto is_repeatable = [](const ParsedStatementPtr& parsed) {
    return BoundStatement::Of(parsed).IsQuery() ||
           std::holds_alternative<syntax::SchemaChange>(parsed->statement().node);
  };
  if (!alone && !block_.open() &&
      std::all_of(statements->begin(), statements->end(), is_repeatable)) {
    // At READ COMMITTED, queries cannot share a snapshot even if they only read.
    const bool shares =
        Served(DefaultIsolation()) != Isolation::kReadCommitted || ReadOptions().time.is_past();
    const bool writes = !shares || std::any_of(statements->begin(), statements->end(),
                                               [](const ParsedStatementPtr& parsed) {
                                                 return !BoundStatement::Of(parsed).IsPlainRead();
                                               });
    const Work work = [this, queries = statements.get()](SqlTransaction* transaction,
                                                         ResultSink* results) {
      return RunQueries(queries, transaction, results);
    };
    co_return co_await Bounded(Transact(work, writes, sink));
  }
  for (const ParsedStatementPtr& parsed : *statements) {
    // Several statements in one text share an implicit block, unless BEGIN and COMMIT delimit them.
    if (!alone && !block_.open() &&
        !std::holds_alternative<syntax::TransactionControl>(parsed->statement().node)) {
      block_.Open(/*is_explicit=*/false, DefaultOptions());
    }
    const BoundStatement bound = BoundStatement::Of(parsed);
    CO_RETURN_IF_ERROR(co_await Bounded(RunStatement(&bound, sink)));
  }
  if (block_.open() && !block_.is_explicit()) co_return co_await Sync();
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::Bounded(Task<absl::Status> statement) {
  TimeoutScope scope(co_await runtime::CurrentCancelScope(),
                     {.after = settings_.effects().statement_timeout,
                      .sqlstate = sqlstate::kQueryCancelled,
                      .message = "canceling statement due to statement timeout"});
  lock_waited_ = {};
  const FailingSession session{&database_, this, &record_, &catalog_};
  if (const std::optional<runtime::Duration> timeout = settings_.effects().lock_timeout)
    statement = ExplainingLockTimeout(std::move(statement), *timeout, session);
  runtime::CancelScope* const outer = std::exchange(running_, &scope);
  absl::Status status = co_await runtime::Under(&scope, std::move(statement));
  running_ = outer;
  if (!calls_.locks().empty()) co_await ReleaseLocks();
  // Report the reason for the cancellation, which is clearer than the interrupted call's error. An
  // unknown commit outcome must still be reported as unknown.
  if (!status.ok() && scope.cancelled() && !absl::IsUnknown(status)) status = scope.reason();
  if (status.ok()) co_return status;
  absl::Status explained = co_await WithBlocker(ForPeople(status), session);
  co_return WithProgress(WithReplayOutcome(std::move(explained), status));
}

absl::Status Session::Core::ForPeople(absl::Status error) const {
  if (catalog_ == nullptr) return error;
  return WithTableNames(std::move(error), *catalog_, database_.gateway().map());
}

absl::Status Session::Core::WithProgress(absl::Status error) const {
  if (error.ok()) return error;
  ErrorReport report = ReportOf(error);
  if (report.sqlstate != sqlstate::kCannotConnectNow || !report.hint.empty()) return error;
  report.hint =
      progress_.lasting
          ? "The request may have taken effect in part or in full. Check before you repeat it."
          : "Nothing was done. Try again later.";
  return SqlError(std::move(report));
}

void Session::Core::RecordError(const ErrorReport& report) {
  if (report.sqlstate == sqlstate::kInternalError) database_.RecordInternalError(report);
}

void Session::Core::Cancel() {
  if (running_ == nullptr) return;
  running_->Cancel(SqlError(sqlstate::kQueryCancelled, "canceling statement due to user request"));
}

Task<absl::Status> Session::Core::Sync() {
  if (!block_.open() || block_.is_explicit()) {
    if (!block_.open()) ClosePortals();
    co_return absl::OkStatus();
  }
  const absl::Status committed = co_await Bounded(CommitBlock());
  EndStatement();
  co_return committed;
}

Task<absl::Status> Session::Core::EndBatch() {
  const absl::Status status = co_await Sync();
  if (!status.ok()) Failed();
  if (!calls_.locks().empty()) co_await ReleaseLocks();
  progress_ = {};
  if (record_.state == "active") EndStatement();  // The batch only prepared statements.
  co_return status;
}

void Session::Core::Failed() {
  if (block_.failed()) return;
  if (block_.is_explicit()) {
    // Cursors from before a savepoint work again after ROLLBACK TO.
    if (!block_.has_savepoints()) ClosePortals();
    block_.Fail();
  } else {
    RollBackBlock();
  }
  EndStatement();
}

std::vector<ErrorReport> Session::Core::TakeNotices() {
  const SettingEffects& effects = settings_.effects();
  std::erase_if(notices_, [&](const ErrorReport& notice) {
    if (!notice.severity.empty()) return false;
    return !(IsWarning(notice.sqlstate) ? effects.send_warnings : effects.send_notices);
  });
  return std::exchange(notices_, {});
}

absl::StatusOr<std::vector<ChannelMessage>> Session::Core::TakeNotifications() {
  if (block_.open()) return std::vector<ChannelMessage>();
  return channels_.Take();
}

TransactionState Session::Core::state() const {
  if (!block_.open() || !block_.is_explicit()) return TransactionState::kIdle;
  return block_.failed() ? TransactionState::kFailed : TransactionState::kInBlock;
}

Timeout Session::Core::idle_limit() const {
  const SettingEffects& effects = settings_.effects();
  if (state() == TransactionState::kIdle) {
    return {.after = effects.idle_session_timeout,
            .sqlstate = "57P05",
            .message = "terminating connection due to idle-session timeout"};
  }
  return {.after = effects.idle_in_transaction_timeout,
          .sqlstate = "25P03",
          .message = "terminating connection due to idle-in-transaction timeout"};
}

std::vector<std::pair<std::string, std::string>> Session::Core::TakeParameterStatus() {
  return settings_.TakeChanges();
}

// --- Session ---

Session::Session(Database* database, SessionOptions options)
    : core_(std::make_unique<Core>(&database->core(), std::move(options))) {}

Session::~Session() = default;

const absl::Status& Session::opened() const { return core_->opened(); }

Task<absl::Status> Session::Run(std::string text, ResultSink* sink) {
  return core_->Run(std::move(text), sink);
}

Task<absl::Status> Session::Prepare(std::string name, std::string text,
                                    std::vector<Type> parameters) {
  return core_->Prepare(std::move(name), std::move(text), std::move(parameters));
}

Task<absl::StatusOr<Type>> Session::FindType(uint32_t oid) { return core_->FindType(oid); }

Task<absl::Status> Session::Revalidate(std::string name) {
  return core_->Revalidate(std::move(name));
}

absl::StatusOr<StatementDescriptionPtr> Session::DescribeStatement(const std::string& name) const {
  ASSIGN_OR_RETURN(const auto statement, core_->FindStatement(name));
  return statement->bound.described;
}

Task<absl::Status> Session::Bind(std::string portal, std::string statement, Row parameters) {
  co_return core_->Bind(std::move(portal), statement, std::move(parameters));
}

absl::StatusOr<StatementDescriptionPtr> Session::DescribePortal(const std::string& portal) const {
  ASSIGN_OR_RETURN(const Portal* found, core_->FindPortal(portal));
  return found->bound.described;
}

Task<absl::StatusOr<bool>> Session::Execute(std::string portal, uint64_t rows_max, ResultSink* sink,
                                            bool last) {
  return core_->Execute(std::move(portal), rows_max, sink, last);
}

void Session::CloseStatement(const std::string& name) { core_->CloseStatement(name); }
void Session::ClosePortal(const std::string& name) { core_->ClosePortal(name); }
Task<absl::Status> Session::Sync() { return core_->EndBatch(); }

Task<void> Session::Failed() {
  core_->Failed();
  co_await core_->ReleaseLocks();
}

void Session::RecordError(const ErrorReport& report) { core_->RecordError(report); }
void Session::Cancel() { core_->Cancel(); }
void Session::OnTerminate(std::function<void()> terminate) {
  core_->OnTerminate(std::move(terminate));
}
TransactionState Session::state() const { return core_->state(); }
Timeout Session::idle_limit() const { return core_->idle_limit(); }
const FormatOptions& Session::format() const { return core_->format(); }
int32_t Session::process_id() const { return core_->process_id(); }

std::vector<std::pair<std::string, std::string>> Session::TakeParameterStatus() {
  return core_->TakeParameterStatus();
}

std::vector<ErrorReport> Session::TakeNotices() { return core_->TakeNotices(); }

absl::StatusOr<std::vector<ChannelMessage>> Session::TakeNotifications() {
  return core_->TakeNotifications();
}
void Session::OnNotification(std::function<void()> wake) { core_->OnNotification(std::move(wake)); }

}  // namespace sql
