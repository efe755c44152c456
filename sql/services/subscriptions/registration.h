// What subscriptions add to the engine.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_REGISTRATION_H_
#define SQL_SERVICES_SUBSCRIPTIONS_REGISTRATION_H_

#include "sql/engine/frame/shared/services.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

void RegisterSubscriptions(Services* services);

SystemViews SubscriptionViews();

}  // namespace sql

#endif  // SQL_SERVICES_SUBSCRIPTIONS_REGISTRATION_H_
