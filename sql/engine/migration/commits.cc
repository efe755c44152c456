#include "sql/engine/migration/commits.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/world/experiments.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "txn/gateway/attempts.h"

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

// The attempts of one internal transaction of a schema change.
class BuildStepAttempts final : public txn::Attempts {
 public:
  BuildStepAttempts(txn::Gateway* gateway, txn::Gateway::Body body, std::optional<txn::Age> age,
                    AttemptEnded ended)
      : Attempts(gateway, gateway->options().attempts_max),
        body_(std::move(body)),
        age_(age),
        ended_(std::move(ended)) {}

  Task<absl::Status> Try() override;

 private:
  std::optional<std::string> Obstacle() const override { return obstacle_; }

  const txn::Gateway::Body body_;
  std::optional<txn::Age> age_;
  const AttemptEnded ended_;
  std::optional<std::string> obstacle_;
};

Task<absl::Status> BuildStepAttempts::Try() {
  const std::unique_ptr<txn::Transaction> transaction = BeginWith(&age_);
  absl::Status status = co_await body_(transaction.get());
  if (!status.ok() && !transaction->lost()) {
    obstacle_ = "an error of the body's own would only happen again";
    co_return status;
  }
  if (status.ok()) {
    gateway().experiments().Probe("sql.wait.build_step");
    absl::StatusOr<runtime::Timestamp> committed = co_await transaction->Commit();
    if (absl::IsUnknown(committed.status())) {
      gateway().experiments().Probe("sql.build_step_unknown");
      committed = co_await ConcludeCommit(&gateway(), transaction.get(), committed.status());
    }
    if (ended_ != nullptr) ended_(committed);
    status = committed.status();
  }
  if (!absl::IsUnknown(status)) co_return status;
  obstacle_ = "the step may still commit";
  // The client's own transaction has certainly not committed.
  co_return absl::AbortedError("a step of the schema change was lost");
}

}  // namespace

Task<absl::Status> RunExactlyOnce(txn::Gateway* gateway, txn::Gateway::Body body,
                                  std::optional<txn::Age> age) {
  BuildStepAttempts attempts(gateway, std::move(body), age, nullptr);
  absl::Status first = co_await attempts.Try();
  co_return co_await attempts.RepeatAfter(std::move(first));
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
  BuildStepAttempts attempts(gateway, attempt, age, ended);
  absl::Status first = co_await attempts.Try();
  co_return co_await attempts.RepeatAfter(std::move(first));
}

}  // namespace sql
