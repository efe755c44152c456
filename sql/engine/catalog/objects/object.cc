#include "sql/engine/catalog/objects/object.h"

#include <utility>

#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/types/text/collation.h"

namespace sql {

bool Object::temporary() const {
  return (kind == Kind::kSchema ? name : schema).starts_with(kTemporarySchemaPrefix);
}

void DatabaseDefinition::set_locale(Locale locale) {
  locale_ = std::move(locale);
  collation_ = locale_.icu.empty()
                   ? CollationPtr()
                   : Collation::Of({.name = "default", .locale = locale_.icu, .icu = true});
}

std::shared_ptr<Object> NewObject(Object head) {
  std::shared_ptr<Object> object = RecordOf(head.kind).body->make(nullptr);
  *object = std::move(head);
  return object;
}

std::shared_ptr<Object> CopyObject(const Object& object) {
  return RecordOf(object.kind).body->make(&object);
}

}  // namespace sql
