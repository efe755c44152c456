#include "sql/engine/catalog/objects/range_parts.h"

#include "sql/engine/catalog/object_set.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/types/containers/range.h"

namespace sql {

ObjectId TypeThatRequires(const Object& object) {
  if (const auto* const routine = object.As<Routine>())
    return routine->is_range_constructor() ? ObjectId(routine->result) : ObjectId();
  if (object.kind != Object::Kind::kRange) return {};
  const Type& type = object.As<Table>()->type;
  return IsMultirange(type.id) ? ObjectId(IdentityOf(RangeTypeOf(type))) : ObjectId();
}

std::vector<ObjectId> RequiredPartsOf(const Catalog& catalog, const Object& object) {
  std::vector<ObjectId> parts;
  if (object.kind != Object::Kind::kRange) return parts;
  for (const Object* user : catalog.objects().Listed(ObjectSet::List::UsersOf(object.id))) {
    if (TypeThatRequires(*user) == object.id) parts.push_back(user->id);
  }
  return parts;
}

Type MultirangeTypeOf(const Catalog& catalog, const Type& range) {
  if (const ObjectId id(IdentityOf(range)); id != ObjectId()) {
    for (const Table* user : catalog.objects().Listed<Table>(ObjectSet::List::UsersOf(id))) {
      // FindTable() notes that the plan uses the type.
      if (TypeThatRequires(*user) == id) return catalog.FindTable(user->id)->type;
    }
  }
  return {RangeFamilyOf(range.id).multirange};
}

}  // namespace sql
