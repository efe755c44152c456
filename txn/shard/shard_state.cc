#include "txn/shard/shard_state.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/records.h"
#include "runtime/base/check.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "txn/kernel/stamp.h"
#include "txn/shard/shard_records.h"

namespace txn {
namespace {

// The number of outcomes that one Trim examines. Replicas of all versions must agree on it, so
// changing it requires a new kind of command.
constexpr size_t kSweptAtOnce = 1000;
constexpr runtime::Threshold kReadAtOnce{1000, 2};
// The generation of a newly founded shard.
constexpr uint64_t kFoundingGeneration = 1;

CommandResult ResultOf(const Outcome& outcome) {
  if (outcome.committed) {
    return {.kind = CommandResult::Kind::kCommitted, .timestamp = *outcome.committed};
  }
  return {.kind = CommandResult::Kind::kAborted, .why = outcome.why};
}

CommandResult Already(CommandResult result) {
  result.already = true;
  return result;
}

// This text becomes replicated state, so all versions must produce it identically.

std::string GuardHasPassed(const TransactionId& id, Timestamp t, Timestamp valid_through) {
  return absl::StrCat("transaction ", ToText(id), " was aborted: its commit came ",
                      runtime::FormatDuration(t - valid_through),
                      " after its deadline, which was set by its read locks in another shard "
                      "or by its session");
}

std::string PredecessorFailed(const TransactionId& id) {
  return absl::StrCat("transaction ", ToText(id),
                      " was aborted: a commit that it had built on did not take effect");
}

// Calls `take` with all entries of the state in a range.
template <typename Take>
absl::Status ReadState(storage::View* view, KeyRange range, Take take) {
  while (true) {
    ASSIGN_OR_RETURN(const std::vector<storage::StateEntry> entries,
                     view->ScanState(range, kReadAtOnce));
    for (const storage::StateEntry& entry : entries) {
      ASSIGN_OR_RETURN(const TransactionId id, IdOfKey(entry.key));
      RETURN_IF_ERROR(take(id, entry.value));
    }
    if (entries.size() < kReadAtOnce) return absl::OkStatus();
    range.start = storage::KeyAfter(entries.back().key);
  }
}

}  // namespace

ShardState::ShardState(storage::GroupId group, ShardDescriptor founding, size_t recent_outcomes_max)
    : group_(group),
      founding_(std::move(founding)),
      descriptor_(founding_),
      rows_(founding_.keys),
      outcomes_(recent_outcomes_max) {}

absl::Status ShardState::Restore(storage::Store* store) {
  batch_ = nullptr;
  view_.reset();
  changes_.clear();
  birth_.reset();
  takeover_.reset();
  has_checkpoint_ = false;
  offers_keys_ = false;
  prepared_.clear();
  store_ = store;
  epoch_ = store->epoch();
  ASSIGN_OR_RETURN(storage::View read, store->NewView(group_));
  stored_meta_.reset();
  ASSIGN_OR_RETURN(const std::optional<std::string> bytes, read.State(kShardMetaKey));
  ASSIGN_OR_RETURN(const std::optional<std::string> applied, read.Applied());
  rows_ = founding_.keys;
  if (applied) {
    ASSIGN_OR_RETURN(paxos::AppliedState state, paxos::DecodeAppliedState(*applied));
    rows_ = std::move(state.keys);
  }
  ShardMeta meta{.descriptor = founding_, .marks = {}};
  if (bytes) {
    ASSIGN_OR_RETURN(meta, DecodeShardMeta(*bytes));
    stored_meta_ = meta;
  } else if (founding_.generation == 0) {
    if (!applied) return absl::UnavailableError("the store has nothing of the shard");
    meta.descriptor = {rows_, kFoundingGeneration};
  }
  descriptor_ = std::move(meta.descriptor);
  closed_ = meta.closed;
  repaired_through_ = meta.repaired_through;
  RETURN_IF_ERROR(
      ReadState(&read, PreparedKeys(),
                [this](const TransactionId& id, const std::string& value) -> absl::Status {
                  ASSIGN_OR_RETURN(PreparedTransaction prepared, DecodePrepared(value));
                  offers_keys_ |= prepared.offers_keys;
                  prepared_[id] = std::make_shared<const PreparedTransaction>(std::move(prepared));
                  return absl::OkStatus();
                }));
  stored_prepared_ = prepared_;
  Outcomes::Waiting waiting;
  RETURN_IF_ERROR(
      ReadState(&read, WaitingKeys(),
                [&waiting](const TransactionId& id, const std::string& value) -> absl::Status {
                  ASSIGN_OR_RETURN(waiting[id], DecodeWaiting(value));
                  return absl::OkStatus();
                }));
  outcomes_.Restore(meta.marks, std::move(waiting));
  outcome_records_.Restore(meta.marks);

  ASSIGN_OR_RETURN(const std::optional<std::string> locks, read.State(kSplitLocksKey));
  stored_split_locks_ = locks.has_value();
  split_locks_ = locks.value_or("");
  return staging_.Restore(&read);
}

// --- A batch ---

absl::StatusOr<CommandResult> ShardState::Apply(ShardCommand command, Timestamp t,
                                                storage::ApplyBatch* batch) {
  batch_ = batch;
  if (!split_locks_.empty()) std::string().swap(split_locks_);
  return std::visit([this, t](auto& one) { return Apply(&one, t); }, command);
}

void ShardState::EndBatch() {
  batch_ = nullptr;
  view_.reset();
}

std::vector<ShardChange> ShardState::Written() {
  if (std::exchange(has_checkpoint_, false)) {
    outcomes_.Written();
    staging_.Written();
  }
  return std::exchange(changes_, {});
}

// --- Checkpoints ---

ShardMeta ShardState::Meta() const {
  return {.descriptor = descriptor_,
          .marks = outcomes_.marks(),
          .closed = closed_,
          .repaired_through = repaired_through_};
}

bool ShardState::NeedsCheckpoint() const {
  return !stored_meta_ || stored_meta_->descriptor != descriptor_ ||
         stored_meta_->closed != closed_ || staging_.changed();
}

void ShardState::Checkpoint(storage::ApplyBatch* batch) {
  for (const auto& [id, prepared] : prepared_) {
    const auto stored = stored_prepared_.find(id);
    if (stored != stored_prepared_.end() && stored->second == prepared) continue;
    batch->PutState(group_, PreparedKey(id), EncodePrepared(*prepared));
  }
  for (const auto& [id, prepared] : stored_prepared_) {
    if (!prepared_.contains(id)) batch->DeleteState(group_, PreparedKey(id));
  }
  stored_prepared_ = prepared_;
  outcome_records_.Checkpoint(outcomes_, batch);
  for (const auto& [id, waits] : outcomes_.unwritten_waiting()) {
    if (waits) {
      batch->PutState(group_, WaitingKey(id), EncodeWaiting(outcomes_.waiting().at(id)));
    } else {
      batch->DeleteState(group_, WaitingKey(id));
    }
  }
  staging_.Checkpoint(group_, batch);
  if (std::exchange(stored_split_locks_, false)) batch->DeleteState(group_, kSplitLocksKey);
  ShardMeta meta = Meta();
  if (stored_meta_ != meta) batch->PutState(group_, kShardMetaKey, EncodeShardMeta(meta));
  stored_meta_ = std::move(meta);
  has_checkpoint_ = true;
}

// --- Commands ---

absl::StatusOr<CommandResult> ShardState::Apply(Commit* commit, Timestamp t) {
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(commit->id));
  if (known) return *known;
  if (!IsOf(commit->generation) || !InRange(commit->writes)) return WrongRange();
  ASSIGN_OR_RETURN(const bool follows, HaveCommitted(commit->follows));
  if (!follows) return End(commit->id, Outcome::Aborted(PredecessorFailed(commit->id)), {});
  if (t > commit->valid_through) {  // TX-READ-GUARD.
    return End(commit->id, Outcome::Aborted(GuardHasPassed(commit->id, t, commit->valid_through)),
               {});
  }
  WriteRows(commit->writes, t);
  return End(commit->id, Outcome::Committed(t), {},
             std::make_shared<const std::vector<Write>>(std::move(commit->writes)));
}

