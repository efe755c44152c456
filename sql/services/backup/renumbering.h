// Renumbering: gives the objects of a backup the ids that they have in the cluster that restores
// them. An id is never used twice, so restored objects always get new ones. Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_RENUMBERING_H_
#define SQL_SERVICES_BACKUP_RENUMBERING_H_

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/services/backup/file_format.h"

namespace sql::backup {

// Whether values of the type name objects by their OIDs, as regclass does.
bool HoldsOids(const Type& type);
// Whether stored values of the type `stored` mean the same in `present`.
bool ReadsAlike(const Type& stored, const Type& present);
// The OIDs of a table's indexes, constraints, triggers and policies. 0 means a derived one.
std::vector<uint32_t*> PartOids(Table* table);

class Renumbering {
 public:
  Renumbering() = default;
  explicit Renumbering(const pb::Ids& ids);
  pb::Ids Encode() const;

  // Ids and OIDs share one space of numbers.
  void Add(ObjectId from, ObjectId to);
  bool Has(ObjectId from) const { return ids_.contains(from); }
  // The type replaces the one in the backup whose OID is mapped to its own.
  void UseExisting(const Type& type);

  // These leave what has no entry as it is, such as the id of a built-in object.
  ObjectId Map(ObjectId id) const;
  uint32_t Map(uint32_t oid) const;
  Type Map(Type type) const;
  // The OID of an object that is not restored may be a new one too. Its value then gets an OID that
  // has become free, so that different values stay different.
  Datum Map(const Type& type, const Datum& value) const;

  // Renumbers all of an object but its stored trees, and the values in its bound.
  void Apply(Object* object) const;
  // Renumbers the values in the bound of a partition whose rows are renumbered too.
  void ApplyToBound(Object* object) const;
  // Renumbers the stored trees. `to` has the results of Apply() for all objects.
  absl::Status ApplyToTrees(const Catalog& from, const Catalog& to, Object* object) const;

 private:
  ObjectId MapValue(ObjectId id) const;
  void ApplyToHead(Object* object) const;
  void ApplyToTable(Table* table) const;

  std::map<ObjectId, ObjectId> ids_;
  std::map<ObjectId, ObjectId> origins_;  // The inverse of `ids_`.
  std::map<uint32_t, Type> existing_;
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RENUMBERING_H_
