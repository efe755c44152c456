// The tables of this floor's functions and views, which sql/assembly collects.
#ifndef SQL_ENGINE_SYSTEM_SYSTEM_TABLES_H_
#define SQL_ENGINE_SYSTEM_SYSTEM_TABLES_H_

#include "absl/strings/string_view.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

FunctionEntries SequenceFunctions();
FunctionEntries AdvisoryLockFunctions();
FunctionEntries LargeObjectFunctions();
FunctionEntries SizeFunctions();
FunctionEntries HoldFunctions();
FunctionEntries ExtensionFunctions();
FunctionEntries JobFunctions();
FunctionEntries BulkFunctions();
FunctionEntries BackendFunctions();
FunctionEntries TriggerFunctions();
FunctionEntries SessionFactFunctions();
FunctionEntries UsageFunctions();
FunctionEntries StatisticsFunctions();

SystemViews SequenceViews();
SystemViews AdvisoryLockViews();
SystemViews LargeObjectViews();
SystemViews HoldViews();
SystemViews ExtensionViews();
SystemViews JobViews();
SystemViews ExpiryViews();
SystemViews SessionViews();
SystemViews ActivityViews();
SystemViews UsageViews();
SystemViews ColumnStatisticsViews();
SystemViews VectorViews();

// The value of type void.
inline Datum VoidValue() { return Datum(""); }

// Returns the host or the port of "host:port" or "[host]:port". Both are null for a Unix socket.
Datum PartOfAddress(const Type& wanted, absl::string_view address);

}  // namespace sql

#endif  // SQL_ENGINE_SYSTEM_SYSTEM_TABLES_H_
