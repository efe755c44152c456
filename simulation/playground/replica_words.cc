#include "simulation/playground/replica_words.h"

#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "simulation/playground/agreement.h"

namespace simulation::playground {
namespace {

std::string RefusalWords(const paxos::Refuse& refuse) {
  const std::string head = absl::StrCat("refuses ballot ", BallotWords(refuse.ballot), ": ");
  if (refuse.reason == paxos::RefuseReason::kBallot)
    return absl::StrCat(head, "it has promised ballot ", BallotWords(refuse.promised), ".");
  if (refuse.reason == paxos::RefuseReason::kBehind)
    return head + "the candidate must first fetch the chosen entries that it lacks.";
  return head +
         "by its clock, the vote that it has lent may still count. Lamport's acceptor would "
         "promise here. This refusal is what makes a lease.";
}

std::string ValueList(const std::vector<paxos::AcceptedEntry>& entries) {
  return absl::StrJoin(entries, ", ", [](std::string* out, const paxos::AcceptedEntry& one) {
    absl::StrAppend(out, one.slot.value(), ": ", ValueOf(one.entry));
  });
}

}  // namespace

std::string BallotWords(paxos::Ballot ballot) {
  return absl::StrCat(ballot.round, ".", ballot.replica.value());
}

std::string EntryWords(const std::vector<paxos::AcceptedEntry>& entries) {
  if (entries.empty()) return "nothing";
  return absl::StrJoin(entries, " and ", [](std::string* out, const paxos::AcceptedEntry& one) {
    absl::StrAppend(out, ValueOf(one.entry), " in slot ", one.slot.value());
  });
}

std::vector<paxos::AcceptedEntry> EntriesOf(const paxos::Accept& accept) {
  std::vector<paxos::AcceptedEntry> entries;
  entries.reserve(accept.entries.size());
  for (const paxos::Entry& entry : accept.entries)
    entries.push_back({paxos::Slot(accept.first.value() + entries.size()), accept.ballot, entry});
  return entries;
}

std::string LabelOf(const paxos::Body& body, bool leases) {
  const auto* const accept = std::get_if<paxos::Accept>(&body);
  if (accept != nullptr && accept->entries.empty()) return leases ? "Renew" : "Heartbeat";
  const auto* const accepted = std::get_if<paxos::Accepted>(&body);
  if (accepted != nullptr && accepted->count == 0)
    return accepted->vote_expiry ? "Vote" : "No vote";
  return std::visit(
      [&](const auto& one) {
        std::string label = paxos::BodyName(body);
        if constexpr (requires { one.ballot; }) label += " " + BallotWords(one.ballot);
        return label;
      },
      body);
}

std::string DetailOf(const paxos::Body& body, bool leases) {
  if (const auto* const promise = std::get_if<paxos::Promise>(&body))
    return promise->accepted.empty() ? "has nothing" : ValueList(promise->accepted);
  if (const auto* const accept = std::get_if<paxos::Accept>(&body)) {
    if (!accept->entries.empty()) return ValueList(EntriesOf(*accept));
    return leases ? absl::StrCat("until ", SecondsOf(accept->vote->expiry))
                  : absl::StrCat("chosen to ", accept->chosen_through.value());
  }
  const auto* const accepted = std::get_if<paxos::Accepted>(&body);
  if (accepted == nullptr) return "";
  if (accepted->vote_expiry) return absl::StrCat("until ", SecondsOf(*accepted->vote_expiry));
  if (accepted->count == 0) return "";
  const uint64_t first = accepted->first.value();
  return accepted->count == 1 ? absl::StrCat("slot ", first)
                              : absl::StrCat("slots ", first, "–", first + accepted->count - 1);
}

std::string AnswerWords(const paxos::Body& request, const paxos::Body& answer) {
  if (const auto* const refuse = std::get_if<paxos::Refuse>(&answer)) return RefusalWords(*refuse);
  if (const auto* const promise = std::get_if<paxos::Promise>(&answer)) {
    return absl::StrCat("promises ballot ", BallotWords(promise->ballot),
                        " for all open slots, and reports ", EntryWords(promise->accepted), ".");
  }
  const auto* const accepted = std::get_if<paxos::Accepted>(&answer);
  if (accepted == nullptr) return "";
  if (accepted->count == 0)
    return "hears from the leader of ballot " + BallotWords(accepted->ballot) + ".";
  return absl::StrCat("accepts ", EntryWords(EntriesOf(std::get<paxos::Accept>(request))), ".");
}

}  // namespace simulation::playground
