#include "sql/engine/catalog/layout/inheritance.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace sql {
namespace {

ColumnId AddColumnOfUnion(std::string name, TypeId type, Table* united) {
  while (united->FindColumn(name)) name += '_';
  const ColumnId id = std::exchange(united->next_column, ColumnId(united->next_column.value() + 1));
  united->columns.push_back({.id = id, .name = std::move(name), .type = {type}, .hidden = true});
  return id;
}

IndexId TakeIndexIdOfUnion(Table* united) {
  return std::exchange(united->next_index, IndexId(united->next_index.value() + 1));
}

// Adds an index for the leading columns of a leaf's index that the union has too. The expressions
// of a descendant do not fit the union, so only the plan of that leaf considers them.
void AddIndexOfUnion(const Table& leaf, const Index& index, Table* united) {
  const bool is_own = leaf.id == united->id;
  if (index.partial() && !is_own) return;
  Index pattern{.id = {},
                .name = index.name,
                .columns = {},
                .predicate = index.predicate,
                .inverted = index.inverted,
                .method = index.method};
  for (IndexColumn key : index.columns) {
    const Column& column = leaf.columns[key.column];
    const std::optional<size_t> position = united->FindColumn(column.name);
    if (!position || (united->columns[*position].hidden && !(is_own && column.generated()))) break;
    key.column = *position;
    pattern.columns.push_back(std::move(key));
  }
  if (pattern.columns.empty()) return;
  if (!is_own && FindIndexLike(*united, pattern, *united) != nullptr) return;
  for (size_t i = 0; &index == &leaf.primary() && i < united->columns.size(); ++i) {
    if (!united->columns[i].is_index_expression()) pattern.include.push_back(i);
  }
  pattern.id = TakeIndexIdOfUnion(united);
  united->indexes.push_back(std::move(pattern));
}

}  // namespace

std::vector<const Table*> ChildrenOf(const Catalog& catalog, const Table& table) {
  std::vector<const Table*> users =
      catalog.unrecorded().objects().Listed<Table>(ObjectSet::List::UsersOf(table.id));
  std::erase_if(users, [&table](const Table* user) { return !user->IsChildOf(table.id); });
  return users;
}

std::vector<const Table*> AncestorsOf(const Catalog& catalog, const Table& table) {
  std::vector<const Table*> found;
  std::set<TableId> seen;
  for (size_t next = 0; next <= found.size(); ++next) {
    for (const TableId id : (next == 0 ? table : *found[next - 1]).parents) {
      const Table* const parent = catalog.FindTable(id);
      if (parent != nullptr && seen.insert(id).second) found.push_back(parent);
    }
  }
  return found;
}

bool DescendsFrom(const Catalog& catalog, const Table& table, TableId ancestor) {
  return std::ranges::count(AncestorsOf(catalog, table), ancestor, &Table::id) > 0;
}

Table::Audit AuditInForce(const Catalog& catalog, const Table& table) {
  Table::Audit audit = table.audit;
  if (table.parents.empty()) return audit;
  for (const Table* const above : AncestorsOf(catalog, table))
    audit = std::max(audit, above->audit);
  return audit;
}

std::vector<const Table*> DescendantsOf(const Catalog& catalog, const Table& table) {
  std::vector<const Table*> found;
  std::set<TableId> seen;
  for (size_t next = 0; next <= found.size(); ++next) {
    for (const Table* child : ChildrenOf(catalog, next == 0 ? table : *found[next - 1])) {
      if (child->temporary() && child->schema != catalog.scope().temporary_schema) continue;
      if (seen.insert(child->id).second) found.push_back(child);
    }
  }
  return found;
}

std::vector<const Table*> WithTablesBelow(const Catalog& catalog, const Table& table) {
  std::vector<const Table*> all = catalog.TreeOf(table);
  for (const Table* descendant : DescendantsOf(catalog, table)) {
    if (!descendant->temporary()) all.push_back(descendant);
  }
  return all;
}

bool ShareDescendant(const Catalog& catalog, const Table& a, const Table& b) {
  std::set<TableId> below = {a.id};
  for (const Table* descendant : DescendantsOf(catalog, a)) below.insert(descendant->id);
  const auto is_below = [&below](const Table* table) { return below.contains(table->id); };
  return is_below(&b) || std::ranges::any_of(DescendantsOf(catalog, b), is_below);
}

bool IsRowOfDescendant(const Catalog& catalog, const Type& row, const Type& of_ancestor) {
  if (row.array || of_ancestor.array || IdentityOf(row) == 0) return false;
  const Table* const table = catalog.FindTable(TableId(IdentityOf(row)));
  return table != nullptr && DescendsFrom(catalog, *table, TableId(IdentityOf(of_ancestor)));
}

bool PassesOnColumn(const Table& table, const std::string& name) {
  const std::optional<size_t> position = table.FindColumn(name);
  return position && !table.columns[*position].hidden;
}

bool PassesOnCheck(const Table& table, const std::string& name) {
  const auto check = std::ranges::find(table.checks, name, &Check::name);
  return check != table.checks.end() && !check->no_inherit;
}

Table MakeUnion(const Table& table, const std::vector<const Table*>& descendants) {
  Table united = table;
  united.checks.clear();
  united.foreign_keys.clear();
  for (Column& column : united.columns) {
    const auto refuses_null = [&column](const Table* leaf) {
      const std::optional<size_t> same = leaf->FindColumn(column.name);
      return same && leaf->columns[*same].not_null;
    };
    column.not_null = column.not_null && std::ranges::all_of(descendants, refuses_null);
  }
  Partitioning& hidden = united.partitioning.emplace();
  hidden.table_oid = AddColumnOfUnion("tableoid", TypeId::kOid, &united);
  hidden.extras = AddColumnOfUnion("isochron_extras", TypeId::kBytea, &united);
  hidden.row_key = AddColumnOfUnion("isochron_row_key", TypeId::kBytea, &united);
  united.indexes = {Index{.id = TakeIndexIdOfUnion(&united),
                          .name = united.columns.back().name,
                          .unique = true,
                          .columns = {{united.columns.size() - 1}}}};
  for (const Index& index : table.indexes) AddIndexOfUnion(table, index, &united);
  for (const Table* leaf : descendants) {
    for (const Index& index : leaf->indexes) AddIndexOfUnion(*leaf, index, &united);
  }
  return united;
}

const Index* FindIndexLike(const Table& united, const Index& index, const Table& leaf) {
  const auto is_same = [&](const IndexColumn& wanted, const IndexColumn& key) {
    const Column& one = united.columns[wanted.column];
    const Column& other = leaf.columns[key.column];
    return one.is_index_expression() ? other.is_index_expression() : one.name == other.name;
  };
  for (const Index& candidate : leaf.indexes) {
    if (candidate.method == index.method && (index.partial() || !candidate.partial()) &&
        std::ranges::mismatch(index.columns, candidate.columns, is_same).in1 == index.columns.end())
      return &candidate;
  }
  return nullptr;
}

}  // namespace sql
