// ViewRows: builds the rows of a system view, with values given by column name.
//
//   rows->Add({{"oid", Number(2)}, {"amname", Datum("heap")}});
//
// Omitted columns get a blank value: 0, false or "" where PostgreSQL never has null, and null for
// texts, arrays and times. In information_schema they are all null.
#ifndef SQL_ENGINE_VIEWS_VIEW_ROWS_H_
#define SQL_ENGINE_VIEWS_VIEW_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/datum.h"

namespace sql {

class ViewRows {
 public:
  struct Field {
    std::string_view column;
    Datum value;
  };

  // The arguments must outlive this object.
  ViewRows(const Catalog* catalog, const ViewRequest* request);

  const Table& view() const { return view_; }
  const ViewRequest& request() const { return request_; }
  // The relations and types to list, by id. A lookup leaves only those that it found.
  std::vector<const Table*> ListedSystemViews() const;
  std::vector<const Table*> ListedObjects() const;
  // Whether the query uses this column.
  bool Wants(std::string_view column) const;
  // Returns the only values of a column that the query wants, or null if it may want any. Use it
  // to skip rows that have no object.
  const Row* KeysOf(absl::string_view column) const {
    return request_.lookup != nullptr && request_.lookup->column == column ? &request_.keys
                                                                           : nullptr;
  }

  // CHECKs that the view has these columns.
  void Add(std::initializer_list<Field> fields);
  void AddNulls() { rows_.emplace_back(blank_.size()); }
  // Sets more columns of the row that was added last.
  void Amend(std::initializer_list<Field> fields);
  // Adds rows that have all columns, in order.
  void AddAll(std::vector<Row> rows);
  std::vector<Row> Take();

 private:
  Datum XminOf(const Row& row) const;

  const Catalog& catalog_;
  const ViewRequest& request_;
  const Table& view_;
  const bool wants_xmin_;
  ViewLookup::Objects found_;
  std::map<std::string_view, size_t> positions_;
  Row blank_;
  std::vector<Row> rows_;
};

// --- Lookups ---

// Finds the relation with this OID, or the table or domain that has such an index or constraint.
ViewLookup::Objects ObjectWithOid(const Catalog& catalog, const Datum& oid);
// Finds the relations and types of this name in all schemas, and the tables with such an index.
ViewLookup::Objects ObjectsNamed(const Catalog& catalog, const Datum& name);
// For a view that lists no tables, and tests the keys itself (ViewRows::KeysOf()).
inline ViewLookup::Objects NoTables(const Catalog&, const Datum&) {
  return std::vector<const Table*>();
}

// --- Values ---

// Builds an integer or oid value.
inline Datum Number(int64_t value) { return Datum(value); }
inline Datum Text(absl::string_view value) { return Datum(std::string(value)); }
inline Datum TextOrNull(absl::string_view value) { return value.empty() ? Datum() : Text(value); }
// information_schema represents booleans as YES and NO.
inline Datum YesOrNo(bool value) { return Datum(value ? "YES" : "NO"); }
// Builds an array of integers.
Datum Numbers(const std::vector<int64_t>& values);

}  // namespace sql

#endif  // SQL_ENGINE_VIEWS_VIEW_ROWS_H_
