#include "storage/store/extents/overlapping_rows.h"

#include "runtime/base/status_macros.h"
#include "storage/store/extents/file_opener.h"

namespace storage {

absl::StatusOr<bool> OverlappingRows::Overrides(absl::string_view key,
                                                runtime::Timestamp timestamp) {
  if (timestamp > file_.blocks()[number_].newest) return false;
  if (block_ == nullptr) {
    ASSIGN_OR_RETURN(block_, file_.ReadBlock(number_, BlockCaching::kFill));
  }
  RowBlock::Found found{.row = next_};
  if (next_ < block_->rows()) {
    ASSIGN_OR_RETURN(const absl::string_view expected, block_->ReadKey(next_, &buffer_));
    found.equal = expected == key;
  }
  if (!found.equal) {
    ASSIGN_OR_RETURN(found, block_->LowerBound(key));
  }
  next_ = found.row;
  if (!found.equal) return false;
  const runtime::Timestamp own = block_->TimestampOf(next_++);
  return timestamp <= own && own <= at_;
}

absl::StatusOr<bool> OverlappingRows::Read(const RowFile& other, const KeyRange& keys,
                                           size_t count_max, std::vector<LooseVersion>* loose) {
  const std::vector<BlockEntry>& entries = other.blocks();
  std::string key_buffer;
  std::string value_buffer;
  for (size_t number = other.FindBlock(keys.start);
       number < entries.size() && entries[number].first_key < keys.end; ++number) {
    ASSIGN_OR_RETURN(const auto block, other.ReadBlock(number, BlockCaching::kFill));
    ASSIGN_OR_RETURN(const RowSpan span, RowsWithin(*block, entries[number], keys));
    for (size_t row = span.begin; row < span.end; ++row) {
      ASSIGN_OR_RETURN(const absl::string_view key, block->ReadKey(row, &key_buffer));
      const runtime::Timestamp timestamp = block->TimestampOf(row);
      ASSIGN_OR_RETURN(const bool is_overridden, Overrides(key, timestamp));
      if (is_overridden) {
        ++overridden_;
        continue;
      }
      ASSIGN_OR_RETURN(const absl::string_view value, block->ReadValue(row, &value_buffer));
      loose_bytes_ += key.size() + value.size();
      if (loose->size() >= count_max || loose_bytes_ > kLooseBytesMax) return false;
      loose->push_back({Key(key), {timestamp, std::string(value)}});
    }
  }
  return true;
}

}  // namespace storage
