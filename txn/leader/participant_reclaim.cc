// How a participant finds out whether keys were written before they were locked. That confirms the
// locks that another leader or shard granted (TX-RECLAIM), and the rows of a snapshot.

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "txn/calls/calls.h"
#include "txn/leader/participant.h"
#include "txn/shard/errors.h"

namespace txn {

namespace {

// The number of keys that one request checks.
constexpr runtime::Threshold kReclaimStepsMax{20'000, 1};
// Searching this number of keys takes about as long as switching to a helper thread and back.
constexpr runtime::Threshold kFewWatchedKeys{16, 1};

// Returns a key on which a write above `since` conflicts with the locks. It stops after `steps`
// keys, and leaves in `locks` those that it has not searched.
absl::StatusOr<std::optional<Key>> SearchLockedKeys(storage::View* view, std::vector<Lock>* locks,
                                                    Timestamp since, size_t steps) {
  for (; !locks->empty(); locks->pop_back()) {
    Lock& lock = locks->back();
    ASSIGN_OR_RETURN(
        const storage::ChangeSearch search,
        view->FindChange(lock.range, since, lock.mode == LockMode::kExistence, &steps));
    if (search.changed) return search.changed;
    if (search.resume) {
      lock.range.start = *search.resume;
      break;
    }
  }
  return std::nullopt;
}

// Checks that no write above `since` conflicts with the locks. Returns those still to be checked.
absl::StatusOr<std::vector<Lock>> CheckUnchanged(storage::View* view, std::vector<Lock> locks,
                                                 Timestamp since) {
  ASSIGN_OR_RETURN(const std::optional<Key> changed,
                   SearchLockedKeys(view, &locks, since, kReclaimStepsMax));
  if (!changed) return locks;
  return Refuse(Refusal::Kind::kAborted,
                absl::StrCat("another transaction wrote ", PrintKeys(PointRange(*changed)),
                             " after its lock was lost"));
}

}  // namespace

runtime::Task<absl::StatusOr<std::optional<Key>>> Participant::FindChange(GroupPtr group,
                                                                          std::vector<Lock> locks,
                                                                          Timestamp since) {
  if (!std::ranges::all_of(locks, [](const Lock& lock) { return IsPoint(lock.range); })) {
    co_return Refuse(Refusal::Kind::kInvalid, "only single keys can be watched");
  }
  CO_RETURN_IF_ERROR(CheckInShard(group, locks));
  if (!group->current()) co_return NoState(group_);
  if (MachineOf(group).newest_commit() <= since) co_return std::nullopt;
  // TX-CACHE: the cache has only the newest versions, so a key that hits at `since` is unchanged.
  const auto hits = [&](const Lock& lock) {
    std::optional<storage::Cell> row;
    return MachineOf(group).GetCached(lock.range.start, since, &row);
  };
  const bool few = locks.size() <= kFewWatchedKeys;
  if (few) std::erase_if(locks, hits);  // Each hit copies its row, so many would hold up the loop.
  if (locks.empty()) co_return std::nullopt;
  CO_ASSIGN_OR_RETURN(ShardRead read, MachineOf(group).NewLockedRead({}));
  const auto blocks = few ? runtime::Blocks::kSeldom : runtime::Blocks::kForClient;
  auto search = [read = std::move(read), locks = std::move(locks), since]() mutable {
    return SearchLockedKeys(&read.view(), &locks, since, std::numeric_limits<size_t>::max());
  };
  co_return co_await runtime::RunBlocking(&context_.world.blocking(), std::move(search), blocks);
}

runtime::Task<absl::StatusOr<proto::ReclaimReply>> Participant::Reclaim(
    GroupPtr group, proto::ReclaimRequest request) {
  const Attempt attempt = AttemptOf(request);
  CO_ASSIGN_OR_RETURN(std::vector<Lock> locks, wire::Decode(request.locks()));
  const bool never_lost = attempt.ballot && Enter(group, attempt).ok();
  CO_RETURN_IF_ERROR(Enter(group, {.id = attempt.id, .age = attempt.age}));
  CO_RETURN_IF_ERROR(CheckInShard(group, locks));
  const paxos::Ballot ballot = *locks_.ballot();
  const bool held =
      std::ranges::all_of(locks, [&](const Lock& lock) { return locks_.Holds(attempt.id, lock); });
  if (!held) {
    if (!request.acquire()) co_return LocksLost(attempt.id);
    CO_RETURN_IF_ERROR(
        (co_await TakeLocks(group, ballot, attempt, locks, Duration(request.wait_max()))).status());
    // The lead or the transaction may have ended between the grant and this task's resumption.
    if (locks_.ballot() != ballot) co_return NotLeading(group);
    CO_RETURN_IF_ERROR(CheckNotEnded(attempt.id));
  }
  CO_RETURN_IF_ERROR(
      co_await AwaitProposed(group, attempt.id, Sees::kApplied, Duration(request.wait_max())));
  if (!group->current()) co_return NoState(group_);

  LockedRows certified;
  Certify(group, attempt.id, group->Now(), &certified);
  proto::ReclaimReply reply;
  wire::Encode(certified.ballot, reply.mutable_ballot());
  reply.set_generation(certified.generation);
  reply.set_held_at(certified.held_at.nanoseconds());
  const Timestamp since(request.held_at());
  if (!(never_lost && held) && MachineOf(group).newest_commit() > since) {
    context_.world.experiments().Probe("txn.reclaim_searched");
    CO_ASSIGN_OR_RETURN(ShardRead read, MachineOf(group).NewLockedRead({}));
    auto check = [read = std::move(read), locks = std::move(locks), since]() mutable {
      return CheckUnchanged(&read.view(), std::move(locks), since);
    };
    CO_ASSIGN_OR_RETURN(const std::vector<Lock> unchecked,
                        co_await runtime::RunBlocking(&context_.world.blocking(), std::move(check),
                                                      runtime::Blocks::kForClient));
    wire::Encode(unchecked, reply.mutable_unchecked());
  }
  CO_RETURN_IF_ERROR(group->CheckLease(ballot));
  co_return reply;
}

}  // namespace txn
