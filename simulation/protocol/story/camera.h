// Camera: films a running universe. It reads the traffic, and looks at every clock and replica.
//
// Guarantee:   it only reads, so a run is the same with and without it.
// Place:       the narrator owns it, and calls it on the universe's thread.
#ifndef SIMULATION_PROTOCOL_STORY_CAMERA_H_
#define SIMULATION_PROTOCOL_STORY_CAMERA_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/group.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/story/film.h"

namespace simulation {

class Camera {
 public:
  // Takes the first look. `universe` must outlive all calls but Finish().
  explicit Camera(simulated::Universe* universe);

  // Records what has changed. Call it between events.
  void Look();
  void Departed(const simulated::Traffic& traffic);
  void Arrived(const simulated::Traffic& traffic);
  // Reports that the link has dropped its last message of this size.
  void Dropped(runtime::NodeId from, runtime::NodeId to, size_t bytes);
  // Adds an event of this moment. An arrow between a client and a node gets the node's interval.
  void Add(StoryEvent event);
  Film Finish() &&;

 private:
  // Traffic that has not arrived. Its events are [first, end) of the film.
  struct Flight {
    simulated::Traffic::Kind kind;
    uint64_t number;
    std::string bytes;  // Set only for a one-way message, which has no number of its own.
    size_t first;
    size_t end;
  };
  struct OpenCall {
    std::string method;
    size_t request;  // Its event.
  };
  struct KnownReplica {
    runtime::NodeId node;
    uint64_t shard = 0;
    ReplicaSight sight = {};
    std::map<uint64_t, SlotSight> open_slots = {};
    std::string stood_after = {};  // The promised ballot at its last canvass.
  };

  double now() const;
  std::string ClockCaption(runtime::NodeId node) const;
  void LookAtNode(const simulated::NodeWorld& node);
  void LookAtReplica(const paxos::Group& group, KnownReplica* known);
  void NoteRole(const ReplicaSight& sight, KnownReplica* known);
  void LookAtLog(const paxos::Replica& replica, KnownReplica* known);
  void Note(const KnownReplica& replica, std::string label, std::string detail,
            const char* meaning);

  simulated::Universe& universe_;
  Film film_;
  std::optional<double> fault_at_;  // When a fault was announced, until the next look.
  std::map<std::pair<runtime::NodeId, runtime::NodeId>, std::vector<Flight>> flights_;
  std::map<std::pair<runtime::NodeId, uint64_t>, OpenCall> calls_;  // By caller and number.
  std::map<runtime::NodeId, NodeSight> nodes_;
  std::map<runtime::NodeId, ClockSight> clocks_;
  std::map<std::pair<runtime::NodeId, uint64_t>, KnownReplica> replicas_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_CAMERA_H_
