#include "sql/session/sql_transaction.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/rows/key_names.h"
#include "sql/session/timeout_scope.h"
#include "sql/types/error.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/write_buffer.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

bool KeepsDataOf(const Catalog& catalog, const Table& old) {
  const Table* const table = catalog.FindTable(old.id);
  const auto keeps_index = [&](const Index& index) {
    return table->FindIndex(index.id) != nullptr;
  };
  const auto keeps_column = [&](const Column& column) {
    return std::ranges::binary_search(table->columns, column.id, {}, &Column::id);
  };
  return table != nullptr && std::ranges::all_of(old.indexes, keeps_index) &&
         std::ranges::all_of(old.columns, keeps_column);
}

}  // namespace

absl::Status ReadOnlyViolation(absl::string_view command) {
  return SqlError(sqlstate::kReadOnlyTransaction,
                  absl::StrCat("cannot execute ", command, " in a read-only transaction"));
}

SqlTransaction::SqlTransaction(txn::Gateway* gateway, VersionedCatalog* catalogs,
                               SqlTransactionOptions options)
    : gateway_(*gateway), catalogs_(*catalogs), options_(std::move(options)) {}

SqlTransaction::~SqlTransaction() {
  if (transaction_ == nullptr) return;
  if (options_.shown_id != nullptr) options_.shown_id->reset();
  if (options_.lost_age == nullptr) return;
  options_.lost_age->reset();
  if (lost_ || transaction_->lost()) *options_.lost_age = transaction_->age();
}

std::optional<txn::TransactionId> SqlTransaction::id() const {
  if (transaction_ == nullptr) return std::nullopt;
  return transaction_->id();
}

absl::Status SqlTransaction::CheckVersion(const CatalogLease& lease) {
  if (catalog_ == nullptr || catalog_->version() == lease.catalog->version()) {
    return absl::OkStatus();
  }
  return Lose("a change of the schema came into force while the transaction ran");
}

absl::Status SqlTransaction::Lose(std::string why) {
  lost_ = true;
  return absl::AbortedError(why);
}

Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>> SqlTransaction::Catalog() {
  // A snapshot has one catalog from beginning to end.
  if (snapshot_ != nullptr || (options_.at.has_value() && catalog_ != nullptr)) co_return catalog_;
  if (options_.at.has_value()) {
    CO_ASSIGN_OR_RETURN(catalog_, co_await catalogs_.At(*options_.at));
    co_return catalog_;
  }
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await catalogs_.Newest());
  if (begun()) CO_RETURN_IF_ERROR(CheckVersion(lease));
  catalog_ = std::move(lease.catalog);
  through_ = lease.through;
  co_return catalog_;
}

RowAccess& SqlTransaction::Rows() {
  used_ = true;
  if (rows_ != nullptr) return *rows_;
  if (options_.read_only) {
    txn::ReadBound bound =
        options_.at.has_value() ? txn::ReadBound::At(*options_.at) : txn::ReadBound::Strong();
    bound.single = one_read_;
    snapshot_ = gateway_.BeginReadOnly(bound);
    rows_ = std::make_unique<SnapshotRows>(snapshot_.get());
  } else {
    transaction_ = gateway_.Begin(options_.lost_age != nullptr ? *options_.lost_age : std::nullopt);
    if (options_.timeline != nullptr) transaction_->KeepTimeline();
    if (options_.shown_id != nullptr) *options_.shown_id = transaction_->id();
    beginning_ = transaction_->Save();
    rows_ = std::make_unique<TransactionRows>(transaction_.get());
  }
  return *rows_;
}

absl::Status SqlTransaction::CheckSnapshot() const {
  if (snapshot_ == nullptr || options_.at.has_value()) return absl::OkStatus();
  const std::optional<Timestamp> timestamp = snapshot_->timestamp();
  if (!timestamp.has_value() || *timestamp <= through_) return absl::OkStatus();
  return absl::AbortedError("the snapshot is newer than this node's schema lease");
}

Task<absl::Status> SqlTransaction::FixSnapshot() {
  if (!is_snapshot() || begun()) co_return absl::OkStatus();
  std::vector<txn::Key> any_key = {SystemPrefix(SystemRows::kCatalogVersion)};
  CO_RETURN_IF_ERROR((co_await Get(std::move(any_key), RowLock::kShared)).status());
  co_return CheckSnapshot();
}

Task<absl::Status> SqlTransaction::CheckReadsOf(const sql::Catalog* planned) {
  if (!begun()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckSnapshot());
  std::shared_ptr<const sql::Catalog> current = catalog_;
  if (!is_snapshot()) {
    CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await catalogs_.Newest());
    current = std::move(lease.catalog);
  }
  if (current->version() == planned->version()) co_return absl::OkStatus();
  for (const std::shared_ptr<const Table>& table : planned->tables()) {
    if (KeepsDataOf(*current, *table)) continue;
    co_return Lose(
        absl::StrCat("table ", table->name, " was altered or dropped while a cursor was open"));
  }
  co_return absl::OkStatus();
}

