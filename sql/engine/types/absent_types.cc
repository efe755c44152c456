#include "sql/engine/types/absent_types.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"

namespace sql {
namespace {

constexpr AbsentType kAbsentTypes[] = {
    {"aclitem", 1033, 1034, 12, 'b', 'U', 'i', 'p', 1031, "aclitemin"},
    {"cstring", 2275, 1263, -2, 'p', 'P', 'c', 'p', 2292, "cstring_in"},
    {"gtsvector", 3642, 3644, -1, 'b', 'U', 'i', 'p', 3646, "gtsvectorin"},
    {"int2vector", 22, 1006, -1, 'b', 'A', 'i', 'p', 40, "int2vectorin", 21},
    {"oidvector", 30, 1013, -1, 'b', 'A', 'i', 'p', 54, "oidvectorin", 26},
    {"pg_brin_bloom_summary", 4600, 0, -1, 'b', 'Z', 'i', 'x', 4596, "brin_bloom_summary_in"},
    {"pg_brin_minmax_multi_summary", 4601, 0, -1, 'b', 'Z', 'i', 'x', 4638,
     "brin_minmax_multi_summary_in"},
    {"pg_ddl_command", 32, 0, 8, 'p', 'P', 'd', 'p', 86, "pg_ddl_command_in"},
    {"pg_dependencies", 3402, 0, -1, 'b', 'Z', 'i', 'x', 3404, "pg_dependencies_in"},
    {"pg_mcv_list", 5017, 0, -1, 'b', 'Z', 'i', 'x', 5018, "pg_mcv_list_in"},
    {"pg_ndistinct", 3361, 0, -1, 'b', 'Z', 'i', 'x', 3355, "pg_ndistinct_in"},
    {"pg_node_tree", 194, 0, -1, 'b', 'Z', 'i', 'x', 195, "pg_node_tree_in"},
};

}  // namespace

absl::Span<const AbsentType> AbsentTypes() { return kAbsentTypes; }

const AbsentType* FindAbsentType(absl::string_view name) {
  const AbsentType* const found = std::ranges::find(kAbsentTypes, name, &AbsentType::name);
  return found != std::end(kAbsentTypes) ? found : nullptr;
}

std::optional<std::string> NameOfAbsentType(int64_t oid) {
  for (const AbsentType& type : kAbsentTypes) {
    if (oid == type.oid) return std::string(type.name);
    if (oid == type.array_oid && oid != 0) return absl::StrCat(type.name, "[]");
  }
  return std::nullopt;
}

}  // namespace sql
