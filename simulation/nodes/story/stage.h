// Stage: three complete nodes without random faults, on which a play runs SQL step by step.
//
// The table `accounts` has the ids 1 and 2 in different shards, each with a balance of 100. Nothing
// moves unless the play moves it. Each method runs the universe until its step is done, and does
// nothing after a violation. The steps go into the trace, where narrator.h finds them.
#ifndef SIMULATION_NODES_STORY_STAGE_H_
#define SIMULATION_NODES_STORY_STAGE_H_

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "paxos/group.h"
#include "runtime/levels/release.h"
#include "runtime/simulated/universe.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/protocol/frame/cluster_frame.h"
#include "simulation/protocol/story/voice.h"

namespace simulation {

struct StageOptions {
  runtime::Duration lease = std::chrono::seconds(3);
  bool wound_wait = false;
  runtime::Level level = runtime::kNewestLevel;
  bool real_timers = false;    // Whether supports and keep-alives run as in production.
  bool small_buffers = false;  // Whether a few dozen rows make a large transaction.
};

class Stage : public Voice {
 public:
  // The shard of the catalog. A story hides it, unless the play shows it.
  static constexpr char kSystemShard[] = "shard 1";

  struct Client {
    std::string name;  // A client without a name is not shown.
    uint32_t node;
    std::shared_ptr<SessionLine> line;
    std::optional<std::string> answer = {};
  };

  explicit Stage(simulated::Universe* universe, StageOptions options = {});

  // Runs a statement that the story does not show. Repeats it until it succeeds.
  void Arrange(const std::string& sql);
  // Node `of_first` gets the shard of account 1, and `of_others` all other shards.
  void PlaceLeaders(uint32_t of_first, uint32_t of_others);
  // Waits until every shard has a leader on one of the other two nodes.
  void AwaitSuccessorsOf(uint32_t node);
  // Returns the shard of account 1.
  storage::GroupId FirstShard();
  // Returns null if the node has no replica of the shard.
  std::shared_ptr<paxos::Group> ReplicaOn(uint32_t node, storage::GroupId shard);
  runtime::Duration lease() const { return options_.host.replica.lease; }

  Client* Connect(std::string name, uint32_t node);
  void Send(Client* client, const std::string& label, std::string sql);
  // Returns the last value that the statements selected, or "ok", "error SQLSTATE", "connection
  // lost", or after a few seconds "no answer".
  std::string Await(Client* client);
  std::string Run(Client* client, const std::string& label, std::string sql);
  // Like Run(), and fails the play if the answer differs.
  void Expect(Client* client, const std::string& label, std::string sql, const std::string& answer);

 private:
  runtime::Task<void> Ask(Client* client, std::string sql);

  simulated::Universe& universe_;
  ServerFounding founding_;
  server::NodeOptions options_;
  ClusterFrame frame_{&universe_};
  std::deque<Client> clients_;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_STORY_STAGE_H_
