#include "sql/services/subscriptions/subscription_rows.h"

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/services/subscriptions/message_fields.h"
#include "sql/services/subscriptions/subscription.pb.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::subscriptions {

using runtime::Task;
using runtime::Timestamp;

namespace {

txn::Key ProgressKey(ObjectId subscription) {
  return SystemKey(SystemRows::kSubscriptions, subscription.value());
}
txn::Key TablesPrefix(ObjectId subscription) { return ProgressKey(subscription) + 't'; }
txn::Key SubscribedTableKey(ObjectId subscription, TableId table) {
  return TablesPrefix(subscription) + NumberField(table.value(), 8);
}
std::vector<txn::Key> CopiedRowsKeys(ObjectId subscription, TableId table) {
  std::vector<txn::Key> keys;
  keys.reserve(kCopyWritersMax);
  for (size_t writer = 0; writer < kCopyWritersMax; ++writer) {
    keys.push_back(absl::StrCat(ProgressKey(subscription), "w", NumberField(table.value(), 8),
                                NumberField(writer, 1)));
  }
  return keys;
}

absl::Status DamagedSubscription() {
  return absl::DataLossError("a record of a subscription is damaged");
}

absl::StatusOr<Progress> DecodeProgress(const std::optional<std::string>& bytes) {
  isochron::sql::StoredSubscriptionProgress stored;
  if (!stored.ParseFromString(bytes.value_or(""))) return DamagedSubscription();
  return Progress{.job = stored.job(),
                  .position = stored.position(),
                  .skip = stored.skip(),
                  .until = stored.until(),
                  .current_as_of = Timestamp(stored.current_as_of()),
                  .sent = Timestamp(stored.sent()),
                  .heard = Timestamp(stored.heard()),
                  .process_id = stored.process_id(),
                  .conflict = stored.conflict(),
                  .error = stored.error(),
                  .error_may_pass = stored.error_may_pass()};
}

absl::StatusOr<SubscribedTable> DecodeSubscribedTable(const std::string& bytes) {
  isochron::sql::StoredSubscribedTable stored;
  if (!stored.ParseFromString(bytes)) return DamagedSubscription();
  return SubscribedTable{.id = TableId(stored.table()),
                         .state = static_cast<SubscribedTable::State>(stored.state()),
                         .copied_at = stored.copied_at(),
                         .copies = stored.copies()};
}

template <typename Source, typename... Lock>
Task<absl::StatusOr<SubscribedTables>> ScanTables(ObjectId subscription, Source* source,
                                                  Lock... lock) {
  CO_ASSIGN_OR_RETURN(
      const std::vector<txn::ScannedRow> rows,
      co_await txn::ReadAllRows(source, storage::PrefixRange(TablesPrefix(subscription)), lock...));
  SubscribedTables tables;
  for (const txn::ScannedRow& row : rows) {
    CO_ASSIGN_OR_RETURN(const SubscribedTable table, DecodeSubscribedTable(row.value));
    tables.emplace(table.id, table);
  }
  co_return tables;
}

}  // namespace

Task<absl::StatusOr<Progress>> ReadProgress(ObjectId subscription, txn::ReadOnly* snapshot) {
  CO_ASSIGN_OR_RETURN(const txn::Values found, co_await snapshot->Get({ProgressKey(subscription)}));
  co_return DecodeProgress(found.front());
}

Task<absl::StatusOr<Progress>> LockProgress(ObjectId subscription, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(
      const txn::Values found,
      co_await transaction->Get({ProgressKey(subscription)}, txn::LockMode::kExclusive));
  co_return DecodeProgress(found.front());
}

absl::Status PutProgress(ObjectId subscription, const Progress& progress,
                         txn::Transaction* transaction) {
  isochron::sql::StoredSubscriptionProgress stored;
  stored.set_job(progress.job);
  stored.set_position(progress.position);
  stored.set_skip(progress.skip);
  stored.set_current_as_of(progress.current_as_of.nanoseconds());
  stored.set_sent(progress.sent.nanoseconds());
  stored.set_heard(progress.heard.nanoseconds());
  stored.set_process_id(progress.process_id);
  stored.set_conflict(progress.conflict);
  stored.set_error(progress.error);
  stored.set_until(progress.until);
  stored.set_error_may_pass(progress.error_may_pass);
  return transaction->Put(ProgressKey(subscription), stored.SerializeAsString());
}

absl::Status DeleteProgress(ObjectId subscription, txn::Transaction* transaction) {
  return transaction->Delete(ProgressKey(subscription));
}

Task<absl::Status> ReplaceJob(const Subscription* subscription, Progress* progress, Jobs* jobs,
                              txn::Transaction* transaction) {
  if (progress->job != 0) CO_RETURN_IF_ERROR(co_await CancelJobIn(progress->job, transaction));
  progress->job = 0;
  progress->process_id = 0;
  if (!subscription->enabled) co_return absl::OkStatus();
  JobRecord job{.spec = {.kind = kSubscriptionJob,
                         .description = subscription->name,
                         .arguments = absl::StrCat(subscription->id.value())},
                .created = jobs->Now(),
                .node = jobs->world().node()};
  CO_RETURN_IF_ERROR(co_await StartJobIn(&job, transaction));
  progress->job = job.id;
  progress->error.clear();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<SubscribedTables>> ReadTables(ObjectId subscription, txn::ReadOnly* snapshot) {
  return ScanTables(subscription, snapshot);
}

Task<absl::StatusOr<SubscribedTables>> LockTables(ObjectId subscription,
                                                  txn::Transaction* transaction) {
  return ScanTables(subscription, transaction, txn::LockMode::kExclusive);
}

Task<absl::StatusOr<SubscribedTable>> LockSubscribedTable(ObjectId subscription, TableId table,
                                                          txn::LockMode mode,
                                                          txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({SubscribedTableKey(subscription, table)}, mode));
  if (!found.front()) co_return absl::UnavailableError("the table has left the subscription");
  co_return DecodeSubscribedTable(*found.front());
}

absl::Status PutTable(ObjectId subscription, const SubscribedTable& table,
                      txn::Transaction* transaction) {
  isochron::sql::StoredSubscribedTable stored;
  stored.set_table(table.id.value());
  stored.set_state(static_cast<uint32_t>(table.state));
  stored.set_copied_at(table.copied_at);
  stored.set_copies(table.copies);
  return transaction->Put(SubscribedTableKey(subscription, table.id), stored.SerializeAsString());
}

absl::Status DeleteTable(ObjectId subscription, TableId table, txn::Transaction* transaction) {
  for (const txn::Key& key : CopiedRowsKeys(subscription, table))
    RETURN_IF_ERROR(transaction->Delete(key));
  return transaction->Delete(SubscribedTableKey(subscription, table));
}

absl::Status PutCopiedRows(ObjectId subscription, TableId table, size_t writer, int64_t rows,
                           txn::Transaction* transaction) {
  return transaction->Put(CopiedRowsKeys(subscription, table)[writer], absl::StrCat(rows));
}

Task<absl::StatusOr<int64_t>> TakeCopiedRows(ObjectId subscription, TableId table,
                                             txn::Transaction* transaction) {
  const std::vector<txn::Key> keys = CopiedRowsKeys(subscription, table);
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get(keys, txn::LockMode::kExclusive));
  int64_t sum = 0;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!found[i]) continue;
    int64_t rows = 0;
    if (!absl::SimpleAtoi(*found[i], &rows)) co_return DamagedSubscription();
    sum += rows;
    CO_RETURN_IF_ERROR(transaction->Delete(keys[i]));
  }
  co_return sum;
}

}  // namespace sql::subscriptions
