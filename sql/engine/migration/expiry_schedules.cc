#include "sql/engine/migration/expiry_schedules.h"

#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/jobs/jobs.h"

namespace sql {

std::string ExpiryScheduleName(TableId table) {
  return absl::StrCat(kExpiryJob, " ", table.value());
}

runtime::Task<absl::Status> WriteExpirySchedules(std::shared_ptr<const Catalog> before,
                                                 CatalogChanges changes, runtime::Timestamp now,
                                                 txn::Transaction* transaction) {
  std::vector<JobSchedule> schedules;
  for (const auto& [id, object] : changes) {
    const Table* const old = before->FindTable(id);
    const Table* const table = object != nullptr ? object->As<Table>() : nullptr;
    if (table != nullptr && table->expiry) {
      const runtime::Duration every = std::chrono::microseconds(table->expiry->every);
      schedules.push_back({.name = ExpiryScheduleName(id),
                           .spec = {.kind = kExpiryJob,
                                    .description = absl::StrCat(table->schema, ".", table->name),
                                    .arguments = absl::StrCat(id.value())},
                           .every = every,
                           .next = now + every});
    } else if (old != nullptr && old->expiry) {
      CO_RETURN_IF_ERROR(DropScheduleIn(ExpiryScheduleName(id), transaction));
    }
  }
  for (JobSchedule& schedule : schedules) {
    CO_RETURN_IF_ERROR(
        co_await SetScheduleIn(std::move(schedule), /*keeps_time=*/true, transaction));
  }
  co_return absl::OkStatus();
}

}  // namespace sql
