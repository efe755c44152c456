#include "sql/services/backup/rights/entrances.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/services/backup/rights/acls.h"

namespace sql::backup {
namespace {

// A database or a schema. `catalog` has the scope of its database.
struct Entrance {
  const Catalog* catalog;
  const Object* object;  // May be null.

  bool is_database() const { return object->kind == Object::Kind::kDatabase; }
  bool Admits(ObjectId role) const {
    return object == nullptr || (Rights(*catalog, role).On(*object) &
                                 (is_database() ? privilege::kConnect : privilege::kUsage)) != 0;
  }
};

class EntranceGuard {
 public:
  EntranceGuard(const Timeline* time, const Returning* objects, const Renumbering* ids,
                const CatalogChanges& changes, Notes* notes)
      : time_(*time),
        objects_(*objects),
        ids_(*ids),
        draft_(time->now->With(Catalog::kFirstDraft, changes)),
        notes_(*notes) {
    for (const Role* old : time->then->roles()) old_ids_[ids->Map(old->id)] = old->id;
  }

  // Returns the object without the privileges of intruders, or null if they have none.
  std::shared_ptr<Object> Guard(const Object& old, const Object& object);

 private:
  // Returns the grantees through which an intruder gets privileges.
  std::set<ObjectId> FindExposed(const Object& old, const Object& object);
  // A new member of a group counts as the group did.
  bool WasAdmitted(const Entrance& from, const Rights& present) const;
  void AddExposed(const Entrance& from, const Entrance& to, std::set<ObjectId>* exposed);

  const Timeline& time_;
  const Returning& objects_;
  const Renumbering& ids_;
  const std::shared_ptr<const Catalog> draft_;
  Notes& notes_;
  std::map<ObjectId, ObjectId> old_ids_;
  // By the old database, the old schema and the new schema.
  std::map<std::tuple<ObjectId, std::string, std::string>, std::set<ObjectId>> exposed_;
  std::set<std::string> said_;
};

std::shared_ptr<Object> EntranceGuard::Guard(const Object& old, const Object& object) {
  const auto [entry, is_new] = exposed_.try_emplace({old.database, old.schema, object.schema});
  if (is_new) entry->second = FindExposed(old, object);
  const std::set<ObjectId>& exposed = entry->second;
  if (exposed.empty()) return nullptr;
  std::shared_ptr<Object> guarded = CopyObject(object);
  const Securable securable = SecurableOf(*draft_, object);
  guarded->acls.try_emplace(CommentKey(), InitialAcl(securable));
  bool changed = false;
  for (auto& [key, acl] : guarded->acls) {
    for (Grant& grant : acl) {
      if (grant.grantee == securable.owner || !exposed.contains(grant.grantee)) continue;
      notes_.push_back(absl::StrCat(
          "left out ", MentionGrant(*draft_, object, key, grant.grantee, grant.privileges),
          ", because its new schema or database admits more roles"));
      Withdraw(grant.privileges, &grant);
      changed = true;
    }
    TidyAcl(securable.owner, &acl);
  }
  return changed ? guarded : nullptr;
}

std::set<ObjectId> EntranceGuard::FindExposed(const Object& old, const Object& object) {
  const Catalog then(*time_.then, {.database = old.database});
  const Catalog draft(*draft_, {.database = object.database});
  const Object* const old_schema = then.FindSchema(old.schema);
  const Object* const schema = draft.FindSchema(object.schema);
  const bool same_database = objects_.created.contains(old.database) ||
                             (time_.follows_ids() && old.database == object.database);
  std::set<ObjectId> exposed;
  if (!same_database)
    AddExposed({&then, then.Find(old.database)}, {&draft, draft.Find(object.database)}, &exposed);
  if (old_schema == nullptr || schema == nullptr) return exposed;
  const bool same_schema =
      (same_database && schema->id == old_schema->id) ||
      (objects_.created.contains(old_schema->id) && schema->id == ids_.Map(old_schema->id));
  if (!same_schema) AddExposed({&then, old_schema}, {&draft, schema}, &exposed);
  return exposed;
}

bool EntranceGuard::WasAdmitted(const Entrance& from, const Rights& present) const {
  const auto was_admitted = [&](ObjectId role) {
    const auto old = old_ids_.find(role);
    if (old == old_ids_.end()) return false;
    const bool is_own = role == present.role()->id;
    return (is_own || !Rights(*time_.then, old->second).is_superuser()) && from.Admits(old->second);
  };
  return !time_.then->enforces_rights() || from.Admits(ObjectId()) ||
         std::ranges::any_of(present.inherited(), was_admitted);
}

void EntranceGuard::AddExposed(const Entrance& from, const Entrance& to,
                               std::set<ObjectId>* exposed) {
  const ObjectId database = from.catalog->scope().database;
  const Catalog now(*time_.now, {.database = database});
  const bool still_exists = time_.follows_ids() && now.Find(database) != nullptr;
  const Entrance today{&now, still_exists ? now.Find(from.object->id) : nullptr};
  const bool is_built_in = from.object->id.value() < kFirstTableId;
  const bool was_merged = objects_.merged.contains(is_built_in ? database : from.object->id);
  const auto test = [&](ObjectId role) {
    const Rights rights(*to.catalog, role);
    if (rights.is_superuser() || !to.Admits(role)) return;
    if (WasAdmitted(from, rights) && today.Admits(role)) return;
    if (!was_merged) {
      exposed->insert(ObjectId());
      exposed->insert(rights.inherited().begin(), rights.inherited().end());
      return;
    }
    const std::string note = absl::StrCat(MentionRole(*draft_, role), " may use ",
                                          Mention(*draft_, *to.object), ", unlike at that time");
    if (said_.insert(note).second) notes_.push_back(note);
  };
  test(ObjectId());
  for (const Role* role : draft_->roles()) {
    if (!IsPredefinedRole(role->id) && (role->can_login || !to.is_database())) test(role->id);
  }
}

}  // namespace

void GuardEntrances(const Timeline& time, const Returning& objects, const Renumbering& ids,
                    CatalogChanges* changes, Notes* notes) {
  EntranceGuard guard(&time, &objects, &ids, *changes, notes);
  for (const auto& [id, created] : objects.created) {
    const Object* const old = time.then->Find(id);
    if (old == nullptr || old->is_type() || (!old->is_relation() && !LendsRights(*old))) continue;
    std::shared_ptr<const Object>& object = changes->at(ids.Map(id));
    if (const std::shared_ptr<Object> guarded = guard.Guard(*old, *object)) object = guarded;
  }
}

}  // namespace sql::backup
