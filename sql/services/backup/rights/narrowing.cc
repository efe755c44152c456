#include "sql/services/backup/rights/narrowing.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/services/backup/rights/acls.h"
#include "sql/services/backup/rights/entrances.h"
#include "sql/services/backup/rights/merging.h"
#include "sql/services/backup/rights/policies.h"

namespace sql::backup {
namespace {

bool SameSettings(const DatabaseDefinition& a, const DatabaseDefinition& b) {
  const auto own_settings = [](const DatabaseDefinition& database) {
    std::set<std::vector<std::string>> settings;
    for (const StoredSetting& one : database.settings) {
      if (!one.every_database) settings.insert({one.role, one.name, one.value});
    }
    return settings;
  };
  return own_settings(a) == own_settings(b) && a.connection_limit == b.connection_limit;
}

// Returns the ACLs of `newer` under the keys that the same columns have in `table`.
Acls AclsByColumnName(const Table& newer, const Table& table) {
  Acls acls;
  if (newer.acls.contains(CommentKey())) acls[CommentKey()] = newer.acls.at(CommentKey());
  for (const Column& column : newer.columns) {
    const std::optional<size_t> own = table.FindColumn(column.name);
    const auto acl = newer.acls.find(CommentKey(column.id));
    if (own && acl != newer.acls.end()) acls[CommentKey(table.columns[*own].id)] = acl->second;
  }
  return acls;
}

class RightsNarrower {
 public:
  RightsNarrower(const Timeline* time, const Renumbering* ids, const Catalog* draft, Notes* notes)
      : time_(*time), draft_(*draft), notes_(*notes), ids_(*ids) {
    if (time->follows_ids()) of_limits_ = *ids;
  }

  // `object` is `old` with its new ids.
  void Narrow(const Object& old, Object* object);
  void FollowRoles(DatabaseDefinition* database);
  void NoteBuiltInGrants(const Object& database);
  void NoteUnknown();

 private:
  void NarrowTo(const Object& old, const Object& limit, Object* object);
  // Returns nullopt for a part of a database that has no stored ACL.
  std::optional<Acl> AclUnder(const Object& object, const std::string& key) const;
  Acl InitialPartOf(const Object& object, const std::string& key, Acl acl) const;
  void NarrowAcl(const Object& limit, const std::string& key, Object* object);
  // Whether the ACL of a column or of default privileges is the initial one.
  bool NeedsNoRecord(const Object& object, const std::string& key, const Acl& acl) const;
  void AddNewerRestriction(const std::string& key, const Acl& acl, Object* database);

