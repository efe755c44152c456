#include "workload/references.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"

namespace workload {

using runtime::Task;

namespace {

constexpr int64_t kFamilies = 4;

}  // namespace

Key ReferenceWorkload::Parent(int64_t family) const {
  return key_space().Numbered(family, absl::StrCat("parent", family));
}

Key ReferenceWorkload::Child(int64_t family) const {
  return key_space().Numbered(family / 2, absl::StrCat("child", family));
}

Task<absl::Status> ReferenceWorkload::Prepare(WorkloadClient*) { co_return absl::OkStatus(); }

Task<absl::Status> ReferenceWorkload::Change(WorkloadClient* client) {
  runtime::Random& random = *client->random;
  const int64_t family = random.Uniform(0, kFamilies - 1);
  const std::unique_ptr<txn::Transaction> transaction = client->gateway->Begin();
  if (random.Chance(0.5)) {
    CO_ASSIGN_OR_RETURN(const auto exist, co_await transaction->LockExistence({Parent(family)}));
    CO_RETURN_IF_ERROR(
        co_await runtime::SleepFor(random.Exponential(std::chrono::milliseconds(50))));
    if (exist[0]) CO_RETURN_IF_ERROR(transaction->Put(Child(family), "child"));
  } else if (random.Chance(0.5)) {
    CO_RETURN_IF_ERROR(transaction->Put(Parent(family), "parent"));
  } else {
    CO_RETURN_IF_ERROR(transaction->Delete(Parent(family)));
    CO_RETURN_IF_ERROR(transaction->Delete(Child(family)));
  }
  co_return (co_await transaction->Commit()).status();
}

Task<void> ReferenceWorkload::Act(WorkloadClient* client) {
  (co_await (client->random->Chance(0.3) ? ReadAll(client) : Change(client))).IgnoreError();
}

Task<absl::Status> ReferenceWorkload::ReadAll(WorkloadClient* client) {
  std::vector<Key> keys;
  for (int64_t family = 0; family < kFamilies; ++family) {
    keys.push_back(Parent(family));
    keys.push_back(Child(family));
  }
  const auto snapshot = client->gateway->BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await snapshot->Get(keys));
  for (size_t i = 0; i < keys.size(); i += 2) {
    if (values[i] || !values[i + 1]) continue;
    journal().Wrong(absl::StrCat("TX-EXISTS: ", keys[i + 1], " has no parent"));
  }
  co_return absl::OkStatus();
}

}  // namespace workload
