// The views isochron.tables and isochron.metrics_history, and the functions that signal a session
// on any node.
#ifndef SERVER_MONITOR_MONITOR_BUILTINS_H_
#define SERVER_MONITOR_MONITOR_BUILTINS_H_

#include "sql/engine/catalog/builtins/builtins.h"

namespace server {

// Returns `base` with those, and with the views and functions of statement_views.h.
sql::Builtins WithMonitoring(sql::Builtins base);

}  // namespace server

#endif  // SERVER_MONITOR_MONITOR_BUILTINS_H_
