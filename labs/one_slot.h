// One slot of Paxos, as in section 2 of Lamport's Paxos Made Simple. It is part 0 of the Paxos lab,
// and the database does not use it.
//
// Messages are function calls. They may be lost, repeated or late, but never false. Ballots are
// above 0, and no two proposers have the same. Acceptors are numbered from 0.
#ifndef LABS_ONE_SLOT_H_
#define LABS_ONE_SLOT_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace one_slot {

struct Proposal {
  int ballot;
  std::string value;

  friend bool operator==(const Proposal&, const Proposal&) = default;
};

struct Promise {
  int ballot;
  std::optional<Proposal> accepted;  // The accepted proposal with the highest ballot, if any.
};

class SlotAcceptor {
 public:
  // Phase 1. Returns nullopt if it has promised or accepted a higher ballot.
  std::optional<Promise> OnPrepare(int ballot);
  // Phase 2. Returns false if it has promised or accepted a higher ballot.
  bool OnAccept(const Proposal& proposal);

 private:
  int promised_ = 0;
  std::optional<Proposal> accepted_;
};

// One attempt to get a value chosen.
class SlotProposer {
 public:
  SlotProposer(size_t acceptors, int ballot, std::string wish)
      : acceptors_(acceptors), ballot_(ballot), wish_(std::move(wish)) {}

  // Returns the proposal for phase 2, once: when a majority has promised this ballot.
  std::optional<Proposal> OnPromise(int acceptor, const Promise& promise);

 private:
  const size_t acceptors_;
  const int ballot_;
  const std::string wish_;
  std::set<int> promised_;
  std::optional<Proposal> highest_;  // Among those that the promises report.
};

class SlotLearner {
 public:
  explicit SlotLearner(size_t acceptors) : acceptors_(acceptors) {}

  // Returns whether the proposal is now known to be chosen.
  bool OnAccepted(int acceptor, const Proposal& proposal);

 private:
  const size_t acceptors_;
  std::map<int, std::set<int>> accepted_by_;  // By ballot.
};

}  // namespace one_slot

#endif  // LABS_ONE_SLOT_H_
