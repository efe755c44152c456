#include "workload/keys/transactions/appends.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "workload/keys/row_values.h"

namespace workload {
namespace {

using txn::LockMode;

constexpr int kSlotsPerShard = 2;
constexpr int kListMax = 24;
constexpr int kStepsMax = 4;
constexpr int kHotAppendsAtOnce = 4;
constexpr double kAppendSnapshots = 0.25;

}  // namespace

AppendWorkload::AppendWorkload(TransactionJournal* journal, int shards, Spread spread)
    : TransactionWorkload(journal, shards),
      spread_(spread),
      slots_(static_cast<size_t>(kSlotsPerShard * shards)) {
  for (size_t slot = 0; slot < slots_.size(); ++slot) NewList(slot);
}

void AppendWorkload::NewList(size_t slot) {
  Slot& changed = slots_[slot];
  changed.key = key_space().Numbered(static_cast<int64_t>(slot),
                                     absl::StrCat("list", slot, ".", changed.lists));
  changed.appended = 0;
  ++changed.lists;
  all_keys_.push_back(changed.key);
}

runtime::Task<absl::Status> AppendWorkload::Prepare(WorkloadClient*) {
  // No setup is needed: a missing row is an empty list.
  co_return absl::OkStatus();
}

std::vector<AppendWorkload::Step> AppendWorkload::SomeSteps(runtime::Random* random) {
  std::vector<Step> steps;
  const int64_t count = random->Uniform(1, kStepsMax);
  for (int64_t i = 0; i < count; ++i) {
    const auto slot =
        static_cast<size_t>(random->Uniform(0, static_cast<int64_t>(slots_.size()) - 1));
    if (slots_[slot].appended >= kListMax) NewList(slot);
    Step& step = steps.emplace_back();
    step.key = slots_[slot].key;
    step.append = random->Chance(0.5);
    if (!step.append) continue;
    ++slots_[slot].appended;
    step.tells_read = random->Chance(0.3);
    step.mode = static_cast<LockMode>(random->Uniform(0, 2));
  }
  return steps;
}

AppendWorkload::Step AppendWorkload::HotStep(runtime::Random* random) {
  if (slots_.front().appended >= kListMax) NewList(0);
  ++slots_.front().appended;
  return {.key = slots_.front().key,
          .append = true,
          .tells_read = random->Chance(0.2),
          .mode = LockMode::kExclusive,
          .follows = random->Chance(0.7)};
}

runtime::Task<void> AppendWorkload::Act(WorkloadClient* client) {
  for (int i = 0; spread_ == Spread::kOneHotList && i < kHotAppendsAtOnce; ++i) {
    std::vector<Step> hot = {HotStep(client->random)};
    if (client->random->Chance(0.4)) hot.push_back(SomeSteps(client->random).front());
    co_await RunSteps(client, std::move(hot));
  }
  std::vector<Step> steps = SomeSteps(client->random);
  if (client->random->Chance(kAppendSnapshots)) {
    std::vector<Key> keys;
    for (const Slot& slot : slots_) {
      if (client->random->Chance(0.5)) keys.push_back(slot.key);
    }
    if (keys.empty()) keys.push_back(steps.front().key);
    const txn::ReadBound bound = SomeBound(client, /*single=*/true);
    (co_await Snapshot(client, bound, std::move(keys))).IgnoreError();
    co_return;
  }
  co_await RunSteps(client, std::move(steps));
}

runtime::Task<void> AppendWorkload::RunSteps(WorkloadClient* client, std::vector<Step> steps) {
  (co_await RunRecorded(client, [this, steps = std::move(steps)](RecordedTransaction* transaction) {
    return Body(steps, transaction);
  })).IgnoreError();
}

runtime::Task<absl::Status> AppendWorkload::Body(std::vector<Step> steps,
                                                 RecordedTransaction* transaction) {
  for (const Step& step : steps) {
    if (step.follows) transaction->Speculate({.follows_writers = true});
    CO_ASSIGN_OR_RETURN(const txn::Values values, co_await transaction->Get({step.key}, step.mode));
    std::vector<int64_t> list;
    checker::EventOperation saw = SawList(&journal(), step.key, values.front(), &list);
    if (!step.append || step.tells_read) {
      CO_RETURN_IF_ERROR(co_await transaction->ConfirmReads());
      transaction->Saw(std::move(saw));
    }
    if (!step.append) continue;
    list.push_back(journal().NewValue());
    CO_RETURN_IF_ERROR(
        transaction->Put(step.key, ToText(list), checker::Append(step.key, list.back())));
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> AppendWorkload::Snapshot(WorkloadClient* client, txn::ReadBound bound,
                                                     std::vector<Key> keys) {
  RecordedSnapshot snapshot(client, bound);
  const absl::StatusOr<txn::Values> values = co_await snapshot.Get(keys);
  if (!values.ok()) {
    snapshot.GiveUp(values.status());
    co_return values.status();
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    std::vector<int64_t> list;
    snapshot.Saw(SawList(&journal(), keys[i], (*values)[i], &list));
  }
  snapshot.End();
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> AppendWorkload::ReadAll(WorkloadClient* client) {
  co_return co_await Snapshot(client, txn::ReadBound::Strong(), all_keys_);
}

}  // namespace workload
