// Chooses the isolation level of a session's transactions (TX-LEVELS).
#include <utility>

#include "runtime/cluster_level.h"
#include "runtime/status_macros.h"
#include "sql/frame/settings/setting_table.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

Isolation Session::Core::IsolationFor(Isolation named) const {
  const bool counts =
      settings_.effects().isolation_levels && database_.world().level().Allows(runtime::Level::k2);
  return counts ? named : Isolation::kSerializable;
}

Isolation Session::Core::DefaultIsolation() const {
  return IsolationFor(settings_.effects().isolation);
}

Isolation Session::Core::CurrentIsolation() const {
  return block_.open() ? block_.isolation() : DefaultIsolation();
}

SqlTransactionOptions Session::Core::BlockOptions(bool read_only, Isolation isolation) {
  SqlTransactionOptions options = read_only ? ReadOptions() : WriteOptions();
  options.isolation = isolation;
  options.one_query = false;
  return options;
}

absl::Status Session::Core::SetIsolation(const std::optional<std::string>& name) {
  if (!name.has_value() || !block_.open()) return absl::OkStatus();
  const std::optional<Isolation> named = FindIsolation(*name);
  if (!named.has_value()) return InternalError("an isolation level has an unknown name");
  return block_.SetIsolation(IsolationFor(*named));
}

absl::Status Session::Core::SetIsolationInQuery(const std::optional<std::string>& name) {
  if (!name.has_value()) return absl::OkStatus();
  const SettingDefinition& setting = SettingDefinitions()[*FindSetting("transaction_isolation")];
  ASSIGN_OR_RETURN(const std::string checked, setting.check(setting, {*name}));
  const Isolation named = FindIsolation(checked).value_or(Isolation::kSerializable);
  if (IsolationFor(named) == CurrentIsolation()) return absl::OkStatus();
  return SqlError(sqlstate::kActiveTransaction,
                  "SET TRANSACTION ISOLATION LEVEL must be called before any query");
}

Task<absl::Status> Session::Core::RunSet(const syntax::Set* set, ResultSink* sink) {
  const Settings::Mark before = settings_.Save();
  CO_RETURN_IF_ERROR(Set(*set));
  if (set->name == "isochron.isolation_levels" && settings_.effects().isolation_levels) {
    const absl::Status allowed =
        co_await database_.world().level().Require(runtime::Level::k2, set->name);
    if (!allowed.ok()) settings_.RollBackTo(before);
    CO_RETURN_IF_ERROR(allowed);
  }
  co_return co_await sink->Complete(set->reset ? "RESET" : "SET");
}

}  // namespace sql
