#include "sql/session/session_views.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "sql/catalog/oids.h"
#include "sql/frame/frame.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/frame/settings/setting_table.h"
#include "sql/frame/transaction/transaction_block.h"
#include "sql/rows/row_codec.h"
#include "sql/types/error.h"
#include "sql/views/catalog_rows.h"
#include "sql/views/comment_views.h"
#include "sql/views/role_views.h"
#include "sql/views/system_catalog.h"
#include "sql/views/updatable.h"
#include "sql/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

constexpr double kSleepMax = 1e9;  // The longest sleep, in seconds.

// In the order of SettingSource.
constexpr const char* kSourceNames[] = {"default",       "global", "database", "user",
                                        "database user", "client", "session"};

std::vector<Row> ReadPgSettings(const Table& view, const Settings& settings,
                                const SessionFacts& session) {
  ViewRows rows(view);
  for (const Settings::Line& line : settings.All()) {
    const SettingDefinition& setting = SettingDefinitions()[*FindSetting(line.name)];
    const SettingDisplay shown = DisplayOf(setting, session.Setting(line.name).value_or(""));
    Array choices;
    for (const absl::string_view choice : absl::StrSplit(setting.choices, ", ")) {
      choices.elements.push_back(Text(choice));
    }
    rows.Add({{"name", Text(setting.name)},
              {"setting", Text(shown.value)},
              {"unit", shown.unit.empty() ? Datum() : Text(shown.unit)},
              {"category", Datum("Client Connection Defaults")},
              {"short_desc", Text(setting.description)},
              {"context", Datum(setting.check == nullptr ? "internal" : "user")},
              {"vartype", Text(shown.type)},
              {"source", Datum(kSourceNames[static_cast<size_t>(line.source)])},
              {"enumvals", setting.choices.empty() ? Datum() : Datum(std::move(choices))},
              {"boot_val", Text(DisplayOf(setting, setting.initial).value)},
              {"reset_val", Text(DisplayOf(setting, line.reset_value).value)}});
  }
  return rows.Take();
}

std::vector<Row> ReadPgPreparedStatements(const Table& view, const PreparedStatements& statements) {
  ViewRows rows(view);
  for (const auto& [name, statement] : statements.all()) {
    if (name.empty()) continue;
    std::vector<int64_t> types;
    for (const Type& type : statement->bound.described->parameters) types.push_back(OidOf(type));
    rows.Add({{"name", Text(name)},
              {"statement", Text(statement->text)},
              {"prepare_time", Datum(statement->prepared_at)},
              {"parameter_types", Numbers(types)},
              {"from_sql", Datum(statement->from_sql)},
              {"generic_plans", Number(statement->uses)}});
  }
  return rows.Take();
}

std::vector<Row> ReadPgCursors(const Table& view, const Portals& portals) {
  ViewRows rows(view);
  for (const auto& [name, portal] : portals.all()) {
    rows.Add({{"name", Text(name)},
              {"statement", Text(portal.statement()->text)},
              {"is_holdable", Datum(portal.hold())},
              {"is_scrollable", Datum(portal.scroll())},
              {"creation_time", Datum(portal.created_at())}});
  }
  return rows.Take();
}

Task<absl::StatusOr<std::vector<Row>>> ReadPgSequences(const Table* view, WaitingCalls* calls,
                                                       const SessionFacts* session) {
  ViewRows rows(*view);
  const ObjectSet kept = session->catalog().objects();  // The session's catalog may move on.
  for (const Table* object : session->catalog().database_objects()) {
    if (!object->sequence) continue;
    const SequenceDefinition& sequence = *object->sequence;
    CO_ASSIGN_OR_RETURN(const SequencePosition position, co_await calls->ReadSequence(object));
    rows.Add({{"schemaname", Text(object->schema)},
              {"sequencename", Text(object->name)},
              {"sequenceowner", OwnerNameOf(*session, *object)},
              {"data_type", Number(OidOf(Type{sequence.type}))},
              {"start_value", Number(sequence.start)},
              {"min_value", Number(sequence.min)},
              {"max_value", Number(sequence.max)},
              {"increment_by", Number(sequence.increment)},
              {"cycle", Datum(sequence.cycle)},
              {"cache_size", Number(sequence.cache)},
              {"last_value", position.called ? Number(position.value) : Datum()}});
  }
  co_return rows.Take();
}

