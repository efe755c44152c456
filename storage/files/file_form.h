// FileForm: the format of a row file, and whether it holds only history.
#ifndef STORAGE_FILES_FILE_FORM_H_
#define STORAGE_FILES_FILE_FORM_H_

#include <cstdint>

#include "runtime/base/time.h"

namespace storage {

// The numbers are stored.
enum class FileFormat : uint8_t {
  kWholeBlocks = 1,  // Level 3: the body of a block is read as a whole.
  kPages = 2,        // Level 4: it is read page by page.
};

struct FileForm {
  FileFormat format = FileFormat::kWholeBlocks;
  // Each row of a history file has a newer version at or below this timestamp. So no read at or
  // above it needs the file. Only kPages can store it.
  runtime::Timestamp replaced = runtime::Timestamp::Max();

  bool is_history() const { return replaced != runtime::Timestamp::Max(); }
  bool IsReplacedAt(runtime::Timestamp at) const { return is_history() && replaced <= at; }

  friend bool operator==(const FileForm&, const FileForm&) = default;
};

}  // namespace storage

#endif  // STORAGE_FILES_FILE_FORM_H_