absl::StatusOr<CommandResult> ShardState::Apply(DeleteRange* deletion, Timestamp t) {
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(deletion->id));
  if (known) return *known;
  if (!IsOf(deletion->generation) || offers_keys_ ||
      !descriptor_.keys.ContainsAll(deletion->keys)) {
    return WrongRange();
  }
  for (const KeyRange& range : deletion->keys) batch_->DeleteRange(group_, range, t);
  changes_.emplace_back(RangeDeleted{std::move(deletion->keys), t});
  return End(deletion->id, Outcome::Committed(t), {});
}

absl::StatusOr<CommandResult> ShardState::Apply(Prepare* prepare, Timestamp t) {
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(prepare->id));
  if (known) return *known;
  const auto holds = [this](const KeyRange& lock) { return descriptor_.keys.Contains(lock); };
  if (!InRange(prepare->writes) || !std::ranges::all_of(prepare->locks, holds)) {
    return WrongRange();
  }
  if (t > prepare->valid_through) {  // The read guard has expired (TX-READ-GUARD).
    return End(prepare->id,
               Outcome::Aborted(GuardHasPassed(prepare->id, t, prepare->valid_through)),
               std::move(prepare->participants));
  }
  if (prepare->parts != staging_.PartsOf(prepare->id)) {  // TX-STAGE.
    return End(prepare->id, Outcome::Aborted("a shard lacks some of the transaction's writes"),
               std::move(prepare->participants));
  }
  ASSIGN_OR_RETURN(const bool follows, HaveCommitted(prepare->follows));
  if (!follows) {
    return End(prepare->id, Outcome::Aborted(PredecessorFailed(prepare->id)),
               std::move(prepare->participants));
  }
  auto prepared = std::make_shared<const PreparedTransaction>(
      PreparedTransaction{.id = prepare->id,
                          .age = prepare->age == Age() ? Age::Of(prepare->id) : prepare->age,
                          .timestamp = t,
                          .coordinator = prepare->coordinator,
                          .writes = std::move(prepare->writes),
                          .locks = std::move(prepare->locks),
                          .valid_through = prepare->valid_through,
                          .participants = std::move(prepare->participants),
                          .parts = prepare->parts});
  changes_.emplace_back(BecamePrepared{prepared});
  prepared_.emplace(prepare->id, std::move(prepared));
  return CommandResult{.kind = CommandResult::Kind::kPrepared, .timestamp = t};
}

