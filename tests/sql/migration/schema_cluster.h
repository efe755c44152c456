// SchemaCluster: runs statements on any node of a cluster, in new sessions, and returns text
// results.
//
//   sql.Run(1, "create table t (a int primary key)")    "CREATE TABLE"
//   sql.Run(2, "insert into t values (1), (2)")         "(2)", which is how many rows it changed
//   sql.Run(3, "select a from t")                       "1; 2"
//   ... with an error                                   "23505 duplicate key value violates ..."
#ifndef TESTS_SQL_MIGRATION_SCHEMA_CLUSTER_H_
#define TESTS_SQL_MIGRATION_SCHEMA_CLUSTER_H_

#include <array>
#include <memory>
#include <string>

#include "sql/engine/migration/table_shards.h"
#include "sql/engine/session/database.h"
#include "tests/sql/migration/catalog_cluster.h"

namespace sql {

class SchemaCluster {
 public:
  // `shards` may be null.
  explicit SchemaCluster(uint64_t seed, TableShards* shards = nullptr);
  ~SchemaCluster();

  std::string Run(int node, std::string statement);
  // Like Run(), but returns a task to run on that node.
  runtime::Task<std::string> Start(int node, std::string statement);

  // Crashes the node. It cannot run statements afterwards.
  void Crash(int node);

  CatalogCluster& nodes() { return nodes_; }
  txn::TransactionCluster& cluster() { return nodes_.cluster(); }
  // Counts the stored rows and index entries of all tables, including those that await removal.
  size_t StoredRows();

 private:
  CatalogCluster nodes_;
  // Each node owns its Database, so an entry expires with a crash.
  std::array<std::weak_ptr<Database>, CatalogCluster::kNodes + 1> databases_;
};

}  // namespace sql

#endif  // TESTS_SQL_MIGRATION_SCHEMA_CLUSTER_H_
