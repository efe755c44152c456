#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/status_macros.h"
#include "sql/catalog/catalog.h"
#include "sql/rows/row_codec.h"
#include "sql/schema/row_work.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> DeleteAll(txn::Transaction* transaction, const std::vector<txn::Key>* keys) {
  for (const txn::Key& key : *keys) CO_RETURN_IF_ERROR(transaction->Delete(key));
  co_return absl::OkStatus();
}

// An undecodable row counts as an entry only if no other table can share the range (`alone`).
bool IsEntry(const IndexCodec& codec, const txn::ScannedRow& stored, bool alone) {
  const absl::StatusOr<std::optional<Row>> row = codec.Decode(stored.key, stored.value, {});
  return row.ok() ? row->has_value() : alone;
}

}  // namespace

Task<absl::Status> RemoveEntries(txn::Gateway* gateway, RemovedIndex removed) {
  const Catalog catalog(0, removed.tables);
  const Table& table = *catalog.FindTable(removed.table);
  const IndexCodec codec(catalog, table, *table.FindIndex(removed.index));
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  txn::ScanQuery query{.range = codec.All()};
  for (;;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan(query));
    std::vector<txn::Key> keys;
    for (const txn::ScannedRow& stored : page.rows) {
      if (IsEntry(codec, stored, !table.interleave_in)) keys.push_back(stored.key);
    }
    if (!keys.empty()) {
      const absl::Status deleted = (co_await gateway->Run([&keys](txn::Transaction* transaction) {
                                     return DeleteAll(transaction, &keys);
                                   })).status();
      // An unknown commit outcome is an error too. The next attempt at the removal covers this
      // page.
      CO_RETURN_IF_ERROR(deleted);
    }
    if (!page.rest) co_return absl::OkStatus();
    query.range = *page.rest;
  }
}

}  // namespace sql
