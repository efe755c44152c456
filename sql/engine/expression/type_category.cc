#include "sql/engine/expression/type_category.h"

namespace sql {

TypeCategory CategoryOf(const Type& type) {
  return type.array ? TypeCategory::kArray : RecordOf(type.id).listing.category;
}

bool IsPreferred(const Type& type) { return !type.array && RecordOf(type.id).listing.preferred; }

std::string KindName(const Type& type) {
  return TypeName({type.id, type.array, -1, type.definition});
}

}  // namespace sql
