#include "cluster/level_row.h"

#include <algorithm>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"

namespace cluster {
namespace {

txn::Key LevelKey() { return sql::SystemPrefix(sql::SystemRows::kShardWishes); }

}  // namespace

runtime::Task<absl::StatusOr<LevelRow>> LockLevelRow(txn::Transaction* transaction,
                                                     txn::LockMode mode, runtime::Level known) {
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await transaction->Get({LevelKey()}, mode));
  LevelRow row;
  if (!row.ParseFromString(values.at(0).value_or(""))) {
    co_return absl::DataLossError("the row with the cluster's level cannot be read");
  }
  row.set_level(std::max(row.level(), runtime::NumberOf(known)));
  co_return row;
}

absl::Status PutLevelRow(txn::Transaction* transaction, const LevelRow& row) {
  return transaction->Put(LevelKey(), row.SerializeAsString());
}

}  // namespace cluster
