#include "sql/engine/catalog/records/removals.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// A build's commit clears its claim and deletes its records, so both must come from one snapshot.
Task<absl::StatusOr<bool>> IsBeingBuilt(txn::ReadOnly* reads, const RemovedIndex* removed) {
  if (removed->claim == 0) co_return false;
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await reads->Get({DefinitionKey(removed->table)}));
  if (!found.front()) co_return false;
  CO_ASSIGN_OR_RETURN(const Table table, DecodeTable(*found.front()));
  co_return table.build_claim == removed->claim;
}

}  // namespace

RemovedIndex RemovalOf(const Catalog& catalog, const Object& object, IndexId index,
                       uint64_t claim) {
  RemovedIndex removed{.tables = {},
                       .table = object.id,
                       .index = index,
                       .from = runtime::Timestamp::Min(),
                       .claim = claim};
  const Table* const table = object.As<Table>();
  if (table == nullptr) return removed;
  if (table->sequence) removed.home = table->sequence->home;
  if (index == kNoIndex) return removed;
  removed.tables.push_back(std::make_shared<const Table>(*table));
  while (const std::optional<TableId> parent = removed.tables.back()->interleave_in) {
    removed.tables.push_back(std::make_shared<const Table>(*catalog.FindTable(*parent)));
  }
  std::ranges::sort(removed.tables, {}, &Table::id);
  return removed;
}

RemovedIndex RemovalOfKeys(storage::KeyRange keys) {
  const TableId table = TableOfKey(keys.start);
  return {.tables = {},
          .table = table,
          .index = kNoIndex,
          .from = runtime::Timestamp::Min(),
          .keys = std::move(keys)};
}

storage::Key RemovalKey(const RemovedIndex& removed) {
  storage::Key key =
      SystemKey(SystemRows::kRemovals, removed.table.value() << 32 | removed.index.value());
  if (removed.claim != 0 || removed.keys) storage::AppendFixed64(removed.claim, &key);
  if (removed.keys) {
    storage::AppendBytes(removed.keys->start, &key);
    storage::AppendBytes(removed.keys->end, &key);
  }
  return key;
}

Task<absl::StatusOr<std::vector<RemovedIndex>>> ReadRemovals(txn::Gateway* gateway) {
  std::vector<RemovedIndex> removals;
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({.single = true});
  txn::RangeReader rows(reads.get(),
                        {.range = storage::PrefixRange(SystemPrefix(SystemRows::kRemovals))});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(RemovedIndex removed, DecodeRemoved(row.value));
      CO_ASSIGN_OR_RETURN(const bool building, co_await IsBeingBuilt(reads.get(), &removed));
      if (!building) removals.push_back(std::move(removed));
    }
  }
  co_return removals;
}

Task<absl::Status> FinishRemoval(txn::Gateway* gateway, RemovedIndex removed) {
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Delete(RemovalKey(removed)));
  co_return (co_await transaction->Commit()).status();
}

}  // namespace sql
