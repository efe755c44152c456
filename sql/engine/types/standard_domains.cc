#include "sql/engine/types/standard_domains.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

Type StandardDomain(const char* name, uint32_t oid, const Type& base,
                    std::vector<DomainCheck> checks = {}) {
  return DefinedType({.kind = TypeDefinition::Kind::kDomain,
                      .oid = oid,
                      .array_oid = oid - 1,
                      .schema = "information_schema",
                      .name = name,
                      .base = base,
                      .checks = std::move(checks)});
}

}  // namespace

// BindDomainCheck() has the conditions of the checks.
absl::Span<const Type> StandardDomains() {
  constexpr int32_t kThreeCharacters = 7;
  static const auto* const kDomains = new std::vector<Type>{
      StandardDomain("cardinal_number", kCardinalNumberOid, kIntegerType,
                     {{"cardinal_number_domain_check", ""}}),
      StandardDomain("character_data", 13'224, {TypeId::kVarchar}),
      StandardDomain("sql_identifier", 13'226, {TypeId::kName}),
      StandardDomain("time_stamp", 13'232, {.id = TypeId::kTimestamptz, .modifier = 2}),
      StandardDomain("yes_or_no", kYesOrNoOid,
                     {.id = TypeId::kVarchar, .modifier = kThreeCharacters},
                     {{"yes_or_no_check", ""}})};
  return *kDomains;
}

bool IsStandardDomain(const Type& type) {
  return type.definition && std::ranges::any_of(StandardDomains(), [&type](const Type& domain) {
           return domain.definition->oid == type.definition->oid;
         });
}

}  // namespace sql
