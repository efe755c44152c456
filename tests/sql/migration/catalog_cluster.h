// CatalogCluster: a TransactionCluster (tests/txn/transaction_cluster.h) whose nodes share a
// catalog.
#ifndef TESTS_SQL_MIGRATION_CATALOG_CLUSTER_H_
#define TESTS_SQL_MIGRATION_CATALOG_CLUSTER_H_

#include <array>
#include <memory>
#include <string>
#include <utility>

#include "runtime/base/check.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "tests/txn/transaction_cluster.h"

namespace sql {

class CatalogCluster {
 public:
  static constexpr int kNodes = txn::TransactionCluster::kNodes;

  explicit CatalogCluster(uint64_t seed, txn::TransactionClusterOptions options = {});
  ~CatalogCluster();

  // Crashes the node. If its world is restarted, it comes back without a catalog.
  void Crash(int node);

  txn::TransactionCluster& cluster() { return cluster_; }
  txn::Gateway* gateway(int node) { return cluster_.gateway(node); }
  truetime::TrueTime* truetime(int node) { return &cluster_.program(node)->truetime(); }
  VersionedCatalog* catalog(int node) { return catalogs_[static_cast<size_t>(node)]; }

  // Runs a task on a node, CHECKs that it succeeds, and returns its result.
  template <typename T>
  T Must(int node, runtime::Task<absl::StatusOr<T>> task) {
    std::optional<absl::StatusOr<T>> result = cluster_.Await(node, std::move(task));
    CHECK(result && result->ok()) << result->status();
    return **std::move(result);
  }

 private:
  txn::TransactionCluster cluster_;
  // Each node owns its catalog. An entry is null after a crash.
  std::array<VersionedCatalog*, kNodes + 1> catalogs_ = {};
};

// A table of that name with one column, which is its primary key.
std::shared_ptr<const Table> SmallTable(TableId id, std::string name);

}  // namespace sql

#endif  // TESTS_SQL_MIGRATION_CATALOG_CLUSTER_H_
