// RowFileIterator: visits the rows of a row file, in either direction.
//
//   RowFileIterator it(file.get(), BlockCaching::kFill);
//   for (it.Seek(start); it.valid(); it.Next()) { ... it.key() ... it.value() ... }
//   RETURN_IF_ERROR(it.status());
//
// Guarantees:  keys come in order, even from a forged file. After an error the iterator stays
//              invalid. A value is rebuilt only when it is asked for.
// Cache:       with kFill, only pages of the block that a seek finds and of the next one enter it.
// Concurrency: one thread. The file must outlive the iterator.
#ifndef STORAGE_FILES_ROW_FILE_ITERATOR_H_
#define STORAGE_FILES_ROW_FILE_ITERATOR_H_

#include <array>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/row_block.h"
#include "storage/files/row_file.h"

namespace storage {

class RowFileIterator {
 public:
  RowFileIterator(const RowFile* file, BlockCaching caching) : file_(*file), caching_(caching) {}
  RowFileIterator(const RowFileIterator&) = delete;
  RowFileIterator& operator=(const RowFileIterator&) = delete;

  bool valid() const { return valid_; }
  const absl::Status& status() const { return status_; }

  // These go to the first row at or after `key`, and to the last row before it. `key` may be key().
  void Seek(absl::string_view key);
  void SeekBefore(absl::string_view key);
  void SeekToFirst() { Seek({}); }
  void SeekToLast();

  // All that follows needs a valid iterator. Its results last until the iterator moves.
  void Next();
  void Prev();
  absl::string_view key() const { return key_; }
  runtime::Timestamp timestamp() const { return timestamp_; }
  absl::StatusOr<absl::string_view> value() { return block_->ReadValue(row_, &value_buffer_); }

  // The current block, and the number of the current row in it.
  const std::shared_ptr<const RowBlock>& block() const { return block_; }
  size_t block_number() const { return block_number_; }
  size_t row() const { return row_; }

 private:
  // These return whether they have succeeded.
  bool Enter(size_t block_number);
  bool ReadRow(size_t row);
  bool Succeeds(const absl::Status& status);
  // Starts a seek in this block, which may be beyond the last one. Returns false if it is.
  bool BeginSeek(size_t block_number);

  const RowFile& file_;
  const BlockCaching caching_;
  absl::Status status_;
  bool valid_ = false;
  std::shared_ptr<const RowBlock> block_;
  size_t block_number_ = 0;
  size_t blocks_since_seek_ = 0;
  size_t row_ = 0;
  absl::string_view key_;
  runtime::Timestamp timestamp_;
  // Keys alternate between the buffers, so that each can be compared with the one before it.
  std::array<std::string, 2> key_buffers_;
  size_t key_buffer_ = 0;
  std::string value_buffer_;
};

}  // namespace storage

#endif  // STORAGE_FILES_ROW_FILE_ITERATOR_H_
