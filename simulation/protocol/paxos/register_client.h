// RegisterClient: a client of the registers. It retries where paxos/errors.h allows, and records
// each result in the history, including unknown outcomes.
//
// It reports every reply to GroupTruth, which fails the run if the reply is impossible. It runs on
// one loop of one node. If that node crashes, the current operation stays open in the history.
#ifndef SIMULATION_PROTOCOL_PAXOS_REGISTER_CLIENT_H_
#define SIMULATION_PROTOCOL_PAXOS_REGISTER_CLIENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"
#include "simulation/protocol/paxos/paxos_truth.h"
#include "simulation/protocol/paxos/register_protocol.h"

namespace simulation {

struct RegisterClientOptions {
  uint64_t id = 0;
  std::vector<runtime::NodeId> nodes;  // The nodes that may have replicas.
  int keys = 3;                        // Registers per group.
  // The mean pause between operations; exponentially distributed.
  runtime::Duration rest{std::chrono::milliseconds(80)};
  runtime::Duration call_timeout{std::chrono::milliseconds(600)};
  runtime::Duration operation_max{std::chrono::seconds(3)};
  int64_t value_bytes_max = 200;
};

class RegisterClient {
 public:
  // The pointer arguments must outlive this object.
  RegisterClient(simulated::Universe* universe, runtime::World* world, PaxosTruth* truth,
                 RegisterClientOptions options);

  // Runs random operations until PaxosTruth::quiet is set.
  runtime::Task<void> Run();

  // Retries one write and one read of `group` until both succeed. Fails only if cancelled.
  runtime::Task<absl::Status> ProveAlive(storage::GroupId group);

  // Retries until a definite reply arrives or `deadline` passes. Returns nullopt if the outcome is
  // unknown. `harmless` means that the request is idempotent.
  runtime::Task<std::optional<RegisterReply>> Ask(RegisterRequest request, bool harmless,
                                                  runtime::MonotonicTime deadline);
  // Returns the deadline for an operation that starts now.
  runtime::MonotonicTime Deadline() const;

 private:
  runtime::Task<void> DoSomething();
  runtime::Task<bool> Command(storage::GroupId group, RegisterCommand command);
  runtime::Task<bool> Read(storage::GroupId group, std::string key);
  runtime::Task<void> ReadAsOf(storage::GroupId group, std::string key);
  RegisterCommand SomeCommand(storage::GroupId group, std::string key);
  runtime::Duration SomeOffset();
  std::string NewValue();
  runtime::NodeId SomeNode();
  void Turn(const RegisterReply& refusal);
  static std::string HistoryKey(storage::GroupId group, absl::string_view key);

  simulated::Universe& universe_;
  runtime::World& world_;
  PaxosTruth& truth_;
  const RegisterClientOptions options_;
  runtime::NodeId target_;  // The node to try next, or 0 for a random one.
  // The last value that this client saw in each register.
  std::map<std::pair<storage::GroupId, std::string>, RegisterValue> seen_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_REGISTER_CLIENT_H_
