#include "sql/services/backup/renumbering.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql::backup {
namespace {

class TreeRenumberer final : public syntax::TreeVisitor {
 public:
  explicit TreeRenumberer(const Renumbering* ids) : ids_(*ids) {}

  void Visit(syntax::ExpressionPtr* expression) override {
    (*expression)->type = ids_.Map((*expression)->type);
    syntax::Expression::Node& node = (*expression)->node;
    if (auto* const constant = std::get_if<syntax::TypedValue>(&node)) {
      constant->value = ids_.Map(constant->type, constant->value);
      constant->type = ids_.Map(constant->type);
    } else if (auto* const call = std::get_if<syntax::FunctionCall>(&node)) {
      call->routine = ids_.Map(ObjectId(call->routine)).value();
    } else if (auto* const collate = std::get_if<syntax::Collate>(&node)) {
      collate->id = ids_.Map(collate->id);
    }
  }
  void Visit(syntax::FromItem* item) override {
    if (auto* const name = std::get_if<syntax::TableName>(&item->node))
      name->id = ids_.Map(ObjectId(name->id)).value();
  }
  void VisitOperators(syntax::OperatorIds* operators) override {
    for (uint64_t& id : operators->ids) id = ids_.Map(ObjectId(id)).value();
  }
  void Visit(syntax::TypeName* type) override { type->resolved = ids_.Map(type->resolved); }

 private:
  const Renumbering& ids_;
};

}  // namespace

bool HoldsOids(const Type& type) {
  return (IsRegistered(type.id) && type.id != TypeId::kOid) ||
         std::ranges::any_of(FieldsOf(type), HoldsOids, &RecordField::type);
}

bool ReadsAlike(const Type& stored, const Type& present) {
  const auto kept = [&](const EnumLabel& label) {
    return std::ranges::count(LabelsOf(present), label) > 0;
  };
  const auto alike = [](const RecordField& a, const RecordField& b) {
    return a.id == b.id && ReadsAlike(a.type, b.type);
  };
  if (HasBounds(stored.id)) {
    const auto order = [](const Type& range) {
      const CollationPtr collation = SubtypeOf(range).collation;
      return collation.compares_bytes()
                 ? std::pair(std::string(), true)
                 : std::pair(collation->spec().locale, collation->spec().deterministic);
    };
    if (order(stored) != order(present) || !ReadsAlike(SubtypeOf(stored), SubtypeOf(present)))
      return false;
  }
  return stored.id == present.id && stored.array == present.array &&
         stored.modifier == present.modifier && std::ranges::all_of(LabelsOf(stored), kept) &&
         std::ranges::equal(FieldsOf(stored), FieldsOf(present), alike);
}

std::vector<uint32_t*> PartOids(Table* table) {
  std::vector<uint32_t*> oids;
  const auto add = [&oids](auto& parts) {
    for (auto& part : parts) oids.push_back(&part.oid);
  };
  add(table->indexes);
  add(table->checks);
  add(table->foreign_keys);
  add(table->triggers);
  add(table->replication.listings);
  add(table->row_security.policies);
  return oids;
}

Renumbering::Renumbering(const pb::Ids& ids) {
  for (int i = 0; i < std::min(ids.from_size(), ids.to_size()); ++i)
    Add(ObjectId(ids.from(i)), ObjectId(ids.to(i)));
}

pb::Ids Renumbering::Encode() const {
  pb::Ids ids;
  for (const auto& [from, to] : ids_) {
    ids.add_from(from.value());
    ids.add_to(to.value());
  }
  return ids;
}

void Renumbering::Add(ObjectId from, ObjectId to) {
  if (Has(from)) origins_.erase(Map(from));
  ids_[from] = to;
  origins_[to] = from;
}

void Renumbering::UseExisting(const Type& type) { existing_[type.definition->oid] = type; }

ObjectId Renumbering::Map(ObjectId id) const {
  const auto found = ids_.find(id);
  return found != ids_.end() ? found->second : id;
}

uint32_t Renumbering::Map(uint32_t oid) const {
  return static_cast<uint32_t>(Map(ObjectId(oid)).value());
}

Type Renumbering::Map(Type type) const {
  if (Has(CollationObjectOf(type))) {
    CollationSpec spec = type.collation->spec();
    spec.oid = Map(spec.oid);
    type.collation = Collation::Of(spec);
  }
  if (!type.definition) return type;
  TypeDefinition definition = *type.definition;
  definition.oid = Map(definition.oid);
  definition.array_oid = Map(definition.array_oid);
  definition.base = Map(definition.base);
  for (RecordField& field : definition.fields) field.type = Map(field.type);
  const auto existing = existing_.find(definition.oid);
  type.definition = existing != existing_.end() ? existing->second.definition
                                                : DefinitionPtr(std::move(definition));
  return type;
}

