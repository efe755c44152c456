// Assigns ids to new tables. The id determines a table's initial shard (key_space.h).
#ifndef SQL_ENGINE_CATALOG_TABLE_IDS_H_
#define SQL_ENGINE_CATALOG_TABLE_IDS_H_

#include <cstdint>
#include <deque>
#include <map>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"

namespace txn {
class Gateway;
}  // namespace txn

namespace sql {

// Reserves ids in blocks, in transactions of its own. An id is never assigned twice.
//
// Concurrency: the loop of the gateway, which outlives this object.
class TableIds {
 public:
  // With `spread`, each new table goes to the shard with the fewest tables.
  TableIds(txn::Gateway* gateway, bool spread) : gateway_(*gateway), spread_(spread) {}

  // Returns an id for a table with dedicated shards. Any other table goes beside the tables of its
  // database, so that a transaction commits them with one log entry.
  runtime::Task<absl::StatusOr<TableId>> Take(const Catalog* catalog, ObjectId database,
                                              bool own_shards);
  // Takes back an id that was not used.
  void GiveBack(TableId id);
  // Returns a role's OID that is at least `least`, and above all that it has returned on any node.
  runtime::Task<absl::StatusOr<uint32_t>> TakeRoleOid(uint32_t least);

 private:
  txn::Gateway& gateway_;
  const bool spread_;
  std::map<uint32_t, std::deque<TableId>> reserved_;  // By part.
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_TABLE_IDS_H_
