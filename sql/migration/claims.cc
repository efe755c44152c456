#include "sql/migration/claims.h"

#include <memory>
#include <string>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "storage/coding.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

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
  storage::Decoder record(*values.front());
  const Timestamp until(static_cast<int64_t>(record.TakeFixed64()));
  CO_RETURN_IF_ERROR(record.Finish("a claim of a pending change"));
  co_return !truetime->After(until);
}

}  // namespace sql
