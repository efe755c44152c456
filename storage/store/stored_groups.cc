#include "storage/store/stored_groups.h"

#include <leveldb/iterator.h>

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"

namespace storage {

absl::StatusOr<std::vector<StoredGroup>> ReadGroups(const std::shared_ptr<Database>& database) {
  ASSIGN_OR_RETURN(View view,
                   Database::NewView(database, GroupId(), Database::Installing::kAllowed));
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view.leveldb_iterator(View::Caching::kLeave));
  std::map<GroupId, StoredGroup> groups;
  for (const KeyRange& records : {StoredApplied(), StoredGroups()}) {
    for (it->Seek(records.start); it->Valid() && it->key().compare(records.end) < 0; it->Next()) {
      ASSIGN_OR_RETURN(const GroupId group,
                       database->Judge(GroupOfStoredKey({it->key().data(), it->key().size()})));
      groups[group].group = group;
    }
    RETURN_IF_ERROR(view.IteratorStatus());
  }
  std::vector<StoredGroup> found;
  for (auto& [group, stored] : groups) {
    ASSIGN_OR_RETURN(const std::optional<std::string> applied,
                     database->ReadRecord(view.snapshot(), AppliedKey(group)));
    ASSIGN_OR_RETURN(const GroupRecord record, database->ReadGroupRecord(view.snapshot(), group));
    stored.applied = applied.value_or("");
    stored.horizon = record.horizon;
    stored.install = record.install;
    found.push_back(std::move(stored));
  }
  return found;
}

}  // namespace storage
