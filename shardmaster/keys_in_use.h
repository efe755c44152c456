// KeysInUse: the system rows, and the keys that the floor above uses (RangeWishes::used). All other
// keys are garbage, such as the rows of a dropped table.
#ifndef SHARDMASTER_KEYS_IN_USE_H_
#define SHARDMASTER_KEYS_IN_USE_H_

#include <vector>

#include "storage/key_range.h"

namespace shardmaster {

class KeysInUse {
 public:
  // `used` are finite ranges without overlaps.
  explicit KeysInUse(std::vector<storage::KeyRange> used);

  bool Overlaps(const storage::KeyRange& range) const;
  bool Contains(const storage::Key& key) const { return Overlaps({key, storage::KeyAfter(key)}); }

 private:
  std::vector<storage::KeyRange> ranges_;  // Ascending, disjoint and finite.
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KEYS_IN_USE_H_
