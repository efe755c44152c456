#include "sql/engine/frame/settings/settings.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/catalog/rights/guarded_settings.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/settings/history_settings.h"
#include "sql/engine/frame/settings/search_path.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr size_t kMadeUpMax = 100;
constexpr char kPriorityLimitSetting[] = "isochron.priority_limit";

const std::string& Known(const std::vector<std::string>& values, absl::string_view name) {
  const std::optional<size_t> index = FindSetting(name);
  CHECK(index.has_value()) << std::string(name);
  return values[*index];
}

// Returns nullopt for the value 0, which turns the timeout off.
std::optional<runtime::Duration> TimeoutOf(const std::vector<std::string>& values,
                                           absl::string_view name) {
  const std::optional<runtime::Duration> timeout = ParseDuration(Known(values, name));
  return timeout == runtime::Duration::zero() ? std::nullopt : timeout;
}

IntervalStyle IntervalStyleOf(absl::string_view name) {
  if (name == "iso_8601") return IntervalStyle::kIso8601;
  if (name == "sql_standard") return IntervalStyle::kSqlStandard;
  return name == "postgres" ? IntervalStyle::kPostgres : IntervalStyle::kPostgresVerbose;
}

DateOrder DateOrderOf(absl::string_view style) {
  if (style == "ISO, DMY") return DateOrder::kDmy;
  return style == "ISO, YMD" ? DateOrder::kYmd : DateOrder::kMdy;
}

LoggedStatements LoggedStatementsOf(absl::string_view name) {
  if (name == "none") return LoggedStatements::kNone;
  if (name == "ddl") return LoggedStatements::kDdl;
  return name == "mod" ? LoggedStatements::kMod : LoggedStatements::kAll;
}

runtime::Priority PriorityNamed(absl::string_view name) {
  for (const runtime::Priority priority : runtime::kPriorities) {
    if (name == runtime::kPriorityNames[priority]) return priority;
  }
  return runtime::Priority::kShort;
}

absl::Status CheckPriorityLimit(const std::vector<std::string>& values, const std::string& wanted) {
  const std::string& limit = Known(values, kPriorityLimitSetting);
  if (PriorityNamed(wanted) >= PriorityNamed(limit)) return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kInsufficientPrivilege,
       .message = absl::StrCat("permission denied to raise parameter \"", kPrioritySetting, "\""),
       .detail = absl::StrCat("The role was given the priority \"", limit, "\".")});
}

runtime::Keepalive KeepaliveOf(const std::vector<std::string>& values) {
  // A bare number is read as milliseconds, and so comes back as it is.
  const auto number = [&values](absl::string_view name) {
    const runtime::Duration parsed = TimeoutOf(values, name).value_or(runtime::Duration::zero());
    return static_cast<int>(std::min<int64_t>(parsed / std::chrono::milliseconds(1), INT32_MAX));
  };
  return {number("tcp_keepalives_idle"), number("tcp_keepalives_interval"),
          number("tcp_keepalives_count"), number("tcp_user_timeout")};
}

