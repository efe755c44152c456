// The commands that stage and install the writes of a large transaction (TX-STAGE).

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "txn/shard/part.h"
#include "txn/shard/shard_state.h"

namespace txn {

absl::StatusOr<CommandResult> ShardState::Apply(Stage* stage, Timestamp) {
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(stage->id));
  if (known) return *known;
  ASSIGN_OR_RETURN(const KeyRange span, SpanOfPart(stage->part));
  if (offers_keys_ || !descriptor_.keys.Contains(span)) return WrongRange();
  Key last_key = span.end.substr(0, span.end.size() - 1);
  ASSIGN_OR_RETURN(storage::View* const read, view());
  RETURN_IF_ERROR(
      staging_.Add(stage->id, stage->number, std::move(stage->part), std::move(last_key), read));
  staging_.NoteOverwrites(stage->id, stage->overwrites);
  return CommandResult{};
}

absl::StatusOr<CommandResult> ShardState::Apply(Unstage* unstage, Timestamp) {
  const TransactionId& id = unstage->id;
  ASSIGN_OR_RETURN(const std::optional<CommandResult> known, Known(id));
  if (!known || known->kind == CommandResult::Kind::kPrepared) return CommandResult{};
  const auto installing = prepared_.find(id);
  if (installing == prepared_.end() && !staging_.summaries().contains(id)) return CommandResult{};

  ASSIGN_OR_RETURN(storage::View* const read, view());
  ASSIGN_OR_RETURN(const std::optional<std::string> part, staging_.Take(id, read));
  if (installing == prepared_.end()) return CommandResult{};  // An aborted part is dropped.
  if (part) {
    const LaterWrites later{staging_.IsLastTakenOverwritten(id), installing->second->writes};
    ASSIGN_OR_RETURN(const size_t bytes, InstallPart(*part, later, known->timestamp, batch_));
    installed_bytes_ += bytes;
    return CommandResult{};
  }
  // The writes of the Prepare itself are the newest, so they go last.
  WriteRows(installing->second->writes, known->timestamp);
  prepared_.erase(installing);
  changes_.emplace_back(Installed{id});
  return CommandResult{};
}

bool ShardState::HasStagedFrom(const Key& key) const {
  const auto stages = [&key](const auto& one) { return one.second.last_key >= key; };
  const auto prepares = [&key](const auto& one) {
    if (one.second->parts == 0) return false;
    return std::ranges::any_of(ExclusiveRanges(*one.second),
                               [&key](const KeyRange& range) { return Overlap(range, {key, ""}); });
  };
  return std::ranges::any_of(staging_.summaries(), stages) ||
         std::ranges::any_of(prepared_, prepares);
}

}  // namespace txn
