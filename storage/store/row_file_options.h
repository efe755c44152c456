// RowFileOptions: when a store keeps rows in row files, and how it makes such files itself.
//
// No option changes what a read returns, so the replicas of a group need not agree on them. Sizes
// are those of keys and values, before they are packed.
#ifndef STORAGE_STORE_ROW_FILE_OPTIONS_H_
#define STORAGE_STORE_ROW_FILE_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <optional>

#include "runtime/base/time.h"

namespace storage {

class RowCutter;

struct RowFileOptions {
  // It must outlive the store. Without one, the store's own files have each value as one field.
  const RowCutter* cutter = nullptr;
  // The rows in a block of those files. Tests make smaller blocks.
  size_t block_rows = 2048;
  // A file whose keys would lie in more files than this is adopted as ordinary versions.
  size_t overlap_max = 8;
  // The limit on open row files. Each keeps its index in memory.
  size_t open_max = 1024;

  // Whether cold rows move from LevelDB into new files, once the node has set a level that
  // allows it. The files that a store has are rewritten and joined in any case.
  bool folds = false;
  // A row is cold when it has not been written for this long. Many rows that were written once are
  // folded sooner.
  runtime::Duration cold_after = std::chrono::seconds(20);
  // The interval of the passes that rewrite every file with garbage, however little it is. Without
  // it, only the share of garbage counts.
  std::optional<runtime::Duration> erase_period = std::nullopt;
  // Fewer cold rows than this stay in LevelDB.
  size_t fold_bytes_min = 256 << 10;
  // Folding makes files of about this size, and joins those below an eighth of it.
  size_t fold_bytes = 6 << 20;
};

}  // namespace storage

#endif  // STORAGE_STORE_ROW_FILE_OPTIONS_H_
