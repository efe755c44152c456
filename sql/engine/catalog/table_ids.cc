#include "sql/engine/catalog/table_ids.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "storage/coding.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

constexpr uint32_t kIdsPerBlock = 64;

uint32_t PartOf(TableId id) { return static_cast<uint32_t>(id.value() / kIdsPerPart); }

storage::GroupId GroupAt(const storage::Key& key, const txn::ShardMap& map) {
  const std::optional<txn::ShardLocation> shard = map.Find(key);
  return shard ? shard->group : storage::GroupId();
}

Task<absl::Status> ReserveBlock(txn::Transaction* transaction, uint32_t part, uint64_t* taken) {
  const storage::Key key = SystemKey(SystemRows::kTableIds, part);
  CO_ASSIGN_OR_RETURN(const txn::Values last,
                      co_await transaction->Get({key}, txn::LockMode::kExclusive));
  *taken = uint64_t{part} * kIdsPerPart + kFirstTableId;
  if (last.front()) {
    storage::Decoder record(*last.front());
    *taken = record.TakeVarint() + 1;
    CO_RETURN_IF_ERROR(record.Finish("the last id of a table"));
  }
  if (*taken % kIdsPerPart + kIdsPerBlock > kTableIdsEnd) {
    co_return absl::ResourceExhaustedError("there are no ids left for new tables in this shard");
  }
  std::string record;
  storage::AppendVarint(*taken + kIdsPerBlock - 1, &record);
  co_return transaction->Put(key, std::move(record));
}

// Roles are counted as if they were one more part.
Task<absl::Status> ReserveRoleOid(txn::Transaction* transaction, uint32_t least, uint32_t* taken) {
  const storage::Key key = SystemKey(SystemRows::kTableIds, kParts);
  CO_ASSIGN_OR_RETURN(const txn::Values last,
                      co_await transaction->Get({key}, txn::LockMode::kExclusive));
  *taken = least;
  if (const std::optional<std::string>& row = last.front()) {
    storage::Decoder record(*row);
    *taken = std::max(least, static_cast<uint32_t>(record.TakeVarint()) + 1);
    CO_RETURN_IF_ERROR(record.Finish("the last OID of a role"));
  }
  std::string record;
  storage::AppendVarint(*taken, &record);
  co_return transaction->Put(key, std::move(record));
}

// Has an element for each part that tables share.
template <typename T>
using ByPart = std::array<T, kOwnShardsPart>;

ByPart<size_t> CountByPart(const Catalog& catalog, ObjectSet::List list) {
  ByPart<size_t> counts = {};
  size_t counted = 0;
  for (uint32_t part = 0; part < kOwnShardsPart; ++part) {
    const size_t before_next =
        catalog.objects().CountBefore(list, TableId(uint64_t{part + 1} * kIdsPerPart));
    counts[part] = before_next - std::exchange(counted, before_next);
  }
  return counts;
}

// Chooses the part that has most tables of the database, and else the shard with the fewest tables.
// The catalog's shard comes last, so that a database's load does not delay the cluster's own rows.
// Without a database, only the number of tables counts.
uint32_t ChoosePart(const Catalog& catalog, const txn::ShardMap& map,
                    std::optional<ObjectId> database) {
  const ByPart<size_t> stored =
      CountByPart(catalog, ObjectSet::List::OfKind(Object::Kind::kStored));
  ByPart<storage::GroupId> groups;
  std::map<storage::GroupId, size_t> tables;
  for (uint32_t part = 0; part < kOwnShardsPart; ++part) {
    groups[part] =
        GroupAt(TableRange(TableId(uint64_t{part} * kIdsPerPart + kTableIdsEnd)).start, map);
    tables[groups[part]] += stored[part];
  }
  const ByPart<size_t> own =
      database ? CountByPart(catalog, ObjectSet::List::TablesOf(*database)) : ByPart<size_t>();
  const storage::GroupId of_catalog = GroupAt(SystemPrefix(SystemRows::kCatalogVersion), map);
  const auto rank = [&](uint32_t part) {
    return std::tuple(database && groups[part] == of_catalog, -static_cast<int64_t>(own[part]),
                      tables[groups[part]]);
  };
  uint32_t best = 0;
  for (uint32_t part = 1; part < kOwnShardsPart; ++part) {
    if (rank(part) < rank(best)) best = part;
  }
  return best;
}

}  // namespace

Task<absl::StatusOr<TableId>> TableIds::Take(const Catalog* catalog, ObjectId database,
                                             bool own_shards) {
  // The first cluster may assign any id that a standby would reserve.
  if (catalog->is_standby()) co_return RefusedOnStandby("CREATE");
  const std::optional<ObjectId> beside = spread_ ? std::nullopt : std::optional(database);
  const uint32_t part = own_shards ? kOwnShardsPart : ChoosePart(*catalog, gateway_.map(), beside);
  std::deque<TableId>& reserved = reserved_[part];
  if (reserved.empty()) {
    uint64_t first = 0;
    const txn::Gateway::Body reserve = [part, &first](txn::Transaction* transaction) {
      return ReserveBlock(transaction, part, &first);
    };
    const absl::Status status = (co_await gateway_.Run(reserve)).status();
    // A lost block is harmless, so the client's transaction can be retried.
    if (absl::IsUnknown(status)) co_return absl::AbortedError("no table ids could be reserved");
    CO_RETURN_IF_ERROR(status);
    for (uint32_t i = 0; i < kIdsPerBlock; ++i) reserved.emplace_back(first + i);
  }
  const TableId id = reserved.front();
  reserved.pop_front();
  co_return id;
}

Task<absl::StatusOr<uint32_t>> TableIds::TakeRoleOid(uint32_t least) {
  uint32_t taken = 0;
  const txn::Gateway::Body reserve = [least, &taken](txn::Transaction* transaction) {
    return ReserveRoleOid(transaction, least, &taken);
  };
  const absl::Status status = (co_await gateway_.Run(reserve)).status();
  if (absl::IsUnknown(status))
    co_return absl::AbortedError("no OID could be reserved for the role");
  CO_RETURN_IF_ERROR(status);
  co_return taken;
}

void TableIds::GiveBack(TableId id) { reserved_[PartOf(id)].push_front(id); }

}  // namespace sql