// Lists the cluster's advisory locks. Row locks are in isochron.locks.
Task<absl::StatusOr<std::vector<Row>>> ReadPgLocks(const Table* view, AdvisoryLocks* locks) {
  CO_ASSIGN_OR_RETURN(const AdvisoryQueues queues, co_await locks->List());
  ViewRows rows(*view);
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& request : queue) {
      const Datum since(ToTimestamptz(runtime::Timestamp(request.since)));
      rows.Add({{"locktype", Datum("advisory")},
                {"database", Number(key.database)},
                {"relation", Datum()},
                {"page", Datum()},
                {"tuple", Datum()},
                {"transactionid", Datum()},
                {"classid", Number(static_cast<uint32_t>(key.number >> 32))},
                {"objid", Number(static_cast<uint32_t>(key.number))},
                {"objsubid", Number(key.is_pair ? 2 : 1)},
                {"pid", Number(request.process_id)},
                {"mode", Datum(request.shared ? "ShareLock" : "ExclusiveLock")},
                {"granted", Datum(request.granted)},
                {"waitstart", request.granted ? Datum() : since}});
    }
  }
  co_return rows.Take();
}

Task<absl::StatusOr<std::vector<Row>>> ReadLargeObjects(const Table* view, RowAccess* transaction,
                                                        const SessionFacts* session) {
  if (transaction == nullptr) co_return NotSupported(view->name + " in this place");
  CO_ASSIGN_OR_RETURN(const std::vector<int64_t> oids,
                      co_await LargeObject::List(transaction, session->catalog().scope().database));
  ViewRows rows(*view);
  for (const int64_t oid : oids) rows.Add({{"oid", Number(oid)}, {"lomowner", Number(kOwnerOid)}});
  co_return rows.Take();
}

// Reads pg_stat_user_tables, with the shards' estimates as n_live_tup.
Task<absl::StatusOr<std::vector<Row>>> ReadTableStatistics(const Table* view, RowCounter* counter,
                                                           const SessionFacts* session) {
  std::vector<Row> rows = ReadSystemCatalog(*view, *session);
  if (counter == nullptr || rows.empty()) co_return rows;
  std::vector<txn::KeyRange> ranges;
  for (const Row& row : rows) {
    const Table& table =
        *session->catalog().FindTable(TableId(static_cast<uint64_t>(row[0].integer())));
    ranges.push_back(IndexCodec(session->catalog(), table, table.primary()).All());
  }
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> counts,
                      co_await counter->Count(std::move(ranges)));
  const size_t live = *view->FindColumn("n_live_tup");
  for (size_t i = 0; i < rows.size(); ++i) rows[i][live] = Number(static_cast<int64_t>(counts[i]));
  co_return rows;
}

// Builds pg_stat_database. Like pg_stat_activity, it counts the sessions of this node.
std::vector<Row> ReadDatabaseStatistics(const Table& view, const SessionFacts& session,
                                        const std::vector<SessionRecord>& sessions) {
  std::vector<Row> rows = ReadSystemCatalog(view, session);
  for (Row& row : rows) {
    row[2] = Number(std::ranges::count(sessions, row[1].text(), &SessionRecord::database));
  }
  return rows;
}

// Whether the view may name a role other than the session's own.
bool ShowsOtherOwners(const Table& view, const SessionFacts& session) {
  const auto is_owner = [](const Column& column) {
    return column.name.ends_with("owner") || column.name == "datdba";
  };
  const auto has_other_owner = [&session](const auto& object) {
    return !object->owner.empty() && object->owner != session.user();
  };
  return std::ranges::any_of(view.columns, is_owner) &&
         std::ranges::any_of(session.catalog().objects().Listed(), has_other_owner);
}

