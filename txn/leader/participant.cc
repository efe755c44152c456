#include "txn/leader/participant.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/errors.h"
#include "runtime/base/check.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/experiments.h"
#include "truetime/ceiling.h"
#include "txn/calls/call_parts.h"
#include "txn/features.h"
#include "txn/leader/local_reads.h"
#include "txn/shard/errors.h"

namespace txn {

namespace proto = ::isochron::txn;

using paxos::Ballot;
using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

using runtime::Now;

// The distance between a leader's epochs. No election reaches a round that high.
constexpr uint64_t kRoundsPerEpoch = uint64_t{1} << 32;
// How often a wait for an insert hurries the outcomes.
constexpr Duration kInsertLook = std::chrono::milliseconds(5);

LockTableOptions TableOptions(const ShardContext& context) {
  LockTableOptions options = context.options.participant.locks;
  options.without.wound_wait = context.world.experiments().Without("TX-LOCKS");
  return options;
}

}  // namespace

Participant::Participant(const ShardContext* context, GroupId group, runtime::TaskScope* scope)
    : context_(*context),
      group_(group),
      scope_(*scope),
      checks_epoch_(!context->world.experiments().Without("TX-EPOCH")),
      closes_keys_(!context->world.experiments().Without("SH-SPLIT")),
      locks_(
          group, TableOptions(*context), context->options.participant.print_keys,
          [this](const TransactionId& id, RequestId request) { deadlocks_.Start(id, request); },
          &context->world),
      deadlocks_(context, group, &locks_, scope,
                 [this](const TransactionId& id) { return HeirsOf(id); }),
      outcomes_(context, scope, std::bind_front(&Participant::OutcomeProposed, this)) {}

// --- Leadership ---

void Participant::Begin(Ballot ballot,
                        const std::map<TransactionId, PreparedTable::Entry>& prepared) {
  End();
  locks_.Begin(ballot, prepared);
  epoch_ = ballot;
  for (const auto& [id, entry] : prepared) {
    open_.emplace(id,
                  Open{.heard_at = Now(), .age = entry->age, .ballot = ballot, .committing = true});
  }
}

void Participant::End() {
  locks_.End();
  proposed_.Clear();
  open_.clear();
  ended_.clear();
  ended_order_.clear();
  doubts_.clear();
  closed_.reset();
  // The next leader assigns timestamps above this bound anyway.
  read_through_ = Timestamp::Min();
}

void Participant::HasEnded(const Ended& ended) {
  doubts_.erase(ended.id);
  // TX-STAGE: the locks stay until all rows are installed.
  if (!locks_.ballot() || ended.installing != nullptr) return;
  Remember(ended.id, {ended.outcome.committed ? "it committed" : ended.outcome.why});
  // The gateway sends no release to a written group, and may never have heard of its children.
  ReleaseHeirs(ended.id, ended.outcome.committed.value_or(Timestamp::Min()));
  open_.erase(ended.id);
  proposed_.Remove(ended.id, ended.outcome.committed.has_value());
  locks_.Release(ended.id);
}

void Participant::GiveUp(const TransactionId& id, const std::string& why) {
  if (!locks_.ballot()) return;
  Remember(id, {why});
  open_.erase(id);
  proposed_.Remove(id, /*committed=*/false);
  locks_.Release(id);
}

void Participant::Expire(const TransactionId& id, const std::string& why) {
  // This leader may refuse a commit without logging that, so the end must be final (TX-ONCE).
  if (open_.at(id).asked_to_commit) return GiveUp(id, why);
  read_through_ = std::max(read_through_, open_.at(id).promised);
  Remember(id, {.why = why, .by_silence = true});
  open_.erase(id);
  locks_.Release(id);
  epoch_.round += kRoundsPerEpoch;
}

bool Participant::HasExpired(const TransactionId& id) const {
  const auto ended = ended_.find(id);
  return ended != ended_.end() && ended->second.by_silence;
}

bool Participant::HasEndedRecently(const TransactionId& id) const {
  return ended_.contains(id) && !HasExpired(id);
}

