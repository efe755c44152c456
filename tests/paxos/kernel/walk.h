// Walk: a seeded random test of a group of kernels, without a World. It delays, drops, duplicates
// and reorders messages, and injects slow disks, crashes, pauses, clock offsets, membership
// changes, hand-overs and log truncation. The watchers check invariants after each step. Finally
// all faults are healed, and the group must make progress.
#ifndef TESTS_PAXOS_KERNEL_WALK_H_
#define TESTS_PAXOS_KERNEL_WALK_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/random.h"
#include "tests/paxos/kernel/node.h"
#include "tests/paxos/kernel/watchers.h"

namespace paxos {

struct WalkOptions {
  bool clocks_lie = false;  // Some clocks exceed their error bounds.
  Without without;
  Duration chaos = std::chrono::seconds(6);
};

struct WalkCounts {
  uint64_t proposals = 0;
  uint64_t chosen = 0;
  uint64_t elections_won = 0;
  uint64_t configurations = 0;
  uint64_t removed = 0;
  uint64_t hand_overs = 0;
  uint64_t crashes = 0;
  uint64_t snapshots = 0;
  uint64_t no_ops = 0;
  uint64_t reproposed = 0;
  uint64_t order_refused = 0;
  uint64_t events = 0;

  void Add(const WalkCounts& other);
};

class Walk {
 public:
  Walk(uint64_t seed, WalkOptions options);

  // Returns the first failure with its true time, or "" on success.
  std::string Run();
  const WalkCounts& counts() const { return counts_; }
  // Prints all events from time `from` on.
  void Trace(std::ostream* out, Timestamp from) {
    trace_ = out;
    trace_from_ = from;
  }

 private:
  // The walk's fault rates, drawn from the seed. Most walks disable some faults.
  struct Weather {
    double loss = 0;
    double duplicates = 0;
    double slow_messages = 0;
    Duration delay{};
    Duration save{};
    double stalls = 0;
    double crashes = 0;
    double pauses = 0;
    double partitions = 0;
    double clocks = 0;
    double members = 0;
    double hand_overs = 0;
    double pins = 0;
    double cuts = 0;
    double lost_machines = 0;
  };

  struct Host {
    explicit Host(KernelNode made) : node(std::move(made)) {}

    KernelNode node;
    uint64_t incarnation = 0;
    Duration offset{};
    Duration epsilon{};
    bool time_safe = true;
    truetime::Interval last;  // The previous interval (TT-MONOTONE).
    Timestamp paused_until;
    Timestamp tick_at = Timestamp::Max();
    bool saving = false;
    uint64_t applying = 0;
    bool gone = false;  // The replica was removed from the group.
    uint64_t side = 0;  // The host's side of a network partition.
  };

  void DrawWeather();
  void Heal();
  Moment Now(Host& host);
  // Runs `event` after `delay`. A crash of `host` cancels it, and a pause postpones it.
  void After(Duration delay, Host& host, std::function<void()> event);
  void RunUntil(Timestamp end);
  Host& Any();
  Host* AnyUp();
  Host* Leader();

  void Start(Host& host);
  void Crash(Host& host);
  void Join(ReplicaId replica);
  // Executes the pending effects of the kernel of `host`, and runs the watchers.
  void Settle(Host& host);
  void Send(Host& host, const Message& message);
  void Save(Host& host);
  void ScheduleSave(Host& host);
  void ScheduleApply(Host& host);
  void ScheduleTick(Host& host);
  void Catch(Host& host, const Fetch& fetch);
  void Look();
  template <typename... Parts>
  void Say(const Parts&... parts);

  void Client();
  void Fault();
  bool Propose(Host& host);
  void Reconfigure(Host& host);
  void ChangeClock(Host& host);
  std::string CheckAlive();

  const WalkOptions options_;
  runtime::Random random_;
  Weather weather_;
  ReplicaOptions replica_options_;
  KernelWatchers watchers_;
  std::map<ReplicaId, std::unique_ptr<Host>> hosts_;
  Timestamp now_;
  uint64_t sequence_ = 0;
  std::map<std::pair<Timestamp, uint64_t>, std::function<void()>> events_;
  uint64_t commands_ = 0;
  bool reconfiguring_ = false;
  WalkCounts counts_;
  std::ostream* trace_ = nullptr;
  Timestamp trace_from_;
};

}  // namespace paxos

#endif  // TESTS_PAXOS_KERNEL_WALK_H_
