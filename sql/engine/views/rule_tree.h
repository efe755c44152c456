// The text of pg_rewrite.ev_action: a view's query in PostgreSQL's notation for trees. It has only
// the list of outputs, from which tools learn which column of a table each one shows.
#ifndef SQL_ENGINE_VIEWS_RULE_TREE_H_
#define SQL_ENGINE_VIEWS_RULE_TREE_H_

#include <string>

#include "sql/engine/catalog/catalog.h"

namespace sql {

std::string RuleTreeOf(const Catalog& catalog, const Table& view);

}  // namespace sql

#endif  // SQL_ENGINE_VIEWS_RULE_TREE_H_
