// The domains of information_schema, such as sql_identifier. The catalog has no objects for them.
// A column or a definition that uses one needs level 3.
#ifndef SQL_ENGINE_TYPES_STANDARD_DOMAINS_H_
#define SQL_ENGINE_TYPES_STANDARD_DOMAINS_H_

#include <cstdint>

#include "absl/types/span.h"
#include "sql/engine/types/type.h"

namespace sql {

inline constexpr uint32_t kCardinalNumberOid = 13'221, kYesOrNoOid = 13'234;

absl::Span<const Type> StandardDomains();
// Whether the type is such a domain, or an array of one.
bool IsStandardDomain(const Type& type);
// Like SinceOf(), but it also knows these domains.
inline runtime::Level SinceOfType(const Type& type) {
  return IsStandardDomain(type) ? runtime::Level::k3 : SinceOf(type.id);
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_STANDARD_DOMAINS_H_