void Participant::Remember(const TransactionId& id, Ending ending) {
  if (HasEndedRecently(id)) return;
  if (!ended_.insert_or_assign(id, std::move(ending)).second) return;
  ended_order_.push_back(id);
  while (ended_order_.size() > context_.options.participant.ended_max) {
    ended_.erase(ended_order_.front());
    ended_order_.pop_front();
  }
}

// --- Requests from gateways ---

absl::Status Participant::NotLeading(const GroupPtr& group) const {
  std::optional<runtime::NodeId> leader = group->leader_node();
  if (leader == context_.world.node()) leader.reset();
  return ToStatus(Translate(paxos::NotLeader(group_, leader)));
}

absl::Status Participant::CheckNotEnded(const TransactionId& id) const {
  const auto ended = ended_.find(id);
  if (ended == ended_.end()) return absl::OkStatus();
  if (ended->second.by_silence) return IsOpen(id) ? absl::OkStatus() : LocksLost(id);
  return Refuse(Refusal::Kind::kAborted,
                absl::StrCat("transaction ", ToText(id), " has ended: ", ended->second.why));
}

absl::Status Participant::LocksLost(const TransactionId& id) const {
  std::string why =
      HasExpired(id)
          ? absl::StrCat("transaction ", ToText(id), " lost its locks: ", ended_.at(id).why)
          : absl::StrCat("group ", group_.value(), " changed its leader, and transaction ",
                         ToText(id), " lost the locks that it held there");
  return ToStatus({.kind = Refusal::Kind::kAborted, .why = std::move(why), .locks_lost = true});
}

absl::Status Participant::Enter(const GroupPtr& group, const Attempt& attempt,
                                const paxos::Moment& moment) {
  if (!group->leading(moment)) {
    // An expired lease may still be renewed under the same ballot.
    if (locks_.ballot()) return Refuse(Refusal::Kind::kNotNow, "the lease is being renewed");
    return NotLeading(group);
  }
  // PX-REST: the keep-alives of an open transaction leave room for its guard.
  group->Wake(moment.monotonic);
  // TX-ALIVE: an expired transaction comes back by a request that relies on no earlier lock.
  if (attempt.ballot || !HasExpired(attempt.id)) RETURN_IF_ERROR(CheckNotEnded(attempt.id));
  // TX-EPOCH: locks are valid only within one ballot, unless they were handed over.
  const auto found = open_.find(attempt.id);
  const Ballot ballot = found != open_.end() ? found->second.ballot : epoch_;
  // While locks are reclaimed, the keep-alives still name the old ballot.
  if (found != open_.end()) found->second.heard_at = moment.monotonic;
  if (checks_epoch_ && attempt.ballot && attempt.ballot != ballot) return LocksLost(attempt.id);
  RETURN_IF_ERROR(locks_.CheckNotWounded(attempt.id));
  if (found != open_.end()) {
    Open& open = found->second;
    open.known_generation = std::max(open.known_generation, attempt.generation);
    if (open.suspended) {
      return Refuse(Refusal::Kind::kNotNow, "its keys are being given to another shard");
    }
    if (!attempt.ballot || attempt.generation >= open.moved_in) return absl::OkStatus();
    return ToStatus(
        {.kind = Refusal::Kind::kWrongRange,
         .why = absl::StrCat("shard ", group_.value(), " has given away some locked keys"),
         .shard = MachineOf(group).descriptor()});
  }
  if (checks_epoch_ && attempt.ballot) {
    return Refuse(Refusal::Kind::kAborted,
                  absl::StrCat("transaction ", ToText(attempt.id), " holds no locks in group ",
                               group_.value(), " any more"));
  }
  if (open_.size() >= context_.options.participant.transactions_max) {
    return Refuse(Refusal::Kind::kOverloaded,
                  absl::StrCat("group ", group_.value(), " has ", open_.size(),
                               " open transactions, and takes no more"));
  }
  open_.emplace(attempt.id,
                Open{.heard_at = moment.monotonic, .age = attempt.age, .ballot = ballot});
  return absl::OkStatus();
}