absl::StatusOr<CommandResult> ShardState::Apply(Decide* decide, Timestamp t) {
  if (const auto at = prepared_.find(decide->id); at != prepared_.end() && !at->second->committed) {
    const PreparedTable::Entry prepared = at->second;
    CHECK(prepared->coordinator == group_)
        << "TX-2PC: group " << group_ << " decides about " << decide->id << ", which group "
        << prepared->coordinator << " coordinates";
    return EndPrepared(prepared, std::move(decide->outcome), t);
  }
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(decide->id));
  if (known) return *known;
  return EndUnprepared(decide->id, std::move(decide->outcome));
}

absl::StatusOr<CommandResult> ShardState::Apply(Abort* abort, Timestamp) {
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(abort->id));
  if (known) return *known;
  return End(abort->id, Outcome::Aborted(std::move(abort->why)), std::move(abort->participants));
}

absl::StatusOr<CommandResult> ShardState::Apply(Resolve* resolve, Timestamp t) {
  const TransactionId& id = resolve->id;
  if (const auto at = prepared_.find(id); at != prepared_.end() && !at->second->committed) {
    const PreparedTable::Entry prepared = at->second;
    return EndPrepared(prepared, std::move(resolve->outcome), t, resolve->early);
  }
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(id));
  if (!known) return EndUnprepared(id, std::move(resolve->outcome));
  if (known->kind == CommandResult::Kind::kTooOld || MayBeLost(id)) return *known;
  const bool committed = known->kind == CommandResult::Kind::kCommitted;
  CHECK(committed == resolve->outcome.committed.has_value() &&
        (!committed || known->timestamp == *resolve->outcome.committed))
      << "TX-2PC: group " << group_ << " hears that " << id << " was " << resolve->outcome
      << ", and knows it as " << *known;
  return *known;
}