Datum Renumbering::Map(const Type& type, const Datum& value) const {
  if (value.is_null() || !HoldsOids(type)) return value;
  if (type.array) {
    Array array = value.array();
    for (Datum& element : array.elements) element = Map(ElementTypeOf(type), element);
    return Datum(std::move(array));
  }
  if (type.id == TypeId::kRecord) {
    Record record = value.record();
    for (size_t i = 0; i < record.fields.size(); ++i)
      record.fields[i] = Map(FieldsOf(record.type)[i].type, record.fields[i]);
    return Datum(std::move(record));
  }
  const auto oid = static_cast<uint32_t>(value.integer());
  const ObjectId id = MapValue(type.id == TypeId::kRegrole ? IdOfRole(oid) : ObjectId(oid));
  return Datum(int64_t{static_cast<uint32_t>(id.value())});
}

ObjectId Renumbering::MapValue(ObjectId id) const {
  if (Has(id)) return Map(id);
  // This chain has no cycle, because its start has no new id and each other link has only one.
  for (auto origin = origins_.find(id); origin != origins_.end(); origin = origins_.find(id))
    id = origin->second;
  return id;
}

void Renumbering::Apply(Object* object) const {
  ApplyToHead(object);
  if (auto* const table = object->As<Table>()) ApplyToTable(table);
  if (const auto renumber = RecordOf(object->kind).body->renumber)
    renumber([this](ObjectId id) { return Map(id); }, object);
}

void Renumbering::ApplyToHead(Object* object) const {
  if (object->kind != Object::Kind::kRole) object->database = Map(object->database);
  object->id = object->kind == Object::Kind::kLargeObject
                   ? IdOfLargeObject(object->database, static_cast<uint32_t>(object->id.value()))
                   : Map(object->id);
  // The id of an owner that was dropped may be another role's here.
  object->owner.id = Has(object->owner.id) ? Map(object->owner.id) : ObjectId();
  for (auto& [key, acl] : std::exchange(object->acls, {})) {
    for (Grant& grant : acl) {
      grant.grantee = Map(grant.grantee);
      grant.grantor = Map(grant.grantor);
    }
    std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key);
    if (defaults) defaults = {defaults->kind, Map(defaults->creator), Map(defaults->schema)};
    object->acls[defaults ? defaults->Encode() : key] = std::move(acl);
  }
}

void Renumbering::ApplyToTable(Table* table) const {
  table->build_claim = 0;
  table->type = Map(table->type);
  for (uint32_t* oid : PartOids(table)) *oid = Map(*oid);
  for (Column& column : table->columns) {
    column.missing = Map(column.type, column.missing);
    column.type = Map(column.type);
  }
  for (ForeignKey& key : table->foreign_keys) key.referenced_table = Map(key.referenced_table);
  for (Trigger& trigger : table->triggers) {
    trigger.function = Map(trigger.function);
    trigger.from_table = Map(trigger.from_table);
  }
  for (Policy& policy : table->row_security.policies) {
    for (ObjectId& role : policy.roles) role = Map(role);
  }
  for (Listing& listing : table->replication.listings)
    listing.publication = Map(listing.publication);
  if (table->interleave_in) table->interleave_in = Map(*table->interleave_in);
  for (TableId& parent : table->parents) parent = Map(parent);
  if (table->partition) {
    table->partition->parent = Map(table->partition->parent);
    for (Type& type : table->partition->types) type = Map(type);
  }
  if (std::optional<SequenceDefinition>& sequence = table->sequence) {
    if (sequence->owner_table) sequence->owner_table = Map(*sequence->owner_table);
    // A counter whose home is not restored moves to the sequence's own keys.
    if (sequence->home && !Has(*sequence->home)) sequence->home.reset();
    if (sequence->home) sequence->home = Map(*sequence->home);
  }
}

void Renumbering::ApplyToBound(Object* object) const {
  Table* const table = object->As<Table>();
  if (table == nullptr || !table->partition) return;
  PartitionBound& bound = *table->partition;
  for (Datum& value : bound.values) value = Map(bound.types.front(), value);
  for (Row* end : {&bound.lower.values, &bound.upper.values}) {
    for (size_t i = 0; i < end->size(); ++i) (*end)[i] = Map(bound.types[i], (*end)[i]);
  }
}

absl::Status Renumbering::ApplyToTrees(const Catalog& from, const Catalog& to,
                                       Object* object) const {
  std::vector<Definition*> definitions;
  const auto add = [&definitions](Definition& definition) { definitions.push_back(&definition); };
  if (auto* const routine = object->As<Routine>()) ForEachDefinitionOfRoutine(*routine, add);
  if (auto* const table = object->As<Table>())
    ForEachDefinition(*table,
                      [&add](DefinitionKind, const std::string&, Definition& each) { add(each); });
  TreeRenumberer renumberer(this);
  for (Definition* definition : definitions) {
    for (Dependency& use : definition->uses) use.object = Map(use.object);
    std::ranges::sort(definition->uses, {}, &Dependency::object);
    if (!definition->resolved()) continue;
    ASSIGN_OR_RETURN(syntax::Tree tree, OpenTree(from, *definition));
    syntax::Walk(&tree, &renumberer);
    definition->tree = StoreTree(to, &tree, nullptr).tree;
    definition->text.clear();
  }
  return absl::OkStatus();
}

}  // namespace sql::backup
