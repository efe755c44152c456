// Which relations and columns take writes, as the system views and functions report it.
#ifndef SQL_ENGINE_VIEWS_UPDATABLE_H_
#define SQL_ENGINE_VIEWS_UPDATABLE_H_

#include "sql/engine/catalog/catalog.h"

namespace sql {

// Without a `column`: whether rows can be deleted. INSTEAD OF triggers do not count.
bool IsUpdatable(const Catalog& catalog, const Table& relation, const Column* column = nullptr);

}  // namespace sql

#endif  // SQL_ENGINE_VIEWS_UPDATABLE_H_
