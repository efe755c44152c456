// Agreement: the referee of the chapters about Paxos. It sees every acceptor's disk, says when a
// value is chosen, and has the model checker's invariant judge that (PX-ONE-VALUE).
#ifndef SIMULATION_PLAYGROUND_AGREEMENT_H_
#define SIMULATION_PLAYGROUND_AGREEMENT_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/entry.h"
#include "paxos/kernel/options.h"
#include "simulation/explorer/paxos_facts.h"
#include "simulation/playground/board.h"
#include "simulation/playground/game.h"

namespace simulation::playground {

// Three voters, with the ids 1 to 3.
const paxos::Configuration& ThreeVoters();
// The kernel's switches for a rule.
paxos::Without SwitchesFor(const std::string& without);
std::string ValueOf(const paxos::Entry& entry);

class Agreement {
 public:
  // Sentences name the slot only if `has_log`.
  Agreement(Board* board, bool needs_majority, bool has_log)
      : board_(*board), needs_majority_(needs_majority), has_log_(has_log) {}

  // Notes that an acceptor has saved a value.
  void Accepted(paxos::ReplicaId acceptor, const paxos::AcceptedEntry& accepted);
  // Notes that a value counts as chosen, whatever the disks hold.
  void Declared(const paxos::AcceptedEntry& accepted);
  // A cell's owner is the proposer of the ballot that chose it: replica 1 is node 0.
  const std::vector<std::vector<Cell>>& chosen() const { return chosen_; }

 private:
  void Note(paxos::ReplicaId acceptor, paxos::AcceptedEntry accepted);
  bool IsChosen(const paxos::AcceptedEntry& accepted) const;
  void Choose(const paxos::AcceptedEntry& accepted, const char* why);

  Board& board_;
  const bool needs_majority_;
  const bool has_log_;
  std::vector<explorer::Fact> facts_;
  std::map<std::pair<paxos::Slot, paxos::Ballot>, std::set<paxos::ReplicaId>> acceptors_;
  std::vector<std::vector<Cell>> chosen_;
};

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_AGREEMENT_H_
