// Gives local reads to *common tables*: those that all tenants read and few write, such as a list
// of prices. They would otherwise tie the parts of every split together (SH-COMMON).
//
// The choice is only a hint, which every node has from the master's heartbeats (TX-LOCAL-READS). A
// new master goes on with its own node's copy. If that is lost, the tables are chosen again.
#ifndef SHARDMASTER_KERNEL_SPLITS_COMMON_TABLES_H_
#define SHARDMASTER_KERNEL_SPLITS_COMMON_TABLES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/splits/load_splits.h"

namespace shardmaster {

// Returns an order for the tables of a busy shard, if local reads would let a split pay, or would
// spare the shard the transactions of other shards. `why` says why it needs relief.
std::optional<Order> ChooseCommonTables(const Ledger& ledger, size_t shard, const Homes& homes,
                                        const std::string& why);

// Takes local reads from a common table that is written often or no longer read.
//
// Concurrency: no synchronization.
class CommonTables {
 public:
  // Call it before Decide(). It adds to Picture::not_common, and returns its own orders.
  std::vector<Order> Review(runtime::MonotonicTime now, Picture* picture);
  // Returns the common tables after these orders, sorted.
  static std::vector<uint64_t> After(const Picture& picture, const std::vector<Order>& orders);

 private:
  struct History {
    runtime::MonotonicTime read_at;  // When it was last seen in use.
    // After it has lost its local reads for its writes, it gets none for this long.
    runtime::MonotonicTime barred_at = {};
    runtime::Duration bar = {};
  };

  std::optional<Order> Judge(runtime::MonotonicTime now, const Picture& picture, uint64_t table);

  std::map<uint64_t, History> histories_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SPLITS_COMMON_TABLES_H_
