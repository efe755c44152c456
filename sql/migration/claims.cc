#include "sql/migration/claims.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/experiments.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

absl::StatusOr<bool> HasExpired(const std::string& claim, const truetime::TrueTime& truetime) {
  storage::Decoder record(claim);
  const Timestamp until(static_cast<int64_t>(record.TakeFixed64()));
  RETURN_IF_ERROR(record.Finish("a claim of a pending change"));
  return truetime.After(until);
}

Task<absl::Status> DeleteUnchanged(const txn::ScannedRow* row, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get({row->key}, txn::LockMode::kExclusive));
  co_return values.front() == row->value ? transaction->Delete(row->key) : absl::OkStatus();
}

}  // namespace

Task<absl::Status> RenewClaim(txn::Gateway* gateway, truetime::TrueTime* truetime, uint64_t claim) {
  std::string until;
  storage::AppendFixed64(
      static_cast<uint64_t>((truetime->Now().latest + kClaimLength).nanoseconds()), &until);
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Put(SystemKey(SystemRows::kClaims, claim), std::move(until)));
  co_return (co_await transaction->Commit()).status();
}

Task<absl::Status> GiveUpClaim(txn::Gateway* gateway, uint64_t claim) {
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Delete(SystemKey(SystemRows::kClaims, claim)));
  co_return (co_await transaction->Commit()).status();
}

Task<absl::StatusOr<bool>> IsClaimed(txn::Gateway* gateway, truetime::TrueTime* truetime,
                                     uint64_t claim) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await reads->Get({SystemKey(SystemRows::kClaims, claim)}));
  if (!values.front()) co_return false;
  CO_ASSIGN_OR_RETURN(const bool expired, HasExpired(*values.front(), *truetime));
  if (expired) gateway->experiments().Probe("sql.claim_expired");
  co_return !expired;
}

Task<absl::Status> DeleteExpiredClaims(txn::Gateway* gateway, truetime::TrueTime* truetime) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  for (std::optional rest = storage::PrefixRange(SystemPrefix(SystemRows::kClaims)); rest;) {
    const txn::ScanQuery query{.range = *rest};
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan(query));
    rest = page.rest;
    for (const txn::ScannedRow& row : page.rows) {
      CO_ASSIGN_OR_RETURN(const bool expired, HasExpired(row.value, *truetime));
      if (!expired) continue;
      CO_RETURN_IF_ERROR((co_await gateway->Run(std::bind_front(DeleteUnchanged, &row))).status());
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql
