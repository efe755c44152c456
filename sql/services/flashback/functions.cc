#include "sql/services/flashback/functions.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/system/time_values.h"
#include "sql/engine/views/view_rows.h"
#include "sql/services/audit/auditing.h"
#include "sql/services/flashback/features.h"
#include "sql/services/flashback/recover_tables.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

absl::StatusOr<flashback::TableName> ParseOldTableName(const Frame& frame, absl::string_view text) {
  ASSIGN_OR_RETURN(const std::vector<std::string> parts, SplitIdentifiers(text));
  RETURN_IF_ERROR(CheckQualifiedName(parts, frame));
  return flashback::TableName{parts.size() > 1 ? parts[parts.size() - 2] : "", parts.back()};
}

// Splits at the commas outside of quotes.
absl::StatusOr<std::vector<flashback::TableName>> ParseOldTableNames(const Frame& frame,
                                                                     const std::string& text) {
  std::vector<flashback::TableName> names;
  bool quoted = false;
  for (size_t start = 0, end = 0; end <= text.size(); ++end) {
    if (text[end] == '"') quoted = !quoted;
    if (end < text.size() && (quoted || text[end] != ',')) continue;
    ASSIGN_OR_RETURN(names.emplace_back(),
                     ParseOldTableName(frame, text.substr(start, end - start)));
    start = end + 1;
  }
  return names;
}

// Returns the last nanosecond of a timestamptz's microsecond, within the range of timestamps.
Timestamp EndOfMicrosecond(const Datum& time) {
  const int64_t epoch = ToTimestamptz(Timestamp(0));
  if (time.integer() >= ToTimestamptz(Timestamp::Max())) return Timestamp::Max();
  return Timestamp((std::max(time.integer(), epoch) - epoch) * 1000 + 999);
}

Task<absl::StatusOr<Timestamp>> ChooseRecoveryTime(Frame* frame,
                                                   const flashback::RecoveryRequest* request,
                                                   Timestamp as_of, std::string before) {
  constexpr runtime::Duration kTick(1);
  if (!before.empty()) {
    if (as_of != Timestamp::Max())
      co_return SqlError(sqlstate::kInvalidParameter, "pass either as_of or before, not both");
    const absl::StatusOr<Timestamp> transaction = ParseExactTime(before);
    if (transaction.ok()) co_return *transaction - kTick;
    co_return SqlError(
        {.sqlstate = sqlstate::kInvalidParameter,
         .message = absl::StrCat("\"", before, "\" is not the commit timestamp of a transaction"),
         .hint = "Find it with isochron.table_history()."});
  }
  if (as_of != Timestamp::Max()) co_return as_of;
  for (const flashback::TableName& name : request->tables) {
    CO_ASSIGN_OR_RETURN(const Timestamp dropped, co_await flashback::FindLastDrop(frame, name));
    as_of = std::min(as_of, dropped - kTick);
  }
  co_return as_of;
}

Task<absl::StatusOr<Datum>> RecoverNamedTables(const Function*, Row arguments, Frame* frame) {
  LoopShared& node = frame->session().database;
  CO_RETURN_IF_ERROR(RequireClusterPrivilege(Rights(frame->catalog()), frame->catalog(),
                                             ClusterPrivilege::kReadPast));
  // It brings back objects of any owner, so a grant of EXECUTE is not enough.
  CO_RETURN_IF_ERROR(Rights(frame->catalog()).RequireSuperuser("recover a table"));
  CO_RETURN_IF_ERROR(co_await node.world().level().Require(runtime::feature::kFlashback));
  const Timestamp as_of = arguments.size() > 1 ? EndOfMicrosecond(arguments[1]) : Timestamp::Max();
  arguments.resize(4, Datum(""));
  flashback::RecoveryRequest request{.tables = {}, .at = {}, .into_schema = arguments[3].text()};
  CO_ASSIGN_OR_RETURN(request.tables, ParseOldTableNames(*frame, arguments[0].text()));
  CO_ASSIGN_OR_RETURN(request.at,
                      co_await ChooseRecoveryTime(frame, &request, as_of, arguments[2].text()));
  if (request.at > node.catalogs().truetime().Now().latest) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       "cannot recover a table as of a time in the future");
  }
  AuditRecord record{.event = "restore",
                     .command = "recover_table()",
                     .detail = absl::StrCat(arguments[0].text(), " as of ", ExactText(request.at))};
  // The calling query goes on with the catalog that it was planned with.
  Frame inner(frame, nullptr, frame->transaction());
  CO_ASSIGN_OR_RETURN(const int64_t rows,
                      co_await flashback::RecoverTables(&inner, std::move(request)));
  CO_RETURN_IF_ERROR(AuditChange(*frame, std::move(record)));
  co_return Datum(rows);
}

Task<absl::StatusOr<Datum>> ListTableHistory(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await frame->session().database.world().level().Require(
      runtime::feature::kFlashback, "table_history()"));
  CO_RETURN_IF_ERROR(RequireClusterPrivilege(Rights(frame->catalog()), frame->catalog(),
                                             ClusterPrivilege::kReadPast));
  CO_ASSIGN_OR_RETURN(const flashback::TableName name,
                      ParseOldTableName(*frame, arguments[0].text()));
  std::optional<Timestamp> since;
  if (arguments.size() > 1) since = EndOfMicrosecond(arguments[1]);
  const Timestamp until = arguments.size() > 2 ? EndOfMicrosecond(arguments[2]) : Timestamp::Max();
  if (since > std::min(until, frame->session().database.catalogs().truetime().Now().latest))
    co_return Datum(Array());
  CO_ASSIGN_OR_RETURN(const flashback::TableEvents events,
                      co_await flashback::ReadTableHistory(frame, name, since, until));
  Array rows;
  for (const auto& [committed, event] : events) {
    rows.elements.emplace_back(
        Record{self->result,
               {Text(ExactText(committed)), TimestamptzValue(committed), Number(event.inserted),
                Number(event.updated), Number(event.deleted), TextOrNull(event.definition)}});
  }
  co_return Datum(std::move(rows));
}

constexpr unsigned kRecoversTables = kInTransaction | kReadsRows | kWritesRows | kAuditsItself;
constexpr FunctionEntry kFlashbackFunctions[] = {
    {"recover_table(tables text, as_of timestamptz = infinity, before text = , into_schema text = "
     ") int8",
     RecoverNamedTables, kRecoversTables},
    {"table_history(text, timestamptz?, timestamptz?) setof transaction text, committed "
     "timestamptz, inserted int8, updated int8, deleted int8, definition text",
     ListTableHistory},
};

}  // namespace

FunctionTable FlashbackFunctions() {
  return {"History and jobs", kFlashbackFunctions, "isochron", {}, 0, runtime::Level::k2};
}

}  // namespace sql
