#include "sql/catalog/extensions.h"

#include <algorithm>
#include <string_view>

#include "sql/extensions/cube/earthdistance_script.h"
#include "sql/types/type_definition.h"

namespace sql {
namespace {

constexpr char kLoScript[] = R"(
CREATE DOMAIN lo AS pg_catalog.oid;
CREATE FUNCTION lo_oid(lo) RETURNS pg_catalog.oid IMMUTABLE STRICT PARALLEL SAFE RETURN $1;
)";

constexpr char kTablefuncScript[] = R"(
CREATE TYPE tablefunc_crosstab_2 AS
  (row_name text, category_1 text, category_2 text);
CREATE FUNCTION crosstab2(text) RETURNS SETOF tablefunc_crosstab_2 STABLE STRICT
  BEGIN ATOMIC SELECT * FROM crosstab($1) AS (r text, a text, b text); END;
CREATE TYPE tablefunc_crosstab_3 AS
  (row_name text, category_1 text, category_2 text, category_3 text);
CREATE FUNCTION crosstab3(text) RETURNS SETOF tablefunc_crosstab_3 STABLE STRICT
  BEGIN ATOMIC SELECT * FROM crosstab($1) AS (r text, a text, b text, c text); END;
CREATE TYPE tablefunc_crosstab_4 AS
  (row_name text, category_1 text, category_2 text, category_3 text, category_4 text);
CREATE FUNCTION crosstab4(text) RETURNS SETOF tablefunc_crosstab_4 STABLE STRICT
  BEGIN ATOMIC SELECT * FROM crosstab($1) AS (r text, a text, b text, c text, d text); END;
)";

constexpr Extension kKnownExtensions[] = {
    {"amcheck", "1.3", "checks of B-tree indexes", /*always_present=*/false, runtime::Level::k3,
     /*trusted=*/false},
    {"autoinc", "1.0", "a trigger that fills columns from sequences", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {"bloom", "1.0", "an index for equality on any of its columns", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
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
    {"fuzzystrmatch", "1.1", "edit distances and phonetic codes", /*always_present=*/false,
     runtime::Level::k3},
    {"hstore", "1.8", "sets of keys with values"},
    {"insert_username", "1.0", "a trigger that records who changes a row", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {"intagg", "1.1", "older names for array_agg and unnest", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {"intarray", "1.5", "arrays of integers as lists and sets", /*always_present=*/false,
     runtime::Level::k3},
    {.name = "lo",
     .version = "1.1",
     .comment = "a trigger that removes unused large objects",
     .since = runtime::Level::k3,
     .script = kLoScript},
    {"ltree", "1.2", "paths in trees, and patterns for them", /*always_present=*/false,
     runtime::Level::k3},
    {"moddatetime", "1.0", "a trigger that records when a row changes", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {"pg_prewarm", "1.2", "reads a table or an index into the caches", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {.name = "pg_stat_statements",
     .version = "1.10",
     .comment = "figures for each kind of statement, over all nodes",
     .trusted = false},
    {"pg_trgm", "1.6", "similarity of texts, and indexes for LIKE"},
    {"pgcrypto", "1.3", "digests, password hashes and random values", /*always_present=*/true},
    {"pgstattuple", "1.5", "the number and the size of rows", /*always_present=*/false,
     runtime::Level::k3, /*trusted=*/false},
    {"plpgsql", "1.0", "the language PL/pgSQL", /*always_present=*/true},
    {.name = "tablefunc",
     .version = "1.0",
     .comment = "pivot tables and hierarchies",
     .since = runtime::Level::k3,
     .script = kTablefuncScript},
    {"tcn", "1.0", "a trigger that notifies of changed rows", /*always_present=*/false,
     runtime::Level::k3},
    {"tsm_system_rows", "1.0", "TABLESAMPLE with a number of rows", /*always_present=*/false,
     runtime::Level::k3},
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
