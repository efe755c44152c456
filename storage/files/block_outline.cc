#include "storage/files/block_outline.h"

#include <algorithm>

#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/files/file_limits.h"
#include "storage/files/key_filter.h"

namespace storage {
namespace {

constexpr size_t kBlockChecksumBytes = sizeof(uint32_t);

FieldForm TakeFieldForm(HeadReader* head) {
  FieldForm form;
  form.coding =
      static_cast<FieldCoding>(head->TakeCount(0, static_cast<size_t>(FieldCoding::kRest)));
  form.lead_bytes = static_cast<uint8_t>(head->TakeCount(0, kFieldLeadBytesMax));
  for (size_t i = 0; i < form.lead_bytes; ++i) form.lead |= uint64_t{head->TakeByte()} << (8 * i);
  if (form.coding == FieldCoding::kWrappedVarint)
    form.wrapping = static_cast<uint16_t>(head->TakeCount(0, UINT16_MAX));
  return form;
}

void TakeColumnOutline(size_t rows, size_t tag_min, HeadReader* head, ColumnOutline* column) {
  column->tag = static_cast<uint32_t>(head->TakeCount(tag_min, UINT32_MAX));
  column->forms.resize(head->TakeCount(1, rows));
  for (FieldForm& form : column->forms) form = TakeFieldForm(head);
  column->form_numbers =
      column->forms.size() > 1 ? PackedIntegers(rows, head) : PackedIntegers(rows);
  if (std::ranges::any_of(column->forms, &FieldForm::has_number))
    column->numbers.emplace(rows, head);
  if (std::ranges::any_of(column->forms, &FieldForm::has_string))
    column->strings.emplace(rows, head);
}

}  // namespace

const ColumnOutline* SectionOutline::FindColumn(uint32_t tag) const {
  const auto found = std::ranges::lower_bound(columns, tag, {}, &ColumnOutline::tag);
  return found != columns.end() && found->tag == tag ? &*found : nullptr;
}

absl::StatusOr<std::shared_ptr<const BlockOutline>> BlockOutline::Parse(std::string head) {
  const auto outline = std::make_shared<BlockOutline>(std::move(head));
  const absl::string_view bytes = outline->head_;
  if (bytes.size() < kBlockChecksumBytes ||
      MaskCrc32c(Crc32c(bytes.substr(0, bytes.size() - kBlockChecksumBytes))) !=
          outline->head_checksum()) {
    return absl::DataLossError("the head of a block of a row file does not match its checksum");
  }
  HeadReader reader(bytes.substr(0, bytes.size() - kBlockChecksumBytes));
  outline->Read(&reader);
  if (!reader.ok() || !reader.at_end()) return MalformedBlock();
  return std::shared_ptr<const BlockOutline>(outline);
}

void BlockOutline::Read(HeadReader* head) {
  rows_ = head->TakeCount(1, kBlockRowsMax);
  row_bytes_ = head->TakeCount(0, kBlockRowBytesMax);
  filter_ = head->TakeBytes();
  head->Require(!filter_.empty() && filter_.size() % kKeyFilterLineBytes == 0);
  if (head->TakeCount(0, 1) == 1) timestamps_.emplace(rows_, head);
  const size_t section_count = head->TakeCount(1, kBlockSectionsMax);
  section_numbers_ = section_count > 1 ? PackedIntegers(rows_, head) : PackedIntegers(rows_);
  sections_.reserve(section_count);
  size_t rows_left = rows_;
  while (sections_.size() < section_count) {
    const size_t count = head->TakeCount(1, rows_left);
    if (!head->ok()) return;
    rows_left -= count;
    sections_.push_back({.rows = count, .keys = PackedKeys(count, head)});
    std::vector<ColumnOutline>& columns = sections_.back().columns;
    columns.resize(head->TakeCount(1, kSectionColumnsMax));
    size_t tag_min = 0;
    for (ColumnOutline& column : columns) {
      TakeColumnOutline(count, tag_min, head, &column);
      tag_min = size_t{column.tag} + 1;
    }
  }
  head->Require(rows_left == 0);
  layout_ = head->TakeLayout();
}

bool BlockOutline::MayContain(uint64_t hash) const { return KeyFilterMayContain(filter_, hash); }

uint32_t BlockOutline::head_checksum() const {
  return ReadFixed32(head_.data() + head_.size() - kBlockChecksumBytes);
}

size_t BlockOutline::MemoryBytes() const {
  size_t bytes = sizeof(*this) + head_.capacity() + (layout_.pages.capacity() * sizeof(PageEntry)) +
                 (layout_.slices.capacity() * sizeof(StoredBytes));
  for (const SectionOutline& section : sections_) {
    bytes += sizeof(section) + section.keys.MemoryBytes();
    for (const ColumnOutline& column : section.columns)
      bytes += sizeof(column) + (column.forms.size() * sizeof(FieldForm));
  }
  return bytes;
}

}  // namespace storage
