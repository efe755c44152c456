// ProposalQueue: the proposals that wait for room in a leader's log window, in order of arrival.
//
// Fairness:    only the first one may take room. So small commands cannot starve a large one.
// Owner:       a Group, which also bounds the queue's bytes and each wait.
// Concurrency: one loop.
#ifndef PAXOS_PROPOSAL_QUEUE_H_
#define PAXOS_PROPOSAL_QUEUE_H_

#include <cstddef>
#include <list>

#include "paxos/signal.h"
#include "runtime/base/time.h"

namespace paxos {

class ProposalQueue {
 public:
  // A proposal's place in the queue, until it is destroyed. The queue must outlive it.
  class Place {
   public:
    Place(ProposalQueue* queue, size_t bytes)
        : queue_(*queue), bytes_(bytes), at_(queue_.places_.insert(queue_.places_.end(), this)) {
      queue_.bytes_ += bytes_;
    }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place() {
      const bool was_first = first();
      queue_.bytes_ -= bytes_;
      queue_.places_.erase(at_);
      if (was_first && !queue_.empty()) queue_.places_.front()->turn_.Raise();
    }

    bool first() const { return at_ == queue_.places_.begin(); }
    // Waits until this place becomes the first, or at most until `until`.
    Signal::Awaiter WaitForTurn(runtime::MonotonicTime until) { return turn_.Wait(until); }

   private:
    ProposalQueue& queue_;
    const size_t bytes_;
    const std::list<Place*>::iterator at_;
    Signal turn_;
  };

  bool empty() const { return places_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  std::list<Place*> places_;
  size_t bytes_ = 0;
};

}  // namespace paxos

#endif  // PAXOS_PROPOSAL_QUEUE_H_
