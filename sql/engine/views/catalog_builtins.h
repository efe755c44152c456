// Builds the Builtins. Each floor with functions or system views extends those of the floor below:
// this one, sql/assembly and server.
#ifndef SQL_ENGINE_VIEWS_CATALOG_BUILTINS_H_
#define SQL_ENGINE_VIEWS_CATALOG_BUILTINS_H_

#include <vector>

#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

// The records must live as long as the process. A view replaces the one of `base` with its id.
Builtins ExtendBuiltins(Builtins base, const std::vector<FunctionTable>& functions,
                        const std::vector<SystemViews>& views);

// All that needs no more than the catalog and the SessionFacts.
const Builtins& CatalogBuiltins();

// Returns the rows of a system view that does not wait.
std::vector<Row> ReadCatalogView(const ViewRequest& request, const SessionFacts& session);

}  // namespace sql

#endif  // SQL_ENGINE_VIEWS_CATALOG_BUILTINS_H_
