#include "shardmaster/node_gauge.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/executor.h"
#include "runtime/run_on.h"
#include "runtime/sleep.h"
#include "runtime/when.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/session/database.h"
#include "txn/gateway/gateway_core.h"

namespace shardmaster {

using runtime::ProcessorTime;
using runtime::Task;

namespace {

Task<txn::ShardUses> TakeUses(sql::Database* database) {
  co_return std::exchange(database->core().gateway().core().uses(), {});
}

void EndTick(NodeMeter* meter, const ProcessorTime& before, const ProcessorTime& after,
             runtime::Duration passed) {
  const auto share = [passed](runtime::Duration time, double cores) {
    return std::clamp(std::chrono::duration<double>(time) / passed / cores, 0.0, 1.0);
  };
  double cpu = share(after.used - before.used, after.cores);
  for (size_t i = 0; i < std::min(before.loops.size(), after.loops.size()); ++i) {
    cpu = std::max(cpu, share(after.loops[i] - before.loops[i], 1));
  }
  const double idle =
      before.idle && after.idle ? share(*after.idle - *before.idle, after.cores) : 1;
  meter->EndTick(cpu, std::min(1 - cpu, idle));
}

}  // namespace

Task<void> GaugeNode(NodeMeter* meter, std::vector<sql::Database*> databases,
                     std::function<ProcessorTime()> read_processor_time) {
  ProcessorTime before = read_processor_time();
  runtime::MonotonicTime began = runtime::Now();
  while ((co_await runtime::SleepFor(NodeMeter::kTick)).ok()) {
    std::vector<Task<txn::ShardUses>> taking;
    taking.reserve(databases.size());
    for (sql::Database* const database : databases) {
      taking.push_back(runtime::RunOn(database->loop(), TakeUses(database)));
    }
    const std::vector<txn::ShardUses> taken = co_await runtime::WhenAll(std::move(taking));
    for (const txn::ShardUses& uses : taken) meter->Add(uses);
    ProcessorTime after = read_processor_time();
    const runtime::MonotonicTime now = runtime::Now();
    EndTick(meter, before, after, now - began);
    before = std::move(after);
    began = now;
  }
}

}  // namespace shardmaster
