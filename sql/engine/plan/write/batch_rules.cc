#include "sql/engine/plan/write/batch_rules.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::Status NotInBulk(absl::string_view what) {
  return NotSupported(absl::StrCat(what, " in bulk DML"));
}

template <typename Change>
absl::Status CheckClausesOfBatch(const Change& change) {
  if (!change.with.empty()) return NotInBulk("WITH");
  if (!change.returning.empty()) return NotInBulk("RETURNING");
  return change.current_of ? NotInBulk("WHERE CURRENT OF") : absl::OkStatus();
}

// Whether the tables share rows: they are the same, or are related by partitions or inheritance.
bool ShareRows(const Catalog& catalog, const Table& a, const Table& b) {
  const auto is_within = [&catalog](const Table* inner, const Table& outer) {
    while (inner->id != outer.id && inner->partition)
      inner = catalog.FindTable(inner->partition->parent);
    return inner->id == outer.id;
  };
  return is_within(&a, b) || is_within(&b, a) || ShareDescendant(catalog, a, b);
}

bool AssignsKey(const UpdatePlan& update) {
  const Table& table = *update.table;
  return std::ranges::any_of(update.columns, [&table](size_t column) {
    return std::ranges::count(table.primary().columns, column, &IndexColumn::column) > 0 ||
           (table.partitioning &&
            std::ranges::count(table.partitioning->keys, table.columns[column].id,
                               &Partitioning::Key::column) > 0);
  });
}

}  // namespace

absl::Status BatchMovesRow() { return NotInBulk("changing a primary key or a partition key"); }

absl::Status CheckFormOfBatch(const syntax::Statement& statement) {
  if (statement.parameters > 0) return NotInBulk("a parameter");
  if (const auto* const update = std::get_if<syntax::Update>(&statement.node))
    return update->from.empty() ? CheckClausesOfBatch(*update) : NotInBulk("FROM");
  if (const auto* const deletion = std::get_if<syntax::Delete>(&statement.node))
    return deletion->using_tables.empty() ? CheckClausesOfBatch(*deletion) : NotInBulk("USING");
  return NotInBulk("a statement other than UPDATE or DELETE");
}

absl::Status CheckPlanOfBatch(const Plan& plan, const Binding& binding, Attribute target) {
  const Table& table = *binding.catalog().FindTable(binding.targets().front());
  const auto* const update = std::get_if<UpdatePlan>(&plan.node);
  // A check option puts further steps above the write.
  if (table.kind != Table::Kind::kStored ||
      (update == nullptr && !std::holds_alternative<DeletePlan>(plan.node))) {
    return NotInBulk("a view with a check option or an INSTEAD OF trigger");
  }
  if (update != nullptr && AssignsKey(*update)) return BatchMovesRow();
  // Earlier attributes only served to find the table beneath a view.
  for (Attribute attribute = target; attribute < binding.attributes(); ++attribute) {
    const AttributeInfo& info = binding.Info(attribute);
    if (info.table == nullptr || info.column != 0) continue;
    if (info.table->temporary()) return NotInBulk("a temporary table");
    if (attribute != target && ShareRows(binding.catalog(), *info.table, table))
      return NotInBulk("a subquery on the table that is changed");
  }
  return absl::OkStatus();
}

}  // namespace sql
