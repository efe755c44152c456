// GroupStage: a few nodes with one Paxos group and no SQL, for the plays about Paxos and clocks.
//
// The nodes run the production Host and TrueTime. Values are short texts, and a message takes about
// 10 ms. Only nodes 1 and 2 stand for election, so that a play knows who wins. Each method runs the
// universe until its step is done, and does nothing after a violation.
#ifndef SIMULATION_PROTOCOL_STORY_GROUP_STAGE_H_
#define SIMULATION_PROTOCOL_STORY_GROUP_STAGE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "paxos/group.h"
#include "simulation/protocol/frame/cluster_frame.h"
#include "simulation/protocol/frame/host_node.h"
#include "simulation/protocol/story/voice.h"

namespace simulation {

struct GroupCast {
  uint32_t nodes = 3;
  bool has_group = true;
  bool compares_clocks = false;  // Whether a wrong clock is found out (TT-CONTRADICTION).
};

class GroupStage : public Voice {
 public:
  struct Write {
    std::string client;
    uint32_t node;
    std::string value;
    std::string answer = "no answer";  // It becomes "ok" or "an error".
    paxos::Proposed proposed = {};
  };

  // Returns when the nodes are up, and before any has stood for election.
  explicit GroupStage(simulated::Universe* universe, GroupCast cast = {});

  // Makes the node stand for election now, if its vote is free.
  void Stand(uint32_t node);
  // Waits until the node leads, and its followers know of its no-op.
  void AwaitLeader(uint32_t node);
  // Waits until the node has applied all that the leader has.
  void AwaitCatchUp(uint32_t node, uint32_t leader);
  const Write* Send(std::string client, uint32_t node, std::string value);
  // Waits up to a second for the answer.
  const Write* Await(const Write* write);
  // Asks a leader to keep a snapshot at `at` as it is. Returns whether it promised that.
  bool Pin(const std::string& client, uint32_t node, runtime::Timestamp at);
  // The value that the node has applied in this slot.
  std::string ValueAt(uint32_t node, paxos::Slot slot);

  void Crash(uint32_t node);
  void Restart(uint32_t node);
  void SetCut(uint32_t a, uint32_t b, bool cut);
  // The node must be up for these two.
  void ShiftClock(uint32_t node, runtime::Duration offset);
  truetime::TrueTime& ClockOf(uint32_t node);
  // Runs `work` on the node's loop.
  void On(uint32_t node, const std::function<void()>& work);

 private:
  HostNode* ProgramOf(uint32_t node);
  // Returns null while the node is down or starting.
  std::shared_ptr<paxos::Group> GroupOn(uint32_t node);
  runtime::Task<void> Propose(Write* write);

  simulated::Universe& universe_;
  Foundings foundings_;
  ClusterFrame frame_{&universe_};
  std::deque<Write> writes_;
  std::map<uint32_t, std::map<paxos::Slot, std::string>> applied_;  // By node.
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_GROUP_STAGE_H_