std::shared_ptr<const txn::WriteBuffer> SqlTransaction::CopyWrites() const {
  if (transaction_ == nullptr) return std::make_shared<const txn::WriteBuffer>(0);
  return std::make_shared<const txn::WriteBuffer>(transaction_->writes());
}

void SqlTransaction::ReadWith(const txn::WriteBuffer* writes) {
  if (transaction_ != nullptr) transaction_->ReadWith(writes);
}

Task<absl::Status> SqlTransaction::Lock(txn::KeyRange range, RowLock lock) {
  const bool was_used = used_;
  for (std::optional<txn::KeyRange> rest = std::move(range); rest.has_value();) {
    txn::ScanQuery query{.range = *rest};
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await Scan(std::move(query), lock));
    rest = std::move(page.rest);
  }
  used_ = was_used;
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::optional<Timestamp>>> SqlTransaction::Commit() {
  if (transaction_ == nullptr) co_return std::nullopt;
  // The lease is renewed, so that it lasts for as long as the commit may take.
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.Newest());
  CO_RETURN_IF_ERROR(CheckVersion(lease));
  transaction_->CommitBy(lease.through);
  absl::StatusOr<Timestamp> committed = co_await transaction_->Commit();
  if (absl::IsUnknown(committed.status())) committed = co_await Conclude(committed.status());
  CO_RETURN_IF_ERROR(committed.status());
  if (options_.timeline != nullptr) KeepTimeline();
  co_return *committed;
}

void SqlTransaction::KeepTimeline() {
  *options_.timeline = transaction_->timeline()->steps();
  for (txn::TimelineStep& step : *options_.timeline) {
    if (catalog_ != nullptr) step.detail = NameKeysIn(*catalog_, step.detail);
  }
}

// Asks the coordinator for the outcome of an unanswered commit, so that the client knows whether to
// retry.
Task<absl::StatusOr<Timestamp>> SqlTransaction::Conclude(absl::Status unknown) {
  constexpr int kTriesMax = 3;  // Each try can last a full call timeout.
  const std::optional<storage::GroupId> coordinator = transaction_->coordinator();
  for (int tries = 0; coordinator.has_value() && tries < kTriesMax; ++tries) {
    const absl::StatusOr<txn::Outcome> outcome =
        co_await gateway_.Conclude(transaction_->id(), *coordinator);
    if (absl::IsOutOfRange(outcome.status())) break;
    if (!outcome.ok()) continue;
    if (outcome->committed.has_value()) co_return *outcome->committed;
    co_return Lose(outcome->why);
  }
  co_return unknown;
}

SqlTransaction::Savepoint SqlTransaction::Save() {
  if (transaction_ == nullptr) return std::nullopt;
  return transaction_->Save();
}

void SqlTransaction::RollBackTo(const Savepoint& savepoint) {
  if (transaction_ != nullptr) transaction_->RollBackTo(savepoint.value_or(beginning_));
}

template <typename T>
Task<absl::StatusOr<T>> SqlTransaction::Limited(Task<absl::StatusOr<T>> read) {
  if (options_.read_only || !lock_timeout_.has_value()) return read;
  return InTime(std::move(read));
}

template <typename T>
Task<absl::StatusOr<T>> SqlTransaction::InTime(Task<absl::StatusOr<T>> read) {
  // The timeout covers the whole read, since lock waits are the part that can take long.
  TimeoutScope scope(co_await runtime::CurrentCancelScope(),
                     {.after = lock_timeout_,
                      .sqlstate = sqlstate::kLockNotAvailable,
                      .message = "canceling statement due to lock timeout"});
  absl::StatusOr<T> result = co_await runtime::Under(&scope, std::move(read));
  if (!result.ok() && scope.cancelled()) co_return scope.reason();
  co_return result;
}

Task<absl::StatusOr<txn::Values>> SqlTransaction::Get(std::vector<txn::Key> keys, RowLock lock) {
  return Limited(Rows().Get(std::move(keys), lock));
}

Task<absl::StatusOr<txn::ScanPage>> SqlTransaction::Scan(txn::ScanQuery query, RowLock lock) {
  return Limited(Rows().Scan(std::move(query), lock));
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> SqlTransaction::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  return Limited(Rows().ScanEach(std::move(queries), lock, std::move(program)));
}

std::vector<txn::KeyRange> SqlTransaction::CutAtShards(std::vector<txn::KeyRange> ranges) const {
  std::vector<txn::KeyRange> cut;
  for (txn::KeyRange& range : ranges) {
    for (;;) {
      const std::optional<txn::ShardLocation> shard = gateway_.map().Find(range.start);
      if (!shard || shard->range.Contains(range)) break;
      cut.push_back({range.start, shard->range.end});
      range.start = shard->range.end;
    }
    cut.push_back(std::move(range));
  }
  return cut;
}

absl::Status SqlTransaction::Put(txn::Key key, std::string value) {
  return Rows().Put(std::move(key), std::move(value));
}

absl::Status SqlTransaction::Delete(txn::Key key) { return Rows().Delete(std::move(key)); }

}  // namespace sql
