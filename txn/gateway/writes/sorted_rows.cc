#include "txn/gateway/writes/sorted_rows.h"

#include <algorithm>
#include <iterator>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/coding.h"
#include "txn/gateway/writes/write_buffer.h"
#include "txn/shard/part.h"

namespace txn {

namespace {

// The transaction reads a whole block to find one of its rows.
constexpr runtime::Threshold kSortedBlockBytes{16 << 10, 48};

}  // namespace

absl::string_view SortedRows::Block::first_key() const {
  storage::Decoder decoder(records);
  return TakePartRecord(&decoder).key;
}

bool SortedRows::Add(absl::string_view key, absl::string_view value) {
  if (!empty() && key <= last_key()) return false;
  constexpr size_t kHeadBytes = 8;  // The kind and the two lengths.
  const size_t bytes = key.size() + value.size();
  if (empty() || blocks_.back().records.size() + kHeadBytes + bytes > kSortedBlockBytes) {
    blocks_.emplace_back().records.reserve(empty() ? 0 : kSortedBlockBytes);
  }
  Block& block = blocks_.back();
  block.last_key_at = AppendPartRecord({PartRecord::Kind::kRow, key, value}, &block.records);
  block.last_key_bytes = key.size();
  ++size_;
  row_bytes_ += bytes;
  row_bytes_max_ = std::max(row_bytes_max_, bytes);
  return true;
}

bool SortedRows::Append(SortedRows later) {
  if (!empty() && later.first_key() <= last_key()) return false;
  std::ranges::move(later.blocks_, std::back_inserter(blocks_));
  size_ += later.size_;
  row_bytes_ += later.row_bytes_;
  row_bytes_max_ = std::max(row_bytes_max_, later.row_bytes_max_);
  return true;
}

size_t SortedRows::buffer_bytes() const {
  return row_bytes_ + (size_ * WriteBuffer::kWriteOverhead);
}

absl::Status SortedRows::ForEach(
    absl::FunctionRef<absl::Status(absl::string_view, absl::string_view)> visit) const {
  for (const Block& block : blocks_) {
    for (storage::Decoder decoder(block.records); !decoder.at_end();) {
      const PartRecord row = TakePartRecord(&decoder);
      RETURN_IF_ERROR(visit(row.key, row.value));
    }
  }
  return absl::OkStatus();
}

}  // namespace txn
