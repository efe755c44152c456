#include "sql/engine/exec/spill/column_store.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/block_file.h"
#include "sql/engine/exec/spill/kept_columns.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"

namespace sql {

namespace {

using StoredForm = ColumnValues::Form;

// A piece is this head, and then each column: its form, a flag for each row if it has nulls, and
// its other values.
struct PieceHead {
  uint32_t bytes = 0;
  uint32_t rows = 0;
};

absl::Status DamagedPiece() { return InternalError("rows are missing from a temporary file"); }

// Appends `value_of` each row as a `Number`, after their total size.
template <typename Number, typename ValueOf>
void AppendFixed(RowNumbers rows, const ValueOf& value_of, std::string* out) {
  storage::AppendVarint(rows.size() * sizeof(Number), out);
  out->resize(out->size() + (rows.size() * sizeof(Number)));
  char* next = out->data() + out->size() - (rows.size() * sizeof(Number));
  for (const uint32_t row : rows) {
    const auto number = static_cast<Number>(value_of[row]);
    std::memcpy(next, &number, sizeof(number));
    next += sizeof(number);
  }
}

void AppendStoredIntegers(ColumnView<int64_t> values, RowNumbers rows, std::string* out) {
  int64_t lost_bits = 0;
  for (const uint32_t row : rows) lost_bits |= values[row] ^ static_cast<int32_t>(values[row]);
  if (lost_bits == 0) return AppendFixed<int32_t>(rows, values, out);
  AppendFixed<int64_t>(rows, values, out);
}

void AppendStoredColumn(const ColumnValues& column, RowNumbers rows, MemoryBudget* budget,
                        std::string* out) {
  out->push_back(static_cast<char>(column.form()));
  AppendFixed<uint8_t>(column.has_nulls() ? rows : RowNumbers(), column.nulls(), out);
  std::vector<uint32_t> present;
  if (column.has_nulls()) {
    present.assign(rows.begin(), rows.end());
    std::erase_if(present, [&column](uint32_t row) { return column.is_null(row); });
    rows = present;
  }
  switch (column.form()) {
    case StoredForm::kNulls:
      return;
    case StoredForm::kBooleans:
      return AppendFixed<uint8_t>(rows, column.booleans(), out);
    case StoredForm::kReals:
      return AppendFixed<double>(rows, column.reals(), out);
    case StoredForm::kDecimals:
      out->push_back(static_cast<char>(column.scale()));
      AppendFixed<uint8_t>(column.has_own_scales() ? rows : RowNumbers(), column.own_scales(), out);
      [[fallthrough]];
    case StoredForm::kIntegers:
      return AppendStoredIntegers(column.integers(), rows, out);
    case StoredForm::kTexts:
      for (const uint32_t row : rows) storage::AppendBytes(column.texts()[row], out);
      return;
    case StoredForm::kDatums:
      for (const uint32_t row : rows) {
        const std::optional<size_t> pinned = budget->Pin(column.datums()[row]);
        storage::AppendVarint(pinned ? *pinned + 1 : 0, out);
        if (!pinned) AppendDatum(column.datums()[row], out);
      }
  }
}

// Reads one column of a piece into a builder.
class StoredColumnReader {
 public:
  StoredColumnReader(storage::Decoder* in, size_t rows, ColumnBuilder* out)
      : in_(*in), rows_(rows), out_(*out) {}

