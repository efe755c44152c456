// HistoryKeeper: decides which old versions a node's replicas may collect (TX-HOLD).
//
// Every few seconds it stores a hold for the node's oldest open snapshot, reads all holds and the
// settings at one timestamp, and sets the node's HistoryBound from them. The bound is counted from
// the timestamp of that read. So it stands still on a node that cannot learn of new holds.
//
// Place:       one per node, on the loop of its primary Database.
// Concurrency: one loop.
#ifndef SQL_ENGINE_HISTORY_HISTORY_KEEPER_H_
#define SQL_ENGINE_HISTORY_HISTORY_KEEPER_H_

#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/history/history_options.h"
#include "sql/engine/history/holds.h"
#include "sql/engine/liveness/node_lease.h"

namespace sql {

struct HistoryRules {
  // The greatest age at which a version can still be read.
  runtime::Duration longest() const { return std::max(retention, hold_limit); }

  runtime::Duration retention;
  runtime::Duration hold_limit;
};
using HistoryRulesOf = std::function<HistoryRules(const Catalog&)>;

// The rules and the holds at the timestamp `now`.
struct HistoryState {
  runtime::Timestamp EndOf(const HistoryHold& hold) const {
    return std::min(hold.expires, hold.at + rules.longest());
  }
  // Returns the oldest hold that has not ended, or null.
  const HistoryHold* OldestHold() const;

  runtime::Timestamp now;
  HistoryRules rules;
  std::vector<HistoryHold> holds;
};
runtime::Task<absl::StatusOr<HistoryState>> ReadHistoryState(txn::Gateway* gateway,
                                                             VersionedCatalog* catalogs,
                                                             HistoryRulesOf rules_of);

class HistoryKeeper {
 public:
  // Returns txn::OpenSnapshots::OldestFrom() over all loops of the node.
  using OldestSnapshot = std::function<runtime::Task<runtime::Timestamp>(runtime::Timestamp)>;

  HistoryKeeper(txn::Gateway* gateway, VersionedCatalog* catalogs, NodeLiveness* liveness,
                HistoryOptions options, HistoryRulesOf rules_of, OldestSnapshot oldest_snapshot);

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::Duration Interval() const;
  runtime::Task<void> Repeat(runtime::Task<absl::Status> (HistoryKeeper::*step)());
  runtime::Task<absl::Status> HoldOpenSnapshots();
  runtime::Task<absl::Status> MoveBound();
  runtime::Task<void> CheckDisk();

  txn::Gateway& gateway_;
  VersionedCatalog& catalogs_;
  NodeLiveness& liveness_;
  const HistoryOptions options_;
  const HistoryRulesOf rules_of_;
  const OldestSnapshot oldest_snapshot_;
  runtime::Gauge& oldest_hold_gauge_;
  runtime::Gauge& hold_limit_gauge_;

  std::optional<HistoryRules> rules_;  // As last read.
  // After the retention was shortened, the bound stays until every node has learned of that.
  runtime::Timestamp stays_until_ = runtime::Timestamp::Min();
  std::optional<NodeLease> own_lease_;   // Set while the node may have a hold.
  std::optional<HistoryHold> own_hold_;  // Set if that hold is known to be stored.
  bool disk_is_low_ = false;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace sql

#endif  // SQL_ENGINE_HISTORY_HISTORY_KEEPER_H_
