#include "cluster/levels/level_row.h"

#include <algorithm>
#include <memory>

#include "runtime/base/status_macros.h"
#include "storage/key_space.h"
#include "txn/gateway/read_only.h"

namespace cluster {
namespace {

txn::Key LevelKey() { return storage::SystemPrefix(storage::SystemRows::kShardWishes); }

absl::StatusOr<LevelRow> LevelRowIn(const txn::Values& values) {
  LevelRow row;
  if (row.ParseFromString(values.at(0).value_or(""))) return row;
  return absl::DataLossError("the row with the cluster's level cannot be read");
}

}  // namespace

runtime::Task<absl::StatusOr<LevelRow>> LockLevelRow(txn::Transaction* transaction,
                                                     txn::LockMode mode, runtime::Level known) {
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await transaction->Get({LevelKey()}, mode));
  CO_ASSIGN_OR_RETURN(LevelRow row, LevelRowIn(values));
  row.set_level(std::max(row.level(), runtime::NumberOf(known)));
  co_return row;
}

runtime::Task<absl::StatusOr<runtime::Level>> ReadLevelRow(txn::Gateway* gateway) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await reads->Get({LevelKey()}));
  CO_ASSIGN_OR_RETURN(const LevelRow row, LevelRowIn(values));
  co_return runtime::LevelOf(row.level());
}

absl::Status PutLevelRow(txn::Transaction* transaction, const LevelRow& row) {
  return transaction->Put(LevelKey(), row.SerializeAsString());
}

}  // namespace cluster
