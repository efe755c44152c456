// RegisterService: serves register clients and operators on one node. It uses the host's groups in
// the same way as the layers above Paxos.
#ifndef SIMULATION_PROTOCOL_PAXOS_REGISTER_SERVICE_H_
#define SIMULATION_PROTOCOL_PAXOS_REGISTER_SERVICE_H_

#include <memory>
#include <string>

#include "paxos/group.h"
#include "paxos/host.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "simulation/protocol/paxos/register_protocol.h"
#include "truetime/truetime.h"

namespace simulation {

class RegisterService {
 public:
  // The arguments must outlive this object. `*host` is null while no host is open.
  RegisterService(runtime::World* world, truetime::TrueTime* truetime,
                  const std::unique_ptr<paxos::Host>* host);

 private:
  using GroupPtr = std::shared_ptr<paxos::Group>;

  runtime::Task<absl::StatusOr<std::string>> Ask(runtime::NodeId caller, std::string text);
  runtime::Task<RegisterReply> Answer(RegisterRequest request);
  runtime::Task<RegisterReply> Command(GroupPtr group, RegisterRequest request);
  runtime::Task<RegisterReply> Read(GroupPtr group, RegisterRequest request);
  runtime::Task<RegisterReply> ReadAt(GroupPtr group, RegisterRequest request);
  runtime::Task<RegisterReply> ReadPinned(GroupPtr group, RegisterRequest request);
  // Reads the value as of `at`, which must not exceed this replica's safe time.
  runtime::Task<RegisterReply> ReadVersion(GroupPtr group, std::string key, runtime::Timestamp at);
  runtime::Task<RegisterReply> Change(GroupPtr group, RegisterRequest request);
  static RegisterReply Members(const paxos::Group& group);

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  const std::unique_ptr<paxos::Host>& host_;
  runtime::Network::Registration registration_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_REGISTER_SERVICE_H_