absl::Status Participant::CheckStays(const GroupPtr& group) {
  if (group->replica().role() != paxos::Role::kAbdicating) return absl::OkStatus();
  return Refuse(Refusal::Kind::kNotNow, "the lead is being handed over");
}

absl::Status Participant::EnterToCommit(const GroupPtr& group, const Attempt& attempt) {
  RETURN_IF_ERROR(Enter(group, attempt));
  Open& open = open_.at(attempt.id);
  if (!open.asked_to_commit) RETURN_IF_ERROR(CheckStays(group));
  open.asked_to_commit = true;
  open.promised = Timestamp::Min();
  return absl::OkStatus();
}

void Participant::WithdrawCommit(const TransactionId& id) {
  if (const auto open = open_.find(id); open != open_.end()) open->second.asked_to_commit = false;
}

bool Participant::Wounds() const {
  return context_.options.participant.wound_wait || !deadlocks_.enabled();
}

std::vector<GroupId> Participant::HeirsOf(const TransactionId& id) const {
  const auto open = open_.find(id);
  return open == open_.end() ? std::vector<GroupId>() : open->second.heirs;
}

void Participant::Certify(const GroupPtr& group, const TransactionId& id,
                          const paxos::Moment& moment, LockedRows* reply) const {
  reply->ballot = open_.at(id).ballot;
  reply->generation = MachineOf(group).descriptor().generation;
  reply->held_at = NotAhead(group, moment.now.latest, group->PaxosSafeTime());
}

std::vector<uint32_t> Participant::SkipContended(const TransactionId& id,
                                                 std::vector<Lock>* locks) const {
  std::vector<uint32_t> skipped;
  std::vector<Lock> all = std::exchange(*locks, {});
  for (size_t i = 0; i < all.size(); ++i) {
    if (locks_.table().IsContended(id, all[i], /*passes=*/!Wounds())) {
      skipped.push_back(static_cast<uint32_t>(i));
    } else {
      locks->push_back(std::move(all[i]));
    }
  }
  return skipped;
}

absl::Status Participant::CheckInShard(const GroupPtr& group,
                                       const std::vector<Lock>& locks) const {
  const ShardDescriptor& shard = MachineOf(group).descriptor();
  for (const Lock& lock : locks) {
    if (!shard.keys.Contains(lock.range)) return NotInShard(group_, lock.range, shard);
    if (closed_ && closed_->Overlaps(lock.range)) {
      return Refuse(Refusal::Kind::kNotNow, "its keys are being given to another shard");
    }
  }
  return absl::OkStatus();
}

Task<absl::StatusOr<Duration>> Participant::TakeLocks(GroupPtr group, Ballot ballot,
                                                      Attempt attempt, std::vector<Lock> locks,
                                                      Duration wait_max, std::string* waits_for,
                                                      OnConflict on_conflict) {
  CO_RETURN_IF_ERROR(CheckInShard(group, locks));
  if (locks.empty()) co_return Duration(0);
  MachineOf(group).load().Count(attempt.id, locks);
  const PreparedTable& prepared = MachineOf(group).prepared();
  if (std::ranges::any_of(locks, [&prepared](const Lock& lock) {
        return prepared.SafeTime(lock.range) != Timestamp::Max();
      })) {
    outcomes_.Hurry();
  }
  context_.world.experiments().Probe("txn.wait.locks");
  if (on_conflict == OnConflict::kWound && !Wounds()) on_conflict = OnConflict::kWait;
  // Without probes, only the timeout ends a deadlock among requests that do not wound.
  if (!deadlocks_.enabled()) attempt.terms.try_max = Duration(0);
  if (proposed_.IsUnlocked(attempt.id))
    co_return Refuse(Refusal::Kind::kInvalid, "it is committing");
  if (const auto open = open_.find(attempt.id); open != open_.end()) {
    if (attempt.terms.IsWithdrawnBy(open->second.withdrawals)) {
      co_return Refuse(Refusal::Kind::kAborted, "the request was withdrawn");
    }
    proposed_.UnlockFor(locks, open->second.sees);
  }
  const uint64_t changes = key_changes_;
  const absl::StatusOr<Duration> waited =
      co_await locks_.Acquire(ballot, attempt.id, attempt.age, std::move(locks), wait_max,
                              waits_for, on_conflict, std::move(attempt.terms));
  if (!waited.ok() && HasExpired(attempt.id)) CO_RETURN_IF_ERROR(CheckNotEnded(attempt.id));
  if (waited.ok() && changes != key_changes_) {
    context_.world.experiments().Probe("txn.keys_moved_during_lock_wait");
    co_return Refuse(Refusal::Kind::kNotNow, "keys were given to another shard meanwhile");
  }
  if (waited.ok() && *waited > Duration(0)) context_.lock_waits.Record(*waited);
  co_return waited;
}

