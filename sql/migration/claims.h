// A claim shows that the node behind some work, such as an online build, is alive. The node renews
// its claim periodically. If the claim expires, other nodes assume a crash and clean up.
//
// Safety does not depend on claims: a node that was merely slow finds its transaction aborted.
#ifndef SQL_MIGRATION_CLAIMS_H_
#define SQL_MIGRATION_CLAIMS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"

namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
}

namespace sql {

inline constexpr runtime::Duration kClaimLength = std::chrono::seconds(15);

// Makes the claim valid for kClaimLength from now.
runtime::Task<absl::Status> RenewClaim(txn::Gateway* gateway, truetime::TrueTime* truetime,
                                       uint64_t claim);
runtime::Task<absl::Status> GiveUpClaim(txn::Gateway* gateway, uint64_t claim);
// Returns false if the claim has expired or was given up.
runtime::Task<absl::StatusOr<bool>> IsClaimed(txn::Gateway* gateway, truetime::TrueTime* truetime,
                                              uint64_t claim);
// Deletes the records that crashed nodes have left. Such a claim can still be renewed.
runtime::Task<absl::Status> DeleteExpiredClaims(txn::Gateway* gateway,
                                                truetime::TrueTime* truetime);

}  // namespace sql

#endif  // SQL_MIGRATION_CLAIMS_H_
