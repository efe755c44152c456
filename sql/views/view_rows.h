// ViewRows: builds the rows of a system view, with values given by column name.
//
//   ViewRows rows(view);
//   rows.Add({{"oid", Number(2)}, {"amname", Datum("heap")}});
//
// Omitted columns get a blank value: 0, false or "" where PostgreSQL never has null, and null for
// texts, arrays and times. In information_schema they are all null.
#ifndef SQL_VIEWS_VIEW_ROWS_H_
#define SQL_VIEWS_VIEW_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/catalog/table.h"
#include "sql/types/datum.h"

namespace sql {

class ViewRows {
 public:
  struct Field {
    std::string_view column;
    Datum value;
  };

  // `view` must outlive this object.
  explicit ViewRows(const Table& view);

  // CHECKs that the view has these columns.
  void Add(std::initializer_list<Field> fields);
  void AddNulls() { rows_.emplace_back(blank_.size()); }
  // Sets more columns of the row that was added last.
  void Amend(std::initializer_list<Field> fields);
  std::vector<Row> Take() { return std::move(rows_); }

 private:
  const Table& view_;
  std::map<std::string_view, size_t> positions_;
  Row blank_;
  std::vector<Row> rows_;
};

// Builds an integer or oid value.
inline Datum Number(int64_t value) { return Datum(value); }
inline Datum Text(absl::string_view value) { return Datum(std::string(value)); }
inline Datum TextOrNull(absl::string_view value) { return value.empty() ? Datum() : Text(value); }
// information_schema represents booleans as YES and NO.
inline Datum YesOrNo(bool value) { return Datum(value ? "YES" : "NO"); }
// Builds an array of integers.
Datum Numbers(const std::vector<int64_t>& values);

}  // namespace sql

#endif  // SQL_VIEWS_VIEW_ROWS_H_