  absl::Status Read(const MemoryBudget& budget) {
    const auto form = static_cast<StoredForm>(in_.TakeByte());
    nulls_ = in_.TakeBytes();
    if (!nulls_.empty() && nulls_.size() != rows_) return DamagedPiece();
    present_ = rows_ - static_cast<size_t>(std::ranges::count(nulls_, 1));
    switch (form) {
      case StoredForm::kNulls:
        out_.AddNulls(rows_);
        return absl::OkStatus();
      case StoredForm::kBooleans:
        return ReadFixed<uint8_t>(in_.TakeBytes(),
                                  [this](uint8_t flag, size_t) { out_.AddBoolean(flag != 0); });
      case StoredForm::kReals:
        return ReadFixed<double>(in_.TakeBytes(),
                                 [this](double value, size_t) { out_.AddReal(value); });
      case StoredForm::kIntegers:
        return ReadIntegers([this](int64_t value, size_t) { out_.AddInteger(value); });
      case StoredForm::kDecimals:
        return ReadDecimals();
      case StoredForm::kTexts:
        ForEachValue([this](size_t) { out_.AddText(in_.TakeBytes()); });
        return absl::OkStatus();
      case StoredForm::kDatums:
        return ReadDatums(budget);
    }
    return DamagedPiece();
  }

 private:
  // Adds the nulls, and calls `add` with the number of each other value.
  template <typename Add>
  void ForEachValue(const Add& add) {
    for (size_t row = 0, value = 0; row < rows_; ++row) {
      if (!nulls_.empty() && nulls_[row] == 1) {
        out_.AddNulls(1);
      } else {
        add(value++);
      }
    }
  }

  template <typename Number, typename Add>
  absl::Status ReadFixed(absl::string_view bytes, const Add& add) {
    if (bytes.size() != present_ * sizeof(Number)) return DamagedPiece();
    ForEachValue([&](size_t i) {
      Number number{};
      std::memcpy(&number, bytes.data() + (i * sizeof(Number)), sizeof(Number));
      add(number, i);
    });
    return absl::OkStatus();
  }

  template <typename Add>
  absl::Status ReadIntegers(const Add& add) {
    const absl::string_view bytes = in_.TakeBytes();
    return bytes.size() == present_ * sizeof(int32_t) ? ReadFixed<int32_t>(bytes, add)
                                                      : ReadFixed<int64_t>(bytes, add);
  }

  absl::Status ReadDecimals() {
    const int scale = in_.TakeByte();
    const absl::string_view own = in_.TakeBytes();
    const auto is_valid = [scale](char each) { return static_cast<uint8_t>(each) <= scale; };
    if (scale > ColumnValues::kScaleMax || (!own.empty() && own.size() != present_) ||
        !std::ranges::all_of(own, is_valid)) {
      return DamagedPiece();
    }
    return ReadIntegers([&](int64_t value, size_t i) {
      if (own.empty()) return out_.AddScaled(value, scale);
      const int own_scale = static_cast<uint8_t>(own[i]);
      out_.AddScaled(value / kPowersOfTen[scale - own_scale], own_scale);
    });
  }

  absl::Status ReadDatums(const MemoryBudget& budget) {
    absl::Status error;
    ForEachValue([&](size_t) {
      if (const uint64_t number = in_.TakeVarint(); number > 0) {
        const Datum* const pinned = budget.Pinned(number - 1);
        return pinned != nullptr ? out_.Add(*pinned) : error.Update(DamagedPiece());
      }
      const absl::StatusOr<Datum> value = TakeDatum(&in_);
      return value.ok() ? out_.Add(*value) : error.Update(value.status());
    });
    return error;
  }

