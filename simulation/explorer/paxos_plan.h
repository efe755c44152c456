// Plan: the bounds of one search of the Paxos kernel. Its inputs happen in their given order.
// Deliveries and crashes happen before, between and after them, in every order.
#ifndef SIMULATION_EXPLORER_PAXOS_PLAN_H_
#define SIMULATION_EXPLORER_PAXOS_PLAN_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/kernel/options.h"
#include "simulation/explorer/explorer.h"

namespace simulation::explorer {

inline constexpr int kMembers = 3;
inline constexpr int kLease = 100;  // Times are small numbers of nanoseconds.

struct Clocks {
  int now = 1000;  // True time.
  // Each replica's `earliest` and `latest`, relative to true time.
  std::array<std::array<int, 2>, kMembers> errors = {};
};

struct Input {
  enum class Kind : uint8_t {
    kStand,     // Starts an election, if its vote is free.
    kTick,      // Runs the timers that are due.
    kPropose,   // A command, with a timestamp at least `argument` ahead of the clock.
    kGuard,     // A read guard, until `argument` ahead of the clock.
    kAbdicate,  // Hands over to replica `argument`.
    kClocks,    // Plan::clocks[argument] takes effect.
    kReceive,   // The message with the number `argument`. Only the search adds these last two.
    kRestart,
  };

  Kind kind = Kind::kTick;
  uint8_t replica = 0;  // In a plan, 0 means any one.
  int argument = 0;
  uint8_t clocks = 0;  // The search sets this index into Plan::clocks.
  bool torn = false;   // The replica crashes before the input's save is durable.
};

struct Plan {
  const char* name;
  // These lead to the first state. After each, all messages arrive in order and are then gone.
  std::vector<Input> setup = {};
  std::vector<Input> inputs;
  std::vector<Clocks> clocks = {{}};
  int crashes = 0;
  bool learner = false;  // Replica 3 does not vote.

  // Whether every interval contains true time.
  bool honest() const;
  // Not for kReceive.
  std::string Describe(const Input& input) const;
};

Findings SearchPaxos(const Plan& plan, const paxos::Without& without);

}  // namespace simulation::explorer

#endif  // SIMULATION_EXPLORER_PAXOS_PLAN_H_
