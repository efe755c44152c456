#include "sql/subscriptions/registration.h"

#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "sql/jobs/jobs.h"
#include "sql/subscriptions/apply/subscription_job.h"
#include "sql/subscriptions/statements.h"
#include "sql/subscriptions/subscription_rows.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/error.h"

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
