#include "workload/keys/transactions/holders.h"

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"

namespace workload {

using runtime::Task;

Task<absl::Status> HolderWorkload::Prepare(WorkloadClient*) { co_return absl::OkStatus(); }
Task<absl::Status> HolderWorkload::ReadAll(WorkloadClient*) { co_return absl::OkStatus(); }

Task<absl::Status> HolderWorkload::Hold(WorkloadClient* client, txn::Transaction* transaction) {
  runtime::Random& random = *client->random;
  std::vector<Key> held;
  for (int64_t steps = random.Uniform(1, 4); steps > 0; --steps) {
    const int64_t row = random.Uniform(0, 11);
    held.push_back(key_space().Numbered(row, absl::StrCat(row, "/", client->process)));
    CO_RETURN_IF_ERROR(
        (co_await transaction->Get({held.back()}, txn::LockMode::kExclusive)).status());
    if (random.Chance(0.7)) CO_RETURN_IF_ERROR(transaction->Put(held.back(), "held"));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random.Exponential(std::chrono::seconds(1))));

    const std::unique_ptr<txn::Transaction> rival = client->gateway->Begin();
    const txn::ReadQuery query{.keys = held, .at_conflict = txn::AtConflict::kSkip};
    const absl::StatusOr<txn::ReadResult> taken = co_await rival->Read(query);
    journal().answers().Refused(taken.status());
    if (taken.ok() && taken->locked != std::vector<bool>(held.size())) {
      co_return absl::AbortedError("another transaction got one of its locks");
    }
  }
  co_return co_await transaction->LockWrites();
}

Task<void> HolderWorkload::Act(WorkloadClient* client) {
  const std::unique_ptr<txn::Transaction> transaction = client->gateway->Begin();
  absl::Status ended = co_await Hold(client, transaction.get());
  if (ended.ok()) ended = (co_await transaction->Commit()).status();
  while (absl::IsAborted(ended)) {
    if (!co_await transaction->Reopen()) break;
    ended = (co_await transaction->Commit()).status();
  }
  journal().answers().Refused(ended);
  if (absl::IsAborted(ended)) {
    journal().Wrong(absl::StrCat("TX-BEQUEST: a planned change aborted transaction ",
                                 txn::ToText(transaction->id()), ": ", ended.message()));
  }
  ++(ended.ok() ? commits_ : failed_commits_);
}

// A transaction may still run into a deadline while a shard has no leader.
absl::Status HolderWorkload::Judge() {
  if (4 * failed_commits_ < commits_) return absl::OkStatus();
  return absl::InternalError(absl::StrCat(
      "TX-BEQUEST: ", failed_commits_, " transactions failed, and only ", commits_, " committed"));
}

}  // namespace workload
