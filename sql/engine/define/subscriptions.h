// What statements on other objects need to know about subscriptions.
#ifndef SQL_ENGINE_DEFINE_SUBSCRIPTIONS_H_
#define SQL_ENGINE_DEFINE_SUBSCRIPTIONS_H_

#include <string>

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

absl::Status CheckSubscriptionOwner(const Object& subscription, const Role& owner);
// A database cannot be dropped before its subscriptions, whose slots would stay behind.
absl::Status CheckNoSubscriptions(const Editor& editor, const Object& database);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_SUBSCRIPTIONS_H_
