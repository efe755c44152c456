// Reads the keys or the range that one request asks of a shard: from its row cache, and else from
// the store. Large reads use a helper thread, and so do slow ones that would keep the loop busy.
// Small ones add their rows to the cache.
#ifndef TXN_CALLS_READ_ROWS_H_
#define TXN_CALLS_READ_ROWS_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/blocking.h"
#include "storage/store/scans/version_scan.h"
#include "storage/store/view.h"
#include "txn/calls/row_program.h"
#include "txn/kernel/rows.h"
#include "txn/shard/shard_read.h"

namespace txn {

class ShardMachine;

struct RowsWanted {
  std::vector<Key> get = {};
  std::optional<ScanQuery> scan = {};
  RowProgramPtr program = {};  // Applied to the scanned rows. Null returns them unchanged.
  std::optional<storage::VersionQuery> versions = {};  // Excludes all of the above.
  bool skips_cache = false;  // The scan neither uses the row cache nor adds to it.

  // Returns the ranges of all keys that the request reads.
  std::vector<KeyRange> ranges() const;
  bool empty() const { return get.empty() && !scan && !versions; }
  // Whether the time of the read depends on more than the size of its result.
  bool may_take_long() const { return program != nullptr || versions.has_value(); }
};

struct RowsFound {
  std::vector<std::optional<storage::Cell>> cells = {};  // One for each key of `get`.
  storage::ScanResult scanned = {};
  storage::VersionPage history = {};
};

// Serves a small request without a program from the cache alone. Returns false if it cannot. `at`
// is as for ShardMachine::GetCached().
bool ReadCached(ShardMachine* machine, const RowsWanted& wanted, Timestamp at, RowsFound* found);
// `machine` has just opened `read`, with no suspension since. It must outlive the task.
runtime::Task<absl::StatusOr<RowsFound>> ReadRows(runtime::Blocking* blocking,
                                                  ShardMachine* machine, ShardRead read,
                                                  RowsWanted wanted);

}  // namespace txn

#endif  // TXN_CALLS_READ_ROWS_H_
