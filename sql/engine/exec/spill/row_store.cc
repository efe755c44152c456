#include "sql/engine/exec/spill/row_store.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/block_file.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"

namespace sql {

absl::Status RowStore::Add(Row row) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  spilled_ = spilled_ || memory_.ShouldSpill();
  if (spilled_) {
    constexpr size_t kLengthBytes = 3;  // The length prefix of a row that fits in a block.
    Encode(row);
    if (open_page_.size() + kLengthBytes + encoded_row_.size() > BlockFile::kBlockBytes) {
      RETURN_IF_ERROR(WritePage());
    }
    storage::AppendBytes(encoded_row_, &open_page_);
    ++open_rows_;
  } else {
    RETURN_IF_ERROR(memory_.Take(memory_.budget()->OwnBytesOf(row)));
    rows_.push_back(std::move(row));
  }
  ++size_;
  return open_page_.size() > BlockFile::kBlockBytes ? Flush() : absl::OkStatus();
}

// A row is its number of values, the values, and then the column and number of each pinned value.
void RowStore::Encode(const Row& row) {
  encoded_row_.clear();
  storage::AppendVarint(row.size(), &encoded_row_);
  std::string pinned;
  const Datum null;
  for (size_t column = 0; column < row.size(); ++column) {
    const std::optional<size_t> number = memory_.budget()->Pin(row[column]);
    AppendDatum(number ? null : row[column], &encoded_row_);
    if (!number) continue;
    storage::AppendVarint(column, &pinned);
    storage::AppendVarint(*number, &pinned);
  }
  encoded_row_ += pinned;
}

absl::Status RowStore::WritePage() {
  if (open_rows_ == 0) return absl::OkStatus();
  const Page page{
      .first_row = size_ - open_rows_, .first_block = blocks_.size(), .bytes = open_page_.size()};
  for (size_t at = 0; at < page.bytes; at += BlockFile::kBlockBytes) {
    const absl::string_view part = absl::string_view(open_page_).substr(at, BlockFile::kBlockBytes);
    ASSIGN_OR_RETURN(const uint64_t block, memory_.budget()->file().Write(part));
    blocks_.push_back(block);
  }
  pages_.push_back(page);
  open_page_.clear();
  open_rows_ = 0;
  return absl::OkStatus();
}

absl::Status RowStore::Flush() {
  RETURN_IF_ERROR(WritePage());
  std::string().swap(open_page_);
  std::string().swap(encoded_row_);
  return absl::OkStatus();
}

void RowStore::Clear() {
  for (const uint64_t block : blocks_) memory_.budget()->file().Free(block);
  blocks_.clear();
  pages_.clear();
  rows_.clear();
  open_page_.clear();
  size_ = open_rows_ = 0;
  spilled_ = false;
  taker_.Reset();
  memory_.GiveAll();
}

void RowStore::Rewind() {
  Clear();
  ClearBuffer(&rows_);
  // Only a store that has spilled has used the other buffers.
  if (encoded_row_.empty() && pages_.capacity() == 0) return;
  ClearBuffer(&pages_);
  ClearBuffer(&blocks_);
  ClearBuffer(&open_page_);
  ClearBuffer(&encoded_row_);
  taker_.Rewind();
}

void RowStore::Reader::Rewind() {
  ClearBuffer(&encoded_);
  ClearBuffer(&page_);
  ClearBuffer(&row_);
}

absl::StatusOr<Row> RowStore::Take(size_t index) {
  if (index < rows_.size()) return std::move(rows_[index]);
  RETURN_IF_ERROR(taker_.Decode(index).status());
  return std::move(taker_.row_);
}

absl::StatusOr<std::vector<Row>> RowStore::TakeBatch(size_t* next) {
  return CollectBatch(size_ - *next, [&] { return Take((*next)++); });
}

absl::StatusOr<const Row*> RowStore::Reader::Decode(size_t index) {
  if (index < first_row_ || index >= first_row_ + encoded_.size())
    RETURN_IF_ERROR(LoadPageOf(index));
  storage::Decoder in(encoded_[index - first_row_]);
  row_.resize(std::min<size_t>(in.TakeVarint(), page_.size()));
  for (Datum& value : row_) {
    ASSIGN_OR_RETURN(value, TakeDatum(&in));
  }
  while (!in.at_end()) {
    const size_t column = in.TakeVarint();
    const Datum* const value = store_.memory_.budget()->Pinned(in.TakeVarint());
    if (in.failed() || value == nullptr || column >= row_.size())
      return InternalError("a row in a temporary file names a missing value");
    row_[column] = *value;
  }
  return &row_;
}

absl::Status RowStore::Reader::LoadPageOf(size_t index) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  encoded_.clear();
  first_row_ = store_.size_ - store_.open_rows_;
  if (index >= first_row_) {
    page_ = store_.open_page_;
  } else {
    const Page& page =
        *std::prev(std::ranges::upper_bound(store_.pages_, index, {}, &Page::first_row));
    first_row_ = page.first_row;
    page_.resize(page.bytes);
    BlockFile& file = store_.memory_.budget()->file();
    for (size_t at = 0, i = page.first_block; at < page.bytes; at += BlockFile::kBlockBytes, ++i) {
      RETURN_IF_ERROR(
          file.Read(store_.blocks_[i], absl::MakeSpan(page_).subspan(at, BlockFile::kBlockBytes)));
    }
  }
  storage::Decoder in(page_);
  while (!in.at_end() && !in.failed()) encoded_.push_back(in.TakeBytes());
  if (in.failed() || index >= first_row_ + encoded_.size()) {
    return InternalError("a row is missing from a temporary file");
  }
  return absl::OkStatus();
}

}  // namespace sql
