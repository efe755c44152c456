#include "txn/shard/shard_machine.h"

#include <algorithm>
#include <variant>

#include "runtime/admission/throttle.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "truetime/ceiling.h"
#include "truetime/truetime.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/shard/errors.h"

namespace txn {

using runtime::Task;

namespace {

// The Trim mark advances in steps of at least 1 / kTrimSteps of the outcome retention.
constexpr int kTrimSteps = 16;

}  // namespace

ShardMachine::ShardMachine(runtime::World* world, truetime::TrueTime* truetime,
                           storage::GroupId group, ShardDescriptor founding, ShardOptions options,
                           std::shared_ptr<RowCachePool> pool)
    : world_(*world),
      truetime_(*truetime),
      group_(group),
      options_(std::move(options)),
      commit_waits_(!world->experiments().Without("TX-COMMIT-WAIT")),
      prepared_hold_back_(!world->experiments().Without("TX-SAFE-TIME")),
      stops_on_damage_(!world->experiments().Without("TX-EPOCH")),
      state_(group, founding, options_.recent_outcomes_max),
      descriptor_(std::move(founding)),
      cache_(pool != nullptr ? std::move(pool)
                             : std::make_shared<RowCachePool>(options_.row_cache_bytes)),
      load_(&world->metrics().GetCounter("isochron_shard_requests_total",
                                         "Keys and ranges that replicas were asked to lock or read",
                                         {})),
      applied_rows_(world->metrics().GetCounter("isochron_shard_applied_rows_total",
                                                "Row versions that replicas have applied", {})) {}

// --- Command results and outcomes ---

std::optional<CommandResult> ShardMachine::ResultOf(storage::Slot slot) const {
  const auto found =
      std::ranges::lower_bound(results_, slot, {}, &decltype(results_)::value_type::first);
  if (found == results_.end() || found->first != slot) return std::nullopt;
  return found->second;
}

absl::StatusOr<std::optional<Outcome>> ShardMachine::OutcomeOf(const TransactionId& id) {
  if (store_ == nullptr) return NoState(group_);
  return state_.OutcomeOf(id);
}

std::optional<Trim> ShardMachine::TrimDue() const {
  if (store_ == nullptr) return std::nullopt;
  const Outcomes& outcomes = state_.outcomes();
  const Timestamp mark = outcomes.marks().forgotten_before;
  const Timestamp now = truetime_.Now().earliest;
  const Timestamp due = now - options_.outcome_retention;
  const bool nothing_new = outcomes.marks().newest.begun <= mark;
  if (!nothing_new && due - mark >= options_.outcome_retention / kTrimSteps) return Trim{due};
  if (!outcomes.swept()) return Trim{mark};
  // Only a log entry moves the horizon. An idle shard needs one more to collect its last garbage.
  if (options_.history != nullptr && options_.history->get() < last_commit_) return std::nullopt;
  const Timestamp expires = last_commit_ + options_.least_retention();
  if (applied_ < expires && expires < now && last_commit_ != Timestamp::Min()) return Trim{mark};
  return std::nullopt;
}

// --- Reads ---

Timestamp ShardMachine::SafeTime(const KeyRange& range, Timestamp paxos_safe) const {
  if (store_ == nullptr) return Timestamp::Min();
  if (!prepared_hold_back_) return paxos_safe;
  return std::min(paxos_safe, prepared_.SafeTime(range));
}

std::optional<Timestamp> ShardMachine::LastCommit(const KeyRange& range) const {
  if (store_ == nullptr || prepared_.SafeTime(range) != Timestamp::Max()) return std::nullopt;
  if (options_.history == nullptr) return std::max(last_commit_, horizon());
  // The stored horizon may stem from a later bound than the present one, but it is below this.
  const Timestamp recent = std::min(applied_, truetime_.Now().latest) - options_.least_retention();
  return std::max(last_commit_, std::min(recent, prepared_.SafeTime()));
}

absl::StatusOr<ShardRead> ShardMachine::NewRead(std::vector<KeyRange> ranges, Timestamp at,
                                                Timestamp paxos_safe) const {
  RETURN_IF_ERROR(CheckInShard(ranges));
  for (const KeyRange& range : ranges) {
    const Timestamp safe = SafeTime(range, paxos_safe);
    if (at > safe) return NotSafeYet(group_, at, safe);
  }
  ASSIGN_OR_RETURN(storage::View view, store_->NewView(group_));
  RETURN_IF_ERROR(view.CheckHorizon(at));
  return ShardRead(std::move(view), std::move(ranges), at);
}

bool ShardMachine::IsUnchanged(const std::vector<KeyRange>& ranges, Timestamp after) const {
  return after >= journal_.bound() && after >= horizon() && CheckInShard(ranges).ok();
}

absl::StatusOr<ShardRead> ShardMachine::NewLockedRead(std::vector<KeyRange> ranges) const {
  RETURN_IF_ERROR(CheckInShard(ranges));
  ASSIGN_OR_RETURN(storage::View view, store_->NewView(group_));
  return ShardRead(std::move(view), std::move(ranges), Timestamp::Max());
}

absl::Status ShardMachine::CheckInShard(const std::vector<KeyRange>& ranges) const {
  if (store_ == nullptr || !has_rows_) return NoState(group_);
  for (const KeyRange& range : ranges) {
    if (!descriptor_.keys.Contains(range)) return NotInShard(group_, range, descriptor_);
  }
  return absl::OkStatus();
}

// --- paxos::StateMachine ---

KeySet ShardMachine::keys() const {
  return state_.descriptor().generation == 0 ? KeySet::None() : state_.rows();
}

bool ShardMachine::HasRowsOfOthers() const {
  return descriptor_.keys.empty() && !state_.rows().empty();
}

// SH-MERGE: replicas must stay on the nodes where the left shard expects the offered rows.
bool ShardMachine::MembersMayChange() const {
  return !prepared_.offers_keys() && !descriptor_.keys.empty();
}

Timestamp ShardMachine::horizon() const {
  // Stay below every prepare timestamp, because a Resolve must write above the horizon.
  const Timestamp own = std::min(applied_ - options_.least_retention(), prepared_.SafeTime());
  return options_.history != nullptr ? std::min(own, options_.history->get()) : own;
}

Task<absl::Status> ShardMachine::Restored(storage::Store* store, storage::Slot applied,
                                          Timestamp timestamp) {
  store_ = nullptr;
  decided_.clear();
  births_.clear();
  takeovers_.clear();
  CO_RETURN_IF_ERROR(state_.Restore(store));
  CO_RETURN_IF_ERROR(journal_.Restore(store, timestamp));
  store_ = store;
  applied_slot_ = applied;
  applied_ = timestamp;
  prepared_.Clear();
  cache_.Clear();
  for (const auto& [id, prepared] : state_.prepared()) prepared_.Add(prepared);
  last_commit_ = timestamp;
  ShowDescriptor();
  co_return absl::OkStatus();
}

void ShardMachine::StateLost() {
  store_ = nullptr;
  cache_.Clear();
}

bool ShardMachine::Due(const paxos::Command& command) const {
  if (IsMerge(*command.bytes) || IsUnstage(*command.bytes)) return false;
  if (!commit_waits_) return true;
  return truetime::HasPassedForGood(&truetime_, ShownAt(*command.bytes, command.timestamp));
}

Task<absl::Status> ShardMachine::Apply(std::vector<paxos::Command> commands,
                                       storage::ApplyBatch* batch) {
  Timestamp shown_at = Timestamp::Min();
  for (const paxos::Command& command : commands) {
    shown_at = std::max(shown_at, ShownAt(*command.bytes, command.timestamp));
  }
  // The wait rereads the clock after each sleep (PX-STALL). A later stall cannot undo commit wait.
  if (commit_waits_ && shown_at != Timestamp::Min()) {
    CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(shown_at));
  }
  const absl::Status decided = Decide(commands, batch);
  // Also after an error: the batch's view would keep a failed store from closing.
  state_.EndBatch();
  // Every retry fails the same way, so log the error only once.
  if (absl::IsDataLoss(decided) && decided != std::exchange(trouble_, decided)) {
    world_.log().Write(runtime::Severity::kError, "txn.shard_stands_still",
                       {{"group", group_.value()}, {"why", decided.ToString()}});
  }
  co_return decided;
}

