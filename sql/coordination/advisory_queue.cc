#include "sql/coordination/advisory_queue.h"

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "storage/coding.h"

namespace sql {

namespace {

// The bits of a stored request's state.
constexpr uint64_t kRequestGranted = 1;
constexpr uint64_t kRequestReleasesLate = 2;

}  // namespace

storage::Key EncodeAdvisoryKey(const AdvisoryKey& key) {
  storage::Key bytes = SystemPrefix(SystemRows::kAdvisoryLocks);
  storage::AppendFixed32(key.database, &bytes);
  storage::AppendFixed64(key.number, &bytes);
  storage::AppendVarint(key.is_pair ? 1 : 0, &bytes);
  return bytes;
}

absl::StatusOr<AdvisoryKey> DecodeAdvisoryKey(absl::string_view bytes) {
  storage::Decoder record(
      absl::ClippedSubstr(bytes, SystemPrefix(SystemRows::kAdvisoryLocks).size()));
  const AdvisoryKey key{.database = record.TakeFixed32(),
                        .number = record.TakeFixed64(),
                        .is_pair = record.TakeVarint() != 0};
  RETURN_IF_ERROR(record.Finish("the key of an advisory lock"));
  return key;
}

std::string EncodeAdvisoryQueue(const AdvisoryQueue& queue) {
  std::string bytes;
  for (const AdvisoryRequest& request : queue) {
    storage::AppendFixed64(static_cast<uint64_t>(request.since), &bytes);
    storage::AppendFixed64(request.lease, &bytes);
    storage::AppendVarint(request.number, &bytes);
    storage::AppendFixed32(static_cast<uint32_t>(request.process_id), &bytes);
    storage::AppendVarint(request.shared ? 1 : 0, &bytes);
    storage::AppendVarint((request.granted ? kRequestGranted : 0) |
                              (request.releases_late ? kRequestReleasesLate : 0),
                          &bytes);
    storage::AppendFixed32(request.node, &bytes);
  }
  return bytes;
}

absl::StatusOr<AdvisoryQueue> DecodeAdvisoryQueue(absl::string_view bytes) {
  storage::Decoder record(bytes);
  AdvisoryQueue queue;
  while (!record.at_end() && !record.failed()) {
    AdvisoryRequest request = {.since = static_cast<int64_t>(record.TakeFixed64()),
                               .lease = record.TakeFixed64(),
                               .number = record.TakeVarint(),
                               .process_id = static_cast<int32_t>(record.TakeFixed32()),
                               .shared = record.TakeVarint() != 0};
    const uint64_t state = record.TakeVarint();
    request.granted = (state & kRequestGranted) != 0;
    request.releases_late = (state & kRequestReleasesLate) != 0;
    request.node = record.TakeFixed32();
    queue.push_back(request);
  }
  RETURN_IF_ERROR(record.Finish("the queue of an advisory lock"));
  return queue;
}

AdvisoryQueue BlockersOf(const AdvisoryRequest& request, const AdvisoryQueue& queue) {
  bool waiters_block = std::ranges::none_of(queue, [&request](const AdvisoryRequest& other) {
    return other.granted && other.SameSession(request);
  });
  AdvisoryQueue blockers;
  for (const AdvisoryRequest& other : queue) {
    if (other.Is(request)) waiters_block = false;
    if (other.SameSession(request) || (other.shared && request.shared)) continue;
    if (other.granted || waiters_block) blockers.push_back(other);
  }
  return blockers;
}

bool ClosesDeadlock(const AdvisoryRequest& request, const AdvisoryQueues& queues,
                    RowLockWaits row_waits) {
  // A restarted node reuses process ids, so only the requests under its newest lease count.
  std::map<uint32_t, AdvisoryRequest> newest;
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& each : queue) newest[each.node] = std::max(newest[each.node], each);
  }
  const auto is_live = [&](const AdvisoryRequest& each) {
    return each.lease == newest[each.node].lease;
  };
  const auto session_of = [](const AdvisoryRequest& each) {
    return NodeAndProcess(each.node, each.process_id);
  };
  RowLockWaits waits_for = std::move(row_waits);
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& waiter : queue) {
      if (waiter.granted || waiter > request || !is_live(waiter)) continue;
      for (const AdvisoryRequest& blocker : BlockersOf(waiter, queue)) {
        if (is_live(blocker)) waits_for.emplace(session_of(waiter), session_of(blocker));
      }
    }
  }
  for (std::vector<NodeAndProcess> reached = {session_of(request)}; !reached.empty();) {
    const NodeAndProcess waiter = reached.back();
    reached.pop_back();
    while (const auto edge = waits_for.extract(waiter)) {
      if (edge.mapped() == session_of(request)) return true;
      reached.push_back(edge.mapped());
    }
  }
  return false;
}

}  // namespace sql
