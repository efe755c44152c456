#include "sql/services/backup/rights/timeline.h"

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/rights/privileges.h"

namespace sql::backup {

const Role* Timeline::PresentRole(const Role& old) const {
  if (!follows_ids() || old.name == kBootstrapRole) return now->FindRole(old.name);
  // The id of a role that release 0.1.0 created can be used again.
  return dropped->contains(old.id) ? nullptr : ObjectAs<Role>(now->Find(old.id));
}

const Object* Timeline::LastRecord(const Object& old) const {
  if (!follows_ids()) return nullptr;
  if (const Object* const present = now->Find(old.id)) return present;
  const auto last = dropped->find(old.id);
  return last != dropped->end() ? last->second.get() : nullptr;
}

std::vector<const Object*> Timeline::LimitsOf(const Object& old) const {
  std::vector<const Object*> limits;
  if (const Object* const last = LastRecord(old)) limits.push_back(last);
  if (!now->enforces_rights() || !old.is_relation()) return limits;
  const Object* const namesake =
      now->objects().Find({NameSpace::kRelation, tables_database, old.schema, old.name});
  if (namesake != nullptr && namesake->kind == old.kind && namesake != LastRecord(old))
    limits.push_back(namesake);
  return limits;
}

std::string Mention(const Catalog& catalog, const Object& object) {
  return absl::StrCat(std::string(SecurableOf(catalog, object).noun), " \"", object.schema,
                      object.schema.empty() ? "" : ".", object.name, "\"");
}

std::string MentionRole(const Catalog& catalog, ObjectId role) {
  if (role == ObjectId()) return "PUBLIC";
  const Object* const found = catalog.Find(role);
  if (found == nullptr) return "a dropped role";
  return absl::StrCat("role \"", found->name.empty() ? std::string(kBootstrapRole) : found->name,
                      "\"");
}

bool IsPredefinedRole(ObjectId role) {
  return role >= IdOfRole(0) && role < IdOfRole(kFirstTableId);
}

bool LendsRights(const Object& object) {
  if (const Routine* const routine = object.As<Routine>()) return routine->security_definer;
  const Table* const table = object.As<Table>();
  return table != nullptr && table->view && !table->view->security_invoker.value_or(false);
}

}  // namespace sql::backup
