#include "sql/engine/coordination/advisory_queue.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <set>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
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

namespace {

using LeaseAndProcess = std::pair<uint64_t, int32_t>;

LeaseAndProcess OwnerOfRequest(const AdvisoryRequest& request) {
  return {request.lease, request.process_id};
}

// Tells for each request of a queue whether it has blockers. The caller passes them in order.
class QueueWalk {
 public:
  explicit QueueWalk(const AdvisoryQueue& queue) {
    for (const AdvisoryRequest& request : queue) {
      if (!request.granted) continue;
      holding_.insert(OwnerOfRequest(request));
      holders_.Add(request);
    }
  }

  bool IsBlocked(const AdvisoryRequest& request) const {
    return holders_.Block(request) ||
           (passed_.Block(request) && !holding_.contains(OwnerOfRequest(request)));
  }
  // Makes the request count for those behind it.
  void Pass(const AdvisoryRequest& request) { passed_.Add(request); }

 private:
  // Two sessions of each kind suffice, because at most one of them is that of a request.
  struct Sessions {
    void Add(const AdvisoryRequest& request) {
      if (all.size() < 2) all.insert(OwnerOfRequest(request));
      if (!request.shared && exclusive.size() < 2) exclusive.insert(OwnerOfRequest(request));
    }
    bool Block(const AdvisoryRequest& request) const {
      const std::set<LeaseAndProcess>& conflicting = request.shared ? exclusive : all;
      return conflicting.size() > conflicting.count(OwnerOfRequest(request));
    }

    std::set<LeaseAndProcess> all;
    std::set<LeaseAndProcess> exclusive;
  };

  std::set<LeaseAndProcess> holding_;
  Sessions holders_;
  Sessions passed_;
};

}  // namespace

AdvisoryQueue UnblockedOf(const AdvisoryQueue& queue) {
  AdvisoryQueue unblocked;
  QueueWalk walk(queue);
  for (const AdvisoryRequest& request : queue) {
    if (!walk.IsBlocked(request)) unblocked.push_back(request);
    walk.Pass(request);
  }
  return unblocked;
}

AdvisoryQueue StuckWaitersOf(AdvisoryQueues queues) {
  std::multiset<LeaseAndProcess> waiting;
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& request : queue) {
      if (!request.granted) waiting.insert(OwnerOfRequest(request));
    }
  }
  const auto is_released = [&waiting](const AdvisoryRequest& request) {
    return !waiting.contains(OwnerOfRequest(request));
  };
  for (size_t before = 0; std::exchange(before, waiting.size()) != waiting.size();) {
    for (auto& [key, queue] : queues) {
      std::erase_if(queue, is_released);
      QueueWalk walk(queue);
      for (const AdvisoryRequest& request : std::exchange(queue, {})) {
        // A cancelled request may still be stored beside the next one of its session.
        if (request.granted || waiting.count(OwnerOfRequest(request)) > 1 ||
            walk.IsBlocked(request)) {
          walk.Pass(queue.emplace_back(request));
        } else {
          waiting.erase(OwnerOfRequest(request));
        }
      }
    }
  }
  AdvisoryQueue stuck;
  for (const auto& [key, queue] : queues)
    std::ranges::remove_copy_if(queue, std::back_inserter(stuck), &AdvisoryRequest::granted);
  return stuck;
}

namespace {

NodeAndProcess SessionOfRequest(const AdvisoryRequest& request) {
  return {request.node, request.process_id};
}

// The live requests for one lock, for a search that passes them only a few times, however many of
// their waiters it visits.
struct SearchedQueue {
  // How many requests of each list the search has reached.
  struct Progress {
    size_t holders = 0;
    size_t waiters = 0;
  };

  // Appends the sessions of BlockersOf() for `waiters[place]`, but not those that `done` covers.
  void AddBlockers(size_t place, Progress* done, std::vector<NodeAndProcess>* reached) const {
    const AdvisoryRequest& waiter = waiters[place];
    const auto add = [&](const AdvisoryRequest& other) {
      if (!other.SameSession(waiter) && !(other.shared && waiter.shared))
        reached->push_back(SessionOfRequest(other));
    };
    while (done->holders < holders.size()) add(holders[done->holders++]);
    if (holding.contains(SessionOfRequest(waiter))) return;
    while (done->waiters < place) add(waiters[done->waiters++]);
  }

  AdvisoryQueue holders;
  AdvisoryQueue waiters;
  std::set<NodeAndProcess> holding;
  Progress for_shared;
  Progress for_exclusive;
};

}  // namespace

bool ClosesDeadlock(const AdvisoryRequest& request, const AdvisoryQueues& queues,
                    RowLockWaits row_waits) {
  // A restarted node reuses process ids, so only the requests under its newest lease count.
  std::map<uint32_t, AdvisoryRequest> newest;
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& each : queue) newest[each.node] = std::max(newest[each.node], each);
  }
  std::deque<SearchedQueue> searched;
  std::multimap<NodeAndProcess, std::pair<SearchedQueue*, size_t>> places;
  for (const auto& [key, queue] : queues) {
    SearchedQueue& live = searched.emplace_back();
    for (const AdvisoryRequest& each : queue) {
      if (each.lease != newest[each.node].lease) continue;
      if (each.granted) {
        live.holding.insert(SessionOfRequest(each));
      } else if (each <= request) {
        places.emplace(SessionOfRequest(each), std::pair(&live, live.waiters.size()));
      }
      (each.granted ? live.holders : live.waiters).push_back(each);
    }
  }
  const NodeAndProcess origin = SessionOfRequest(request);
  std::vector<NodeAndProcess> reached;
  const auto follow = [&](const NodeAndProcess& waiter) {
    while (const auto edge = row_waits.extract(waiter)) reached.push_back(edge.mapped());
    while (const auto wait = places.extract(waiter)) {
      const auto [queue, place] = wait.mapped();
      // The origin skips its own requests, which the others must still reach.
      SearchedQueue::Progress own;
      SearchedQueue::Progress& common =
          queue->waiters[place].shared ? queue->for_shared : queue->for_exclusive;
      queue->AddBlockers(place, waiter == origin ? &own : &common, &reached);
    }
  };
  for (follow(origin); !reached.empty();) {
    const NodeAndProcess next = reached.back();
    reached.pop_back();
    if (next == origin) return true;
    follow(next);
  }
  return false;
}

}  // namespace sql
