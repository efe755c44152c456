#include "sql/engine/migration/claims.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/key_encoding.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::StatusOr<bool>> HasExpired(txn::Gateway* gateway, const truetime::TrueTime* truetime,
                                      std::string claim) {
  CO_ASSIGN_OR_RETURN(const LeaseMark mark, DecodeLeaseMark(claim));
  co_return co_await HasLeaseEnded(gateway, truetime, mark, kClaimTerms);
}

Task<absl::Status> PutClaim(uint64_t claim, LeaseMark mark, txn::Transaction* transaction) {
  const txn::Key key = SystemKey(SystemRows::kClaims, claim);
  CO_RETURN_IF_ERROR((co_await transaction->Get({key}, txn::LockMode::kExclusive)).status());
  co_return transaction->Put(key, EncodeLeaseMark(mark));
}

Task<absl::Status> DeleteUnchanged(const txn::ScannedRow* row, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get({row->key}, txn::LockMode::kExclusive));
  co_return values.front() == row->value ? transaction->Delete(row->key) : absl::OkStatus();
}

}  // namespace

NodeLease::Store StoreOfClaim(uint64_t claim) { return std::bind_front(PutClaim, claim); }

Task<absl::Status> GiveUpClaim(txn::Gateway* gateway, uint64_t claim) {
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  CO_RETURN_IF_ERROR(transaction->Delete(SystemKey(SystemRows::kClaims, claim)));
  co_return (co_await transaction->Commit()).status();
}

Task<absl::StatusOr<bool>> IsClaimed(txn::Gateway* gateway, truetime::TrueTime* truetime,
                                     uint64_t claim) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await reads->Get({SystemKey(SystemRows::kClaims, claim)}));
  if (!values.front()) co_return false;
  CO_ASSIGN_OR_RETURN(const bool expired, co_await HasExpired(gateway, truetime, *values.front()));
  if (expired) gateway->experiments().Probe("sql.claim_expired");
  co_return !expired;
}

Task<absl::Status> DeleteExpiredClaims(txn::Gateway* gateway, truetime::TrueTime* truetime) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({.single = true});
  txn::RangeReader rows(reads.get(),
                        {.range = storage::PrefixRange(SystemPrefix(SystemRows::kClaims))});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(const bool expired, co_await HasExpired(gateway, truetime, row.value));
      if (!expired) continue;
      CO_RETURN_IF_ERROR((co_await gateway->Run(std::bind_front(DeleteUnchanged, &row))).status());
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql
