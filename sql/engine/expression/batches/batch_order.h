// BatchOrder: compares and hashes the values of one SQL type in ColumnValues, for the keys of
// groups, joins and sorts.
//
// Guarantees:  the results are those of Compare() and Hash() in datum.h, whatever the forms of the
//              columns. So 1.0 equals 1.00, and a table may hold keys from rows and from columns.
// Concurrency: any thread. It is immutable.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_BATCH_ORDER_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_BATCH_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/batches/column_values.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/text/blanks.h"
#include "sql/engine/types/type.h"

namespace sql {

class BatchOrder {
 public:
  explicit BatchOrder(Type type);

  const Type& type() const { return type_; }

  // Neither value is null. The result is negative, zero or positive.
  int Compare(const ColumnValues& a, size_t a_row, const ColumnValues& b, size_t b_row) const;
  // Like Compare(), but applies `order` and accepts nulls.
  int CompareForSort(SortOrder order, const ColumnValues& a, size_t a_row, const ColumnValues& b,
                     size_t b_row) const;

  // In these two, a null equals a null.
  bool AreEqual(const ColumnValues& a, size_t a_row, const ColumnValues& b, size_t b_row) const;
  // Clears `equal[i]` unless row `a_rows[i]` of `a` equals row `b_rows[i]` of `b`.
  void KeepEqual(const ColumnValues& a, RowNumbers a_rows, const ColumnValues& b, RowNumbers b_rows,
                 absl::Span<uint8_t> equal) const;

  // Adds each row's value to the hash of that row's key, which begins as 0.
  void ExtendHashes(const ColumnValues& values, absl::Span<size_t> hashes) const;

  // Whether the type's strings are equal, or are ordered, as the bytes of their ComparedPart() are.
  bool equates_bytes() const { return equates_bytes_; }
  bool orders_bytes() const { return orders_bytes_; }
  absl::string_view ComparedPart(absl::string_view text) const {
    return type_.id == TypeId::kBpchar ? WithoutBlanks(text) : text;
  }

 private:
  // Calls `use` with a function that gives Hash() of a row that is not null.
  template <typename Use>
  void WithHasher(const ColumnValues& values, const Use& use) const;

  Type type_;
  bool equates_bytes_;
  bool orders_bytes_;
};

// Returns the hash of each row's key, as HashOfKey() in sql/engine/exec/key_table.h gives it for a
// Row.
std::vector<size_t> HashKeyColumns(absl::Span<const BatchOrder> orders, ColumnSpan keys,
                                   size_t rows);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_BATCH_ORDER_H_
