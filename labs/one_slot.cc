#include "labs/one_slot.h"

#include <optional>
#include <set>

namespace one_slot {

std::optional<Promise> SlotAcceptor::OnPrepare(int ballot) {
  if (ballot < promised_) return std::nullopt;
  promised_ = ballot;
  return Promise{ballot, accepted_};
}

bool SlotAcceptor::OnAccept(const Proposal& proposal) {
  if (proposal.ballot < promised_) return false;
  promised_ = proposal.ballot;
  accepted_ = proposal;
  return true;
}

std::optional<Proposal> SlotProposer::OnPromise(int acceptor, const Promise& promise) {
  const auto has_majority = [this] { return 2 * promised_.size() > acceptors_; };
  if (promise.ballot != ballot_ || has_majority()) return std::nullopt;
  promised_.insert(acceptor);
  if (promise.accepted && (!highest_ || promise.accepted->ballot > highest_->ballot))
    highest_ = promise.accepted;
  if (!has_majority()) return std::nullopt;
  return Proposal{ballot_, highest_ ? highest_->value : wish_};
}

bool SlotLearner::OnAccepted(int acceptor, const Proposal& proposal) {
  std::set<int>& acceptors = accepted_by_[proposal.ballot];
  acceptors.insert(acceptor);
  return 2 * acceptors.size() > acceptors_;
}

}  // namespace one_slot
