// RestorePlan: what a restore adds to the catalog. It never changes an existing table or role.
//
// A database, schema, extension or role whose name is taken stands for the existing one. When
// tables are restored, so does any other thing that they only use, also a table that a policy
// reads. Other taken names are errors.
//
// Nothing here waits. The two catalogs outlive the plan.
#ifndef SQL_BACKUP_RESTORE_PLAN_H_
#define SQL_BACKUP_RESTORE_PLAN_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/backup/renumbering.h"

namespace sql::backup {

class RestorePlan {
 public:
  // `request` has the scope to restore, which exists in `backup`.
  static absl::StatusOr<RestorePlan> Make(const Catalog* backup, const Catalog* cluster,
                                          pb::RestoreRequest request);

  // The objects to create, with their new names and the backup's ids.
  const CatalogChanges& created() const { return created_; }
  // The objects that existing ones stand for.
  const Renumbering& reused() const { return reused_; }
  const std::vector<std::string>& dropped_keys() const { return dropped_keys_; }

  // Returns the changes of the catalog. `ids` extends reused() by the created objects. It fails if
  // they come from an earlier plan that no longer holds.
  absl::StatusOr<CatalogChanges> Changes(Renumbering ids) const;

 private:
  RestorePlan(const Catalog* backup, const Catalog* cluster, pb::RestoreRequest request);

  absl::Status AddDatabase(const DatabaseDefinition& database);
  absl::Status AddObject(const Object& original);
  absl::Status AddRoles();
  // Returns the existing object that has the name under which the relation would be restored.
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
  CatalogChanges created_;
  CatalogChanges adopted_;  // Empty databases, which take the backup's settings and privileges.
  Renumbering reused_;
  std::vector<Type> reused_types_;
  std::vector<std::string> dropped_keys_;
};

}  // namespace sql::backup

#endif  // SQL_BACKUP_RESTORE_PLAN_H_