std::vector<Row> ReadCopyProgress(const Table& view, const std::vector<SessionRecord>& sessions) {
  ViewRows rows(view);
  for (const SessionRecord& session : sessions) {
    if (!session.copy.running) continue;
    rows.Add({{"pid", Number(session.process_id)},
              {"datname", Datum(session.database)},
              {"relid", Datum(session.copy.relation)},
              {"command", Datum(session.copy.from ? "COPY FROM" : "COPY TO")},
              {"type", Datum("PIPE")},
              {"bytes_processed", Datum(session.copy.bytes)},
              {"bytes_total", Number(0)},
              {"tuples_processed", Datum(session.copy.rows)},
              {"tuples_excluded", Number(0)}});
  }
  return rows.Take();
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

std::vector<Row> ReadIndexProgress(const Table& view, const std::vector<SessionRecord>& sessions) {
  ViewRows rows(view);
  for (const SessionRecord& session : sessions) {
    const IndexProgress& progress = session.index;
    if (progress.table == 0) continue;
    rows.Add({{"pid", Number(session.process_id)},
              {"datname", Datum(session.database)},
              {"relid", Number(progress.table)},
              {"index_relid", Number(progress.index)},
              {"command", Datum("CREATE INDEX")},
              {"phase", Datum(PhaseName(progress.phase))},
              {"tuples_total", Datum(progress.total)},
              {"tuples_done", Datum(progress.done)}});
  }
  return rows.Take();
}

}  // namespace

// Builds pg_stat_activity, which monitoring tools read.
std::vector<Row> SessionViews::Activity(const Table& view,
                                        const std::vector<SessionRecord>& sessions) {
  ViewRows rows(view);
  for (const SessionRecord& session : sessions) {
    const bool is_running = session.state != "idle";
    rows.Add(
        {{"datname", Datum(session.database)},
         {"pid", Number(session.process_id)},
         {"leader_pid", Datum()},
         {"usesysid", Number(kOwnerOid)},
         {"usename", Datum(session.user)},
         {"application_name", Datum(session.application_name)},
         {"client_addr", session.client_address.empty() ? Datum() : Datum(session.client_address)},
         {"backend_start", Datum(ToTimestamptz(session.connected))},
         {"query_start", is_running ? Datum(ToTimestamptz(session.since)) : Datum()},
         {"state_change", Datum(ToTimestamptz(session.since))},
         {"state", Datum(session.state)},
         {"query", Datum(session.query)},
         {"backend_type", Datum("client backend")}});
  }
  return rows.Take();
}

std::vector<Row> SessionViews::Settings(const SessionFacts& session) const {
  std::vector<Row> rows;
  for (const Settings::Line& line : settings_.All()) {
    rows.push_back({Datum(std::string(line.name)), Datum(*session.Setting(line.name)),
                    Datum(std::string(line.description))});
  }
  return rows;
}

std::vector<Row> SessionViews::Timeline() const {
  const auto milliseconds = [](runtime::Duration length) {
    return Datum(std::chrono::duration<double, std::milli>(length).count());
  };
  std::vector<Row> rows;
  for (const txn::TimelineStep& step : timeline_) {
    const auto shard = static_cast<int64_t>(step.group.value());
    rows.push_back({Datum(txn::StepName(step.kind)), shard == 0 ? Datum() : Datum(shard),
                    milliseconds(step.begin), milliseconds(step.length), Datum(step.beside()),
                    Datum(step.detail)});
  }
  return rows;
}

