// Finds the stored values that would be wrong in a database with other results of its functions
// (sql/engine/catalog/builtins/former_results.h).
#ifndef SQL_ENGINE_PLAN_DEFINITIONS_STORED_RESULTS_H_
#define SQL_ENGINE_PLAN_DEFINITIONS_STORED_RESULTS_H_

#include <string>
#include <vector>

#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/catalog.h"

namespace sql {

// Describes the indexes, generated columns, partition keys and checks of `tables` that may hold
// only with their database's present results, and not with `other`. A user's function counts if
// its words suggest that. `tables` are tables and domains of `database`.
std::vector<std::string> DescribeUsersOfResults(const Catalog& catalog,
                                                const DatabaseDefinition& database,
                                                const std::vector<const Table*>& tables,
                                                DatabaseResults other);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_DEFINITIONS_STORED_RESULTS_H_
