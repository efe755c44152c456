#include "sql/engine/expression/batches/column_values.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "sql/engine/expression/batches/column_builder.h"

namespace sql {
namespace {

bool HasSetFlag(absl::Span<const uint8_t> flags) {
  return !flags.empty() && std::memchr(flags.data(), 1, flags.size()) != nullptr;
}

// An array that is not in use stays empty.
template <typename T>
std::vector<T> PickElements(const std::vector<T>& array, RowNumbers positions) {
  std::vector<T> picked(array.empty() ? 0 : positions.size());
  const T* const from = array.data();
  const uint32_t* position = positions.data();
  for (T& element : picked) element = from[*position++];
  return picked;
}

template <typename... Arrays>
size_t CapacityBytes(const Arrays&... arrays) {
  return ((arrays.capacity() * sizeof(typename Arrays::value_type)) + ...);
}

}  // namespace

ColumnValues ColumnValues::OfBooleans(RowFlags values) {
  ColumnValues column(Form::kBooleans, values.size());
  column.booleans_ = std::move(values);
  return column;
}

ColumnValues ColumnValues::OfIntegers(std::vector<int64_t> values) {
  ColumnValues column(Form::kIntegers, values.size());
  column.integers_ = std::move(values);
  return column;
}

ColumnValues ColumnValues::OfReals(std::vector<double> values) {
  ColumnValues column(Form::kReals, values.size());
  column.reals_ = std::move(values);
  return column;
}

ColumnValues ColumnValues::OfDecimals(std::vector<int64_t> values, int scale,
                                      std::vector<uint8_t> own_scales) {
  if (scale > kScaleMax) {
    ColumnBuilder builder(values.size());
    for (const int64_t value : values) builder.AddScaled(value, scale);
    return builder.Finish();
  }
  ColumnValues column(Form::kDecimals, values.size());
  column.scale_ = static_cast<uint8_t>(scale);
  column.integers_ = std::move(values);
  column.own_scales_ = std::move(own_scales);
  return column;
}

ColumnValues ColumnValues::OfTexts(std::vector<absl::string_view> values,
                                   std::shared_ptr<const void> owner) {
  const auto is_long = [](absl::string_view text) { return text.size() > kTextBytesMax; };
  if (std::ranges::any_of(values, is_long)) {
    ColumnBuilder builder(values.size());
    for (const absl::string_view text : values) builder.AddText(text);
    return builder.Finish();
  }
  ColumnValues column(Form::kTexts, values.size());
  column.texts_ = std::move(values);
  column.owner_ = std::move(owner);
  return column;
}

ColumnValues ColumnValues::OfDatums(std::vector<Datum> values) {
  ColumnValues column(Form::kDatums, values.size());
  if (std::ranges::any_of(values, &Datum::is_null)) {
    column.nulls_.reserve(values.size());
    for (const Datum& value : values) column.nulls_.push_back(value.is_null() ? 1 : 0);
  }
  column.datums_ = std::move(values);
  return column;
}

ColumnValues ColumnValues::OfCodes(ColumnValuesPtr dictionary, std::vector<uint32_t> codes) {
  if (dictionary->form_ != Form::kTexts || dictionary->is_constant_ ||
      dictionary->dictionary_ != nullptr) {
    return dictionary->Gather(codes);
  }
  ColumnValues column(Form::kTexts, codes.size());
  column.nulls_ = PickElements(dictionary->nulls_, codes);
  if (!HasSetFlag(column.nulls_)) column.nulls_.clear();
  column.codes_ = std::move(codes);
  column.owner_ = dictionary->owner_;
  column.dictionary_ = std::move(dictionary);
  return column;
}

ColumnValues ColumnValues::OfConstant(const Datum& value, size_t rows) {
  ColumnBuilder builder;
  builder.Add(value);
  ColumnValues column = builder.Finish();
  column.is_constant_ = true;
  column.size_ = rows;
  return column;
}

void ColumnValues::SetNulls(absl::Span<const uint8_t> flags) {
  if (!HasSetFlag(flags)) return;
  if (is_constant_) *this = Pick(std::vector<uint32_t>(size_, 0));
  nulls_.resize(size_);
  simd::Unite(ColumnView(flags.data()), absl::MakeSpan(nulls_));
  for (size_t row = 0; row < datums_.size(); ++row) {
    if (flags[row] != 0) datums_[row] = Datum();
  }
  if (dictionary_ == nullptr) return;
  const auto null_code = static_cast<uint32_t>(dictionary_->size());
  std::vector<uint32_t> entries = EveryRow(null_code);
  entries.push_back(kNullRow);
  dictionary_ = ShareColumn(dictionary_->GatherOrNull(entries));
  for (size_t row = 0; row < size_; ++row) codes_[row] = flags[row] != 0 ? null_code : codes_[row];
}

RowFlags ColumnValues::NullFlags() const {
  RowFlags flags(size_);
  simd::Unite(nulls(), absl::MakeSpan(flags));
  return flags;
}

Datum ColumnValues::At(size_t row) const {
  if (is_null(row)) return {};
  switch (form_) {
    case Form::kBooleans:
      return Datum(booleans()[row] != 0);
    case Form::kIntegers:
      return Datum(integers()[row]);
    case Form::kReals:
      return Datum(reals()[row]);
    case Form::kDecimals:
      return Datum(DecimalAt(row));
    case Form::kTexts:
      return Datum(std::string(texts()[row]));
    case Form::kDatums:
      return datums()[row];
    case Form::kNulls:
      break;
  }
  return {};
}

Decimal ColumnValues::DecimalAt(size_t row) const {
  const int own = own_scales()[row];
  const int64_t value = integers()[row];
  return Decimal::FromScaled(own == scale_ ? value : value / kPowersOfTen[scale_ - own], own);
}

ColumnValues ColumnValues::Pick(RowNumbers positions) const {
  ColumnValues picked(form_, positions.size());
  picked.scale_ = scale_;
  picked.nulls_ = PickElements(nulls_, positions);
  if (!HasSetFlag(picked.nulls_)) picked.nulls_.clear();
  picked.booleans_ = PickElements(booleans_, positions);
  picked.integers_ = PickElements(integers_, positions);
  picked.own_scales_ = PickElements(own_scales_, positions);
  picked.reals_ = PickElements(reals_, positions);
  picked.texts_ = PickElements(texts_, positions);
  picked.codes_ = PickElements(codes_, positions);
  picked.datums_ = PickElements(datums_, positions);
  picked.dictionary_ = dictionary_;
  picked.owner_ = owner_;
  return picked;
}

ColumnValues ColumnValues::Gather(RowNumbers rows) const {
  if (!is_constant_) return Pick(rows);
  ColumnValues constant = Pick({0});
  constant.is_constant_ = true;
  constant.size_ = rows.size();
  return constant;
}

ColumnValues ColumnValues::GatherOrNull(RowNumbers rows) const {
  if (size_ == 0) return OfConstant(Datum(), rows.size());
  std::vector<uint32_t> present(rows.size());
  RowFlags absent(rows.size());
  for (size_t i = 0; i < rows.size(); ++i) {
    absent[i] = rows[i] == kNullRow ? 1 : 0;
    present[i] = rows[i] == kNullRow ? 0 : rows[i];
  }
  ColumnValues gathered = Gather(present);
  gathered.SetNulls(absent);
  return gathered;
}

size_t ColumnValues::ArrayBytes() const {
  return sizeof(*this) +
         CapacityBytes(nulls_, booleans_, integers_, own_scales_, reals_, texts_, codes_, datums_);
}

size_t ColumnValues::bytes() const {
  size_t total = ArrayBytes() + (dictionary_ != nullptr ? dictionary_->bytes() : 0);
  for (const absl::string_view text : texts_) total += text.size();
  for (const Datum& value : datums_) total += value.bytes() - sizeof(Datum);
  return total;
}

}  // namespace sql