// The values must already have been validated.
SettingEffects EffectsOf(const std::vector<std::string>& values) {
  SettingEffects effects;
  if (absl::StatusOr<TimeZone> zone = TimeZone::FromSetting(Known(values, "TimeZone")); zone.ok()) {
    effects.time_zone = *std::move(zone);
  }
  effects.application_name = Known(values, "application_name");
  effects.session_user = Known(values, "session_authorization");
  effects.user = Known(values, "role") == "none" ? effects.session_user : Known(values, "role");
  effects.row_security = Known(values, "row_security") == "on";
  effects.search_path =
      ParseSearchPath(Known(values, "search_path")).value_or(std::vector<std::string>());
  const std::string& level = Known(values, "client_min_messages");
  effects.send_warnings = level != "error";
  effects.send_notices = effects.send_warnings && level != "warning";
  effects.interval_style = IntervalStyleOf(Known(values, "IntervalStyle"));
  effects.date_order = DateOrderOf(Known(values, "DateStyle"));
  effects.replica = Known(values, "session_replication_role") == "replica";
  effects.bytea_escape = Known(values, "bytea_output") == "escape";
  effects.xml_documents = Known(values, "xmloption") == "document";
  CHECK(absl::SimpleAtoi(Known(values, "extra_float_digits"), &effects.extra_float_digits));
  effects.read_only = Known(values, "default_transaction_read_only") == "on";
  effects.isolation = FindIsolation(Known(values, "default_transaction_isolation"))
                          .value_or(Isolation::kSerializable);
  effects.isolation_levels = Known(values, "isochron.isolation_levels") == "on";
  effects.statement_timeout = TimeoutOf(values, "statement_timeout");
  effects.lock_timeout = TimeoutOf(values, "lock_timeout");
  effects.idle_session_timeout = TimeoutOf(values, "idle_session_timeout");
  effects.idle_in_transaction_timeout = TimeoutOf(values, "idle_in_transaction_session_timeout");
  // PostgreSQL's minimum of 64 kB applies to smaller values.
  effects.work_mem = std::max<size_t>(MemoryBytesOf(Known(values, "work_mem")), 64 << 10);
  effects.keepalive = KeepaliveOf(values);
  effects.log_statement = LoggedStatementsOf(Known(values, "log_statement"));
  if (const std::string& least = Known(values, "log_min_duration_statement"); least != "-1")
    effects.log_min_duration = ParseDuration(least);
  effects.keep_timeline = Known(values, "isochron.keep_timeline") == "on";
  effects.replay = Known(values, "isochron.replay") == "on";
  effects.learn_locks = Known(values, "isochron.learn_locks") == "on";
  effects.defer_locks = Known(values, "isochron.defer_locks") == "on";
  effects.disabled_shortcuts = txn::ShortcutSet::Parse(Known(values, "isochron.disabled_shortcuts"))
                                   .value_or(txn::ShortcutSet());
  effects.yield_reads_after = TimeoutOf(values, "isochron.yield_reads_after");
  effects.forward = Known(values, "isochron.forward") == "on";
  effects.priority = PriorityNamed(Known(values, kPrioritySetting));
  effects.queue_timeout = TimeoutOf(values, "isochron.queue_timeout");
  effects.max_staleness = ParseDuration(Known(values, "isochron.max_staleness"));
  effects.read_staleness = ParseDuration(Known(values, "isochron.read_staleness"));
  const std::string& timestamp = Known(values, "isochron.read_timestamp");
  if (!timestamp.empty()) {
    if (const absl::StatusOr<runtime::Timestamp> parsed = ParseExactTime(timestamp); parsed.ok()) {
      effects.read_timestamp = *parsed;
    }
  }
  return effects;
}

// The settings of PL/pgSQL are custom ones, which take any text. Returns the words that mean
// something in one of them, or nothing for another name.
absl::string_view WordsOfPlpgsql(const std::string& name) {
  if (name == "plpgsql.variable_conflict") return "error, use_variable, use_column";
  if (name == "plpgsql.check_asserts" || name == "plpgsql.print_strict_params")
    return "on, off, true, false, yes, no, t, f, y, n, 1, 0";
  if (name == "plpgsql.extra_errors" || name == "plpgsql.extra_warnings")
    return "none, all, shadowed_variables, strict_multi_assignment, too_many_rows";
  return "";
}

void WarnOfUnknownWords(absl::string_view name, absl::string_view value,
                        std::vector<ErrorReport>* notices) {
  const absl::string_view known = WordsOfPlpgsql(absl::AsciiStrToLower(name));
  if (known.empty()) return;
  const std::vector<absl::string_view> words = absl::StrSplit(known, ", ");
  for (const absl::string_view part : absl::StrSplit(value, ',', absl::SkipWhitespace())) {
    const std::string word = absl::AsciiStrToLower(absl::StripAsciiWhitespace(part));
    if (std::ranges::count(words, absl::string_view(word)) > 0) continue;
    notices->push_back(
        {.sqlstate = sqlstate::kWarning,
         .message = absl::StrCat("\"", word, "\" in parameter \"", name, "\" has no effect"),
         .hint = absl::StrCat("Available values: ", known, ".")});
  }
}

}  // namespace

