// PartCutter: cuts a large transaction's writes into parts for their shards (TX-STAGE).
//
// Waves:       the parts of one wave are sent in parallel. All must be acknowledged or given back
//              before the next wave. A large row's pieces thus get lower numbers than the row.
// Concurrency: one loop. No method suspends.

#ifndef TXN_GATEWAY_PART_CUTTER_H_
#define TXN_GATEWAY_PART_CUTTER_H_

#include <map>
#include <string>
#include <vector>

#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/write_reader.h"

namespace txn {

// What a transaction has staged in one group.
struct StagedInGroup {
  uint64_t parts = 0;
  RangeCover written;
  RangeCover deleted;
};

class PartCutter {
 public:
  struct Part {
    storage::GroupId group;
    uint64_t number = 0;
    Key first_key;
    std::string bytes = {};
  };

  // The arguments must outlive this object, and not change.
  PartCutter(const WriteBuffer* writes, const GatewayOptions* options)
      : options_(*options), reader_(writes, {}, /*backward=*/false) {}

  // Returns no parts at the end. After an error because the map lacks a shard, it may be called
  // again.
  absl::StatusOr<std::vector<Part>> NextWave(const ShardMap& map);
  void Acknowledged(const Part& part);
  // The part's keys have moved. The next wave cuts it again.
  void GiveBack(const Part& part) { pending_ += part.bytes; }

  std::map<storage::GroupId, StagedInGroup> TakeStaged() { return std::move(staged_); }

 private:
  absl::Status ReadWave();

  const GatewayOptions& options_;
  WriteReader reader_;
  // The reader's current value if it needs pieces, and the number of pieces taken from it.
  std::optional<std::string> large_;
  uint32_t pieces_ = 0;
  std::string pending_;  // The records of the next wave.
  uint64_t last_number_ = 0;
  std::map<storage::GroupId, StagedInGroup> staged_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_PART_CUTTER_H_
