// Puts the messages of paxos::Replica into words. Node n is replica n + 1, and times are seconds.
#ifndef SIMULATION_PLAYGROUND_REPLICA_WORDS_H_
#define SIMULATION_PLAYGROUND_REPLICA_WORDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "paxos/kernel/message.h"

namespace simulation::playground {

inline int NodeOf(paxos::ReplicaId replica) { return static_cast<int>(replica.value()) - 1; }
inline paxos::ReplicaId ReplicaOf(int node) { return paxos::ReplicaId(node + 1); }
inline int64_t SecondsOf(paxos::Timestamp time) { return time.nanoseconds() / 1'000'000'000; }

std::string BallotWords(paxos::Ballot ballot);
// Returns "x=1 in slot 2 and no-op in slot 3", or "nothing".
std::string EntryWords(const std::vector<paxos::AcceptedEntry>& entries);
std::vector<paxos::AcceptedEntry> EntriesOf(const paxos::Accept& accept);

// The two lines of a message on the page.
std::string LabelOf(const paxos::Body& body, bool leases);
std::string DetailOf(const paxos::Body& body, bool leases);
// Says what an acceptor did, given its answer, as a sentence without a subject. Returns "" for
// other messages.
std::string AnswerWords(const paxos::Body& request, const paxos::Body& answer);

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_REPLICA_WORDS_H_
