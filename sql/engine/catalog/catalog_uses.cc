#include "sql/engine/catalog/catalog_uses.h"

#include <algorithm>
#include <set>

#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/routine.h"

namespace sql {
namespace {

// Adds the objects whose definitions are part of the table's meaning. Rules and defaults are bound
// once for each catalog, so a plan may use these objects without a lookup.
void AddImpliedUses(const Catalog& catalog, const Table& table, std::set<ObjectId>* ids) {
  for (const ObjectId id : table.UsedObjects()) {
    if (catalog.FindRoutine(id) != nullptr) ids->insert(id);
    const Table* const used = catalog.FindTable(id);
    const bool is_parent =
        table.interleave_in == id || (table.partition && table.partition->parent == id);
    if (used == nullptr || (used->kind == Object::Kind::kStored && !is_parent)) continue;
    if (ids->insert(id).second) AddImpliedUses(catalog, *used, ids);
  }
}

// Returns the tables that a write of `table` may check or change.
std::vector<const Table*> TablesJoinedByKeys(const Catalog& catalog, const Table& table) {
  std::vector<const Table*> tables;
  tables.reserve(table.foreign_keys.size());
  for (const ForeignKey& key : table.foreign_keys) {
    tables.push_back(catalog.FindTable(key.referenced_table));
  }
  for (const Catalog::Reference& reference : catalog.ReferencesToRowsOf(table)) {
    tables.push_back(reference.table);
  }
  return tables;
}

}  // namespace

void CatalogUses::NoteId(ObjectId id) {
  if (!closed_ && !listed_ && std::ranges::count(ids_, id) == 0) ids_.push_back(id);
}

void CatalogUses::NoteMissing(const ObjectName& name, size_t overloads) {
  // Users cannot create anything in pg_catalog.
  if (closed_ || name.schema == "pg_catalog") return;
  const auto is_it = [&name](const MissingName& known) {
    return name == ObjectName{known.space, known.database, known.schema, known.name};
  };
  if (std::ranges::any_of(missing_, is_it)) return;
  missing_.push_back(
      {name.space, name.database, std::string(name.schema), std::string(name.name), overloads});
}

void CatalogUses::NoteKind(Object::Kind kind) {
  if (!closed_ && std::ranges::count(kinds_, kind) == 0) kinds_.push_back(kind);
}

void CatalogUses::NoteList() {
  if (!closed_) listed_ = true;
}

bool CatalogUses::HoldIn(const Catalog& now, const Catalog& then, bool writes) const {
  if (ResultsOf(now) != ResultsOf(then)) return false;
  if (listed_) return now.version() == then.version();
  for (const Object::Kind kind : kinds_) {
    const ObjectSet::List list = ObjectSet::List::OfKind(kind);
    if (now.objects().Listed(list) != then.objects().Listed(list)) return false;
  }
  for (const MissingName& name : missing_) {
    const ObjectName wanted{name.space, name.database, name.schema, name.name};
    if (now.objects().FindAll(wanted).size() > name.overloads) return false;
  }
  std::set<ObjectId> implied;
  for (const ObjectId id : ids_) {
    const Table* const table = then.FindTable(id);
    if (table == nullptr) continue;
    AddImpliedUses(then, *table, &implied);
    if (!writes) continue;
    // A new foreign key gives its target a new revision (SC-CONFLICT), so `then` has all others.
    for (const Table* other : TablesJoinedByKeys(then, *table)) {
      if (implied.insert(other->id).second) AddImpliedUses(then, *other, &implied);
    }
  }
  // A default or a rule may have inlined a body, and with it whatever the names in that text meant.
  const auto may_be_inlined = [&](ObjectId id) {
    const Routine* const routine = then.FindRoutine(id);
    return routine != nullptr && routine->language == Routine::Language::kSql;
  };
  if (std::ranges::any_of(implied, may_be_inlined)) return now.version() == then.version();
  std::set<ObjectId> ids = std::move(implied);
  ids.insert(ids_.begin(), ids_.end());
  // An edited object gets its new revision only at the commit.
  const bool by_revision = !now.is_draft() && !then.is_draft();
  return std::ranges::all_of(ids, [&](ObjectId id) {
    const Object* const before = then.Find(id);
    const Object* const after = now.Find(id);
    return before == after || (by_revision && before != nullptr && after != nullptr &&
                               before->revision == after->revision);
  });
}

}  // namespace sql
