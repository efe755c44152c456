// TableApplier: applies the messages of pgoutput that lie between a Begin and a Commit.
//
// One local transaction holds one or more whole source transactions. Each attempt of it calls
// BeginAttempt(), Apply() for each message, and then Flush().
//
// Place:       one for each connection to the stream, on the loop of the job.
#ifndef SQL_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_
#define SQL_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"
#include "sql/subscriptions/apply/row_changes.h"
#include "sql/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

class TableApplier {
 public:
  // It ignores the changes of the transaction that commits at `skip`.
  TableApplier(SubscribedTables tables, Lsn skip) : tables_(std::move(tables)), skip_(skip) {}

  void BeginAttempt();
  // `commit` names the message's transaction. `message` must outlive the call.
  runtime::Task<absl::Status> Apply(Frame* frame, Lsn commit, absl::string_view message);
  // Writes the inserts that were held back to share a statement.
  runtime::Task<absl::Status> Flush(Frame* frame);
  // Call it when the last attempt has committed.
  void Committed();

  // The updates and deletes of the last attempt that found no row.
  int64_t missing_rows() const { return missing_rows_; }

 private:
  // By the publisher's OIDs.
  using Sources = std::map<uint64_t, std::shared_ptr<const SourceTable>>;

  absl::Status Describe(MessageFields fields);
  // Returns null if the table takes no changes of this transaction.
  absl::StatusOr<const RowChanges*> Open(Frame* frame, Lsn commit, uint64_t oid);
  runtime::Task<absl::Status> ChangeRow(Frame* frame, char action, const RowChanges* target,
                                        MessageFields fields);
  runtime::Task<absl::Status> Truncate(Frame* frame, Lsn commit, MessageFields fields);

  const SubscribedTables tables_;
  const Lsn skip_;
  Sources sources_;  // As of the last commit.

  // These belong to the attempt.
  Sources new_sources_;
  std::map<uint64_t, RowChanges> open_;
  const RowChanges* inserting_ = nullptr;
  std::vector<Tuple> inserts_;
  size_t insert_bytes_ = 0;
  int64_t missing_rows_ = 0;
};

}  // namespace sql::subscriptions

#endif  // SQL_SUBSCRIPTIONS_APPLY_TABLE_APPLIER_H_
