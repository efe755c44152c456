#include "sql/engine/exec/open_partitions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/optimize/partition_scan.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

bool HaveSameLayout(const Table& a, const Table& b) {
  const auto same_column = [](const Column& x, const Column& y) {
    return x.id == y.id && x.not_null == y.not_null && x.generated() == y.generated();
  };
  const auto same_key = [](const ForeignKey& x, const ForeignKey& y) {
    return x.referenced_table == y.referenced_table && x.columns == y.columns;
  };
  const auto same_check = [](const Check& x, const Check& y) {
    return x.condition.tree == y.condition.tree && x.condition.text == y.condition.text;
  };
  return std::ranges::equal(a.columns, b.columns, same_column) &&
         std::ranges::equal(a.indexes, b.indexes, {}, &Index::id, &Index::id) &&
         std::ranges::equal(a.foreign_keys, b.foreign_keys, same_key) &&
         std::ranges::equal(a.checks, b.checks, same_check);
}

absl::Status PartitionChanged(const Table& partition) {
  return SqlError(sqlstate::kObjectInUse,
                  absl::StrCat("partition \"", partition.name,
                               "\" was changed while an active query in this session needed it"));
}

absl::Status OpenPartitions::AddToRead(const Table& leaf) {
  Add(leaf.id);
  if (!has_schema_changed()) return absl::OkStatus();
  const std::shared_ptr<const Catalog> catalog = PresentCatalog();
  const Table* const present = catalog->FindTable(leaf.id);
  return present != nullptr && HaveSameLayout(leaf, *present) ? absl::OkStatus()
                                                              : PartitionChanged(leaf);
}

void OpenPartitions::RemovePending(const PartitionScan* scan) {
  const auto found = std::ranges::find(pending_, scan);
  if (found != pending_.end()) pending_.erase(found);
}

bool OpenPartitions::Has(TableId leaf, const SessionFacts& session) const {
  const Evaluation in{.parameters = &context_.parameters, .session = &session};
  const auto reads_it = [&](const PartitionScan* scan) {
    return std::ranges::any_of(scan->Leaves(in), [&](size_t number) {
      return scan->tree().leaves()[number].table->id == leaf;
    });
  };
  return leaves_.contains(leaf) || std::ranges::any_of(pending_, reads_it);
}

std::shared_ptr<const Catalog> OpenPartitions::PresentCatalog() const {
  const runtime::OnLoop on_loop;
  return present_()->WithScope(context_.catalog->scope());
}

const Catalog& OpenPartitions::KeepPresentCatalog() {
  std::shared_ptr<const Catalog> catalog = PresentCatalog();
  if (kept_.empty() || kept_.back() != catalog) kept_.push_back(std::move(catalog));
  return *kept_.back();
}

absl::StatusOr<bool> OpenPartitions::HasKeptLayout(const Table& leaf, TableId root) const {
  const std::shared_ptr<const Catalog> catalog = PresentCatalog();
  const Table* const present = catalog->FindTable(leaf.id);
  for (const Table* table = present; table != nullptr; table = catalog->ParentOf(*table)) {
    if (table->id == root || DescendsFrom(*catalog, *table, root))
      return HaveSameLayout(leaf, *present);
  }
  return PartitionChanged(leaf);
}

runtime::Task<absl::Status> OpenPartitions::CheckPresentBound(const Table* leaf,
                                                              const Row* row) const {
  std::shared_ptr<const Catalog> catalog;
  const TableRules* rules = nullptr;
  {
    const runtime::OnLoop on_loop;
    catalog = PresentCatalog();
    const Table* const present = catalog->FindTable(leaf->id);
    // An AFTER trigger may change an open leaf, and a referential action may write it afterwards.
    if (present == nullptr || !HaveSameLayout(*leaf, *present)) co_return PartitionChanged(*leaf);
    CO_ASSIGN_OR_RETURN(rules, RulesOf(*catalog, *present));
  }
  if (rules->bound == nullptr) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool holds, co_await rules->bound->AwaitHolds(row, context_.session));
  co_return holds ? absl::OkStatus() : PartitionChanged(*leaf);
}

}  // namespace sql
