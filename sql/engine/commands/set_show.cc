#include "sql/engine/commands/set_show.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/commands/transaction_control.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Returns the value in its usual spelling. The setting must be a predefined one.
absl::StatusOr<std::string> CheckedValueOf(const syntax::Set& set) {
  const SettingDefinition& setting = SettingDefinitions()[*FindSetting(set.name)];
  return setting.check(setting, *set.values);
}

absl::Status ChangeSetting(Frame* frame, const syntax::Set& set) {
  SessionState& session = frame->session();
  TransactionBlock& block = session.block;
  if (set.name == "transaction" || set.name == "session characteristics") {
    return SetTransaction(frame, set);
  }
  if (set.name == "transaction_read_only" && set.values.has_value()) {
    ASSIGN_OR_RETURN(const std::string value, CheckedValueOf(set));
    return SetTransaction(frame, {.name = "transaction", .read_only = value == "on"});
  }
  if (set.name == "transaction_isolation" && set.values.has_value()) {
    ASSIGN_OR_RETURN(const std::string level, CheckedValueOf(set));
    return SetIsolation(frame, level);
  }
  if ((set.name == "transaction_read_only" || set.name == "transaction_isolation") &&
      block.is_explicit())
    frame->Warn(sqlstate::kWarning, "resetting " + set.name + " has no effect in a transaction");
  if (set.name.empty()) {
    session.settings.ResetAll();
    return absl::OkStatus();
  }
  if (set.local && !block.open() && frame->transaction() == nullptr) {
    frame->Warn(sqlstate::kNoActiveTransaction, "SET LOCAL can only be used in transaction blocks");
    return absl::OkStatus();
  }
  std::optional<std::vector<std::string>> values = set.values;
  if (set.name == "search_path" && values.has_value()) {
    for (std::string& schema : *values) schema = QuoteIdentifier(schema);
  }
  RETURN_IF_ERROR(SetAsUser(*frame, set.name, values, set.local));
  // A read-only block that has not read yet adopts the new read timestamp.
  if (IsReadTimeSetting(set.name) && block.open() && block.read_only() &&
      frame->transaction() == nullptr) {
    return block.SetMode(session.BlockOptions(/*only_reads=*/true, block.isolation()));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<OutputColumn>> ShownColumns(const Frame& frame) {
  const std::string& name = frame.node<syntax::Show>().name;
  const auto text = [](absl::string_view column) {
    return OutputColumn{.name = std::string(column), .type = kTextType};
  };
  if (name == "all") return std::vector{text("name"), text("setting"), text("description")};
  if (!frame.Setting(name).has_value()) return UnknownSetting(name);
  const std::optional<size_t> index = FindSetting(name);
  return std::vector{text(index.has_value() ? SettingDefinitions()[*index].name : name)};
}

}  // namespace

Task<absl::Status> RunSet(Frame* frame, ResultSink* sink) {
  SessionState& session = frame->session();
  const auto& set = frame->node<syntax::Set>();
  if (set.name == "transaction snapshot" && set.values.has_value()) {
    CO_RETURN_IF_ERROR(co_await SetTransactionSnapshot(frame, set.values->front()));
    co_return co_await sink->Complete("SET");
  }
  if (SettingNeedsRoles(*frame, set.name, set.values)) {
    CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
    if (std::shared_ptr<const Catalog> known = frame->stored_catalog();
        !known->holds_roles() && !known->is_draft()) {
      CO_ASSIGN_OR_RETURN(known,
                          co_await session.database.catalogs().WithNewestRolesAndComments(known));
      frame->UseCatalog(std::move(known));
    }
    CO_RETURN_IF_ERROR(co_await UsePresentRights(frame));
  }
  const Settings::Mark before = session.settings.Save();
  CO_RETURN_IF_ERROR(ChangeSetting(frame, set));
  if (set.name == "isochron.isolation_levels" && session.settings.effects().isolation_levels) {
    const absl::Status allowed = co_await session.database.world().level().Require(
        runtime::feature::kIsolationLevels, set.name);
    if (!allowed.ok()) session.settings.RollBackTo(before);
    CO_RETURN_IF_ERROR(allowed);
  }
  session.ApplySettings();  // Later statements of the same text use the new format.
  co_return co_await sink->Complete(set.reset ? "RESET" : "SET");
}

Task<absl::Status> RunShow(Frame* frame, ResultSink* sink) {
  const std::string& name = frame->node<syntax::Show>().name;
  CO_ASSIGN_OR_RETURN(std::vector<OutputColumn> columns, ShownColumns(*frame));
  std::vector<Row> rows;
  if (name == "all") {
    for (const Settings::Line& line : frame->settings().All()) {
      rows.push_back({Datum(std::string(line.name)), Datum(*frame->Setting(line.name)),
                      Datum(std::string(line.description))});
    }
  } else {
    rows.push_back({Datum(*frame->Setting(name))});
  }
  CO_RETURN_IF_ERROR(co_await sink->Columns(ShareColumns(std::move(columns))));
  CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(rows)));
  co_return co_await sink->Complete("SHOW");
}

Task<absl::StatusOr<StatementDescription>> DescribeShow(Frame* frame) {
  CO_ASSIGN_OR_RETURN(std::vector<OutputColumn> columns, ShownColumns(*frame));
  co_return StatementDescription{.parameters = {}, .columns = std::move(columns)};
}

}  // namespace sql
