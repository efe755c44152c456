#include "sql/catalog/table_ids.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/standby_errors.h"
#include "storage/coding.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

constexpr uint32_t kIdsPerBlock = 64;

uint32_t PartOf(TableId id) { return static_cast<uint32_t>(id.value() / kIdsPerPart); }

// The shard in which a part's next table would start.
storage::GroupId GroupOf(uint32_t part, const txn::ShardMap& map) {
  const TableId table(uint64_t{part} * kIdsPerPart + kTableIdsEnd);
  const std::optional<txn::ShardLocation> shard = map.Find(TableRange(table).start);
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

uint32_t PartWithFewestTables(const Catalog& catalog, const txn::ShardMap& map) {
  std::array<storage::GroupId, kOwnShardsPart> groups;
  std::map<storage::GroupId, size_t> tables;
  size_t counted = 0;
  for (uint32_t part = 0; part < kOwnShardsPart; ++part) {
    groups[part] = GroupOf(part, map);
    const size_t before_next = catalog.objects().CountBefore(
        ObjectSet::List::OfKind(Object::Kind::kStored), TableId(uint64_t{part + 1} * kIdsPerPart));
    tables[groups[part]] += before_next - std::exchange(counted, before_next);
  }
  const auto count = [&tables](storage::GroupId group) { return tables[group]; };
  return static_cast<uint32_t>(std::ranges::min_element(groups, {}, count) - groups.begin());
}

}  // namespace

Task<absl::StatusOr<TableId>> TableIds::Take(const Catalog* catalog, bool own_shards) {
  // The first cluster may assign any id that a standby would reserve.
  if (catalog->is_standby()) co_return RefusedOnStandby("CREATE");
  const uint32_t part =
      own_shards ? kOwnShardsPart : PartWithFewestTables(*catalog, gateway_.map());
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
