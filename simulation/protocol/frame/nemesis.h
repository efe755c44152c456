// Nemesis: injects faults (harms) into a simulated cluster and later heals them.
//
// Each seed enables a random subset of the harms, because omitting some lets a run reach other
// states (swarm testing). Times, victims and durations are random too. Harms may overlap, with at
// most one of each kind per node. It runs on the executor of the universe, which outlives it.
#ifndef SIMULATION_PROTOCOL_FRAME_NEMESIS_H_
#define SIMULATION_PROTOCOL_FRAME_NEMESIS_H_

#include <cstddef>
#include <functional>
#include <initializer_list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"

namespace simulation {

// One kind of fault. `inflict` applies it to a node and returns the undo function, or null if the
// node's state does not allow it.
struct Harm {
  const char* name;
  std::function<std::function<void()>(simulated::NodeWorld*)> inflict;
};

// The harms, grouped by target. `universe` must outlive them.
std::vector<Harm> ProcessHarms(simulated::Universe* universe);
// These faults stay within the clock's error bounds, so TT-CONTAINS must hold.
std::vector<Harm> ClockHarms(simulated::Universe* universe);
std::vector<Harm> NetworkHarms(simulated::Universe* universe);
// Disk faults that a node can recover from alone. Excludes bit flips, which need another replica.
std::vector<Harm> DiskHarms(simulated::Universe* universe);

// Concatenates the lists. A harm that appears twice is injected twice as often.
std::vector<Harm> AllOf(std::initializer_list<std::vector<Harm>> kinds);

// The faults that are in force, at most one of each kind per node.
class ActiveFaults {
 public:
  // The arguments must outlive this object.
  ActiveFaults(simulated::Universe* universe, runtime::Random* random)
      : universe_(*universe), random_(*random) {}

  // Applies `harm` for a random time with the mean `lasts`. Returns false if it does not apply.
  bool Inflict(const Harm& harm, simulated::NodeWorld* node, runtime::Duration lasts);
  void HealAll();

 private:
  runtime::Task<void> UndoLater(std::string key, runtime::Duration lasts);
  void Undo(const std::string& key);

  simulated::Universe& universe_;
  runtime::Random& random_;
  std::map<std::string, std::function<void()>> undo_;  // Keyed by kind and victim.
};

struct NemesisOptions {
  std::vector<Harm> harms;
  // The mean time between faults, and their mean duration. Both are exponentially distributed.
  runtime::Duration blow_every{std::chrono::milliseconds(1500)};
  runtime::Duration harm_lasts{std::chrono::seconds(3)};
};

class Nemesis {
 public:
  Nemesis(simulated::Universe* universe, NemesisOptions options);
  Nemesis(const Nemesis&) = delete;
  Nemesis& operator=(const Nemesis&) = delete;

  // Injects faults for `length`, then heals them all.
  runtime::Task<void> Reign(runtime::Duration length);

 private:
  void Strike();

  simulated::Universe& universe_;
  NemesisOptions options_;
  runtime::Random random_;
  ActiveFaults faults_{&universe_, &random_};
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_NEMESIS_H_
