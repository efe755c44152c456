// The views that monitoring tools read: the sessions of this node, and their progress.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {

using runtime::Task;

namespace {

auto SessionsOfNode(const Frame* frame) { return frame->session().database.shared().Sessions(); }

// Whether the user may see what a session does.
bool IsShown(const Frame& frame, const SessionRecord& session) {
  const Rights rights(frame.catalog());
  const Role* const role = frame.catalog().FindRole(session.user);
  return rights.HasRightsOf(kReadAllStatsRole) || (role != nullptr && rights.HasRightsOf(role->id));
}

Task<absl::Status> FillSessions(Frame* frame, ViewRows* rows) {
  rows->AddAll(co_await frame->session().database.ReadSessions());
  co_return absl::OkStatus();
}

Task<absl::Status> FillActivity(Frame* frame, ViewRows* rows) {
  for (const SessionRecord& session : co_await SessionsOfNode(frame)) {
    const Catalog& catalog = frame->catalog();
    rows->Add(
        {{"datname", Datum(session.database)},
         {"pid", Number(session.process_id)},
         {"leader_pid", Datum()},
         {"usesysid", Number(OidOfRole(catalog, catalog.FindRole(session.user), frame->user()))},
         {"usename", Datum(session.user)},
         {"application_name", Datum(session.application_name)},
         {"client_addr", Datum()},
         {"state", Datum()},
         {"backend_type", Datum()},
         {"query", Datum("<insufficient privilege>")}});
    ForEachDatabase(*frame, [&](const Object& database, const std::string& name) {
      if (name == session.database) rows->Amend({{"datid", Number(OidOf(database))}});
    });
    if (!IsShown(*frame, session)) continue;
    const bool is_running = session.state != "idle";
    const bool has_transaction = is_running && session.began != runtime::Timestamp::Min();
    rows->Amend({{"client_addr", PartOfAddress({TypeId::kInet}, session.client_address)},
                 {"client_port", PartOfAddress(kIntegerType, session.client_address)},
                 {"backend_start", Datum(ToTimestamptz(session.connected))},
                 {"xact_start", has_transaction ? Datum(ToTimestamptz(session.began)) : Datum()},
                 {"query_start", is_running ? Datum(ToTimestamptz(session.since)) : Datum()},
                 {"state_change", Datum(ToTimestamptz(session.since))},
                 {"state", Datum(session.state)},
                 {"query", Datum(session.query)},
                 {"backend_type", Datum("client backend")}});
    if (session.wait == AdmissionWait::kNone) continue;
    rows->Amend({{"wait_event_type", Datum("Admission")},
                 {"wait_event", Datum(session.wait == AdmissionWait::kQueue ? "Queue" : "Rest")}});
  }
  co_return absl::OkStatus();
}

// The version and the cipher are not recorded.
Task<absl::Status> FillTlsUse(Frame* frame, ViewRows* rows) {
  for (const SessionRecord& session : co_await SessionsOfNode(frame)) {
    if (session.client_address.empty() || !IsShown(*frame, session)) continue;
    rows->AddNulls();
    rows->Amend({{"pid", Number(session.process_id)}, {"ssl", Datum(session.tls)}});
  }
  co_return absl::OkStatus();
}

// No session uses GSSAPI.
Task<absl::Status> FillGssapiUse(Frame* frame, ViewRows* rows) {
  for (const SessionRecord& session : co_await SessionsOfNode(frame)) {
    if (!session.client_address.empty() && IsShown(*frame, session))
      rows->Add({{"pid", Number(session.process_id)}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillCopyProgress(Frame* frame, ViewRows* rows) {
  for (const SessionRecord& session : co_await SessionsOfNode(frame)) {
    if (!session.copy.running || !IsShown(*frame, session)) continue;
    rows->Add({{"pid", Number(session.process_id)},
               {"datname", Datum(session.database)},
               {"relid", Datum(session.copy.relation)},
               {"command", Datum(session.copy.from ? "COPY FROM" : "COPY TO")},
               {"type", Datum("PIPE")},
               {"bytes_processed", Datum(session.copy.bytes)},
               {"bytes_total", Number(0)},
               {"tuples_processed", Datum(session.copy.rows)},
               {"tuples_excluded", Number(0)}});
  }
  co_return absl::OkStatus();
}

const char* PhaseName(IndexProgress::Phase phase) {
  switch (phase) {
    case IndexProgress::Phase::kInitializing:
      break;
    case IndexProgress::Phase::kScanning:
      return "building index: scanning table";
    case IndexProgress::Phase::kSorting:
      return "building index: sorting live tuples";
    case IndexProgress::Phase::kLoading:
      return "building index: loading tuples in tree";
  }
  return "initializing";
}

Task<absl::Status> FillIndexProgress(Frame* frame, ViewRows* rows) {
  for (const SessionRecord& session : co_await SessionsOfNode(frame)) {
    const IndexProgress& progress = session.index;
    if (progress.table == 0) continue;
    rows->Add({{"pid", Number(session.process_id)},
               {"datname", Datum(session.database)},
               {"relid", Number(progress.table)},
               {"index_relid", Number(progress.index)},
               {"command", Datum("CREATE INDEX")},
               {"phase", Datum(PhaseName(progress.phase))},
               {"tuples_total", Datum(progress.total)},
               {"tuples_done", Datum(progress.done)}});
  }
  co_return absl::OkStatus();
}

// There is no pool of buffers to write, so all counters have been 0 since the node started.
Task<absl::Status> FillBackgroundWriter(Frame* frame, ViewRows* rows) {
  rows->Add({{"stats_reset", Datum(ToTimestamptz(frame->session().database.shared().started()))}});
  co_return absl::OkStatus();
}

// clang-format off
constexpr SystemView kActivityViews[] = {
    {15008, "isochron", "sessions",
     "node int8, session int4, user_name text, application_name text, client_address text, "
     "state text, since timestamptz, query text, transaction text, database text, replays int8",
     FillSessions, 0, {}, runtime::Level::k1, {{1, runtime::Level::k2}}},
    {12012, "pg_catalog", "pg_stat_activity",
     "datid oid, datname name, pid int4, leader_pid int4, usesysid oid, usename name, "
     "application_name text, client_addr client_inet, client_hostname text, client_port int4, "
     "backend_start timestamptz, xact_start timestamptz, query_start timestamptz, "
     "state_change timestamptz, wait_event_type text, wait_event text, state text, "
     "backend_xid int8, backend_xmin int8, query_id int8, query text, backend_type text",
     FillActivity},
    {12190, "pg_catalog", "pg_stat_progress_copy",
     "pid int4, datid oid, datname name, relid oid, command text, type text, "
     "bytes_processed int8, bytes_total int8, tuples_processed int8, tuples_excluded int8",
     FillCopyProgress},
    {12191, "pg_catalog", "pg_stat_progress_create_index",
     "pid int4, datid oid, datname name, relid oid, index_relid oid, command text, phase text, "
     "lockers_total int8, lockers_done int8, current_locker_pid int8, blocks_total int8, "
     "blocks_done int8, tuples_total int8, tuples_done int8, partitions_total int8, "
     "partitions_done int8",
     FillIndexProgress},
    {12203, "pg_catalog", "pg_stat_bgwriter",
     "checkpoints_timed int8, checkpoints_req int8, checkpoint_write_time float8, "
     "checkpoint_sync_time float8, buffers_checkpoint int8, buffers_clean int8, "
     "maxwritten_clean int8, buffers_backend int8, buffers_backend_fsync int8, "
     "buffers_alloc int8, stats_reset timestamptz",
     FillBackgroundWriter, 0, {}, runtime::Level::k2},
    {12525, "pg_catalog", "pg_stat_ssl",
     "pid int4, ssl bool, version text, cipher text, bits int4, client_dn text, "
     "client_serial numeric, issuer_dn text",
     FillTlsUse, 0, {}, runtime::Level::k3},
    {12526, "pg_catalog", "pg_stat_gssapi",
     "pid int4, gss_authenticated bool, principal text, encrypted bool",
     FillGssapiUse, 0, {}, runtime::Level::k3},
};
// clang-format on

}  // namespace

SystemViews ActivityViews() { return kActivityViews; }

}  // namespace sql
