#include "sql/services/backup/reach.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/selection.h"

namespace sql::backup {
namespace {

const Object* FindFollowed(const Catalog& catalog, ObjectId id) {
  if (id == ObjectId()) return nullptr;
  const Object* const database = catalog.FindDatabase(id);
  return database != nullptr ? database : catalog.FindTable(id);
}

std::string NameInScope(const Object& table) {
  return absl::StrCat(table.schema == "public" ? "" : QuoteIdentifier(table.schema) + ".",
                      QuoteIdentifier(table.name));
}

}  // namespace

ScopeFollower::ScopeFollower(pb::Scope scope, pb::Reach reach)
    : scope_(std::move(scope)), reach_(std::move(reach)) {
  reach_.mutable_tables()->Resize(scope_.tables_size(), 0);
}

ScopeFollower::ScopeFollower(const pb::Manifest& backup)
    : ScopeFollower(backup.scope(),
                    backup.reaches().empty() ? pb::Reach() : *backup.reaches().rbegin()) {
  for (const uint64_t id : backup.partitions()) partitions_.emplace(id);
}

void ScopeFollower::SavePartitions(pb::Manifest* backup) const {
  backup->clear_partitions();
  for (const ObjectId id : partitions_) backup->add_partitions(id.value());
}

bool ScopeFollower::Advance(const Catalog& catalog) {
  if (scope_.database().empty()) return false;
  const std::string before = reach_.SerializeAsString();
  std::set<ObjectId> others;
  for (const uint64_t id : reach_.others()) others.emplace(id);
  for (const auto& [name, id] : Named()) others.insert(id);
  const Object* const database = catalog.FindDatabase(scope_.database());
  if (database != nullptr && database->id != kTemplateDatabase)
    reach_.set_database(database->id.value());
  for (int i = 0; i < scope_.tables_size(); ++i) {
    if (const Table* table = FindScopeTable(catalog, ObjectId(reach_.database()), scope_.tables(i)))
      reach_.set_tables(i, table->id.value());
  }
  for (const auto& [name, id] : Named()) others.insert(id);
  FollowPartitions(catalog, &others);
  for (const auto& [name, id] : Named()) others.erase(id);
  reach_.clear_others();
  for (const ObjectId id : others) {
    if (id != ObjectId()) reach_.add_others(id.value());
  }
  return reach_.SerializeAsString() != before;
}

bool ScopeFollower::ForgetDropped(const Catalog& catalog) {
  auto& others = *reach_.mutable_others();
  const auto is_dropped = [&](uint64_t id) {
    return FindFollowed(catalog, ObjectId(id)) == nullptr;
  };
  const int before = others.size();
  others.erase(std::remove_if(others.begin(), others.end(), is_dropped), others.end());
  return others.size() < before;
}

void ScopeFollower::FollowPartitions(const Catalog& catalog, std::set<ObjectId>* others) {
  for (const ObjectId id : partitions_) {
    const Table* const table = catalog.FindTable(id);
    if (table == nullptr) continue;
    const auto is_followed = [&](ObjectId parent) {
      return partitions_.contains(parent) || others->contains(parent);
    };
    if (table->partition ? !is_followed(table->partition->parent)
                         : std::ranges::none_of(table->parents, is_followed))
      others->insert(id);
  }
  partitions_.clear();
  for (const ObjectId id : *others) {
    const Table* const root = ObjectAs<Table>(FindFollowed(catalog, id));
    if (root == nullptr) continue;
    for (const Table* table : WithTablesBelow(catalog, *root)) {
      if (table != root) partitions_.insert(table->id);
    }
  }
}

std::vector<std::pair<std::string, ObjectId>> ScopeFollower::Named() const {
  if (scope_.database().empty()) return {};
  if (scope_.tables().empty()) return {{scope_.database(), ObjectId(reach_.database())}};
  std::vector<std::pair<std::string, ObjectId>> named;
  named.reserve(scope_.tables_size());
  for (int i = 0; i < scope_.tables_size(); ++i)
    named.emplace_back(scope_.tables(i), ObjectId(reach_.tables(i)));
  return named;
}

std::vector<pb::Scope> ScopeFollower::Parts(const Catalog& catalog) const {
  if (scope_.database().empty()) return {scope_};
  std::vector<std::pair<std::string, ObjectId>> members = Named();
  for (const uint64_t id : reach_.others()) members.emplace_back("", ObjectId(id));
  std::vector<pb::Scope> parts;
  for (const auto& [name, id] : members) {
    const Object* const object = FindFollowed(catalog, id);
    const Object* const home = object != nullptr ? catalog.FindDatabase(object->database) : nullptr;
    if (home == nullptr) continue;
    auto part = std::ranges::find(parts, home->name, &pb::Scope::database);
    if (part == parts.end()) part = parts.emplace(part);
    part->set_database(home->name);
    if (object == home) continue;
    const bool has_name = FindScopeTable(catalog, home->id, name) == object;
    part->add_tables(has_name ? name : NameInScope(*object));
  }
  return parts;
}

std::set<std::string> ScopeFollower::Names(const Catalog& catalog, bool existing) const {
  std::set<std::string> names;
  for (const auto& [name, id] : Named()) {
    if ((FindFollowed(catalog, id) != nullptr) == existing) names.insert(name);
  }
  return names;
}

std::set<ObjectId> ScopeFollower::ExistingNamed(const Catalog& catalog) const {
  std::set<ObjectId> ids;
  for (const auto& [name, id] : Named()) {
    if (FindFollowed(catalog, id) != nullptr) ids.insert(id);
  }
  return ids;
}

bool ScopeFollower::IsContinuedBy(const ScopeFollower& other, const Catalog& catalog) const {
  std::set<ObjectId> own = ExistingNamed(catalog);
  const std::set<ObjectId> wanted = other.ExistingNamed(catalog);
  if (wanted.empty() || !std::ranges::includes(wanted, own)) return false;
  for (const uint64_t id : reach_.others()) own.emplace(id);
  return std::ranges::includes(own, wanted);
}

bool ScopeFollower::SharesWith(const ScopeFollower& other) const {
  std::set<ObjectId> own;
  for (const auto& [name, id] : Named()) own.insert(id);
  for (const uint64_t id : reach_.others()) own.emplace(id);
  own.erase(ObjectId());
  return std::ranges::any_of(other.Named(),
                             [&own](const auto& named) { return own.contains(named.second); });
}

std::string ScopeFollower::PresentName(const Catalog& catalog, const std::string& name) const {
  for (const auto& [given, id] : Named()) {
    const Table* const table = ObjectAs<Table>(FindFollowed(catalog, id));
    if (given == name && table != nullptr) return NameInScope(*table);
  }
  return name;
}

std::string MentionName(const pb::Scope& scope, const std::string& name) {
  return absl::StrCat(scope.tables().empty() ? "database \"" : "table \"", name, "\"");
}

std::string DescribeParts(const std::vector<pb::Scope>& parts) {
  return absl::StrJoin(parts, " and ", [](std::string* text, const pb::Scope& part) {
    text->append(DescribeScope(part));
  });
}

std::string DescribeContents(const pb::Manifest& backup) {
  return backup.contents().empty() ? DescribeScope(backup.scope()) : backup.contents();
}

absl::Status CompleteScope(const pb::Manifest& backup, const Catalog& catalog,
                           runtime::Timestamp at, pb::Scope* wanted,
                           std::vector<std::string>* notes) {
  const pb::Scope& saved = backup.scope();
  if (saved.database().empty()) return absl::OkStatus();
  pb::Reach reach;
  for (const pb::Reach& each : backup.reaches()) {
    if (each.from() <= at.nanoseconds()) reach = each;
  }
  ScopeFollower follower(saved, std::move(reach));
  follower.Advance(catalog);
  std::vector<pb::Scope> parts = follower.Parts(catalog);
  if (parts.empty()) parts = {saved};  // The caller's CheckScope() names what is missing.
  const bool wants_all = wanted->database().empty() && wanted->tables().empty();
  auto part = std::ranges::find(parts, wanted->database(), &pb::Scope::database);
  if (part == parts.end()) {
    if (!wanted->database().empty() && wanted->database() != saved.database())
      return SqlError(sqlstate::kInvalidDatabase, "the backup has only " + DescribeParts(parts));
    part = parts.begin();
  }
  wanted->set_database(part->database());
  if (const Object* const database = catalog.FindDatabase(part->database())) {
    for (std::string& name : *wanted->mutable_tables()) {
      if (FindScopeTable(catalog, database->id, name) == nullptr)
        name = follower.PresentName(catalog, name);
    }
  }
  if (!wanted->tables().empty()) return absl::OkStatus();
  *wanted->mutable_tables() = part->tables();
  for (const std::string& name : follower.Names(catalog, /*existing=*/false))
    notes->push_back("left out " + MentionName(saved, name) + ", which did not exist at that time");
  parts.erase(part);
  if (wants_all && !parts.empty())
    notes->push_back("left out " + DescribeParts(parts) + ", which the backup also has");
  return absl::OkStatus();
}

}  // namespace sql::backup