  const Timeline& time_;
  const Catalog& draft_;
  Notes& notes_;
  const Renumbering& ids_;
  Renumbering of_limits_;  // It maps the ids that newer records have.
  // The returning objects of which no newer record is known, unless their database is one of them.
  std::vector<std::string> unknown_;
};

void RightsNarrower::Narrow(const Object& old, Object* object) {
  for (const Object* limit : time_.LimitsOf(old)) NarrowTo(old, *limit, object);
  if (!time_.follows_ids()) return;
  const Object* const last = time_.LastRecord(old);
  if (last == nullptr) {
    const bool with_database = time_.LastRecord(*time_.then->Find(old.database)) == nullptr;
    if (old.kind == Object::Kind::kDatabase || !with_database)
      unknown_.push_back(Mention(draft_, *object));
  } else if (LendsRights(old) && last->revision != old.revision) {
    notes_.push_back(Mention(draft_, *object) +
                     " has changed since, and its old definition runs with its owner's rights");
  } else if ((old.kind == Object::Kind::kRoutine || old.kind == Object::Kind::kView) &&
             last->revision != old.revision) {
    // A policy or a view may rely on it to hide something.
    notes_.push_back(Mention(draft_, *object) + " has changed since, and has its old definition");
  } else if (const auto* const database = old.As<DatabaseDefinition>()) {
    if (time_.now->Find(object->id) == nullptr &&
        !SameSettings(*database, *last->As<DatabaseDefinition>()))
      notes_.push_back(Mention(draft_, *object) + " has the settings and limits of that time");
  }
}

void RightsNarrower::NarrowTo(const Object& old, const Object& limit, Object* object) {
  of_limits_.Add(limit.id, object->id);
  const std::shared_ptr<Object> newer = CopyObject(limit);
  of_limits_.Apply(newer.get());
  newer->owner = {.id = of_limits_.Map(limit.owner.id), .name = limit.owner.name};
  if (&limit != time_.LastRecord(old))
    newer->acls = AclsByColumnName(*newer->As<Table>(), *object->As<Table>());
  std::set<std::string> keys = {CommentKey()};
  for (const auto& [key, acl] : object->acls) keys.insert(key);
  for (const std::string& key : keys) NarrowAcl(*newer, key, object);
  if (object->kind == Object::Kind::kDatabase) {
    for (const auto& [key, acl] : newer->acls) {
      if (!keys.contains(key)) AddNewerRestriction(key, acl, object);
    }
  }
  Table* const table = object->As<Table>();
  if (table == nullptr) return;
  const Table* const newer_table = limit.As<Table>();
  CHECK(newer_table != nullptr);  // A limit has the kind of its object.
  NarrowPolicies({time_.now, &draft_, old.As<Table>(), newer_table, &of_limits_}, table, &notes_);
  if (table->audit >= newer_table->audit) return;
  table->audit = newer_table->audit;
  notes_.push_back(Mention(draft_, *table) + " has the auditing that was turned on since");
}

std::optional<Acl> RightsNarrower::AclUnder(const Object& object, const std::string& key) const {
  if (const auto stored = object.acls.find(key); stored != object.acls.end()) return stored->second;
  if (key == CommentKey()) return InitialAcl(SecurableOf(draft_, object));
  return std::nullopt;
}

Acl RightsNarrower::InitialPartOf(const Object& object, const std::string& key, Acl acl) const {
  for (Grant& grant : acl)
    Withdraw(static_cast<PrivilegeSet>(~InitialPart(draft_, object, key, grant)), &grant);
  TidyAcl(ObjectId(), &acl);
  return acl;
}

void RightsNarrower::NarrowAcl(const Object& limit, const std::string& key, Object* object) {
  Acl acl = AclUnder(*object, key).value_or(Acl());
  Acl allowed = AclUnder(limit, key).value_or(InitialPartOf(*object, key, acl));
  const bool is_own = key == CommentKey() || object->kind != Object::Kind::kDatabase;
  if (is_own && key != CommentKey()) {  // A privilege on a table covers its columns.
    for (const Grant& grant : AclUnder(limit, CommentKey()).value_or(Acl()))
      allowed.push_back(grant);
  }
  const ObjectId owner = is_own ? OwnerOf(draft_, *object) : ObjectId();
  bool changed = false;
  for (Grant& grant : acl) {
    if (is_own && grant.grantee == owner) continue;
    const Grant still = GrantedTo(allowed, grant.grantee);
    const auto lost = static_cast<PrivilegeSet>(grant.privileges & ~still.privileges);
    const auto options = static_cast<PrivilegeSet>(grant.options & ~still.options & ~lost);
    for (const auto& [what, privileges] :
         {std::pair("", lost), {"the grant option of ", options}}) {
      if (privileges == 0) continue;
      notes_.push_back(absl::StrCat("left out ", what,
                                    MentionGrant(draft_, *object, key, grant.grantee, privileges),
                                    ", which is no longer granted"));
      changed = true;
    }
    Withdraw(lost, &grant);
    grant.options &= still.options;
  }
  if (!changed) return;
  TidyAcl(owner, &acl);
  object->acls[key] = acl;
  if (NeedsNoRecord(*object, key, acl)) object->acls.erase(key);
}

bool RightsNarrower::NeedsNoRecord(const Object& object, const std::string& key,
                                   const Acl& acl) const {
  const std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key);
  if (!defaults) return acl.empty() && key.starts_with(static_cast<char>(CommentOn::kColumn));
  if (defaults->schema != ObjectId()) return acl.empty();
  return acl == InitialPartOf(object, key, acl) &&
         GrantedTo(acl, defaults->creator).privileges == AllPrivileges(defaults->kind) &&
         GrantedTo(acl, ObjectId()).privileges == PublicPrivileges(defaults->kind);
}

// A built-in thing or a default had no ACL then, and may have lost an initial privilege since.
void RightsNarrower::AddNewerRestriction(const std::string& key, const Acl& acl, Object* database) {
  const std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key);
  const bool is_known =
      !defaults || (defaults->schema == ObjectId() && draft_.Find(defaults->creator) != nullptr);
  const Object* const existing = time_.now->Find(database->id);
  if (!is_known || IsClusterAcl(key) || (existing != nullptr && existing->acls.contains(key)))
    return;
  database->acls[key] = InitialPartOf(*database, key, acl);
  notes_.push_back(absl::StrCat("the privileges on ", MentionAcl(draft_, *database, key),
                                " have changed since, and only those of both times return"));
}

