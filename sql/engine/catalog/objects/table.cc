#include "sql/engine/catalog/objects/table.h"

#include <algorithm>
#include <set>

#include "runtime/base/check.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"
#include "storage/crc32c.h"

namespace sql {

std::vector<IndexColumn> Index::WrittenColumns() const {
  std::vector<IndexColumn> written = columns;
  if (excludes()) std::ranges::sort(written, {}, &IndexColumn::place);
  for (const RepeatedColumn& again : repeated) {
    if (again.included) continue;
    written.insert(written.begin() + static_cast<ptrdiff_t>(std::min(again.place, written.size())),
                   {columns[again.source].column, again.order, again.operator_class,
                    columns[again.source].extension});
  }
  return written;
}

std::vector<size_t> Index::WrittenInclude() const {
  std::vector<size_t> written = include;
  for (const RepeatedColumn& again : repeated) {
    if (!again.included) continue;
    written.insert(written.begin() + static_cast<ptrdiff_t>(std::min(again.place, written.size())),
                   again.source < columns.size() ? columns[again.source].column
                                                 : include[again.source - columns.size()]);
  }
  return written;
}

std::optional<size_t> Table::FindColumn(std::string_view column) const {
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].name == column) return i;
  }
  return std::nullopt;
}

const Index* Table::FindIndex(IndexId index) const {
  const auto found = std::find_if(indexes.begin(), indexes.end(),
                                  [index](const Index& each) { return each.id == index; });
  return found == indexes.end() ? nullptr : &*found;
}

const Index* Table::FindIndex(std::string_view index) const {
  const auto found = std::find_if(indexes.begin(), indexes.end(),
                                  [index](const Index& each) { return each.name == index; });
  return found == indexes.end() ? nullptr : &*found;
}

std::optional<size_t> Table::FindColumn(ColumnId column) const {
  const auto found = std::ranges::find(columns, column, &Column::id);
  if (found == columns.end()) return std::nullopt;
  return static_cast<size_t>(found - columns.begin());
}

const Trigger* Table::FindTrigger(std::string_view trigger) const {
  const auto found = std::ranges::find(triggers, trigger, &Trigger::name);
  return found == triggers.end() ? nullptr : &*found;
}

bool Table::HasInsteadTrigger(Trigger::Event event) const {
  return std::ranges::any_of(triggers, [event](const Trigger& trigger) {
    return trigger.timing == Trigger::Timing::kInsteadOf && trigger.Has(event);
  });
}

std::vector<size_t> Table::PositionsOf(const std::vector<ColumnId>& ids) const {
  std::vector<size_t> positions;
  for (const ColumnId column : ids) {
    const std::optional<size_t> position = FindColumn(column);
    CHECK(position.has_value()) << name << " has no column " << column;
    positions.push_back(*position);
  }
  return positions;
}

std::vector<size_t> Table::IdentifyingColumns() const {
  if (partitioning) return PositionsOf({partitioning->row_key});
  std::vector<size_t> positions;
  positions.reserve(primary().columns.size());
  for (const IndexColumn& key : primary().columns) positions.push_back(key.column);
  return positions;
}

const Index* Table::FindPrimaryKey() const {
  if (indexes.empty()) return nullptr;
  if (!columns[primary().columns.front().column].hidden) return &primary();
  const auto found = std::ranges::find(indexes, true, &Index::deferrable_primary_key);
  return found != indexes.end() ? &*found : nullptr;
}

const Index* Table::FindUniqueKey(const std::vector<ColumnId>& ids) const {
  const auto listed = [this, &ids](const IndexColumn& key) {
    return std::ranges::count(ids, columns[key.column].id) > 0;
  };
  for (const Index& index : indexes) {
    if (!index.unique || index.partial() || index.invalid || index.across_partitions) continue;
    if (index.columns.size() == ids.size() && std::ranges::all_of(index.columns, listed)) {
      return &index;
    }
  }
  return nullptr;
}

bool Table::IsChildOf(TableId parent) const { return std::ranges::count(parents, parent) > 0; }

std::vector<ObjectId> Table::UsedObjects() const {
  std::set<ObjectId> ids;
  if (interleave_in) ids.insert(*interleave_in);
  if (partition) ids.insert(partition->parent);
  ids.insert(parents.begin(), parents.end());
  if (sequence && sequence->owner_table) ids.insert(*sequence->owner_table);
  for (const ForeignKey& key : foreign_keys) ids.insert(key.referenced_table);
  for (const Listing& listing : replication.listings) ids.insert(listing.publication);
  for (const Trigger& trigger : triggers) {
    if (trigger.function != ObjectId()) ids.insert(trigger.function);
    if (trigger.from_table != TableId()) ids.insert(trigger.from_table);
  }
  for (const Column& column : columns) {
    if (column.type.definition && !IsStandardDomain(column.type))
      ids.emplace(column.type.definition->oid);
    if (const ObjectId collation = CollationObjectOf(column.type); collation != ObjectId())
      ids.insert(collation);
  }
  ForEachDefinition(*this, [&ids](DefinitionKind, const std::string&, const Definition& each) {
    for (const Dependency& used : each.uses) ids.insert(used.object);
  });
  return {ids.begin(), ids.end()};
}

bool Table::HasUnresolvedDefinition() const {
  bool found = false;
  ForEachDefinition(*this, [&found](DefinitionKind, const std::string&, const Definition& each) {
    found |= !each.resolved();
  });
  return found;
}

ObjectId CollationObjectOf(const Type& type) {
  return ObjectId(type.collation ? type.collation->spec().oid : 0);
}

const Column* OutdatedKeyColumn(const Table& table, const Index& index) {
  for (const IndexColumn& key : index.columns) {
    const Column& column = table.columns[key.column];
    if (column.type.collation && column.type.collation->outdated()) return &column;
  }
  return nullptr;
}

uint32_t ColumnNumberOf(const Table& table, const Column& column) {
  if (table.is_union() && column.id == table.partitioning->table_oid) return kTableOidNumber;
  return table.kind == Table::Kind::kSystemView ? storage::Crc32c(column.name) : column.id.value();
}

const Column* FindColumnByNumber(const Table& table, uint32_t number) {
  for (const Column& column : table.columns) {
    if (ColumnNumberOf(table, column) == number) return &column;
  }
  return nullptr;
}

const Dependency* Definition::UseOf(ObjectId object) const {
  const auto found = std::ranges::find(uses, object, &Dependency::object);
  return found == uses.end() ? nullptr : &*found;
}

bool Definition::Reads(ObjectId table, ColumnId column) const {
  const Dependency* const use = UseOf(table);
  return use != nullptr && std::ranges::count(use->columns, column) > 0;
}

}  // namespace sql
