// What subscriptions add to the engine.
#ifndef SQL_SUBSCRIPTIONS_REGISTRATION_H_
#define SQL_SUBSCRIPTIONS_REGISTRATION_H_

#include "sql/frame/shared/services.h"
#include "sql/plan/system_view.h"

namespace sql {

void RegisterSubscriptions(Services* services);

SystemViews SubscriptionViews();

}  // namespace sql

#endif  // SQL_SUBSCRIPTIONS_REGISTRATION_H_
