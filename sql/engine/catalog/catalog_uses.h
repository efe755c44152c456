// CatalogUses: what a computation, such as planning, has looked up in a catalog.
//
// It has the objects that were found, and the names that were not: a new table can shadow one that
// lies later on the search path. The result holds in every catalog that gives the same answers.
#ifndef SQL_ENGINE_CATALOG_CATALOG_USES_H_
#define SQL_ENGINE_CATALOG_CATALOG_USES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sql/engine/catalog/object_set.h"

namespace sql {

class Catalog;

class CatalogUses {
 public:
  // A catalog calls these for its lookups (Catalog::Recording()). They do nothing after Close().
  void NoteId(ObjectId id);
  // Records that the name has no object, or no more than `overloads` routines.
  void NoteMissing(const ObjectName& name, size_t overloads = 0);
  // These record a use of all objects of one kind, and of all objects.
  void NoteKind(Object::Kind kind);
  void NoteList();
  void Close() { closed_ = true; }

  // Whether `now` gives the same answers as `then`, in which the lookups were made. The types and
  // the parents of the used tables count as used. If `writes` is set, so do the tables at the other
  // ends of their foreign keys.
  bool HoldIn(const Catalog& now, const Catalog& then, bool writes) const;

 private:
  struct MissingName {
    NameSpace space;
    ObjectId database;
    std::string schema;
    std::string name;
    size_t overloads;
  };

  std::vector<ObjectId> ids_;
  std::vector<MissingName> missing_;
  std::vector<Object::Kind> kinds_;
  bool listed_ = false;  // Any change may alter a list of objects.
  bool closed_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_CATALOG_USES_H_
