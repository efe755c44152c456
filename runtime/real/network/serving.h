// Serving: the state shared by all incoming connections of a node. It outlives the server.
#ifndef RUNTIME_REAL_NETWORK_SERVING_H_
#define RUNTIME_REAL_NETWORK_SERVING_H_

#include <cstddef>

#include "runtime/real/network/call_slots.h"
#include "runtime/real/network/message_handlers.h"
#include "runtime/real/network/method_table.h"
#include "runtime/real/network/network_metrics.h"
#include "runtime/real/network/peer_stream.h"
#include "runtime/world/network.h"

namespace real {

struct Serving {
  Introduction introduction;
  CallSlots* slots;
  MethodTable* methods;
  MessageHandlers* messages;
  NetworkMetrics* metrics;
  // Size limits for shared-lane replies. Reading from a peer pauses while its queued replies exceed
  // `queue_bytes_max`.
  size_t queue_bytes_max;
  size_t batch_bytes_max;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_SERVING_H_
