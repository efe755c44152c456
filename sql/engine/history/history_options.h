// HistoryOptions: what a node tells its HistoryKeeper.
#ifndef SQL_ENGINE_HISTORY_HISTORY_OPTIONS_H_
#define SQL_ENGINE_HISTORY_HISTORY_OPTIONS_H_

#include <chrono>
#include <functional>
#include <memory>

#include "runtime/base/time.h"
#include "txn/shard/history_bound.h"

namespace sql {

struct HistoryOptions {
  // The bound that the node's shards obey. If it is null, no keeper runs.
  std::shared_ptr<txn::HistoryBound> bound = nullptr;
  // The default of isochron.history_retention.
  runtime::Duration retention = std::chrono::hours(1);
  // While this returns true, the node ignores holds and longer retentions. It may block or be null.
  std::function<bool()> disk_is_low = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_HISTORY_HISTORY_OPTIONS_H_
