// Measures the commits of a node that uses two shard loops, against those of one. Its files are in
// memory, so that the disk is not the limit.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bench/bench_main.h"
#include "bench/loops/loop_load.h"
#include "bench/paxos/folder.h"
#include "cluster/founding/arrival.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/real_world.h"
#include "truetime/fixed_source.h"
#include "txn/gateway/first_error.h"

namespace {

using runtime::Task;

constexpr int kLoops = 2;
constexpr bench::LoopLoad kLoad{.clients = 256, .transactions = 50};

void OrDie(const absl::Status& status) { CHECK(status.ok()) << status; }

Task<absl::Status> OpenNode(runtime::World* world, std::string path,
                            std::unique_ptr<server::Node>* node) {
  const cluster::ArrivalOptions arrival{
      .data = path, .address = {}, .join = {}, .shards = kLoops + 1};
  CO_RETURN_IF_ERROR((co_await cluster::Arrive(world, arrival)).status());
  CO_ASSIGN_OR_RETURN(auto data, cluster::DataDirectory::Open(&world->files(), path));
  server::NodeOptions options;
  options.shard_loops = kLoops;
  options.front.clients.secret = std::string(32, 's');
  options.master.look_again = options.master.look_soon = std::chrono::hours(1);
  *node = std::make_unique<server::Node>(
      world, std::make_unique<truetime::FixedSource>(world, runtime::Duration(0)), std::move(data),
      std::move(options));
  CO_RETURN_IF_ERROR(co_await (*node)->Open());
  CO_RETURN_IF_ERROR(co_await bench::LoadLoop(node->get(), 1, kLoad));
  CO_RETURN_IF_ERROR(co_await (*node)->loops().Move(bench::ShardOfLoop(1), 1));
  co_return co_await bench::LoadLoop(node->get(), 1, {});
}

Task<void> CloseNode(std::unique_ptr<server::Node> node) {
  co_await node->Close(server::Node::Leaving::kWithAll);
}

double CommitsPerSecond(real::RealWorld* world, server::Node* node, int loops) {
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(loops);
  for (int loop = 0; loop < loops; ++loop) tasks.push_back(bench::LoadLoop(node, loop, kLoad));
  const double begin = bench::Now();
  OrDie(world->RunUntilDone(txn::AllOrFirstError(std::move(tasks))));
  return loops * kLoad.clients * kLoad.transactions / (bench::Now() - begin);
}

int Measure(bench::Report* report) {
  const absl::StatusOr<bench::Folder> folder = bench::Folder::Make("/dev/shm");
  OrDie(folder.status());
  real::RealWorldOptions options;
  options.loops = kLoops;
  options.log = real::LogDestination::kNowhere;
  const std::unique_ptr<real::RealWorld> world = real::RealWorld::Create(options).value();
  std::unique_ptr<server::Node> node;
  OrDie(world->RunUntilDone(OpenNode(world.get(), folder->path() + "/data", &node)));
  report->Compare({.figure = "commits of two loops",
                   .reference = "one loop",
                   .unit = "/s",
                   .ours = [&] { return CommitsPerSecond(world.get(), node.get(), kLoops); },
                   .theirs = [&] { return CommitsPerSecond(world.get(), node.get(), 1); },
                   .target = bench::Report::Target::kNone,
                   .ratio = 0,
                   .rounds = 9});
  world->RunUntilDone(CloseNode(std::move(node)));
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  return bench::Main(argc, argv, "What a second shard loop gains", Measure);
}
