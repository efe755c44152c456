#include "sql/catalog/oids.h"

#include "sql/catalog/key_space.h"

namespace sql {
namespace {

// The upper half of each part of the id space holds the OIDs of indexes and checks. Each table has
// a block of kOwnedPerTable numbers. Indexes count up from its start, and checks down from its end.
constexpr uint32_t kFirstOwned = kIdsPerPart / 2;
constexpr uint32_t kOwnedPerTable = 64;

uint32_t FirstOwned(const Table& table) {
  const auto id = static_cast<uint32_t>(table.id.value());
  const uint32_t number = id % kIdsPerPart - kFirstTableId;
  return id / kIdsPerPart * kIdsPerPart + kFirstOwned + number * kOwnedPerTable % kFirstOwned;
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

absl::string_view SchemaOfOid(uint32_t oid) {
  for (const SchemaOid& schema : Schemas()) {
    if (schema.oid == oid) return schema.name;
  }
  return {};
}

uint32_t OidOf(const Table& table) { return static_cast<uint32_t>(table.id.value()); }

uint32_t OidOf(const Table& table, const Index& index) {
  return FirstOwned(table) + index.id.value() % kOwnedPerTable;
}

uint32_t OidOfCheck(const Table& table, size_t check) {
  return FirstOwned(table) + kOwnedPerTable - 1 - static_cast<uint32_t>(check) % kOwnedPerTable;
}

CatalogObject FindObject(const Catalog& catalog, uint32_t oid) {
  if (const Table* const table = catalog.FindTable(TableId(oid))) return {.table = table};
  const uint32_t number = oid % kIdsPerPart;
  if (number < kFirstOwned) return {};
  const uint32_t owner =
      oid / kIdsPerPart * kIdsPerPart + kFirstTableId + (number - kFirstOwned) / kOwnedPerTable;
  const Table* const table = catalog.FindTable(TableId(owner));
  if (table == nullptr) return {};
  for (const Index& index : table->indexes) {
    if (OidOf(*table, index) == oid) return {.table = table, .index = &index};
  }
  for (size_t i = 0; i < table->checks.size(); ++i) {
    if (OidOfCheck(*table, i) == oid) return {.table = table, .check = &table->checks[i]};
  }
  return {};
}

}  // namespace sql
