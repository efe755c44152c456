// Chooses the transaction in which a query runs, and retries the query after a conflict.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/frame/settings/search_path.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

absl::string_view NameOf(PlannedStatement::Kind kind) {
  switch (kind) {
    case PlannedStatement::Kind::kInsert:
      return "INSERT";
    case PlannedStatement::Kind::kUpdate:
      return "UPDATE";
    case PlannedStatement::Kind::kDelete:
      return "DELETE";
    default:
      return "SELECT FOR UPDATE";
  }
}

}  // namespace

SqlTransactionOptions Session::Core::ReadOptions() const {
  const SettingEffects& effects = settings_.effects();
  return {.read_only = true,
          .time = {.at = effects.read_timestamp, .staleness = effects.read_staleness},
          .isolation = DefaultIsolation(),
          .one_query = true};
}

SqlTransactionOptions Session::Core::WriteOptions() {
  return {.isolation = DefaultIsolation(),
          .lost_age = &lost_age_,
          .timeline = explaining_ || settings_.effects().keep_timeline ? &timeline_ : nullptr,
          .session = &record_,
          .advisory_locks = &calls_.locks(),
          .lock_waited = &lock_waited_};
}

SqlTransactionOptions Session::Core::DefaultOptions() {
  return BlockOptions(settings_.effects().read_only, DefaultIsolation());
}

bool Session::Core::read_only() const {
  return block_.open() ? block_.read_only() : settings_.effects().read_only;
}

absl::Status Session::Core::CheckWritable(absl::string_view command) const {
  return read_only() ? ReadOnlyViolation(command) : absl::OkStatus();
}

const std::shared_ptr<const Catalog>& Session::Core::VisibleCatalog() const {
  const runtime::OnLoop on_loop;  // The sessions of a loop share the catalog's cache.
  scope_.set_date_order(settings_.effects().date_order);
  return scope_.Apply(catalog_, settings_.effects().search_path);
}

QueryEnvironment Session::Core::Environment() {
  return {.views = &views_,
          .facts = this,
          .memory = {.bytes_max = database_.options().statement_memory_max,
                     .workspace = database_.options().workspace,
                     .work_mem = settings_.effects().work_mem},
          .compute_time = &database_.options().compute_time};
}

Task<absl::Status> Session::Core::Transact(BlockStep step, bool writes, ResultSink* sink) {
  if (block_.open()) return replayer_.Run(std::move(step), sink);
  return Alone(std::move(step), writes ? DefaultOptions() : ReadOptions(), sink);
}

Task<absl::Status> Session::Core::Transact(Work work, bool writes, ResultSink* sink) {
  BlockStep step{.kind = BlockStep::Kind::kUnrepeatable};
  step.work = [work = std::move(work)](const BoundStatement*, SqlTransaction* transaction,
                                       ResultSink* results) { return work(transaction, results); };
  return Transact(std::move(step), writes, sink);
}

Task<absl::Status> Session::Core::Alone(BlockStep step, SqlTransactionOptions options,
                                        ResultSink* sink) {
  Attempts attempts(&database_);
  calls_.locks().BeginAttempt();
  const Settings::Mark settings = settings_.Save();  // A query may call set_config().
  const size_t notices = notices_.size();
  StepInputs::Record inputs;
  TracedResults traced(sink, settings_.effects().replay ? BlockLog::kResultBytesMax : 0);
  absl::Status cause;
  while (true) {
    // Rows that have been sent must come again before the commit, so they are not held back.
    HeldResults held(options.read_only ? sink : &traced,
                     options.read_only || traced.seen() ? 0 : kHeldBytesMax);
    options.shown_id = &record_.transaction;
    SqlTransaction transaction(&database_.schema(), options);
    if (!options.read_only) held.BeforeSending([&] { return transaction.ConfirmReads(); });
    calls_.set_lone_transaction(&transaction);
    inputs_.Begin(&inputs, /*finished=*/false);
    absl::Status status = co_await step.work(step.statement, &transaction, &held);
    inputs_.End();
    calls_.set_lone_transaction(nullptr);
    if (!absl::IsAborted(status) && !traced.caught_up()) {
      settings_.RollBackTo(settings);
      co_return GiveUp(std::move(cause), kSentRowsChanged, transaction.isolation());
    }
    status = co_await (status.ok() ? Commit(&transaction) : transaction.Reconsider(status));
    if (status.ok()) {
      settings_.Commit();
      traced.StopTracing();
      co_return co_await held.Release();
    }
    settings_.RollBackTo(settings);
    if (options.read_only && held.seen()) co_return status;
    // The statement looked like a plain read, but a query nested in it locks rows.
    if (options.read_only && !read_only() && HasState(status, sqlstate::kReadOnlyTransaction)) {
      options = WriteOptions();
      calls_.locks().UndoAttempt();
      continue;
    }
    if (!absl::IsAborted(status)) co_return status;
    if (const std::optional<std::string> obstacle = attempts.Count(traced)) {
      const bool replays = settings_.effects().replay;
      co_return GiveUp(std::move(status), replays ? *obstacle : "", transaction.isolation());
    }
    cause = std::move(status);
    traced.StartOver();
    notices_.resize(std::min(notices, notices_.size()));
    calls_.locks().UndoAttempt();
    CO_RETURN_IF_ERROR(co_await attempts.Pause());
  }
}

