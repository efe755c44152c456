#include "sql/services/backup/rights/roles.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/owners.h"
#include "sql/services/backup/rights/acls.h"

namespace sql::backup {
namespace {

// Returns the attributes that `role` has and `other` lacks.
std::vector<std::string> AttributesBeyond(const Role& role, const Role& other) {
  constexpr std::pair<bool Role::Attributes::*, const char*> kWords[] = {
      {&Role::Attributes::superuser, "SUPERUSER"},
      {&Role::Attributes::creates_databases, "CREATEDB"},
      {&Role::Attributes::creates_roles, "CREATEROLE"},
      {&Role::Attributes::bypasses_row_security, "BYPASSRLS"},
      {&Role::Attributes::replicates, "REPLICATION"},
      {&Role::Attributes::inherits, "INHERIT"}};
  std::vector<std::string> words;
  for (const auto& [has, word] : kWords) {
    if (role.attributes.*has && !(other.attributes.*has) && !other.attributes.superuser)
      words.emplace_back(word);
  }
  if (role.can_login && !other.can_login) words.emplace_back("LOGIN");
  return words;
}

// Whether the role has gained an attribute that overrides privileges or policies.
bool HasGainedPower(const Timeline& time, const Role& old, const Role& present) {
  const Role::Attributes& had = old.attributes;
  const Role::Attributes& has = present.attributes;
  return time.then->enforces_rights() && !had.superuser &&
         (has.superuser || (has.creates_roles && !had.creates_roles) ||
          (has.bypasses_row_security && !had.bypasses_row_security));
}

bool IsDirectMember(const Role& member, ObjectId group) {
  return std::ranges::count(member.memberships, group, &Role::Membership::role) > 0;
}

// Returns the old roles by their present ids.
std::map<ObjectId, const Role*> FindOldRoles(const Timeline& time) {
  std::map<ObjectId, const Role*> roles;
  for (const Role* old : time.then->roles()) {
    if (const Role* const present = time.PresentRole(*old)) roles[present->id] = old;
  }
  return roles;
}

// Returns "former_ada", and then "former2_ada".
std::string FormerName(const std::string& name, int number) {
  constexpr size_t kNameBytesMax = 63;
  std::string text = absl::StrCat("former", number > 1 ? absl::StrCat(number) : "", "_", name);
  size_t end = std::min(text.size(), kNameBytesMax);
  while ((static_cast<uint8_t>(text[end]) & 0xC0) == 0x80) --end;  // It is within a character.
  text.resize(end);
  return text;
}

class RolePlanner {
 public:
  RolePlanner(const Timeline* time, Returning* objects, Notes* notes)
      : time_(*time), objects_(*objects), notes_(*notes) {}

  void Plan();

 private:
  void FitOwner(Object* object);
  // Returns why the role may not own the object again, or null.
  const char* FindObjection(const Object& old, const Role& owner);
  void KeepRestricted(Table* table);
  // Returns the present roles that inherited from the group and no longer do, as they were.
  std::vector<const Role*> FindLostMembers(ObjectId group) const;
  void ForgetDroppedRoles(Object* object);
  void AddMissing(const Role& old);
  // Adds a stand-in under the old id `id`, or reuses an earlier one. Returns its name.
  const std::string& AddStandIn(ObjectId id, const std::string& name);
  void NoteAttributes(const Role& old, const Role& present);
  void NoteNewMembers(std::set<ObjectId> groups);
  bool whole() const { return time_.scope == Timeline::Scope::kCluster; }

