#include "cluster/levels/level_keeper.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/calls.h"
#include "cluster/directory/records.h"
#include "cluster/levels/finalize.h"
#include "cluster/levels/level_report.h"
#include "cluster/levels/level_row.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"

namespace cluster {

using runtime::Level;
using runtime::Task;

namespace {

// Settling aborts a finalize that is still running, so it first gets time to finish.
constexpr runtime::Duration kSettleAfter = std::chrono::seconds(6);
constexpr runtime::Duration kWriteAgainAfter = std::chrono::seconds(1);
constexpr runtime::Duration kRemindEvery = std::chrono::hours(1);

// Reads the cluster's level. If it is below the promise, this changes the row, which aborts every
// finalize that has read it.
Task<absl::Status> ReadOrAbortFinalize(txn::Transaction* transaction, Levels own, Level* level) {
  CO_ASSIGN_OR_RETURN(LevelRow row,
                      co_await LockLevelRow(transaction, txn::LockMode::kExclusive, own.current));
  *level = runtime::LevelOf(row.level());
  if (*level >= own.promised) co_return absl::OkStatus();
  row.set_withdrawn_promises(row.withdrawn_promises() + 1);
  co_return PutLevelRow(transaction, row);
}

Task<absl::Status> AwaitPromise(runtime::Event* promised) { co_return co_await promised->Wait(); }

}  // namespace

LevelKeeper::LevelKeeper(runtime::World* world, DataDirectory* data, ShardDirectory* directory,
                         txn::Gateway* gateway)
    : world_(*world),
      data_(*data),
      directory_(*directory),
      gateway_(*gateway),
      levels_(data->identity().levels),
      scope_(runtime::Executor::Current()) {
  const runtime::Release& release = directory_.self().release;
  runtime::Metrics& metrics = world_.metrics();
  metrics
      .GetGauge("isochron_build_info", "Always 1; the label is the node's release",
                {{"version", release.number}})
      .Set(1);
  metrics.GetGauge("isochron_newest_level", "The newest level that the node's release reads", {})
      .Set(runtime::NumberOf(release.newest));
  Adopt(levels_.current);
  world_.level().SetRaiser([this] { return runtime::RunOn(&world_.loop(0), RaiseIfAlone()); });
  world_.level().SetPromised(levels_.promised);
  world_.level().SetFinder(
      [this] { return runtime::RunOn(&world_.loop(0), ReadLevelRow(&gateway_)); });
}

LevelKeeper::~LevelKeeper() {
  world_.level().SetRaiser(nullptr);
  world_.level().SetFinder(nullptr);
}

Task<absl::Status> LevelKeeper::RaiseIfAlone() {
  CO_ASSIGN_OR_RETURN(const std::string result,
                      co_await Finalize(&world_, &directory_, &gateway_, FinalizeIf::kOnlyMember));
  world_.log().Write(runtime::Severity::kInfo, "server.finalized", {{"result", result}});
  co_return absl::OkStatus();
}

void LevelKeeper::Start() {
  answering_ = runtime::Serve<wire::LevelRequest, wire::LevelReply>(
      &world_.network(), kLevel, &runtime::Executor::Current(),
      [this](runtime::NodeId, wire::LevelRequest request) { return Answer(std::move(request)); });
  promised_.Set();  // The directory may hold a promise.
  scope_.Spawn(WriteInTurn());
  scope_.Spawn(SettleForgottenPromises());
  scope_.Spawn(Remind());
}

Task<void> LevelKeeper::Close() {
  answering_ = {};
  co_await scope_.Close();
}

Task<absl::StatusOr<wire::LevelReply>> LevelKeeper::Answer(wire::LevelRequest request) {
  const runtime::Release& release = directory_.self().release;
  const Level level = runtime::LevelOf(request.level());
  if (request.step() == wire::LevelRequest::PROMISE && release.Reads(level)) {
    CO_RETURN_IF_ERROR(co_await Promise(level));
  } else if (request.step() == wire::LevelRequest::SETTLE) {
    CO_RETURN_IF_ERROR(co_await Settle());
  }
  wire::LevelReply reply;
  Encode(release, reply.mutable_release());
  co_return reply;
}

// It writes even a repeated promise, because a file found at the start may not be durable.
Task<absl::Status> LevelKeeper::Promise(Level level) {
  levels_.promised = std::max(levels_.promised, level);
  world_.level().SetPromised(levels_.promised);
  ++promises_;
  promised_.Set();
  co_return co_await Save();
}

Task<absl::Status> LevelKeeper::Settle() {
  if (levels_.promised == world_.level().get()) co_return absl::OkStatus();
  const uint64_t promises = promises_;
  Level level = levels_.current;
  const txn::Gateway::Body body = [own = levels_, &level](txn::Transaction* transaction) {
    return ReadOrAbortFinalize(transaction, own, &level);
  };
  CO_RETURN_IF_ERROR((co_await gateway_.Run(body)).status());
  levels_.current = std::max(levels_.current, level);
  // A promise made meanwhile may belong to a finalize that began after the transaction above.
  if (promises == promises_ && levels_.promised > levels_.current) {
    world_.experiments().Probe("cluster.promise_withdrawn");
    levels_.promised = levels_.current;
    world_.level().SetPromised(levels_.promised);
  }
  co_return co_await Save();
}

Task<void> LevelKeeper::SettleForgottenPromises() {
  while ((co_await promised_.Wait()).ok()) {
    promised_.Reset();
    while (levels_.promised > levels_.current) {
      // Each promise starts the pause again.
      const absl::Status again =
          co_await runtime::WithTimeout(kSettleAfter, AwaitPromise(&promised_));
      if (!again.ok() && !absl::IsDeadlineExceeded(again)) co_return;
      promised_.Reset();
      if (!again.ok()) (co_await Settle()).IgnoreError();
    }
  }
}

// --- The file ---

Task<absl::Status> LevelKeeper::Save() {
  written_.Reset();
  unwritten_.Set();
  while (!written_.is_set()) CO_RETURN_IF_ERROR(co_await written_.Wait());
  co_return write_result_;
}

Task<void> LevelKeeper::WriteInTurn() {
  while ((co_await unwritten_.Wait()).ok()) {
    unwritten_.Reset();
    const Levels levels = levels_;
    write_result_ = co_await runtime::RunBlocking(
        &world_.blocking(), [data = &data_, levels] { return data->SaveLevels(levels); });
    if (write_result_.ok() && levels.current > world_.level().get()) {
      Adopt(levels.current);
      world_.log().Write(runtime::Severity::kInfo, "server.level_raised",
                         {{"level", runtime::NumberOf(levels.current)}});
    }
    if (!unwritten_.is_set()) written_.Set();
    if (write_result_.ok()) continue;
    world_.log().Write(runtime::Severity::kWarning, "server.level_not_saved",
                       {{"why", write_result_.message()}});
    if (!(co_await runtime::SleepFor(kWriteAgainAfter)).ok()) co_return;
    unwritten_.Set();
  }
}

void LevelKeeper::Adopt(Level level) {
  world_.level().Set(level);
  world_.metrics()
      .GetGauge("isochron_cluster_level", "The level of the formats that the node writes", {})
      .Set(runtime::NumberOf(level));
}

Task<void> LevelKeeper::Remind() {
  uint64_t seen = 0;
  while (world_.level().get() < directory_.self().release.newest &&
         (co_await directory_.WaitForNews(seen)).ok()) {
    const LevelReport report = ReportLevel(world_.level().get(), directory_);
    if (report.advice.empty() || !report.nodes_behind.empty() ||
        directory_.known().nodes().size() == 1) {
      seen = directory_.revision();
      continue;
    }
    world_.log().Write(runtime::Severity::kWarning, "server.not_finalized",
                       {{"level", runtime::NumberOf(report.level)}, {"advice", report.advice}});
    if (!(co_await runtime::SleepFor(kRemindEvery)).ok()) co_return;
  }
}

}  // namespace cluster
