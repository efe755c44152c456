// NodeClient: a client of one node that expects errors. After each, it connects anew, which rolls
// an open block back. It is used on the universe's own loop.
#ifndef SIMULATION_NODES_SERVERS_NODE_CLIENT_H_
#define SIMULATION_NODES_SERVERS_NODE_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"

namespace simulation {

class NodeClient {
 public:
  // `universe` outlives the client. `node` is an index into its nodes.
  NodeClient(simulated::Universe* universe, size_t node) : universe_(*universe), node_(node) {}

  // Returns the integers in the first column of all results, or nullopt after an error.
  runtime::Task<std::optional<std::vector<int64_t>>> Ask(std::string text);
  // Asks until that succeeds, and until the answer is `wanted` if one is given.
  runtime::Task<std::vector<int64_t>> Insist(std::string text, std::optional<int64_t> wanted = {});

 private:
  simulated::Universe& universe_;
  const size_t node_;
  std::unique_ptr<workload::SqlConnection> connection_;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_NODE_CLIENT_H_
