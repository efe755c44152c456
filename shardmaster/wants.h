// What people want of the shards, as the shard master's picture has it: from the settings of tables, and from the wishes that
// stand in a row of their own (master_rows.h).
#ifndef SHARDMASTER_WANTS_H_
#define SHARDMASTER_WANTS_H_

#include "cluster/master.pb.h"
#include "shardmaster/kernel/picture.h"
#include "sql/catalog/catalog.h"
#include "sql/schema/table_shards.h"

namespace shardmaster {

// What is wanted of a table, where `all` is what is wanted of the others.
Rules RulesOf(const isochron::server::ShardWishes::Table& wish, Rules all);
// Puts what is given in place of what stood there; what the table has then.
isochron::server::ShardWishes::Table ChangeTable(sql::TableId table,
                                                 const sql::TablePlacement& placement,
                                                 isochron::server::ShardWishes* wishes);

void AddWants(const isochron::server::ShardWishes& wishes, const sql::Catalog& catalog,
              Picture* picture);

}  // namespace shardmaster

#endif  // SHARDMASTER_WANTS_H_
