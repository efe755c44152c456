#include "sql/services/backup/stale_tables.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/types/type_definition.h"
#include "sql/services/backup/oid_dependents.h"
#include "sql/services/backup/renumbering.h"

namespace sql::backup {
namespace {

bool ShapesValues(const Object& object) {
  return (RecordOf(object.kind).traits & kShapesValues) != 0;
}

class StaleFinder {
 public:
  explicit StaleFinder(const RestoredCatalog* restored) : restored_(*restored) {}

  StaleTables Find();

 private:
  StaleTable Judge(const Table& table);
  void AddReferences(const Table& table);
  void AddRenumbering(const Table& table);
  bool IsRenumbered(const Table& table, const ForeignKey& key);
  const OidDependents& DependentsIn(const Table& table);
  bool ReachesOids(ObjectId start);
  // Returns the objects that shape values among `pending` and all that these use.
  std::vector<const Object*> Reached(std::vector<ObjectId> pending);
  // These return whether a change is reached, and then set the table's cause.
  bool Reaches(const Table& table, const Definition& definition, StaleTable* stale);
  bool Reaches(std::vector<ObjectId> pending, StaleTable* stale);
  bool HasChanged(const Object& object);
  const std::vector<ObjectId>& UsedBy(const Object& object);

  const RestoredCatalog& restored_;
  const Catalog& catalog_ = *restored_.catalog;
  std::map<ObjectId, std::vector<ObjectId>> uses_;
  std::map<TableId, OidDependents> dependents_;
  std::map<ObjectId, bool> reaches_oids_;
  StaleTables result_;
};

StaleTables StaleFinder::Find() {
  std::vector<const Table*> tables;
  for (const auto& [id, object] : *restored_.created) {
    const Table* const table = object->As<Table>();
    if (object->kind != Object::Kind::kStored || table->partitioning) continue;
    tables.push_back(table);
    result_.tables[id] = Judge(*table);
  }
  for (const Table* table : tables) AddReferences(*table);
  for (const Table* table : tables) AddRenumbering(*table);
  std::erase_if(result_.tables,
                [](const auto& one) { return one.second.cause.empty() && !one.second.renumbered; });
  return std::move(result_);
}

StaleTable StaleFinder::Judge(const Table& table) {
  StaleTable stale;
  for (const Column& column : table.columns) {
    if (column.type.definition) Reaches({ObjectId(column.type.definition->oid)}, &stale);
    if (!column.hidden) stale.rows |= Reaches(table, column.generation, &stale);
  }
  for (const Index& index : table.indexes) {
    bool changed = Reaches(table, index.predicate, &stale);
    for (const IndexColumn& key : index.columns)
      changed |= Reaches(table, table.columns[key.column].generation, &stale);
    if ((changed || stale.rows) && index.id != table.primary().id)
      stale.indexes.push_back(index.id);
  }
  for (const Check& check : table.checks) {
    if (!Reaches(table, check.condition, &stale) && !stale.rows)
      stale.sound_constraints.insert(check.name);
  }
  for (const Table* parent = catalog_.ParentOf(table); parent != nullptr;
       parent = catalog_.ParentOf(*parent)) {
    for (const Partitioning::Key& key : parent->partitioning->keys)
      Reaches(*parent, parent->columns[*parent->FindColumn(key.column)].generation, &stale);
  }
  return stale;
}

// New values of a generated column can break a foreign key on either side.
void StaleFinder::AddReferences(const Table& table) {
  StaleTable& stale = result_.tables[table.id];
  for (const ForeignKey& key : table.foreign_keys) {
    bool sound = !stale.rows;
    for (const Table* parent : catalog_.TreeOf(*catalog_.FindTable(key.referenced_table))) {
      const auto other = result_.tables.find(parent->id);
      if (other == result_.tables.end() || !other->second.rows) continue;
      sound = false;
      stale.cause = other->second.cause;
    }
    if (sound) stale.sound_constraints.insert(key.name);
  }
}

void StaleFinder::AddRenumbering(const Table& table) {
  StaleTable& stale = result_.tables[table.id];
  const OidDependents& oids = DependentsIn(table);
  for (const Table* parent = catalog_.ParentOf(table); parent != nullptr;
       parent = catalog_.ParentOf(*parent))
    stale.rerouted |= DependentsIn(*parent).MovesRows();
  stale.renumbered = stale.rerouted;
  stale.writes_for_oids = stale.rerouted;
  for (const Column& column : table.columns) {
    if (column.hidden) continue;
    stale.writes_for_oids |= !stale.rows && oids.MustCompute(column);
    stale.rows |= oids.MustCompute(column);
    stale.renumbered |= oids.MustCompute(column) || oids.AffectsDomainOf(column);
  }
  for (const Index& index : table.indexes) {
    if (index.id == table.primary().id || (!stale.rerouted && !oids.Affects(index))) continue;
    stale.renumbered = true;
    if (std::ranges::count(stale.indexes, index.id) > 0) continue;
    stale.indexes.push_back(index.id);
    stale.writes_for_oids = true;
  }
  // A row that moves meets the constraints of its new partition.
  for (const Check& check : table.checks) {
    if (stale.rerouted || oids.Affects(check.condition))
      stale.renumbered_constraints.insert(check.name);
  }
  for (const ForeignKey& key : table.foreign_keys) {
    if (stale.rerouted || IsRenumbered(table, key)) stale.renumbered_constraints.insert(key.name);
  }
  for (const std::string& name : stale.renumbered_constraints) stale.sound_constraints.erase(name);
  stale.renumbered |= !stale.renumbered_constraints.empty();
}

// A key still holds if the load has rewritten both of its sides, or neither.
bool StaleFinder::IsRenumbered(const Table& table, const ForeignKey& key) {
  const Table& parent = *catalog_.FindTable(key.referenced_table);
  for (const Table* above = catalog_.ParentOf(parent); above != nullptr;
       above = catalog_.ParentOf(*above)) {
    if (DependentsIn(*above).MovesRows()) return true;
  }
  const OidDependents& ours = DependentsIn(table);
  const OidDependents& theirs = DependentsIn(parent);
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const Column& own = table.columns[*table.FindColumn(key.columns[i])];
    const Column& other = parent.columns[*parent.FindColumn(key.referenced_columns[i])];
    if (ours.MustCompute(own) || theirs.MustCompute(other) ||
        ours.Changes(own.id) != theirs.Changes(other.id))
      return true;
  }
  return false;
}

const OidDependents& StaleFinder::DependentsIn(const Table& table) {
  return dependents_
      .try_emplace(table.id, &catalog_, &table, [this](ObjectId id) { return ReachesOids(id); })
      .first->second;
}

bool StaleFinder::ReachesOids(ObjectId start) {
  const auto [entry, is_new] = reaches_oids_.try_emplace(start);
  if (is_new) {
    entry->second = std::ranges::any_of(
        Reached({start}), [this](const Object* used) { return MentionsOids(catalog_, *used); });
  }
  return entry->second;
}

bool StaleFinder::Reaches(const Table& table, const Definition& definition, StaleTable* stale) {
  std::vector<ObjectId> used;
  used.reserve(definition.uses.size());
  for (const Dependency& use : definition.uses) used.push_back(use.object);
  // A column of the type regconfig can name any configuration.
  const auto names_objects = [&](const Column& column) {
    return HoldsOids(column.type) && definition.Reads(table.id, column.id);
  };
  if (std::ranges::any_of(table.columns, names_objects)) {
    const auto configurations = ObjectSet::List::OfKind(Object::Kind::kSearchConfiguration);
    for (const Object* object : catalog_.objects().Listed(configurations)) {
      if (object->database == table.database) used.push_back(object->id);
    }
  }
  return Reaches(std::move(used), stale);
}

bool StaleFinder::Reaches(std::vector<ObjectId> pending, StaleTable* stale) {
  bool reached = false;
  for (const Object* object : Reached(std::move(pending))) {
    if (HasChanged(*object) && !std::exchange(reached, true)) stale->cause = object->name;
  }
  return reached;
}

std::vector<const Object*> StaleFinder::Reached(std::vector<ObjectId> pending) {
  std::vector<const Object*> reached;
  std::set<ObjectId> seen;
  while (!pending.empty()) {
    const Object* const object = catalog_.Find(pending.back());
    pending.pop_back();
    if (object == nullptr || !ShapesValues(*object) || !seen.insert(object->id).second) continue;
    reached.push_back(object);
    const std::vector<ObjectId>& used = UsedBy(*object);
    pending.insert(pending.end(), used.begin(), used.end());
  }
  return reached;
}

bool StaleFinder::HasChanged(const Object& object) {
  if (restored_.created->contains(object.id)) return !restored_.trusts_created;
  result_.revisions[object.id] = object.revision;
  const Object* const old =
      restored_.backup != nullptr ? restored_.backup->Find(object.id) : nullptr;
  return old == nullptr || old->revision != object.revision;
}

const std::vector<ObjectId>& StaleFinder::UsedBy(const Object& object) {
  const auto [entry, is_new] = uses_.try_emplace(object.id);
  std::vector<ObjectId>& used = entry->second;
  if (!is_new) return used;
  used = DependenciesOf(catalog_, object);
  const Routine* const routine = object.As<Routine>();
  if (routine == nullptr || routine->source.empty()) return used;
  const std::string body = absl::AsciiStrToLower(routine->source);
  const bool uses_all = absl::StrContains(body, "execute");
  for (const Object* other : catalog_.objects().Listed()) {
    if (other->database != object.database || !ShapesValues(*other)) continue;
    // A quote in a name is doubled in a body.
    const std::string start = other->name.substr(0, other->name.find_first_of("\"'"));
    // A body may use an operator or a cast without naming it.
    if (uses_all || CallingObject::HasKind(other->kind) ||
        absl::StrContains(body, absl::AsciiStrToLower(start)))
      used.push_back(other->id);
  }
  return used;
}

}  // namespace

StaleTables FindStaleTables(const RestoredCatalog& restored) {
  return StaleFinder(&restored).Find();
}

}  // namespace sql::backup
