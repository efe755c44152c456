// ColumnBuilder: makes ColumnValues by appending values. It copies strings, so a step that keeps
// rows, such as a hash join or a sort, does not keep the blocks from which they came.
//
// The first value that is not null chooses the form. The column changes to Datums at the first
// value that this form cannot hold, such as NaN among numerics. Numerics of different scales stay
// integers as long as all fit at the finest scale.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_BUILDER_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/expression/batches/column_values.h"

namespace sql {

class ColumnBuilder {
 public:
  // Makes room for `expected_rows` at the first value.
  explicit ColumnBuilder(size_t expected_rows = 0) : expected_rows_(expected_rows) {}
  ColumnBuilder(ColumnBuilder&&) = default;
  ColumnBuilder& operator=(ColumnBuilder&&) = default;

  void Add(const Datum& value);
  void AddNulls(size_t count);
  void AddBoolean(bool value) {
    if (!Takes(Form::kBooleans)) return AddDatum(Datum(value));
    Push<uint8_t>(value ? 1 : 0, &values_.booleans_);
  }
  void AddInteger(int64_t value) {
    if (!Takes(Form::kIntegers)) return AddDatum(Datum(value));
    Push(value, &values_.integers_);
  }
  void AddReal(double value) {
    if (!Takes(Form::kReals)) return AddDatum(Datum(value));
    Push(value, &values_.reals_);
  }
  // Adds the numeric value * 10^-scale.
  void AddScaled(int64_t value, int scale) {
    if (values_.form_ != Form::kDecimals || scale != values_.scale_ || values_.has_own_scales())
      return AddOfOtherScale(value, scale);
    Push(value, &values_.integers_);
  }
  void AddDecimal(const Decimal& value);
  // Adds `text` with this many blanks after it, as a char(n) has them.
  void AddText(absl::string_view text, size_t blanks = 0);

  // `from` must not be values().
  void AddRow(const ColumnValues& from, size_t row);
  void AddRows(const ColumnValues& from, RowNumbers rows);
  void AddAll(const ColumnValues& from) { AddRows(from, EveryRow(from.size())); }

  // The rows so far. Adding one may change the form, and invalidates all ColumnViews. What was
  // gathered from the rows stays valid.
  const ColumnValues& values() const { return values_; }
  size_t size() const { return values_.size(); }
  // The size in memory, for budgets. It takes constant time.
  size_t bytes() const { return values_.ArrayBytes() + heap_bytes_; }
  // Returns the rows, and begins an empty column.
  ColumnValues Finish();

 private:
  using Form = ColumnValues::Form;
  using Chunks = std::vector<std::unique_ptr<char[]>>;

  // These two return false if the column has, and keeps, another form.
  bool Takes(Form form) { return values_.form_ == form || Choose(form); }
  bool Choose(Form form);
  // Like Takes(), and raises the column's scale to at least `scale`.
  bool TakesScale(int scale);
  // Extends the array of the form to the column's size.
  void FillArray();

  template <typename T>
  void Push(T value, std::vector<T>* array) {
    array->push_back(std::move(value));
    if (values_.has_nulls()) values_.nulls_.push_back(0);
    ++values_.size_;
  }
  // `value` is not null. The column holds Datums afterwards.
  void AddDatum(Datum value);
  void AddOfOtherScale(int64_t value, int scale);
  // Appends to the arrays of values only. Returns false, and appends nothing, if `from` must be
  // added row by row.
  bool ExtendArrays(const ColumnValues& from, RowNumbers rows);
  bool ExtendDecimals(const ColumnValues& from, RowNumbers rows);
  char* TakeBytes(size_t bytes);

  ColumnValues values_;
  size_t expected_rows_;
  size_t heap_bytes_ = 0;           // The size of the chunks, or of what the Datums own.
  std::shared_ptr<Chunks> chunks_;  // They hold the strings, and are the owner of `values_`.
  absl::Span<char> free_;           // The rest of the last chunk.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_BUILDER_H_
