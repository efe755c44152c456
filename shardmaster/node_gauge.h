// Feeds a node's NodeMeter with the counts of its session loops and with its processor time.
//
// The gateway of loop 0 is left out if there are session loops. Its transactions, such as those of
// the shard master, are no reason to move a leader.
#ifndef SHARDMASTER_NODE_GAUGE_H_
#define SHARDMASTER_NODE_GAUGE_H_

#include <functional>
#include <vector>

#include "runtime/processor_time.h"
#include "runtime/task.h"
#include "shardmaster/node_meter.h"

namespace sql {
class Database;
}

namespace shardmaster {

// Runs until it is cancelled. The meter and the sessions' databases must live that long.
runtime::Task<void> GaugeNode(NodeMeter* meter, std::vector<sql::Database*> databases,
                              std::function<runtime::ProcessorTime()> read_processor_time);

}  // namespace shardmaster

#endif  // SHARDMASTER_NODE_GAUGE_H_
