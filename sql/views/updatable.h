// Which relations and columns take writes, as the system views and functions report it.
#ifndef SQL_VIEWS_UPDATABLE_H_
#define SQL_VIEWS_UPDATABLE_H_

#include "sql/catalog/catalog.h"
#include "sql/types/datum.h"

namespace sql {

// Without a `column`: whether rows can be deleted.
bool IsUpdatable(const Catalog& catalog, const Table& relation, const Column* column = nullptr);

// pg_relation_is_updatable() and pg_column_is_updatable(). No argument is null.
Datum UpdatableEvents(const Catalog& catalog, const Row& arguments);
Datum ColumnIsUpdatable(const Catalog& catalog, const Row& arguments);

}  // namespace sql

#endif  // SQL_VIEWS_UPDATABLE_H_
