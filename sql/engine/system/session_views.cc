// The views of a session's own state: its settings, prepared statements, cursors and last commit.
#include <chrono>
#include <utility>

#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/commands/commands.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

SessionCommands& CommandsOfSession(const Frame& frame) {
  return *static_cast<SessionCommands*>(frame.session().commands);
}

// In the order of SettingSource.
constexpr const char* kSourceNames[] = {"default",       "global", "database", "user",
                                        "database user", "client", "session"};

Task<absl::Status> FillSettings(Frame* frame, ViewRows* rows) {
  for (const Settings::Line& line : frame->settings().All()) {
    const SettingDefinition& setting = SettingDefinitions()[*FindSetting(line.name)];
    const SettingDisplay shown = DisplayOf(setting, frame->Setting(line.name).value_or(""));
    Array choices;
    for (const absl::string_view choice : absl::StrSplit(setting.choices, ", ")) {
      choices.elements.push_back(Text(choice));
    }
    rows->Add({{"name", Text(setting.name)},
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
  co_return absl::OkStatus();
}

Task<absl::Status> FillShownSettings(Frame* frame, ViewRows* rows) {
  for (const Settings::Line& line : frame->settings().All()) {
    rows->Add({{"name", Text(line.name)},
               {"setting", Datum(*frame->Setting(line.name))},
               {"description", Text(line.description)}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillPreparedStatements(Frame* frame, ViewRows* rows) {
  for (const auto& [name, statement] : CommandsOfSession(*frame).statements().all()) {
    if (name.empty()) continue;
    std::vector<int64_t> types;
    for (const Type& type : statement->bound.described->parameters) types.push_back(OidOf(type));
    rows->Add({{"name", Text(name)},
               {"statement", Text(syntax::WithoutSecretSettings(statement->text))},
               {"prepare_time", Datum(statement->prepared_at)},
               {"parameter_types", Numbers(types)},
               {"from_sql", Datum(statement->from_sql)},
               {"generic_plans", Number(statement->uses)}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillCursors(Frame* frame, ViewRows* rows) {
  CommandsOfSession(*frame).portals().ForEach(
      *frame, [rows](const std::string& name, const Portal& portal) {
        rows->Add({{"name", Text(name)},
                   {"statement", Text(syntax::WithoutSecretSettings(portal.statement()->text))},
                   {"is_holdable", Datum(portal.hold())},
                   {"is_scrollable", Datum(portal.scroll())},
                   {"creation_time", Datum(portal.created_at())}});
      });
  co_return absl::OkStatus();
}

Task<absl::Status> FillTimeline(Frame* frame, ViewRows* rows) {
  const auto milliseconds = [](runtime::Duration length) {
    return Datum(std::chrono::duration<double, std::milli>(length).count());
  };
  const std::vector<txn::TimelineStep> steps = frame->session().timeline;
  std::vector<std::string> crossed(steps.size());
  if (ClusterServices* const cluster = frame->session().database.cluster())
    crossed = co_await cluster->Crossings(steps);
  for (size_t i = 0; i < steps.size(); ++i) {
    const txn::TimelineStep& step = steps[i];
    const auto shard = static_cast<int64_t>(step.group.value());
    rows->Add({{"step", Datum(txn::StepName(step.kind))},
               {"shard", shard == 0 ? Datum() : Datum(shard)},
               {"began_ms", milliseconds(step.begin)},
               {"lasted_ms", milliseconds(step.length)},
               {"beside", Datum(step.beside())},
               {"detail", Datum(step.detail)},
               {"crossed", crossed[i].empty() ? Datum() : Datum(crossed[i])}});
  }
  co_return absl::OkStatus();
}

// clang-format off
constexpr SystemView kSessionViews[] = {
    {12008, "pg_catalog", "pg_settings",
     "name text, setting text, unit text, category text, short_desc text, extra_desc text, "
     "context text, vartype text, source text, min_val text, max_val text, enumvals text[], "
     "boot_val text, reset_val text, sourcefile text, sourceline int4, pending_restart bool",
     FillSettings},
    {15009, "isochron", "settings",
     "name text, setting text, description text",
     FillShownSettings, kForEveryRole},
    {12009, "pg_catalog", "pg_prepared_statements",
     "name text, statement text, prepare_time timestamptz, parameter_types regtype[], "
     "from_sql bool, generic_plans int8, custom_plans int8",
     FillPreparedStatements},
    {12010, "pg_catalog", "pg_cursors",
     "name text, statement text, is_holdable bool, is_binary bool, is_scrollable bool, "
     "creation_time timestamptz",
     FillCursors},
    {15010, "isochron", "timeline",
     "step text, shard int8, began_ms float8, lasted_ms float8, beside bool, detail text, "
     "crossed text",
     FillTimeline, kForEveryRole, {}, runtime::Level::k1, {{1, runtime::Level::k2}}},
};
// clang-format on

}  // namespace

SystemViews SessionViews() { return kSessionViews; }

}  // namespace sql
