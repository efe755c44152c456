// The views that show how tables, indexes and databases are used, summed over all nodes, and the
// functions that reset them. What Isochron does not have, such as blocks or VACUUM, is null.
#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/stored_statistics.h"
#include "sql/engine/frame/shared/usage_counts.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {

using runtime::Task;

namespace {

uint32_t UsedDatabase(const Frame& frame) {
  return static_cast<uint32_t>(frame.session().scope.database().value());
}

// Asks all nodes for their counts, and warns of each node that does not answer.
Task<UsageReport> UsageOfCluster(Frame* frame, UsageRequest::Kind kind, uint32_t relation = 0) {
  LoopShared& database = frame->session().database;
  const UsageRequest request{
      .kind = kind, .database = UsedDatabase(*frame), .relation = relation, .now = database.Now()};
  UsageReport sum = co_await database.shared().AskForUsage(request);
  if (database.cluster() == nullptr) co_return sum;
  for (const std::string& warning :
       co_await database.cluster()->AskOthersForUsage(&request, &sum)) {
    frame->Warn("01000", warning);
  }
  co_return sum;
}

// A query that only lists the relations asks no other node.
bool WantsAnyOf(const ViewRows& rows, std::initializer_list<std::string_view> columns) {
  return std::ranges::any_of(columns, [&rows](std::string_view one) { return rows.Wants(one); });
}

// Returns 0 unless the query wants a single table. The nodes then send only the counts of that one.
uint32_t OnlyListedTable(const ViewRows& rows) {
  const std::vector<const Table*> tables = rows.ListedObjects();
  return tables.size() == 1 ? OidOf(*tables.front()) : 0;
}

Usage UsageIn(const UsageReport& report, const UsageKey& key) {
  const auto found = report.counts.find(key);
  return found != report.counts.end() ? found->second : Usage();
}

Datum UseCount(const Usage& usage, Use use) { return Number(static_cast<int64_t>(usage[use])); }

Task<absl::Status> FillDatabaseUsage(Frame* frame, ViewRows* rows) {
  const std::vector<SessionRecord> sessions =
      co_await frame->session().database.shared().Sessions();
  const UsageReport report = co_await UsageOfCluster(frame, UsageRequest::Kind::kDatabases);
  ForEachDatabase(*frame, [&](const Object& database, const std::string& name) {
    const auto id = static_cast<uint32_t>(database.id.value());
    const Usage usage = UsageIn(report, {.database = id});
    const auto reset = report.resets.find(id);
    rows->AddNulls();
    rows->Amend(
        {{"datid", Number(OidOf(database))},
         {"datname", Text(name)},
         {"numbackends", Number(std::ranges::count(sessions, name, &SessionRecord::database))},
         {"xact_commit", UseCount(usage, Use::kCommits)},
         {"xact_rollback", UseCount(usage, Use::kRollbacks)},
         {"tup_returned", UseCount(usage, Use::kEntriesRead)},
         {"tup_fetched", UseCount(usage, Use::kRowsFetched)},
         {"tup_inserted", UseCount(usage, Use::kInserts)},
         {"tup_updated", UseCount(usage, Use::kUpdates)},
         {"tup_deleted", UseCount(usage, Use::kDeletes)},
         {"conflicts", Number(0)},
         {"deadlocks", UseCount(usage, Use::kDeadlocks)},
         {"sessions", UseCount(usage, Use::kSessions)},
         {"stats_reset",
          reset != report.resets.end() ? Datum(ToTimestamptz(reset->second)) : Datum()}});
  });
  co_return absl::OkStatus();
}

// Returns the shards' estimates, or nothing if the query does not want them.
Task<absl::StatusOr<std::vector<uint64_t>>> CountLiveRows(Frame* frame, const ViewRows* rows,
                                                          std::vector<const Table*> tables) {
  RowCounter* const counter = frame->session().database.options().row_counter;
  if (counter == nullptr || tables.empty() || !rows->Wants("n_live_tup"))
    co_return std::vector<uint64_t>();
  std::vector<txn::KeyRange> ranges;
  ranges.reserve(tables.size());
  for (const Table* const table : tables)
    ranges.push_back(IndexCodec(frame->catalog(), *table, table->primary()).All());
  co_return co_await counter->Count(std::move(ranges));
}

// Returns the planner's statistics, or nothing if the query does not want their times.
Task<absl::StatusOr<StatisticsByTable>> LastAnalyses(Frame* frame, const ViewRows* rows,
                                                     std::vector<const Table*> tables) {
  StatisticsByTable known;
  if (!WantsAnyOf(*rows, {"last_analyze", "last_autoanalyze"})) co_return known;
  LoopShared& database = frame->session().database;
  for (const Table* const table : tables)
    known[table->id] = database.sizes().StatisticsOf(table->id);
  co_return co_await LoadStatistics(&database.gateway(), {}, &frame->catalog(), std::move(known));
}

Task<absl::Status> FillTableUsage(Frame* frame, ViewRows* rows) {
  std::vector<const Table*> tables = rows->ListedObjects();
  std::erase_if(tables, [](const Table* table) { return table->kind != Table::Kind::kStored; });
  CO_ASSIGN_OR_RETURN(StatisticsByTable analyses, co_await LastAnalyses(frame, rows, tables));
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> live,
                      co_await CountLiveRows(frame, rows, tables));
  UsageReport report;
  if (WantsAnyOf(*rows, {"seq_scan", "seq_tup_read", "idx_scan", "idx_tup_fetch", "n_tup_ins",
                         "n_tup_upd", "n_tup_del", "n_tup_hot_upd"})) {
    report = co_await UsageOfCluster(frame, UsageRequest::Kind::kRelations, OnlyListedTable(*rows));
  }
  // As in PostgreSQL, only the present indexes count, and a table without any has nulls.
  std::map<uint32_t, Usage> by_indexes;
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    by_indexes[OidOf(table)].Add(
        UsageIn(report, {UsedDatabase(*frame), OidOf(table), OidOf(table, index)}));
  });
  for (size_t i = 0; i < tables.size(); ++i) {
    const uint32_t oid = OidOf(*tables[i]);
    const Usage usage = UsageIn(report, {.database = UsedDatabase(*frame), .table = oid});
    rows->AddNulls();
    rows->Amend({{"relid", Number(oid)},
                 {"schemaname", Text(tables[i]->schema)},
                 {"relname", Text(tables[i]->name)},
                 {"seq_scan", UseCount(usage, Use::kScans)},
                 {"seq_tup_read", UseCount(usage, Use::kEntriesRead)},
                 {"n_tup_ins", UseCount(usage, Use::kInserts)},
                 {"n_tup_upd", UseCount(usage, Use::kUpdates)},
                 {"n_tup_del", UseCount(usage, Use::kDeletes)},
                 {"n_tup_hot_upd", UseCount(usage, Use::kUpdatesInPlace)},
                 {"n_live_tup", live.empty() ? Datum() : Number(static_cast<int64_t>(live[i]))}});
    if (const StatisticsPtr& last = analyses[tables[i]->id]; last != nullptr) {
      rows->Amend({{last->automatic ? "last_autoanalyze" : "last_analyze",
                    Datum(ToTimestamptz(last->gathered))}});
    }
    if (const auto indexed = by_indexes.find(oid); indexed != by_indexes.end()) {
      rows->Amend({{"idx_scan", UseCount(indexed->second, Use::kScans)},
                   {"idx_tup_fetch", UseCount(indexed->second, Use::kRowsFetched)}});
    }
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillIndexUsage(Frame* frame, ViewRows* rows) {
  UsageReport report;
  if (WantsAnyOf(*rows, {"idx_scan", "idx_tup_read", "idx_tup_fetch"}))
    report = co_await UsageOfCluster(frame, UsageRequest::Kind::kRelations, OnlyListedTable(*rows));
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    // Scans count for the partitions' indexes, so that of their parent would always look unused.
    if (table.partitioning) return;
    const Usage usage = UsageIn(report, {UsedDatabase(*frame), OidOf(table), OidOf(table, index)});
    rows->Add({{"relid", Number(OidOf(table))},
               {"indexrelid", Number(OidOf(table, index))},
               {"schemaname", Text(table.schema)},
               {"relname", Text(table.name)},
               {"indexrelname", Text(index.name)},
               {"idx_scan", UseCount(usage, Use::kScans)},
               {"idx_tup_read", UseCount(usage, Use::kEntriesRead)},
               {"idx_tup_fetch", UseCount(usage, Use::kRowsFetched)}});
  });
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Datum>> ResetUsage(const Function*, Row arguments, Frame* frame) {
  const auto relation = static_cast<uint32_t>(arguments.empty() ? 0 : arguments[0].integer());
  if (arguments.empty() || relation != 0)
    co_await UsageOfCluster(frame, UsageRequest::Kind::kReset, relation);
  co_return VoidValue();
}

