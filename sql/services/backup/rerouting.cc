#include "sql/services/backup/rerouting.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/partition_map.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/types/error.h"

namespace sql::backup {
namespace {

absl::Status CheckOrderOfRanges(const Catalog& catalog, const Table& parent) {
  if (parent.partitioning->strategy != Partitioning::Strategy::kRange) return absl::OkStatus();
  const PartitionMap map(parent, catalog.PartitionsOf(parent));
  const PartitionEnd* reached = nullptr;
  for (const Table* partition : map.partitions()) {
    const PartitionBound& bound = *partition->partition;
    if (bound.is_default) continue;
    if (CompareBounds(map.types(), bound.lower, bound.upper) >= 0 ||
        (reached != nullptr && CompareBounds(map.types(), *reached, bound.lower) > 0))
      return absl::FailedPreconditionError("the bounds of its partitions would be out of order");
    reached = &bound.upper;
  }
  return absl::OkStatus();
}

// `row` has the columns of the partitioned table.
StoredRow EncodeInLeaf(const RowJobContext& context, const PartitionTree::Leaf& leaf,
                       const Row& row) {
  const Table& table = *leaf.table;
  Row own(table.columns.size());
  for (size_t i = 0; i < row.size(); ++i) {
    if (leaf.columns[i] != PartitionTree::Leaf::kAbsent) own[leaf.columns[i]] = row[i];
  }
  const size_t key = table.primary().columns.back().column;
  if (table.columns[key].hidden) own[key] = Datum(context.session->NewRowId());
  return IndexCodec(*context.after, table, table.primary()).Encode(own);
}

}  // namespace

runtime::Task<absl::StatusOr<ReroutedRows>> RerouteRows(const RowJobContext* context,
                                                        const Table* leaf,
                                                        const std::vector<txn::ScannedRow>* rows) {
  const Catalog& catalog = *context->after;
  const Table* root = leaf;
  while (const Table* const parent = catalog.ParentOf(*root)) {
    CO_RETURN_IF_ERROR(CheckOrderOfRanges(catalog, *parent));
    root = parent;
  }
  CO_ASSIGN_OR_RETURN(const PartitionTree* const tree, PartitionTreeOf(catalog, *root));
  const PartitionTree::Leaf& source = *std::ranges::find(
      tree->leaves(), leaf->id, [](const PartitionTree::Leaf& each) { return each.table->id; });
  const TableRows decoder(catalog, *leaf);
  ReroutedRows rerouted;
  for (const txn::ScannedRow& stored : *rows) {
    CO_ASSIGN_OR_RETURN(const std::optional<Row> own, decoder.Decode(stored));
    if (!own) continue;
    Row row(root->columns.size());
    for (size_t i = 0; i < row.size(); ++i) {
      if (source.columns[i] != PartitionTree::Leaf::kAbsent) row[i] = (*own)[source.columns[i]];
    }
    const absl::StatusOr<size_t> target = co_await tree->AwaitRoute(&row, context->session.get());
    if (HasState(target.status(), sqlstate::kCheckViolation)) continue;
    CO_RETURN_IF_ERROR(target.status());
    if (&tree->leaves()[*target] == &source) continue;
    rerouted.old_keys.push_back(stored.key);
    rerouted.rows.push_back(EncodeInLeaf(*context, tree->leaves()[*target], row));
  }
  co_return rerouted;
}

}  // namespace sql::backup