absl::StatusOr<CommandResult> ShardState::Apply(OutcomeBatch* outcomes, Timestamp t) {
  for (Decide& one : outcomes->decides) RETURN_IF_ERROR(Apply(&one, t).status());
  for (Resolve& one : outcomes->resolves) RETURN_IF_ERROR(Apply(&one, t).status());
  return CommandResult{};
}

absl::StatusOr<CommandResult> ShardState::Apply(Forget* forget, Timestamp) {
  for (const TransactionId& id : forget->ids) outcomes_.Forget(id);
  return CommandResult{};
}

absl::StatusOr<CommandResult> ShardState::Apply(Trim* trim, Timestamp) {
  outcomes_.ForgetBefore(trim->forget_begun_before);
  if (outcomes_.swept()) return CommandResult{};
  ASSIGN_OR_RETURN(storage::View* const read, view());
  ASSIGN_OR_RETURN(const std::vector<TransactionId> stored,
                   outcome_records_.ListForSweep(read, outcomes_.marks(),
                                                 kSweptAtOnce + outcomes_.unwritten().size() + 1));
  outcomes_.Sweep(stored, kSweptAtOnce);
  return CommandResult{};
}

// --- Helpers for the commands ---

absl::StatusOr<std::optional<CommandResult>> ShardState::Known(const TransactionId& id) {
  if (const auto at = prepared_.find(id); at != prepared_.end()) {
    if (const auto s = at->second->committed) return Already(ResultOf(Outcome::Committed(*s)));
    return Already({.kind = CommandResult::Kind::kPrepared, .timestamp = at->second->timestamp});
  }
  ASSIGN_OR_RETURN(const std::optional<Outcome> outcome, Find(id));
  if (outcome) return Already(ResultOf(*outcome));
  if (outcomes_.TooOld(id)) return CommandResult{.kind = CommandResult::Kind::kTooOld};
  return std::nullopt;
}

absl::StatusOr<bool> ShardState::HaveCommitted(const std::vector<TransactionId>& ids) {
  for (const TransactionId& id : ids) {
    ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(id));
    if (!known || known->kind != CommandResult::Kind::kCommitted) return false;
  }
  return true;
}

absl::StatusOr<std::optional<Outcome>> ShardState::OutcomeOf(const TransactionId& id) {
  absl::StatusOr<std::optional<Outcome>> outcome = Find(id);
  // Drop the view: it pins old data, and the next batch needs a newer one.
  if (batch_ == nullptr) view_.reset();
  return outcome;
}

absl::StatusOr<std::optional<Outcome>> ShardState::Find(const TransactionId& id) {
  const Outcomes::Found found = outcomes_.Find(id);
  if (found.outcome != nullptr) return *found.outcome;
  if (found.certain) return std::nullopt;
  ASSIGN_OR_RETURN(storage::View* const read, view());
  return OutcomeRecords::Find(read, outcomes_.marks(), id);
}

