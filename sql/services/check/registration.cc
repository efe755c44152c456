#include "sql/services/check/registration.h"

#include "sql/services/check/check_job.h"
#include "sql/services/check/problems.h"

namespace sql {

void RegisterChecks(Services* services) {
  // The result has keys, which check_problems() shows to those who may see them.
  services->jobs.push_back({.kind = check::kJobKind, .make = CheckJobKind, .hides_result = true});
}

}  // namespace sql
