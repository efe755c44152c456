// Film: what happened in a stretch of a run, and the state of every node at each moment of it.
//
// All times are in seconds since the start of the run. Each list is sorted by time, and a sight
// holds until the next one of the same subject.
#ifndef SIMULATION_PROTOCOL_STORY_FILM_H_
#define SIMULATION_PROTOCOL_STORY_FILM_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace simulation {

// An arrow between two lanes, or a note on one if `from` equals `to`.
struct StoryEvent {
  enum class Kind : uint8_t { kMessage, kClient, kNote, kFault, kPaxos, kSentence };

  Kind kind = Kind::kMessage;
  double seconds = 0;  // For an arrow, this is the moment of sending.
  std::string from;    // A lane, such as "node 2" or "Alice".
  std::string to;
  std::string label;
  std::string detail = {};             // The ballots, slots, keys and timestamps.
  std::string meaning = {};            // What the event is for, in a sentence or two.
  uint64_t shard = 0;                  // 0 if the event concerns no single shard.
  bool routine = false;                // Background work, such as the renewal of a lease.
  std::optional<double> arrives = {};  // Set for a message that was seen to arrive.
  bool lost = false;  // A message that never arrives, or is still on its way at the end.

  bool travels() const { return kind == Kind::kMessage || kind == Kind::kPaxos; }
};

struct NodeSight {
  std::string condition;               // "up", "paused", "down", or a bad state of the clock.
  std::vector<uint32_t> cannot_reach;  // The nodes to which nothing gets through.

  friend bool operator==(const NodeSight&, const NodeSight&) = default;
};

// The ends of a clock's interval, relative to true time.
struct ClockSight {
  double earliest = 0;
  double latest = 0;
};

struct ReplicaSight {
  std::string role;        // A name of paxos::Role.
  std::string promised;    // A ballot.
  uint32_t votes_for = 0;  // The node that got the last lease vote, or 0.
  double vote_end = 0;
  double lease_end = 0;  // 0 unless the replica has won an election.
  double safe_time = 0;
  uint64_t applied = 0;

  friend bool operator==(const ReplicaSight&, const ReplicaSight&) = default;
};

// One slot of a replica's log.
struct SlotSight {
  uint64_t slot = 0;
  std::string value = {};  // Empty if the entry is gone.
  std::string ballot = {};
  double timestamp = 0;
  bool chosen = false;  // Whether this replica knows that the value is chosen.
};

template <typename Sight>
struct Seen {
  double seconds;
  uint32_t node;
  uint64_t shard;  // 0 for a node or a clock.
  Sight sight;
};

struct Film {
  std::vector<StoryEvent> events;
  std::vector<Seen<NodeSight>> nodes;
  std::vector<Seen<ClockSight>> clocks;
  std::vector<Seen<ReplicaSight>> replicas;
  std::vector<Seen<SlotSight>> slots;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_FILM_H_
