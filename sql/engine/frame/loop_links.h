// LoopLinks: serves the TransactionLinks and the TableLocator of a running plan.
//
// Owner:       the QueryRun.
// Concurrency: as in LoopRows, a call returns to the session loop before it uses the transaction.
#ifndef SQL_ENGINE_FRAME_LOOP_LINKS_H_
#define SQL_ENGINE_FRAME_LOOP_LINKS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/table_locator.h"
#include "sql/engine/exec/transaction_links.h"
#include "sql/engine/exec/usage_tally.h"
#include "txn/gateway/read_point.h"

namespace sql {

class Frame;
class SqlTransaction;

class LoopLinks final : public TableLocator, StatementReadPoint, RowMarks, WriteListener {
 public:
  // The arguments must outlive this object.
  LoopLinks(const Frame* frame, SqlTransaction* transaction, txn::ReadPoint* read_point);
  // Adds the tally to the usage counts of the loop.
  ~LoopLinks() override;
  LoopLinks(const LoopLinks&) = delete;
  LoopLinks& operator=(const LoopLinks&) = delete;

  TransactionLinks ForPlan();

 private:
  std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const override;
  absl::Status Reach(TableId table) const override;
  bool AsksAtOnce(const std::vector<const Table*>& partitions) const override;
  bool IsDistant(const Table& table) const override;
  std::optional<int64_t> NewRowIdNearWrites(const Table& table) const override;

  bool has_read_point() const override { return read_point_ != nullptr; }
  absl::StatusOr<bool> IsWrittenAfterReadPoint(const txn::Key& key) const override;
  void DropReadPoint() override;

  uint64_t NextMarkNumber() const override;
  absl::StatusOr<bool> HasDeleted(const txn::Key& key) const override;
  bool MayHaveDeleted(const txn::SortedRows& rows) const override;
  runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery query) const override;

  void Foresee(std::vector<txn::Lock>&& locks) const override;
  void NoteInsertion(TableId table) const override;
  bool RecordsPassingRows(const Table& table) const override;
  absl::Status RecordIfWritten(const Table& table, const txn::Key& key) const override;

  const Frame& frame_;
  SqlTransaction& transaction_;
  txn::ReadPoint& read_point_;
  UsageTally usage_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_LOOP_LINKS_H_
