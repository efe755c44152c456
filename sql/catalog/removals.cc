#include "sql/catalog/removals.h"

#include <memory>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "storage/key_encoding.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

storage::Key RemovalKey(const RemovedIndex& removed) {
  return SystemKey(SystemRows::kRemovals, removed.table.value() << 32 | removed.index.value());
}

Task<absl::StatusOr<std::vector<RemovedIndex>>> ReadRemovals(txn::Gateway* gateway) {
  std::vector<RemovedIndex> removals;
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
  txn::ScanQuery query{.range = storage::PrefixRange(SystemPrefix(SystemRows::kRemovals))};
  for (;;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan(query));
    for (const txn::ScannedRow& row : page.rows) {
      CO_ASSIGN_OR_RETURN(RemovedIndex removed, DecodeRemoved(row.value));
      removals.push_back(std::move(removed));
    }
    if (!page.rest) co_return removals;
    query.range = *page.rest;
  }
}

Task<absl::Status> FinishRemoval(txn::Gateway* gateway, RemovedIndex removed) {
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Delete(RemovalKey(removed)));
  co_return (co_await transaction->Commit()).status();
}

}  // namespace sql
