#include "cluster/founding/shard_numbers.h"

#include "cluster/directory/records.h"
#include "cluster/founding/row_numbers.h"
#include "runtime/base/status_macros.h"

namespace cluster {

using runtime::Task;
using storage::GroupId;

Task<absl::Status> TakeShardNumbers(txn::Transaction* transaction, GroupId used,
                                    std::vector<ShardRecord>* shards,
                                    std::optional<wire::ShardOrigin> origin) {
  CO_ASSIGN_OR_RETURN(uint64_t number,
                      co_await LastNumber(transaction, storage::SystemRows::kShards, used.value()));
  for (ShardRecord& shard : *shards) {
    shard.group = GroupId(++number);
    wire::Shard row;
    Encode(shard, &row);
    if (origin) *row.mutable_origin() = *origin;
    CO_RETURN_IF_ERROR(transaction->Put(storage::SystemKey(storage::SystemRows::kShards, number),
                                        row.SerializeAsString()));
  }
  co_return absl::OkStatus();
}

}  // namespace cluster
