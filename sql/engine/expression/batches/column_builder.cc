#include "sql/engine/expression/batches/column_builder.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace sql {
namespace {

template <typename T>
void AppendElements(ColumnView<T> from, RowNumbers rows, std::vector<T>* array) {
  array->resize(array->size() + rows.size());
  T* next = array->data() + (array->size() - rows.size());
  for (const uint32_t row : rows) *next++ = from[row];
}

// Multiplies the values by `factor`. Returns false, and changes nothing, if one would overflow.
bool MultiplyAllBy(int64_t factor, absl::Span<int64_t> values) {
  if (factor == 1 || values.empty()) return true;
  const simd::Extremes extremes = simd::ExtremesOf(values);
  if (extremes.least < INT64_MIN / factor || extremes.greatest > INT64_MAX / factor) return false;
  for (int64_t& value : values) value *= factor;
  return true;
}

}  // namespace

// --- Forms ---

bool ColumnBuilder::Choose(Form form) {
  if (values_.form_ != Form::kNulls) return false;
  values_.form_ = form;
  FillArray();
  return true;
}

void ColumnBuilder::FillArray() {
  const auto fill = [this](auto* array) {
    array->reserve(expected_rows_);
    array->resize(size());
  };
  switch (values_.form_) {
    case Form::kNulls:
      return;
    case Form::kBooleans:
      return fill(&values_.booleans_);
    case Form::kIntegers:
    case Form::kDecimals:
      if (values_.has_own_scales()) values_.own_scales_.resize(size(), values_.scale_);
      return fill(&values_.integers_);
    case Form::kReals:
      return fill(&values_.reals_);
    case Form::kTexts:
      return fill(&values_.texts_);
    case Form::kDatums:
      return fill(&values_.datums_);
  }
}

bool ColumnBuilder::TakesScale(int scale) {
  if (scale > ColumnValues::kScaleMax) return false;
  if (values_.form_ == Form::kNulls) values_.scale_ = static_cast<uint8_t>(scale);
  if (!Takes(Form::kDecimals)) return false;
  if (scale <= values_.scale_) return true;
  if (!MultiplyAllBy(kPowersOfTen[scale - values_.scale_], absl::MakeSpan(values_.integers_)))
    return false;
  values_.own_scales_.resize(size(), values_.scale_);
  values_.scale_ = static_cast<uint8_t>(scale);
  return true;
}

ColumnValues ColumnBuilder::Finish() {
  ColumnValues values = std::move(values_);
  *this = ColumnBuilder(expected_rows_);
  return values;
}

// --- Single values ---

void ColumnBuilder::Add(const Datum& value) {
  if (value.is_null()) return AddNulls(1);
  if (values_.form_ == Form::kDatums) return AddDatum(value);
  switch (value.kind()) {
    case Datum::Kind::kBoolean:
      return AddBoolean(value.boolean());
    case Datum::Kind::kInteger:
      return AddInteger(value.integer());
    case Datum::Kind::kReal:
      return AddReal(value.real());
    case Datum::Kind::kDecimal:
      return AddDecimal(value.decimal());
    case Datum::Kind::kText:
      // Many rows may share a long string, and a budget may count it only once.
      if (value.shared() != nullptr) return AddDatum(value);
      return AddText(value.text());
    default:
      return AddDatum(value);
  }
}

void ColumnBuilder::AddNulls(size_t count) {
  if (count == 0) return;
  values_.nulls_.resize(size());
  values_.size_ += count;
  values_.nulls_.resize(size(), 1);
  FillArray();
}

void ColumnBuilder::AddDatum(Datum value) {
  if (!Takes(Form::kDatums)) {
    const ColumnValues earlier = Finish();
    Choose(Form::kDatums);
    for (size_t row = 0; row < earlier.size(); ++row) Add(earlier.At(row));
  }
  heap_bytes_ += value.bytes() - sizeof(Datum);
  Push(std::move(value), &values_.datums_);
}

void ColumnBuilder::AddDecimal(const Decimal& value) {
  const std::optional<int64_t> unscaled = value.Unscaled();
  if (!unscaled) return AddDatum(Datum(value));
  AddScaled(*unscaled, value.scale());
}

