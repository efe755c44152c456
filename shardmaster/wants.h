// Adds the operators' stored requests (master_rows.h) and the wishes of the floor above
// (range_wishes.h) to the shard master's picture.
#ifndef SHARDMASTER_WANTS_H_
#define SHARDMASTER_WANTS_H_

#include "cluster/master.pb.h"
#include "runtime/base/time.h"
#include "shardmaster/kernel/picture.h"
#include "shardmaster/range_wishes.h"

namespace shardmaster {

// Returns the node's configured `rules`, overridden by the operators' settings.
Rules DefaultRules(const isochron::server::ShardWishes& wishes, Rules rules);

// Records that an operator has moved the shard's leader or a replica. For the next minute, the
// shard's load does not undo that.
void AddHold(storage::GroupId group, runtime::Timestamp now, isochron::server::ShardWishes* wishes);

void AddWants(const isochron::server::ShardWishes& wishes, RangeWishes ranges,
              runtime::Timestamp now, Picture* picture);

}  // namespace shardmaster

#endif  // SHARDMASTER_WANTS_H_
