#include "sql/engine/plan/bind/namesakes.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/resolver/missing_overloads.h"
#include "sql/engine/plan/bind/table_expression.h"

namespace sql {
namespace {

bool HasBuiltInName(const Catalog& catalog, const Object& own) {
  if (const auto* const table = ObjectAs<Table>(&own)) return HasNameOfBuiltInType(catalog, *table);
  if (own.kind != Object::Kind::kRoutine) return false;
  if (StandsForMissingFunction(*own.As<Routine>()) || !MissingSignaturesOf(own.name).empty())
    return true;
  return std::ranges::any_of(catalog.lookup_path(), [&](const std::string& schema) {
    // An older function yields only in a call with named arguments or VARIADIC.
    return std::ranges::any_of(
        LibraryOf(&catalog).Named(schema, own.name), [](const Function* one) {
          return IsNewerName(one->since) || one->variadic || !one->parameters.empty();
        });
  });
}

uint32_t OidOfOwnerOf(const Catalog& catalog, const Object& object) {
  return static_cast<uint32_t>(OwnerOf(catalog, object).value());
}

}  // namespace

std::vector<Namesake> FindNamesakes(const Catalog& catalog) {
  std::vector<Namesake> found;
  // Until then, every role trusts all others.
  if (!catalog.enforces_rights()) return found;
  for (const std::string& schema : catalog.lookup_path()) {
    for (const Object* const own : catalog.ObjectsIn(schema)) {
      if (!HasBuiltInName(catalog, *own)) continue;
      found.push_back(
          {own->id, own->name, OidOfOwnerOf(catalog, *own), MayHideNewerName(catalog, *own)});
    }
  }
  return found;
}

bool NamesDependOnAuthor(const Catalog& catalog, uint32_t author) {
  const Role* const user = catalog.FindRole(catalog.scope().user);
  if (user != nullptr && OidOf(*user) == author) return false;
  return std::ranges::any_of(NamesakesOf(catalog), [author](const Namesake& one) {
    return one.owner == author && !one.hides;
  });
}

bool BodyReadsAlikeIn(const Catalog& catalog, const Routine& routine) {
  if (routine.statements) return true;  // Their names are resolved.
  return std::ranges::all_of(NamesakesOf(catalog), [&](const Namesake& one) {
    return !absl::StrContains(absl::AsciiStrToLower(routine.source), one.name) ||
           one.hides ==
               MayHideNewerName(catalog, *catalog.Find(one.id), OidOfOwnerOf(catalog, routine));
  });
}

}  // namespace sql
