#include "sql/catalog/object.h"

#include <utility>

#include "sql/catalog/publication.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/subscription.h"
#include "sql/catalog/table.h"
#include "sql/catalog/text_search.h"
#include "sql/types/text/collation.h"

namespace sql {
namespace {

// Copies `whole`, which is a T, or makes an empty T if it is null.
template <typename T>
std::shared_ptr<Object> CopyOrMake(const Object* whole) {
  return whole != nullptr ? std::make_shared<T>(*whole->As<T>()) : std::make_shared<T>();
}

std::shared_ptr<Object> CopyOrMakeOfKind(Object::Kind kind, const Object* whole) {
  switch (kind) {
    case Object::Kind::kSchema:
      return CopyOrMake<SchemaDefinition>(whole);
    case Object::Kind::kExtension:
      return CopyOrMake<ExtensionDefinition>(whole);
    case Object::Kind::kSubscription:
      return CopyOrMake<Subscription>(whole);
    case Object::Kind::kPublication:
      return CopyOrMake<Publication>(whole);
    case Object::Kind::kCollation:
      return CopyOrMake<CollationDefinition>(whole);
    case Object::Kind::kDatabase:
      return CopyOrMake<DatabaseDefinition>(whole);
    case Object::Kind::kRole:
      return CopyOrMake<Role>(whole);
    case Object::Kind::kSearchDictionary:
      return CopyOrMake<SearchDictionary>(whole);
    case Object::Kind::kSearchConfiguration:
      return CopyOrMake<SearchConfiguration>(whole);
    case Object::Kind::kRoutine:
      return CopyOrMake<Routine>(whole);
    case Object::Kind::kLargeObject:
      return CopyOrMake<Object>(whole);
    default:
      return CopyOrMake<Table>(whole);
  }
}

}  // namespace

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
  std::shared_ptr<Object> object = CopyOrMakeOfKind(head.kind, nullptr);
  *object = std::move(head);
  return object;
}

std::shared_ptr<Object> CopyObject(const Object& object) {
  return CopyOrMakeOfKind(object.kind, &object);
}

}  // namespace sql
