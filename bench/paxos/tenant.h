// Tenant: the application that runs on a benchmark node, above its clock and Paxos host.
//
// It is created, used and destroyed on the node's loop.
#ifndef BENCH_PAXOS_TENANT_H_
#define BENCH_PAXOS_TENANT_H_

#include <functional>
#include <memory>

#include "paxos/state_machine.h"
#include "runtime/tasks/task.h"

namespace paxos {
class Host;
}
namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}

namespace bench {

class Tenant {
 public:
  virtual ~Tenant() = default;

  // Returns the state machine factory with which the host is opened.
  virtual paxos::StateMachineFactory Factory() = 0;
  virtual void HostOpened(paxos::Host* host) = 0;
  virtual runtime::Task<void> BeforeHostCloses() = 0;
  virtual runtime::Task<void> AfterHostClosed() = 0;
};

using TenantFactory = std::function<std::unique_ptr<Tenant>(runtime::World*, truetime::TrueTime*)>;

}  // namespace bench

#endif  // BENCH_PAXOS_TENANT_H_
