// pg_stat_statements and isochron.statements: the figures of all nodes for each kind of statement.
// isochron.transaction_shapes has those for each shape of transaction.
#ifndef SERVER_MONITOR_STATEMENT_VIEWS_H_
#define SERVER_MONITOR_STATEMENT_VIEWS_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/plan/system_view.h"

namespace server {

sql::SystemViews StatementViews();
sql::FunctionEntries StatementFunctions();

}  // namespace server

#endif  // SERVER_MONITOR_STATEMENT_VIEWS_H_
