#include "paxos/kernel/leadership.h"

#include <utility>

namespace paxos {

static_assert(Configuration::kMembersMax <= 32);

Leadership::Leadership(Ballot ballot, LeaseCount votes, Slot chosen_through,
                       Timestamp last_timestamp)
    : ballot(ballot),
      votes(std::move(votes)),
      last_timestamp(last_timestamp),
      recover_through(chosen_through),
      unsent_from(Next(chosen_through)),
      first_open_(Next(chosen_through)) {}

void Leadership::Count(size_t member, Slot slot) {
  if (slot < first_open_) return;
  const uint64_t index = slot.value() - first_open_.value();
  if (index >= accepted_by_.size()) accepted_by_.resize(index + 1);
  accepted_by_[index] |= uint32_t{1} << member;
}

bool Leadership::HasMajority(const Configuration& configuration, Slot slot) const {
  if (slot < first_open_) return true;
  const uint64_t index = slot.value() - first_open_.value();
  if (index >= accepted_by_.size()) return false;
  const uint32_t accepted = accepted_by_[index];
  const Member* const first = configuration.members().data();
  const auto has_accepted = [=](const Member& member) { return accepted >> (&member - first) & 1; };
  return configuration.HasMajorityOf(has_accepted);
}

void Leadership::ForgetThrough(Slot chosen_through) {
  while (first_open_ <= chosen_through) {
    if (!accepted_by_.empty()) accepted_by_.pop_front();
    first_open_ = Next(first_open_);
  }
}

void Leadership::MarkAnnounced(Slot chosen_through) {
  told_chosen = chosen_through;
  if (second_wave.entries.empty()) tell_by.reset();
}

}  // namespace paxos
