// The system rows of a standby (docs/formats.md, "Standby clusters").
//
// Its position, its job and its last error are the Progress of the subscription kStandbyId, which
// no catalog has.
#ifndef SQL_SERVICES_STANDBY_STANDBY_ROWS_H_
#define SQL_SERVICES_STANDBY_STANDBY_ROWS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/standby_id.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/services/subscriptions/subscription_rows.h"
#include "storage/key_range.h"
#include "txn/gateway/gateway.h"

namespace sql::standby {

// The kind of the job that follows the first cluster.
inline constexpr char kStandbyJob[] = "standby";

struct StandbyRecord {
  std::string connection;  // The connection string may hold a password until the promotion.
  std::string slot;
  std::string source;            // The first cluster's system identifier.
  runtime::Timestamp copied_at;  // The first cluster's timestamp of the first copy.
  // The first copy has this many ranges. The number is unset until the system rows are copied.
  std::optional<int64_t> pieces = {};
  // The commit timestamp of the last transaction that came by the stream.
  std::optional<runtime::Timestamp> last_commit = {};
  std::optional<runtime::Timestamp> promoted = {};
  runtime::Timestamp promoted_as_of = runtime::Timestamp(0);
};

// All that one snapshot says about a standby.
struct StandbyState {
  // The first cluster's timestamp whose state the standby has. Nullopt during the first copy.
  std::optional<runtime::Timestamp> as_of() const;

  StandbyRecord record;
  subscriptions::Progress progress;
  // The ranges that the first copy still lacks. Their ends identify them.
  std::vector<storage::KeyRange> pieces;
};

// Returns nullopt if the cluster has never been a standby.
runtime::Task<absl::StatusOr<std::optional<StandbyState>>> ReadStandby(txn::Gateway* gateway,
                                                                       txn::ReadBound bound = {});
runtime::Task<absl::StatusOr<std::optional<StandbyRecord>>> LockStandby(
    txn::Transaction* transaction);
// Locks and returns the standby's record. Fails with 55000 unless the cluster is a standby now.
runtime::Task<absl::StatusOr<StandbyRecord>> LockUnpromoted(txn::Transaction* transaction);
absl::Status PutStandby(const StandbyRecord& record, txn::Transaction* transaction);

// Returns what keeps the standby from following, or "".
runtime::Task<absl::StatusOr<std::string>> TroubleOf(Jobs* jobs, const StandbyState* state);
// Returns the error 55000 for a cluster that is not a standby.
absl::Status NotAStandby();

// A piece is one range of the first copy. Its row holds its first key that is not yet copied.
storage::Key PieceKey(const storage::Key& end);
// The first cluster's removals wait under this prefix, followed by their keys, so that no worker of
// the standby acts on them.
storage::Key WaitingRemovalsPrefix();

// Returns the change that puts a cluster into this phase.
CatalogChanges ChangeToPhase(const Catalog& catalog, StandbyPhase phase);

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_STANDBY_ROWS_H_
