// ColumnView: reads each row's value from an array, or one value for all rows. It owns nothing.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_VIEW_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_VIEW_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace sql {

template <typename T>
class ColumnView {
 public:
  // If `is_constant`, `values` points to the one value of all rows.
  constexpr explicit ColumnView(const T* values, bool is_constant = false)
      : values_(values), mask_(is_constant ? 0 : ~size_t{0}) {}

  const T& operator[](size_t row) const { return values_[row & mask_]; }
  bool is_constant() const { return mask_ == 0; }
  const T* data() const { return values_; }

 private:
  const T* values_;
  size_t mask_;
};

// Flags are bytes that are 0 or 1.
inline constexpr uint8_t kClearFlag = 0;
inline constexpr ColumnView<uint8_t> kNoFlags(&kClearFlag, /*is_constant=*/true);

// Reads strings. Unless `codes` is null, it has each row's position in `texts`.
class TextColumnView {
 public:
  TextColumnView(ColumnView<absl::string_view> texts, const uint32_t* codes)
      : texts_(texts), codes_(codes) {}

  absl::string_view operator[](size_t row) const {
    return texts_[codes_ != nullptr ? codes_[row] : row];
  }

 private:
  ColumnView<absl::string_view> texts_;
  const uint32_t* codes_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_VIEW_H_
