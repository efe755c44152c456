// Keeps a node's reply with statements or shapes within what the network carries.
#ifndef SERVER_MONITOR_STATEMENTS_REPLY_H_
#define SERVER_MONITOR_STATEMENTS_REPLY_H_

#include <algorithm>
#include <cstddef>

#include "server/monitor/monitor.pb.h"

namespace server {

// It leaves room below kWireBytesMax for the kind that crosses it.
inline constexpr size_t kFullReplyBytes = 48 << 20;

// A reply that has lost kinds is always full.
inline bool IsFullReply(const isochron::server::StatementsReply& reply,
                        size_t full_bytes = kFullReplyBytes) {
  return reply.ByteSizeLong() >= full_bytes;
}

// Keeps the kinds with the most total time, until the reply is full.
inline void KeepCostliestKinds(isochron::server::StatementsReply* reply,
                               size_t full_bytes = kFullReplyBytes) {
  if (!IsFullReply(*reply, full_bytes)) return;
  auto& kinds = *reply->mutable_statements();
  std::sort(kinds.pointer_begin(), kinds.pointer_end(),
            [](const auto* a, const auto* b) { return a->total_ms() > b->total_ms(); });
  int kept = 0;
  for (size_t bytes = 0; kept < kinds.size() && bytes < full_bytes; ++kept)
    bytes += kinds.Get(kept).ByteSizeLong();
  kinds.DeleteSubrange(kept, kinds.size() - kept);
}

}  // namespace server

#endif  // SERVER_MONITOR_STATEMENTS_REPLY_H_