absl::Status ShardMachine::Decide(const std::vector<paxos::Command>& commands,
                                  storage::ApplyBatch* batch) {
  CHECK(store_ != nullptr) << "Apply() comes after Restored()";
  // Reports and jobs give way to commits, also on a node that only follows.
  runtime::Throttle& throttle = runtime::ThrottleOf(&world_.blocking());
  for (const paxos::Command& one : commands) {
    load_.CountWrite(one.bytes->size());
    ASSIGN_OR_RETURN(ShardCommand command, DecodeCommand(*one.bytes));
    if (std::holds_alternative<Commit>(command) || std::holds_alternative<Prepare>(command))
      throttle.NoteShortWork(1);
    ASSIGN_OR_RETURN(CommandResult result, state_.Apply(std::move(command), one.timestamp, batch));
    decided_.emplace_back(one.slot, std::move(result));
    if (std::optional<paxos::Birth> birth = state_.TakeBirth()) {
      birth->slot = one.slot;
      births_.push_back(*std::move(birth));
    }
    if (const auto takeover = state_.TakeTakeover()) {
      takeovers_.push_back(*takeover);
      // A merge is applied alone, so the published descriptor still lacks the new keys.
      const KeySet gained = state_.descriptor().keys.Without(descriptor_.keys);
      journal_.AddMerged(takeover->group, gained, one.timestamp);
    }
  }
  if (batch->versions() > 0) written_slot_ = std::max(written_slot_, commands.back().slot);
  applied_rows_.Add(static_cast<double>(batch->versions()));
  newest_written_ = std::max(newest_written_, batch->newest());
  load_.CountInstalled(state_.TakeInstalledBytes());
  if (!batch->adopted_ranges().empty()) world_.experiments().Probe("txn.file_installed");
  journal_.Add(*batch);
  for (paxos::Birth& child : births_) journal_.HandOn(store_, &child);
  return absl::OkStatus();
}

