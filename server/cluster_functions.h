// The list of the functions of schema isochron, which ClusterViews runs (cluster_views.h).
#ifndef SERVER_CLUSTER_FUNCTIONS_H_
#define SERVER_CLUSTER_FUNCTIONS_H_

#include <string>
#include <vector>

namespace server {

// Returns a sample call of each function, such as "isochron.drain(node)", for hints and the manual.
std::vector<std::string> ClusterFunctionUsages();

}  // namespace server

#endif  // SERVER_CLUSTER_FUNCTIONS_H_
