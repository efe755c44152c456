// Runs SQL on a SimulatedNode.
#ifndef TESTS_SERVER_NODE_SQL_H_
#define TESTS_SERVER_NODE_SQL_H_

#include <string>
#include <vector>

#include "runtime/simulated/universe.h"

namespace server {

// Runs `text` in a new session. Returns the first column of each row, which must be a text, or the
// message of the error.
std::vector<std::string> RunSql(simulated::Universe* universe, runtime::NodeId node,
                                std::string text);
// Runs each text in a session of its own. Returns their lines in the order in which they end.
std::vector<std::string> RunSqlAtOnce(simulated::Universe* universe, runtime::NodeId node,
                                      const std::vector<std::string>& texts);

}  // namespace server

#endif  // TESTS_SERVER_NODE_SQL_H_
