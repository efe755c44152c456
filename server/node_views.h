// NodeViews: this node's rows in the per-node views of schema isochron, such as groups, truetime
// and locks. Their records are in cluster_views.cc.
//
// Place:       one per node, on its loop. The objects that it reads outlive it, except the host,
//              which SetHost(nullptr) detaches.
#ifndef SERVER_NODE_VIEWS_H_
#define SERVER_NODE_VIEWS_H_

#include <string>
#include <vector>

#include "cluster/shard_loops.h"
#include "runtime/world.h"
#include "server/regions.h"
#include "server/slow_statements.h"
#include "sql/session/database.h"
#include "sql/types/datum.h"
#include "truetime/truetime.h"
#include "txn/kernel/lock_table.h"
#include "txn/leader/shard_server.h"

namespace server {

class NodeViews {
 public:
  NodeViews(runtime::World* world, truetime::TrueTime* truetime, cluster::ShardLoops* loops)
      : world_(*world), truetime_(*truetime), loops_(*loops), slow_statements_(world) {}

  // Sets the database whose sessions are listed.
  void SetDatabase(const sql::Database* database) { database_ = database; }
  void SetRegions(const Regions* regions) { regions_ = regions; }
  SlowStatements& slow_statements() { return slow_statements_; }

  using Rows = std::vector<sql::Row>;

  runtime::Task<Rows> Groups() const { return OfAllLoops(&NodeViews::GroupsOf); }
  Rows TrueTime() const;
  Rows TaintedCommits() const;
  runtime::Task<Rows> Locks() const { return OfAllLoops(&NodeViews::LocksOf); }
  runtime::Task<Rows> LockWaits() const { return OfAllLoops(&NodeViews::LockWaitsOf); }
  runtime::Task<Rows> Transactions() const { return OfAllLoops(&NodeViews::TransactionsOf); }
  runtime::Task<Rows> Loops() const { return OfAllLoops(&NodeViews::LoopRow); }
  Rows RoundTrips() const { return regions_->Rows(); }
  Rows Slow() const { return slow_statements_.Rows(); }
  runtime::Task<Rows> Sessions() const;

 private:
  runtime::Task<Rows> OfAllLoops(Rows (NodeViews::*rows_of)(cluster::ShardLoop*) const) const;
  // These run on `loop`, which is open.
  Rows GroupsOf(cluster::ShardLoop* loop) const;
  Rows LocksOf(cluster::ShardLoop* loop) const;
  Rows LockWaitsOf(cluster::ShardLoop* loop) const;
  Rows TransactionsOf(cluster::ShardLoop* loop) const;
  Rows LoopRow(cluster::ShardLoop* loop) const;

  sql::Datum node() const { return sql::Datum(int64_t{world_.node().value()}); }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  cluster::ShardLoops& loops_;
  SlowStatements slow_statements_;
  const sql::Database* database_ = nullptr;
  const Regions* regions_ = nullptr;
};

}  // namespace server

#endif  // SERVER_NODE_VIEWS_H_
