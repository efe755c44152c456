#include "workload/keys/transactions/references.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"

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

Task<absl::Status> ReferenceWorkload::Change(runtime::Random* random,
                                             RecordedTransaction* transaction) {
  const int64_t family = random->Uniform(0, kFamilies - 1);
  if (random->Chance(0.5)) {
    CO_ASSIGN_OR_RETURN(const auto exist, co_await transaction->LockExistence(
                                              {Parent(family)}, /*lock_is_optional=*/false));
    CO_RETURN_IF_ERROR(
        co_await runtime::SleepFor(random->Exponential(std::chrono::milliseconds(50))));
    co_return exist[0] ? transaction->Put(Child(family), "child") : absl::OkStatus();
  }
  if (random->Chance(0.5)) co_return transaction->Put(Parent(family), "parent");
  CO_RETURN_IF_ERROR(transaction->Delete(Parent(family)));
  co_return transaction->Delete(Child(family));
}

Task<void> ReferenceWorkload::Act(WorkloadClient* client) {
  if (client->random->Chance(0.3)) co_return (co_await ReadAll(client)).IgnoreError();
  (co_await RunRecorded(client, [this, client](RecordedTransaction* transaction) {
    return Change(client->random, transaction);
  })).IgnoreError();
}

Task<absl::Status> ReferenceWorkload::ReadAll(WorkloadClient* client) {
  std::vector<Key> keys;
  for (int64_t family = 0; family < kFamilies; ++family) {
    keys.push_back(Parent(family));
    keys.push_back(Child(family));
  }
  RecordedSnapshot snapshot(client, txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await snapshot.Get(keys));
  snapshot.End();
  for (size_t i = 0; i < keys.size(); i += 2) {
    if (values[i] || !values[i + 1]) continue;
    journal().Wrong(absl::StrCat("TX-EXISTS: ", keys[i + 1], " has no parent"));
  }
  co_return absl::OkStatus();
}

}  // namespace workload
