// ColumnValues: the values of one column for many rows, in arrays that a loop can read directly.
//
// Like a Datum, it does not know its SQL type. Its *form* says how it holds its values. A form is
// only a representation: At() returns exactly the Datums that went in, and any values may be held
// as Datums. So code that has a loop for some forms needs a way through At() for the others.
//
// A null row has a flag. Its place in an array holds some value of the column's type, such as 0, so
// a loop may compute on all rows and ignore the results of the null ones.
//
// Ownership:   it keeps the memory of its strings alive. ColumnBuilder makes one row by row.
// Concurrency: several threads may read a ColumnValues while none changes it.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_VALUES_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_VALUES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/expression/batches/column_view.h"
#include "sql/engine/expression/batches/selection.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {

class ColumnValues;
using ColumnValuesPtr = std::shared_ptr<const ColumnValues>;

class ColumnValues {
 public:
  enum class Form : uint8_t {
    kNulls,  // All rows are null.
    kBooleans,
    kIntegers,  // This includes dates, timestamps and all else that a Datum holds as an integer.
    kReals,
    kDecimals,  // Each numeric is an integer * 10^-scale().
    kTexts,     // This includes all that a Datum holds as a string. A char(n) has its blanks.
    kDatums,
  };
  // A column with a finer numeric or a longer string holds Datums. Their copies share a long value.
  static constexpr int kScaleMax = 18;
  static constexpr size_t kTextBytesMax = 4096;
  // For GatherOrNull().
  static constexpr uint32_t kNullRow = UINT32_MAX;

  ColumnValues() = default;  // Has no rows.
  static ColumnValues OfBooleans(RowFlags values);
  static ColumnValues OfIntegers(std::vector<int64_t> values);
  static ColumnValues OfReals(std::vector<double> values);
  // The numerics are values * 10^-scale. 1.5 and 1.50 differ when they are shown, so `own_scales`
  // may give each row a lower scale, if its value has that many zeros at its end. Such a column's
  // `scale` is at most kScaleMax.
  static ColumnValues OfDecimals(std::vector<int64_t> values, int scale,
                                 std::vector<uint8_t> own_scales = {});
  // `owner` keeps the bytes of the strings alive and unchanged.
  static ColumnValues OfTexts(std::vector<absl::string_view> values,
                              std::shared_ptr<const void> owner);
  static ColumnValues OfDatums(std::vector<Datum> values);
  // Each code is a row of `dictionary`. Only strings stay coded; other values are gathered.
  static ColumnValues OfCodes(ColumnValuesPtr dictionary, std::vector<uint32_t> codes);
  // Holds the value once, however many rows there are.
  static ColumnValues OfConstant(const Datum& value, size_t rows);

  // Makes the flagged rows null too. There is a flag for each row.
  void SetNulls(absl::Span<const uint8_t> flags);

  size_t size() const { return size_; }
  Form form() const { return form_; }
  bool is_constant() const { return is_constant_; }
  bool has_nulls() const { return !nulls_.empty(); }
  ColumnView<uint8_t> nulls() const { return has_nulls() ? ViewOf(nulls_) : kNoFlags; }
  bool is_null(size_t row) const { return has_nulls() && ViewOf(nulls_)[row] != 0; }
  RowFlags NullFlags() const;  // Has a flag for each row.

  // These work for all forms. The second avoids a copy: it uses `spare` only if it must.
  Datum At(size_t row) const;
  const Datum& At(size_t row, Datum* spare) const {
    return form_ == Form::kDatums ? datums()[row] : *spare = At(row);
  }

  // Each of these requires its form. integers() also has the scaled values of kDecimals.
  ColumnView<uint8_t> booleans() const { return ViewOf(booleans_); }
  ColumnView<int64_t> integers() const { return ViewOf(integers_); }
  ColumnView<double> reals() const { return ViewOf(reals_); }
  ColumnView<Datum> datums() const { return ViewOf(datums_); }
  TextColumnView texts() const {
    if (dictionary_ == nullptr) return {ViewOf(texts_), nullptr};
    return {ColumnView(dictionary_->texts_.data()), codes_.data()};
  }

  // For kDecimals.
  int scale() const { return scale_; }
  bool has_own_scales() const { return !own_scales_.empty(); }
  ColumnView<uint8_t> own_scales() const {
    return has_own_scales() ? ViewOf(own_scales_) : ColumnView(&scale_, /*is_constant=*/true);
  }
  Decimal DecimalAt(size_t row) const;

  // For kTexts. If there is a dictionary, row i has the value of its row codes()[i], also if that
  // is null. A dictionary may have duplicates and unused rows.
  const ColumnValuesPtr& dictionary() const { return dictionary_; }
  RowNumbers codes() const { return codes_; }
  const std::shared_ptr<const void>& owner() const { return owner_; }

  // Returns the values of `rows`. The result shares the bytes of the strings.
  ColumnValues Gather(RowNumbers rows) const;
  // Like Gather(), but kNullRow gives a null.
  ColumnValues GatherOrNull(RowNumbers rows) const;

  // The size in memory, for budgets. It counts the strings that it refers to, and nothing else of
  // their owner. It visits each string and each Datum.
  size_t bytes() const;

 private:
  friend class ColumnBuilder;

  ColumnValues(Form form, size_t rows) : form_(form), size_(rows) {}

  template <typename T>
  ColumnView<T> ViewOf(const std::vector<T>& values) const {
    return ColumnView(values.data(), is_constant_);
  }
  // Like Gather(), for positions in the arrays. A constant has only position 0.
  ColumnValues Pick(RowNumbers positions) const;
  size_t ArrayBytes() const;

  Form form_ = Form::kNulls;
  bool is_constant_ = false;  // The arrays have one element, which stands for all rows.
  uint8_t scale_ = 0;
  size_t size_ = 0;
  // The arrays that the form does not need are empty.
  RowFlags nulls_;  // Empty if no row is null.
  RowFlags booleans_;
  std::vector<int64_t> integers_;
  std::vector<uint8_t> own_scales_;
  std::vector<double> reals_;
  std::vector<absl::string_view> texts_;
  std::vector<uint32_t> codes_;
  std::vector<Datum> datums_;
  ColumnValuesPtr dictionary_;  // It is neither constant nor coded.
  std::shared_ptr<const void> owner_;
};

inline ColumnValuesPtr ShareColumn(ColumnValues values) {
  return std::make_shared<const ColumnValues>(std::move(values));
}

// The factors between the scales of kDecimals.
inline constexpr std::array<int64_t, ColumnValues::kScaleMax + 1> kPowersOfTen = [] {
  std::array<int64_t, ColumnValues::kScaleMax + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_VALUES_H_
