#include "sql/engine/catalog/objects/user_operator.h"

#include <algorithm>

namespace sql {

std::vector<const UserOperator*> FindUserOperators(const Catalog& catalog, std::string_view schema,
                                                   std::string_view name) {
  std::vector<const UserOperator*> found;
  const auto search = [&](std::string_view in) {
    for (const Object* const object : catalog.FindAll(NameSpace::kOperator, in, name))
      found.push_back(object->As<UserOperator>());
  };
  if (!schema.empty()) {
    search(schema);
    return found;
  }
  for (const std::string& listed : catalog.search_path()) {
    // A temporary operator is found only with its schema.
    if (listed != catalog.scope().temporary_schema) search(listed);
  }
  return found;
}

bool HasUserOperator(const Catalog& catalog, std::string_view name) {
  return std::ranges::count(catalog.OfKind(Object::Kind::kOperator), name, &Object::name) > 0;
}

absl::Span<const SelectivityFunction> SelectivityFunctions() {
  static constexpr SelectivityFunction kSelectivityFunctions[] = {{101, "eqsel"},
                                                                  {102, "neqsel"},
                                                                  {103, "scalarltsel"},
                                                                  {104, "scalargtsel"},
                                                                  {105, "eqjoinsel"},
                                                                  {106, "neqjoinsel"},
                                                                  {107, "scalarltjoinsel"},
                                                                  {108, "scalargtjoinsel"},
                                                                  {139, "areasel"},
                                                                  {140, "areajoinsel"},
                                                                  {336, "scalarlesel"},
                                                                  {337, "scalargesel"},
                                                                  {386, "scalarlejoinsel"},
                                                                  {398, "scalargejoinsel"},
                                                                  {1300, "positionsel"},
                                                                  {1301, "positionjoinsel"},
                                                                  {1302, "contsel"},
                                                                  {1303, "contjoinsel"},
                                                                  {1814, "iclikesel"},
                                                                  {1815, "icnlikesel"},
                                                                  {1816, "iclikejoinsel"},
                                                                  {1817, "icnlikejoinsel"},
                                                                  {1818, "regexeqsel"},
                                                                  {1819, "likesel"},
                                                                  {1820, "icregexeqsel"},
                                                                  {1821, "regexnesel"},
                                                                  {1822, "nlikesel"},
                                                                  {1823, "icregexnesel"},
                                                                  {1824, "regexeqjoinsel"},
                                                                  {1825, "likejoinsel"},
                                                                  {1826, "icregexeqjoinsel"},
                                                                  {1827, "regexnejoinsel"},
                                                                  {1828, "nlikejoinsel"},
                                                                  {1829, "icregexnejoinsel"},
                                                                  {3169, "rangesel"},
                                                                  {3437, "prefixsel"},
                                                                  {3438, "prefixjoinsel"},
                                                                  {3560, "networksel"},
                                                                  {3561, "networkjoinsel"},
                                                                  {3686, "tsmatchsel"},
                                                                  {3687, "tsmatchjoinsel"},
                                                                  {3817, "arraycontsel"},
                                                                  {3818, "arraycontjoinsel"},
                                                                  {4243, "multirangesel"},
                                                                  {5040, "matchingsel"},
                                                                  {5041, "matchingjoinsel"}};
  return kSelectivityFunctions;
}

}  // namespace sql
