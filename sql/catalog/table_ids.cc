#include "sql/catalog/table_ids.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "storage/coding.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

storage::GroupId GroupOf(TableId table, const txn::ShardMap& map) {
  const std::optional<txn::ShardLocation> shard = map.Find(TableRange(table).start);
  return shard ? shard->group : storage::GroupId();
}

Task<absl::Status> TakeNext(txn::Transaction* transaction, uint32_t part, uint64_t* taken) {
  const storage::Key key = SystemKey(SystemRows::kTableIds, part);
  CO_ASSIGN_OR_RETURN(const txn::Values last,
                      co_await transaction->Get({key}, txn::LockMode::kExclusive));
  *taken = uint64_t{part} * kIdsPerPart + kFirstTableId;
  if (last.front()) {
    storage::Decoder record(*last.front());
    *taken = record.TakeVarint() + 1;
    CO_RETURN_IF_ERROR(record.Finish("the last id of a table"));
  }
  if (*taken % kIdsPerPart >= kTableIdsEnd) {
    co_return absl::ResourceExhaustedError("there are no ids left for new tables in this shard");
  }
  std::string record;
  storage::AppendVarint(*taken, &record);
  co_return transaction->Put(key, std::move(record));
}

}  // namespace

uint32_t PartWithFewestTables(const Catalog& catalog, const txn::ShardMap& map) {
  std::map<storage::GroupId, size_t> tables;
  for (const auto& table : catalog.tables()) ++tables[GroupOf(table->id, map)];
  uint32_t best = 0;
  size_t fewest = catalog.tables().size() + 1;
  for (uint32_t part = 0; part < kOwnShardsPart; ++part) {
    const size_t here = tables[GroupOf(TableId(uint64_t{part} * kIdsPerPart + kFirstTableId), map)];
    if (here < fewest) {
      best = part;
      fewest = here;
    }
  }
  return best;
}

Task<absl::StatusOr<TableId>> TakeTableId(txn::Gateway* gateway, uint32_t part) {
  uint64_t taken = 0;
  CO_RETURN_IF_ERROR((co_await gateway->Run([part, &taken](txn::Transaction* transaction) {
                       return TakeNext(transaction, part, &taken);
                     })).status());
  co_return TableId(taken);
}

}  // namespace sql
