#include "sql/engine/frame/transaction/sql_transaction.h"

#include "runtime/base/status_macros.h"
#include "sql/engine/frame/transaction/commit.h"
#include "sql/engine/frame/transaction/readers/locking_reader.h"
#include "sql/engine/frame/transaction/readers/query_snapshot_reader.h"
#include "sql/engine/frame/transaction/readers/snapshot_reader.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

std::unique_ptr<Reader> ChooseReader(TransactionCore* core) {
  if (core->options.is_snapshot()) return std::make_unique<SnapshotReader>(core);
  if (core->options.level() == Isolation::kSerializable)
    return std::make_unique<LockingReader>(core);
  return std::make_unique<QuerySnapshotReader>(core);
}

}  // namespace

SqlTransaction::SqlTransaction(SchemaService* schema, const SqlTransactionOptions& options)
    : RowAccess(options.level()), core_(schema, options), reader_(ChooseReader(&core_)) {
  set_locator(reader_.get());
}

SqlTransaction::~SqlTransaction() = default;

ReadTime SqlTransaction::read_time() const {
  const SqlTransactionOptions& options = core_.options;
  return options.time.is_past() ? options.time : ReadTime{.at = options.imported};
}

txn::Transaction& SqlTransaction::underlying() {
  Begin();
  return *core_.transaction.get();
}

std::optional<txn::TransactionId> SqlTransaction::id() const {
  const txn::Transaction* const transaction = core_.transaction.get();
  return transaction != nullptr ? std::optional(transaction->id()) : std::nullopt;
}

const txn::WriteBuffer* SqlTransaction::writes() const {
  const txn::Transaction* const transaction = core_.transaction.get();
  return transaction != nullptr ? &transaction->writes() : nullptr;
}

// --- Statements ---

CatalogTask SqlTransaction::BeginQuery() {
  queried_ = true;
  return reader_->BeginQuery();
}

Task<absl::Status> SqlTransaction::CheckReadsOf(const PlannedStatement* plan) {
  if (!begun() || (takes_snapshots() && !plan->writes)) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(reader_->CheckSnapshot());
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const sql::Catalog> current, co_await Catalog());
  // The transaction may have begun after the plan was made.
  for (const TableId id : plan->relations) {
    const Table& planned = *plan->catalog->FindTable(id);
    const Table* const table = current->FindTable(id);
    if (table != nullptr && table->revision == planned.revision) continue;
    co_return core_.transaction.NoteLoss(absl::AbortedError(
        absl::StrCat("table ", planned.name, " was altered or dropped while a cursor was open")));
  }
  co_return absl::OkStatus();
}

// A locking read sees the newest rows, also those that a schema change has written or removed.
Task<absl::Status> SqlTransaction::Reconsider(absl::Status error) {
  const bool stopped = absl::IsCancelled(error) || absl::IsDeadlineExceeded(error) ||
                       HasState(error, sqlstate::kLockNotAvailable) ||
                       HasState(error, sqlstate::kQueryCancelled);
  if (!absl::IsAborted(error)) {
    absl::Status passed =
        co_await PassGate(stopped ? txn::Effect::kInterruption : txn::Effect::kError);
    if (!passed.ok()) error = std::move(passed);
  }
  // A routine can turn a missing row into any error that blames the statement.
  const std::string state = ReportOf(error).sqlstate;
  const bool about_rows = absl::IsInvalidArgument(error) || state.starts_with("22") ||
                          state.starts_with("23") || state.starts_with("XX");
  if (core_.transaction.get() != nullptr && about_rows) {
    // The error is true only under current definitions, so a failure to read them replaces it too.
    absl::Status refreshed = co_await reader_->RefreshCatalog();
    if (!refreshed.ok()) error = std::move(refreshed);
  }
  co_return core_.transaction.NoteLoss(std::move(error));
}

void SqlTransaction::ExpectSeveral() {
  core_.several_statements = true;
  core_.one_read = false;
}

void SqlTransaction::Speculate(bool may_draw) {
  if (!core_.several_statements && isolation() != Isolation::kRepeatableRead)
    core_.transaction.Speculate(may_draw);
}

void SqlTransaction::ReadAt(const txn::ReadPoint& point) {
  // A transaction that the next read begins has no writes to hide.
  if (txn::Transaction* const transaction = core_.transaction.get()) transaction->ReadAt(point);
}

