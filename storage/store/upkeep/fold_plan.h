// Decides where the next step of folding ends, and whether its keys are worth a new file (fold.h).
//
// It reads LevelDB's entries, and only a few blocks of files. Blocks on the disk.
#ifndef STORAGE_STORE_UPKEEP_FOLD_PLAN_H_
#define STORAGE_STORE_UPKEEP_FOLD_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "storage/files/file_form.h"
#include "storage/key_range.h"
#include "storage/store/extents/file_edit.h"
#include "storage/store/row_file_options.h"
#include "storage/store/view.h"

namespace storage {

struct FoldRules {
  runtime::Timestamp horizon;   // Versions that no read at or above it needs are garbage.
  runtime::Timestamp settled;   // Versions above it may be written again, and stay in LevelDB.
  runtime::Timestamp cold;      // Rows at or below it may move into a file.
  bool erases = false;          // Whether all garbage must leave the files.
  bool makes_files = false;     // Whether keys that lie in no extent may get a file.
  bool short_of_space = false;  // Only a step that frees space is then worth it.
  FileFormat format = FileFormat::kWholeBlocks;  // The newest that the cluster's level allows.
};

// The number of history files that a step may write. They leave room for files to be adopted.
inline size_t CountHistoryFiles(const FoldRules& rules, const RowFileOptions& options) {
  const bool allowed = rules.format == FileFormat::kPages && options.overlap_max > 0;
  return allowed ? (options.overlap_max - 1) / 2 : 0;
}

struct FoldPlan {
  KeyRange keys;
  bool rewrites = false;
  bool moves_hot_rows = false;  // Whether settled rows move although they are not cold.
  // A fold deletes these without rewriting a file: extents without a row that a read needs, and
  // unneeded fences.
  std::vector<FileCut> empty_extents = {};
  std::vector<std::string> spare_fences = {};  // Stored keys.
  uint64_t examined = 0;
  uint64_t hot = 0;    // The number of keys in LevelDB that are not cold.
  uint64_t loose = 0;  // The number of other versions that a rewrite would move or delete.
};

// The plan's keys begin where `range` does.
absl::StatusOr<FoldPlan> PlanFold(View* view, const KeyRange& range, const FoldRules& rules);

}  // namespace storage

#endif  // STORAGE_STORE_UPKEEP_FOLD_PLAN_H_
