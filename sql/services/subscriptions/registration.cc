#include "sql/services/subscriptions/registration.h"

#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"
#include "sql/services/subscriptions/apply/subscription_job.h"
#include "sql/services/subscriptions/statements.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql {
namespace {

bool ChangesSubscription(const syntax::SchemaChange& change) {
  return std::holds_alternative<syntax::ChangeSubscription>(change.command->node);
}

absl::Status CheckCancelOfSubscription(const JobRecord& job) {
  if (job.ended()) return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kDependentObjects,
       .message = absl::StrCat("job ", job.id, " belongs to subscription ", job.spec.description),
       .hint = "Use ALTER SUBSCRIPTION ... DISABLE."});
}

}  // namespace

void RegisterSubscriptions(Services* services) {
  services->commands.push_back(
      {.takes = ChangesSubscription, .run = subscriptions::RunSubscriptionStatement});
  services->jobs.push_back({.kind = subscriptions::kSubscriptionJob,
                            .make = subscriptions::SubscriptionJobKind,
                            .check_cancel = CheckCancelOfSubscription});
}

}  // namespace sql
