// How a participant serves a locked read that needs no wait, in one step of its loop (TX-AT-ONCE).

#include <algorithm>

#include "runtime/base/threshold.h"
#include "runtime/world/experiments.h"
#include "txn/leader/participant.h"

namespace txn {
namespace {

// A larger request would keep a borrowed loop for too long.
constexpr runtime::Threshold kLocksAtOnceMax{128, 2};

// Whether a key under an existence lock is absent, and a prepared transaction inserts it.
bool MeetsInsert(const LockedRead& read, const RowsFound& found, const PreparedTable& prepared) {
  const std::vector<Key>& keys = read.wanted.get;
  for (size_t i = keys.size() - read.existence_gets; i < keys.size(); ++i) {
    if (!found.cells[i] && prepared.SafeTime(PointRange(keys[i])) != Timestamp::Max()) return true;
  }
  return false;
}

}  // namespace

bool Participant::MeetsProposed(const LockedRead& read) const {
  if (proposed_.IsUnlocked(read.attempt.id)) return true;
  if (proposed_.empty()) return false;
  const auto was_freed = [this](const Lock& lock) {
    return proposed_.WritesIn(lock.range) || proposed_.HasOnlyLocked(lock);
  };
  // The cache lacks the rows that the transaction follows.
  const auto is_followed = [&read](const Key& key) {
    return std::ranges::count(read.following.keys, key) > 0;
  };
  return std::ranges::any_of(read.locks, was_freed) ||
         std::ranges::any_of(read.wanted.get, is_followed) ||
         !proposed_.Under(read.attempt.id, read.following).IsSeenBy(Sees::kApplied, kAllColumns);
}

bool Participant::TryAccess(const GroupPtr& group, const LockedRead& read, LockedRows* reply) {
  if (read.on_conflict == isochron::txn::AccessRequest::SKIP || !read.watched.empty() ||
      read.locks.size() > kLocksAtOnceMax) {
    return false;
  }
  const TransactionId& id = read.attempt.id;
  // The replica does not change during this step, so one reading of the clock serves all of it.
  const paxos::Moment moment = group->Now();
  if (!group->current() || group->replica().NeedsSavedRenewal(moment) ||
      !Enter(group, read.attempt, moment).ok()) {
    return false;
  }
  Open& open = open_.at(id);
  if (read.attempt.terms.IsWithdrawnBy(open.withdrawals) || MeetsProposed(read) ||
      !CheckInShard(group, read.locks).ok()) {
    return false;
  }
  // The rows come first, so that a request which misses the cache has taken no lock.
  ShardMachine& machine = MachineOf(group);
  RowsFound& found = reply->found;
  if (!ReadCached(&machine, read.wanted, Timestamp::Max(), &found) ||
      MeetsInsert(read, found, machine.prepared())) {
    return false;
  }
  if (!read.locks.empty()) {
    if (!locks_.GrantAtOnce(id, read.attempt.age, read.locks, moment.monotonic)) return false;
    context_.world.experiments().Probe("txn.wait.locks");
  }
  if (!CheckLocked(id, read.wanted, read.existence_gets).ok()) return false;

  machine.load().Count(id, read.locks);
  open.sees = SeesOf(read);
  Certify(group, id, moment, reply);
  reply->promised = Promise(group, id, read.promise_for, moment);
  if (!read.wanted.empty()) {
    const Timestamp newest = std::max(machine.newest_commit(), proposed_.NewestUnlocked());
    Deliver(read.wanted.scan.has_value(), read.existence_gets, newest, reply);
  }
  context_.world.experiments().Probe("txn.at_once");
  return true;
}

}  // namespace txn
