// The views that show how much history the cluster keeps and for whom, and release_hold().
#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/history/history_keeper.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/system/time_values.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> FillHistory(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const HistoryState state, co_await frame->session().database.ReadHistory());
  const runtime::Timestamp retained = state.now - state.rules.retention;
  const HistoryHold* const oldest = state.OldestHold();
  const bool held = oldest != nullptr && oldest->at < retained;
  rows->Add({{"retention", IntervalValue(state.rules.retention)},
             {"hold_limit", IntervalValue(state.rules.hold_limit)},
             {"kept_from", TimestamptzValue(held ? oldest->at : retained)},
             {"held_by", held ? Text(oldest->name) : Datum()}});
  co_return absl::OkStatus();
}

Task<absl::Status> FillHistoryHolds(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const HistoryState state, co_await frame->session().database.ReadHistory());
  for (const HistoryHold& hold : state.holds) {
    rows->Add({{"name", Text(hold.name)},
               {"kind", Text(hold.kind)},
               {"held_from", TimestamptzValue(hold.at)},
               {"age", IntervalValue(state.now - hold.at)},
               {"ends", TimestamptzValue(state.EndOf(hold))},
               {"state", Text(state.EndOf(hold) >= state.now ? "holding" : "lost")}});
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Datum>> ReleaseNamedHold(const Function*, Row arguments, Frame* frame) {
  LoopShared& database = frame->session().database;
  const std::string& name = arguments[0].text();
  CO_ASSIGN_OR_RETURN(const HistoryState state, co_await database.ReadHistory());
  if (std::ranges::count(state.holds, name, &HistoryHold::name) == 0) {
    co_return SqlError(sqlstate::kUndefinedObject,
                       absl::StrCat("hold \"", name, "\" does not exist"));
  }
  CO_RETURN_IF_ERROR(co_await ReleaseHold(&database.gateway(), name));
  co_return VoidValue();
}

constexpr FunctionEntry kHoldFunctions[] = {
    {"release_hold(text) void", ReleaseNamedHold, kLastingEffect | kUnrepeatable},
};

constexpr SystemView kHoldViews[] = {
    {15035,
     "isochron",
     "history",
     "retention interval, hold_limit interval, kept_from timestamptz, held_by text",
     FillHistory,
     0,
     {},
     runtime::Level::k2},
    {15036,
     "isochron",
     "history_holds",
     "name text, kind text, held_from timestamptz, age interval, ends timestamptz, state text",
     FillHistoryHolds,
     0,
     {},
     runtime::Level::k2},
};

}  // namespace

FunctionEntries HoldFunctions() { return kHoldFunctions; }
SystemViews HoldViews() { return kHoldViews; }

}  // namespace sql