Sees Participant::SeesOf(const LockedRead& read) {
  Sees sees = read.may_follow ? Sees::kProposed : Sees::kCertain;
  if (read.wanted.scan || !read.watched.empty() || read.existence_gets > 0) sees = Sees::kApplied;
  return sees;
}

Task<absl::StatusOr<LockedRows>> Participant::Access(GroupPtr group, LockedRead read) {
  LockedRows reply;
  if (TryAccess(group, read, &reply)) co_return reply;
  reply.found = {};
  const TransactionId id = read.attempt.id;
  // PX-REST: the locks may need a promise or a guard.
  if (group->NeedsSavedRenewal()) CO_RETURN_IF_ERROR(co_await group->AwaitSavedRenewal());
  CO_RETURN_IF_ERROR(Enter(group, read.attempt));
  const Ballot ballot = *locks_.ballot();
  const Sees sees = open_.at(id).sees = SeesOf(read);
  OnConflict on_conflict =
      read.on_conflict == proto::AccessRequest::WAIT ? OnConflict::kWait : OnConflict::kWound;
  if (read.on_conflict == proto::AccessRequest::SKIP) {
    CO_RETURN_IF_ERROR(CheckInShard(group, read.locks));
    reply.skipped = SkipContended(id, &read.locks);
    // Otherwise a scan that waits for one job would hide all the others from the workers.
    if (!Wounds()) on_conflict = OnConflict::kPass;
  }
  CO_ASSIGN_OR_RETURN(
      reply.lock_wait,
      co_await TakeLocks(group, ballot, std::move(read.attempt), std::move(read.locks),
                         read.wait_max, read.timed ? &reply.waited_for : nullptr, on_conflict));
  if (read.existence_gets > 0) CO_RETURN_IF_ERROR(co_await AwaitInserts(group, id, ballot, &read));
  if (!proposed_.empty()) {
    const MonotonicTime granted = Now();
    CO_RETURN_IF_ERROR(co_await AwaitProposed(group, id, sees, read.wait_max, read.following));
    reply.lock_wait += Now() - granted;
  }
  // Leadership may have been lost by now, even if the locks were granted without a wait.
  if (locks_.ballot() != ballot) co_return NotLeading(group);
  CO_RETURN_IF_ERROR(CheckNotEnded(id));
  const paxos::Moment moment = group->Now();
  Certify(group, id, moment, &reply);
  // The transaction builds on these commits, and all later entries are above them.
  ProposedCommits::Beneath beneath = proposed_.Under(id, read.following);
  reply.held_at = std::max(reply.held_at, beneath.latest);
  reply.follows = std::move(beneath.uncertain);
  if (read.following.shown != 0) reply.doubtful = beneath.doubtful;
  reply.promised = Promise(group, id, read.promise_for, moment);
  if (!read.watched.empty()) {
    CO_ASSIGN_OR_RETURN(reply.changed,
                        co_await FindChange(group, std::move(read.watched), read.unchanged_since));
  } else if (!read.wanted.empty()) {
    CO_RETURN_IF_ERROR(
        co_await ReadInto(group, id, std::move(read.wanted), read.existence_gets, &reply));
  }
  // PX-STALL: check the lease after the last suspension. The rows were read under the locks, even
  // if those have been lost since.
  CO_RETURN_IF_ERROR(group->CheckLease(ballot));
  if (const auto open = open_.find(id); open != open_.end()) open->second.heard_at = Now();
  co_return reply;
}