void ShardMachine::Checkpoint(storage::ApplyBatch* batch) {
  state_.Checkpoint(batch);
  // Without a state, the batch is not written, and Restored() comes next.
  if (store_ != nullptr) journal_.Checkpoint(store_, horizon(), batch);
}

void ShardMachine::Applied(storage::Slot slot, Timestamp timestamp) {
  applied_slot_ = slot;
  applied_ = timestamp;
  // Evict only results of earlier batches, which their proposers have had a chance to read.
  while (!decided_.empty() && results_.size() > options_.results_max) results_.pop_front();
  for (auto& one : decided_) {
    // During a replay, drop the old results for this slot and later ones.
    while (!results_.empty() && results_.back().first >= one.first) results_.pop_back();
    results_.push_back(std::move(one));
  }
  decided_.clear();
  for (const ShardChange& change : state_.Written()) {
    std::visit([this](const auto& one) { Show(one); }, change);
  }
  ShowDescriptor();
}

void ShardMachine::Show(const BecamePrepared& change) {
  prepared_.Add(change.transaction);
  if (listener_ != nullptr) listener_->Prepared(*change.transaction);
}

void ShardMachine::Show(const Parted& change) {
  world_.experiments().Probe("txn.split_while_prepared");
  prepared_.Remove(change.rest->id);
  prepared_.Add(change.rest);
}

void ShardMachine::Show(const Ended& change) {
  if (change.was_prepared) prepared_.Remove(change.id);
  if (change.installing != nullptr) prepared_.Add(change.installing);
  if (change.writes_lost) {
    world_.log().Write(runtime::Severity::kError, "txn.writes_lost",
                       {{"group", group_.value()}, {"transaction", ToText(change.id)}});
  }
  if (change.written != nullptr) ShowRows(change);
  if (change.outcome.committed) last_commit_ = std::max(last_commit_, *change.outcome.committed);
  if (listener_ != nullptr) listener_->HasEnded(change);
}

void ShardMachine::Show(const Installed& change) {
  // The parts did not pass through the cache.
  cache_.Forget(ExclusiveRanges(*prepared_.Find(change.id)));
  prepared_.Remove(change.id);
  if (listener_ != nullptr) listener_->HasInstalled(change.id);
}

void ShardMachine::Show(const RangeDeleted& change) {
  world_.experiments().Probe("txn.range_deleted");
  cache_.Forget({change.keys.begin(), change.keys.end()});
}

void ShardMachine::ShowRows(const Ended& change) {
  for (const Write& write : *change.written) {
    CHECK(!stops_on_damage_ || !prepared_.IsWritten(write.key))
        << "TX-LOCKS: " << change.id << " was committed with " << PrintKeys(PointRange(write.key))
        << ", which another transaction "
        << "has locked and prepared";
  }
  WriteThrough(*change.written, *change.outcome.committed);
}

void ShardMachine::ShowDescriptor() {
  closed_ = state_.closed();
  has_rows_ = state_.rows().ContainsAll(state_.descriptor().keys);
  if (descriptor_ == state_.descriptor()) return;
  descriptor_ = state_.descriptor();
  load_.Restart();
  cache_.Clear();
  // The commit times of newly gained keys are unknown, so treat the keys as just written.
  last_commit_ = std::max(last_commit_, applied_);
  if (listener_ != nullptr) listener_->RangeChanged(descriptor_);
}

void ShardMachine::LeadershipGained(paxos::Ballot ballot) {
  leading_ = true;
  load_.Restart();
  if (listener_ != nullptr) listener_->LeadershipGained(ballot);
  // Each leader fills a slot before it serves, so this is the shard's first leader.
  if (applied_slot_ == storage::Slot(1)) Inherit(state_.split_locks());
}

std::string ShardMachine::Bequeath() {
  if (!leading_) return state_.split_locks();
  return listener_ != nullptr ? listener_->Bequeath() : "";
}

void ShardMachine::Inherit(const std::string& bequest) {
  if (listener_ != nullptr) listener_->Inherit(bequest);
}

void ShardMachine::LeadershipLost(paxos::Ballot ballot) {
  leading_ = false;
  load_.Restart();
  if (listener_ != nullptr) listener_->LeadershipLost(ballot);
}

}  // namespace txn
