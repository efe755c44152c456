// ReadTime: the time whose data a session's snapshots see. The default is the present.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READ_TIME_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READ_TIME_H_

#include <chrono>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/schema_service.h"
#include "truetime/truetime.h"

namespace sql {

struct ReadTime {
  // Every role may read with a staleness up to this (SC-RIGHTS).
  static constexpr runtime::Duration kShortStaleness = std::chrono::seconds(10);

  std::optional<runtime::Timestamp> at = {};
  std::optional<runtime::Duration> staleness = {};  // Takes precedence over `at`.
  bool bounded = false;  // `staleness` is only a limit, and NewestNearby() has the timestamp.

  bool operator==(const ReadTime&) const = default;
  bool is_past() const { return at.has_value() || staleness.has_value(); }
  bool needs_privilege() const {
    return staleness.has_value() ? *staleness > kShortStaleness : at.has_value();
  }

  // Returns the timestamp for a snapshot that begins now. Requires is_past(). A staleness fails on
  // a disrupted clock, which may lag by any amount (TX-STALE). An unbounded one is only imprecise.
  absl::StatusOr<runtime::Timestamp> Choose(const truetime::TrueTime& truetime) const {
    if (!staleness.has_value()) return *at;
    const runtime::Timestamp now = truetime.Now().middle();
    if (truetime.state() != truetime::ClockState::kUnbounded) RETURN_IF_ERROR(truetime.CheckSafe());
    return now - *staleness;
  }
};

// Returns the newest timestamp, at most `staleness` old, at which this node or its `neighbours` can
// read the tables with their partitions, and the catalog. Without `tables`, all count.
runtime::Task<absl::StatusOr<runtime::Timestamp>> NewestNearby(
    SchemaService* schema, runtime::Duration staleness, std::optional<std::vector<TableId>> tables,
    const std::vector<runtime::NodeId>* neighbours);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READ_TIME_H_
