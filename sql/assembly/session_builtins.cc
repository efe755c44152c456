#include "sql/assembly/session_builtins.h"

#include "sql/engine/expression/functions/times/commit_timestamp.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/catalog_builtins.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/services/audit/registration.h"
#include "sql/services/changes/registration.h"
#include "sql/services/check/registration.h"
#include "sql/services/standby/registration.h"
#include "sql/services/subscriptions/registration.h"

namespace sql {

const Builtins& SessionBuiltins() {
  constexpr absl::string_view kSubject = "Sequences, locks, large objects and sizes";
  static const auto* const builtins = new Builtins(ExtendBuiltins(
      CatalogBuiltins(),
      {{kSubject, SequenceFunctions()},
       {kSubject, AdvisoryLockFunctions()},
       {kSubject, LargeObjectFunctions()},
       {kSubject, SizeFunctions()},
       {"History and jobs", HoldFunctions(), "isochron", {}, 0, runtime::Level::k2},
       {"History and jobs", JobFunctions(), "isochron", {}, 0, runtime::Level::k2},
       {"History and jobs", BulkFunctions(), "isochron", {}, 0, runtime::Level::k2},
       {"History and jobs", CheckFunctions(), "isochron", {}, 0, runtime::Level::k3},
       {"History and jobs", CommitTimestampFunctions(), "isochron", {}, 0, runtime::Level::k2},
       {"History and jobs", AuditFunctions(), "isochron", {}, 0, runtime::Level::k3},
       TablesOfExtensions(FunctionSlot::kAfterJobs),
       {.subject = "Change streams",
        .entries = ReplicationFunctions(),
        .since = runtime::Level::k2},
       {"Standby clusters", StandbyFunctions(), "isochron", {}, 0, runtime::Level::k3},
       {"Standby clusters", RecoveryFunctions()},
       {.subject = "Statistics", .entries = StatisticsFunctions(), .since = runtime::Level::k3},
       TablesOfExtensions(FunctionSlot::kAfterStatistics),
       {"Session and server", ExtensionFunctions()},
       {"Triggers", TriggerFunctions()},
       TablesOfExtensions(FunctionSlot::kAfterTriggers),
       {"Extension amcheck", AmcheckFunctions(), "pg_catalog", "amcheck"},
       {"Session and server", BackendFunctions()},
       {.subject = "Session and server", .entries = UsageFunctions(), .since = runtime::Level::k3},
       {.subject = "Session and server",
        .entries = SessionFactFunctions(),
        .since = runtime::Level::k2},
       TablesOfExtensions(FunctionSlot::kAfterSessionFacts),
       {.subject = "Catalog", .entries = ToolFunctions(), .since = runtime::Level::k4},
       {.subject = "Refused with 0A000",
        .entries = RefusedFunctions(),
        .since = runtime::Level::k4}},
      {SequenceViews(), AdvisoryLockViews(), LargeObjectViews(), SessionViews(), ActivityViews(),
       ColumnStatisticsViews(), ReplicationViews(), HoldViews(), JobViews(), ExpiryViews(),
       AuditViews(), StandbyViews(), SubscriptionViews(), UsageViews(), ExtensionViews(),
       VectorViews()}));
  return *builtins;
}

}  // namespace sql
