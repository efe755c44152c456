#include "sql/engine/migration/stored_keys.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/rows/row_codec.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

runtime::Task<absl::StatusOr<bool>> MakesSameKeys(txn::Gateway* gateway, const Catalog* catalog,
                                                  const Table* table, const Index* index,
                                                  size_t keys_max) {
  const IndexCodec codec(*catalog, *table, *index);
  std::vector<size_t> columns(table->columns.size());
  std::iota(columns.begin(), columns.end(), 0);
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly({});
  txn::RangeReader entries(snapshot.get(), {.range = codec.All()});
  entries.Limit(keys_max);
  while (!entries.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await entries.Next());
    for (const txn::ScannedRow& entry : page) {
      CO_ASSIGN_OR_RETURN(const std::optional<Row> row,
                          codec.Decode(entry.key, entry.value, columns));
      if (row && codec.KeyOf(*row) != entry.key) co_return false;
    }
  }
  co_return true;
}

}  // namespace sql
