// The end of a row file: the index of its blocks, and the footer that locates and guards it.
//
// Format: docs/formats.md, "Row files".
#ifndef STORAGE_FILES_FILE_INDEX_H_
#define STORAGE_FILES_FILE_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/file_form.h"

namespace storage {

inline constexpr size_t kRowFileFooterBytes = 24;

// What the index says about a block.
struct BlockEntry {
  absl::string_view first_key = {};
  absl::string_view last_key = {};
  runtime::Timestamp oldest = {};
  runtime::Timestamp newest = {};
  size_t rows = 0;
  size_t row_bytes = 0;  // The size of its keys and values.
  uint64_t offset = 0;   // It is not stored, since blocks follow each other.
  size_t head_bytes = 0;
  size_t body_bytes = 0;
  uint32_t checksum = 0;
};

void AppendBlockEntry(const BlockEntry& entry, std::string* index);
// Makes an index of the entries, and appends the footer.
void FinishFileIndex(const FileForm& form, std::string* index);

// Returns the size of the index and the footer together, as the footer claims it.
absl::StatusOr<uint64_t> FileIndexBytes(absl::string_view footer, uint64_t file_bytes);
// Parses those bytes, to which the entries point. Fails with FAILED_PRECONDITION for an intact file
// of a later format, and otherwise with DATA_LOSS.
absl::StatusOr<std::vector<BlockEntry>> ParseFileIndex(absl::string_view index, uint64_t file_bytes,
                                                       FileForm* form = nullptr);

}  // namespace storage

#endif  // STORAGE_FILES_FILE_INDEX_H_
