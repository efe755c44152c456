#include "sql/expression/type_category.h"

namespace sql {

TypeCategory CategoryOf(const Type& type) {
  if (type.array) return TypeCategory::kArray;
  if (IsRange(type.id)) return TypeCategory::kRange;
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
    case TypeId::kRegrole:
    case TypeId::kRegoperator:
    case TypeId::kRegconfig:
    case TypeId::kRegdictionary:
      return TypeCategory::kNumber;
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kBpchar:
    case TypeId::kName:
    case TypeId::kCitext:
      return TypeCategory::kString;
    case TypeId::kDate:
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return TypeCategory::kDateTime;
    case TypeId::kInterval:
      return TypeCategory::kTimespan;
    case TypeId::kBytea:
    case TypeId::kUuid:
    case TypeId::kJson:
    case TypeId::kJsonb:
    case TypeId::kJsonpath:
    case TypeId::kRefcursor:
    case TypeId::kMacaddr:
    case TypeId::kTsvector:
    case TypeId::kTsquery:
    case TypeId::kHstore:
    case TypeId::kPgLsn:
    case TypeId::kXid8:
      return TypeCategory::kUserDefined;
    case TypeId::kChar:
      return TypeCategory::kInternal;
    case TypeId::kEnum:
      return TypeCategory::kEnum;
    case TypeId::kRecord:
      return TypeCategory::kComposite;
    case TypeId::kInet:
    case TypeId::kCidr:
      return TypeCategory::kNetwork;
    case TypeId::kBit:
    case TypeId::kVarbit:
      return TypeCategory::kBitString;
    default:
      return TypeCategory::kPseudo;
  }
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
    case TypeId::kInet:
    case TypeId::kVarbit:
      return true;
    default:
      return false;
  }
}

std::string KindName(const Type& type) {
  return TypeName({type.id, type.array, -1, type.definition});
}

}  // namespace sql
