// StampedColumns: the columns to which one statement writes its pending commit timestamp.
//
// The value is unknown until the commit, so the planner refuses each use of it. The statements
// after this one are checked by their transaction (sql/engine/frame/transaction/pending_stamps.h).
#ifndef SQL_ENGINE_PLAN_WRITE_STAMPED_COLUMNS_H_
#define SQL_ENGINE_PLAN_WRITE_STAMPED_COLUMNS_H_

#include <cstddef>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/binding.h"

namespace sql {

inline bool MayHaveStampedDefault(const Column& column) {
  return column.type == Type{TypeId::kTimestamptz} && !column.default_value.empty();
}
// Fails with 0A000 if a column's default is the pending commit timestamp, and cannot be.
absl::Status CheckStampedDefaults(const Catalog& catalog, const Table& table);

class StampedColumns {
 public:
  // Both arguments must outlive this object.
  StampedColumns(Binding* binding, const Table* table) : binding_(*binding), table_(*table) {}

  // Returns the expression to evaluate for `value`, the new value of a column.
  absl::StatusOr<ExpressionPtr> Assign(size_t column, ExpressionPtr value);
  // Fails with 0A000 if a key, a constraint or a policy needs the column's value.
  absl::Status Add(size_t column);
  bool Has(size_t column) const { return columns_.contains(column); }

  // Fails with 0A000 if `read` has such a column of the row whose attributes start at `first`.
  absl::Status CheckUnread(const AttributeSet& read, Attribute first,
                           absl::string_view reader) const;

 private:
  Binding& binding_;
  const Table& table_;
  std::set<size_t> columns_;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_WRITE_STAMPED_COLUMNS_H_
