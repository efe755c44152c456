#include "simulation/playground/lone_shard.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "runtime/base/check.h"
#include "storage/store/apply_batch.h"

namespace simulation::playground {

// The state takes no checkpoint, so it keeps all outcomes in memory and needs no store.
LoneShard::LoneShard(txn::GroupId group, int value)
    : state_(group, {.keys = {}, .generation = 1}, std::numeric_limits<size_t>::max()),
      versions_{{0, value}} {}

const LoneShard::Entry& LoneShard::Append(txn::ShardCommand command, int64_t at_least,
                                          std::string label) {
  last_timestamp_ = std::max(at_least, last_timestamp_ + 1);
  const txn::Timestamp shown_at =
      txn::ShownAt(txn::EncodeCommand(command), txn::Timestamp(last_timestamp_));
  log_.push_back({std::move(command), last_timestamp_, shown_at.nanoseconds(), std::move(label)});
  return log_.back();
}

txn::CommandResult LoneShard::ApplyNext() {
  const Entry& entry = log_[applied_++];
  storage::ApplyBatch batch{storage::StoreEpoch()};
  const absl::StatusOr<txn::CommandResult> result =
      state_.Apply(entry.command, txn::Timestamp(entry.timestamp), &batch);
  CHECK(result.ok()) << result.status();
  state_.EndBatch();
  for (const txn::ShardChange& change : state_.Written()) {
    if (const auto* const became = std::get_if<txn::BecamePrepared>(&change))
      prepared_.Add(became->transaction);
    const auto* const ended = std::get_if<txn::Ended>(&change);
    if (ended == nullptr) continue;
    if (ended->was_prepared) prepared_.Remove(ended->id);
    if (ended->written == nullptr) continue;
    int& value = versions_[ended->outcome.committed->nanoseconds()];
    CHECK(absl::SimpleAtoi(*ended->written->front().value, &value));
  }
  return *result;
}

void LoneShard::Pin(int64_t at) { last_timestamp_ = std::max(last_timestamp_, at); }

LoneShard::Version LoneShard::Read(int64_t at) const {
  const auto version = std::prev(versions_.upper_bound(at));
  return {version->first, version->second};
}

const txn::PreparedTransaction* LoneShard::prepared() const {
  return prepared_.size() == 0 ? nullptr : prepared_.entries().begin()->second.get();
}

std::optional<txn::Outcome> LoneShard::OutcomeOf(const txn::TransactionId& id) const {
  const txn::Outcome* const outcome = state_.outcomes().Find(id).outcome;
  return outcome == nullptr ? std::nullopt : std::optional(*outcome);
}

}  // namespace simulation::playground
