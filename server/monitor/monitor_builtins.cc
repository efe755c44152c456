#include "server/monitor/monitor_builtins.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "server/debug/node_reports.h"
#include "server/monitor/history.h"
#include "server/monitor/statement_views.h"
#include "server/node_services.h"
#include "server/sql_values.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/system/backends.h"
#include "sql/engine/system/sizes.h"
#include "sql/engine/views/catalog_builtins.h"
#include "sql/engine/views/view_rows.h"

namespace server {

using runtime::Task;
using sql::Datum;

namespace {

// --- isochron.tables ---

using ShardsByStart = std::map<storage::Key, int64_t>;

Task<ShardsByStart> CopyShardStarts(cluster::ShardDirectory* directory) {
  ShardsByStart starts;
  for (const auto& [group, shard] : directory->known().shards()) {
    for (const storage::KeyRange& range : shard.descriptor.keys)
      starts[range.start] = static_cast<int64_t>(group.value());
  }
  co_return starts;
}

std::vector<int64_t> ShardsOfTable(const sql::Catalog& catalog, const sql::Table& table,
                                   const ShardsByStart& starts) {
  std::set<int64_t> shards;
  for (const sql::Index& index : table.indexes) {
    const storage::KeyRange keys = sql::IndexCodec(catalog, table, index).All();
    auto shard = starts.upper_bound(keys.start);
    if (shard != starts.begin()) --shard;
    for (; shard != starts.end() && shard->first < keys.end; ++shard) shards.insert(shard->second);
  }
  return {shards.begin(), shards.end()};
}

Task<absl::Status> AmendSizes(sql::Frame* frame, const sql::Table* table, sql::ViewRows* rows) {
  sql::LoopShared& database = frame->session().database;
  const auto reads = database.gateway().BeginReadOnly(txn::ReadBound::Strong());
  int64_t index_bytes = 0;
  for (const sql::Index& index : table->indexes) {
    if (index.interleave_depth > 0) continue;  // Its entries count among the rows.
    CO_ASSIGN_OR_RETURN(
        const sql::RangeSize size,
        co_await sql::SizeOfRange(reads.get(), database.options().row_counter,
                                  sql::IndexCodec(frame->catalog(), *table, index).All()));
    const auto bytes = static_cast<int64_t>(size.bytes);
    if (&index == &table->primary()) {
      rows->Amend({{"rows", Datum(static_cast<int64_t>(size.rows))}, {"bytes", Datum(bytes)}});
    } else {
      index_bytes += bytes;
    }
  }
  rows->Amend({{"index_bytes", Datum(index_bytes)}});
  co_return absl::OkStatus();
}

Task<absl::Status> FillTablesOfCluster(sql::Frame* frame, sql::ViewRows* rows) {
  NodeServices& node = NodeServices::Of(*frame);
  const ShardsByStart starts = co_await runtime::RunOn(node.home, CopyShardStarts(&node.directory));
  const std::shared_ptr<const sql::Catalog> catalog = frame->visible_catalog();
  const bool measures = rows->Wants("rows") || rows->Wants("bytes") || rows->Wants("index_bytes");
  const sql::Row* const wanted = rows->KeysOf("relid");
  for (const sql::Table* const table : catalog->tables()) {
    const int64_t oid = sql::OidOf(*table);
    const sql::Object* const database = catalog->FindDatabase(table->database);
    const auto is_this = [oid](const Datum& key) { return key.integer() == oid; };
    if (database == nullptr || (wanted != nullptr && std::ranges::none_of(*wanted, is_this)))
      continue;
    rows->Add({{"relid", Datum(oid)},
               {"database", Datum(database->name)},
               {"schema", Datum(table->schema)},
               {"name", Datum(table->name)},
               {"shards", sql::Numbers(ShardsOfTable(*catalog, *table, starts))}});
    if (measures) CO_RETURN_IF_ERROR(co_await AmendSizes(frame, table, rows));
  }
  co_return absl::OkStatus();
}

// --- isochron.metrics_history ---

Task<std::shared_ptr<const History>> HistoryOf(const Monitor* monitor) {
  co_return monitor->history();
}

Task<absl::Status> FillMetricsHistory(sql::Frame* frame, sql::ViewRows* rows) {
  NodeServices& node = NodeServices::Of(*frame);
  const auto history = co_await runtime::RunOn(node.home, HistoryOf(&node.monitor));
  for (const History::FramePtr& step : history->All()) {
    for (const auto& figures : step->nodes()) {
      rows->Add(
          {{"node", sql::Number(figures.node())},
           {"time", ToTimestamptz(runtime::Timestamp(0) + std::chrono::seconds(step->time()))},
           {"step", ToInterval(std::chrono::seconds(step->step()))}});
      for (int i = 0; const Figure& figure : Figures())
        rows->Amend({{figure.name, Datum(static_cast<double>(figures.values(i++)))}});
    }
  }
  co_return absl::OkStatus();
}

// --- Functions ---

// Returns the fingerprint of the first query in a text, or else of its last statement.
Task<absl::StatusOr<Datum>> QueryIdOfText(const sql::Function*, sql::Row arguments,
                                          sql::Frame* frame) {
  CO_ASSIGN_OR_RETURN(const auto parsed, co_await sql::ParseText(frame, arguments[0].text()));
  for (const sql::ParsedStatementPtr& one : *parsed) {
    if (sql::BoundStatement::Of(one).IsQuery()) co_return Datum(one->fingerprint().id);
  }
  co_return parsed->empty() ? Datum() : Datum(parsed->back()->fingerprint().id);
}

Task<absl::StatusOr<Datum>> SignalAnySession(sql::SessionSignal signal, sql::Row arguments,
                                             sql::Frame* frame) {
  NodeServices& node = NodeServices::Of(*frame);
  const int64_t number = arguments[0].integer();
  const runtime::NodeId target(std::in_range<uint32_t>(number) ? static_cast<uint32_t>(number) : 0);
  SessionCalls::SignalRequest request;
  request.set_session(static_cast<int32_t>(arguments[1].integer()));
  CO_ASSIGN_OR_RETURN(const SessionCalls::SignalReply found,
                      co_await runtime::RunOn(node.home, node.sessions.Signal(target, request)));
  if (!found.has_user()) {
    frame->Warn("01000",
                absl::StrCat("there is no session ", request.session(), " on node ", number));
    co_return Datum(false);
  }
  CO_RETURN_IF_ERROR(sql::CheckRightToSignal(frame->catalog(), found.user(), signal));
  request.set_cancel(signal == sql::SessionSignal::kCancel);
  request.set_terminate(signal == sql::SessionSignal::kTerminate);
  CO_RETURN_IF_ERROR(
      (co_await runtime::RunOn(node.home, node.sessions.Signal(target, request))).status());
  co_return Datum(true);
}

template <sql::SessionSignal kSignal>
Task<absl::StatusOr<Datum>> SignalWith(const sql::Function*, sql::Row arguments,
                                       sql::Frame* frame) {
  return SignalAnySession(kSignal, std::move(arguments), frame);
}

constexpr unsigned kSignals =
    sql::kLastingEffect | sql::kRecorded | sql::kForEveryRole | sql::kSignalsSession;
constexpr sql::FunctionEntry kMonitorFunctions[] = {
    {"queryid(text) int8", QueryIdOfText, sql::kForEveryRole, runtime::Level::k2},
    {"cancel_statement(node int8, session int4) bool", SignalWith<sql::SessionSignal::kCancel>,
     kSignals, runtime::Level::k2},
    {"terminate_session(node int8, session int4) bool", SignalWith<sql::SessionSignal::kTerminate>,
     kSignals, runtime::Level::k2},
};

// clang-format off
constexpr sql::SystemView kMonitorViews[] = {
    {15074, "isochron", "tables",
     "relid oid, database text, schema text, name text, rows int8, bytes int8, "
     "index_bytes int8, shards int8[]",
     FillTablesOfCluster, 0, {{"relid", sql::NoTables}}, runtime::Level::k2},
    {15075, "isochron", "metrics_history",
     "node int8, time timestamptz, step interval, requests float4, commits float4, "
     "aborts float4, errors float4, p50_seconds float4, p99_seconds float4, lock_waits float4, "
     "longest_lock_wait_seconds float4, oldest_transaction_seconds float4, connections float4, "
     "cpu_cores float4, memory_bytes float4, memory_limit_bytes float4, "
     "disk_free_bytes float4, disk_size_bytes float4, data_bytes float4, "
     "log_sync_p99_seconds float4, leaders float4, shards_missing_replicas float4, "
     "epsilon_seconds float4, stream_lag_seconds float4",
     FillMetricsHistory, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace

sql::Builtins WithMonitoring(sql::Builtins base) {
  return sql::ExtendBuiltins(std::move(base),
                             {{"Schema isochron", kMonitorFunctions, "isochron"},
                              {"Session and server", StatementFunctions()}},
                             {kMonitorViews, NodeReports::Views(), StatementViews()});
}

}  // namespace server
