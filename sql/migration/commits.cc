#include "sql/migration/commits.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/experiments.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/migration/transaction_catalog.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<runtime::Timestamp>> ConcludeCommit(txn::Gateway* gateway,
                                                        const txn::Transaction* transaction,
                                                        absl::Status unknown) {
  const std::optional<storage::GroupId> coordinator = transaction->coordinator();
  if (!coordinator.has_value()) co_return unknown;
  const txn::Delegation attempt{transaction->id(), *coordinator};
  co_return co_await ConcludeCommit(gateway, attempt, std::move(unknown));
}

Task<absl::StatusOr<runtime::Timestamp>> ConcludeCommit(txn::Gateway* gateway,
                                                        txn::Delegation attempt,
                                                        absl::Status unknown) {
  constexpr int kTriesMax = 3;  // Each try can last a full call timeout.
  for (int tries = 0; tries < kTriesMax; ++tries) {
    const absl::StatusOr<txn::Outcome> outcome =
        co_await gateway->Conclude(attempt.id, attempt.coordinator);
    if (absl::IsOutOfRange(outcome.status())) break;
    if (!outcome.ok()) continue;
    if (outcome->committed.has_value()) co_return *outcome->committed;
    co_return absl::AbortedError(outcome->why);
  }
  co_return unknown;
}

namespace {

using AttemptEnded = std::function<void(const absl::StatusOr<runtime::Timestamp>&)>;

Task<absl::Status> RunAttempts(txn::Gateway* gateway, txn::Gateway::Body body,
                               std::optional<txn::Age> age, AttemptEnded ended) {
  runtime::Duration pause = gateway->options().backoff_min;
  for (int attempt = 1;; ++attempt) {
    std::unique_ptr<txn::Transaction> transaction = gateway->Begin(age);
    age = transaction->age();
    absl::Status status = co_await body(transaction.get());
    // An error of the body's own would only happen again.
    if (!status.ok() && !transaction->lost()) co_return status;
    if (status.ok()) {
      gateway->experiments().Probe("sql.wait.build_step");
      absl::StatusOr<runtime::Timestamp> committed = co_await transaction->Commit();
      if (absl::IsUnknown(committed.status())) {
        gateway->experiments().Probe("sql.build_step_unknown");
        committed = co_await ConcludeCommit(gateway, transaction.get(), committed.status());
      }
      if (ended != nullptr) ended(committed);
      status = committed.status();
    }
    // The client's own transaction has certainly not committed.
    if (absl::IsUnknown(status))
      co_return absl::AbortedError("a step of the schema change was lost");
    if (!absl::IsAborted(status) || attempt >= gateway->options().attempts_max) co_return status;
    transaction.reset();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
    pause = std::min(2 * pause, gateway->options().backoff_max);
  }
}

}  // namespace

Task<absl::Status> RunExactlyOnce(txn::Gateway* gateway, txn::Gateway::Body body,
                                  std::optional<txn::Age> age) {
  return RunAttempts(gateway, std::move(body), age, nullptr);
}

Task<absl::Status> RunChangeExactlyOnce(txn::Gateway* gateway, VersionedCatalog* catalogs,
                                        ChangeBody body, std::optional<txn::Age> age) {
  std::unique_ptr<TransactionCatalog> catalog;
  const txn::Gateway::Body attempt = [&](txn::Transaction* transaction) {
    catalog = std::make_unique<TransactionCatalog>(catalogs);
    return body(catalog.get(), transaction);
  };
  const AttemptEnded ended = [&catalog](const absl::StatusOr<runtime::Timestamp>& committed) {
    catalog->AfterCommit(committed);
  };
  co_return co_await RunAttempts(gateway, attempt, age, ended);
}

}  // namespace sql