  const Timeline& time_;
  const Catalog& then_ = *time_.then;
  const Catalog& now_ = *time_.now;
  Returning& objects_;
  Notes& notes_;
  CatalogChanges roles_;
  std::map<ObjectId, std::string> stand_ins_;
  std::set<std::string> new_names_;
};

void RolePlanner::Plan() {
  std::set<ObjectId> named;
  for (CatalogChanges* objects : {&objects_.created, &objects_.merged}) {
    for (auto& [id, original] : *objects) {
      const std::shared_ptr<Object> object = CopyObject(*original);
      FitOwner(object.get());
      if (Table* const table = object->As<Table>()) KeepRestricted(table);
      if (time_.scope == Timeline::Scope::kRecovery) ForgetDroppedRoles(object.get());
      named.insert(object->owner.id);
      for (const ObjectId role : RolesNamedBy(*object)) named.insert(role);
      original = object;
    }
  }
  std::set<ObjectId> groups;
  for (const Role* old : then_.roles()) {
    const Role* const present = time_.PresentRole(*old);
    if (present != nullptr) objects_.reused.Add(old->id, present->id);
    if (!whole() && !named.contains(old->id)) continue;
    if (present == nullptr) {
      AddMissing(*old);
    } else if (time_.enforces() && then_.enforces_rights()) {
      NoteAttributes(*old, *present);
      groups.insert(present->id);
    }
  }
  NoteNewMembers(std::move(groups));
  objects_.created.merge(roles_);
}

void RolePlanner::FitOwner(Object* object) {
  const Object* const old = then_.Find(object->id);
  if (old == nullptr || !time_.enforces()) return;
  // An existing database or schema keeps its present owner.
  if (objects_.merged.contains(old->id) && time_.follows_ids() && now_.Find(old->id) != nullptr)
    return;
  const Role* const recorded = then_.FindRole(old->owner);
  const Role* const owner =
      recorded != nullptr ? time_.PresentRole(*recorded) : now_.FindRole(old->owner.name);
  if (owner == nullptr) return;
  const char* const objection = FindObjection(*old, *owner);
  if (objection == nullptr) return;
  // No role has this id.
  const ObjectId stand_in(uint64_t{7} << 31 | OidOf(*owner));
  notes_.push_back(absl::StrCat(Mention(now_, *object), " belongs to the stand-in \"",
                                AddStandIn(stand_in, owner->name), "\", because role \"",
                                owner->name, "\" ", objection));
  define::GiveTo(then_, stand_in, object);
}

const char* RolePlanner::FindObjection(const Object& old, const Role& owner) {
  const Role* const recorded = then_.FindRole(old.owner);
  if (recorded != nullptr && LendsRights(old) && HasGainedPower(time_, *recorded, owner))
    return "would lend it more power than it had";
  bool has_passed_on = false;
  for (const Object* limit : time_.LimitsOf(old)) {
    const ObjectId heir = OwnerOf(now_, *limit);
    if (heir == owner.id) continue;
    if (!Rights(now_, owner.id).HasRightsOf(heir)) return "no longer owns it";
    has_passed_on = true;
  }
  if (has_passed_on) {
    notes_.push_back(
        absl::StrCat(Mention(now_, old), " has its owner of that time, \"", owner.name, "\""));
  }
  return nullptr;
}

// A role must not escape a restrictive policy because it is no longer in the policy's group.
void RolePlanner::KeepRestricted(Table* table) {
  for (Policy& policy : table->row_security.policies) {
    if (policy.permissive) continue;
    const std::vector<ObjectId> groups = policy.roles;
    for (const ObjectId group : groups) {
      for (const Role* member : FindLostMembers(group)) {
        if (std::ranges::count(policy.roles, member->id) > 0) continue;
        policy.roles.push_back(member->id);
        notes_.push_back(absl::StrCat("extended policy \"", policy.name, "\" on ",
                                      Mention(now_, *table), " to role \"", member->name,
                                      "\", which is no longer in ", MentionRole(then_, group)));
      }
    }
  }
}

std::vector<const Role*> RolePlanner::FindLostMembers(ObjectId group) const {
  const Role* const old_group = ObjectAs<Role>(then_.Find(group));
  if (old_group == nullptr) return {};
  const Role* const present_group = time_.PresentRole(*old_group);
  std::vector<const Role*> lost;
  for (const Role* old : then_.roles()) {
    const Role* const present = time_.PresentRole(*old);
    if (present == nullptr || old == old_group || old->attributes.superuser ||
        !Rights(then_, old->id).HasRightsOf(group))
      continue;
    if (present_group == nullptr || !now_.enforces_rights() ||
        !Rights(now_, present->id).HasRightsOf(present_group->id))
      lost.push_back(old);
  }
  return lost;
}

// Only an owner gets a stand-in in a recovery.
void RolePlanner::ForgetDroppedRoles(Object* object) {
  const auto is_gone = [&](ObjectId id) {
    const Role* const role = ObjectAs<Role>(then_.Find(id));
    return role != nullptr && id != object->owner.id && time_.PresentRole(*role) == nullptr;
  };
  for (auto& entry : object->acls) {
    std::erase_if(entry.second, [&](const Grant& grant) {
      if (!is_gone(grant.grantee) && !is_gone(grant.grantor)) return false;
      notes_.push_back(absl::StrCat(
          "left out ", MentionGrant(then_, *object, entry.first, grant.grantee, grant.privileges),
          ", because the grantee or the grantor was dropped"));
      return true;
    });
  }
  Table* const table = object->As<Table>();
  if (table == nullptr) return;
  std::vector<Policy>& policies = table->row_security.policies;
  for (Policy& policy : policies) {
    if (std::erase_if(policy.roles, is_gone) == 0) continue;
    notes_.push_back(absl::StrCat("left out policy \"", policy.name, "\" on ",
                                  Mention(now_, *table), " for the roles that were dropped"));
  }
  std::erase_if(policies, [](const Policy& policy) { return policy.roles.empty(); });
  DropOrphanedComments(table);
}

void RolePlanner::AddMissing(const Role& old) {
  const bool name_is_taken = now_.FindRole(old.name) != nullptr;
  if (whole() && !name_is_taken) {
    const auto role = std::make_shared<Role>(old);
    roles_[old.id] = role;
    if (time_.follows_ids()) {
      role->can_login = false;
      notes_.push_back(
          absl::StrCat("role \"", old.name, "\" was dropped since, and returns without login"));
    } else if (!then_.enforces_rights() && now_.enforces_rights() && old.attributes.superuser) {
      notes_.push_back(absl::StrCat("role \"", old.name, "\" returns as a superuser"));
    }
    return;
  }
  // The built-in owner takes the place of the bootstrap role.
  if (IsPredefinedRole(old.id) || old.name == kBootstrapRole) return;
  const std::string& name = AddStandIn(old.id, old.name);
  if (!time_.enforces()) return;
  notes_.push_back(absl::StrCat("role \"", old.name, "\" is missing",
                                name != old.name ? " and another has its name" : "",
                                ", so the stand-in \"", name, "\" has its objects and privileges"));
}

const std::string& RolePlanner::AddStandIn(ObjectId id, const std::string& name) {
  const auto [entry, is_new] = stand_ins_.try_emplace(id, name);
  std::string& chosen = entry->second;
  if (!is_new) return chosen;
  const Comments mark = {{CommentKey(), absl::StrCat("Stands in for the role ", name, ".")}};
  for (int number = 1;; chosen = FormerName(name, number++)) {
    const Role* const taken = now_.FindRole(chosen);
    if (taken != nullptr && taken->comments == mark) {
      objects_.reused.Add(id, taken->id);
      return chosen;
    }
    const Role* const old = then_.FindRole(chosen);
    if (taken == nullptr && (old == nullptr || old->id == id) && new_names_.insert(chosen).second)
      break;
  }
  const std::shared_ptr<Object> role =
      NewObject({.id = id, .schema = "", .name = chosen, .kind = Object::Kind::kRole});
  role->As<Role>()->attributes = Role::Attributes::None();
  if (time_.enforces()) role->comments = mark;
  roles_[id] = role;
  return chosen;
}

void RolePlanner::NoteAttributes(const Role& old, const Role& present) {
  if (old.name == kBootstrapRole) return;  // It is always a superuser.
  if (present.name != old.name)
    notes_.push_back(absl::StrCat("role \"", old.name, "\" is now \"", present.name, "\""));
  if (const std::vector<std::string> more = AttributesBeyond(present, old); !more.empty()) {
    notes_.push_back(absl::StrCat("role \"", present.name, "\" has ", absl::StrJoin(more, ", "),
                                  ", unlike at that time"));
  }
  const std::vector<std::string> less = AttributesBeyond(old, present);
  if (less.empty() || !whole()) return;
  notes_.push_back(
      absl::StrCat("left out ", absl::StrJoin(less, ", "), " of role \"", present.name, "\""));
}

// A member gets what returns to its groups. `groups` has present ids.
void RolePlanner::NoteNewMembers(std::set<ObjectId> groups) {
  const std::map<ObjectId, const Role*> old = FindOldRoles(time_);
  std::multimap<ObjectId, const Role*> members;
  for (const Role* role : now_.roles()) {
    for (const Role::Membership& membership : role->memberships)
      members.emplace(membership.role, role);
  }
  for (std::vector<ObjectId> pending(groups.begin(), groups.end()); !pending.empty();) {
    const ObjectId group = pending.back();
    pending.pop_back();
    for (auto each = members.lower_bound(group); each != members.upper_bound(group); ++each) {
      const Role& member = *each->second;
      if (!old.contains(member.id) || !IsDirectMember(*old.at(member.id), old.at(group)->id)) {
        notes_.push_back(absl::StrCat("role \"", member.name, "\" is a member of ",
                                      MentionRole(now_, group), ", unlike at that time"));
      } else if (groups.insert(member.id).second) {
        pending.push_back(member.id);
      }
    }
  }
}

// Whether the existing role can do more than it could in the backup.
bool HasGrown(const Timeline& time, const Role& old, const Role& present) {
  if (!time.then->enforces_rights() || old.attributes.superuser) return false;
  if (HasGainedPower(time, old, present)) return true;
  const std::map<ObjectId, const Role*> old_roles = FindOldRoles(time);
  const Rights had(*time.then, old.id);
  const Rights has(*time.now, present.id);
  return std::ranges::any_of(time.now->roles(), [&](const Role* group) {
    if (group->id == kDatabaseOwnerRole || !has.Reaches(group->id, /*as_admin=*/false))
      return false;
    const auto found = old_roles.find(group->id);
    return found == old_roles.end() || !had.Reaches(found->second->id, /*as_admin=*/false);
  });
}

// A new role must not get more from an existing group than it had. `role` has its new ids.
void CheckNewMemberships(const Timeline& time, const Role& old, Role* role, Notes* notes) {
  for (const Role::Membership& membership : old.memberships) {
    const Role* const group = ObjectAs<Role>(time.then->Find(membership.role));
    const Role* const present = group != nullptr ? time.PresentRole(*group) : nullptr;
    if (present == nullptr) continue;
    const std::string what =
        absl::StrCat("role \"", role->name, "\" in the existing role \"", present->name, "\"");
    if (HasGrown(time, *group, *present)) {
      std::erase_if(role->memberships,
                    [present](const Role::Membership& one) { return one.role == present->id; });
      notes->push_back("left out the membership of " + what);
    } else if (!IsPredefinedRole(present->id)) {
      notes->push_back("restored the membership of " + what);
    }
  }
}

// An existing role takes what it has not set. In the same cluster that was taken away on purpose.
void MergeLogin(const Timeline& time, const Role& old, Role* role, Notes* notes) {
  const auto merge = [&](const char* what, const auto& saved, const auto& unset, bool may_take,
                         auto* own) {
    if (saved == unset || saved == *own) return;
    const bool takes = *own == unset && may_take && !time.follows_ids();
    if (takes) *own = saved;
    notes->push_back(absl::StrCat(takes ? "restored the " : "left out the ", what,
                                  " of the existing role \"", role->name, "\""));
  };
  merge("password", old.verifier, std::string(), !HasGrown(time, old, *role), &role->verifier);
  const Role::Attributes none;
  const Role::Attributes& saved = old.attributes;
  merge("expiry date", saved.valid_until, none.valid_until, role->verifier == old.verifier,
        &role->attributes.valid_until);
  merge("connection limit", saved.connection_limit, none.connection_limit, true,
        &role->attributes.connection_limit);
}

// Only a group that the restore creates takes existing members. Another may have expelled them.
void MergeMemberships(const Timeline& time, const Renumbering& ids, const Role& old, Role* role,
                      Notes* notes) {
  for (const Role::Membership& membership : old.memberships) {
    const ObjectId group = ids.Map(membership.role);
    if (IsDirectMember(*role, group)) continue;
    const bool takes = time.now->Find(group) == nullptr && !time.follows_ids();
    if (takes) role->memberships.push_back({group, ids.Map(membership.grantor), membership.admin});
    notes->push_back(absl::StrCat(takes ? "restored" : "left out",
                                  " the membership of the existing role \"", role->name, "\" in ",
                                  MentionRole(*time.then, membership.role)));
  }
}

}  // namespace

void PlanRoles(const Timeline& time, Returning* objects, Notes* notes) {
  RolePlanner(&time, objects, notes).Plan();
}

void MergeRoles(const Timeline& time, const Renumbering& ids, CatalogChanges* changes,
                Notes* notes) {
  for (const Role* old : time.then->roles()) {
    const Role* const present = time.PresentRole(*old);
    const auto created = changes->find(ids.Map(old->id));
    if (present == nullptr) {
      if (created == changes->end() || created->second->As<Role>()->memberships.empty()) continue;
      const auto role = std::make_shared<Role>(*created->second->As<Role>());
      CheckNewMemberships(time, *old, role.get(), notes);
      created->second = role;
      continue;
    }
    const auto role = std::make_shared<Role>(*present);
    MergeLogin(time, *old, role.get(), notes);
    MergeMemberships(time, ids, *old, role.get(), notes);
    role->comments.insert(old->comments.begin(), old->comments.end());
    if (role->name == kBootstrapRole && time.enforces() && !time.now->enforces_rights())
      role->attributes.superuser = role->attributes.replicates = role->can_login = true;
    if (EncodeObject(*role) != EncodeObject(*present)) (*changes)[role->id] = role;
  }
}

}  // namespace sql::backup
