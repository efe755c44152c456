#include "sql/frame/transaction/lock_marks.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "runtime/cluster_level.h"
#include "runtime/features.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/local_reads.h"
#include "sql/exec/moved_rows.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/frame/transaction/step_inputs.h"
#include "storage/key_encoding.h"
#include "txn/gateway/write_reader.h"
#include "txn/kernel/range_set.h"

namespace sql {

using runtime::Timestamp;

namespace {

// With more locked rows, a table gets its mark even if all of them are written.
constexpr size_t kLockedRowsMax = 1000;

txn::Key LockMarksOf(TableId table) { return IndexPrefix(table, IndexId(0)) + "l"; }

// The marks are sorted by time, so a replay passes none of the old ones.
txn::Key LockMarksAt(TableId table, Timestamp time) {
  return storage::KeyBuilder(LockMarksOf(table)).AppendInt64(time.nanoseconds(), {}).Take();
}

}  // namespace

void LockMarks::NoteRow(const txn::Key& key, txn::LockMode mode, uint64_t draws) {
  if (rows_.size() == kLockedRowsMax) return NoteTable(TableOfKey(key), draws);
  draws_before_ = draws_before_.value_or(draws);
  ++notes_;
  rows_[key] |= mode >= txn::LockMode::kExclusive;
}

void LockMarks::NoteTable(TableId table, uint64_t draws) {
  draws_before_ = draws_before_.value_or(draws);
  ++notes_;
  tables_.insert(table);
}

bool LockMarks::HasCommitWork(CommitStage stage) const {
  const StepInputs* const inputs = core_.options.inputs;
  return stage == CommitStage::kRows && inputs != nullptr && draws_before_.has_value() &&
         *draws_before_ != inputs->draws() && !core_.transaction.get()->writes().empty() &&
         core_.schema.catalogs().world().level().Allows(runtime::feature::kRowMarks);
}

runtime::Task<absl::Status> LockMarks::DoCommitWork(CommitStage, CommitContext* commit) {
  txn::Transaction& transaction = *commit->transaction;
  // A write there would wait for the promise to pass (TX-LOCAL-READS). A replay assumes a mark.
  const auto gets_marks = [this](TableId table) {
    return !HasLocalReads(*core_.catalog.committed(), table);
  };
  for (const auto& [key, exclusive] : std::exchange(rows_, {})) {
    CO_ASSIGN_OR_RETURN(const auto written, txn::FindWrite(transaction.writes(), key));
    const TableId table = TableOfKey(key);
    if (written.has_value() || tables_.contains(table) || !gets_marks(table)) continue;
    if (exclusive) {
      CO_RETURN_IF_ERROR(transaction.Delete(LockMarkOfRow(key)));
    } else {
      tables_.insert(table);
    }
  }
  const Timestamp now = core_.schema.catalogs().truetime().Now().latest;
  for (const TableId table : std::exchange(tables_, {})) {
    if (!gets_marks(table)) continue;
    txn::Key mark = LockMarksAt(table, now);
    txn::AppendTransactionId(transaction.id(), &mark);
    CO_RETURN_IF_ERROR(transaction.Delete(std::move(mark)));
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::StatusOr<bool>> HasLockMarks(LoopShared* database, std::vector<txn::Key> rows,
                                                 Timestamp since) {
  txn::RangeSet marks;
  for (const txn::Key& row : rows) {
    const TableId table = TableOfKey(row);
    marks.Add({LockMarksAt(table, since), storage::PrefixRange(LockMarksOf(table)).end});
    marks.Add(txn::PointRange(LockMarkOfRow(row)));
  }
  std::optional<storage::VersionQuery> rest =
      storage::VersionQuery{.ranges = {}, .after = since, .rows_max = 1};
  for (const auto& [start, end] : marks.ends()) rest->ranges.push_back({start, end});
  const std::unique_ptr<txn::ReadOnly> newest = database->gateway().BeginReadOnly(
      txn::ReadBound::At(database->catalogs().truetime().Now().latest));
  while (rest.has_value()) {
    CO_ASSIGN_OR_RETURN(storage::VersionPage page, co_await newest->ScanVersions(*rest));
    if (!page.versions.empty()) co_return true;
    rest = std::move(page.rest);
  }
  co_return false;
}

}  // namespace sql
