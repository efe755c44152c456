// The stored queue of an advisory lock, and the rules for granting it. Nothing here waits.
#ifndef SQL_ENGINE_COORDINATION_ADVISORY_QUEUE_H_
#define SQL_ENGINE_COORDINATION_ADVISORY_QUEUE_H_

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_range.h"

namespace sql {

// Identifies an advisory lock.
struct AdvisoryKey {
  uint32_t database = 0;
  uint64_t number = 0;
  bool is_pair = false;  // A pair of int4 and an int8 with the same bits are different locks.

  friend auto operator<=>(const AdvisoryKey&, const AdvisoryKey&) = default;
};

// One session's request for a lock in one mode.
struct AdvisoryRequest {
  int64_t since = 0;    // When the request was made, in nanoseconds.
  uint64_t lease = 0;   // The lease of the session's node.
  uint64_t number = 0;  // Unique among the requests under this lease.
  int32_t process_id = 0;
  bool shared = false;
  bool granted = false;
  uint32_t node = 0;
  // Its node may report the release before it is stored, so only that node knows if it has ended.
  bool releases_late = false;

  bool Is(const AdvisoryRequest& other) const {
    return lease == other.lease && number == other.number;
  }
  bool SameSession(const AdvisoryRequest& other) const {
    return lease == other.lease && process_id == other.process_id;
  }
  friend auto operator<=>(const AdvisoryRequest&, const AdvisoryRequest&) = default;
};

using AdvisoryQueue = std::vector<AdvisoryRequest>;  // In order of arrival.
using AdvisoryQueues = std::map<AdvisoryKey, AdvisoryQueue>;

storage::Key EncodeAdvisoryKey(const AdvisoryKey& key);
absl::StatusOr<AdvisoryKey> DecodeAdvisoryKey(absl::string_view bytes);
std::string EncodeAdvisoryQueue(const AdvisoryQueue& queue);
absl::StatusOr<AdvisoryQueue> DecodeAdvisoryQueue(absl::string_view bytes);

// Returns the conflicting requests that `request` must wait for: the holders and the earlier
// waiters. A session that already holds the lock in the other mode goes before the waiters.
AdvisoryQueue BlockersOf(const AdvisoryRequest& request, const AdvisoryQueue& queue);
// Returns the requests for which BlockersOf() is empty, in linear time.
AdvisoryQueue UnblockedOf(const AdvisoryQueue& queue);
// Returns the waiters that would be left if each session that does not wait released its locks,
// again and again. Only these can close a deadlock among advisory locks.
AdvisoryQueue StuckWaitersOf(AdvisoryQueues queues);

// Maps each session that waits for a row lock to the sessions that it waits for.
using NodeAndProcess = std::pair<int64_t, int64_t>;
using RowLockWaits = std::multimap<NodeAndProcess, NodeAndProcess>;

// Whether `request` is the latest request in a cycle of waiting sessions. Each cycle has exactly
// one such request, so only one session has to give up.
bool ClosesDeadlock(const AdvisoryRequest& request, const AdvisoryQueues& queues,
                    RowLockWaits row_waits = {});

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_ADVISORY_QUEUE_H_
