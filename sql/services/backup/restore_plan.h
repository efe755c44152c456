// RestorePlan: what a restore adds to the catalog. It never changes an existing table.
//
// A database, a schema, or an extension without members stands for an existing one of its name.
// When tables are restored, so does any other thing that they only use, also a table that a policy
// reads. Other taken names are errors. rights/ decides about roles, owners and privileges.
//
// Nothing here waits. The catalogs and `dropped` outlive the plan.
#ifndef SQL_SERVICES_BACKUP_RESTORE_PLAN_H_
#define SQL_SERVICES_BACKUP_RESTORE_PLAN_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/services/backup/renumbering.h"
#include "sql/services/backup/rights/roles.h"

namespace sql::backup {

class RestorePlan {
 public:
  // `request` has the scope to restore, which exists in `backup`. `dropped` is that of Timeline.
  static absl::StatusOr<RestorePlan> Make(const Catalog* backup, const Catalog* cluster,
                                          const CatalogChanges* dropped,
                                          pb::RestoreRequest request);

  // The objects to create, with their new names and the backup's ids.
  const CatalogChanges& created() const { return objects_.created; }
  // The objects that existing ones stand for.
  const Renumbering& reused() const { return objects_.reused; }
  const std::vector<std::string>& dropped_keys() const { return dropped_keys_; }

  // Returns the changes of the catalog. `ids` extends reused() by the created objects. It fails if
  // they come from an earlier plan that no longer holds. `notes` gets a sentence for each way in
  // which the restored catalog differs from the backup's.
  absl::StatusOr<CatalogChanges> Changes(Renumbering ids, Notes* notes = nullptr) const;

 private:
  RestorePlan(const Catalog* backup, const Catalog* cluster, const CatalogChanges* dropped,
              pb::RestoreRequest request);

  absl::Status AddDatabase(const DatabaseDefinition& database);
  absl::Status AddObject(const Object& original);
  // Returns the table's entries in the publications that are not restored, but still exist.
  std::vector<Listing> PresentListings(const Table& table) const;
  // An existing database or schema takes the backup's record, or the notes say that it does not.
  void AddExisting(const std::shared_ptr<Object>& object, ObjectId database);
  absl::Status CheckEnforcement();
  // Returns the existing object that is the relation, or has the name that it would get.
  const Object* FindRelation(const Table& relation) const;
  absl::Status ShareRelation(const Table& relation);
  // Returns the existing object that has one of the names of `object`, and that name.
  std::pair<const Object*, std::string> FindNamesake(const Object& object) const;
  absl::Status Reuse(const Object& object, const Object& existing);
  bool only_tables() const { return !request_.scope().tables().empty(); }

  const Catalog* backup_;
  const Catalog* cluster_;
  pb::RestoreRequest request_;
  std::set<ObjectId> selected_;
  std::set<ObjectId> read_;  // The tables and views that are only read, and that exist.
  Timeline time_;
  Returning objects_;
  Notes notes_;
  std::vector<Type> reused_types_;
  std::vector<std::string> dropped_keys_;
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RESTORE_PLAN_H_
