// PartCutter: cuts a large transaction's writes into parts for their shards (TX-STAGE).
//
// Waves:       the parts of one wave are sent in parallel. No new wave is cut until all are
//              acknowledged or given back. A large row's pieces thus get lower numbers than the
//              row, and the writes of one source get lower numbers than those of the next.
// Concurrency: one loop. No method suspends.

#ifndef TXN_GATEWAY_PART_CUTTER_H_
#define TXN_GATEWAY_PART_CUTTER_H_

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/range_cover.h"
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
    Key range_start;  // The start of the shard's range that has all its keys.
    std::string bytes = {};
  };

  // Each part stays valid until it is acknowledged or given back.
  using Wave = std::vector<const Part*>;

  // `options` must outlive this object.
  explicit PartCutter(const GatewayOptions* options) : options_(*options) {}

  void Add(WriteReader source) { sources_.push_back(std::move(source)); }
  size_t sources() const { return sources_.size(); }

  // Returns what is unanswered of the last wave, or else a new wave, or no parts at the end. It may
  // be called again after an error.
  absl::StatusOr<Wave> NextWave(const ShardMap& map);
  void Acknowledged(uint64_t number);
  // For a part that no shard has stored. The next new wave cuts it again.
  void GiveBack(uint64_t number) { pending_ += unanswered_.extract(number).mapped().bytes; }

  std::map<storage::GroupId, StagedInGroup> TakeStaged() { return std::move(staged_); }

 private:
  absl::Status ReadWave(WriteReader* reader);
  absl::Status CutWave(const ShardMap& map);

  const GatewayOptions& options_;
  std::deque<WriteReader> sources_;
  // The first source's current value if it needs pieces, and the number of pieces taken from it.
  std::optional<std::string> large_;
  uint32_t pieces_ = 0;
  std::string pending_;                  // The records of the next wave.
  std::map<uint64_t, Part> unanswered_;  // By number.
  uint64_t last_number_ = 0;
  std::map<storage::GroupId, StagedInGroup> staged_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_PART_CUTTER_H_
