// Timeline: the catalog from which objects return, the one that receives them, and what is known of
// the time in between. Restores and recoveries of tables decide with it who gets which rights.
//
// Nothing here waits. What it points to outlives it.
#ifndef SQL_SERVICES_BACKUP_RIGHTS_TIMELINE_H_
#define SQL_SERVICES_BACKUP_RIGHTS_TIMELINE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sql/engine/catalog/catalog.h"

namespace sql::backup {

// Sentences that name what does not return as it was.
using Notes = std::vector<std::string>;

struct Timeline {
  enum class Scope : uint8_t { kCluster, kDatabase, kTables, kRecovery };

  const Catalog* then;
  const Catalog* now;
  Scope scope;
  // Set if both catalogs are of one cluster. It has the last records of the objects that were
  // dropped in between, as far as they are known.
  const CatalogChanges* dropped = nullptr;
  // The database that receives tables, if it exists.
  ObjectId tables_database = {};

  // Whether rights are enforced once the objects have returned.
  bool enforces() const {
    return now->enforces_rights() || (scope == Scope::kCluster && then->enforces_rights());
  }
  // Whether an id means the same in both catalogs. Otherwise only names do.
  bool follows_ids() const { return dropped != nullptr && now->enforces_rights(); }

  // Returns the present role that is the old one, or null.
  const Role* PresentRole(const Role& old) const;
  // Returns the newest known record of an old object, or null.
  const Object* LastRecord(const Object& old) const;
  // Returns the objects whose rights limit those of an old one: its newest record, and a relation
  // that has taken its name.
  std::vector<const Object*> LimitsOf(const Object& old) const;
};

// Returns a phrase for notes: table "public.orders".
std::string Mention(const Catalog& catalog, const Object& object);
// Returns `role "ada"`, or `PUBLIC`.
std::string MentionRole(const Catalog& catalog, ObjectId role);
bool IsPredefinedRole(ObjectId role);
// Whether its users act with the rights of its owner.
bool LendsRights(const Object& object);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RIGHTS_TIMELINE_H_
