#include "sql/expression/resolver/missing_overloads.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "sql/expression/resolver/missing_functions.h"
#include "sql/types/type.h"

namespace sql {
namespace {

struct MissingOverload {
  std::string_view name;
  const char* types;
};

// The built-in functions of these names take some of these calls after a conversion.
constexpr auto kMissingOverloads = std::to_array<MissingOverload>({
    {"bit_and", "bit"},
    {"bit_or", "bit"},
    {"bit_xor", "bit"},
    {"jsonb_delete", "jsonb int4"},
    {"length", "bytea name"},
    {"like_escape", "bytea bytea"},
    {"mxid_age", "xid"},
    {"pg_logical_slot_get_binary_changes", "name pg_lsn int4"},
    {"pg_logical_slot_get_changes", "name pg_lsn int4"},
    {"pg_logical_slot_peek_binary_changes", "name pg_lsn int4"},
    {"pg_logical_slot_peek_changes", "name pg_lsn int4"},
    {"pg_replication_slot_advance", "name pg_lsn"},
    {"pg_tablespace_size", "name"},
    {"stddev", "float4"},
    {"stddev_pop", "float4"},
    {"stddev_samp", "float4"},
    {"timezone", "interval timetz"},
    {"var_pop", "float4"},
    {"var_samp", "float4"},
    {"variance", "float4"},
});

}  // namespace

bool StandsForMissingFunction(const Routine& routine) {
  if (IsMissingFunction(routine.name)) return true;
  const auto missing = std::ranges::find(kMissingOverloads, routine.name, &MissingOverload::name);
  if (missing == kMissingOverloads.end()) return false;
  // Further parameters may be variadic, or have defaults.
  const std::vector<uint32_t> types = routine.InputTypes();
  size_t next = 0;
  for (const absl::string_view name : absl::StrSplit(missing->types, ' ')) {
    const std::optional<TypeId> id = FindType(name);
    if (!id || next == types.size() || types[next++] != OidOf(Type{*id})) return false;
  }
  return true;
}

}  // namespace sql
