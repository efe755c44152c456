// IndexRows: decides which rows a partial index holds, and computes the index's expressions.
#ifndef SQL_EXEC_WRITE_INDEX_ROWS_H_
#define SQL_EXEC_WRITE_INDEX_ROWS_H_

#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "sql/catalog/catalog.h"
#include "sql/plan/table_rules.h"

namespace sql {

class IndexRows {
 public:
  static absl::StatusOr<IndexRows> Make(const Catalog& catalog, const Table& table,
                                        const Index& index);
  explicit IndexRows(IndexRules rules) : rules_(std::move(rules)) {}

  // Returns whether the index has an entry for the row. If so, sets the row's hidden columns for
  // the index's expressions, which IndexCodec needs.
  absl::StatusOr<bool> Complete(Row* row) const;
  // Returns the completed row, which is `row` itself or a copy in `place`, or null without an
  // entry.
  absl::StatusOr<const Row*> Completed(const Row* row, Row* place) const;
  // Whether the predicate or an expression reads the column.
  bool Reads(size_t column) const { return rules_.inputs.Has(column); }

 private:
  absl::StatusOr<bool> Includes(const Row& row) const;

  IndexRules rules_;
};

}  // namespace sql

#endif  // SQL_EXEC_WRITE_INDEX_ROWS_H_
