#include "tests/txn/shard_replica.h"

#include <map>
#include <sstream>
#include <utility>

#include "absl/strings/escaping.h"
#include "paxos/records.h"
#include "runtime/base/check.h"

namespace txn {
ShardReplica::ShardReplica(uint64_t seed, ShardDescriptor founding, size_t recent_outcomes_max)
    : founding_(std::move(founding)), recent_outcomes_max_(recent_outcomes_max), rig_(seed) {
  CHECK(rig_.Open().ok());
  Restore();
}

void ShardReplica::Choose(const ShardCommand& command, Timestamp t) {
  CHECK(log_.empty() || log_.back().t < t);
  log_.push_back({EncodeCommand(command), t});
}

std::vector<CommandResult> ShardReplica::ApplyNext(size_t count, Checkpoint checkpoint) {
  std::vector<CommandResult> results;
  storage::ApplyBatch batch = rig_.NewBatch();
  for (; count > 0 && applied_ < log_.size(); --count, ++applied_) {
    const Chosen& next = log_[applied_];
    absl::StatusOr<ShardCommand> command = DecodeCommand(next.command);
    CHECK(command.ok()) << command.status();
    absl::StatusOr<CommandResult> result = state_->Apply(*std::move(command), next.t, &batch);
    CHECK(result.ok()) << result.status();
    results.push_back(*std::move(result));
  }
  state_->EndBatch();
  if (checkpoint == Checkpoint::kNow || state_->NeedsCheckpoint()) {
    state_->Checkpoint(&batch);
    batch.SetApplied(kGroup, paxos::EncodeAppliedState(
                                 {.slot = storage::Slot(applied_),
                                  .configuration = paxos::Configuration::Initial({NodeId(1)}),
                                  .configuration_slot = {},
                                  .keys = state_->rows()}));
  }
  batch_bytes_ = batch.bytes();
  const absl::Status written = rig_.Write(std::move(batch));
  CHECK(written.ok()) << written;
  changes_ = state_->Written();
  return results;
}

CommandResult ShardReplica::Do(const ShardCommand& command, int64_t t) {
  Choose(command, Timestamp(t));
  return ApplyNext(log_.size()).back();
}

void ShardReplica::Restore() {
  const absl::StatusOr<std::optional<std::string>> applied = NewView().Applied();
  CHECK(applied.ok()) << applied.status();
  applied_ = *applied ? paxos::DecodeAppliedState(**applied)->slot.value() : 0;
  state_ = std::make_unique<ShardState>(kGroup, founding_, recent_outcomes_max_);
  state_->outcome_records().PageIf([this] { return pages_; });
  const absl::Status restored = state_->Restore(&rig_.store());
  CHECK(restored.ok()) << restored;
}

void ShardReplica::Crash() {
  state_ = nullptr;
  rig_.Crash();
  const absl::Status opened = rig_.Open();
  CHECK(opened.ok()) << opened;
  Restore();
}

std::optional<Outcome> ShardReplica::OutcomeOf(const TransactionId& id) {
  absl::StatusOr<std::optional<Outcome>> outcome = state_->OutcomeOf(id);
  CHECK(outcome.ok()) << outcome.status();
  return *std::move(outcome);
}

std::string ShardReplica::Read(const Key& key, int64_t at) {
  const absl::StatusOr<std::optional<storage::Cell>> cell = NewView().Get(key, Timestamp(at));
  CHECK(cell.ok()) << cell.status();
  return *cell ? (*cell)->value : "-";
}

std::string ShardReplica::Contents() {
  std::ostringstream text;
  storage::View view = NewView();
  const auto state = view.ScanState({}, 1'000'000);
  CHECK(state.ok()) << state.status();
  std::multimap<Key, std::string> records;
  const TransactionId swept_before = state_->outcomes().marks().swept_before;
  for (const storage::StateEntry& entry : *state) {
    // A page that the sweep has passed should be gone, so it is shown as it is.
    if (!OutcomePageKeys(swept_before).Contains(entry.key)) {
      records.emplace(entry.key, entry.value);
      continue;
    }
    const absl::StatusOr<OutcomePage> page = DecodeOutcomePage(entry.value);
    CHECK(page.ok()) << page.status();
    for (const auto& [id, outcome] : *page) {
      if (id >= swept_before) records.emplace(OutcomeKey(id), EncodeOutcome(outcome));
    }
  }
  for (const auto& [key, value] : records) {
    text << absl::CEscape(key) << " = " << absl::CEscape(value) << "\n";
  }
  for (char c = 'a'; c <= 'z'; ++c) {
    const auto versions = view.Versions(Key(1, c), Timestamp::Max(), 1'000'000);
    CHECK(versions.ok()) << versions.status();
    for (const storage::Version& version : *versions) {
      text << c << " at " << version.timestamp << ": " << version.value.value_or("-") << "\n";
    }
  }
  return text.str();
}

}  // namespace txn
