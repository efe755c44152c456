// The rights of a statement whose catalog is older than the newest one (SC-RIGHTS).
//
// Its catalog gets today's roles, owners, ACLs and policies, and a SnapshotRights. The class Rights
// then also asks the snapshot's own catalog: about every object in a read of the past, and
// otherwise only about those whose old definition shows what today's does not.
#ifndef SQL_ENGINE_CATALOG_SNAPSHOT_RIGHTS_H_
#define SQL_ENGINE_CATALOG_SNAPSHOT_RIGHTS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.h"

namespace sql {

struct SnapshotRights {
  // How an object differs from today's.
  struct Change {
    bool lends_rights = false;  // It is a view or a routine that acts as its owner.
    bool definition = false;    // It was replaced or dropped, or it has lost a column.
    bool owner = false;
  };

  std::shared_ptr<const Catalog> then;
  std::shared_ptr<const Catalog> now;
  // The user has chosen the time. Otherwise it is that of the transaction's first query.
  bool is_past = false;
  std::map<ObjectId, Change> changes = {};

  // Whether a privilege on the object must have been held at the snapshot's time too.
  bool Decides(ObjectId object) const;
};

// Returns `seen` with the rights of `newest`, under a new version. `seen` is `committed` with a
// transaction's own changes, which stay. `database` is the session's.
std::shared_ptr<const Catalog> WithPresentRights(const Catalog& seen, const Catalog& committed,
                                                 const Catalog& newest, ObjectId database,
                                                 bool is_past, uint64_t version);

// Fails with 42501 if a view or a routine has changed since the catalog's snapshot, and `user` must
// not use its old form. `guards` says that a view, a policy or an owner's routine may rely on it.
absl::Status CheckOldDefinition(const Catalog& catalog, std::string_view user, ObjectId object,
                                bool guards);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_SNAPSHOT_RIGHTS_H_
