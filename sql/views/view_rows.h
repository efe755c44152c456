// ViewRows: makes the rows of a system's view, column by name.
//
//   ViewRows rows(view);
//   rows.Add({{"oid", Number(2)}, {"amname", Datum("heap")}});
//
// What is not given is PostgreSQL's "nothing of the kind": 0, false or "" in columns that are never null
// there, and null in those that may be: texts, arrays and times.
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

  // `view` outlives it.
  explicit ViewRows(const Table& view);

  // CHECKs that the view has these columns.
  void Add(std::initializer_list<Field> fields);
  std::vector<Row> Take() { return std::move(rows_); }

 private:
  const Table& view_;
  std::map<std::string_view, size_t> positions_;
  Row blank_;
  std::vector<Row> rows_;
};

// Integers and oids.
inline Datum Number(int64_t value) { return Datum(value); }
inline Datum Text(absl::string_view value) { return Datum(std::string(value)); }
// information_schema's booleans.
inline Datum YesOrNo(bool value) { return Datum(value ? "YES" : "NO"); }
// An array of whole numbers.
Datum Numbers(const std::vector<int64_t>& values);

}  // namespace sql

#endif  // SQL_VIEWS_VIEW_ROWS_H_