bool ShardState::InRange(const std::vector<Write>& writes) const {
  const auto is_own = [this](const Write& write) { return descriptor_.keys.Contains(write.key); };
  return writes.empty() || (!offers_keys_ && std::ranges::all_of(writes, is_own));
}

CommandResult ShardState::WrongRange() const {
  return {.kind = CommandResult::Kind::kWrongRange, .descriptor = descriptor_};
}

void ShardState::WriteRows(const std::vector<Write>& writes, Timestamp s) {
  for (const Write& write : writes) {
    if (!write.value) {
      batch_->Delete(write.key, s);
    } else if (HasPendingStamp(*write.value)) {
      batch_->Put(write.key, s, Stamped(*write.value, s));
    } else {
      batch_->Put(write.key, s, *write.value);
    }
  }
}

CommandResult ShardState::End(const TransactionId& id, Outcome outcome,
                              std::vector<GroupId> waiting, WrittenRows written) {
  if (outcome.why.size() > kWhyBytesMax) outcome.why.resize(kWhyBytesMax);
  outcomes_.Add(id, outcome, std::move(waiting));
  CommandResult result = ResultOf(outcome);
  changes_.emplace_back(
      Ended{.id = id, .outcome = std::move(outcome), .written = std::move(written)});
  return result;
}

CommandResult ShardState::EndUnprepared(const TransactionId& id, Outcome outcome) {
  const bool committed = outcome.committed.has_value();
  CHECK(!committed || MayBeLost(id)) << "TX-2PC: group " << group_ << " hears that " << id
                                     << " was " << outcome << ", and has not prepared it";
  CommandResult result = End(id, std::move(outcome), {});
  std::get<Ended>(changes_.back()).writes_lost = committed;
  return result;
}

CommandResult ShardState::EndPrepared(const PreparedTable::Entry& prepared, Outcome outcome,
                                      Timestamp t, bool early) {
  Ended ended{.id = prepared->id, .outcome = outcome, .was_prepared = true};
  if (outcome.committed) {
    const Timestamp s = *outcome.committed;
    CHECK(prepared->timestamp <= s && s <= t)
        << "TX-2PC: " << prepared->id << ", prepared at " << prepared->timestamp
        << ", was committed at " << s << ", as an entry at " << t << " says";
    CHECK(s <= prepared->valid_through)
        << "TX-READ-GUARD: " << prepared->id << " was committed at " << s
        << ", and what it has read was guarded until " << prepared->valid_through;
    if (prepared->parts == 0) {
      WriteRows(prepared->writes, s);
      ended.written = WrittenRows(prepared, &prepared->writes);
    } else {
      auto installing = std::make_shared<PreparedTransaction>(*prepared);
      installing->committed = s;
      ended.installing = std::move(installing);
    }
    if (prepared->offers_keys) GiveKeysAway();
  }
  CommandResult result = ResultOf(outcome);
  const TransactionId id = prepared->id;
  if (prepared->offers_keys) offers_keys_ = false;
  prepared_.erase(id);
  if (ended.installing != nullptr) prepared_.emplace(id, ended.installing);
  // A repeated command will find this outcome, or be refused as too old.
  std::vector<GroupId> waiting = prepared->participants;
  if (early) {
    waiting.insert(std::ranges::upper_bound(waiting, prepared->coordinator), prepared->coordinator);
  }
  if (!outcomes_.TooOld(id) || !waiting.empty()) {
    outcomes_.Add(id, std::move(outcome), std::move(waiting));
  }
  changes_.emplace_back(std::move(ended));
  return result;
}

absl::StatusOr<storage::View*> ShardState::view() {
  if (!view_) {
    // A reopened store may be older than the state in memory.
    if (store_ == nullptr || store_->epoch() != epoch_) {
      return absl::UnavailableError("the store was opened again");
    }
    ASSIGN_OR_RETURN(storage::View made, store_->NewView(group_));
    view_ = std::move(made);
  }
  return &*view_;
}

}  // namespace txn
