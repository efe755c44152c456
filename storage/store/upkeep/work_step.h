// The steps of long scans over stored keys: their results, and what a step of folding is asked.
#ifndef STORAGE_STORE_UPKEEP_WORK_STEP_H_
#define STORAGE_STORE_UPKEEP_WORK_STEP_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "runtime/base/time.h"
#include "storage/key_range.h"

namespace storage {

struct WorkStep {
  // The position of the next step; nullopt when the scan is complete.
  std::optional<std::string> resume;
  uint64_t examined = 0;  // The number of entries examined.
  uint64_t deleted = 0;
  uint64_t erased_bytes = 0;  // An estimate of the size of the rows erased from deleted ranges.
  // The highest timestamp among the versions that garbage collection examined.
  runtime::Timestamp newest = runtime::Timestamp::Min();
};

struct FoldRequest {
  KeyRange range;  // The step begins at its start.
  // No future write of the group is at or below it, not even in a replay.
  runtime::Timestamp horizon;
  // The same holds for this later timestamp. A version above it may still be written again with
  // another value, so it does not leave LevelDB.
  runtime::Timestamp settled;
  runtime::Timestamp now;
  // If it returns true, the step ends soon. Rows may then stay in LevelDB as well as in their file.
  std::function<bool()> stopped = {};
  bool erases = false;  // Whether any garbage in a file is worth a rewrite.
};

struct FoldStep {
  std::optional<KeyRange> rest;  // The range of the next step; nullopt when there is none.
  uint64_t examined = 0;         // The number of LevelDB's entries examined.
  uint64_t waiting = 0;          // The number of versions that a later pass may move or delete.
  uint64_t folded = 0;           // The number of rows written to a file.
  uint64_t deleted = 0;          // The number of versions that were garbage.
};

}  // namespace storage

#endif  // STORAGE_STORE_UPKEEP_WORK_STEP_H_
