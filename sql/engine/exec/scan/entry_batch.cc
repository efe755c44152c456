#include "sql/engine/exec/scan/entry_batch.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/scan/block_columns.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/rows/column_coding.h"

namespace sql {
namespace {

// Reading one value of a block costs about as much as this number of values of a whole column.
constexpr size_t kSingleValueCost = 64;
// A batch with less than this share of a section's rows reads its strings one by one, and so
// fetches only their pages.
constexpr size_t kWholeStringsShare = 4;

// Adds the reader's current column. Most values need no Datum on the way.
absl::Status AddStoredValue(const Type& type, ColumnReader* reader, ColumnBuilder* builder) {
  int scale = 0;
  if (const std::optional<int64_t> number = reader->TakeShortNumeric(type, &scale)) {
    builder->AddScaled(*number, scale);
  } else if (const absl::string_view text = reader->TakeLongText(type, 0); !text.empty()) {
    AddPaddedText(type, text, builder);
  } else {
    Datum value;
    RETURN_IF_ERROR(reader->Take(type, &value));
    builder->Add(value);
  }
  return absl::OkStatus();
}

}  // namespace

EntryLayout::EntryLayout(const Table& table, const IndexCodec* index,
                         const std::vector<size_t>& columns)
    : codec(*index), keys(index, {}), blocks(index) {
  size_t growth = 1;
  slots.reserve(columns.size());
  for (const size_t position : columns) {
    const Column& column = table.columns[position];
    slots.push_back({.position = position,
                     .column = &column,
                     .in_key = index->IsInKey(position),
                     .missing = index->Covers({position}) ? column.missing : Datum()});
    growth += PaddedLengthOf(column.type) + column.missing.bytes() - sizeof(Datum);
  }
  rows_max = std::clamp<size_t>(kBatchBytes / growth, 1, kColumnBatchRows);
}

// --- Collecting ---

void EntryBatch::Add(EntryView entry) {
  const absl::StatusOr<bool> own = layout_.keys.Decode(entry.key, entry.value, &row_);
  if (!own.value_or(true)) return;
  malformed_.Update(own.status());
  sources_.push_back(kSingle | static_cast<uint32_t>(singles_.size()));
  singles_.push_back({bytes_.size(), entry.key.size(), entry.value.size()});
  if (entry.key.size() + entry.value.size() >= kSingleBytesMax) {
    large_ = entry;
    return;
  }
  bytes_.append(entry.key.data(), entry.key.size());
  bytes_.append(entry.value.data(), entry.value.size());
}

absl::Status EntryBatch::Enter(std::shared_ptr<const storage::RowBlock> block) {
  block_ = std::move(block);
  section_ = nullptr;
  has_several_sections_ = false;
  own_.clear();
  section_columns_.assign(layout_.slots.size(), nullptr);
  for (const storage::SectionOutline& section : block_->outline().sections()) {
    if (layout_.blocks.ShareOf(section) != BlockDecoder::Share::kAll) {
      RETURN_IF_ERROR(layout_.blocks.Select(*block_, section, &positions_));
      if (positions_.empty()) continue;
      if (positions_.size() < section.rows) {
        own_.assign(section.rows, 0);
        for (const uint16_t position : positions_) own_[position] = 1;
      }
    }
    has_several_sections_ = section_ != nullptr;
    section_ = &section;
  }
  return absl::OkStatus();
}

absl::Status EntryBatch::AddFromBlock(absl::Span<const uint16_t> rows) {
  if (section_ == nullptr) return absl::OkStatus();
  const std::vector<storage::SectionOutline>& sections = block_->outline().sections();
  if (has_several_sections_) {
    for (const uint16_t row : rows) {
      ASSIGN_OR_RETURN(const absl::string_view key, block_->ReadKey(row, &key_));
      if (!layout_.codec.Has(key)) continue;
      ASSIGN_OR_RETURN(const absl::string_view value, block_->ReadValue(row, &value_));
      sources_.push_back(kSingle | static_cast<uint32_t>(singles_.size()));
      singles_.push_back({bytes_.size(), key.size(), value.size()});
      bytes_.append(key.data(), key.size()).append(value.data(), value.size());
    }
  } else if (sections.size() == 1 && own_.empty()) {
    sources_.insert(sources_.end(), rows.begin(), rows.end());
  } else {
    for (const uint16_t row : rows) {
      const storage::RowBlock::Place place = block_->PlaceOf(row);
      if (&sections[place.section] == section_ && (own_.empty() || own_[place.position] != 0))
        sources_.push_back(place.position);
    }
  }
  return absl::OkStatus();
}

size_t EntryBatch::room() const {
  if (large_ || bytes_.size() >= kSingleBytesMax) return 0;
  return layout_.rows_max - std::min(layout_.rows_max, size());
}

void EntryBatch::Clear() {
  sources_.clear();
  malformed_ = absl::OkStatus();
  singles_.clear();
  bytes_.clear();
  large_.reset();
}

// --- Decoding ---

EntryView EntryBatch::SingleAt(size_t number) const {
  if (large_) return *large_;
  const Single& single = singles_[number];
  const char* const key = bytes_.data() + single.offset;
  return {{key, single.key_bytes}, {key + single.key_bytes, single.value_bytes}};
}

absl::StatusOr<EntryView> EntryBatch::EntryAt(size_t row) {
  const uint32_t source = sources_[row];
  if ((source & kSingle) != 0) return SingleAt(source - kSingle);
  EntryView entry;
  if (!section_->keys.At(block_->body(), source, &key_, &entry.key)) return block_->body().Error();
  ASSIGN_OR_RETURN(entry.value, block_->ReadFields(section_->columns, source, &value_));
  return entry;
}

ColumnBatch EntryBatch::Begin() const {
  return ColumnBatch::Of(std::vector<ColumnValuesPtr>(layout_.slots.size()), size());
}

EntryBatch::Wanted EntryBatch::WantedOf(const Selection& selected) const {
  Wanted wanted;
  for (const uint32_t row : selected) {
    const uint32_t source = sources_[row];
    ((source & kSingle) != 0 ? wanted.singles : wanted.positions).push_back(source & ~kSingle);
  }
  if (wanted.positions.size() == size() || wanted.singles.size() == size()) return wanted;
  wanted.places.assign(size(), ColumnValues::kNullRow);
  uint32_t next_position = 0;
  auto next_single = static_cast<uint32_t>(wanted.positions.size());
  for (const uint32_t row : selected)
    wanted.places[row] = (sources_[row] & kSingle) != 0 ? next_single++ : next_position++;
  return wanted;
}

absl::Status EntryBatch::Load(absl::Span<const size_t> slots, ColumnBatch* batch) {
  RETURN_IF_ERROR(malformed_);
  const bool is_section = singles_.empty() && section_ != nullptr && size() == section_->rows;
  absl::InlinedVector<size_t, 8> absent;
  for (const size_t slot : slots) {
    ColumnValuesPtr& column = batch->columns[slot];
    if (column == nullptr && is_section) {
      // Unpacking all numbers costs less than spreading a few over the batch.
      const bool has_strings =
          layout_.blocks.ShapeOf(*section_, layout_.slots[slot].position).kind ==
          ColumnShape::Kind::kStrings;
      const size_t rows = has_strings || batch->selected.empty() ? batch->selected.size() : size();
      ASSIGN_OR_RETURN(column, SectionColumn(slot, rows));
    }
    if (column == nullptr) absent.push_back(slot);
  }
  if (absent.empty()) return absl::OkStatus();
  // SingleValues() takes them in the order in which a row stores them.
  std::ranges::sort(absent, {}, [this](size_t slot) { return layout_.slots[slot].position; });
  absent.erase(std::unique(absent.begin(), absent.end()), absent.end());
  const Wanted wanted = WantedOf(batch->selected);
  ASSIGN_OR_RETURN(std::vector<ColumnValues> columns, SingleValues(absent, wanted.singles));
  for (size_t i = 0; i < absent.size(); ++i) {
    ColumnValues& values = columns[i];
    if (wanted.singles.empty() && !wanted.positions.empty()) {
      ASSIGN_OR_RETURN(values, BlockValues(absent[i], wanted.positions));
    } else if (!wanted.positions.empty()) {
      ASSIGN_OR_RETURN(const ColumnValues of_block, BlockValues(absent[i], wanted.positions));
      ColumnBuilder both(batch->selected.size());
      both.AddAll(of_block);
      both.AddAll(values);
      values = both.Finish();
    }
    batch->columns[absent[i]] =
        ShareColumn(wanted.places.empty() ? std::move(values) : values.GatherOrNull(wanted.places));
  }
  return absl::OkStatus();
}

absl::StatusOr<ColumnValuesPtr> EntryBatch::SectionColumn(size_t slot, size_t wanted_rows) {
  ColumnValuesPtr& column = section_columns_[slot];
  const EntryLayout::Slot& defined = layout_.slots[slot];
  if (column != nullptr || wanted_rows * kSingleValueCost < section_->rows ||
      PaddedLengthOf(defined.column->type) * section_->rows > kBatchBytes) {
    return column;
  }
  if (size() * kWholeStringsShare < section_->rows &&
      layout_.blocks.ShapeOf(*section_, defined.position).kind == ColumnShape::Kind::kStrings) {
    return column;
  }
  ASSIGN_OR_RETURN(column, ReadBlockColumn(layout_.blocks, block_, *section_, defined.position,
                                           *defined.column));
  return column;
}

absl::StatusOr<ColumnValues> EntryBatch::BlockValues(size_t slot, RowNumbers positions) {
  ASSIGN_OR_RETURN(const ColumnValuesPtr whole, SectionColumn(slot, positions.size()));
  if (whole != nullptr) return whole->Gather(positions);
  positions_.assign(positions.begin(), positions.end());
  datums_.resize(std::max(datums_.size(), section_->rows));
  RETURN_IF_ERROR(layout_.blocks.ReadDatums(*block_, *section_, layout_.slots[slot].position,
                                            positions_, datums_.data()));
  ColumnBuilder builder(positions.size());
  for (const uint32_t position : positions) builder.Add(std::exchange(datums_[position], {}));
  return builder.Finish();
}

absl::StatusOr<std::vector<ColumnValues>> EntryBatch::SingleValues(absl::Span<const size_t> slots,
                                                                   RowNumbers singles) const {
  std::vector<ColumnValues> columns(slots.size());
  if (singles.empty()) return columns;
  std::vector<ColumnBuilder> builders;
  builders.reserve(slots.size());
  std::vector<size_t> key_columns;
  for (const size_t slot : slots) {
    builders.emplace_back(singles.size());
    if (layout_.slots[slot].in_key) key_columns.push_back(layout_.slots[slot].position);
  }
  const RowDecoder key_decoder(&layout_.codec, key_columns);
  Row key;
  for (const uint32_t number : singles) {
    const EntryView entry = SingleAt(number);
    if (!key_columns.empty())
      RETURN_IF_ERROR(key_decoder.Decode(entry.key, entry.value, &key).status());
    ColumnReader reader(entry.value);
    std::optional<ColumnId> id = ColumnId(0);
    for (size_t i = 0, next_key = 0; i < slots.size(); ++i) {
      const EntryLayout::Slot& slot = layout_.slots[slots[i]];
      if (slot.in_key) {
        builders[i].Add(key[next_key++]);
        continue;
      }
      while (id && *id < slot.column->id) id = reader.Next();
      if (id == slot.column->id) {
        RETURN_IF_ERROR(AddStoredValue(slot.column->type, &reader, &builders[i]));
      } else {
        builders[i].Add(slot.missing);
      }
    }
    RETURN_IF_ERROR(reader.status());
  }
  for (size_t i = 0; i < slots.size(); ++i) columns[i] = builders[i].Finish();
  return columns;
}

}  // namespace sql
