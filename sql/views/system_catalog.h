// The system catalog: the rows of pg_catalog and information_schema, made of the catalog and of what the
// session knows. What PostgreSQL has and Isochron has not (triggers, policies, publications...) is there
// as a view without rows, so that clients that look for it find nothing.
//
// The columns: sql/catalog/system_views.h.
#ifndef SQL_VIEWS_SYSTEM_CATALOG_H_
#define SQL_VIEWS_SYSTEM_CATALOG_H_

#include <vector>

#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/types/datum.h"

namespace sql {

// A value for each column of `view`, which is of one of these two schemas.
std::vector<Row> ReadSystemCatalog(const Table& view, const SessionFacts& session);

}  // namespace sql

#endif  // SQL_VIEWS_SYSTEM_CATALOG_H_
