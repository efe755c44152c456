#include "sql/services/standby/registration.h"

#include <memory>

#include "sql/engine/session/database.h"
#include "sql/services/standby/apply/standby_job.h"
#include "sql/services/standby/lag_watch.h"
#include "sql/services/standby/promotion.h"
#include "sql/services/standby/session_mode.h"
#include "sql/services/standby/standby_rows.h"

namespace sql {
namespace {

std::unique_ptr<BackgroundWork> StartLagWatch(Database* primary) {
  return std::make_unique<standby::LagWatch>(&primary->core());
}

}  // namespace

void RegisterStandby(Services* services) {
  services->jobs.push_back({.kind = standby::kPromotionJob, .make = standby::PromotionJobKind});
  services->jobs.push_back({.kind = standby::kStandbyJob, .make = standby::StandbyJobKind});
  services->background.push_back(StartLagWatch);
  services->session_hooks.push_back(standby::MakeSessionMode);
}

}  // namespace sql
