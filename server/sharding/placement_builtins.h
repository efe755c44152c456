// The SQL functions that create, alter and drop named placements (docs/develop/placements.md). They
// change the catalog in the caller's transaction.
#ifndef SERVER_SHARDING_PLACEMENT_BUILTINS_H_
#define SERVER_SHARDING_PLACEMENT_BUILTINS_H_

#include "sql/engine/expression/registry.h"

namespace server {

sql::FunctionTable PlacementFunctions();

}  // namespace server

#endif  // SERVER_SHARDING_PLACEMENT_BUILTINS_H_
