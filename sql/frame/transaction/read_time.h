// ReadTime: the time whose data a session's snapshots see. The default is the present.
#ifndef SQL_FRAME_TRANSACTION_READ_TIME_H_
#define SQL_FRAME_TRANSACTION_READ_TIME_H_

#include <optional>

#include "absl/status/statusor.h"
#include "runtime/status_macros.h"
#include "runtime/time.h"
#include "truetime/truetime.h"

namespace sql {

struct ReadTime {
  std::optional<runtime::Timestamp> at = {};
  std::optional<runtime::Duration> staleness = {};  // Takes precedence over `at`.

  bool operator==(const ReadTime&) const = default;
  bool is_past() const { return at.has_value() || staleness.has_value(); }

  // Returns the timestamp for a snapshot that begins now. Requires is_past(). A staleness fails on
  // a disrupted clock, which may lag by any amount (TX-STALE). An unbounded one is only imprecise.
  absl::StatusOr<runtime::Timestamp> Choose(const truetime::TrueTime& truetime) const {
    if (!staleness.has_value()) return *at;
    const runtime::Timestamp now = truetime.Now().middle();
    if (truetime.state() != truetime::ClockState::kUnbounded) RETURN_IF_ERROR(truetime.CheckSafe());
    return now - *staleness;
  }
};

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_READ_TIME_H_
