// NodeViews: this node's rows in the per-node views of schema isochron, such as groups, truetime
// and locks. Their records are in cluster_views.cc.
//
// Place:       one per node, on its loop. The objects that it reads outlive it, except the host,
//              which SetHost(nullptr) detaches.
#ifndef SERVER_NODE_VIEWS_H_
#define SERVER_NODE_VIEWS_H_

#include <string>
#include <vector>

#include "paxos/host.h"
#include "runtime/world.h"
#include "server/slow_statements.h"
#include "sql/session/database.h"
#include "sql/types/datum.h"
#include "truetime/truetime.h"
#include "txn/kernel/lock_table.h"
#include "txn/leader/shard_server.h"

namespace server {

class NodeViews {
 public:
  NodeViews(runtime::World* world, truetime::TrueTime* truetime, txn::ShardServer* shards)
      : world_(*world), truetime_(*truetime), shards_(*shards), slow_statements_(world) {}

  void SetHost(paxos::Host* host) { host_ = host; }
  // Sets the database whose sessions are listed.
  void SetDatabase(const sql::Database* database) { database_ = database; }
  SlowStatements& slow_statements() { return slow_statements_; }

  using Rows = std::vector<sql::Row>;

  Rows Groups() const;
  Rows TrueTime() const;
  Rows TaintedCommits() const;
  Rows Locks() const;
  Rows LockWaits() const;
  Rows Transactions() const;
  Rows Slow() const { return slow_statements_.Rows(); }
  runtime::Task<Rows> Sessions() const;

 private:
  // Calls `take` with the lock table of each shard that this node leads.
  template <typename Take>
  void ForEachLockTable(Take take) const;

  sql::Datum node() const { return sql::Datum(int64_t{world_.node().value()}); }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::ShardServer& shards_;
  SlowStatements slow_statements_;
  paxos::Host* host_ = nullptr;
  const sql::Database* database_ = nullptr;
};

}  // namespace server

#endif  // SERVER_NODE_VIEWS_H_
