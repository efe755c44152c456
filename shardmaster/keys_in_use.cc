#include "shardmaster/keys_in_use.h"

#include <algorithm>

#include "sql/catalog/key_space.h"
#include "storage/key_encoding.h"

namespace shardmaster {

KeysInUse::KeysInUse(const sql::Catalog& catalog) : ranges_{sql::TableRange(sql::TableId(0))} {
  for (const auto* table : catalog.tables()) {
    for (const sql::Index& index : table->indexes) {
      ranges_.push_back(storage::PrefixRange(sql::IndexPrefix(table->id, index.id)));
    }
  }
  std::ranges::sort(ranges_, {}, &storage::KeyRange::start);
}

bool KeysInUse::Overlaps(const storage::KeyRange& range) const {
  const auto next = std::ranges::upper_bound(ranges_, range.start, {}, &storage::KeyRange::end);
  return next != ranges_.end() && (range.end.empty() || next->start < range.end);
}

}  // namespace shardmaster
