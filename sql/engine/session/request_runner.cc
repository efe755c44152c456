#include "sql/engine/session/request_runner.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/exec/spill/statement_heap.h"
#include "sql/engine/frame/diagnosis.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/running_step.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/settings/stored_defaults.h"
#include "sql/engine/frame/shared/error_names.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/timeout_scope.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/session/counted_statement.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/read_write/enclosure.h"

namespace sql {

using runtime::Task;

namespace {

// The number of bytes of the last statement that the session views show.
constexpr size_t kShownBytes = 1000;

size_t ShownBytesOf(absl::string_view text) {
  return syntax::BytesBeforeSecret(text.substr(0, kShownBytes));
}

// A text that consists of such statements can be retried as a whole.
bool IsRepeatable(const ParsedStatementPtr& parsed) {
  return BoundStatement::Of(parsed).IsQuery() ||
         std::holds_alternative<syntax::SchemaChange>(parsed->statement().node);
}

Task<absl::Status> RunEachStatement(const ParsedText* statements, Frame* frame, ResultSink* sink) {
  for (const ParsedStatementPtr& parsed : *statements) {
    const BoundStatement statement = BoundStatement::Of(parsed);
    CountedStatement counted(&frame->session(), &statement, runtime::Now(), sink);
    const absl::Status status = co_await RunStatement(frame, &statement, &counted);
    counted.End(status.ok(), runtime::Now());
    CO_RETURN_IF_ERROR(status);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ParseLongText(Frame* frame, std::string text,
                                 std::shared_ptr<const ParsedText>* parsed) {
  CO_ASSIGN_OR_RETURN(*parsed, co_await ParseText(frame, std::move(text)));
  co_return absl::OkStatus();
}

// Adds a hint that says what a request has left behind when the cluster was out of reach.
absl::Status WithProgress(absl::Status error, bool lasting) {
  ErrorReport report = ReportOf(error);
  if (report.sqlstate != sqlstate::kCannotConnectNow || !report.hint.empty()) return error;
  report.hint =
      lasting ? "The request may have taken effect in part or in full. Check before you repeat it."
              : "Nothing was done. Try again later.";
  return SqlError(std::move(report));
}

}  // namespace

// Lets Cancel(), statement_timeout and the limit on memory end the work that runs under scope().
// It lives in the frame of the coroutine that awaits the work.
class RequestRunner::Bounds {
 public:
  Bounds(RequestRunner* runner, runtime::CancelScope* parent, runtime::MonotonicTime began)
      : runner_(*runner),
        session_(runner->session_),
        scope_(parent, {.after = session_.settings.effects().statement_timeout,
                        .sqlstate = sqlstate::kQueryCancelled,
                        .message = "canceling statement due to statement timeout"}),
        heap_(&scope_, session_.database.options().workspace),
        failing_{&session_.database, &runner->base_, &session_.record,
                 &runner->base_.stored_catalog()},
        watch_(&runner->wait_watcher_, failing_, began) {
    session_.request.lock_waited = {};
    runner_.running_ = &scope_;
    runner_.account_.Open(&scope_);
  }

  runtime::CancelScope* scope() { return &scope_; }
  // Awaiting the result waits until the statement may start.
  auto Admit(const BoundStatement& statement) {
    statement_ = &statement;
    return runtime::Under(&scope_, runner_.account_.Admit(statement.parsed.get()));
  }
  // Takes the outcome of the work, and returns it as the client should see it. Await it at once.
  Task<absl::Status> End(absl::Status status) {
    runner_.running_ = nullptr;
    runner_.account_.Close(status.ok());
    const bool has_looked = watch_.Stop();
    if (status.ok() && !has_looked && session_.locks.empty()) return runtime::Done();
    return CleanUpAndExplain(std::move(status), has_looked);
  }

 private:
  Task<absl::Status> CleanUpAndExplain(absl::Status status, bool has_looked);

  RequestRunner& runner_;
  SessionState& session_;
  TimeoutScope scope_;
  // TX-INNER: the session's transaction waits for any other that the work runs.
  const txn::Enclosure enclosure_{&session_.database.gateway(), &scope_,
                                  &session_.record.transaction};
  StatementHeap heap_;
  const FailingSession failing_;
  WaitWatcher::Watch watch_;
  const BoundStatement* statement_ = nullptr;  // Set by Admit().
};

Task<absl::Status> RequestRunner::Bounds::CleanUpAndExplain(absl::Status status, bool has_looked) {
  if (has_looked) co_await watch_.Close();
  if (!session_.locks.empty()) co_await session_.ReleaseLocks();
  if (status.ok()) co_return status;
  // This node is the statement's home.
  session_.observer->AfterError(Frame(&runner_.base_, statement_), status).IgnoreError();
  // Report the reason for the cancellation, which is clearer than the interrupted call's error. An
  // unknown commit outcome must still be reported as unknown.
  if (scope_.cancelled() && !absl::IsUnknown(status)) {
    status = WithContext(scope_.reason(), ReportOf(status).context);
  }
  status = watch_.Explain(std::move(status));
  absl::Status explained = co_await WithBlocker(WithTableNames(status, failing_), failing_);
  co_return WithProgress(WithReplayOutcome(std::move(explained), status), session_.request.lasting);
}

RequestRunner::RequestRunner(SessionState* session, SessionCommands* commands)
    : session_(*session), commands_(commands), base_(session) {
  session_.format.names = &names_;
  session_.record.cancel = session_.record.terminate = [this] { Cancel(); };
  ShowState("idle", session_.database.Now());
}

void RequestRunner::TakeDefaults(const Catalog* catalog) {
  lacks_defaults_ = catalog == nullptr;
  if (lacks_defaults_) return;
  session_.NoteCatalog(*catalog);
  for (ErrorReport& warning : ApplyStoredDefaults(*catalog, session_.scope.database(),
                                                  session_.record.user, &session_.settings)) {
    session_.notices.push_back(std::move(warning));
  }
  session_.ApplySettings();
  // A client's option or a stored default may have set the role.
  if (base_.user() != session_.record.user)
    session_.observer->AfterIdentityChange(base_, "role").IgnoreError();
}

// SET, SHOW and reads of the past work without the newest catalog, so they do not wait for it.
Task<absl::Status> RequestRunner::CatchUpOnDefaults(const ParsedText* statements) {
  bool reads_past = session_.ReadOptions().time.is_past();
  bool waits = false;
  for (const ParsedStatementPtr& parsed : *statements) {
    const syntax::Statement::Node& node = parsed->statement().node;
    if (const auto* const set = std::get_if<syntax::Set>(&node)) {
      reads_past |= IsReadTimeSetting(set->name);
    } else {
      waits |= !std::holds_alternative<syntax::Show>(node);
    }
  }
  if (!waits || reads_past || session_.block.open()) co_return absl::OkStatus();
  const BoundStatement first = BoundStatement::Of(statements->front());
  if (statements->size() == 1 && MayBeDiagnosis(&first) &&
      co_await CatalogForDiagnosis(&base_, &first) != nullptr) {
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(const CatalogLease lease,
                      co_await session_.database.catalogs().NewestOrKept());
  TakeDefaults(lease.catalog.get());
  co_return absl::OkStatus();
}

// --- Texts ---

Task<absl::Status> RequestRunner::Run(std::string text, ResultSink* sink) {
  BeginStatement(text);
  for (const auto& service : session_.hooks) {  // The list never changes.
    if (auto wait = service->BeforeRun()) co_await *std::move(wait);
  }
  StatementLog log(&session_, commands_, text);
  absl::StatusOr<ClientText> read = ClientText();
  if (text.size() <= kLongText && !lacks_defaults_) {
    read = ReadShortText(base_, text);
  } else {
    read = co_await Parse(std::move(text), /*passing=*/true);
  }
  absl::Status status = read.status();
  if (status.ok()) status = co_await RunText(&*read, &log, sink);
  session_.request.atomic = false;
  if (const TransactionBlock& block = session_.block;
      status.ok() && block.open() && !block.is_explicit() && !read->parsed->empty()) {
    status = co_await CommitImplicitBlock();
  }
  if (status.ok()) log.Complete();
  if (!status.ok()) Fail();
  if (!session_.locks.empty()) co_await session_.ReleaseLocks();
  if (!session_.block.open()) session_.commands->ClosePortals();
  session_.request.lasting = false;
  EndStatement();
  co_return status;
}

Task<absl::Status> RequestRunner::RunProtocolCommand(const ProtocolCommands* commands,
                                                     std::string text, ResultSink* sink) {
  BeginStatement(text);
  // A stream may run for days, but it is no transaction.
  if (!session_.block.open()) session_.record.began = runtime::Timestamp::Min();
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  running_ = &scope;
  const absl::Status status =
      co_await runtime::Under(&scope, commands->run(&base_, std::move(text), sink));
  running_ = nullptr;
  session_.observer->AfterError(base_, status).IgnoreError();  // No command is forwarded.
  if (!status.ok()) Fail();
  EndStatement();
  co_return status;
}

Task<absl::StatusOr<ClientText>> RequestRunner::Parse(std::string text, bool passing) {
  ClientText read;
  if (text.size() > kLongText) {
    CO_RETURN_IF_ERROR(co_await Bounded(ParseLongText(&base_, std::move(text), &read.parsed)));
  } else if (passing && !lacks_defaults_) {
    CO_ASSIGN_OR_RETURN(read, ReadShortText(base_, text));
  } else {
    CO_ASSIGN_OR_RETURN(read.parsed, ParseShortText(base_, text));
  }
  if (lacks_defaults_) CO_RETURN_IF_ERROR(co_await Bounded(CatchUpOnDefaults(read.parsed.get())));
  co_return read;
}

Task<absl::Status> RequestRunner::RunText(ClientText* read, StatementLog* log, ResultSink* sink) {
  const ParsedText& parsed = *read->parsed;
  if (parsed.empty()) return sink->Complete("");
  for (const ParsedStatementPtr& each : parsed) log->Announce(each->statement());
  if (parsed.size() == 1) return RunOne(parsed.front(), std::move(read->written), sink);
  session_.request.atomic = true;
  return RunAll(&parsed, sink);
}

Task<absl::Status> RequestRunner::RunOne(ParsedStatementPtr parsed,
                                         std::shared_ptr<WrittenText> written, ResultSink* sink) {
  const BoundStatement statement = BoundStatement::Of(std::move(parsed), std::move(written));
  const runtime::MonotonicTime began = runtime::Now();
  CountedStatement counted(&session_, &statement, began, sink);
  Bounds bounds(this, co_await runtime::CurrentCancelScope(), began);
  absl::Status status = co_await bounds.Admit(statement);
  if (status.ok())
    status = co_await runtime::Under(bounds.scope(), RunStatement(&base_, &statement, &counted));
  status = co_await bounds.End(std::move(status));
  counted.End(status.ok(), runtime::Now());
  co_return status;
}

Task<absl::Status> RequestRunner::RunAll(const ParsedText* statements, ResultSink* sink) {
  TransactionBlock& block = session_.block;
  if (!block.open() && std::ranges::all_of(*statements, IsRepeatable)) {
    co_return co_await Bounded(RunAsOneStep(statements, sink));
  }
  for (const ParsedStatementPtr& parsed : *statements) {
    if (!block.open()) session_.tally.transaction.Clear();
    // Several statements in one text share an implicit block, unless BEGIN and COMMIT delimit them.
    if (!block.open() &&
        !std::holds_alternative<syntax::TransactionControl>(parsed->statement().node)) {
      block.Open(/*is_explicit=*/false, session_.DefaultOptions());
    }
    CO_RETURN_IF_ERROR(co_await RunOne(parsed, /*written=*/nullptr, sink));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RequestRunner::RunAsOneStep(const ParsedText* statements, ResultSink* sink) {
  CO_RETURN_IF_ERROR(co_await account_.Admit(statements->front().get()));
  // At READ COMMITTED, queries cannot share a snapshot even if they only read.
  bool writes = Served(session_.default_isolation()) == Isolation::kReadCommitted &&
                !session_.ReadOptions().time.is_past();
  writes |= std::ranges::any_of(*statements, [](const ParsedStatementPtr& parsed) {
    return !BoundStatement::Of(parsed).IsPlainSelect();
  });
  for (size_t i = 0; !writes && i < statements->size(); ++i) {
    const BoundStatement query = BoundStatement::Of((*statements)[i]);
    CO_ASSIGN_OR_RETURN(writes, co_await NeedsToWrite(&base_, &query));
  }
  BlockStep step{.work = std::bind_front(&RunEachStatement, statements)};
  co_return co_await Transact(&base_, std::move(step), writes, sink);
}

Task<absl::Status> RequestRunner::CommitImplicitBlock() {
  const absl::Status committed = co_await Bounded(CommitBlock(&base_));
  EndStatement();
  co_return committed;
}

// --- The extended protocol ---

Task<absl::Status> RequestRunner::Execute(std::string portal, uint64_t rows_max, bool last,
                                          bool* suspended, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(Portal* const found, commands_->portals().Find(portal));
  const PreparedStatement& prepared = *found->statement();
  if (prepared.bound.parsed == nullptr) co_return co_await sink->Complete("");
  if (!prepared.shown_bytes) prepared.shown_bytes = ShownBytesOf(prepared.text);
  BeginStatement(prepared.text, *prepared.shown_bytes);
  if (portal.empty()) found->DateIfNew(session_.request.statement_start);
  runtime::MonotonicTime began = session_.request.began;
  for (const auto& service : session_.hooks) {  // The list never changes.
    auto wait = service->BeforeRun();
    if (!wait) continue;
    co_await *std::move(wait);
    began = runtime::Now();
  }
  std::shared_ptr<const BoundStatement> held = found->bound();
  const BoundStatement& statement = *held;
  StatementLog log(&session_, commands_, prepared.text);
  log.SetParameters(statement.described->parameters, statement.parameters);
  log.Announce(*statement.statement);
  CO_RETURN_IF_ERROR(CheckAccepted(session_.block, *statement.statement));
  CO_RETURN_IF_ERROR(found->CheckRunnable(portal));
  session_.request.statement = std::move(held);
  CountedStatement counted(&session_, &statement, began, sink);
  absl::Status status;
  {
    Bounds bounds(this, co_await runtime::CurrentCancelScope(), began);
    status = co_await bounds.Admit(statement);
    if (status.ok()) {
      status = co_await runtime::Under(bounds.scope(),
                                       found->Execute(&base_, rows_max, last, suspended, &counted));
    }
    status = co_await bounds.End(std::move(status));
  }
  const runtime::MonotonicTime ended = runtime::Now();
  counted.End(status.ok(), ended);
  session_.request.statement = nullptr;
  if (status.ok()) log.Complete();
  if (!status.ok()) Fail();
  EndStatement(ended);
  co_return status;
}

Task<absl::Status> RequestRunner::Sync() {
  absl::Status status;
  if (!session_.block.open()) {
    session_.commands->ClosePortals();
  } else if (!session_.block.is_explicit()) {
    status = co_await CommitImplicitBlock();
  }
  if (!status.ok()) Fail();
  if (!session_.locks.empty()) co_await session_.ReleaseLocks();
  EndBatch();
  co_return status;
}

bool RequestRunner::SyncAtOnce() {
  const TransactionBlock& block = session_.block;
  if ((block.open() && !block.is_explicit()) || !session_.locks.empty()) return false;
  if (!block.open()) session_.commands->ClosePortals();
  EndBatch();
  return true;
}

void RequestRunner::EndBatch() {
  session_.request.lasting = false;
  if (session_.record.state == "active") EndStatement();  // The batch only prepared statements.
}

// --- Cancellation and errors ---

Task<absl::Status> RequestRunner::Bounded(Task<absl::Status> work) {
  Bounds bounds(this, co_await runtime::CurrentCancelScope(), runtime::Now());
  absl::Status status = co_await runtime::Under(bounds.scope(), std::move(work));
  co_return co_await bounds.End(std::move(status));
}

void RequestRunner::Cancel() {
  if (running_ == nullptr) return;
  running_->Cancel(SqlError(sqlstate::kQueryCancelled, "canceling statement due to user request"));
}

void RequestRunner::Fail() {
  TransactionBlock& block = session_.block;
  if (block.failed()) return;
  if (block.is_explicit()) {
    // Cursors from before a savepoint work again after ROLLBACK TO.
    if (!block.has_savepoints()) session_.commands->ClosePortals();
    block.Fail();
  } else {
    RollBackBlock(&base_);
  }
  EndStatement();
}

// --- The session's record ---

void RequestRunner::ShowState(absl::string_view state, runtime::Timestamp since) {
  session_.record.state.assign(state.data(), state.size());
  session_.record.since = since;
}

void RequestRunner::BeginStatement(absl::string_view text) {
  BeginStatement(text, ShownBytesOf(text));
}

void RequestRunner::BeginStatement(absl::string_view text, size_t shown_bytes) {
  ShowState("active", session_.database.Now());
  if (SqlTransaction* const open = session_.block.transaction()) open->YieldAfter(std::nullopt);
  session_.request.began = runtime::Now();
  if (SchemaLease* const lease = session_.database.schema_lease()) lease->NoteUse();
  session_.record.query.assign(text.data(), shown_bytes);
  if (shown_bytes < std::min(text.size(), kShownBytes)) session_.record.query += " ...";
  session_.request.statement_start = ToTimestamptz(session_.record.since);
  if (!session_.block.open()) {
    session_.format.now = session_.request.statement_start;
    session_.record.began = session_.record.since;
    session_.tally.transaction.Clear();
    session_.row_addresses.Clear();
    session_.tally.wants_timeline = false;
    session_.observer->BeginTransaction();
    account_.BeginTransaction();
  }
  for (const auto& service : session_.hooks) service->BeginRequest();
  session_.ApplySettings();
}

void RequestRunner::EndStatement(runtime::MonotonicTime now) {
  session_.ApplySettings();
  const SessionRecord& record = session_.record;
  const bool was_active = record.state == "active";
  const runtime::Timestamp started = record.since;
  // The loop's clock is several times cheaper to read than the time of day.
  const runtime::Timestamp ended =
      was_active ? started + (now - session_.request.began) : session_.database.Now();
  ShowState(!session_.block.open()    ? "idle"
            : session_.block.failed() ? "idle in transaction (aborted)"
                                      : "idle in transaction",
            ended);
  if (SqlTransaction* const open = session_.block.transaction())
    open->YieldAfter(session_.settings.effects().yield_reads_after);
  const DatabaseOptions& options = session_.database.options();
  const runtime::Duration duration = record.since - started;
  if (was_active && duration >= options.slow_after && options.on_slow_statement &&
      session_.tally.enabled) {
    options.on_slow_statement(
        {record.user, record.application_name, started, duration, record.query});
  }
}

}  // namespace sql
