#include "sql/services/standby/lag_watch.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "sql/services/standby/standby_rows.h"

namespace sql::standby {

LagWatch::LagWatch(LoopShared* database)
    : database_(*database),
      lag_(database->world().metrics().GetGauge(
          "isochron_standby_lag_seconds",
          "The age of the first cluster's state that this standby has, or 0 if it is no standby",
          {})) {
  scope_.Spawn(Run());
}

runtime::Task<void> LagWatch::Run() {
  constexpr runtime::Duration kEvery = std::chrono::seconds(2);
  // If a read fails, the lag grows until the next one succeeds.
  for (std::optional<runtime::Timestamp> as_of; (co_await runtime::SleepFor(kEvery)).ok();) {
    if (database_.catalogs().LastKnown()->is_standby()) {
      const auto state = co_await runtime::WithTimeout(kEvery, ReadStandby(&database_.gateway()));
      if (state.ok() && *state) as_of = (*state)->as_of().value_or((*state)->record.copied_at);
    } else {
      as_of.reset();
    }
    const runtime::Timestamp now = database_.Now();
    lag_.Set(std::max(0.0, std::chrono::duration<double>(now - as_of.value_or(now)).count()));
  }
}

}  // namespace sql::standby
