// Finds the steps of a transaction's timeline that crossed from one region to another.
#ifndef SERVER_CROSSINGS_H_
#define SERVER_CROSSINGS_H_

#include <string>
#include <vector>

#include "cluster/directory/directory.h"
#include "txn/gateway/timeline.h"

namespace server {

// Returns a text for each step, such as "us to eu". It is empty if the step stayed in one region.
std::vector<std::string> FindCrossings(const cluster::Directory& directory, runtime::NodeId gateway,
                                       const std::vector<txn::TimelineStep>& steps);

}  // namespace server

#endif  // SERVER_CROSSINGS_H_
