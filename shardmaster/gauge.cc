#include "shardmaster/gauge.h"

#include <algorithm>
#include <utility>

#include "paxos/group.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/rest.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "storage/store/store.h"
#include "storage/store/upkeep/range_survey.h"
#include "txn/kernel/load_meter.h"
#include "txn/shard/shard_machine.h"

namespace shardmaster {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::Task;
using storage::RangeSurvey;

namespace {

constexpr Duration kLookEvery = std::chrono::seconds(2);
// After each scan step, the gauge pauses for this multiple of the step's duration.
constexpr int kRest = 4;
// A shard is measured again once 1/kShare of its size, and at least kBytesMin, has been written.
constexpr uint64_t kShare = 5;
constexpr uint64_t kBytesMin = 64 << 10;

txn::ShardMachine& MachineOf(paxos::Group* group) {
  return static_cast<txn::ShardMachine&>(group->state_machine());
}

// A range's deletion writes next to nothing, and the shard shrinks only when that is erased.
uint64_t ChangedBytesOf(paxos::Group* group) {
  return MachineOf(group).load().bytes_written() + group->erased_bytes();
}

}  // namespace

ShardGauge::ShardGauge(runtime::World* world)
    : world_(*world), scope_(runtime::Executor::Current()) {}

void ShardGauge::Start(paxos::Host* host) {
  host_ = host;
  scope_.Spawn(Work());
}

ShardLoad ShardGauge::LoadOf(paxos::Group* group, bool with_samples) {
  txn::LoadMeter& meter = MachineOf(group).load();
  meter.Look(runtime::Executor::Current().Now());
  ShardLoad load{
      .requests = meter.requests(), .writes = meter.writes(), .settled = meter.settled()};
  if (with_samples) load.samples = meter.AskForSamples(runtime::Executor::Current().Now());
  load.sized = HasAllRanges(group);
  if (!load.sized) return load;
  const storage::KeySet& keys = MachineOf(group).descriptor().keys;
  uint64_t largest = 0;
  for (const storage::KeyRange& range : keys) {
    const RangeSize& size = *Find(group->id(), range);
    load.bytes += size.bytes;
    if (keys.size() > 1) load.range_bytes.push_back(size.bytes);
    if (size.bytes <= largest) continue;
    largest = size.bytes;
    load.middle = size.middle;
  }
  return load;
}

const ShardGauge::RangeSize* ShardGauge::Find(storage::GroupId group,
                                              const storage::KeyRange& range) const {
  const auto size = sizes_.find(group);
  if (size == sizes_.end()) return nullptr;
  const auto found = std::ranges::find(size->second.ranges, range, &RangeSize::range);
  return found == size->second.ranges.end() ? nullptr : &*found;
}

bool ShardGauge::HasAllRanges(paxos::Group* group) const {
  return std::ranges::all_of(
      MachineOf(group).descriptor().keys,
      [&](const storage::KeyRange& range) { return Find(group->id(), range) != nullptr; });
}

bool ShardGauge::IsOutdated(paxos::Group* group) const {
  const auto size = sizes_.find(group->id());
  if (size == sizes_.end()) return true;
  uint64_t bytes = 0;
  for (const RangeSize& range : size->second.ranges) bytes += range.bytes;
  const uint64_t since = ChangedBytesOf(group) - size->second.written;
  return since > std::max(kBytesMin, bytes / kShare);
}

Task<void> ShardGauge::Work() {
  Duration rest = kLookEvery;
  while ((co_await runtime::SleepFor(rest)).ok()) {
    const MonotonicTime began = runtime::Now();
    std::vector<std::shared_ptr<paxos::Group>> outdated;
    for (std::shared_ptr<paxos::Group>& group : host_->groups()) {
      if (!group->leading()) {
        sizes_.erase(group->id());
      } else if (IsOutdated(group.get()) || !HasAllRanges(group.get())) {
        outdated.push_back(std::move(group));
      }
    }
    rest = runtime::RestAfter(began, kLookEvery);
    for (std::shared_ptr<paxos::Group>& group : outdated) co_await Measure(std::move(group));
  }
}

Task<void> ShardGauge::Measure(std::shared_ptr<paxos::Group> group) {
  const bool all = IsOutdated(group.get());
  Size size{.written = all ? ChangedBytesOf(group.get()) : sizes_.at(group->id()).written};
  const storage::KeySet keys = MachineOf(group.get()).descriptor().keys;
  for (const storage::KeyRange& range : keys) {
    if (const RangeSize* const known = all ? nullptr : Find(group->id(), range)) {
      size.ranges.push_back(*known);
      continue;
    }
    std::optional<RangeSize> measured = co_await MeasureRange(group->id(), range);
    if (!measured) co_return;
    size.ranges.push_back(*std::move(measured));
  }
  sizes_[group->id()] = std::move(size);
}

Task<std::optional<ShardGauge::RangeSize>> ShardGauge::MeasureRange(storage::GroupId group,
                                                                    storage::KeyRange range) {
  storage::Store* const store = host_->store();
  if (store == nullptr) co_return std::nullopt;
  absl::StatusOr<storage::View> view = store->NewView(group);
  if (!view.ok()) co_return std::nullopt;
  const auto survey = std::make_shared<RangeSurvey>(*std::move(view), range);
  while (!survey->done()) {
    const MonotonicTime began = runtime::Executor::Current().Now();
    const absl::Status step = co_await runtime::RunBlocking(
        &world_.blocking(), [survey] { return survey->Step(); }, runtime::Blocks::kLong);
    const Duration took = runtime::Executor::Current().Now() - began;
    if (!step.ok() || !(co_await runtime::SleepFor(kRest * took)).ok()) co_return std::nullopt;
    view = store->NewView(group);
    if (!view.ok()) co_return std::nullopt;
    survey->MoveTo(*std::move(view));
  }
  const storage::RangeStatistics found = survey->Result();
  co_return RangeSize{std::move(range), found.total_bytes, found.middle.value_or(storage::Key())};
}

}  // namespace shardmaster
