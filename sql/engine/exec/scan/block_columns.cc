#include "sql/engine/exec/scan/block_columns.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/text/blanks.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

ColumnValues ColumnOfNumbers(const ColumnShape& shape, std::vector<int64_t> numbers) {
  switch (shape.kind) {
    case ColumnShape::Kind::kScaled:
      return ColumnValues::OfDecimals(std::move(numbers), shape.scale);
    case ColumnShape::Kind::kDoubles: {
      std::vector<double> reals(numbers.size());
      std::ranges::transform(numbers, reals.begin(),
                             [](int64_t bits) { return std::bit_cast<double>(bits); });
      return ColumnValues::OfReals(std::move(reals));
    }
    case ColumnShape::Kind::kBooleans:
      return ColumnValues::OfBooleans({numbers.begin(), numbers.end()});
    default:
      return ColumnValues::OfIntegers(std::move(numbers));
  }
}

ColumnValues ColumnOfStrings(const Type& type, std::vector<absl::string_view> strings,
                             std::shared_ptr<const void> owner) {
  if (PaddedLengthOf(type) == 0) return ColumnValues::OfTexts(std::move(strings), std::move(owner));
  ColumnBuilder builder(strings.size());
  for (const absl::string_view text : strings) AddPaddedText(type, text, &builder);
  return builder.Finish();
}

// Returns the strings of the column if each row has one of them, and they have a dictionary.
const storage::PackedStrings* CodedStringsOf(const storage::SectionOutline& section,
                                             const Column& column) {
  const storage::ColumnOutline* const stored = section.FindColumn(column.id.value());
  if (stored == nullptr || !stored->strings || !stored->strings->has_dictionary()) return nullptr;
  return std::ranges::all_of(stored->forms, &storage::FieldForm::has_string) ? &*stored->strings
                                                                             : nullptr;
}

absl::StatusOr<ColumnValuesPtr> ReadCodedStrings(
    const storage::PackedStrings& strings, const std::shared_ptr<const storage::RowBlock>& block,
    const Type& type) {
  std::vector<absl::string_view> entries(strings.entries());
  std::vector<uint16_t> codes(strings.size());
  RETURN_IF_ERROR(strings.ReadEntries(block->body(), entries.data()));
  RETURN_IF_ERROR(strings.ReadCodes(block->body(), codes.data()));
  return ShareColumn(ColumnValues::OfCodes(
      ShareColumn(ColumnOfStrings(type, std::move(entries), block)), {codes.begin(), codes.end()}));
}

}  // namespace

absl::StatusOr<ColumnValuesPtr> ReadBlockColumn(
    const BlockDecoder& decoder, const std::shared_ptr<const storage::RowBlock>& block,
    const storage::SectionOutline& section, size_t position, const Column& column) {
  const ColumnShape shape = decoder.ShapeOf(section, position);
  if (shape.kind == ColumnShape::Kind::kDatums) return ColumnValuesPtr();
  if (!shape.may_have_values) return ShareColumn(ColumnValues::OfConstant(Datum(), section.rows));
  RowFlags nulls(shape.may_have_nulls ? section.rows : 0);
  uint8_t* const flags = nulls.empty() ? nullptr : nulls.data();
  ColumnValues values;
  if (shape.kind != ColumnShape::Kind::kStrings) {
    std::vector<int64_t> numbers(section.rows);
    RETURN_IF_ERROR(decoder.ReadNumbers(*block, section, position, numbers.data(), flags));
    values = ColumnOfNumbers(shape, std::move(numbers));
  } else if (const storage::PackedStrings* const coded = CodedStringsOf(section, column)) {
    return ReadCodedStrings(*coded, block, column.type);
  } else if (column.missing.bytes() > ColumnValues::kTextBytesMax) {
    return ColumnValuesPtr();  // As Datums, the rows share the long default.
  } else {
    std::vector<absl::string_view> strings(section.rows);
    RETURN_IF_ERROR(decoder.ReadStrings(*block, section, position, strings.data(), flags));
    values = ColumnOfStrings(column.type, std::move(strings), block);
  }
  values.SetNulls(nulls);
  return ShareColumn(std::move(values));
}

size_t PaddedLengthOf(const Type& type) {
  if (type.id != TypeId::kBpchar || type.array) return 0;
  return static_cast<size_t>(std::max(LengthMax(type), 0));
}

void AddPaddedText(const Type& type, absl::string_view text, ColumnBuilder* builder) {
  const size_t length = PaddedLengthOf(type);
  if (length == 0) return builder->AddText(text);
  text = WithoutBlanks(text);
  builder->AddText(text, length - std::min(length, CharactersOf(text)));
}

}  // namespace sql
