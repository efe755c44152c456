// TransactionIds: the id that a transaction shows to SQL, and what it knows of the ids of others.
//
// Untracked:   an id comes from the node's clock, and costs nothing.
// Tracked:     it comes from the database's IdLedger. ALTER DATABASE or an application's first
//              snapshot turns tracking on. That aborts the transactions that have an untracked id
//              (TX-ID-LEDGER).
// Owner:       the SqlTransaction, from its first use of an id.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_IDS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_IDS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/levels/features.h"
#include "runtime/tasks/task.h"
#include "sql/engine/coordination/id_ledger.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/frame/transaction/readers/reader.h"
#include "sql/engine/frame/transaction/transaction_core.h"

namespace sql {

inline constexpr runtime::Feature kIdsAsValues{runtime::Level::k3,
                                               "xmin or a snapshot of transaction ids"};

class TransactionIds : public TransactionPart {
 public:
  // Both must outlive this object.
  TransactionIds(TransactionCore* core, Reader* reader) : core_(*core), reader_(*reader) {}

  // The transaction's id, or 0 before Assign().
  uint64_t own() const { return own_; }
  runtime::Task<absl::StatusOr<uint64_t>> Assign(const SessionFacts* session);
  // Makes the commit store the id in all rows that it writes to this table (writer_tag.h).
  void TagRowsOf(TableId table) { tagged_.insert(table); }

  // Returns the ids that have ended at `time`. Fails with ABORTED if it had to start the ledger.
  runtime::Task<absl::StatusOr<IdSnapshot>> SnapshotAt(const SessionFacts* session,
                                                       runtime::Timestamp time);
  // Returns the result of pg_xact_status().
  runtime::Task<absl::StatusOr<Datum>> StatusOf(const SessionFacts* session, uint64_t id);

  bool HasCommitWork(CommitStage stage) const override;
  runtime::Task<absl::Status> DoCommitWork(CommitStage stage, CommitContext* commit) override;

 private:
  // Returns nullopt unless the session's database tracks its ids.
  std::optional<IdLedger> LedgerOf(const SessionFacts& session) const;
  absl::StatusOr<uint64_t> AboveUntrackedIds() const;
  runtime::Task<absl::Status> StartLedger(ObjectId database);

  TransactionCore& core_;
  Reader& reader_;
  uint64_t own_ = 0;
  std::optional<IdLedger> open_in_;  // Set if the commit must close `own_`.
  std::set<TableId> tagged_;
  std::optional<std::pair<runtime::Timestamp, IdSnapshot>> last_snapshot_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_IDS_H_