Task<absl::StatusOr<std::vector<Row>>> SessionViews::ReadStandardView(const Table* view,
                                                                      const SessionFacts* session) {
  if (view->name == "pg_stat_activity")
    co_return Activity(*view, co_await database_.shared().Sessions());
  if (view->name == "pg_stat_progress_copy")
    co_return ReadCopyProgress(*view, co_await database_.shared().Sessions());
  if (view->name == "pg_stat_progress_create_index")
    co_return ReadIndexProgress(*view, co_await database_.shared().Sessions());
  if (view->name == "pg_stat_database")
    co_return ReadDatabaseStatistics(*view, *session, co_await database_.shared().Sessions());
  if (view->name == "pg_settings") co_return ReadPgSettings(*view, settings_, *session);
  if (view->name == "pg_prepared_statements")
    co_return ReadPgPreparedStatements(*view, statements_);
  if (view->name == "pg_cursors") co_return ReadPgCursors(*view, portals_);
  if (view->name == "pg_largeobject_metadata")
    co_return co_await ReadLargeObjects(view, TransactionOf(session), session);
  if (view->FindColumn("n_live_tup"))
    co_return co_await ReadTableStatistics(view, database_.options().row_counter, session);
  if (view->name == "pg_locks") {
    co_return co_await ReadPgLocks(view, &database_.coordination().advisory_locks());
  }
  if (IsCommentView(*view) || ShowsOtherOwners(*view, *session)) {
    CO_RETURN_IF_ERROR(co_await static_cast<const Frame*>(session)->LoadRolesAndComments());
  }
  if (IsCommentView(*view)) co_return ReadCommentView(*view, roles_and_comments_);
  if (view->name == "pg_sequences") co_return co_await ReadPgSequences(view, &calls_, session);
  if (IsRoleView(*view)) {
    CO_ASSIGN_OR_RETURN(std::vector<Role> roles, co_await database_.Roles());
    co_return ReadRoleView(*view, std::move(roles), *session);
  }
  co_return ReadSystemCatalog(*view, *session);
}

Task<absl::StatusOr<std::vector<Row>>> SessionViews::Read(const Table* view,
                                                          const SessionFacts* session) {
  if (view->sequence) {
    CO_ASSIGN_OR_RETURN(const SequencePosition position, co_await calls_.ReadSequence(view));
    co_return std::vector<Row>{{Number(position.value), Number(0), Datum(position.called)}};
  }
  if (view->schema != "isochron") co_return co_await ReadStandardView(view, session);
  if (view->name == "settings") co_return Settings(*session);
  if (view->name == "timeline") co_return Timeline();
  if (database_.cluster_views() != nullptr) {
    co_return co_await database_.cluster_views()->Read(view, session);
  }
  if (view->name == "sessions") co_return co_await database_.ReadSessions();
  co_return NotSupported(absl::StrCat("the view ", view->schema, ".", view->name));
}

Task<absl::StatusOr<std::vector<Row>>> SessionViews::Call(std::string function, Row arguments,
                                                          const SessionFacts* session) {
  if (function == "pg_catalog.pg_sleep") {
    if (arguments.at(0).is_null()) co_return std::vector<Row>{{Datum()}};
    const double seconds =
        calls_.inputs().repeating() ? 0 : std::clamp(arguments[0].real(), 0.0, kSleepMax);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(
        std::chrono::duration_cast<runtime::Duration>(std::chrono::duration<double>(seconds))));
    co_return std::vector<Row>{{Datum("")}};
  }
  if (function.ends_with("_is_updatable")) {
    if (std::ranges::any_of(arguments, &Datum::is_null)) co_return std::vector<Row>{{Datum()}};
    const auto answer = arguments.size() == 2 ? UpdatableEvents : ColumnIsUpdatable;
    co_return std::vector<Row>{{answer(session->catalog(), arguments)}};
  }
  if (absl::string_view name = function; absl::ConsumePrefix(&name, "pg_catalog.")) {
    CO_ASSIGN_OR_RETURN(Datum value,
                        co_await calls_.Call(std::string(name), std::move(arguments), session));
    co_return std::vector<Row>{{std::move(value)}};
  }
  if (database_.cluster_views() != nullptr) {
    CO_RETURN_IF_ERROR(calls_.inputs().NoteUnrepeatable(function));
    cluster_called_ = true;
    co_return co_await database_.cluster_views()->Call(std::move(function), std::move(arguments),
                                                       session);
  }
  co_return SqlError(sqlstate::kUndefinedFunction,
                     absl::StrCat("function ", function, "() does not exist here"));
}

}  // namespace sql