// Settings name their roles.
void RightsNarrower::FollowRoles(DatabaseDefinition* database) {
  for (StoredSetting& setting : std::exchange(database->settings, {})) {
    const Role* const old = time_.then->FindRole(setting.role);
    const Object* const role =
        old != nullptr && ids_.Has(old->id) ? draft_.Find(ids_.Map(old->id)) : nullptr;
    if (role != nullptr) {
      setting.role = role->name;
    } else if (old != nullptr && time_.follows_ids()) {
      notes_.push_back(absl::StrCat("left out the setting ", setting.name,
                                    " of the dropped role \"", old->name, "\""));
      continue;
    }
    database->settings.push_back(std::move(setting));
  }
}

// Such a grant is a power over this cluster, and another cluster gave it.
void RightsNarrower::NoteBuiltInGrants(const Object& database) {
  if (time_.follows_ids() || !time_.now->enforces_rights()) return;
  for (const auto& [key, acl] : database.acls) {
    if (!key.starts_with('B') && !key.starts_with(static_cast<char>(CommentOn::kSystemView)))
      continue;
    for (const Grant& grant : acl) {
      if (InitialPart(draft_, database, key, grant) != 0) continue;
      if (grant.grantee != ObjectId() && time_.now->Find(grant.grantee) == nullptr) continue;
      notes_.push_back("restored " +
                       MentionGrant(draft_, database, key, grant.grantee, grant.privileges));
    }
  }
}

void RightsNarrower::NoteUnknown() {
  if (unknown_.empty()) return;
  notes_.push_back(absl::StrCat("the history no longer tells what was revoked before the drop of ",
                                absl::StrJoin(unknown_, ", ")));
}

}  // namespace

void SettleRights(const Timeline& time, const Returning& objects, const Renumbering& ids,
                  CatalogChanges* changes, Notes* notes) {
  if (time.scope == Timeline::Scope::kCluster) MergeRoles(time, ids, changes, notes);
  const std::shared_ptr<const Catalog> draft = time.now->With(Catalog::kFirstDraft, *changes);
  RightsNarrower narrower(&time, &ids, draft.get(), notes);
  for (const CatalogChanges* returning : {&objects.created, &objects.merged}) {
    for (const auto& [id, planned] : *returning) {
      const Object* const old = time.then->Find(id);
      if (old == nullptr || old->kind == Object::Kind::kRole) continue;
      std::shared_ptr<const Object>& changed = changes->at(ids.Map(id));
      std::shared_ptr<Object> object = CopyObject(*changed);
      narrower.Narrow(*old, object.get());
      if (auto* const database = object->As<DatabaseDefinition>()) {
        narrower.FollowRoles(database);
        narrower.NoteBuiltInGrants(*database);
      }
      if (returning == &objects.merged) object = MergeRecord(time, *draft, id, *object, notes);
      changed = std::move(object);
    }
  }
  narrower.NoteUnknown();
  if (time.enforces()) GuardEntrances(time, objects, ids, changes, notes);
}

}  // namespace sql::backup