absl::Status UnknownSetting(absl::string_view name) {
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat("unrecognized configuration parameter \"", name, "\""));
}

void WarnOfSetting(absl::string_view name, absl::string_view value,
                   std::vector<ErrorReport>* notices) {
  WarnOfUnknownWords(name, value, notices);
  // The modules of PostgreSQL that log statements have no counterpart either.
  bool asks_for_log = absl::StartsWithIgnoreCase(name, "auto_explain.") ||
                      absl::StartsWithIgnoreCase(name, "pgaudit.");
  if (const std::optional<size_t> index = FindSetting(name)) {
    const SettingDefinition& setting = SettingDefinitions()[*index];
    if (!absl::StartsWith(setting.name, "log_") ||
        !absl::StartsWith(setting.description, "No effect")) {
      return;
    }
    const std::string usual = setting.check(setting, {std::string(value)}).value_or("");
    // The levels of messages are listed from the most to the least verbose.
    const absl::string_view levels = setting.choices;
    asks_for_log = absl::StartsWith(levels, "debug")
                       ? levels.find(usual) < levels.find(setting.initial)
                       : usual != setting.initial;
  }
  if (!asks_for_log) return;
  notices->push_back({.sqlstate = sqlstate::kWarning,
                      .message = absl::StrCat("parameter \"", name, "\" has no effect"),
                      .detail = "The node does not write such lines to its log.",
                      .hint = "See the settings log_statement and log_min_duration_statement, "
                              "and the views isochron.statements and isochron.audit_trail."});
}

bool IsReadTimeSetting(absl::string_view name) {
  return absl::StartsWith(name, "isochron.read_") || name == "isochron.max_staleness";
}

Settings::Settings() {
  Values values;
  for (const SettingDefinition& setting : SettingDefinitions()) {
    values.known.emplace_back(setting.initial);
  }
  values.effects = EffectsOf(values.known);
  founding_ = session_ = current_ = std::make_shared<const Values>(std::move(values));
}

absl::Status Settings::Change(Values* values, absl::string_view name,
                              const std::optional<std::vector<std::string>>& to,
                              const Values& reset) {
  if (const std::optional<size_t> index = FindSetting(name)) {
    const SettingDefinition& setting = SettingDefinitions()[*index];
    if (setting.check == nullptr) {
      return SqlError(
          {.sqlstate = "55P02",
           .message = absl::StrCat("parameter \"", setting.name, "\" cannot be changed"),
           .hint = IsHistorySetting(std::string(setting.name)) ||
                           setting.name == kPlacementSetting || setting.name == kTrackingSetting ||
                           setting.name == kFormerResultsSetting
                       ? "Use ALTER DATABASE ... SET."
                       : ""});
    }
    if (to.has_value()) {
      ASSIGN_OR_RETURN(std::string value, setting.check(setting, *to));
      if (setting.name == kPrioritySetting)
        RETURN_IF_ERROR(CheckPriorityLimit(values->known, value));
      if (setting.name == "DateStyle") {
        if (value == "ISO") value = values->known[*index];
        if (value == "DEFAULT") value = reset.known[*index];
      }
      values->known[*index] = std::move(value);
    } else {
      values->known[*index] = reset.known[*index];
    }
    if (setting.name == "session_authorization") values->known[*FindSetting("role")] = "none";
    if (setting.name == "default_transaction_deferrable") {
      values->known[*FindSetting("transaction_deferrable")] = values->known[*index];
    }
    values->effects = EffectsOf(values->known);
    return absl::OkStatus();
  }
  if (!absl::StrContains(name, '.') || absl::StartsWith(name, "isochron.")) {
    return UnknownSetting(name);
  }
  if (!to.has_value()) {
    const auto initial = reset.made_up.find(name);
    if (const auto set = values->made_up.find(name); set != values->made_up.end()) {
      set->second = initial == reset.made_up.end() ? "" : initial->second;
    }
    return absl::OkStatus();
  }
  if (values->made_up.size() >= kMadeUpMax && !values->made_up.contains(name)) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("a session has at most ", kMadeUpMax, " settings of its own"));
  }
  std::string value = absl::StrJoin(*to, ", ");
  // SHOW gives "<hidden>" for a secret. A program that sets what it has read would lose the secret.
  if (value == syntax::kHiddenValue && syntax::IsSecretSetting(name)) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("the value of \"", name, "\" is secret, and cannot be copied"));
  }
  values->made_up[std::string(name)] = std::move(value);
  return absl::OkStatus();
}

