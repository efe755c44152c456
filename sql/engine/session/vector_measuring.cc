#include "sql/engine/session/vector_measuring.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/admission/account.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/blocking.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "sql/engine/expression/vectors/recall.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// It gets the number of an entry, its leaf, and its value.
using EntryVisitor = std::function<absl::Status(uint64_t, size_t, VectorIndex::HomeEntry)>;

Task<absl::Status> VisitVectorEntries(LoopShared* loop, const VectorIndex* index,
                                      txn::ReadOnly* snapshot, EntryVisitor visit) {
  std::vector<txn::KeyRange> ranges = {
      {index->PrefixOf(GrownLeaves::kFirstNumber), index->CentroidKey(0)}};
  // Every search reads a lone home leaf, and its entries are about to move.
  if (index->tree() != nullptr)
    ranges.push_back({index->PrefixOf(0), index->PrefixOf(index->leaves())});
  uint64_t number = 0;
  for (txn::KeyRange& range : ranges) {
    txn::RangeReader reader(snapshot, {.range = std::move(range)});
    while (!reader.done()) {
      CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await reader.Next());
      const auto visit_page = [&]() -> absl::Status {
        for (const auto& [key, value] : page) {
          const size_t leaf = index->LeafOfKey(key);
          const VectorIndex::HomeEntry entry = VectorIndex::AtHome(leaf, value);
          if (!entry.value.empty()) RETURN_IF_ERROR(visit(number++, leaf, entry));
        }
        return absl::OkStatus();
      };
      CO_RETURN_IF_ERROR(co_await runtime::RunBlocking(&loop->world().blocking(), visit_page,
                                                       runtime::Blocks::kLong));
    }
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<RecallMeasure>> MeasureEntries(LoopShared* loop, const VectorIndex* index,
                                                   txn::ReadOnly* snapshot, GrownLeavesPtr grown) {
  RecallMeter meter(index->metric(), index->tree(), grown.get());
  const auto offer = [&](uint64_t number, size_t, VectorIndex::HomeEntry entry) -> absl::Status {
    if (std::vector<float>* const probe = meter.Offer(number)) {
      ASSIGN_OR_RETURN(*probe, index->RoundedPointOf(entry));
    }
    return absl::OkStatus();
  };
  const auto compare = [&](uint64_t number, size_t leaf,
                           VectorIndex::HomeEntry entry) -> absl::Status {
    ASSIGN_OR_RETURN(const std::vector<float> point, index->RoundedPointOf(entry));
    meter.Compare(number, leaf, point);
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await VisitVectorEntries(loop, index, snapshot, offer));
  CO_RETURN_IF_ERROR(co_await VisitVectorEntries(loop, index, snapshot, compare));
  co_return meter.Finish();
}

}  // namespace

Task<absl::StatusOr<bool>> MeasureRecallIfDue(LoopShared* loop, const VectorIndex* index,
                                              SqlTransaction* transaction,
                                              runtime::Duration lock_wait_max) {
  if (!loop->world().level().Allows(runtime::feature::kMeasuredRecall)) co_return false;
  const std::unique_ptr<txn::ReadOnly> snapshot = loop->gateway().BeginReadOnly({});
  SnapshotRows rows(snapshot.get());
  CO_ASSIGN_OR_RETURN(
      const GrownLeavesPtr grown,
      co_await ReadGrownLeaves(&rows, {.lock = RowLock::kPlain}, index, loop->vector_upkeep()));
  // A damaged measure is replaced like a missing one.
  const RecallMeasure old = RecallMeasure::Of(index->tree(), *grown).value_or(RecallMeasure());
  if (!old.IsOutdated(index->tree(), *grown)) co_return false;
  std::vector<txn::Key> keys = {index->MeasuringLockKey()};
  CO_ASSIGN_OR_RETURN(const std::vector<bool> granted,
                      co_await transaction->TryLock(std::move(keys), RowLock::kExclusive));
  if (!granted.front()) co_return false;
  CO_ASSIGN_OR_RETURN(
      const RecallMeasure measure,
      co_await runtime::WithPriority(runtime::Priority::kJob,
                                     MeasureEntries(loop, index, snapshot.get(), grown)));
  transaction->underlying().LimitLockWaits(lock_wait_max,
                                           absl::AbortedError("the index is in use"));
  CO_RETURN_IF_ERROR(transaction->Put(index->MeasureKey(), measure.Encode()));
  CO_RETURN_IF_ERROR((co_await transaction->Commit(/*format=*/nullptr)).status());
  co_return true;
}

}  // namespace sql
