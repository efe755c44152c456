#include "storage/files/row_block.h"

#include <array>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "storage/files/file_limits.h"
#include "storage/files/key_filter.h"
#include "storage/word_varints.h"

namespace storage {
namespace {

// The number of bytes that WriteField() writes.
[[gnu::always_inline]] inline size_t FieldBytes(const FieldForm& form, int64_t number,
                                                size_t string_bytes) {
  switch (form.coding) {
    case FieldCoding::kNone:
      break;
    case FieldCoding::kVarint:
      return form.lead_bytes + VarintBytes(ToZigzag(number));
    case FieldCoding::kFixed64:
      return form.lead_bytes + sizeof(number);
    case FieldCoding::kWrappedVarint:
      return form.lead_bytes + 1 + sizeof(form.wrapping) + VarintBytes(ToZigzag(number));
    case FieldCoding::kString:
      return form.lead_bytes + VarintBytes(string_bytes) + string_bytes;
    case FieldCoding::kRest:
      return form.lead_bytes + string_bytes;
  }
  return form.lead_bytes;
}

// Reads all lists of a column, and adds the size of each row's field to `value_bytes`.
absl::Status VerifyColumn(const ColumnOutline& column, const BlockBody& body,
                          absl::Span<size_t> value_bytes) {
  const size_t rows = value_bytes.size();
  std::vector<uint16_t> forms(rows);
  std::vector<int64_t> numbers(rows);
  std::vector<absl::string_view> strings(column.strings ? rows : 0);
  if (column.forms.size() > 1) RETURN_IF_ERROR(column.ReadForms(body, forms.data()));
  if (column.strings) RETURN_IF_ERROR(column.strings->ReadAll(body, strings.data()));
  if (column.numbers) {
    RETURN_IF_ERROR(column.numbers->ReadAll(body, numbers.data()));
    for (const int64_t number : numbers) {
      if (number < column.numbers->min() || number > column.numbers->max()) return MalformedBlock();
    }
  }
  const FieldForm* const known = column.forms.data();
  for (size_t i = 0; i < rows; ++i) {
    const size_t string_bytes = strings.empty() ? 0 : strings[i].size();
    value_bytes[i] += FieldBytes(known[forms[i]], numbers[i], string_bytes);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::shared_ptr<const RowBlock>> RowBlock::Open(
    std::shared_ptr<const BlockOutline> outline, BlockBody::Fetch fetch,
    runtime::Timestamp timestamp, std::shared_ptr<const Places> places, ListsOfBlock lists) {
  auto block = std::make_shared<RowBlock>(std::move(outline), std::move(fetch), timestamp, lists);
  block->places_ = std::move(places);
  if (!block->places_ && block->outline().sections().size() > 1)
    RETURN_IF_ERROR(block->PlaceRows());
  return std::shared_ptr<const RowBlock>(std::move(block));
}

RowBlock::RowBlock(std::shared_ptr<const BlockOutline> outline, BlockBody::Fetch fetch,
                   runtime::Timestamp timestamp, ListsOfBlock lists)
    : outline_(std::move(outline)),
      body_(outline_->layout().pages.size(), std::move(fetch), lists),
      timestamp_(timestamp) {}

absl::Status RowBlock::PlaceRows() {
  const std::vector<SectionOutline>& sections = outline_->sections();
  std::array<uint16_t, kBlockRowsMax> numbers;
  RETURN_IF_ERROR(outline_->section_numbers().ReadBelow(sections.size(), body_, numbers.data()));
  Places places;
  places.of_rows.resize(rows());
  places.rows_of_sections.resize(sections.size());
  for (size_t i = 0; i < sections.size(); ++i) places.rows_of_sections[i].reserve(sections[i].rows);
  for (size_t row = 0; row < places.of_rows.size(); ++row) {
    std::vector<uint16_t>& own = places.rows_of_sections[numbers[row]];
    if (own.size() == sections[numbers[row]].rows) return MalformedBlock();
    places.of_rows[row] = {numbers[row], static_cast<uint16_t>(own.size())};
    own.push_back(static_cast<uint16_t>(row));
  }
  places_ = std::make_shared<const Places>(std::move(places));
  return absl::OkStatus();
}

absl::StatusOr<absl::string_view> RowBlock::ReadFields(absl::Span<const ColumnOutline> columns,
                                                       size_t position, std::string* buffer) const {
  size_t size = 0;
  for (const ColumnOutline& column : columns) {
    int64_t which = 0;
    if (column.forms.size() > 1 && !column.form_numbers.At(body_, position, &which))
      return body_.Error();
    if (static_cast<size_t>(which) >= column.forms.size()) return MalformedBlock();
    const FieldForm& form = column.forms[static_cast<size_t>(which)];
    int64_t number = 0;
    absl::string_view string;
    if (form.has_number() ? !column.numbers->At(body_, position, &number)
                          : form.has_string() && !column.strings->At(body_, position, &string)) {
      return body_.Error();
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
  return Search(0, rows(), key, &buffer);
}

absl::StatusOr<RowBlock::Found> RowBlock::LowerBoundFrom(size_t from, absl::string_view key,
                                                         std::string* buffer) const {
  for (size_t step = 1; from + step <= rows(); from += step, step *= 2) {
    const size_t row = from + step - 1;
    ASSIGN_OR_RETURN(const absl::string_view probed, ReadKey(row, buffer));
    const int order = probed.compare(key);
    if (order == 0) return Found{.row = row, .equal = true};
    if (order > 0) return Search(from, row, key, buffer);
  }
  return Search(from, rows(), key, buffer);
}

absl::StatusOr<RowBlock::Found> RowBlock::Search(size_t low, size_t high, absl::string_view key,
                                                 std::string* buffer) const {
  while (low < high) {
    const size_t middle = low + ((high - low) / 2);
    ASSIGN_OR_RETURN(const absl::string_view probed, ReadKey(middle, buffer));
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
  RETURN_IF_ERROR(body_.FetchAll());
  if (outline_->timestamps()) RETURN_IF_ERROR(outline_->timestamps()->VerifyBounds(body_));
  std::vector<std::vector<size_t>> value_bytes;
  for (const SectionOutline& section : outline_->sections()) {
    RETURN_IF_ERROR(section.keys.Verify(body_));
    std::vector<size_t>& of_section = value_bytes.emplace_back(section.rows);
    for (const ColumnOutline& column : section.columns)
      RETURN_IF_ERROR(VerifyColumn(column, body_, absl::MakeSpan(of_section)));
  }
  std::array<std::string, 2> key_buffers;
  absl::string_view previous;
  size_t bytes = 0;
  for (size_t row = 0; row < rows() && bytes <= outline_->row_bytes(); ++row) {
    ASSIGN_OR_RETURN(const absl::string_view key, ReadKey(row, &key_buffers[row % 2]));
    const Place place = PlaceOf(row);
    const size_t row_bytes = key.size() + value_bytes[place.section][place.position];
    if ((row > 0 && key <= previous) || row_bytes > kFileRowBytesMax ||
        !outline_->MayContain(HashForKeyFilter(key))) {
      return MalformedBlock();
    }
    previous = key;
    bytes += row_bytes;
  }
  return bytes == outline_->row_bytes() ? absl::OkStatus() : MalformedBlock();
}

}  // namespace storage
