// How the notifications of a transaction are stored, and read in commit order (NOTIFY-ORDER).
//
// Stripes:     from level 4, a transaction writes its entries as rows of one stripe
//              (sql/engine/catalog/stripes.h). No other sender uses their keys, so senders do not
//              wait for each other. Readers use the versions, so a row may be deleted at any time.
// Counter:     below level 4, it locks a counter and appends numbered system rows. Each deletes the
//              one that is 10,000 older.
// Reading:     a window has the entries of both forms, so a finalize needs no step of its own.
// Concurrency: the loop of the transaction or the gateway.
//
// Format: docs/formats.md, "Stripes" and "Catalog".
#ifndef SQL_ENGINE_COORDINATION_NOTIFICATION_STORE_H_
#define SQL_ENGINE_COORDINATION_NOTIFICATION_STORE_H_

#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/task.h"
#include "sql/engine/coordination/notification_log.h"
#include "txn/gateway/gateway.h"

namespace sql {

// Call it just before the commit. Several entries must come before Transaction::Flush(), which
// leaves room for only one.
runtime::Task<absl::Status> WriteNotifications(const runtime::ClusterLevel* level,
                                               const txn::ShardMap* map,
                                               txn::Transaction* transaction,
                                               std::vector<NotificationEntry> entries);

// Deletes the rows that one node has written in the stripes, or those of all nodes.
runtime::Task<absl::Status> DeleteNotifications(txn::Gateway* gateway,
                                                std::optional<runtime::NodeId> node);

// The entries of the transactions that have committed above some timestamp, and up to `through`.
struct NotificationWindow {
  runtime::Timestamp through;
  std::vector<NotificationEntry> entries;  // By commit timestamp, and then as they were sent.
};

// `through` must have passed. The window ends earlier if it would be long or large. Fails with
// OUT_OF_RANGE if the versions at `after` are gone.
runtime::Task<absl::StatusOr<NotificationWindow>> ReadNotifications(
    const runtime::ClusterLevel* level, txn::Gateway* gateway, runtime::Timestamp after,
    runtime::Timestamp through);

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_NOTIFICATION_STORE_H_
