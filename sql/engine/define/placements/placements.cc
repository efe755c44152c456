#include "sql/engine/define/placements/placements.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/define/errors.h"

namespace sql {
namespace {

absl::Status RequirePlacement(const Catalog& catalog, const std::string& name) {
  if (FindPlacement(catalog, name) != nullptr) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kUndefinedObject,
                   .message = absl::StrCat("placement ", define::Quoted(name), " does not exist"),
                   .hint = "isochron.named_placements lists the placements."});
}

// Replaces the placement `name` by `added`, which may be null.
CatalogChanges ReplacePlacement(const Catalog& catalog, const std::string& name,
                                const NamedPlacement* added) {
  const auto keeper = std::make_shared<DatabaseDefinition>(*catalog.FindDatabase(kInitialDatabase));
  std::erase_if(keeper->placements,
                [&name](const NamedPlacement& one) { return one.name == name; });
  if (added != nullptr) keeper->placements.push_back(*added);
  std::ranges::sort(keeper->placements, {}, &NamedPlacement::name);
  return {{kInitialDatabase, keeper}};
}

}  // namespace

absl::StatusOr<CatalogChanges> CreatePlacement(const Catalog& catalog,
                                               const NamedPlacement& placement) {
  if (FindPlacement(catalog, placement.name) != nullptr) {
    return define::Error(sqlstate::kDuplicateObject, "placement ", define::Quoted(placement.name),
                         " already exists");
  }
  return ReplacePlacement(catalog, placement.name, &placement);
}

absl::StatusOr<CatalogChanges> AlterPlacement(const Catalog& catalog,
                                              const NamedPlacement& placement) {
  RETURN_IF_ERROR(RequirePlacement(catalog, placement.name));
  return ReplacePlacement(catalog, placement.name, &placement);
}

absl::StatusOr<CatalogChanges> DropPlacement(const Catalog& catalog, const std::string& name) {
  RETURN_IF_ERROR(RequirePlacement(catalog, name));
  const std::vector<std::string> users = UsersOfPlacements(catalog)[name];
  if (users.empty()) return ReplacePlacement(catalog, name, nullptr);
  return SqlError({.sqlstate = sqlstate::kDependentObjects,
                   .message = absl::StrCat("cannot drop placement ", define::Quoted(name),
                                           " because other objects depend on it"),
                   .detail = absl::StrCat("It is used by ", absl::StrJoin(users, ", "), "."),
                   .hint = "Give them another placement, or RESET it."});
}

namespace define {

absl::Status RequireRightToPlace(const Editor& editor) {
  return RequireClusterPrivilege(editor.rights(), editor.catalog(), ClusterPrivilege::kPlace);
}

absl::Status UsePlacement(const std::string& name, Editor* editor) {
  RETURN_IF_ERROR(RequireRightToPlace(*editor));
  if (name.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(RequirePlacement(editor->original(), name));
  editor->Edit<DatabaseDefinition>(kInitialDatabase);
  return absl::OkStatus();
}

absl::Status PlaceTable(const std::vector<syntax::StorageParameter>& written, Table* table,
                        Editor* editor) {
  for (const syntax::StorageParameter& parameter : written) {
    if (parameter.name != kPlacementParameter) continue;
    if (table->interleave_in) {
      return Error(sqlstate::kWrongObjectType, "cannot set the placement of interleaved table ",
                   Quoted(table->name), ": set it on ",
                   Quoted(editor->Find(*table->interleave_in)->name));
    }
    RETURN_IF_ERROR(UsePlacement(parameter.value, editor));
    table->placement = parameter.value;
  }
  const NamedPlacement* const placement = PlacementOf(editor->original(), *table);
  for (const syntax::StorageParameter& parameter : written) {
    const bool overridden = parameter.name == "replicas" || parameter.name == "zones" ||
                            parameter.name == "leader_zone";
    if (placement == nullptr || !overridden || parameter.value.empty() || parameter.value == "0")
      continue;
    return Error(sqlstate::kInvalidParameter, "cannot set ", parameter.name, " of table ",
                 Quoted(table->name), ", which has the placement ", Quoted(placement->name));
  }
  return absl::OkStatus();
}

absl::Status PlaceIndex(const std::vector<syntax::StorageParameter>& written, bool primary,
                        Index* index, Editor* editor) {
  for (const syntax::StorageParameter& parameter : written) {
    if (parameter.name != kPlacementParameter) continue;
    RETURN_IF_ERROR(UsePlacement(parameter.value, editor));
    index->placement = parameter.value;
  }
  if (index->placement.empty() || (!primary && index->interleave_depth == 0))
    return absl::OkStatus();
  return Error(sqlstate::kWrongObjectType, primary ? "a primary key" : "an interleaved index",
               " lies among the rows of its table: set the placement on the table");
}

bool ResetsPlacement(const std::vector<syntax::StorageParameter>& written) {
  return std::ranges::any_of(written, [](const syntax::StorageParameter& parameter) {
    return parameter.name == kPlacementParameter;
  });
}

}  // namespace define
}  // namespace sql
