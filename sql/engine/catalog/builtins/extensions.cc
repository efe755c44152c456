#include "sql/engine/catalog/builtins/extensions.h"

#include <algorithm>
#include <string_view>

#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

absl::Span<const Extension> KnownExtensions() {
  static const auto* const kKnown = [] {
    auto* const known = new std::vector<Extension>(RecordsOfExtensions<Extension>());
    known->push_back({"plpgsql", "1.0", "the language PL/pgSQL", /*always_present=*/true});
    return known;
  }();
  return *kKnown;
}

const Extension* FindKnownExtension(absl::string_view name) {
  const absl::Span<const Extension> known = KnownExtensions();
  const Extension* const found = std::ranges::find(known, name, &Extension::name);
  return found == known.end() ? nullptr : found;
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
