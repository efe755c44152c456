#include "sql/engine/frame/settings/stored_defaults.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/catalog/rights/guarded_settings.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/settings/history_settings.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/types/numbers/number_text.h"

namespace sql {
namespace {

// Joins the arguments of SET to the one text that pg_db_role_setting shows.
absl::StatusOr<std::string> JoinArguments(const std::string& name,
                                          std::vector<std::string> values) {
  if (name == "search_path") {
    for (std::string& schema : values) schema = QuoteIdentifier(schema);
  } else if (name != "DateStyle" && values.size() > 1) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("SET ", name, " takes only one argument"));
  }
  return absl::StrJoin(values, ", ");
}

SettingSource SourceOfDefault(const StoredSetting& setting) {
  if (setting.role.empty()) {
    return setting.every_database ? SettingSource::kGlobal : SettingSource::kDatabase;
  }
  return setting.every_database ? SettingSource::kUser : SettingSource::kDatabaseUser;
}

// Returns the default with the highest precedence for each setting.
std::map<std::string, StoredSetting> DefaultsInForce(const Catalog& catalog, TableId database,
                                                     const std::string& user) {
  std::map<std::string, StoredSetting> found;
  for (const DatabaseDefinition* const keeper :
       {catalog.FindDatabase(kInitialDatabase), catalog.FindDatabase(database)}) {
    if (keeper == nullptr) continue;
    for (const StoredSetting& setting : keeper->settings) {
      if (!setting.every_database && keeper->id != database) continue;
      if (!setting.role.empty() && setting.role != user) continue;
      StoredSetting& best = found.try_emplace(setting.name, setting).first->second;
      if (SourceOfDefault(best) < SourceOfDefault(setting)) best = setting;
    }
  }
  return found;
}

}  // namespace

absl::Status CheckMayBecome(const Catalog& catalog, const std::string& from, const std::string& to,
                            bool of_session) {
  if (from == to) return absl::OkStatus();
  const Role* const role = catalog.FindRole(to);
  if (role == nullptr) {
    return SqlError(sqlstate::kInvalidParameter, absl::StrCat("role \"", to, "\" does not exist"));
  }
  const Rights rights(catalog, from);
  if (of_session ? rights.is_superuser() : rights.IsMemberOf(role->id)) return absl::OkStatus();
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("permission denied to set ",
                               of_session ? "session authorization" : "role", " \"", to, "\""));
}

absl::Status RequireRightToSet(const Catalog& catalog, const std::string& name) {
  if (MayChangeSetting(catalog, name)) return absl::OkStatus();
  return SqlError(
      sqlstate::kInsufficientPrivilege,
      absl::StrCat("permission denied to set parameter \"", absl::AsciiStrToLower(name), "\""));
}

absl::StatusOr<StoredSetting> CheckStoredDefault(const SessionFacts* session,
                                                 const syntax::AlterDefaults& written) {
  StoredSetting stored{.role = "", .name = written.setting};
  if (const std::optional<size_t> index = FindSetting(written.setting)) {
    stored.name = std::string(SettingDefinitions()[*index].name);
  }
  if (written.values) {
    ASSIGN_OR_RETURN(stored.value, JoinArguments(stored.name, *written.values));
  } else if (written.from_current) {
    std::optional<std::string> current = session->Setting(stored.name);
    if (!current) return UnknownSetting(stored.name);
    stored.value = *std::move(current);
  }
  RETURN_IF_ERROR(RequireRightToSet(session->catalog(), stored.name));
  if (IsHistorySetting(stored.name) && !written.role && !written.database.empty()) {
    const Rights rights(session->catalog());
    const Securable parameter =
        BuiltInSecurable(session->catalog(), AclKind::kParameter, stored.name);
    if (!rights.Require(parameter, privilege::kSet).ok())
      return rights.RequireSuperuser("set " + stored.name);
    if (written.resets()) return stored;
    ASSIGN_OR_RETURN(stored.value, CheckHistorySetting(stored.name, stored.value));
    return stored;
  }
  if (stored.name == kPlacementSetting && !written.role && !written.database.empty()) return stored;
  if ((stored.name == kTrackingSetting || stored.name == kFormerResultsSetting) && !written.role &&
      !written.database.empty()) {
    if (written.resets() || (stored.name == kTrackingSetting && stored.value == "auto"))
      return stored;
    ASSIGN_OR_RETURN(const bool on, ParseBoolean(stored.value));
    stored.value = on ? "on" : "off";
    return stored;
  }
  Settings trial;
  trial.Fix("session_authorization", session->user());
  RETURN_IF_ERROR(written.resets() ? trial.Set(stored.name, std::nullopt, /*local=*/true)
                                   : trial.Set(stored.name, {{stored.value}}, /*local=*/true));
  return stored;
}

std::vector<ErrorReport> ApplyStoredDefaults(const Catalog& catalog, TableId database,
                                             const std::string& user, Settings* settings) {
  if (const DatabaseDefinition* const found = catalog.FindDatabase(database);
      found != nullptr && found->locale() != DatabaseDefinition::Locale()) {
    settings->Fix("lc_collate", found->locale().collate);
    settings->Fix("lc_ctype", found->locale().ctype);
  }
  std::map<std::string, StoredSetting> defaults = DefaultsInForce(catalog, database, user);
  for (const char* const name : {kHistoryRetention, kHistoryHoldLimit}) {
    if (const auto value = FindHistorySetting(catalog, database, name)) settings->Fix(name, *value);
    defaults.erase(name);
  }
  for (const char* const name : {kPlacementSetting, kTrackingSetting}) {
    if (const auto stored = defaults.extract(name)) settings->Fix(name, stored.mapped().value);
  }
  defaults.erase(kFormerResultsSetting);
  if (ResultsOf(Catalog(catalog, {.database = database})).former)
    settings->Fix(kFormerResultsSetting, "on");
  // To store an isolation level is to opt in to the weaker levels.
  if (const auto level = defaults.find("default_transaction_isolation"); level != defaults.end()) {
    StoredSetting opt_in = level->second;
    opt_in.value = "on";
    defaults.try_emplace("isochron.isolation_levels", std::move(opt_in));
  }
  std::vector<ErrorReport> warnings;
  for (const auto& [name, setting] : defaults) {
    // As in PostgreSQL, the modes of the current transaction do not outlast the login.
    if (name.starts_with("transaction_") || name == "session_authorization") continue;
    absl::Status set;
    if (name == "role" && setting.value != "none")
      set = CheckMayBecome(catalog, user, setting.value, /*of_session=*/false);
    if (set.ok()) set = settings->SetInitial(name, setting.value, SourceOfDefault(setting));
    if (set.ok()) continue;
    warnings.push_back(ReportOf(set));
    warnings.back().sqlstate = sqlstate::kWarning;
  }
  // The priority of a database, or of all roles, is only a default.
  if (const auto given = defaults.find(kPrioritySetting);
      given != defaults.end() && !given->second.role.empty()) {
    settings->LimitPriority(absl::AsciiStrToLower(given->second.value));
  }
  return warnings;
}

}  // namespace sql
