#include "storage/files/row_block.h"

#include <array>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/crc32c.h"
#include "storage/files/file_limits.h"
#include "storage/files/key_filter.h"

namespace storage {

absl::StatusOr<std::shared_ptr<const RowBlock>> RowBlock::Open(
    std::shared_ptr<const BlockOutline> outline, std::string body, runtime::Timestamp timestamp) {
  if (body.size() != outline->body_bytes() ||
      MaskCrc32c(Crc32c(body)) != outline->body_checksum()) {
    return absl::DataLossError("the body of a block of a row file does not match its checksum");
  }
  const auto block = std::make_shared<RowBlock>(std::move(outline), std::move(body), timestamp);
  if (block->outline().sections().size() > 1) RETURN_IF_ERROR(block->PlaceRows());
  return std::shared_ptr<const RowBlock>(block);
}

RowBlock::RowBlock(std::shared_ptr<const BlockOutline> outline, std::string body,
                   runtime::Timestamp timestamp)
    : outline_(std::move(outline)),
      body_(std::move(body), outline_->pages()),
      timestamp_(timestamp) {}

absl::Status RowBlock::PlaceRows() {
  const std::vector<SectionOutline>& sections = outline_->sections();
  std::array<uint16_t, kBlockRowsMax> numbers;
  RETURN_IF_ERROR(outline_->section_numbers().ReadBelow(sections.size(), body_, numbers.data()));
  places_.resize(rows());
  rows_of_sections_.resize(sections.size());
  for (size_t i = 0; i < sections.size(); ++i) rows_of_sections_[i].reserve(sections[i].rows);
  for (size_t row = 0; row < places_.size(); ++row) {
    std::vector<uint16_t>& own = rows_of_sections_[numbers[row]];
    if (own.size() == sections[numbers[row]].rows) return MalformedBlock();
    places_[row] = {numbers[row], static_cast<uint16_t>(own.size())};
    own.push_back(static_cast<uint16_t>(row));
  }
  return absl::OkStatus();
}

runtime::Timestamp RowBlock::oldest() const {
  return outline_->timestamps() ? runtime::Timestamp(outline_->timestamps()->min()) : timestamp_;
}

runtime::Timestamp RowBlock::newest() const {
  return outline_->timestamps() ? runtime::Timestamp(outline_->timestamps()->max()) : timestamp_;
}

absl::StatusOr<absl::string_view> RowBlock::ReadFields(absl::Span<const ColumnOutline> columns,
                                                       size_t position, std::string* buffer) const {
  size_t size = 0;
  for (const ColumnOutline& column : columns) {
    const size_t forms = column.forms.size();
    const auto which =
        forms == 1 ? 0 : static_cast<size_t>(column.form_numbers.At(body_, position));
    if (which >= forms) return MalformedBlock();
    const FieldForm& form = column.forms[which];
    int64_t number = 0;
    absl::string_view string;
    if (form.has_number()) {
      number = column.numbers->At(body_, position);
    } else if (form.has_string() && !column.strings->At(body_, position, &string)) {
      return MalformedBlock();
    }
    if (columns.size() == 1 && form.coding == FieldCoding::kRest && form.lead_bytes == 0)
      return string;
    if (const size_t room = size + string.size() + kFieldRoom; buffer->size() < room)
      buffer->resize(room + kFieldRoom);
    char* const start = buffer->data();
    size = static_cast<size_t>(WriteField(form, number, string, start + size) - start);
  }
  return absl::string_view(buffer->data(), size);
}

absl::StatusOr<RowBlock::Found> RowBlock::LowerBound(absl::string_view key) const {
  std::string buffer;
  size_t low = 0;
  size_t high = rows();
  while (low < high) {
    const size_t middle = low + ((high - low) / 2);
    ASSIGN_OR_RETURN(const absl::string_view probed, ReadKey(middle, &buffer));
    const int order = probed.compare(key);
    if (order == 0) return Found{.row = middle, .equal = true};
    if (order < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return Found{.row = low};
}

absl::Status RowBlock::Verify() const {
  if (outline_->timestamps() && !outline_->timestamps()->KeepsBounds(body_))
    return MalformedBlock();
  for (const SectionOutline& section : outline_->sections()) RETURN_IF_ERROR(VerifyLists(section));
  std::array<std::string, 2> key_buffers;
  std::string value_buffer;
  absl::string_view previous;
  size_t bytes = 0;
  for (size_t row = 0; row < rows() && bytes <= outline_->row_bytes(); ++row) {
    ASSIGN_OR_RETURN(const absl::string_view key, ReadKey(row, &key_buffers[row % 2]));
    ASSIGN_OR_RETURN(const absl::string_view value, ReadValue(row, &value_buffer));
    if ((row > 0 && key <= previous) || !FitsInRowFile(key, value) ||
        !outline_->MayContain(HashForKeyFilter(key))) {
      return MalformedBlock();
    }
    previous = key;
    bytes += key.size() + value.size();
  }
  return bytes == outline_->row_bytes() ? absl::OkStatus() : MalformedBlock();
}

absl::Status RowBlock::VerifyLists(const SectionOutline& section) const {
  RETURN_IF_ERROR(section.keys.Verify(body_));
  std::vector<absl::string_view> strings(section.rows);
  for (const ColumnOutline& column : section.columns) {
    if (column.numbers && !column.numbers->KeepsBounds(body_)) return MalformedBlock();
    if (column.strings) RETURN_IF_ERROR(column.strings->ReadAll(body_, strings.data()));
  }
  return absl::OkStatus();
}

size_t RowBlock::MemoryBytes() const {
  return sizeof(*this) + outline_->MemoryBytes() + body_.MemoryBytes() +
         (places_.size() * (sizeof(Place) + sizeof(uint16_t)));
}

}  // namespace storage