// The views always show the present counts, so there is nothing to flush or to clear.
Task<absl::StatusOr<Datum>> RefreshUsage(const Function*, Row, Frame*) { co_return VoidValue(); }

constexpr unsigned kResetsUsage = kLastingEffect | kRecorded | kForSuperusers;
constexpr FunctionEntry kUsageFunctions[] = {
    {"pg_stat_reset() void", ResetUsage, kResetsUsage},
    {"pg_stat_reset_single_table_counters(oid) void", ResetUsage, kResetsUsage},
    {"pg_stat_clear_snapshot() void", RefreshUsage, kOnAnyNode},
    {"pg_stat_force_next_flush() void", RefreshUsage, kOnAnyNode},
};

constexpr absl::string_view kTableUsageColumns =
    "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, "
    "idx_scan int8, idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, "
    "n_tup_hot_upd int8, n_live_tup int8, n_dead_tup int8, n_mod_since_analyze int8, "
    "n_ins_since_vacuum int8, last_vacuum timestamptz, last_autovacuum timestamptz, "
    "last_analyze timestamptz, last_autoanalyze timestamptz, vacuum_count int8, "
    "autovacuum_count int8, analyze_count int8, autoanalyze_count int8";

constexpr absl::string_view kIndexUsageColumns =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
    "idx_scan int8, idx_tup_read int8, idx_tup_fetch int8";