absl::Status Settings::Set(absl::string_view name,
                           const std::optional<std::vector<std::string>>& values, bool local) {
  const auto changed = [&](const Values& old) -> absl::StatusOr<ValuesPtr> {
    auto result = std::make_shared<Values>(old);
    RETURN_IF_ERROR(Change(result.get(), name, values, *founding_));
    result->sources[absl::AsciiStrToLower(name)] =
        values ? SettingSource::kSession : SourceOf(*founding_, name);
    return result;
  };
  ASSIGN_OR_RETURN(ValuesPtr current, changed(*current_));
  if (!local) {
    ASSIGN_OR_RETURN(session_, changed(*session_));
  }
  current_ = std::move(current);
  return absl::OkStatus();
}

absl::Status Settings::SetInitial(absl::string_view name, const std::string& value,
                                  SettingSource source) {
  const bool untouched = session_ == founding_;
  for (ValuesPtr* values : {&founding_, &session_}) {
    if (SourceOf(**values, name) > source) continue;
    auto changed = std::make_shared<Values>(**values);
    RETURN_IF_ERROR(Change(changed.get(), name, {{value}}, *founding_));
    changed->sources[absl::AsciiStrToLower(name)] = source;
    *values = std::move(changed);
    if (untouched) break;
  }
  if (untouched) session_ = founding_;
  current_ = session_;
  return absl::OkStatus();
}

SettingSource Settings::SourceOf(const Values& values, absl::string_view name) {
  const auto found = values.sources.find(absl::AsciiStrToLower(name));
  return found == values.sources.end() ? SettingSource::kDefault : found->second;
}

void Settings::ResetAll() {
  for (ValuesPtr* values : {&current_, &session_}) {
    auto reset = std::make_shared<Values>(*founding_);
    for (const char* const name : {"session_authorization", "role", "is_superuser"}) {
      reset->known[*FindSetting(name)] = Known((*values)->known, name);
    }
    reset->effects.session_user = (*values)->effects.session_user;
    reset->effects.user = (*values)->effects.user;
    *values = std::move(reset);
  }
}

void Settings::ShowSuperuser(bool superuser, bool local) {
  for (ValuesPtr* values : {&current_, &session_}) {
    auto changed = std::make_shared<Values>(**values);
    changed->known[*FindSetting("is_superuser")] = superuser ? "on" : "off";
    *values = std::move(changed);
    if (local) return;
  }
}

void Settings::Fix(absl::string_view name, const std::string& value) {
  const std::optional<size_t> index = FindSetting(name);
  CHECK(index.has_value()) << std::string(name);
  auto changed = std::make_shared<Values>(*founding_);
  changed->known[*index] = value;
  changed->effects = EffectsOf(changed->known);
  founding_ = session_ = current_ = std::move(changed);
}

void Settings::LimitPriority(const std::string& limit) {
  for (ValuesPtr* values : {&founding_, &session_, &current_}) {
    auto limited = std::make_shared<Values>(**values);
    limited->known[*FindSetting(kPriorityLimitSetting)] = limit;
    if (limited->effects.priority < PriorityNamed(limit))
      limited->known[*FindSetting(kPrioritySetting)] = limit;
    limited->effects = EffectsOf(limited->known);
    *values = std::move(limited);
  }
}

