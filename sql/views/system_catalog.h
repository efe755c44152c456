// Computes the rows of pg_catalog and information_schema from the catalog and the session.
// PostgreSQL features that Isochron lacks, such as triggers, policies and publications, have empty
// views so that clients' queries still succeed.
//
// The views' columns are declared in sql/catalog/system_view_columns.h.
#ifndef SQL_VIEWS_SYSTEM_CATALOG_H_
#define SQL_VIEWS_SYSTEM_CATALOG_H_

#include <vector>

#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/types/datum.h"

namespace sql {

// Returns the rows of `view`, which must be in pg_catalog or information_schema.
std::vector<Row> ReadSystemCatalog(const Table& view, const SessionFacts& session);

}  // namespace sql

#endif  // SQL_VIEWS_SYSTEM_CATALOG_H_
