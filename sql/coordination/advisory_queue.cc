#include "sql/coordination/advisory_queue.h"

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "storage/coding.h"

namespace sql {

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
    storage::AppendVarint(request.granted ? 1 : 0, &bytes);
  }
  return bytes;
}

absl::StatusOr<AdvisoryQueue> DecodeAdvisoryQueue(absl::string_view bytes) {
  storage::Decoder record(bytes);
  AdvisoryQueue queue;
  while (!record.at_end() && !record.failed()) {
    queue.push_back({.since = static_cast<int64_t>(record.TakeFixed64()),
                     .lease = record.TakeFixed64(),
                     .number = record.TakeVarint(),
                     .process_id = static_cast<int32_t>(record.TakeFixed32()),
                     .shared = record.TakeVarint() != 0,
                     .granted = record.TakeVarint() != 0});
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

bool ClosesDeadlock(const AdvisoryRequest& request, const AdvisoryQueues& queues) {
  std::map<std::pair<uint64_t, int32_t>, AdvisoryQueue> waits_for;  // By session.
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& waiter : queue) {
      if (waiter.granted || waiter > request) continue;
      waits_for[{waiter.lease, waiter.process_id}] = BlockersOf(waiter, queue);
    }
  }
  for (AdvisoryQueue reached = {request}; !reached.empty();) {
    const auto edges = waits_for.extract({reached.back().lease, reached.back().process_id});
    reached.pop_back();
    if (edges.empty()) continue;
    for (const AdvisoryRequest& blocker : edges.mapped()) {
      if (blocker.SameSession(request)) return true;
      reached.push_back(blocker);
    }
  }
  return false;
}

}  // namespace sql
