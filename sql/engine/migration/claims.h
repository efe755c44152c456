// A claim shows that the node behind some work, such as an online build, is alive. It is a row with
// a lease (sql/engine/liveness). If that expires, other nodes assume a crash and clean up.
//
// Safety does not depend on claims: a node that was merely slow finds its transaction aborted.
#ifndef SQL_ENGINE_MIGRATION_CLAIMS_H_
#define SQL_ENGINE_MIGRATION_CLAIMS_H_

#include <chrono>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/liveness/liveness_rows.h"
#include "sql/engine/liveness/node_lease.h"

namespace sql {

inline constexpr runtime::Duration kClaimLength = std::chrono::seconds(15);
inline constexpr LeaseTerms kClaimTerms{.length = kClaimLength, .renewal = kClaimLength / 5};

// Returns how a NodeLease with kClaimTerms writes the claim.
NodeLease::Store StoreOfClaim(uint64_t claim);
runtime::Task<absl::Status> GiveUpClaim(txn::Gateway* gateway, uint64_t claim);
// Returns false if the claim has expired or was given up.
runtime::Task<absl::StatusOr<bool>> IsClaimed(txn::Gateway* gateway, truetime::TrueTime* truetime,
                                              uint64_t claim);
// Deletes the records that crashed nodes have left. Such a claim can still be written again.
runtime::Task<absl::Status> DeleteExpiredClaims(txn::Gateway* gateway,
                                                truetime::TrueTime* truetime);

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_CLAIMS_H_
