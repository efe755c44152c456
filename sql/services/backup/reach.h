// ScopeFollower: the objects that a scope means while the catalog changes (BK-SCOPE).
//
// An object enters the scope when it has one of the scope's names, or is a partition of a table in
// the scope. It stays until it is dropped, under any name and also after it is detached.
//
// Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_REACH_H_
#define SQL_SERVICES_BACKUP_REACH_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/services/backup/file_format.h"

namespace sql::backup {

class ScopeFollower {
 public:
  // With an empty `reach`, the follower starts from the names in the scope.
  ScopeFollower(pb::Scope scope, pb::Reach reach);
  // This follower starts with the objects that the scope had at the end of the backup.
  explicit ScopeFollower(const pb::Manifest& backup);

  // Takes in the next version of the catalog, and returns whether reach() has changed. Objects that
  // the catalog lacks stay in the reach, because a full backup may start before their creation.
  bool Advance(const Catalog& catalog);
  // Removes the dropped objects from the reach's `others`, and returns whether there were any.
  bool ForgetDropped(const Catalog& catalog);
  const pb::Scope& scope() const { return scope_; }
  const pb::Reach& reach() const { return reach_; }
  void SavePartitions(pb::Manifest* backup) const;

  // The other methods take the catalog of the last Advance().

  // Returns the objects by their present names, as one scope for each database. The database of
  // the named objects comes first.
  std::vector<pb::Scope> Parts(const Catalog& catalog) const;
  // Returns the scope's names whose objects exist, or those whose objects do not. These are the
  // names of its tables, or else that of its database.
  std::set<std::string> Names(const Catalog& catalog, bool existing) const;
  // Whether `other` names all existing objects that this scope names, and none beyond this scope.
  bool IsContinuedBy(const ScopeFollower& other, const Catalog& catalog) const;
  // Whether one of the objects that `other` names has ever been in this scope.
  bool SharesWith(const ScopeFollower& other) const;
  // Returns the present name of the table that the scope calls `name`, or else `name`.
  std::string PresentName(const Catalog& catalog, const std::string& name) const;

 private:
  // Returns the scope's names, each with the object that had it last.
  std::vector<std::pair<std::string, ObjectId>> Named() const;
  std::set<ObjectId> ExistingNamed(const Catalog& catalog) const;
  // Adds the partitions that have left their parents to `others`.
  void FollowPartitions(const Catalog& catalog, std::set<ObjectId>* others);

  pb::Scope scope_;
  pb::Reach reach_;
  std::set<ObjectId> partitions_;
};

// Returns `table "a"` or `database "shop"` for one of the scope's names.
std::string MentionName(const pb::Scope& scope, const std::string& name);
// Returns DescribeScope() of the parts, joined by "and".
std::string DescribeParts(const std::vector<pb::Scope>& parts);
// Describes a backup's scope by the names at its end.
std::string DescribeContents(const pb::Manifest& backup);

// Completes the scope that a restore asks for from that of the backup, which has `catalog` at the
// time `at`. `notes` gets a sentence for each part of the backup's scope that this leaves out.
absl::Status CompleteScope(const pb::Manifest& backup, const Catalog& catalog,
                           runtime::Timestamp at, pb::Scope* wanted,
                           std::vector<std::string>* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_REACH_H_
