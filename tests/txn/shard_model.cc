#include "tests/txn/shard_model.h"

#include <algorithm>

namespace txn {
namespace {

using Kind = CommandResult::Kind;

CommandResult Of(const Outcome& outcome) {
  if (outcome.committed) return {.kind = Kind::kCommitted, .timestamp = *outcome.committed};
  return {.kind = Kind::kAborted};
}

}  // namespace

bool ShardModel::IsPrepared(const Key& key) const {
  for (const auto& [id, one] : prepared) {
    for (const Write& write : one.writes) {
      if (write.key == key) return true;
    }
  }
  return false;
}

std::optional<CommandResult> ShardModel::Known(const TransactionId& id) const {
  if (const auto at = prepared.find(id); at != prepared.end()) {
    return CommandResult{
        .kind = Kind::kPrepared, .already = true, .timestamp = at->second.timestamp};
  }
  if (const auto at = outcomes.find(id); at != outcomes.end()) {
    CommandResult result = Of(at->second);
    result.already = true;
    return result;
  }
  if (TooOld(id)) return CommandResult{.kind = Kind::kTooOld};
  return std::nullopt;
}

bool ShardModel::Outside(const std::vector<Write>& writes) const {
  return std::ranges::any_of(
      writes, [&](const Write& write) { return !descriptor_.keys.Contains(write.key); });
}

CommandResult ShardModel::Refuse() const {
  return {.kind = Kind::kWrongRange, .descriptor = descriptor_};
}

void ShardModel::WriteAll(const std::vector<Write>& writes, Timestamp s) {
  for (const Write& write : writes) rows[write.key][s] = write.value;
}

CommandResult ShardModel::Do(const Commit& commit, Timestamp t) {
  if (const auto known = Known(commit.id)) return *known;
  if (Outside(commit.writes)) return Refuse();
  const bool in_time = t <= commit.valid_through;
  if (in_time) WriteAll(commit.writes, t);
  outcomes[commit.id] = in_time ? Outcome::Committed(t) : Outcome::Aborted("");
  return Of(outcomes[commit.id]);
}

CommandResult ShardModel::Do(const Prepare& prepare, Timestamp t) {
  if (const auto known = Known(prepare.id)) return *known;
  if (Outside(prepare.writes)) return Refuse();
  if (t > prepare.valid_through) {
    return Do(Abort{.id = prepare.id, .why = "", .participants = prepare.participants}, t);
  }
  prepared[prepare.id] = {.id = prepare.id,
                          .age = prepare.age,
                          .timestamp = t,
                          .coordinator = prepare.coordinator,
                          .writes = prepare.writes,
                          .locks = prepare.locks,
                          .valid_through = prepare.valid_through,
                          .participants = prepare.participants};
  return {.kind = Kind::kPrepared, .timestamp = t};
}

CommandResult ShardModel::Do(const Decide& decide, Timestamp t) {
  if (!prepared.contains(decide.id)) {
    if (const auto known = Known(decide.id)) return *known;
  }
  return Do(Resolve{decide.id, decide.outcome}, t);
}

CommandResult ShardModel::Do(const Abort& abort, Timestamp) {
  if (const auto known = Known(abort.id)) return *known;
  outcomes[abort.id] = Outcome::Aborted("");
  if (!abort.participants.empty()) waiting[abort.id] = abort.participants;
  return Of(outcomes[abort.id]);
}

CommandResult ShardModel::Do(const Resolve& resolve, Timestamp) {
  const auto at = prepared.find(resolve.id);
  if (at == prepared.end()) {
    if (const auto known = Known(resolve.id)) return *known;
  } else {
    if (resolve.outcome.committed) WriteAll(at->second.writes, *resolve.outcome.committed);
    if (!at->second.participants.empty()) waiting[resolve.id] = at->second.participants;
    prepared.erase(at);
  }
  if (!TooOld(resolve.id) || waiting.contains(resolve.id)) outcomes[resolve.id] = resolve.outcome;
  return Of(resolve.outcome);
}

CommandResult ShardModel::Do(const OutcomeBatch& batch, Timestamp t) {
  for (const Decide& one : batch.decides) Do(one, t);
  for (const Resolve& one : batch.resolves) Do(one, t);
  return {};
}

CommandResult ShardModel::Do(const Forget& forget, Timestamp) {
  for (const TransactionId& id : forget.ids) {
    if (waiting.erase(id) == 1 && TooOld(id)) outcomes.erase(id);
  }
  return {};
}

CommandResult ShardModel::Do(const Trim& trim, Timestamp) {
  forgotten_before = std::max(forgotten_before, trim.forget_begun_before);
  std::erase_if(outcomes,
                [&](const auto& one) { return TooOld(one.first) && !waiting.contains(one.first); });
  return {};
}

// The model drops the keys that move to the new shard.
CommandResult ShardModel::Do(const Split& split, Timestamp) {
  const bool inside =
      descriptor_.keys.Contains(split.at) && split.at != descriptor_.keys.span().start;
  if (split.generation != descriptor_.generation || !inside) return Refuse();
  descriptor_ = {{descriptor_.keys.span().start, split.at}, descriptor_.generation + 1};
  rows.erase(rows.lower_bound(split.at), rows.end());
  for (auto& [id, one] : prepared) {
    std::erase_if(one.writes, [&split](const Write& write) { return write.key >= split.at; });
  }
  return {.descriptor = descriptor_};
}

}  // namespace txn
