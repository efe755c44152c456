#include "tests/sql/migration/catalog_cluster.h"

namespace sql {

using runtime::Task;

namespace {

Task<bool> Open(runtime::World* world, txn::TransactionNode* node, VersionedCatalog** catalog) {
  auto made =
      std::make_unique<VersionedCatalog>(world, node->gateway(), &node->truetime(), nullptr);
  *catalog = made.get();
  node->scope().Spawn(txn::BeOwner(std::move(made)));
  co_return true;
}

Task<bool> Close(VersionedCatalog* catalog) {
  co_await catalog->Close();
  co_return true;
}

}  // namespace

CatalogCluster::CatalogCluster(uint64_t seed, txn::TransactionClusterOptions options)
    : cluster_(seed, std::move(options)) {
  for (int node = 1; node <= kNodes; ++node) {
    CHECK(cluster_.Await(node, Open(&cluster_.world(node), cluster_.program(node),
                                    &catalogs_[static_cast<size_t>(node)])));
  }
}

CatalogCluster::~CatalogCluster() {
  for (int node = 1; node <= kNodes; ++node) {
    if (catalog(node) != nullptr) CHECK(cluster_.Await(node, Close(catalog(node))));
  }
}

void CatalogCluster::Crash(int node) {
  cluster_.world(node).Crash();
  cluster_.RunFor(runtime::Duration(1));
  catalogs_[static_cast<size_t>(node)] = nullptr;
}

std::shared_ptr<const Table> SmallTable(TableId id, std::string name) {
  Index primary{.id = IndexId(1), .name = name + "_pkey", .unique = true, .columns = {{0}}};
  return std::make_shared<const Table>(
      Table{{.id = id, .name = std::move(name)},
            {.indexes = {std::move(primary)}, .next_index = IndexId(2)},
            {{.id = ColumnId(1), .name = "id", .type = kBigintType, .not_null = true}},
            ColumnId(2)});
}

}  // namespace sql
