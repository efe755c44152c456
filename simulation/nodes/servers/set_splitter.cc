#include "simulation/nodes/servers/set_splitter.h"

#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/rows/row_family.h"
#include "storage/key_set.h"
#include "txn/gateway/gateway.h"

namespace simulation {
namespace {

// Boundaries are drawn from the first rows of a range.
constexpr size_t kBoundaryRowsMax = 5000;

std::vector<storage::KeyRange> RangesOfAllIndexes(const sql::Catalog& catalog) {
  std::vector<storage::KeyRange> ranges;
  for (const sql::Table* const table : catalog.tables()) {
    for (const sql::Index& index : table->indexes)
      ranges.push_back(storage::PrefixRange(sql::IndexPrefix(table->id, index.id)));
  }
  return ranges;
}

// Returns every second stretch between up to three drawn boundaries.
runtime::Task<absl::StatusOr<storage::KeySet>> DrawStretches(server::Node* node,
                                                             const sql::Catalog* catalog,
                                                             storage::KeyRange range) {
  const std::unique_ptr<txn::ReadOnly> reads =
      node->gateway().BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const txn::ScanPage page,
                      co_await reads->Scan({.range = range, .rows_max = kBoundaryRowsMax}));
  runtime::Random& random = node->world().random();
  std::set<storage::Key> boundaries;
  for (int64_t left = random.Uniform(1, 3); left > 0 && !page.rows.empty(); --left) {
    const auto row = static_cast<size_t>(random.Uniform(0, std::ssize(page.rows) - 1));
    storage::Key key = sql::FamilyStart(*catalog, page.rows[row].key);
    if (key > range.start) boundaries.insert(std::move(key));
  }
  std::vector<storage::Key> edges(boundaries.begin(), boundaries.end());
  edges.push_back(range.end);
  storage::KeySet stretches = storage::KeySet::None();
  for (size_t i = 0; i + 1 < edges.size(); i += 2)
    stretches = stretches.With(storage::KeySet(edges[i], edges[i + 1]));
  co_return stretches;
}

runtime::Task<absl::StatusOr<storage::KeySet>> DrawGivenKeys(server::Node* node,
                                                             const sql::Catalog* catalog,
                                                             storage::KeySet shard) {
  storage::KeySet given = storage::KeySet::None();
  for (const storage::KeyRange& index : RangesOfAllIndexes(*catalog)) {
    const storage::KeySet ranges = shard.Within(index);
    for (const storage::KeyRange& range : ranges) {
      CO_ASSIGN_OR_RETURN(const storage::KeySet some, co_await DrawStretches(node, catalog, range));
      given = given.With(some);
    }
  }
  co_return given;
}

}  // namespace

runtime::Task<absl::Status> SplitIntoSets(server::Node* node) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const sql::Catalog> catalog,
                      co_await node->front().database().NewestCatalog());
  const shardmaster::Picture picture = co_await node->master().TakePicture();
  const auto first =
      static_cast<size_t>(node->world().random().Uniform(0, std::ssize(picture.shards)));
  for (size_t i = 0; i < picture.shards.size(); ++i) {
    const shardmaster::Picture::Shard& shard = picture.shards[(first + i) % picture.shards.size()];
    CO_ASSIGN_OR_RETURN(const storage::KeySet given,
                        co_await DrawGivenKeys(node, catalog.get(), shard.keys));
    if (given.size() < 2) continue;
    co_return co_await node->master().Give({.kind = shardmaster::Order::Kind::kSplit,
                                            .group = shard.group,
                                            .at = given.span().start,
                                            .within = given,
                                            .generation = shard.generation},
                                           shard.leader);
  }
  co_return absl::NotFoundError("no shard has rows for two ranges");
}

}  // namespace simulation
