// Measures the shard master's decision time for a large cluster, and the cost of counting a shard's
// requests.
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench_main.h"
#include "bench/report.h"
#include "runtime/base/random.h"
#include "shardmaster/kernel/decide.h"
#include "txn/kernel/load_meter.h"

namespace {

using bench::Report;
using shardmaster::Picture;

constexpr uint32_t kNodes = 1000;
constexpr uint64_t kShards = 100'000;
constexpr int kRequests = 1'000'000;

// Builds a cluster in which each shard has a random load and three replicas on random nodes among
// the first `used`.
Picture Draw(uint32_t used) {
  runtime::Random random(1);
  Picture picture;
  for (uint32_t node = 1; node <= kNodes; ++node) {
    picture.nodes.push_back(
        {.node = runtime::NodeId(node), .zone = absl::StrCat("zone ", node % 10)});
  }
  const auto key = [](uint64_t shard) { return absl::StrFormat("%08d", shard); };
  for (uint64_t i = 0; i < kShards; ++i) {
    const auto first = static_cast<uint32_t>(random.Uniform(1, used));
    const std::vector<runtime::NodeId> nodes = {runtime::NodeId(first),
                                                runtime::NodeId(first % used + 1),
                                                runtime::NodeId((first + 1) % used + 1)};
    picture.shards.push_back(
        {.group = storage::GroupId(i + 1),
         .keys = {key(i), key(i + 1)},
         .configuration = paxos::Configuration::Initial(nodes),
         .leader = nodes[0],
         .load = {.requests = static_cast<double>(random.Uniform(0, 1000)),
                  .bytes = static_cast<uint64_t>(random.Uniform(0, 200 << 20))}});
  }
  return picture;
}

double MillisecondsToDecide(const Picture& picture) {
  return 1000 * bench::Seconds([&picture] {
           const std::vector<shardmaster::Order> orders = shardmaster::Decide(picture);
           asm volatile("" : : "r"(orders.data()) : "memory");
         });
}

double NanosecondsToCount() {
  txn::LoadMeter meter;
  runtime::MonotonicTime now = runtime::MonotonicTime() + std::chrono::seconds(1);
  const txn::Lock lock{txn::PointRange("a key that is as long as keys are")};
  const double seconds = bench::Seconds([&] {
    for (int i = 0; i < kRequests; ++i) {
      // Simulate 100,000 requests per second.
      if (i % 100'000 == 0) {
        meter.Look(now = now + std::chrono::seconds(1));
        meter.AskForSamples(now);
      }
      meter.Count({.begun = {}, .gateway = {}, .sequence = static_cast<uint64_t>(i)}, {&lock, 1});
      asm volatile("" : : "r"(&meter) : "memory");
    }
  });
  return 1e9 * seconds / kRequests;
}

int Measure(Report* report) {
  const Picture spread = Draw(kNodes);
  report->Measure(
      "decide: 1,000 nodes, 100,000 shards", "ms",
      [&spread] { return MillisecondsToDecide(spread); }, Report::Target::kAtMost, 200);
  const Picture dense = Draw(kNodes / 10);
  report->Measure(
      "the same, all on a tenth of the nodes", "ms",
      [&dense] { return MillisecondsToDecide(dense); }, Report::Target::kAtMost, 200);
  report->Measure("count a request", "ns", NanosecondsToCount, Report::Target::kAtMost, 20);
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  return bench::Main(argc, argv, "What the shard master costs", Measure);
}
