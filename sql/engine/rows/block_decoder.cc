#include "sql/engine/rows/block_decoder.h"

#include <algorithm>
#include <array>
#include <numeric>

#include "absl/container/inlined_vector.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/rows/bucket_keys.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/rows/sql_cutter.h"
#include "sql/engine/rows/value_format.h"
#include "storage/files/file_limits.h"
#include "txn/kernel/stamp.h"

namespace sql {
namespace {

using storage::ColumnOutline;
using storage::FieldCoding;
using storage::FieldForm;
using storage::PackedKeys;
using storage::RowBlock;
using storage::SectionOutline;

// In a key, this byte starts a value that is not null. The sizes include it.
constexpr char kPresentInKey = 2;
constexpr size_t kIntegerBytesInKey = 9;
constexpr size_t kUuidBytesInKey = 17;

// Compares the keys with `bytes` at `*at`, and advances it.
BlockDecoder::Share MatchKeyBytes(const PackedKeys& keys, absl::string_view bytes, size_t* at) {
  using Share = BlockDecoder::Share;
  Share share = Share::kAll;
  for (const char byte : bytes) {
    if (*at >= keys.front_bytes()) return keys.has_middle() ? Share::kUnknown : Share::kNone;
    if (!keys.IsConstant(*at)) {
      share = Share::kUnknown;
    } else if (keys.pattern()[*at] != byte) {
      return Share::kNone;
    }
    ++*at;
  }
  return share;
}

// Whether SqlCutter() has cut all values of the section.
bool IsCutByColumn(const SectionOutline& section) {
  const ColumnOutline& start = section.columns.front();
  return start.tag == 0 && std::ranges::all_of(start.forms, [](const FieldForm& form) {
           return form == FieldForm{value_format::kFormat, 1, FieldCoding::kNone} ||
                  form == FieldForm{txn::kStampTag, 1, FieldCoding::kFixed64};
         });
}

ColumnShape::Kind ShapeKindOf(const Type& type) {
  switch (RepresentationOf(type)) {
    case Datum::Kind::kInteger:
      return ColumnShape::Kind::kIntegers;
    case Datum::Kind::kDecimal:
      return ColumnShape::Kind::kScaled;
    case Datum::Kind::kReal:
      return ColumnShape::Kind::kDoubles;
    case Datum::Kind::kBoolean:
      return ColumnShape::Kind::kBooleans;
    case Datum::Kind::kText:
      return type.id == TypeId::kEnum ? ColumnShape::Kind::kDatums : ColumnShape::Kind::kStrings;
    default:
      return ColumnShape::Kind::kDatums;
  }
}

bool IsNullField(const FieldForm& form) {
  return form.coding == FieldCoding::kNone &&
         value_format::FormInHeader(form.lead) == value_format::kNull;
}

// Whether a field that is not null has a value of this kind.
bool FieldFitsShape(const FieldForm& form, ColumnShape::Kind kind) {
  const value_format::Form stored = value_format::FormInHeader(form.lead);
  switch (kind) {
    case ColumnShape::Kind::kIntegers:
      return stored == value_format::kInteger && form.coding == FieldCoding::kVarint;
    case ColumnShape::Kind::kScaled:
      return stored == value_format::kBytes && form.coding == FieldCoding::kWrappedVarint &&
             (form.wrapping & 0x80ff) == static_cast<uint8_t>(value_format::NumericForm::kSmall);
    case ColumnShape::Kind::kDoubles:
      return stored == value_format::kEight && form.coding == FieldCoding::kFixed64;
    case ColumnShape::Kind::kBooleans:
      return (stored == value_format::kFalse || stored == value_format::kTrue) &&
             form.coding == FieldCoding::kNone;
    case ColumnShape::Kind::kStrings:
      return stored == value_format::kBytes && form.coding == FieldCoding::kString;
    case ColumnShape::Kind::kDatums:
      break;
  }
  return false;
}

// What the rows with one form of a column have there.
struct FormMeaning {
  bool null = false;
  bool listed = false;  // Each row has its own value, in the list of the column.
  int64_t number = 0;
  absl::string_view string = {};
};

// Widens `shape` for the rows of one form. Returns false if they do not fit it.
bool WidenShape(const FieldForm& form, const FormMeaning& meaning, const ColumnOutline* stored,
                ColumnShape* shape) {
  if (meaning.null) return shape->may_have_nulls = true;
  const int scale = form.wrapping >> 8;
  if (!FieldFitsShape(form, shape->kind) || (shape->may_have_values && scale != shape->scale))
    return false;
  const bool listed = meaning.listed && form.has_number();
  const int64_t min = listed ? stored->numbers->min() : meaning.number;
  const int64_t max = listed ? stored->numbers->max() : meaning.number;
  shape->min = shape->may_have_values ? std::min(shape->min, min) : min;
  shape->max = shape->may_have_values ? std::max(shape->max, max) : max;
  shape->scale = scale;
  return shape->may_have_values = true;
}

// Sets `nulls`, and the values that do not come from the column's list.
template <typename Value>
absl::Status FillUnlisted(const RowBlock& block, size_t rows, const ColumnOutline* stored,
                          absl::Span<const FormMeaning> meanings, Value FormMeaning::* own,
                          Value* values, uint8_t* nulls) {
  if (std::ranges::all_of(meanings, &FormMeaning::listed)) {
    if (nulls != nullptr) std::fill_n(nulls, rows, 0);
    return absl::OkStatus();
  }
  std::array<uint16_t, storage::kBlockRowsMax> forms = {};
  if (stored != nullptr) RETURN_IF_ERROR(stored->ReadForms(block.body(), forms.data()));
  for (size_t i = 0; i < rows; ++i) {
    const FormMeaning& meaning = meanings[forms[i]];
    if (!meaning.listed) values[i] = meaning.*own;
    if (nulls != nullptr) nulls[i] = meaning.null ? 1 : 0;
  }
  return absl::OkStatus();
}

}  // namespace

struct BlockDecoder::KeyMatch {
  Share share = Share::kUnknown;
  // Where the first key columns start in the index's keys. None of these columns is null.
  absl::InlinedVector<size_t, 4> offsets = {};
};

// Where a section has a column.
struct BlockDecoder::Source {
  ColumnShape shape = {};
  // An integer in the keys is this window, with the bits of `flip` inverted.
  std::optional<size_t> window = std::nullopt;
  uint64_t flip = 0;
  // Any other column has a meaning for each form of `stored`, or only one if that is null.
  const ColumnOutline* stored = nullptr;
  absl::InlinedVector<FormMeaning, 4> meanings = {};
};

BlockDecoder::BlockDecoder(const IndexCodec* codec) : codec_(*codec) {
  for (size_t i = 0; i < codec_.table_.columns.size(); ++i) {
    const Column& column = codec_.table_.columns[i];
    if (!codec_.places_[i].held || column.missing.is_null()) continue;
    ColumnWriter writer;
    writer.Append(column.id, column.type, column.missing);
    defaults_.emplace_back(i, writer.Take());
  }
}

// --- Keys ---

BlockDecoder::KeyMatch BlockDecoder::MatchKeys(const PackedKeys& keys) const {
  size_t at = 0;
  KeyMatch match = {.share = MatchKeyBytes(keys, codec_.prefix_, &at)};
  if (match.share == Share::kAll && codec_.buckets_ > 0) {
    at += kBucketBytes;
    if (at > keys.front_bytes()) return {};
  }
  auto mark = codec_.marks_.begin();
  for (size_t i = 0; match.share == Share::kAll; ++i) {
    for (; mark != codec_.marks_.end() && mark->columns == i; ++mark) {
      match.share = MatchKeyBytes(keys, mark->bytes, &at);
      if (match.share != Share::kAll) return match;
    }
    if (i == codec_.unique_columns_) break;
    const IndexCodec::KeyColumn& column = codec_.key_[i];
    const bool is_uuid =
        RepresentationOf(codec_.table_.columns[column.column].type) == Datum::Kind::kUuid;
    const size_t bytes = is_uuid ? kUuidBytesInKey : kIntegerBytesInKey;
    if ((!column.is_integer && !is_uuid) || at + bytes > keys.front_bytes() ||
        keys.pattern()[at] != kPresentInKey) {
      break;
    }
    match.offsets.push_back(at);
    at += bytes;
  }
  if (match.share != Share::kAll) return match;
  if (mark != codec_.marks_.end()) {
    match.share = Share::kUnknown;
  } else if (codec_.rows_ == nullptr) {
    // The key of a row may go on, and is then that of something that is interleaved in the row.
    const bool at_end = match.offsets.size() == codec_.key_.size();
    if (at_end && at < keys.pattern().size()) {
      match.share = Share::kNone;
    } else if (!at_end || keys.has_middle()) {
      match.share = Share::kUnknown;
    }
  }
  return match;
}

BlockDecoder::Share BlockDecoder::ShareOf(const SectionOutline& section) const {
  return MatchKeys(section.keys).share;
}

absl::Status BlockDecoder::Select(const RowBlock& block, const SectionOutline& section,
                                  std::vector<uint16_t>* positions) const {
  const Share share = ShareOf(section);
  positions->resize(share == Share::kAll ? section.rows : 0);
  std::iota(positions->begin(), positions->end(), 0);
  if (share != Share::kUnknown) return absl::OkStatus();
  std::string buffer;
  for (size_t i = 0; i < section.rows; ++i) {
    absl::string_view key;
    if (!section.keys.At(block.body(), i, &buffer, &key)) return block.body().Error();
    if (codec_.Has(key)) positions->push_back(static_cast<uint16_t>(i));
  }
  return absl::OkStatus();
}

std::optional<size_t> BlockDecoder::FindWindow(const PackedKeys& keys, size_t position) const {
  const size_t count = codec_.key_.size();
  if (!codec_.key_[position].is_integer) return std::nullopt;
  if (const KeyMatch match = MatchKeys(keys); position < match.offsets.size())
    return match.offsets[position] + 1;
  // The columns of the primary key are never null, so integers among them are found from the end.
  const IndexCodec& rows = codec_.rows_ != nullptr ? *codec_.rows_ : codec_;
  for (size_t i = position; i < count; ++i) {
    const IndexCodec::KeyColumn& column = codec_.key_[i];
    if (!column.is_integer || rows.places_[column.column].in_key == IndexCodec::Place::kNotInKey)
      return std::nullopt;
  }
  const size_t bytes = (count - position) * kIntegerBytesInKey;
  const size_t size = keys.pattern().size();
  if (codec_.unique_columns_ < count ||
      (!codec_.marks_.empty() && codec_.marks_.back().columns > position) ||
      bytes - 1 > (keys.has_middle() ? size - keys.front_bytes() : size)) {
    return std::nullopt;
  }
  return size - (bytes - 1);
}

BlockDecoder::Source BlockDecoder::SourceInKey(const PackedKeys& keys, size_t position) const {
  const std::optional<size_t> window = FindWindow(keys, position);
  if (!window) return {};
  const uint64_t sign = uint64_t{1} << 63;
  const uint64_t flip = codec_.key_[position].order.descending ? ~sign : sign;
  const auto [low, high] = keys.WindowBounds(*window);
  const auto first = static_cast<int64_t>(low ^ flip);
  const auto last = static_cast<int64_t>(high ^ flip);
  return {.shape = {.kind = ColumnShape::Kind::kIntegers,
                    .may_have_nulls = false,
                    .min = std::min(first, last),
                    .max = std::max(first, last)},
          .window = window,
          .flip = flip};
}

// --- Columns ---

storage::Field BlockDecoder::DefaultOf(size_t column) const {
  storage::Field field;
  const auto found = std::ranges::find(defaults_, column, &std::pair<size_t, std::string>::first);
  if (found == defaults_.end()) return field;
  absl::string_view rest = found->second;
  std::vector<storage::FieldCut> cuts;
  SqlCutter().CutValue(rest, &cuts);
  for (const storage::FieldCut& cut : cuts) storage::TakeField(cut, &rest, &field);
  return field;
}

BlockDecoder::Source BlockDecoder::FindSource(const SectionOutline& section, size_t column) const {
  const Column& defined = codec_.table_.columns[column];
  const bool is_cut = IsCutByColumn(section);
  Source source = {.stored = is_cut ? section.FindColumn(defined.id.value()) : nullptr};
  const FieldForm absent;
  const absl::Span<const FieldForm> forms = source.stored != nullptr
                                                ? absl::MakeConstSpan(source.stored->forms)
                                                : absl::MakeConstSpan(&absent, 1);
  // If a value has a key column, it counts instead of the key.
  if (const size_t position = codec_.places_[column].in_key;
      position != IndexCodec::Place::kNotInKey && std::ranges::any_of(forms, &FieldForm::empty)) {
    return SourceInKey(section.keys, position);
  }
  if (!is_cut) return {};
  source.shape = {
      .kind = ShapeKindOf(defined.type), .may_have_nulls = false, .may_have_values = false};
  for (const FieldForm& form : forms) {
    const storage::Field field = form.empty() ? DefaultOf(column) : storage::Field{form};
    FormMeaning meaning = {.null = IsNullField(field.form),
                           .listed = form.coding != FieldCoding::kNone,
                           .number = field.number,
                           .string = field.string};
    if (value_format::FormInHeader(field.form.lead) == value_format::kTrue) meaning.number = 1;
    if (!WidenShape(field.form, meaning, source.stored, &source.shape)) return {};
    source.meanings.push_back(meaning);
  }
  return source;
}

ColumnShape BlockDecoder::ShapeOf(const SectionOutline& section, size_t column) const {
  return FindSource(section, column).shape;
}

absl::Status BlockDecoder::ReadNumbers(const RowBlock& block, const SectionOutline& section,
                                       size_t column, int64_t* numbers, uint8_t* nulls) const {
  const Source source = FindSource(section, column);
  CHECK(source.shape.kind < ColumnShape::Kind::kStrings) << "the column has no numbers";
  if (source.window) {
    RETURN_IF_ERROR(section.keys.ReadWindows(block.body(), *source.window, source.flip, numbers));
  } else if (source.stored != nullptr && source.stored->numbers) {
    RETURN_IF_ERROR(source.stored->numbers->ReadAll(block.body(), numbers));
  }
  return FillUnlisted(block, section.rows, source.stored, source.meanings, &FormMeaning::number,
                      numbers, nulls);
}

absl::Status BlockDecoder::ReadStrings(const RowBlock& block, const SectionOutline& section,
                                       size_t column, absl::string_view* strings,
                                       uint8_t* nulls) const {
  const Source source = FindSource(section, column);
  CHECK(source.shape.kind == ColumnShape::Kind::kStrings) << "the column has no strings";
  if (source.stored != nullptr && source.stored->strings)
    RETURN_IF_ERROR(source.stored->strings->ReadAll(block.body(), strings));
  return FillUnlisted(block, section.rows, source.stored, source.meanings, &FormMeaning::string,
                      strings, nulls);
}

absl::Status BlockDecoder::ReadDatums(const RowBlock& block, const SectionOutline& section,
                                      size_t column, absl::Span<const uint16_t> positions,
                                      Datum* datums) const {
  const IndexCodec::Place& place = codec_.places_[column];
  if (place.in_key != IndexCodec::Place::kNotInKey || !IsCutByColumn(section))
    return ReadDatumsOfRows(block, section, column, positions, datums);
  const Column& defined = codec_.table_.columns[column];
  const ColumnOutline* const stored = section.FindColumn(defined.id.value());
  std::string buffer;
  std::string value;  // The start of the row's value, and then this column alone.
  for (const uint16_t position : positions) {
    absl::string_view field;
    if (stored != nullptr) {
      ASSIGN_OR_RETURN(field, block.ReadFields({section.columns.data(), 1}, position, &buffer));
      value.assign(field.data(), field.size());
      ASSIGN_OR_RETURN(field, block.ReadFields({stored, 1}, position, &buffer));
    }
    if (field.empty()) {
      datums[position] = place.held ? defined.missing : Datum();
      continue;
    }
    ColumnReader reader(value.append(field.data(), field.size()));
    if (!reader.Next()) return storage::MalformedBlock();
    RETURN_IF_ERROR(reader.Take(defined.type, &datums[position]));
  }
  return absl::OkStatus();
}

absl::Status BlockDecoder::ReadDatumsOfRows(const RowBlock& block, const SectionOutline& section,
                                            size_t column, absl::Span<const uint16_t> positions,
                                            Datum* datums) const {
  const RowDecoder decoder(&codec_, {column});
  const bool in_values = !IsCutByColumn(section) ||
                         section.FindColumn(codec_.table_.columns[column].id.value()) != nullptr;
  std::string key_buffer;
  std::string value_buffer;
  Row row;
  for (const uint16_t position : positions) {
    absl::string_view key;
    if (!section.keys.At(block.body(), position, &key_buffer, &key)) return block.body().Error();
    absl::string_view value(&value_format::kFormat, 1);
    if (in_values) {
      ASSIGN_OR_RETURN(value, block.ReadFields(section.columns, position, &value_buffer));
    }
    ASSIGN_OR_RETURN(const bool own, decoder.Decode(key, value, &row));
    datums[position] = own ? std::move(row.front()) : Datum();
  }
  return absl::OkStatus();
}

}  // namespace sql
