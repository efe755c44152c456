// NodeViews: what a node shows of itself, as rows of the views of schema isochron: groups, truetime, locks,
// lock_waits, transactions, sessions. Their columns are declared in sql/catalog/system_view_columns.h.
//
// Place:       one per node, on its loop; what it looks at outlives it, the host but for SetHost(nullptr).
#ifndef SERVER_NODE_VIEWS_H_
#define SERVER_NODE_VIEWS_H_

#include <string>
#include <vector>

#include "paxos/host.h"
#include "runtime/world.h"
#include "sql/session/database.h"
#include "sql/types/datum.h"
#include "truetime/truetime.h"
#include "txn/leader/shard_server.h"

namespace txn {
class LockTable;
}

namespace server {

class NodeViews {
 public:
  NodeViews(runtime::World* world, truetime::TrueTime* truetime, txn::ShardServer* shards)
      : world_(*world), truetime_(*truetime), shards_(*shards) {}

  void SetHost(paxos::Host* host) { host_ = host; }
  // Whose sessions it shows.
  void SetDatabase(const sql::Database* database) { database_ = database; }
  // None: the node has no rows of this view.
  std::vector<sql::Row> Show(const std::string& view) const;

 private:
  using Rows = std::vector<sql::Row>;

  Rows Groups() const;
  Rows TrueTime() const;
  Rows Locks() const;
  Rows LockWaits() const;
  Rows Transactions() const;
  // Of the shards that are led here.
  template <typename Take>
  void ForEachLockTable(Take take) const;

  sql::Datum node() const { return sql::Datum(int64_t{world_.node().value()}); }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::ShardServer& shards_;
  paxos::Host* host_ = nullptr;
  const sql::Database* database_ = nullptr;
};

}  // namespace server

#endif  // SERVER_NODE_VIEWS_H_
