#include "sql/check/registration.h"

#include "sql/check/check_job.h"
#include "sql/check/problems.h"

namespace sql {

void RegisterChecks(Services* services) {
  // The result has keys, which check_problems() shows to those who may see them.
  services->jobs.push_back({.kind = check::kJobKind, .make = CheckJobKind, .hides_result = true});
}

}  // namespace sql
