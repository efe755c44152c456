// KindRecord: all that code for objects of any kind needs to know about one kind.
//
// Names, comments, owners, privileges, dependencies, stored records and backups read these records,
// and have no list of kinds. README.md says how to add one.
#ifndef SQL_ENGINE_CATALOG_OBJECT_KINDS_H_
#define SQL_ENGINE_CATALOG_OBJECT_KINDS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "runtime/levels/release.h"
#include "sql/engine/catalog/object_set.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/types/error.h"

namespace isochron::sql {
class Table;  // The stored record of an object.
}

namespace sql {

// Gives the id that an object of a backup gets. OIDs count as ids.
using IdMap = absl::FunctionRef<ObjectId(ObjectId)>;
inline void MapOid(IdMap map, uint32_t* oid) {
  *oid = static_cast<uint32_t>(map(ObjectId(*oid)).value());
}

// The operations on one struct that derives from Object. All but `make` may be null.
struct KindBody {
  // Copies the object, or makes an empty one if it is null.
  std::shared_ptr<Object> (*make)(const Object*);
  void (*encode)(const Object&, isochron::sql::Table*) = nullptr;
  absl::Status (*decode)(const isochron::sql::Table&, Object*) = nullptr;
  // Returns the objects that it cannot exist without, apart from its schema and its roles.
  std::vector<ObjectId> (*uses)(const Object&) = nullptr;
  // Returns the types that tell it from others of its name. If this is null, names are unique.
  std::vector<uint32_t> (*signature)(const Object&) = nullptr;
  // Replaces the ids in the body. sql/services/backup does that for stored trees and for a Table.
  void (*renumber)(IdMap, Object*) = nullptr;
  // Returns a more exact noun than that of the kind, or null.
  const char* (*noun)(const Object&) = nullptr;
};

template <typename T>
std::shared_ptr<Object> CopyOrMake(const Object* whole) {
  return whole != nullptr ? std::make_shared<T>(*whole->As<T>()) : std::make_shared<T>();
}

enum KindTrait : uint8_t {
  kNamesRowType = 1 << 0,  // A relation whose name is that of a type too.
  kShapesValues = 1 << 1,  // Another definition of it may change what an expression gives.
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the fields are grouped by meaning.
struct KindRecord {
  // Where a name must be unique.
  enum class Within : uint8_t { kNothing, kCluster, kDatabase, kSchema };

  Object::Kind kind;
  const char* noun;  // The words after CREATE and DROP, in lower case.
  const KindBody* body;
  ObjectClass listing;
  NameSpace names;
  Within within = Within::kSchema;
  std::optional<AclKind> privileges = {};
  unsigned traits = 0;
  runtime::Level since = runtime::kNewestLevel;
  const char* missing = sqlstate::kUndefinedObject;  // The SQLSTATE for an unknown name.
};

// In the order of Object::Kind.
absl::Span<const KindRecord> KindRecords();
const KindRecord& RecordOf(Object::Kind kind);

// Returns the kind as messages spell it, such as "materialized view". A domain is a "type".
const char* NounOf(const Object& object);
// These two return an empty list if the kind has no such operation.
std::vector<ObjectId> ObjectsUsedBy(const Object& object);
std::vector<uint32_t> SignatureOf(const Object& object);
// Whether several objects of this kind may have one name.
inline bool IsOverloaded(const Object& object) {
  return RecordOf(object.kind).body->signature != nullptr;
}

// Returns the name by which an object with this head is found. It points into `head`.
ObjectName MainNameOf(const Object& head);
// Returns the object of `catalog` that has the same name and signature, or null.
const Object* NamesakeOf(const Catalog& catalog, const Object& object);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECT_KINDS_H_
