#include "sql/standby/registration.h"

#include <memory>

#include "sql/session/database.h"
#include "sql/standby/apply/standby_job.h"
#include "sql/standby/lag_watch.h"
#include "sql/standby/promotion.h"
#include "sql/standby/session_mode.h"
#include "sql/standby/standby_rows.h"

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
