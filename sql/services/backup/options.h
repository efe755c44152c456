// What the server tells backups about the node and its cluster.
#ifndef SQL_SERVICES_BACKUP_OPTIONS_H_
#define SQL_SERVICES_BACKUP_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <vector>

#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/object_store.h"
#include "runtime/world/world.h"
#include "storage/ids.h"

namespace sql::backup {

struct BackupOptions {
  runtime::ObjectStoreOpener open_store = nullptr;
  // The size of a file before compression. It also bounds the memory of a step.
  size_t file_bytes = 8 << 20;
  // How often a backup saves its progress.
  runtime::Duration save_every = std::chrono::seconds(10);
  // A job runs its steps in rounds, and can save its progress only between two rounds. This is the
  // number of steps in a round. If it is 0, the dispatcher derives it from the number of nodes.
  size_t round_size = 0;
};

// A recent look at the cluster. It only steers the work, so it may be out of date.
struct Survey {
  std::vector<runtime::NodeId> nodes = {};  // Those that answer.
  std::map<storage::GroupId, runtime::NodeId> leaders = {};
};
using Surveyor = std::function<runtime::Task<Survey>()>;

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_OPTIONS_H_
