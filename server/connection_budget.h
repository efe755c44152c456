// ConnectionBudget: how a node divides its file descriptors among its ports.
//
// SQL clients get at most a half, connections from peers an eighth and HTTP a thirty-second.
// Temporary files get a sixteenth. The rest stays free for the log, the store and connections to
// peers.
#ifndef SERVER_CONNECTION_BUDGET_H_
#define SERVER_CONNECTION_BUDGET_H_

#include <algorithm>
#include <cstddef>

#include "sql/engine/wire/server.h"

namespace server {

struct ConnectionBudget {
  size_t sessions;  // Excludes reserved sessions. Lower than requested if descriptors are scarce.
  size_t sql;       // All sessions, and clients that are logging in or cancelling a statement.
  size_t peers;
  size_t http;
  size_t temporary_files;
};

inline ConnectionBudget DivideDescriptors(size_t descriptors, size_t sessions_wanted) {
  const size_t spare =
      std::clamp<size_t>(descriptors / 16, 4, 1024) + sql::wire::kReservedConnections;
  const size_t sessions = std::min(sessions_wanted, std::max(descriptors / 2, spare + 1) - spare);
  return {.sessions = sessions,
          .sql = sessions + spare,
          .peers = std::clamp<size_t>(descriptors / 8, 8, 4096),
          .http = std::clamp<size_t>(descriptors / 32, 2, 1024),
          .temporary_files = descriptors / 16};
}

}  // namespace server

#endif  // SERVER_CONNECTION_BUDGET_H_
