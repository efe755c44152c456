// BlockFile: the temporary file of one statement, divided into blocks that its steps share.
//
// A statement thus needs one descriptor, however many runs and partitions it has. Freed blocks are
// reused. Errors are SQL errors: 53100 for a full disk, 53000 for too many files, otherwise 58030.
#ifndef SQL_ENGINE_EXEC_SPILL_BLOCK_FILE_H_
#define SQL_ENGINE_EXEC_SPILL_BLOCK_FILE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/world/scratch.h"

namespace sql {

class BlockFile {
 public:
  static constexpr size_t kBlockBytes = 16 << 10;

  // The first Write() creates the file in `space`.
  explicit BlockFile(runtime::ScratchSpace* space) : space_(*space) {}

  // Stores at most kBlockBytes in a free block, and returns its number.
  absl::StatusOr<uint64_t> Write(absl::string_view bytes);
  absl::Status Read(uint64_t block, absl::Span<char> bytes);
  void Free(uint64_t block) { free_.push_back(block); }

  uint64_t bytes() const { return blocks_ * kBlockBytes; }

 private:
  runtime::ScratchSpace& space_;
  std::unique_ptr<runtime::ScratchFile> file_;
  uint64_t blocks_ = 0;
  std::vector<uint64_t> free_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_BLOCK_FILE_H_
