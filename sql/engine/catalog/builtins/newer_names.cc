#include "sql/engine/catalog/builtins/newer_names.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/types/absent_types.h"

namespace sql {
namespace {

constexpr char kAbsentRelations[] =
    "pg_backend_memory_contexts pg_config pg_hba_file_rules pg_ident_file_mappings pg_largeobject "
    "pg_shmem_allocations pg_stat_recovery_prefetch pg_stat_xact_all_tables "
    "pg_stat_xact_sys_tables pg_stat_xact_user_tables pg_statistic";

// The owner of a schema can replace all that a user takes from it anyway. But a monitoring tool
// takes only names with "pg_", and "$user" puts a schema on the path that nobody has chosen.
bool IsOfChosenSchemasOwner(const Catalog& catalog, const Object& own, const Rights& owner) {
  if (own.name.starts_with("pg_") || own.schema == catalog.scope().user) return false;
  const Object* const schema = catalog.FindSchema(own.schema);
  return schema != nullptr && owner.Owns(*schema);
}

}  // namespace

bool MayHideNewerName(const Catalog& catalog, const Object& own, uint32_t author) {
  const std::vector<std::string>& path = catalog.lookup_path();
  if (!own.temporary() &&
      std::ranges::find(path, own.schema) < std::ranges::find(path, "pg_catalog"))
    return true;
  catalog.NoteUseOfAll();  // Any change of the catalog may be one of a membership or an owner.
  if (std::ranges::any_of(catalog.extensions(), &ExtensionDefinition::in_script)) return false;
  const Rights owner(catalog, OwnerOf(catalog, own));
  if (!catalog.enforces_rights() || owner.is_superuser()) return true;
  if (owner.role() == nullptr) return false;
  if (OidOf(*owner.role()) == author) return true;
  const Rights user(catalog);
  if (user.role() == nullptr) return false;
  if (owner.IsMemberOf(user.role()->id)) return true;
  // A role with CREATEROLE can make a superuser its member.
  if (own.temporary() || user.is_superuser()) return false;
  return user.IsMemberOf(owner.role()->id) || IsOfChosenSchemasOwner(catalog, own, owner);
}

bool MayHideNewerName(const Catalog& catalog, const Object& own) {
  return MayHideNewerName(catalog, own, catalog.scope().author);
}

bool HasNameOfAbsentRelation(const Object& own) {
  return own.name.starts_with("pg_") && own.kind != Object::Kind::kSystemView &&
         absl::c_linear_search(absl::StrSplit(kAbsentRelations, ' '), own.name);
}

bool HasNameOfBuiltInType(const Catalog& catalog, const Table& own) {
  if (HasNameOfAbsentRelation(own)) return true;
  absl::string_view element = own.name;
  const bool is_array = absl::ConsumePrefix(&element, "_");
  if (const std::optional<TypeId> id = FindType(element))
    return is_array || IsNewerName(SinceOf(*id));
  if (element == "int2vector" || element == "oidvector" || FindAbsentType(element) != nullptr)
    return true;
  if (own.name == "any" ||
      std::ranges::count(kSignatureTypes, absl::string_view(own.name), &SignatureType::name) > 0)
    return true;
  const std::optional<TypeId> of_extension = FindExtensionType(element);
  for (const std::string& schema : catalog.lookup_path()) {
    if (schema == own.schema) break;
    if (catalog.builtins().FindView(schema, own.name) != nullptr ||
        (of_extension && HasExtensionIn(catalog, ExtensionOf(*of_extension), schema)))
      return true;
  }
  return false;
}

bool IsHiddenType(const Catalog& catalog, TypeId id) {
  if (!IsNewerName(SinceOf(id))) return false;
  const Table* const own = catalog.FindType("", std::string(ShortTypeName(id)));
  if (own == nullptr || !MayHideNewerName(catalog, *own)) return false;
  return std::ranges::none_of(own->columns,
                              [id](const Column& column) { return column.type.id == id; });
}

}  // namespace sql
