// Adds the tables' settings and the operators' stored requests (master_rows.h) to the shard
// master's picture.
#ifndef SHARDMASTER_WANTS_H_
#define SHARDMASTER_WANTS_H_

#include "cluster/master.pb.h"
#include "runtime/time.h"
#include "shardmaster/kernel/picture.h"
#include "sql/catalog/catalog.h"
#include "sql/migration/table_shards.h"

namespace shardmaster {

// Returns the default rules `all`, overridden by the table's settings.
Rules RulesOf(const isochron::server::ShardWishes::Table& wish, Rules all);
// Overwrites the settings given in `placement`, and returns the table's resulting settings.
isochron::server::ShardWishes::Table ChangeTable(sql::TableId table,
                                                 const sql::TablePlacement& placement,
                                                 isochron::server::ShardWishes* wishes);

// Records that an operator has moved the shard's leader or a replica. For the next minute, the
// shard's load does not undo that.
void AddHold(storage::GroupId group, runtime::Timestamp now, isochron::server::ShardWishes* wishes);

void AddWants(const isochron::server::ShardWishes& wishes, const sql::Catalog& catalog,
              runtime::Timestamp now, Picture* picture);

}  // namespace shardmaster

#endif  // SHARDMASTER_WANTS_H_
