// Feeds a node's NodeMeter with the counts of its clients' gateways and with its processor time.
//
// Other gateways are left out. Their transactions, such as those of the shard master, are no reason
// to move a leader.
#ifndef SHARDMASTER_NODE_GAUGE_H_
#define SHARDMASTER_NODE_GAUGE_H_

#include <functional>
#include <vector>

#include "runtime/metrics/processor_time.h"
#include "runtime/tasks/task.h"
#include "shardmaster/node_meter.h"

namespace runtime {
class Executor;
}
namespace txn {
class Gateway;
}

namespace shardmaster {

// A gateway that runs the transactions of clients, and the loop that it belongs to.
struct ClientGateway {
  runtime::Executor* loop;
  txn::Gateway* gateway;
};

// Runs until it is cancelled. The meter and the gateways must live that long.
runtime::Task<void> GaugeNode(NodeMeter* meter, std::vector<ClientGateway> clients,
                              std::function<runtime::ProcessorTime()> read_processor_time);

}  // namespace shardmaster

#endif  // SHARDMASTER_NODE_GAUGE_H_
