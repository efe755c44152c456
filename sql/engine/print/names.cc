#include "sql/engine/print/names.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/system_row_type.h"
#include "sql/engine/syntax/scanning/keywords.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

constinit thread_local bool quotes_all_names = false;

// Whether the name is a keyword that is reserved in at least some contexts.
bool IsKeyword(absl::string_view name) {
  const auto found = syntax::Keywords().find(std::string_view(name.data(), name.size()));
  return found != syntax::Keywords().end() && found->second != syntax::KeywordUse::kAnyName;
}

bool IsPlain(char c) {
  return absl::ascii_islower(static_cast<unsigned char>(c)) ||
         absl::ascii_isdigit(static_cast<unsigned char>(c)) || c == '_';
}

}  // namespace

NameQuoting::NameQuoting(bool all) : before_(std::exchange(quotes_all_names, all)) {}

NameQuoting::~NameQuoting() { quotes_all_names = before_; }

std::string QuoteIdentifier(absl::string_view name) {
  const bool plain = !name.empty() && std::all_of(name.begin(), name.end(), IsPlain) &&
                     !absl::ascii_isdigit(static_cast<unsigned char>(name[0]));
  if (plain && !quotes_all_names && !IsKeyword(name)) return std::string(name);
  return absl::StrCat("\"", absl::StrReplaceAll(name, {{"\"", "\"\""}}), "\"");
}

std::string QuoteQualified(absl::string_view schema, absl::string_view name) {
  return absl::StrCat(QuoteIdentifier(schema), ".", QuoteIdentifier(name));
}

bool IsOnSearchPath(const Catalog& catalog, const Type& type) {
  if (const absl::string_view extension = ExtensionOf(type); !extension.empty())
    return HasExtensionIn(catalog, extension, "");
  if (!type.definition || type.definition->oid == 0) return !IsHiddenType(catalog, type.id);
  const TypeDefinition& defined = *type.definition;
  if (const auto id = FindType(defined.name); id && !IsHiddenType(catalog, *id))
    return defined.schema == "pg_catalog";
  const Table* found = catalog.FindType("", defined.name);
  if (found == nullptr && IsSystemRowType(type)) found = catalog.FindTable("", defined.name);
  return found != nullptr && found->schema == defined.schema;
}

std::string CollationName(const Catalog& catalog, uint32_t id, const std::string& built_in) {
  const Object* const created = id == 0 ? nullptr : catalog.Find(ObjectId(id));
  if (created == nullptr) return QuoteIdentifier(built_in);
  const bool visible = catalog.FindCollation("", created->name) == created &&
                       FindBuiltInCollation(created->name) == nullptr;
  return visible ? QuoteIdentifier(created->name) : QuoteQualified(created->schema, created->name);
}

std::string SchemaPrefix(const Catalog& catalog, absl::string_view extension) {
  const ExtensionDefinition* const created = CreatedExtension(catalog, extension);
  if (created == nullptr || HasExtensionIn(catalog, extension, "")) return "";
  return QuoteIdentifier(created->schema) + ".";
}

std::string ShownName(const Catalog& catalog, const Type& type) {
  if (!type.definition || type.definition->oid == 0) {
    const bool hidden = ExtensionOf(type).empty() && IsHiddenType(catalog, type.id);
    return (hidden ? "pg_catalog." : SchemaPrefix(catalog, ExtensionOf(type))) + TypeName(type);
  }
  const TypeDefinition& defined = *type.definition;
  return absl::StrCat(IsOnSearchPath(catalog, type) ? QuoteIdentifier(defined.name)
                                                    : QuoteQualified(defined.schema, defined.name),
                      OidOf(type) == defined.oid ? "" : "[]");
}

bool IsOnSearchPath(const Catalog& catalog, const Routine& routine) {
  if (routine.temporary()) return false;
  for (const std::string& schema : catalog.search_path()) {
    if (schema == routine.schema) return true;
    for (const Routine* const other : catalog.FindRoutines(schema, routine.name)) {
      if (other->InputTypes() == routine.InputTypes()) return false;
    }
  }
  return false;
}

std::string ShownName(const Catalog& catalog, const Routine& routine) {
  return IsOnSearchPath(catalog, routine) ? QuoteIdentifier(routine.name)
                                          : QuoteQualified(routine.schema, routine.name);
}

std::string CastName(const Catalog& catalog, const Type& type) {
  // "character" and "bit" would be read back with length 1.
  const bool padded = type.id == TypeId::kBpchar || type.id == TypeId::kBit;
  if (!padded || type.modifier >= 0 || type.definition) return ShownName(catalog, type);
  return absl::StrCat(type.id == TypeId::kBit ? "\"bit\"" : "bpchar", type.array ? "[]" : "");
}

}  // namespace sql
