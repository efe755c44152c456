// Definitions of the system views in the schemas pg_catalog, information_schema and isochron. Their
// rows come from the session's SystemViews (sql/exec/execute.h).
//
// pg_catalog has the relations and columns of PostgreSQL 15, because clients query them by name.
#ifndef SQL_CATALOG_SYSTEM_VIEWS_H_
#define SQL_CATALOG_SYSTEM_VIEWS_H_

#include <memory>
#include <string_view>
#include <vector>

#include "sql/catalog/table.h"

namespace sql {

// Returns the fixed list of system views, sorted by id.
const std::vector<std::shared_ptr<const Table>>& SystemViewTables();
// Returns null if there is no such view.
const Table* FindSystemView(std::string_view schema, std::string_view name);

}  // namespace sql

#endif  // SQL_CATALOG_SYSTEM_VIEWS_H_
