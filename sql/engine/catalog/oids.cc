#include "sql/engine/catalog/oids.h"

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/rights/privileges.h"

namespace sql {
namespace {

// The upper half of each part of the id space holds the OIDs of indexes and checks. Each table has
// a block of kOidsPerObject numbers. Where a record has no OIDs, indexes count up from the start
// of the block, and checks down from its end.
constexpr uint32_t kFirstOwned = kIdsPerPart / 2;

uint32_t FirstOwned(const Table& table) {
  const auto id = static_cast<uint32_t>(table.id.value());
  const uint32_t number = id % kIdsPerPart - kFirstTableId;
  return id / kIdsPerPart * kIdsPerPart + kFirstOwned + number * kOidsPerObject % kFirstOwned;
}

CatalogObject FindPart(const Table& table, uint32_t oid) {
  for (const Index& index : table.indexes) {
    if (OidOf(table, index) == oid) return {.table = &table, .index = &index};
  }
  for (size_t i = 0; i < table.checks.size(); ++i) {
    if (OidOfCheck(table, i) == oid) return {.table = &table, .check = &table.checks[i]};
  }
  for (const ForeignKey& key : table.foreign_keys) {
    if (key.oid == oid) return {.table = &table, .foreign_key = &key};
  }
  for (const Trigger& trigger : table.triggers) {
    if (trigger.oid == oid) return {.table = &table, .trigger = &trigger};
  }
  return {};
}

}  // namespace

absl::Span<const SchemaOid> Schemas() {
  static constexpr SchemaOid kSchemas[] = {
      {11, "pg_catalog"}, {2200, "public"}, {13000, "information_schema"}, {15000, "isochron"}};
  return kSchemas;
}

uint32_t OidOfSchema(absl::string_view name) {
  for (const SchemaOid& schema : Schemas()) {
    if (schema.name == name) return schema.oid;
  }
  return 0;
}

uint32_t OidOf(const Object& object) { return static_cast<uint32_t>(object.id.value()); }

uint32_t OidOf(const Table& table, const Index& index) {
  if (index.oid != 0) return index.oid;
  return FirstOwned(table) + index.id.value() % kOidsPerObject;
}

uint32_t OidOfCheck(const Table& table, size_t check) {
  if (table.checks[check].oid != 0) return table.checks[check].oid;
  return FirstOwned(table) + kOidsPerObject - 1 - static_cast<uint32_t>(check) % kOidsPerObject;
}

uint32_t OidOfArrayType(const Table& object) { return FirstOwned(object); }

ObjectClass ListingOf(const Object& object) { return RecordOf(object.kind).listing; }

uint32_t OidOfRole(const Catalog& catalog, const Role* role, const std::string& user) {
  return role == nullptr || role->name == *NameOfRole(catalog, kOwnerOid, user) ? kOwnerOid
                                                                                : OidOf(*role);
}

const std::string* NameOfRole(const Catalog& catalog, uint32_t oid, const std::string& user) {
  const std::string& owner =
      catalog.enforces_rights() ? catalog.Find(BuiltInOwner(catalog))->name : user;
  if (oid == kOwnerOid) return &owner;
  const Object* const role = catalog.Find(IdOfRole(oid));
  return role != nullptr && role->name != owner ? &role->name : nullptr;
}

ObjectId RoleWithOid(const Catalog& catalog, uint32_t oid, const std::string& user) {
  if (oid == kOwnerOid) return BuiltInOwner(catalog);
  return NameOfRole(catalog, oid, user) != nullptr ? IdOfRole(oid) : ObjectId();
}

CatalogObject PartitionedParentOf(const Catalog& catalog, const CatalogObject& relation) {
  const Table* const parent = catalog.ParentOf(*relation.table);
  if (parent == nullptr || relation.index == nullptr) return {parent};
  const Index* const index = parent->FindIndex(relation.index->parent);
  return index != nullptr ? CatalogObject{parent, index} : CatalogObject();
}

CatalogObject FindObject(const Catalog& catalog, uint32_t oid) {
  if (const Table* const table = catalog.FindTable(TableId(oid))) return {.table = table};
  const uint32_t number = oid % kIdsPerPart;
  if (number < kFirstTableId) return {};
  if (number >= kFirstOwned) {
    const uint32_t owner = oid - number + kFirstTableId + (number - kFirstOwned) / kOidsPerObject;
    const Table* const table = catalog.FindTable(TableId(owner));
    const CatalogObject part = table != nullptr ? FindPart(*table, oid) : CatalogObject();
    if (part.table != nullptr) return part;
  }
  for (const Table* object : catalog.objects().Listed<Table>(ObjectSet::List::NearOid(oid))) {
    if (const CatalogObject part = FindPart(*object, oid); part.table != nullptr) return part;
  }
  return {};
}

}  // namespace sql