void ColumnBuilder::AddOfOtherScale(int64_t value, int scale) {
  int64_t raised = 0;
  if (!TakesScale(scale) ||
      __builtin_mul_overflow(value, kPowersOfTen[values_.scale_ - scale], &raised)) {
    return AddDatum(Datum(Decimal::FromScaled(value, scale)));
  }
  if (scale != values_.scale_ || values_.has_own_scales()) {
    values_.own_scales_.resize(size(), values_.scale_);
    values_.own_scales_.push_back(static_cast<uint8_t>(scale));
  }
  Push(raised, &values_.integers_);
}

void ColumnBuilder::AddText(absl::string_view text, size_t blanks) {
  const size_t length = text.size() + blanks;
  if (length > ColumnValues::kTextBytesMax || !Takes(Form::kTexts)) {
    std::string padded(text);
    padded.append(blanks, ' ');
    return AddDatum(Datum(std::move(padded)));
  }
  char* const copy = TakeBytes(length);
  std::fill_n(std::copy(text.begin(), text.end(), copy), blanks, ' ');
  // Building the view in place is faster than Push().
  values_.texts_.emplace_back(copy, length);
  if (values_.has_nulls()) values_.nulls_.push_back(0);
  ++values_.size_;
}

char* ColumnBuilder::TakeBytes(size_t bytes) {
  constexpr size_t kChunkBytesMax = 64 << 10;
  if (bytes > free_.size()) {
    if (chunks_ == nullptr) values_.owner_ = chunks_ = std::make_shared<Chunks>();
    const size_t wanted = std::max({heap_bytes_, bytes * expected_rows_, bytes});
    const size_t length = std::min(wanted, kChunkBytesMax);
    free_ = {chunks_->emplace_back(std::make_unique_for_overwrite<char[]>(length)).get(), length};
    heap_bytes_ += length;
  }
  char* const taken = free_.data();
  free_.remove_prefix(bytes);
  return taken;
}

// --- Rows of other columns ---

void ColumnBuilder::AddRow(const ColumnValues& from, size_t row) {
  if (from.is_null(row)) return AddNulls(1);
  if (from.form() == Form::kTexts) return AddText(from.texts()[row]);
  if (from.form() == Form::kDecimals) return AddDecimal(from.DecimalAt(row));
  Datum spare;
  Add(from.At(row, &spare));
}

void ColumnBuilder::AddRows(const ColumnValues& from, RowNumbers rows) {
  if (rows.empty() || from.form() == Form::kNulls) return AddNulls(rows.size());
  if (!ExtendArrays(from, rows)) {
    for (const uint32_t row : rows) AddRow(from, row);
    return;
  }
  const auto is_null = [&from](uint32_t row) { return from.is_null(row); };
  if (values_.has_nulls() || (from.has_nulls() && std::ranges::any_of(rows, is_null))) {
    values_.nulls_.resize(size());
    AppendElements(from.nulls(), rows, &values_.nulls_);
  }
  values_.size_ += rows.size();
}

bool ColumnBuilder::ExtendArrays(const ColumnValues& from, RowNumbers rows) {
  const auto extend = [&](auto view, auto* array) {
    if (!Takes(from.form())) return false;
    AppendElements(view, rows, array);
    return true;
  };
  switch (from.form()) {
    case Form::kBooleans:
      return extend(from.booleans(), &values_.booleans_);
    case Form::kIntegers:
      return extend(from.integers(), &values_.integers_);
    case Form::kReals:
      return extend(from.reals(), &values_.reals_);
    case Form::kDecimals:
      return ExtendDecimals(from, rows);
    default:
      return false;
  }
}

bool ColumnBuilder::ExtendDecimals(const ColumnValues& from, RowNumbers rows) {
  if (!TakesScale(from.scale())) return false;
  AppendElements(from.integers(), rows, &values_.integers_);
  if (!MultiplyAllBy(kPowersOfTen[values_.scale_ - from.scale()],
                     absl::MakeSpan(values_.integers_).subspan(size()))) {
    values_.integers_.resize(size());
    return false;
  }
  if (from.scale() != values_.scale_ || from.has_own_scales() || values_.has_own_scales()) {
    values_.own_scales_.resize(size(), values_.scale_);
    AppendElements(from.own_scales(), rows, &values_.own_scales_);
  }
  return true;
}

}  // namespace sql
