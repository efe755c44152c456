#include "sql/catalog/extensions.h"

#include <algorithm>
#include <string_view>

#include "sql/catalog/earthdistance_script.h"
#include "sql/types/type_definition.h"

namespace sql {
namespace {

constexpr Extension kKnownExtensions[] = {
    {"btree_gin", "1.3", "scalar columns in GIN indexes"},
    {"btree_gist", "1.7", "scalar columns in GiST indexes and exclusion constraints"},
    {"citext", "1.6", "text that compares without regard to case"},
    {"cube", "1.5", "points and boxes of many dimensions", /*always_present=*/false,
     runtime::Level::k3},
    {.name = "earthdistance",
     .version = "1.1",
     .comment = "distances on the surface of the Earth",
     .since = runtime::Level::k3,
     .trusted = false,
     .required = "cube",
     .script = kEarthdistanceScript},
    {"fuzzystrmatch", "1.1", "edit distances and Soundex codes", /*always_present=*/false,
     runtime::Level::k3},
    {"hstore", "1.8", "sets of keys with values"},
    {"insert_username", "1.0", "a trigger that records who changes a row", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {"moddatetime", "1.0", "a trigger that records when a row changes", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {"pg_stat_statements", "1.10", "figures for each kind of statement, over all nodes"},
    {"pg_trgm", "1.6", "similarity of texts, and indexes for LIKE"},
    {"pgcrypto", "1.3", "digests, password hashes and random values", /*always_present=*/true},
    {"plpgsql", "1.0", "the language PL/pgSQL", /*always_present=*/true},
    {"unaccent", "1.1", "removes accents"},
    {"uuid-ossp", "1.1", "functions that generate UUIDs", /*always_present=*/true},
    {"vector", "0.8.1", "vectors, their distances, and indexes for the nearest ones",
     /*always_present=*/false, runtime::Level::k3},
};

}  // namespace

absl::Span<const Extension> KnownExtensions() { return kKnownExtensions; }

const Extension* FindKnownExtension(absl::string_view name) {
  const Extension* const found = std::ranges::find(kKnownExtensions, name, &Extension::name);
  return found == std::end(kKnownExtensions) ? nullptr : found;
}

const ExtensionDefinition* CreatedExtension(const Catalog& catalog, absl::string_view name) {
  return name.empty() ? nullptr : catalog.FindExtension(std::string_view(name.data(), name.size()));
}

bool HasExtensionIn(const Catalog& catalog, absl::string_view name, absl::string_view schema) {
  const ExtensionDefinition* const created = CreatedExtension(catalog, name);
  if (created == nullptr) return false;
  return schema.empty() ? std::ranges::count(catalog.lookup_path(), created->schema) > 0
                        : created->schema == schema;
}

absl::string_view SchemaOfMember(const Catalog& catalog, absl::string_view extension) {
  if (extension.empty() || FindKnownExtension(extension)->always_present) return "pg_catalog";
  const ExtensionDefinition* const created = CreatedExtension(catalog, extension);
  return created != nullptr ? absl::string_view(created->schema) : "";
}

absl::string_view ExtensionOf(const Type& type) {
  return type.definition && type.definition->oid != 0 ? "" : ExtensionOf(type.id);
}

std::vector<absl::string_view> ExtensionsUsedBy(const Table& table) {
  std::vector<absl::string_view> names;
  const auto add = [&names](absl::string_view name) {
    if (!name.empty() && std::ranges::count(names, name) == 0) names.push_back(name);
  };
  for (const Column& column : table.columns) add(ExtensionOf(column.type));
  for (const Index& index : table.indexes) {
    for (const IndexColumn& key : index.columns) add(key.extension);
  }
  return names;
}

}  // namespace sql
