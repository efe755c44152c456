#include "storage/files/row_file_iterator.h"

#include <algorithm>
#include <utility>

namespace storage {
namespace {

constexpr size_t kBlocksCachedAfterSeek = 2;

}  // namespace

bool RowFileIterator::Succeeds(const absl::Status& status) {
  if (status.ok()) return true;
  status_ = status;
  valid_ = false;
  return false;
}

bool RowFileIterator::Enter(size_t block_number) {
  const bool near_seek = blocks_since_seek_++ < kBlocksCachedAfterSeek;
  if (block_ != nullptr && block_number == block_number_) return true;
  auto read = file_.ReadBlock(block_number, near_seek ? caching_ : BlockCaching::kLeave);
  if (!Succeeds(read.status())) return false;
  block_ = *std::move(read);
  block_number_ = block_number;
  return true;
}

bool RowFileIterator::ReadRow(size_t row) {
  if (row >= block_->rows()) return Succeeds(MalformedBlock());
  key_buffer_ ^= 1;
  const absl::StatusOr<absl::string_view> read = block_->ReadKey(row, &key_buffers_[key_buffer_]);
  if (!read.ok()) return Succeeds(read.status());
  const absl::StatusOr<runtime::Timestamp> timestamp = block_->ReadTimestamp(row);
  if (!timestamp.ok()) return Succeeds(timestamp.status());
  key_ = *read;
  timestamp_ = *timestamp;
  row_ = row;
  valid_ = true;
  return true;
}

bool RowFileIterator::BeginSeek(size_t block_number) {
  valid_ = false;
  blocks_since_seek_ = 0;
  return status_.ok() && block_number < file_.blocks().size() && Enter(block_number);
}

void RowFileIterator::Seek(absl::string_view key) {
  if (!BeginSeek(file_.FindBlock(key))) return;
  const absl::StatusOr<RowBlock::Found> found = block_->LowerBound(key);
  if (Succeeds(found.status())) ReadRow(found->row);
}

void RowFileIterator::SeekBefore(absl::string_view key) {
  const std::vector<BlockEntry>& blocks = file_.blocks();
  const auto behind = std::ranges::lower_bound(blocks, key, {}, &BlockEntry::first_key);
  // Both subtractions wrap around if nothing is before the key.
  if (!BeginSeek(static_cast<size_t>(behind - blocks.begin()) - 1)) return;
  const absl::StatusOr<RowBlock::Found> found = block_->LowerBound(key);
  if (!Succeeds(found.status()) || !ReadRow(found->row - 1)) return;
  if (key_ >= key) Succeeds(MalformedBlock());
}

void RowFileIterator::SeekToLast() {
  if (BeginSeek(file_.blocks().size() - 1)) ReadRow(block_->rows() - 1);
}

void RowFileIterator::Next() {
  const absl::string_view before = key_;
  if (row_ + 1 < block_->rows()) {
    ReadRow(row_ + 1);
  } else {
    valid_ = block_number_ + 1 < file_.blocks().size() && Enter(block_number_ + 1) && ReadRow(0);
  }
  if (valid_ && key_ <= before) Succeeds(MalformedBlock());
}

void RowFileIterator::Prev() {
  const absl::string_view behind = key_;
  if (row_ > 0) {
    ReadRow(row_ - 1);
  } else {
    valid_ = block_number_ > 0 && Enter(block_number_ - 1) && ReadRow(block_->rows() - 1);
  }
  if (valid_ && key_ >= behind) Succeeds(MalformedBlock());
}

}  // namespace storage
