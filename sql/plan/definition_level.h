// What a definition may use below level 2, where nodes of release 0.1.0 must be able to bind it.
#ifndef SQL_PLAN_DEFINITION_LEVEL_H_
#define SQL_PLAN_DEFINITION_LEVEL_H_

#include <string>

#include "absl/status/statusor.h"
#include "sql/catalog/catalog.h"
#include "sql/plan/definition_binder.h"

namespace sql {

// Names something in a resolved definition that those nodes lack, or returns an empty string.
absl::StatusOr<std::string> NewerFeatureIn(const Catalog& catalog, const Definition& definition,
                                           const ExpressionPlace& place);

}  // namespace sql

#endif  // SQL_PLAN_DEFINITION_LEVEL_H_