Task<absl::Status> Session::Core::Commit(SqlTransaction* transaction) {
  if (!scope_.temporary_schema().empty()) {
    CO_RETURN_IF_ERROR(co_await RunOnCommitActions(transaction));
  }
  if (transaction->id().has_value()) last_transaction_ = transaction->id();
  CO_ASSIGN_OR_RETURN(
      const std::optional<Timestamp> timestamp,
      co_await (block_.open() ? block_.Commit(&format_) : transaction->Commit(&format_)));
  Committed(timestamp);
  co_return absl::OkStatus();
}

void Session::Core::Committed(std::optional<Timestamp> timestamp) {
  if (!timestamp.has_value()) return;
  last_commit_ = timestamp;
  progress_.lasting = true;
}

Task<absl::StatusOr<std::unique_ptr<QueryRun>>> Session::Core::OpenQuery(
    const BoundStatement* query, SqlTransaction* transaction, bool measure) {
  if (std::cmp_greater(query->statement->parameters, query->parameters.size())) {
    co_return SqlError(sqlstate::kUndefinedParameter,
                       absl::StrCat("there is no parameter $", query->statement->parameters));
  }
  transaction->SetLockTimeout(settings_.effects().lock_timeout);
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->BeginQuery());
  // DROP DATABASE ... WITH (FORCE) leaves the sessions of other nodes to find out here.
  if (scope_.database().value() >= kFirstTableId &&
      catalog_->FindDatabase(scope_.database()) == nullptr && !ReadOptions().time.is_past()) {
    record_.terminate();
    co_return SqlError(sqlstate::kAdminShutdown, "the session's database was dropped");
  }
  CO_ASSIGN_OR_RETURN(PlannedPtr plan,
                      query->Plan(VisibleCatalog(), &database_.sizes(), transaction->isolation()));
  if (plan->writes && transaction->read_only()) co_return ReadOnlyViolation(NameOf(plan->kind));
  CO_RETURN_IF_ERROR(co_await transaction->Admit(plan.get()));
  if (plan->changes_rows) HideWritesFromPortals(*transaction);
  if (std::ranges::any_of(query->statement->functions, NeedsRolesOrComments) ||
      std::ranges::any_of(plan->view_functions, NeedsRolesOrComments)) {
    CO_RETURN_IF_ERROR(co_await views_.LoadRolesAndComments(this));
  }
  if (plan->single_read && !block_.open() &&
      std::ranges::none_of(query->statement->functions, UsesLargeObjects) &&
      std::ranges::none_of(plan->view_functions, UsesLargeObjects)) {
    transaction->ExpectOneRead();
  }
  replayer_.NotePlan(*plan);
  auto run =
      std::make_unique<QueryRun>(std::move(plan), transaction, Environment(), query->parameters);
  if (measure) run->Measure();
  CO_RETURN_IF_ERROR(run->Open());
  co_return run;
}

Task<absl::Status> Session::Core::RunQuery(const BoundStatement* query, SqlTransaction* transaction,
                                           ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                      co_await OpenQuery(query, transaction, /*measure=*/false));
  if (!block_.open() && run->plan().changes_rows) transaction->Speculate();
  uint64_t given = 0;
  for (bool first = true;; first = false) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await run->Next());
    if (first) {
      CO_RETURN_IF_ERROR(transaction->CheckSnapshot());
      if (run->has_columns()) {
        CO_RETURN_IF_ERROR(co_await sink->Columns(run->plan().plan->output));
      }
    }
    if (batch.empty()) break;
    given += batch.size();
    CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(batch)));
  }
  co_return co_await sink->Complete(run->Tag(given));
}

Task<absl::Status> Session::Core::RunQueries(const ParsedText* queries, SqlTransaction* transaction,
                                             ResultSink* sink) {
  transaction->ExpectSeveral();
  for (const ParsedStatementPtr& parsed : *queries) {
    const BoundStatement query = BoundStatement::Of(parsed);
    CO_RETURN_IF_ERROR(co_await (query.IsQuery() ? RunQuery(&query, transaction, sink)
                                                 : RunSchemaChange(&query, transaction, sink)));
  }
  co_return absl::OkStatus();
}

}  // namespace sql
