#include "storage/files/row_file_builder.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"

namespace storage {
namespace {

size_t SharedFrontBytes(absl::string_view a, absl::string_view b) {
  constexpr size_t kWord = sizeof(uint64_t);
  const size_t size = std::min(a.size(), b.size());
  size_t shared = 0;
  while (shared + kWord <= size && std::memcmp(&a[shared], &b[shared], kWord) == 0) shared += kWord;
  while (shared < size && a[shared] == b[shared]) ++shared;
  return shared;
}

absl::Status FileKeysOutOfOrder() {
  return absl::InvalidArgumentError("the keys of a row file must ascend");
}

}  // namespace

RowFileBuilder::RowFileBuilder(Options options, FileForm form)
    : block_rows_(options.block_rows), form_(form), block_(options.cutter, form.format) {
  CHECK(block_rows_ >= 1 && block_rows_ <= kBlockRowsMax) << block_rows_ << " rows in a block";
}

absl::Status RowFileBuilder::Add(absl::string_view key, absl::string_view value,
                                 runtime::Timestamp timestamp) {
  if (!FitsInRowFile(key, value))
    return absl::InvalidArgumentError("a row is too large for a file");
  const size_t shared = SharedFrontBytes(key, last_key_);
  const bool ascends =
      shared < key.size() &&
      (shared == last_key_.size() || std::char_traits<char>::lt(last_key_[shared], key[shared]));
  if (!empty() && !ascends) return FileKeysOutOfOrder();
  // All rows of a block wait for the timestamp of an adoption, or none does.
  if ((timestamp == kNoTimestamp) != (oldest_ == kNoTimestamp)) FinishBlock();
  while (!block_.Add(key, shared, value, timestamp)) FinishBlock();
  if (block_.rows() == 1) {
    first_key_.assign(key.data(), key.size());
    oldest_ = newest_ = timestamp;
  }
  oldest_ = std::min(oldest_, timestamp);
  newest_ = std::max(newest_, timestamp);
  last_key_.assign(key.data(), key.size());
  ++rows_;
  if (block_.rows() == block_rows_ || block_.is_full()) FinishBlock();
  return absl::OkStatus();
}

absl::Status RowFileBuilder::AddBlock(const RowFile& file, size_t number) {
  const BlockEntry& entry = file.blocks()[number];
  if (file.form().format != form_.format) {
    return absl::InvalidArgumentError("the row files differ in format");
  }
  if (!empty() && entry.first_key <= last_key_) return FileKeysOutOfOrder();
  ASSIGN_OR_RETURN(const BlockBytes block, file.ReadStoredBlock(number));
  FinishBlock();
  AppendBlock(block.head, block.body, entry);
  last_key_.assign(entry.last_key.data(), entry.last_key.size());
  rows_ += entry.rows;
  return absl::OkStatus();
}

void RowFileBuilder::NoteReplaced(runtime::Timestamp at) {
  CHECK(form_.format == FileFormat::kPages);
  form_.replaced = form_.is_history() ? std::max(form_.replaced, at) : at;
}

void RowFileBuilder::FinishBlock() {
  if (block_.rows() == 0) return;
  const BlockEntry entry = {.first_key = first_key_,
                            .last_key = last_key_,
                            .oldest = oldest_,
                            .newest = newest_,
                            .rows = block_.rows(),
                            .row_bytes = block_.row_bytes()};
  const BlockBytes block = block_.Finish();
  AppendBlock(block.head, block.body, entry);
}

void RowFileBuilder::AppendBlock(absl::string_view head, absl::string_view body, BlockEntry entry) {
  CHECK(head.size() <= kBlockPartBytesMax && body.size() <= kBlockPartBytesMax);
  entry.head_bytes = head.size();
  entry.body_bytes = body.size();
  entry.checksum = ReadFixed32(&head[head.size() - sizeof(entry.checksum)]);
  AppendBlockEntry(entry, &index_);
  blocks_.append(head.data(), head.size()).append(body.data(), body.size());
}

std::string RowFileBuilder::TakeBytes() {
  taken_bytes_ += blocks_.size();
  return std::exchange(blocks_, {});
}

std::string RowFileBuilder::Finish() {
  FinishBlock();
  FinishFileIndex(form_, &index_);
  blocks_ += std::exchange(index_, {});
  return TakeBytes();
}

}  // namespace storage
