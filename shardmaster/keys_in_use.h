// KeysInUse: the keys that belong to the system or to an index in the catalog. All other keys
// belong to dropped tables, dropped indexes or the old contents of truncated tables. Ids are never
// reused.
#ifndef SHARDMASTER_KEYS_IN_USE_H_
#define SHARDMASTER_KEYS_IN_USE_H_

#include <vector>

#include "sql/catalog/catalog.h"
#include "storage/key_range.h"

namespace shardmaster {

class KeysInUse {
 public:
  explicit KeysInUse(const sql::Catalog& catalog);

  bool Overlaps(const storage::KeyRange& range) const;
  bool Contains(const storage::Key& key) const { return Overlaps({key, storage::KeyAfter(key)}); }

 private:
  std::vector<storage::KeyRange> ranges_;  // Ascending, disjoint and finite.
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KEYS_IN_USE_H_
