#include "cluster/recovery/recovery_plan.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <variant>

#include "runtime/base/status_macros.h"

namespace cluster {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;
using txn::TransactionId;

namespace {

class RecoveryPlanner {
 public:
  explicit RecoveryPlanner(const Survivors& survivors);

  Task<absl::StatusOr<RecoveryPlan>> Plan();

 private:
  std::vector<RecoveryPlan::Piece> ChoosePieces(bool avoids_damage);
  const txn::PreparedTransaction* FindPrepared(GroupId group, const TransactionId& id) const;
  absl::StatusOr<std::optional<txn::Outcome>> FindOutcome(const TransactionId& id) const;
  std::optional<txn::Outcome> InferOutcome(const txn::PreparedTransaction& coordinator) const;
  absl::Status ResolvePrepared(const SurvivingReplica& replica);
  Task<absl::Status> FindPartial(const SurvivingReplica* replica);
  void CheckParts(const TransactionId& id, Timestamp committed, const std::vector<GroupId>& groups);
  // The timestamp up to which the recovered keys of `group` are complete.
  Timestamp CompleteThrough(GroupId group) const;

  std::map<GroupId, const SurvivingReplica*> newest_;
  std::map<GroupId, std::set<runtime::NodeId>> holders_;
  std::vector<const SurvivingReplica*> all_;
  Directory known_;
  GroupId last_group_;
  RecoveryPlan plan_;
};

RecoveryPlanner::RecoveryPlanner(const Survivors& survivors) {
  for (const auto& survivor : survivors) {
    known_.Merge(survivor->data().known());
    last_group_ = std::max(last_group_, survivor->last_group());
    for (const SurvivingReplica& replica : survivor->replicas()) {
      all_.push_back(&replica);
      holders_[replica.group].insert(survivor->data().identity().node);
      const SurvivingReplica*& newest = newest_[replica.group];
      if (newest == nullptr || replica.through > newest->through) newest = &replica;
    }
  }
}

Task<absl::StatusOr<RecoveryPlan>> RecoveryPlanner::Plan() {
  plan_.pieces = ChoosePieces(/*avoids_damage=*/false);
  plan_.sources = ChoosePieces(/*avoids_damage=*/true);
  for (const SurvivingReplica* const replica : all_) CO_RETURN_IF_ERROR(ResolvePrepared(*replica));
  for (const auto& [group, replica] : newest_) CO_RETURN_IF_ERROR(co_await FindPartial(replica));
  co_return std::move(plan_);
}

// Survivors may disagree about splits and merges. Both raise the generation of the keys involved.
std::vector<RecoveryPlan::Piece> RecoveryPlanner::ChoosePieces(bool avoids_damage) {
  using Extent = SurvivingReplica::Extent;
  using Source = std::pair<const SurvivingReplica*, const Extent*>;
  std::vector<Source> sources;
  for (const SurvivingReplica* const replica : all_) {
    for (const Extent& extent : replica->extents) {
      if (!extent.shard.keys.empty()) sources.emplace_back(replica, &extent);
    }
  }
  std::ranges::sort(sources, {}, [](const Source& source) {
    return std::tuple(source.second->shard.generation, source.second->through);
  });
  // Each source overwrites the older ones in its ranges. The ranges of shards are finite.
  std::map<storage::Key, Source> by_start = {{storage::Key(), Source()}};
  for (const Source& source : sources) {
    storage::KeySet keys = source.second->shard.keys;
    if (avoids_damage) keys = keys.Without(source.first->node->damaged());
    for (const storage::KeyRange& range : keys) {
      const Source behind = std::prev(by_start.upper_bound(range.end))->second;
      const auto end = by_start.try_emplace(range.end, behind).first;
      by_start.erase(by_start.lower_bound(range.start), end);
      by_start[range.start] = source;
    }
  }
  std::vector<RecoveryPlan::Piece> pieces;
  for (const auto& [start, source] : by_start) {
    if (!pieces.empty()) pieces.back().range.end = start;
    RecoveryPlan::Piece& piece = pieces.emplace_back();
    piece.range.start = start;
    piece.replica = source.first;
    if (piece.replica == nullptr) continue;
    piece.through = source.second->through;
    piece.voters_left = piece.replica->witnesses;
    for (const paxos::Member& member : piece.replica->members.members()) {
      if (member.voter && holders_[piece.replica->group].contains(member.node)) ++piece.voters_left;
    }
  }
  return pieces;
}

const txn::PreparedTransaction* RecoveryPlanner::FindPrepared(GroupId group,
                                                              const TransactionId& id) const {
  const auto replica = newest_.find(group);
  if (replica == newest_.end()) return nullptr;
  const auto prepared = replica->second->prepared.find(id);
  return prepared == replica->second->prepared.end() ? nullptr : prepared->second.get();
}

absl::StatusOr<std::optional<txn::Outcome>> RecoveryPlanner::FindOutcome(
    const TransactionId& id) const {
  std::optional<txn::Outcome> found;
  for (const auto& [group, replica] : newest_) {
    ASSIGN_OR_RETURN(std::optional<txn::Outcome> outcome, replica->state->OutcomeOf(id));
    if (outcome && outcome->committed) return outcome;
    if (outcome) found = std::move(outcome);
  }
  if (found) return found;
  for (const auto& [group, replica] : newest_) {
    const txn::PreparedTransaction* const prepared = FindPrepared(group, id);
    if (prepared != nullptr && prepared->coordinator == group) return InferOutcome(*prepared);
  }
  return std::nullopt;
}

// TX-2PC: a transaction has committed once all its groups have prepared it within their guards.
std::optional<txn::Outcome> RecoveryPlanner::InferOutcome(
    const txn::PreparedTransaction& coordinator) const {
  Timestamp committed = coordinator.timestamp;
  Timestamp guarded = coordinator.valid_through;
  for (const GroupId group : coordinator.participants) {
    const txn::PreparedTransaction* const part = FindPrepared(group, coordinator.id);
    if (part == nullptr) return std::nullopt;
    committed = std::max(committed, part->timestamp);
    guarded = std::min(guarded, part->valid_through);
  }
  return committed <= guarded ? txn::Outcome::Committed(committed) : txn::Outcome::Aborted("");
}

absl::Status RecoveryPlanner::ResolvePrepared(const SurvivingReplica& replica) {
  for (const auto& [id, prepared] : replica.prepared) {
    if (prepared->offers_keys) continue;
    ASSIGN_OR_RETURN(std::optional<txn::Outcome> outcome, FindOutcome(id));
    if (prepared->committed) outcome = txn::Outcome::Committed(*prepared->committed);
    if (!outcome) {
      if (newest_.at(replica.group) == &replica) plan_.in_doubt.insert(id);
    } else if (outcome->committed) {
      RETURN_IF_ERROR(replica.node->AddPrepared(replica, *prepared, *outcome->committed));
      CheckParts(id, *outcome->committed, prepared->participants);
      CheckParts(id, *outcome->committed, {prepared->coordinator});
    }
  }
  return absl::OkStatus();
}

// Only the log still says which other groups took part in a transaction that has ended.
Task<absl::Status> RecoveryPlanner::FindPartial(const SurvivingReplica* replica) {
  std::map<TransactionId, std::vector<GroupId>> open;
  Timestamp logged_from = replica->through;
  const auto visit = [&](const paxos::AcceptedEntry& one) -> absl::StatusOr<bool> {
    logged_from = std::min(logged_from,
                           one.slot == storage::Slot(1) ? Timestamp::Min() : one.entry.timestamp);
    if (one.entry.kind != paxos::EntryKind::kCommand) return true;
    ASSIGN_OR_RETURN(const txn::ShardCommand command, txn::DecodeCommand(*one.entry.command));
    if (const auto* const prepare = std::get_if<txn::Prepare>(&command)) {
      open[prepare->id] = prepare->participants;
      open[prepare->id].push_back(prepare->coordinator);
    }
    for (const auto& [id, outcome, early] : OutcomesIn(command)) {
      const auto groups = open.extract(id);
      if (groups && outcome.committed) CheckParts(id, *outcome.committed, groups.mapped());
    }
    return true;
  };
  const storage::Slot own_last(replica->last.value() - replica->borrowed.size());
  CO_RETURN_IF_ERROR(
      co_await replica->node->ReadLog(replica->group, replica->first, own_last, visit));
  for (const paxos::AcceptedEntry& one : replica->borrowed) CO_RETURN_IF_ERROR(visit(one).status());
  plan_.checked_from = std::max(plan_.checked_from, logged_from);
  co_return absl::OkStatus();
}

void RecoveryPlanner::CheckParts(const TransactionId& id, Timestamp committed,
                                 const std::vector<GroupId>& groups) {
  for (const GroupId group : groups) {
    if (CompleteThrough(group) >= committed || FindPrepared(group, id) != nullptr) continue;
    plan_.partial.insert(id);
    plan_.whole_through = std::min(plan_.whole_through, committed - runtime::Duration(1));
  }
}

Timestamp RecoveryPlanner::CompleteThrough(GroupId group) const {
  if (const auto at = newest_.find(group); at != newest_.end()) return at->second->through;
  // The shard is newer than any that the survivors know.
  if (group > last_group_) return Timestamp::Min();
  // It may have been split off a replica that missed the split. If its keys are lost altogether,
  // going back in time restores nothing.
  const auto record = known_.shards().find(group);
  if (record == known_.shards().end()) return Timestamp::Max();
  const storage::KeySet& keys = record->second.descriptor.keys;
  Timestamp through = Timestamp::Max();
  for (const RecoveryPlan::Piece& piece : plan_.pieces) {
    // A shard that was merged away remembers only its first key.
    const bool is_its = piece.range.Contains(keys.span().start) || keys.Overlaps(piece.range);
    if (is_its && piece.replica != nullptr) through = std::min(through, piece.through);
  }
  return through;
}

}  // namespace

Task<absl::StatusOr<RecoveryPlan>> PlanRecovery(const Survivors* survivors) {
  for (const auto& survivor : *survivors) {
    for (const auto& other : *survivors) {
      CO_RETURN_IF_ERROR(co_await survivor->ContinueFrom(other.get()));
    }
  }
  RecoveryPlanner planner(*survivors);
  co_return co_await planner.Plan();
}

}  // namespace cluster
