// Tests how much of a machine reports and jobs get, in a model that advances by milliseconds.
#include "runtime/admission/kernel/shares.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace runtime {
namespace {

struct MachineLoad {
  double cores = 2;
  int nodes = 1;         // Each runs a part of all the work.
  double clients = 0;    // The cores that short statements of 0.2 ms would use if they were alone.
  double foreign = 0;    // The cores that other programs use.
  int reports = 0;       // The number of threads on each node.
  int jobs = 0;          // Likewise.
  double side_work = 0;  // The part of a lower class's work that nobody charges to it.
  bool shows_idle = true;
};

// In the model, all clients together get no more than one thread of a lower class that is running.
class MachineModel {
 public:
  explicit MachineModel(const MachineLoad& load) : load_(load) {
    for (int node = 0; node < load.nodes; ++node) {
      nodes_.push_back({Shares(time_, now_)});
      for (int i = 0; i < load.reports; ++i) threads_.push_back({node, Priority::kReport});
      for (int i = 0; i < load.jobs; ++i) threads_.push_back({node, Priority::kJob});
    }
  }

  MachineLoad& load() { return load_; }

  // Returns the cores that each class has used.
  ByPriority<double> Run(Duration length = 20s) {
    ByPriority<double> used;
    for (Duration passed{}; passed < length; passed += 1ms) Step(&used);
    for (double& cores : used.values) cores /= static_cast<double>(length / 1ms);
    return used;
  }

 private:
  struct Node {
    Shares shares;
    double short_work = 0;
  };
  struct Thread {
    int node;
    Priority priority;
    double slice = 0;  // In milliseconds.
    MonotonicTime rests_until = {};
  };

  void Step(ByPriority<double>* used) {
    const auto runs = [this](const Thread& thread) { return thread.rests_until <= now_; };
    const auto running = static_cast<double>(std::ranges::count_if(threads_, runs));
    const double clients =
        std::min(load_.clients, std::max(load_.cores - running, load_.cores / (running + 1)));
    const double lower = std::min(running, load_.cores - clients);
    (*used)[Priority::kShort] += clients;
    for (Node& node : nodes_) node.short_work += clients / 0.2 / load_.nodes;
    const auto of_cores = [](double cores) { return Duration(static_cast<int64_t>(cores * 1e6)); };
    time_.used += of_cores((lower + clients) / load_.nodes);
    idle_ += of_cores(std::max(load_.cores - lower - clients - load_.foreign, 0.0));
    if (load_.shows_idle) time_.idle = idle_;
    for (Thread& thread : threads_) {
      if (!runs(thread)) continue;
      (*used)[thread.priority] += lower / running;
      thread.slice += lower / running * (1 - load_.side_work);
      if (thread.slice >= 10) EndSlice(&thread);
    }
    now_ = now_ + 1ms;
  }

  void EndSlice(Thread* thread) {
    Node& node = nodes_[static_cast<size_t>(thread->node)];
    if (node.shares.WantsReading(now_))
      node.shares.Read(time_, static_cast<uint64_t>(std::exchange(node.short_work, 0)), now_);
    thread->slice -= 10;
    thread->rests_until = now_ + node.shares.Spend(thread->priority, 10ms, now_);
  }

  MachineLoad load_;
  MonotonicTime now_;
  ProcessorTime time_{.cores = load_.cores, .idle = Duration(0)};
  Duration idle_{};
  std::vector<Node> nodes_;
  std::vector<Thread> threads_;
};

ByPriority<double> CoresUsed(const MachineLoad& load) { return MachineModel(load).Run(); }

TEST(Shares, LeaveLowerClassesTheWholeNodeWithoutShortWork) {
  EXPECT_NEAR(CoresUsed({.reports = 4})[Priority::kReport], 2, 1e-6);
  EXPECT_NEAR(CoresUsed({.nodes = 3, .jobs = 2})[Priority::kJob], 2, 1e-6);
  EXPECT_NEAR(CoresUsed({.foreign = 2, .jobs = 2})[Priority::kJob], 2, 1e-6);
}

TEST(Shares, KeepFourFifthsForBusyClientsAndStarveNobody) {
  for (const MachineLoad& load :
       {MachineLoad{.clients = 1.8, .reports = 4},
        MachineLoad{.clients = 2, .reports = 4, .shows_idle = false},
        MachineLoad{.clients = 1.8, .reports = 2, .jobs = 2},
        MachineLoad{.nodes = 3, .clients = 1.8, .reports = 2},
        MachineLoad{.nodes = 3, .clients = 1.8, .jobs = 2, .side_work = 0.3}}) {
    MachineModel machine(load);
    machine.Run(2s);
    const ByPriority<double> used = machine.Run();
    EXPECT_GT(used[Priority::kShort], 0.8 * load.clients) << load.nodes << " " << load.jobs;
    EXPECT_GE(used[Priority::kReport], load.reports > 0 ? 0.09 * load.nodes : 0);
    EXPECT_GE(used[Priority::kJob], load.jobs > 0 ? 0.05 * load.nodes : 0);
  }
}

TEST(Shares, GiveLowerClassesTheRoomThatClientsLeave) {
  EXPECT_GT(CoresUsed({.clients = 0.02, .reports = 4})[Priority::kReport], 1.5);
  const ByPriority<double> used = CoresUsed({.cores = 16, .clients = 4, .reports = 12});
  EXPECT_GT(used[Priority::kShort], 3.9);
  EXPECT_GT(used[Priority::kReport], 9);
}

TEST(Shares, MakeJobsGiveWayToReports) {
  const ByPriority<double> used = CoresUsed({.reports = 2, .jobs = 2});
  EXPECT_GT(used[Priority::kReport], 1.7);
  EXPECT_GT(used[Priority::kJob], 0.05);
}

TEST(Shares, FollowTheClientsWithinSeconds) {
  MachineModel machine({.reports = 4});
  machine.Run(5s);
  machine.load().clients = 1.8;
  machine.Run(3s);
  EXPECT_GT(machine.Run(2s)[Priority::kShort], 0.8 * 1.8);
  machine.load().clients = 0;
  machine.Run(3s);
  EXPECT_NEAR(machine.Run(2s)[Priority::kReport], 2, 1e-6);
}

TEST(Shares, BoundEachRest) {
  const MonotonicTime now = MonotonicTime() + 1s;
  Shares shares({.cores = 2}, MonotonicTime());
  shares.Read({.cores = 2, .used = 2s}, /*short_work=*/10'000, now);
  EXPECT_EQ(shares.Spend(Priority::kJob, 10s, now), Shares::kRestMax);
  EXPECT_EQ(shares.Spend(Priority::kJob, 1ms, now), Shares::kRestPerWork * 1ms);
  EXPECT_EQ(shares.Spend(Priority::kReport, 1ms, now), 0s) << "a class has its own debt";
  EXPECT_EQ(shares.Spend(Priority::kShort, 10s, now), 0s);
}

TEST(Turns, ServeTheHighestClassButStarveNone) {
  Turns turns;
  ByPriority<std::string> queues;
  EXPECT_EQ(turns.Next(queues), std::nullopt);
  queues = {{std::string(16, 's'), "rrrr", "jjj"}};
  std::string order;
  while (const std::optional<Priority> next = turns.Next(queues)) {
    order += queues[*next].back();
    queues[*next].pop_back();
  }
  EXPECT_EQ(order, "ssssssssjrsssssssjrsrrj");
}

}  // namespace
}  // namespace runtime