// --- A block that has only read ---

bool SqlTransaction::GiveWay(const absl::Status& cause) {
  return core_.transaction.may_give_way() && core_.transaction.get()->GiveWay(cause);
}

void SqlTransaction::YieldAfter(std::optional<runtime::Duration> idle) {
  if (txn::Transaction* const transaction = core_.transaction.get()) transaction->YieldAfter(idle);
}

Task<void> SqlTransaction::SeeThePresent() {
  txn::Transaction* const transaction = core_.transaction.get();
  if (transaction == nullptr || isolation() != Isolation::kSerializable) co_return;
  if (transaction->may_give_way()) {
    absl::Status held = co_await reader_->RefreshCatalog();
    const Timestamp now = core_.schema.catalogs().truetime().Now().latest;
    if (held.ok()) held = co_await transaction->HoldLocksThrough(now);
    if (held.ok() && !given_way()) co_return;
  }
  KeepLocks().IgnoreError();
}

// --- Parts ---

Migration& SqlTransaction::migration() {
  if (core_.migration == nullptr) {
    KeepLocks().IgnoreError();  // The first read or write returns its error.
    // An online build takes its first lock late, but must be older than the writers of that time.
    core_.migration = std::make_unique<Joined<Migration>>(
        &core_.parts, &core_.schema, &core_.catalog, this, core_.transaction.FixAge());
  }
  return *core_.migration;
}

TransactionIds& SqlTransaction::ids() {
  if (ids_ == nullptr)
    ids_ = std::make_unique<Joined<TransactionIds>>(&core_.parts, &core_, reader_.get());
  return *ids_;
}

Task<absl::StatusOr<Datum>> SqlTransaction::CallOnLargeObject(LargeObjectCalls::Method method,
                                                              LargeObjectCalls::Call call) {
  lock_marks_.PromiseIfDrawn();
  std::unique_ptr<SqlTransaction> present;
  if (read_time().needs_privilege() || (may_give_way() && reader_->has_old_catalog())) {
    present =
        std::make_unique<SqlTransaction>(&core_.schema, SqlTransactionOptions{.read_only = true});
  }
  call.present = present.get();
  co_return co_await large_objects_.Run(method, &call);
}

void SqlTransaction::KeepCursors(std::unique_ptr<TransactionPart> cursors) {
  cursors_ = std::move(cursors);
  core_.parts.Add(cursors_.get());
}

Task<absl::StatusOr<std::optional<Timestamp>>> SqlTransaction::Commit(const FormatOptions* format) {
  if (core_.transaction.get() == nullptr) {
    if (channel_commands_.empty()) co_return std::nullopt;
    co_return co_await CommitChannelCommands();
  }
  CommitContext commit{.transaction = core_.transaction.get(),
                       .rows = this,
                       .catalog = core_.catalog.current(),
                       .format = format};
  lock_marks_.PromiseIfDrawn();
  absl::Status prepared = co_await PrepareToCommit(&core_, &commit);
  if (!prepared.ok()) co_return co_await Reconsider(std::move(prepared));
  CO_ASSIGN_OR_RETURN(const Timestamp committed, co_await CommitPrepared(&core_, &commit));
  co_return committed;
}

Task<absl::StatusOr<std::optional<Timestamp>>> SqlTransaction::CommitChannelCommands() {
  if (!channel_commands_.notifies()) {
    CO_RETURN_IF_ERROR(co_await channel_commands_.CommitAlone());
    co_return std::nullopt;
  }
  SqlTransaction writer(&core_.schema, {});
  writer.channel_commands_ = std::move(channel_commands_);
  writer.Begin();
  co_return co_await writer.Commit(/*format=*/nullptr);
}

// --- The RowAccess interface ---

ReadTask SqlTransaction::Read(RowRead read) {
  lock_marks_.PromiseIfDrawn();
  read.columns = read.shown = txn::kAllColumns;
  return reader_->Read(std::move(read));
}

absl::Status SqlTransaction::Write(RowWrite&& write) {
  lock_marks_.PromiseIfDrawn();
  if (write.deletes) has_deletions_ = true;
  return reader_->Write(std::move(write));
}

}  // namespace sql
