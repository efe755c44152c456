// Finds the parts of a restored table that depend on OIDs, and so may no longer fit its rows.
//
// A restore rewrites the values of regclass and its relatives in rows, in the entries of ordered
// indexes and in definitions. It cannot rewrite what was computed from them.
//
// It may name a part too many, and never one too few. Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_OID_DEPENDENTS_H_
#define SQL_SERVICES_BACKUP_OID_DEPENDENTS_H_

#include <functional>
#include <set>

#include "sql/engine/catalog/catalog.h"

namespace sql::backup {

// Whether the result of a routine or the test of a domain depends on OIDs, whatever its input is.
bool MentionsOids(const Catalog& catalog, const Object& object);

class OidDependents {
 public:
  // It is asked whether an object, or one that this uses, is one for which MentionsOids() holds.
  using ReachesOids = std::function<bool(ObjectId)>;

  // The catalog and the table outlive this object.
  OidDependents(const Catalog* catalog, const Table* table, ReachesOids reaches);

  // Whether the column's values are others than in the backup, or should be.
  bool Changes(ColumnId column) const { return changed_.contains(column); }
  // Whether the load does not give the column these values.
  bool MustCompute(const Column& column) const { return column.generated() && Changes(column.id); }
  bool Affects(const Definition& definition) const;
  bool Affects(const Index& index) const;
  bool AffectsDomainOf(const Column& column) const;
  // For a partitioned table: whether a row may belong to another partition than in the backup.
  bool MovesRows() const;

 private:
  const Catalog& catalog_;
  const Table& table_;
  const ReachesOids reaches_;
  std::set<ColumnId> changed_;
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_OID_DEPENDENTS_H_
