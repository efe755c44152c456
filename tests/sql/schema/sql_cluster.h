// SqlCluster: runs statements on any node of a cluster, like a session, and returns text results.
//
//   sql.Run(1, "create table t (a int primary key)")    "CREATE TABLE"
//   sql.Run(2, "insert into t values (1), (2)")         "(2)", which is how many rows it changed
//   sql.Run(3, "select a from t")                       "1; 2"
//   ... with an error                                   "23505 duplicate key value violates ..."
#ifndef TESTS_SQL_SCHEMA_SQL_CLUSTER_H_
#define TESTS_SQL_SCHEMA_SQL_CLUSTER_H_

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/random.h"
#include "sql/expression/evaluate.h"
#include "sql/expression/row_ids.h"
#include "sql/schema/schema_changes.h"
#include "sql/schema/table_shards.h"
#include "tests/sql/catalog/catalog_cluster.h"

namespace sql {

// The minimal session state that functions need on a node.
class NodeSession final : public SessionFacts {
 public:
  NodeSession(int node, txn::TransactionNode* program)
      : program_(*program),
        random_(static_cast<uint64_t>(node)),
        row_ids_(runtime::NodeId(static_cast<uint32_t>(node))),
        catalog_(0, {}) {}

  const FormatOptions& format() const override { return format_; }
  int64_t transaction_start() const override { return clock(); }
  int64_t statement_start() const override { return clock(); }
  int64_t clock() const override;
  runtime::Random& random() const override { return random_; }
  const std::string& user() const override { return name_; }
  const std::string& database() const override { return name_; }
  int32_t process_id() const override { return 1; }
  std::optional<std::string> Setting(absl::string_view) const override { return std::nullopt; }
  const Catalog& catalog() const override { return catalog_; }
  int64_t NewRowId() const override { return row_ids_.Next(clock()); }

 private:
  txn::TransactionNode& program_;
  const FormatOptions format_;
  const std::string name_ = "ada";
  mutable runtime::Random random_;
  mutable RowIds row_ids_;
  const Catalog catalog_;
};

class SqlCluster {
 public:
  // `shards` may be null.
  explicit SqlCluster(uint64_t seed, TableShards* shards = nullptr);
  ~SqlCluster();

  std::string Run(int node, std::string statement);
  // Like Run(), but returns a task to run on that node.
  runtime::Task<std::string> Start(int node, std::string statement);

  // Crashes the node. It cannot run statements afterwards.
  void Crash(int node);

  CatalogCluster& nodes() { return nodes_; }
  txn::TransactionCluster& cluster() { return nodes_.cluster(); }
  SchemaChanges* schema(int node) { return schemas_[static_cast<size_t>(node)]; }
  const SessionFacts* session(int node) const { return sessions_[static_cast<size_t>(node)].get(); }
  // Counts the stored rows and index entries of all tables, including those that await removal.
  size_t StoredRows();

 private:
  CatalogCluster nodes_;
  std::array<std::unique_ptr<NodeSession>, CatalogCluster::kNodes + 1> sessions_;
  // Each node owns its SchemaChanges. An entry is null after a crash.
  std::array<SchemaChanges*, CatalogCluster::kNodes + 1> schemas_ = {};
};

}  // namespace sql

#endif  // TESTS_SQL_SCHEMA_SQL_CLUSTER_H_
