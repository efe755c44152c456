#include "shardmaster/node_gauge.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/tasks/executor.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/gateway_core.h"

namespace shardmaster {

using runtime::ProcessorTime;
using runtime::Task;

namespace {

Task<txn::ShardUses> TakeUses(txn::Gateway* gateway) {
  co_return std::exchange(gateway->core().uses(), {});
}

void EndTick(NodeMeter* meter, const ProcessorTime& before, const ProcessorTime& after,
             runtime::Duration passed) {
  const auto share = [passed](runtime::Duration time, double cores) {
    return std::clamp(std::chrono::duration<double>(time) / passed / cores, 0.0, 1.0);
  };
  double cpu = share(after.used - before.used, after.cores);
  std::vector<double> loops(std::min(before.loops.size(), after.loops.size()));
  for (size_t i = 0; i < loops.size(); ++i) {
    loops[i] = share(after.loops[i] - before.loops[i], 1);
    cpu = std::max(cpu, loops[i]);
  }
  const double idle =
      before.idle && after.idle ? share(*after.idle - *before.idle, after.cores) : 1;
  meter->EndTick(cpu, std::min(1 - cpu, idle), passed - NodeMeter::kTick, loops);
}

}  // namespace

Task<void> GaugeNode(NodeMeter* meter, std::vector<ClientGateway> clients,
                     std::function<ProcessorTime()> read_processor_time) {
  ProcessorTime before = read_processor_time();
  runtime::MonotonicTime began = runtime::Now();
  while ((co_await runtime::SleepFor(NodeMeter::kTick)).ok()) {
    std::vector<Task<txn::ShardUses>> taking;
    taking.reserve(clients.size());
    for (const ClientGateway& one : clients) {
      taking.push_back(runtime::RunOn(one.loop, TakeUses(one.gateway)));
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
