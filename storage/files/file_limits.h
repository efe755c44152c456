// The limits of row files. Builders keep within them, and readers refuse what exceeds them.
#ifndef STORAGE_FILES_FILE_LIMITS_H_
#define STORAGE_FILES_FILE_LIMITS_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"

namespace storage {

// The largest row, as its key and its value together. Larger rows stay in LevelDB.
inline constexpr size_t kFileRowBytesMax = 256 << 10;
inline bool FitsInRowFile(absl::string_view key, absl::string_view value) {
  return key.size() + value.size() <= kFileRowBytesMax;
}

inline constexpr size_t kBlockRowsMax = 2048;
inline constexpr size_t kBlockSectionsMax = 16;
inline constexpr size_t kSectionColumnsMax = 8192;
// The size of all keys and values of a block.
inline constexpr size_t kBlockRowBytesMax = 2 << 20;
// The size of a block's head, and that of its body.
inline constexpr size_t kBlockPartBytesMax = 8 << 20;

// A row with this timestamp gets the one at which its file is adopted.
inline constexpr runtime::Timestamp kNoTimestamp = runtime::Timestamp::Min();

}  // namespace storage

#endif  // STORAGE_FILES_FILE_LIMITS_H_
