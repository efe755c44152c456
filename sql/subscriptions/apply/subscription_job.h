// The job of an enabled subscription. It never fails: after an error it stores the error for the
// views, waits, and follows the publisher again from the stored position.
#ifndef SQL_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_JOB_H_
#define SQL_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_JOB_H_

#include "sql/session/database.h"

namespace sql::subscriptions {

// `database` must be the node's primary one.
void RegisterSubscriptionJob(Database* database);

}  // namespace sql::subscriptions

#endif  // SQL_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_JOB_H_
