// The system rows of a subscription (docs/formats.md): its progress, its tables, and the counts of
// a copy that is under way. They change with the rows that they describe (SUB-ONCE, SUB-COPY).
//
// A transaction locks the progress before the row of the job.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_SUBSCRIPTION_ROWS_H_
#define SQL_SERVICES_SUBSCRIPTIONS_SUBSCRIPTION_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/jobs/jobs.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql::subscriptions {

// A position in the publisher's stream.
using Lsn = uint64_t;

// The arguments of such a job are the subscription's id, in decimal digits.
inline constexpr char kSubscriptionJob[] = "subscription";

struct Progress {
  JobId job = 0;     // The job is 0 while the subscription is disabled.
  Lsn position = 0;  // All transactions that commit below it are applied, and no others.
  Lsn skip = 0;      // ALTER SUBSCRIPTION ... SKIP leaves out the commit at this position.
  Lsn until = 0;     // The option until_lsn. Unless it is 0, no commit from there on is applied.
  // The publisher's commits up to this time are applied. It starts as the time of CREATE.
  runtime::Timestamp current_as_of = runtime::Timestamp(0);
  // The publisher's last message was sent and heard at these times. Both start as 0.
  runtime::Timestamp sent = runtime::Timestamp(0);
  runtime::Timestamp heard = runtime::Timestamp(0);
  int32_t process_id = 0;  // It names the job's session.
  Lsn conflict = 0;        // The commit of the transaction that could not be applied, if any.
  std::string error = {};  // This error, if any, holds the subscription up. It has the remedy.
  bool error_may_pass = false;
};

struct SubscribedTable {
  // The letters of pg_subscription_rel.srsubstate. They are stored.
  enum class State : uint8_t { kWaiting = 'i', kCopying = 'd', kCopied = 's' };

  TableId id;
  State state = State::kWaiting;
  Lsn copied_at = 0;    // The copy has all transactions that commit below it.
  uint64_t copies = 0;  // It counts the copies that have begun. Only the latest may write.
};
using SubscribedTables = std::map<TableId, SubscribedTable>;

// A subscription without a row has the initial progress.
runtime::Task<absl::StatusOr<Progress>> ReadProgress(ObjectId subscription,
                                                     txn::ReadOnly* snapshot);
runtime::Task<absl::StatusOr<Progress>> LockProgress(ObjectId subscription,
                                                     txn::Transaction* transaction);
absl::Status PutProgress(ObjectId subscription, const Progress& progress,
                         txn::Transaction* transaction);

// Cancels the job that `progress` names, and starts another if the subscription is enabled. The
// caller stores `progress`, and calls Jobs::Wake() after the commit.
runtime::Task<absl::Status> ReplaceJob(const Subscription* subscription, Progress* progress,
                                       Jobs* jobs, txn::Transaction* transaction);

// The results of ReadTables() and LockTables() may list tables that were dropped.
runtime::Task<absl::StatusOr<SubscribedTables>> ReadTables(ObjectId subscription,
                                                           txn::ReadOnly* snapshot);
runtime::Task<absl::StatusOr<SubscribedTables>> LockTables(ObjectId subscription,
                                                           txn::Transaction* transaction);
// Fails with UNAVAILABLE if the table is not subscribed.
runtime::Task<absl::StatusOr<SubscribedTable>> LockSubscribedTable(ObjectId subscription,
                                                                   TableId table,
                                                                   txn::LockMode mode,
                                                                   txn::Transaction* transaction);
absl::Status PutTable(ObjectId subscription, const SubscribedTable& table,
                      txn::Transaction* transaction);
absl::Status DeleteTable(ObjectId subscription, TableId table, txn::Transaction* transaction);
absl::Status DeleteProgress(ObjectId subscription, txn::Transaction* transaction);

// Each writer of a table's copy counts its rows, so that the writers share no row.
inline constexpr size_t kCopyWritersMax = 4;
absl::Status PutCopiedRows(ObjectId subscription, TableId table, size_t writer, int64_t rows,
                           txn::Transaction* transaction);
// Deletes the writers' counts of copied rows, and returns their sum.
runtime::Task<absl::StatusOr<int64_t>> TakeCopiedRows(ObjectId subscription, TableId table,
                                                      txn::Transaction* transaction);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_SUBSCRIPTION_ROWS_H_