absl::Status Participant::CheckStillHolds(const GroupPtr& group, const TransactionId& id,
                                          std::optional<Ballot> ballot, uint64_t changes) const {
  if (locks_.ballot() != ballot) return NotLeading(group);
  RETURN_IF_ERROR(CheckNotEnded(id));
  RETURN_IF_ERROR(locks_.CheckNotWounded(id));
  if (locks_.table().HeldBy(id).empty()) return LocksLost(id);
  if (changes == key_changes_) return absl::OkStatus();
  return Refuse(Refusal::Kind::kNotNow, "keys were given to another shard meanwhile");
}

// TX-EXISTS: an existence lock does not wait for an insert, whose commit may be acknowledged and
// not yet applied here. The gateway would take a shared lock on a key that it found absent, and
// that lock would keep others from updating the row. A prepared transaction waits for no lock, so
// this wait cannot deadlock.
Task<absl::Status> Participant::AwaitInserts(GroupPtr group, TransactionId id, Ballot ballot,
                                             const LockedRead* read) {
  const auto is_written = [&group](const Key& key) {
    return MachineOf(group).prepared().SafeTime(PointRange(key)) != Timestamp::Max();
  };
  const std::vector<Key>& sought = read->wanted.get;
  std::vector<Key> keys;
  for (size_t i = sought.size() - read->existence_gets; i < sought.size(); ++i) {
    if (is_written(sought[i])) keys.push_back(sought[i]);
  }
  if (keys.empty()) co_return absl::OkStatus();
  const uint64_t changes = key_changes_;
  CO_RETURN_IF_ERROR(CheckStillHolds(group, id, ballot, changes));
  CO_ASSIGN_OR_RETURN(const RowsFound found, co_await Read(group, id, {.get = keys}, keys.size()));
  const MonotonicTime end =
      Now() + std::min(read->wait_max, context_.options.calls.attempt_max) / 2;
  CO_RETURN_IF_ERROR(CheckStillHolds(group, id, ballot, changes));
  for (size_t i = 0; i < keys.size(); ++i) {
    while (!found.cells[i] && is_written(keys[i]) && Now() < end) {
      context_.world.experiments().Probe("txn.existence_waits_for_insert");
      outcomes_.Hurry();
      CO_RETURN_IF_ERROR(co_await group->WaitForChange(std::min(end, Now() + kInsertLook)));
      CO_RETURN_IF_ERROR(CheckStillHolds(group, id, ballot, changes));
    }
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Participant::ReadInto(GroupPtr group, TransactionId id, RowsWanted wanted,
                                         size_t existence_gets, LockedRows* reply) {
  const bool scans = wanted.scan.has_value();
  ProposedCommits::Cells proposed;
  if (existence_gets == 0) proposed = proposed_.Find(id, wanted.get);
  CO_ASSIGN_OR_RETURN(RowsFound found, co_await Read(group, id, std::move(wanted), existence_gets));
  for (auto& [position, cell] : proposed) found.cells[position] = std::move(cell);
  // An absent key may have been deleted by any commit so far, also by a proposed one.
  Timestamp newest = std::max(MachineOf(group).newest_commit(), proposed_.NewestUnlocked());
  if (!proposed.empty()) {
    context_.world.experiments().Probe("txn.read_proposed_commit");
    newest = std::max(newest, reply->held_at);
  }
  reply->found = std::move(found);
  Deliver(scans, existence_gets, newest, reply);
  co_return absl::OkStatus();
}

void Participant::Deliver(bool scans, size_t existence_gets, Timestamp newest, LockedRows* reply) {
  RowsFound& found = reply->found;
  Timestamp read_through = scans ? newest : Timestamp::Min();
  for (size_t i = 0; i < found.cells.size(); ++i) {
    std::optional<storage::Cell>& cell = found.cells[i];
    read_through = std::max(read_through, cell ? cell->timestamp : newest);
    if (cell && i + existence_gets >= found.cells.size()) cell->value.clear();
  }
  reply->read_through = read_through;
}

absl::Status Participant::CheckLocked(const TransactionId& id, const RowsWanted& wanted,
                                      size_t existence_gets) const {
  for (size_t i = 0; i < wanted.get.size() + (wanted.scan ? 1 : 0); ++i) {
    const bool existence = i < wanted.get.size() && i + existence_gets >= wanted.get.size();
    const LockStrength needed{existence ? LockMode::kExistence : LockMode::kShared, kRowPresence};
    if (i < wanted.get.size()) {
      const std::optional<LockStrength> held = locks_.table().StrengthOn(id, wanted.get[i]);
      if (held && Covers(*held, needed)) continue;
    } else if (locks_.Holds(id, {wanted.scan->range, needed.mode, needed.columns})) {
      continue;
    }
    RETURN_IF_ERROR(locks_.CheckNotWounded(id));
    const KeyRange range = i < wanted.get.size() ? PointRange(wanted.get[i]) : wanted.scan->range;
    return Refuse(Refusal::Kind::kInvalid,
                  absl::StrCat(PrintKeys(range), " cannot be read: it is not locked"));
  }
  return absl::OkStatus();
}

Task<absl::StatusOr<RowsFound>> Participant::Read(GroupPtr group, TransactionId id,
                                                  RowsWanted wanted, size_t existence_gets) {
  CO_RETURN_IF_ERROR(CheckLocked(id, wanted, existence_gets));
  // A reopened or rebuilt store lacks earlier writes until it has caught up.
  if (!group->current()) co_return NoState(group_);
  ShardMachine* const machine = &MachineOf(group);
  if (RowsFound found; ReadCached(machine, wanted, Timestamp::Max(), &found)) co_return found;
  CO_ASSIGN_OR_RETURN(ShardRead read, machine->NewLockedRead(wanted.ranges()));
  context_.world.experiments().Probe("txn.wait.locked_rows");
  co_return co_await ReadRows(&context_.world.blocking(), machine, std::move(read),
                              std::move(wanted));
}

absl::Status Participant::Release(const GroupPtr& group, const TransactionId& id,
                                  Timestamp committed) {
  RETURN_IF_ERROR(CheckLeads(group));
  read_through_ = std::max(read_through_, committed);
  ReleaseHeirs(id, committed);
  const auto found = open_.find(id);
  // A committing writer must wait for its outcome. A reader gets none, so it is released here.
  if (found != open_.end() && found->second.committing && !found->second.guarded_until) {
    return absl::OkStatus();
  }
  GiveUp(id, "its gateway ended the transaction");
  group->GuardEnded();
  return absl::OkStatus();
}

absl::StatusOr<proto::KeepAliveReply> Participant::KeepAlive(
    const GroupPtr& group, const proto::KeepAliveRequest& request) {
  const Attempt attempt = AttemptOf(request);
  KeepHeirsAlive(attempt);
  RETURN_IF_ERROR(Enter(group, attempt));
  if (uint64_t& known = open_.at(attempt.id).withdrawals; request.withdrawals() > known) {
    known = request.withdrawals();
    locks_.Withdraw(attempt.id, known);
    context_.world.experiments().Probe("txn.request_withdrawn");
  }
  if (request.commits_at() != 0) {
    // TX-READ-GUARD: the guard holds even if the gateway dies or the next leader's clock is behind.
    const Timestamp commits_at(request.commits_at());
    RETURN_IF_ERROR(group->Guard(commits_at));
    read_through_ = std::max(read_through_, commits_at);
  }
  proto::KeepAliveReply reply;
  const Duration promise_for(request.promise_for());
  reply.set_promised(Promise(group, attempt.id, promise_for, group->Now()).nanoseconds());
  if (request.asks_for_waiters() && locks_.table().waiting() > 0) {
    reply.set_has_waiters(!locks_.table().WaitersFor(attempt.id).empty());
  }
  return reply;
}

// --- Freeing locks early ---

std::vector<WaitEdge> Participant::WaitersFor(const TransactionId& id) const {
  if (!locks_.ballot() || locks_.table().waiting() == 0) return {};
  if (!context_.world.level().Allows(runtime::feature::kDeadlockDetection)) return {};
  return locks_.table().WaitersFor(id);
}

bool Participant::OutcomeProposed(const GroupPtr& group, const TransactionId& id, Timestamp at) {
  const auto& prepared = MachineOf(group).prepared().entries();
  const auto found = prepared.find(id);
  if (found == prepared.end()) return false;
  const PreparedTable::Entry& entry = found->second;
  // Staged parts and the keys of a merge need further entries.
  if (entry->parts > 0 || entry->offers_keys || !entry->locks.empty()) return false;
  CommitProposed({.id = id, .timestamp = at, .certain = true, .writes = {entry, &entry->writes}});
  return proposed_.IsUnlocked(id);
}

void Participant::CommitProposed(ProposedCommit commit) {
  const TransactionId id = commit.id;
  const auto open = open_.find(id);
  // During a split, the entry may follow the Split, which takes some of its keys away.
  if (open == open_.end() || closed_ ||
      !context_.world.level().Allows(runtime::feature::kEarlyRelease))
    return;
  // All later entries are above the commit, so its reads need no guard any more.
  open->second.guard = Timestamp::Min();
  const bool helps = std::ranges::any_of(WaitersFor(id), [&](const WaitEdge& edge) {
    const auto waiter = open_.find(edge.waiter);
    return commit.certain || (waiter != open_.end() && waiter->second.sees == Sees::kProposed);
  });
  proposed_.Add(std::move(commit));
  if (helps) proposed_.Unlock(id);
}

Task<absl::Status> Participant::AwaitProposed(GroupPtr group, TransactionId id, Sees sees,
                                              Duration wait_max, Following following) {
  const std::optional<Ballot> ballot = locks_.ballot();
  const uint64_t changes = key_changes_;
  const MonotonicTime end = Now() + std::min(wait_max, context_.options.calls.attempt_max / 2);
  while (true) {
    const ProposedCommits::Beneath beneath = proposed_.Under(id, following);
    if (!beneath.IsSeenBy(sees, following.shown)) {
      if (Now() >= end) co_return Refuse(Refusal::Kind::kNotNow, "its keys are being committed");
      group->SendHeld();
      CO_RETURN_IF_ERROR(co_await proposed_.removed().Wait(end));
    } else if (beneath.to_pass != Timestamp::Min() &&
               !truetime::HasPassedForGood(&context_.truetime, beneath.to_pass)) {
      CO_RETURN_IF_ERROR(co_await context_.truetime.WaitUntilAfter(beneath.to_pass));
    } else {
      co_return absl::OkStatus();
    }
    CO_RETURN_IF_ERROR(CheckStillHolds(group, id, ballot, changes));
  }
}

// --- Periodic work ---

void Participant::RunPeriodicWork(const GroupPtr& group) {
  if (!locks_.ballot()) return;
  locks_.DropAbandoned();
  const MonotonicTime now = Now();
  const ParticipantOptions& options = context_.options.participant;
  std::vector<TransactionId> unguarded;
  std::vector<std::pair<TransactionId, std::string>> silent;
  for (const auto& [id, open] : open_) {
    if (open.guarded_until && context_.truetime.After(*open.guarded_until)) {
      unguarded.push_back(id);
    } else if (!open.committing && now - open.heard_at > options.silence_max) {
      silent.emplace_back(id, absl::StrCat("its gateway sent no keep-alive for ",
                                           runtime::FormatDuration(now - open.heard_at)));
    }
  }
  for (const TransactionId& id : unguarded) GiveUp(id, "its read locks expired");
  for (const auto& [id, why] : silent) Expire(id, why);
  for (const auto& [id, prepared] : MachineOf(group).prepared().entries()) {
    if (prepared->coordinator == group_) continue;  // This shard's Coordinator resolves it.
    if (prepared->committed) continue;
    Doubt& doubt =
        doubts_.try_emplace(id, Doubt{.ask_at = now + options.inquire_after}).first->second;
    if (doubt.asking || now < doubt.ask_at) continue;
    doubt.asking = true;
    scope_.Spawn(Inquire(group, id, prepared->coordinator));
  }
}

}  // namespace txn