std::optional<std::string> Settings::Get(absl::string_view name) const {
  if (const std::optional<size_t> index = FindSetting(name)) return current_->known[*index];
  const auto made_up = current_->made_up.find(name);
  if (made_up == current_->made_up.end()) return std::nullopt;
  return made_up->second;
}

std::vector<Settings::Line> Settings::All() const {
  std::vector<Line> lines;
  for (size_t i = 0; i < current_->known.size(); ++i) {
    const SettingDefinition& setting = SettingDefinitions()[i];
    lines.push_back({setting.name, current_->known[i], setting.description, founding_->known[i],
                     SourceOf(*current_, setting.name)});
  }
  return lines;
}

Settings::Exported Settings::Export() const {
  Exported exported(current_->made_up.begin(), current_->made_up.end());
  for (size_t i = 0; i < current_->known.size(); ++i) {
    const SettingDefinition& setting = SettingDefinitions()[i];
    if (current_->known[i] != setting.initial)
      exported.emplace_back(setting.name, current_->known[i]);
  }
  return exported;
}

absl::Status Settings::Import(const Exported& exported) {
  if (exported == Export()) return absl::OkStatus();
  auto values = std::make_shared<Values>();
  for (const SettingDefinition& setting : SettingDefinitions())
    values->known.emplace_back(setting.initial);
  for (const auto& [name, value] : exported) {
    if (const std::optional<size_t> index = FindSetting(name)) {
      values->known[*index] = value;
    } else {
      RETURN_IF_ERROR(Change(values.get(), name, {{value}}, *founding_));
    }
  }
  values->effects = EffectsOf(values->known);
  founding_ = session_ = current_ = std::move(values);
  return absl::OkStatus();
}

Settings::Mark Settings::Save() const {
  Mark mark;
  mark.current_ = current_;
  mark.session_ = session_;
  return mark;
}

void Settings::RollBackTo(const Mark& mark) {
  current_ = mark.current_;
  session_ = mark.session_;
}

bool Settings::AreAsAt(const Mark& mark) const {
  const auto same = [](const ValuesPtr& one, const ValuesPtr& other) {
    return one == other || (one->known == other->known && one->made_up == other->made_up);
  };
  return same(current_, mark.current_) && same(session_, mark.session_);
}

void Settings::Restore(const std::vector<std::string>& names, const Mark& mark) {
  const auto value_in = [](const Values& values, const std::string& name) {
    if (const std::optional<size_t> index = FindSetting(name)) return values.known[*index];
    const auto found = values.made_up.find(name);
    return found != values.made_up.end() ? found->second : std::string();
  };
  auto restored = std::make_shared<Values>(*current_);
  for (const std::string& name : names) {
    const bool was_set = value_in(*session_, name) != value_in(*mark.session_, name);
    const Values& source = was_set ? *session_ : *mark.current_;
    const std::optional<size_t> index = FindSetting(name);
    (index ? restored->known[*index] : restored->made_up[name]) = value_in(source, name);
    restored->sources[absl::AsciiStrToLower(name)] = SourceOf(source, name);
  }
  restored->effects =
      restored->known == mark.current_->known ? mark.current_->effects : EffectsOf(restored->known);
  current_ = std::move(restored);
}

std::vector<std::pair<std::string, std::string>> Settings::TakeChanges() {
  std::vector<std::pair<std::string, std::string>> changes;
  if (told_ == current_) return changes;
  for (size_t i = 0; i < current_->known.size(); ++i) {
    const SettingDefinition& setting = SettingDefinitions()[i];
    const std::string& value = current_->known[i];
    if (!setting.reported || (told_ != nullptr && told_->known[i] == value)) continue;
    changes.emplace_back(setting.name, value);
  }
  told_ = current_;
  return changes;
}

}  // namespace sql
