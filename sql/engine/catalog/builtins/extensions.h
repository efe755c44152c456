// The built-in extensions, which sql/extensions registers. Those that are files of scripts come
// from sql/engine/commands/extensions.
//
// Their types, functions, operators and operator classes are built in, and each names its
// extension. A database has them once it has the ExtensionDefinition, and in the schema of that.
#ifndef SQL_ENGINE_CATALOG_BUILTINS_EXTENSIONS_H_
#define SQL_ENGINE_CATALOG_BUILTINS_EXTENSIONS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/features.h"

namespace sql {

struct Extension {
  absl::string_view name;
  const char* version;
  const char* comment;
  // Its functions are in pg_catalog as well, so nothing depends on CREATE EXTENSION. Only these
  // extensions exist at level 1.
  bool always_present = false;
  runtime::Level since = runtime::feature::kExtensions.level;  // Unless it is always present.
  bool trusted = true;              // Otherwise only superusers may create it.
  absl::string_view required = {};  // An extension that its script needs.
  absl::string_view script = {};    // SQL that creates further members.
};
absl::Span<const Extension> KnownExtensions();
// Returns null if there is no such extension.
const Extension* FindKnownExtension(absl::string_view name);

// Returns null if `name` is empty, or if the catalog's database lacks the extension.
const ExtensionDefinition* CreatedExtension(const Catalog& catalog, absl::string_view name);
// Whether the database has the extension in `schema`. An empty one means the lookup path.
bool HasExtensionIn(const Catalog& catalog, absl::string_view name, absl::string_view schema);
// Returns the schema of something built in that belongs to `extension`: pg_catalog if that is
// empty, and an empty name if the database lacks the extension.
absl::string_view SchemaOfMember(const Catalog& catalog, absl::string_view extension);

// Returns the extension of a type or of its elements, or an empty name. A domain has none.
absl::string_view ExtensionOf(const Type& type);
// Returns the extensions that the table's columns and operator classes come from. Those of its
// expressions are in Definition::uses.
std::vector<absl::string_view> ExtensionsUsedBy(const Table& table);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_BUILTINS_EXTENSIONS_H_
