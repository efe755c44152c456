// KeyLayout: where the floor above allows a shard to start, and where it can name that place.
#ifndef SHARDMASTER_KERNEL_KEY_LAYOUT_H_
#define SHARDMASTER_KERNEL_KEY_LAYOUT_H_

#include <cstddef>
#include <functional>
#include <vector>

#include "storage/key_range.h"

namespace shardmaster {

struct KeyLayout {
  // Returns the nearest key at or before its argument at which a shard may start. The keys between
  // two such keys are a *family*, which no split for size or load separates.
  std::function<storage::Key(const storage::Key&)> family_start = std::identity();
  // Returns a prefix of the key that has at least this many bytes, and does not end inside a value.
  std::function<storage::Key(const storage::Key&, size_t)> whole_values =
      [](const storage::Key& key, size_t bytes) { return key.substr(0, bytes); };
  // Some tables let a transaction choose the keys of its new rows, in any of several *slices*
  // (SH-SLICES). Takes the first key of a table or index. Returns the starts of its slices and the
  // end of the last, or nothing.
  std::function<std::vector<storage::Key>(const storage::Key&)> slices = [](const storage::Key&) {
    return std::vector<storage::Key>();
  };
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_KEY_LAYOUT_H_
