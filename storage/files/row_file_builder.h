// RowFileBuilder: makes a row file in memory, from rows and from the blocks of other files.
//
//   RowFileBuilder builder({.cutter = cutter});
//   RETURN_IF_ERROR(builder.Add(key, value));
//   std::string file = builder.Finish();
//
// Guarantees:  any key and any value come back exactly. The same calls give the same bytes, with
//              one version of the compression library. A call that fails adds nothing.
// Level:       the caller must not store or send a row file below level 3, nor one of format 2
//              below level 4.
// Concurrency: one thread at a time. Only AddBlock() touches a disk.
#ifndef STORAGE_FILES_ROW_FILE_BUILDER_H_
#define STORAGE_FILES_ROW_FILE_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/block_builder.h"
#include "storage/files/builder_options.h"
#include "storage/files/file_form.h"
#include "storage/files/file_index.h"
#include "storage/files/file_limits.h"
#include "storage/files/row_cutter.h"
#include "storage/files/row_file.h"
#include "storage/key_range.h"

namespace storage {

class RowFileBuilder {
 public:
  using Options = BuilderOptions;

  explicit RowFileBuilder(Options options, FileForm form = {});

  // Fails with INVALID_ARGUMENT unless the key is after all earlier ones, and FitsInRowFile().
  absl::Status Add(absl::string_view key, absl::string_view value,
                   runtime::Timestamp timestamp = kNoTimestamp);
  // Copies a block without decoding it. Its rows keep the timestamps that they have in `file`,
  // including that of an adoption. Its keys must be after all earlier ones, and the two files must
  // have the same form.
  absl::Status AddBlock(const RowFile& file, size_t number);
  // Makes this a history file, whose FileForm::replaced is at least `at`. It must have format 2.
  void NoteReplaced(runtime::Timestamp at);

  uint64_t rows() const { return rows_; }
  bool empty() const { return rows_ == 0; }
  const Key& last_key() const { return last_key_; }
  // The size of the file so far, with an estimate for the unfinished block.
  uint64_t bytes() const { return taken_bytes_ + blocks_.size() + block_.weight() + index_.size(); }

  // Returns the next bytes of the file that are final, so that a large file need not be in memory.
  std::string TakeBytes();
  // Returns all bytes that have not been taken. Call it once, at the end.
  std::string Finish();

 private:
  void FinishBlock();
  void AppendBlock(absl::string_view head, absl::string_view body, BlockEntry entry);

  size_t block_rows_;
  FileForm form_;
  BlockBuilder block_;
  // These three describe the unfinished block.
  Key first_key_;
  runtime::Timestamp oldest_;
  runtime::Timestamp newest_;
  Key last_key_;
  uint64_t rows_ = 0;
  uint64_t taken_bytes_ = 0;
  std::string blocks_;
  std::string index_;
};

}  // namespace storage

#endif  // STORAGE_FILES_ROW_FILE_BUILDER_H_
