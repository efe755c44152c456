#include "sql/services/backup/rights/merging.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/rights/acl_changes.h"
#include "sql/services/backup/rights/acls.h"

namespace sql::backup {
namespace {

class RecordMerger {
 public:
  RecordMerger(const Timeline* time, const Catalog* draft, ObjectId old_id, const Object& saved,
               Notes* notes)
      : draft_(*draft),
        notes_(*notes),
        saved_(CopyObject(saved)),
        merged_(CopyObject(*time->now->Find(saved.id))),
        is_same_(time->follows_ids() && old_id == saved.id),
        is_empty_(IsEmptyDatabase(*time->now, saved.database)) {}

  std::shared_ptr<Object> Merge();

 private:
  void MergeOwner();
  void MergeAcl(const std::string& key, const Acl& saved, Acl* acl);
  void MergeSettings(const DatabaseDefinition& saved, DatabaseDefinition* database);
  void MergeDatabase(const DatabaseDefinition& saved, DatabaseDefinition* database);

  const Catalog& draft_;
  Notes& notes_;
  const std::shared_ptr<Object> saved_;
  const std::shared_ptr<Object> merged_;
  const bool is_same_;  // The existing record is a later version of the saved one.
  const bool is_empty_;
};

std::shared_ptr<Object> RecordMerger::Merge() {
  MergeOwner();
  for (const auto& [key, saved] : saved_->acls) {
    const auto [entry, is_new] = merged_->acls.try_emplace(key, saved);
    if (!is_new) {
      MergeAcl(key, saved, &entry->second);
    } else if (!is_empty_ || is_same_) {
      notes_.push_back("restored the privileges on " + MentionAcl(draft_, *merged_, key));
    }
  }
  merged_->comments.insert(saved_->comments.begin(), saved_->comments.end());
  if (auto* const database = merged_->As<DatabaseDefinition>())
    MergeDatabase(*saved_->As<DatabaseDefinition>(), database);
  return merged_;
}

void RecordMerger::MergeOwner() {
  const ObjectId own = OwnerOf(draft_, *merged_);
  const ObjectId saved = OwnerOf(draft_, *saved_);
  if (!is_empty_ || is_same_) {
    if (own == saved) return;
    notes_.push_back(absl::StrCat("the existing ", Mention(draft_, *merged_), " keeps its owner, ",
                                  MentionRole(draft_, own)));
    define::GiveTo(draft_, own, saved_.get());
    return;
  }
  if (own != saved && own != BuiltInOwner(draft_)) {
    notes_.push_back(absl::StrCat("the existing ", Mention(draft_, *merged_), " passes from ",
                                  MentionRole(draft_, own), " to ", MentionRole(draft_, saved)));
  }
  define::GiveTo(draft_, saved, merged_.get());
  merged_->owner = saved_->owner;
}

void RecordMerger::MergeAcl(const std::string& key, const Acl& saved, Acl* acl) {
  const auto note = [&](const char* verb, ObjectId grantee, PrivilegeSet privileges) {
    if (privileges == 0) return;
    notes_.push_back(verb + MentionGrant(draft_, *merged_, key, grantee, privileges));
  };
  const Acl own = *acl;
  for (Grant& grant : *acl) {
    if (grant.grantee == grant.grantor) continue;
    const auto revoked = static_cast<PrivilegeSet>(InitialPart(draft_, *merged_, key, grant) &
                                                   ~GrantedTo(saved, grant.grantee).privileges);
    note("revoked ", grant.grantee, revoked);
    Withdraw(revoked, &grant);
  }
  for (Grant grant : saved) {
    const auto lacking = static_cast<PrivilegeSet>(~GrantedTo(own, grant.grantee).privileges);
    const auto revoked =
        static_cast<PrivilegeSet>(InitialPart(draft_, *merged_, key, grant) & lacking);
    note("left out ", grant.grantee, revoked);
    Withdraw(revoked, &grant);
    if (!is_empty_)
      note("granted ", grant.grantee, static_cast<PrivilegeSet>(grant.privileges & lacking));
    AddGrant(grant, acl);
  }
  TidyAcl(ObjectId(), acl);
  if (DefaultAclKey::Decode(key)) define::SortAcl(acl);
}

// The notes show no value, because it may be a secret.
void RecordMerger::MergeSettings(const DatabaseDefinition& saved, DatabaseDefinition* database) {
  for (const StoredSetting& setting : saved.settings) {
    if (setting.name == kFormerResultsSetting) continue;  // SettleResults() decides about it.
    const auto own = std::ranges::find_if(database->settings, [&](const StoredSetting& other) {
      return other.role == setting.role && other.every_database == setting.every_database &&
             other.name == setting.name;
    });
    const bool is_set = own != database->settings.end();
    if (is_set && own->value == setting.value) continue;
    if (!is_set && !is_same_) {
      database->settings.push_back(setting);
      continue;
    }
    notes_.push_back(
        absl::StrCat("left out the setting ", setting.name,
                     setting.role.empty() ? "" : absl::StrCat(" of role \"", setting.role, "\""),
                     setting.every_database ? "" : " in " + Mention(draft_, *database),
                     is_set ? ", which has another value" : ", which was reset since"));
  }
}

void RecordMerger::MergeDatabase(const DatabaseDefinition& saved, DatabaseDefinition* database) {
  MergeSettings(saved, database);
  if (is_empty_ && !saved.initial_schema) database->initial_schema = false;
  if (database->connection_limit < 0 && !is_same_)
    database->connection_limit = saved.connection_limit;
  if (saved.connection_limit >= 0 && database->connection_limit != saved.connection_limit)
    notes_.push_back("left out the connection limit of " + Mention(draft_, *database));
  std::vector<NamedPlacement>& placements = database->placements;
  for (const NamedPlacement& placement : saved.placements) {
    const auto own =
        std::ranges::lower_bound(placements, placement.name, {}, &NamedPlacement::name);
    if (own == placements.end() || own->name != placement.name) {
      placements.insert(own, placement);
    } else if (*own != placement) {
      notes_.push_back(absl::StrCat("left out placement \"", placement.name,
                                    "\", which has another definition"));
    }
  }
}

}  // namespace

bool IsEmptyDatabase(const Catalog& catalog, ObjectId database) {
  return catalog.objects().FindIn(ObjectSet::List::All(), [database](const Object& object) {
    return object.database == database && !object.schema.empty() && !object.temporary();
  }) == nullptr;
}

std::shared_ptr<Object> MergeRecord(const Timeline& time, const Catalog& draft, ObjectId old_id,
                                    const Object& saved, Notes* notes) {
  return RecordMerger(&time, &draft, old_id, saved, notes).Merge();
}

}  // namespace sql::backup
