// AuditTrail: one node's part of the audit trail (docs/operate/audit.md).
//
// Changes:     it copies the node's new rows (audit_rows.h) to its files, and moves a row only when
//              its line is durable. So a crash can repeat a line, but loses none. It also takes
//              over the rows that another node has left for an hour.
// Notes:       the records of logins, refusals and calls wait in memory for a moment. So these need
//              neither the disk nor the store, and an operator can act on a broken cluster.
// Bounds:      it deletes what is older than the retention. What any client can cause has a limited
//              rate. Notes beyond it or beyond the queue's size are counted in a record.
// Owner:       the node. It outlives all sessions, which find it in their Services.
// Concurrency: the loop of its gateway, except where a method says otherwise.
#ifndef SQL_SERVICES_AUDIT_AUDIT_TRAIL_H_
#define SQL_SERVICES_AUDIT_AUDIT_TRAIL_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "sql/services/audit/audit_files.h"
#include "sql/services/audit/audit_record.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

struct AuditOptions {
  std::string folder = {};
  std::function<absl::Status(const std::string&)> make_folder = nullptr;  // See AuditFiles.
  runtime::Duration retention = std::chrono::days(90);
};

class AuditTrail {
 public:
  // A node records this many failed logins at once, and then one in each interval. Refusals,
  // changes of identity and signals each have the same allowance.
  static constexpr int64_t kFailedLoginsBurst = 1000;
  static constexpr runtime::Duration kFailedLoginInterval = std::chrono::seconds(10);
  // The most notes that wait for the file, and the most that wait for the store.
  static constexpr size_t kQueuedMax = 20'000;

  AuditTrail(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
             const AuditOptions& options);
  ~AuditTrail();

  void Start();
  // Writes the waiting notes to the file, and tries briefly to finish the rest.
  runtime::Task<void> Close();

  // --- These may be called on any loop. ---

  // Whether the cluster's level allows records.
  bool is_on() const;
  // Whether it allows spread records (audit_rows.h).
  bool spreads() const;
  // Records a login with its outcome. The record needs only the fields that describe the client.
  void NoteLogin(AuditRecord record, const absl::Status& outcome);
  // Records an event that belongs to no transaction, without waiting.
  void Note(AuditRecord record);
  // Call it after a commit that may have written new rows, with `spread` if some are in a stripe.
  void Wake(bool spread);
  // Records the end of a job in the transaction that completes it.
  absl::Status PutJobRecord(AuditRecord record, int64_t job, txn::Transaction* transaction);

 private:
  struct Inbox;
  struct QueuedNote {
    AuditRecord record;
    bool filed = false;
  };

  // The writes of one transaction. Repeating them does no harm.
  struct Batch {
    runtime::Task<absl::Status> Write(txn::Transaction* transaction) const;

    std::vector<txn::Key> deleted;
    std::vector<AuditRecord> filed;
    std::vector<AuditRecord> unfiled;
  };

  runtime::Task<void> Run();
  runtime::Task<void> FileNotes(bool closing);
  runtime::Task<absl::Status> StoreNotes();
  // Files the new rows of this node. With `sweep`, also those that other nodes have left.
  // It reads the stripes only with `spread`, and goes on past those that fail.
  runtime::Task<absl::Status> FileNewRows(bool sweep, bool spread);
  runtime::Task<absl::Status> FileRows(std::vector<txn::ScannedRow> rows);
  runtime::Task<absl::Status> RemoveExpired();
  runtime::Task<absl::Status> CatchUp();
  // Empties the batch if it succeeds.
  runtime::Task<absl::Status> Commit(Batch* batch);
  runtime::Task<absl::Status> AppendToFile(std::vector<AuditRecord> records);
  runtime::Timestamp Now() const;

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  const AuditFiles files_;
  const runtime::Duration retention_;
  runtime::Executor& home_ = runtime::Executor::Current();
  const std::shared_ptr<Inbox> inbox_;  // A message from another loop may outlive this object.
  const std::string source_;            // It tells this run of the node from all others.
  uint64_t last_number_ = 0;
  std::vector<QueuedNote> unstored_;
  Batch unmoved_;  // New rows that are in the file already, so that a retry repeats no line.
  runtime::MonotonicTime next_count_ = runtime::Now();  // When counts may be recorded again.
  bool file_fails_ = false;
  runtime::TaskScope scope_{home_};
};

}  // namespace sql

#endif  // SQL_SERVICES_AUDIT_AUDIT_TRAIL_H_