// clang-format off
constexpr SystemView kUsageViews[] = {
    {12201, "pg_catalog", "pg_stat_database",
     "datid oid, datname name, numbackends int4, xact_commit int8, xact_rollback int8, "
     "blks_read int8, blks_hit int8, tup_returned int8, tup_fetched int8, tup_inserted int8, "
     "tup_updated int8, tup_deleted int8, conflicts int8, temp_files int8, temp_bytes int8, "
     "deadlocks int8, checksum_failures int8, checksum_last_failure timestamptz, "
     "blk_read_time float8, blk_write_time float8, session_time float8, active_time float8, "
     "idle_in_transaction_time float8, sessions int8, sessions_abandoned int8, "
     "sessions_fatal int8, sessions_killed int8, stats_reset timestamptz",
     FillDatabaseUsage, 0, {}, runtime::Level::k2},
    {12054, "pg_catalog", "pg_stat_all_tables",
     kTableUsageColumns,
     FillTableUsage, 0, {{"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {12055, "pg_catalog", "pg_stat_user_tables",
     kTableUsageColumns,
     FillTableUsage, 0, {{"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {12056, "pg_catalog", "pg_stat_all_indexes",
     kIndexUsageColumns,
     FillIndexUsage, 0,
     {{"indexrelid", ObjectWithOid}, {"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {12057, "pg_catalog", "pg_stat_user_indexes",
     kIndexUsageColumns,
     FillIndexUsage, 0,
     {{"indexrelid", ObjectWithOid}, {"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
};
// clang-format on

}  // namespace

SystemViews UsageViews() { return kUsageViews; }
FunctionEntries UsageFunctions() { return kUsageFunctions; }

}  // namespace sql
