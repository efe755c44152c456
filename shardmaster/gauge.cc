#include "shardmaster/gauge.h"

#include <algorithm>
#include <utility>

#include "paxos/group.h"
#include "runtime/blocking.h"
#include "runtime/executor.h"
#include "runtime/rest.h"
#include "runtime/sleep.h"
#include "runtime/world.h"
#include "storage/store/range_survey.h"
#include "storage/store/store.h"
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

}  // namespace

ShardGauge::ShardGauge(runtime::World* world)
    : world_(*world), scope_(runtime::Executor::Current()) {}

void ShardGauge::Start(paxos::Host* host) {
  host_ = host;
  scope_.Spawn(Work());
}

ShardLoad ShardGauge::LoadOf(paxos::Group* group) {
  txn::LoadMeter& meter = MachineOf(group).load();
  meter.Look(runtime::Executor::Current().Now());
  ShardLoad load{
      .requests = meter.requests(), .writes = meter.writes(), .settled = meter.settled()};
  // An idle shard is never split for load, so it needs no split keys.
  if (load.requests >= 1) {
    txn::LoadMeter::Halves halves = meter.FindHalves();
    load.half = std::move(halves.at);
    load.eighths = std::move(halves.eighths);
    load.why_whole = std::move(halves.why_not);
  }
  const auto size = sizes_.find(group->id());
  load.sized = size != sizes_.end();
  if (!load.sized) return load;
  load.bytes = size->second.bytes;
  load.middle = size->second.middle;
  return load;
}

bool ShardGauge::IsOutdated(paxos::Group* group) const {
  const auto size = sizes_.find(group->id());
  if (size == sizes_.end()) return true;
  const uint64_t since = MachineOf(group).load().bytes_written() - size->second.written;
  return since > std::max(kBytesMin, size->second.bytes / kShare);
}

Task<void> ShardGauge::Work() {
  Duration rest = kLookEvery;
  while ((co_await runtime::SleepFor(rest)).ok()) {
    const MonotonicTime began = runtime::Now();
    std::vector<std::shared_ptr<paxos::Group>> outdated;
    for (std::shared_ptr<paxos::Group>& group : host_->groups()) {
      if (!group->leading()) {
        sizes_.erase(group->id());
      } else if (IsOutdated(group.get())) {
        outdated.push_back(std::move(group));
      }
    }
    rest = runtime::RestAfter(began, kLookEvery);
    for (std::shared_ptr<paxos::Group>& group : outdated) co_await Measure(std::move(group));
  }
}

Task<void> ShardGauge::Measure(std::shared_ptr<paxos::Group> group) {
  const uint64_t written = MachineOf(group.get()).load().bytes_written();
  storage::Store* const store = host_->store();
  if (store == nullptr) co_return;
  absl::StatusOr<storage::View> view = store->NewView(group->id());
  if (!view.ok()) co_return;
  const storage::KeyRange range = MachineOf(group.get()).descriptor().range;
  const auto survey = std::make_shared<RangeSurvey>(*std::move(view), range);
  while (!survey->done()) {
    const MonotonicTime began = runtime::Executor::Current().Now();
    const absl::Status step = co_await runtime::RunBlocking(
        &world_.blocking(), [survey] { return survey->Step(); }, runtime::Blocks::kLong);
    const Duration took = runtime::Executor::Current().Now() - began;
    if (!step.ok() || !(co_await runtime::SleepFor(kRest * took)).ok()) co_return;
    view = store->NewView(group->id());
    if (!view.ok()) co_return;
    survey->MoveTo(*std::move(view));
  }
  const storage::RangeStatistics found = survey->Result();
  sizes_[group->id()] = {.bytes = found.total_bytes,
                         .middle = found.middle.value_or(storage::Key()),
                         .written = written};
}

}  // namespace shardmaster
