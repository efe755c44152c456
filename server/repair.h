// Repair: abandons the damaged data of a stopped node's lone replicas, whose groups have no other
// voter (PX-LAST-COPY).
//
// It checks every file of the store, and sets a damaged generation aside as the node would. With
// the operator's consent it then makes the surviving data available. It deletes no damaged file,
// and can be run again after a crash. It blocks its loop, so it needs its own World.
#ifndef SERVER_REPAIR_H_
#define SERVER_REPAIR_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/world.h"

namespace server {

struct RepairOptions {
  std::string data;
  bool accept_data_loss = false;
};

struct RepairReport {
  std::vector<std::string> losses;     // One sentence per loss; empty if no data is lost.
  std::vector<std::string> set_aside;  // The directories with damaged files.
};

runtime::Task<absl::StatusOr<RepairReport>> Repair(runtime::World* world, RepairOptions options);

}  // namespace server

#endif  // SERVER_REPAIR_H_
