// PartCutter: cuts a large transaction's writes into the rows of its parts (TX-STAGE, TX-FILE).
//
// Files:       a long stretch of puts in one index is meant for a row file. Deletions, rows with a
//              pending stamp, very large rows, short stretches, and keys that an earlier source may
//              have stay records. So a file overwrites nothing that its transaction has staged.
// Order:       a part is `ordered` if it must get a higher number than all parts before it. That
//              holds for the first part of a source, and for a large row after its pieces.
// Concurrency: one loop. No method suspends.

#ifndef TXN_GATEWAY_WRITES_PART_CUTTER_H_
#define TXN_GATEWAY_WRITES_PART_CUTTER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/writes/write_reader.h"
#include "txn/kernel/range_set.h"
#include "txn/shard/part.h"

namespace txn {

// The contents of a part, before a file is made of them.
struct PartRows {
  std::string records = {};
  Key first_key = {};  // The lowest key, and the highest.
  Key last_key = {};
  size_t source = 0;  // The number of sources before its own.
  bool for_file = false;
  bool ordered = false;

  void Add(const PartRecord& record);
};

class PartCutter {
 public:
  // `options` must outlive this object.
  explicit PartCutter(const GatewayOptions* options) : options_(*options) {}

  // Adds writes that are newer than all earlier sources. `order.covered` must have their keys,
  // unless no source follows. A file ends at each of `order.ends`.
  void Add(WriteReader reader, WriteOrder order, bool makes_files);
  size_t sources() const { return sources_.size(); }

  // Returns nullopt once all sources have been read. It may be called again after an error.
  absl::StatusOr<std::optional<PartRows>> Next();
  // Divides the rows so that each piece lies in one range of a shard.
  absl::StatusOr<std::vector<PartRows>> CutAtShards(const PartRows& rows,
                                                    const ShardMap& map) const;

 private:
  struct Source {
    WriteReader reader;
    WriteOrder order;
    bool makes_files = false;
    size_t next_end = 0;  // The first of `order.ends` that no key has passed.
    // The range of `earlier_` that ends after the last key, or else the end of its ranges.
    std::optional<RecycledMap<Key, Key>::const_iterator> next_earlier = {};
    bool passed_earlier = false;  // Such a range lies between the stretch and the last key.
  };

  // Takes the source's current write, or the next piece of it.
  absl::Status TakeWrite(Source* source);
  bool MayBeInEarlierSource(const Key& key, Source* source) const;
  void AddToStretch(const PartRecord& row, Source* source);
  // Adds the rows behind the one that the stretch has just taken, if all of them belong to it.
  void ExtendStretch(Source* source);
  void AddToList(const PartRecord& record);
  void EndStretch();
  void End(PartRows* rows);

  const GatewayOptions& options_;
  std::deque<Source> sources_;
  size_t finished_sources_ = 0;
  RangeSet earlier_;  // It has the keys of the sources that have been read.
  // The first source's current value if it needs pieces, and the number of pieces taken from it.
  std::optional<std::string> large_;
  uint32_t pieces_ = 0;
  PartRows list_;
  PartRows stretch_;   // The puts that may become a file.
  std::string index_;  // The prefix of all their keys.
  bool next_is_ordered_ = false;
  std::deque<PartRows> finished_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_PART_CUTTER_H_
