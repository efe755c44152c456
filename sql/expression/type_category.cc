#include "sql/expression/type_category.h"

namespace sql {

TypeCategory CategoryOf(const Type& type) {
  if (type.array) return TypeCategory::kArray;
  switch (type.id) {
    case TypeId::kUnknown:
      return TypeCategory::kUnknown;
    case TypeId::kBoolean:
      return TypeCategory::kBoolean;
    case TypeId::kSmallint:
    case TypeId::kInteger:
    case TypeId::kBigint:
    case TypeId::kReal:
    case TypeId::kDouble:
    case TypeId::kNumeric:
    case TypeId::kOid:
    case TypeId::kRegclass:
    case TypeId::kRegtype:
    case TypeId::kRegproc:
    case TypeId::kRegprocedure:
    case TypeId::kRegnamespace:
      return TypeCategory::kNumber;
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kBpchar:
    case TypeId::kName:
      return TypeCategory::kString;
    case TypeId::kDate:
    case TypeId::kTime:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return TypeCategory::kDateTime;
    case TypeId::kInterval:
      return TypeCategory::kTimespan;
    case TypeId::kBytea:
    case TypeId::kUuid:
    case TypeId::kJsonb:
      return TypeCategory::kUserDefined;
    case TypeId::kChar:
      return TypeCategory::kInternal;
    case TypeId::kRecord:
    case TypeId::kVoid:
      return TypeCategory::kPseudo;
  }
  return TypeCategory::kUnknown;
}

bool IsPreferred(const Type& type) {
  if (type.array) return false;
  switch (type.id) {
    case TypeId::kBoolean:
    case TypeId::kDouble:
    case TypeId::kOid:
    case TypeId::kText:
    case TypeId::kTimestamptz:
    case TypeId::kInterval:
      return true;
    default:
      return false;
  }
}

std::string KindName(const Type& type) { return TypeName({type.id, type.array}); }

}  // namespace sql
