// The commands that merge two shards (SH-MERGE). A merge is a transaction: the right shard is a
// participant that locks all its keys, and the left shard is the coordinator.
#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/shard_state.h"

namespace txn {

absl::StatusOr<CommandResult> ShardState::Apply(Offer* offer, Timestamp t) {
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(offer->id));
  if (known) return *known;
  const auto has_keys = [](const auto& one) {
    return !one.second->writes.empty() || !one.second->locks.empty();
  };
  // SH-FENCE. No prepared transaction should hold keys here, because the offer has locked them all.
  if (offer->generation != descriptor_.generation || descriptor_.keys.empty() ||
      std::ranges::any_of(prepared_, has_keys) || HasStagedFrom({})) {
    return WrongRange();
  }
  auto prepared = std::make_shared<const PreparedTransaction>(
      PreparedTransaction{.id = offer->id,
                          .age = offer->age,
                          .timestamp = t,
                          .coordinator = offer->to,
                          .locks = {descriptor_.keys.begin(), descriptor_.keys.end()},
                          .offers_keys = true});
  offers_keys_ = true;
  changes_.emplace_back(BecamePrepared{prepared});
  prepared_.emplace(offer->id, std::move(prepared));
  return CommandResult{.kind = CommandResult::Kind::kPrepared, .timestamp = t};
}

void ShardState::GiveKeysAway() {
  // The rows stay until the left shard's replica on this node takes them.
  descriptor_ = {KeySet::None(descriptor_.keys.span().start), descriptor_.generation + 1};
}

absl::StatusOr<CommandResult> ShardState::Apply(Merge* merge, Timestamp t) {
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(merge->id));
  if (known) return *known;
  // SH-FENCE. A shard that has given its keys away cannot take new ones.
  if (merge->generation != descriptor_.generation || descriptor_.keys.empty() || offers_keys_ ||
      descriptor_.keys.Overlaps(merge->right_keys) || t < merge->offered_at) {
    return WrongRange();
  }
  descriptor_ = {descriptor_.keys.With(merge->right_keys),
                 std::max(descriptor_.generation, merge->right_generation) + 1};
  rows_ = descriptor_.keys;
  takeover_ = paxos::Takeover{.group = merge->right, .slot = merge->offered_in};
  return End(merge->id, Outcome::Committed(t), {merge->right});
}

bool ShardState::MayClose() const {
  const OutcomeMarks& marks = outcomes_.marks();
  return descriptor_.keys.empty() && prepared_.empty() && outcomes_.waiting().empty() &&
         outcomes_.swept() && marks.newest.begun <= marks.forgotten_before;
}

absl::StatusOr<CommandResult> ShardState::Apply(Close*, Timestamp) {
  closed_ = closed_ || MayClose();
  return CommandResult{};
}

}  // namespace txn