  storage::Decoder& in_;
  const size_t rows_;
  ColumnBuilder& out_;
  absl::string_view nulls_;
  size_t present_ = 0;  // The number of rows that are not null.
};

}  // namespace

ColumnStore::~ColumnStore() {
  for (const uint64_t block : blocks_) budget_.file().Free(block);
}

absl::Status ColumnStore::Add(ColumnSpan columns, RowNumbers rows) {
  width_ = columns.size();
  while (!rows.empty()) {
    const RowNumbers piece =
        rows.first(RowsThatFit(columns, rows, BlockFile::kBlockBytes, &budget_));
    rows.remove_prefix(piece.size());
    const size_t start = unwritten_.size();
    unwritten_.append(sizeof(PieceHead), '\0');
    for (const ColumnValuesPtr& column : columns)
      AppendStoredColumn(*column, piece, &budget_, &unwritten_);
    const size_t bytes = unwritten_.size() - start;
    if (bytes > UINT32_MAX) return InternalError("a row is too large for a temporary file");
    const PieceHead head{.bytes = static_cast<uint32_t>(bytes - sizeof(PieceHead)),
                         .rows = static_cast<uint32_t>(piece.size())};
    std::memcpy(unwritten_.data() + start, &head, sizeof(head));
    size_ += piece.size();
    bytes_ += bytes;
    piece_bytes_max_ = std::max(piece_bytes_max_, bytes);
    if (unwritten_.size() >= BlockFile::kBlockBytes)
      RETURN_IF_ERROR(WriteBlocks(BlockFile::kBlockBytes));
  }
  return absl::OkStatus();
}

absl::Status ColumnStore::WriteBlocks(size_t left) {
  absl::string_view rest = unwritten_;
  while (rest.size() >= left) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const absl::string_view part = rest.substr(0, BlockFile::kBlockBytes);
    ASSIGN_OR_RETURN(const uint64_t block, budget_.file().Write(part));
    blocks_.push_back(block);
    rest.remove_prefix(part.size());
  }
  unwritten_.erase(0, unwritten_.size() - rest.size());
  if (unwritten_.capacity() > 4 * BlockFile::kBlockBytes) unwritten_.shrink_to_fit();
  return absl::OkStatus();
}

absl::Status ColumnStore::Flush() {
  RETURN_IF_ERROR(WriteBlocks(1));
  unwritten_.shrink_to_fit();
  return absl::OkStatus();
}

absl::StatusOr<absl::string_view> ColumnStore::Reader::TakeBytes(size_t count) {
  while (buffer_.size() - taken_ < count) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (next_block_ == store_->blocks_.size()) return DamagedPiece();
    buffer_.erase(0, std::exchange(taken_, 0));
    const size_t length =
        std::min(BlockFile::kBlockBytes, store_->bytes_ - (next_block_ * BlockFile::kBlockBytes));
    buffer_.resize(buffer_.size() + length);
    RETURN_IF_ERROR(store_->budget_.file().Read(store_->blocks_[next_block_++],
                                                absl::MakeSpan(buffer_).last(length)));
  }
  taken_ += count;
  return absl::string_view(buffer_).substr(taken_ - count, count);
}

absl::StatusOr<ColumnBatch> ColumnStore::Reader::Next(size_t bytes) {
  std::vector<ColumnBuilder> builders;
  builders.reserve(store_->width_);
  size_t rows = 0;
  for (size_t read = 0; !done() && read <= bytes && rows < kColumnBatchRows;) {
    PieceHead head;
    ASSIGN_OR_RETURN(const absl::string_view head_bytes, TakeBytes(sizeof(head)));
    std::memcpy(&head, head_bytes.data(), sizeof(head));
    ASSIGN_OR_RETURN(const absl::string_view piece, TakeBytes(head.bytes));
    if (head.rows > store_->size_ - position_) return DamagedPiece();
    const size_t likely = std::min({head.rows * (1 + (bytes / (sizeof(head) + head.bytes))),
                                    store_->size_ - position_, kColumnBatchRows + head.rows});
    while (builders.size() < store_->width_) builders.emplace_back(likely);
    storage::Decoder in(piece);
    for (ColumnBuilder& builder : builders)
      RETURN_IF_ERROR(StoredColumnReader(&in, head.rows, &builder).Read(store_->budget_));
    if (in.failed() || !in.at_end()) return DamagedPiece();
    read += sizeof(head) + head.bytes;
    rows += head.rows;
    position_ += head.rows;
  }
  std::vector<ColumnValuesPtr> columns;
  columns.reserve(builders.size());
  for (ColumnBuilder& builder : builders) columns.push_back(ShareColumn(builder.Finish()));
  return ColumnBatch::Of(std::move(columns), rows);
}

}  // namespace sql
