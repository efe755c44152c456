// What a batch does to the row files of a store. These are plain values, internal to storage/.
#ifndef STORAGE_STORE_EXTENTS_FILE_EDIT_H_
#define STORAGE_STORE_EXTENTS_FILE_EDIT_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "storage/key_range.h"

namespace storage {

class RowFile;
struct StoredFile;

// A row file in memory that is yet to be written to the disk, or turned into ordinary versions.
struct UnplacedFile {
  std::shared_ptr<const std::string> bytes;
  std::shared_ptr<const RowFile> reader;
  runtime::Timestamp adopted;
};

// Takes some keys out of the extents of one file, or of all files.
struct FileCut {
  KeyRange keys;
  std::optional<uint64_t> file = std::nullopt;
};

// The cuts apply first, and then the files are added.
struct FileEdit {
  std::vector<FileCut> cuts;
  std::vector<std::shared_ptr<const StoredFile>> added;  // They are on the disk, and synced.

  bool empty() const { return cuts.empty() && added.empty(); }
};

}  // namespace storage

#endif  // STORAGE_STORE_EXTENTS_FILE_EDIT_H_
