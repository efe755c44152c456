// SELECT ... FROM ... WHERE ... GROUP BY ... HAVING ... ORDER BY ... LIMIT, in the order in which it means.
#ifndef SQL_PLAN_SELECT_BINDER_H_
#define SQL_PLAN_SELECT_BINDER_H_

#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/plan/grouping.h"
#include "sql/plan/query_binder.h"

namespace sql {

class SelectBinder {
 public:
  // All outlive it.
  SelectBinder(Binding* binding, const syntax::Select* select, const Scope* outer,
               const CommonTables* with)
      : binding_(*binding), select_(*select), outer_(outer), with_(with) {}

  absl::StatusOr<Query> Bind();

 private:
  // What ORDER BY, GROUP BY and DISTINCT ON name: an output column, or an expression of their own.
  struct Key {
    ExpressionPtr expression;  // Null: it is the column.
    size_t column = 0;
    SortOrder order = {};
  };

  absl::Status BindKeys();
  absl::StatusOr<Key> BindKey(const syntax::Expression& expression, const char* clause);
  absl::StatusOr<ExpressionPtr> BindGroup(const syntax::Expression& expression);
  absl::Status CheckGroup(const Expression& group, int position) const;

  absl::Status Group();
  absl::Status RegroupAll(Grouping* grouping);
  void AddWindows();
  absl::Status AddRowFunctions();
  bool SortsBeforeRowFunctions() const;
  AttributeSet KeyAttributes() const;

  absl::Status CheckLocking() const;
  absl::Status CheckDistinct() const;
  void Deduplicate();
  void Sort();
  // Columns become attributes, which are computed once.
  void Compute(const std::vector<size_t>& columns);
  // DISTINCT without ON.
  bool OnlyDistinctRows() const { return select_.distinct && select_.distinct_on.empty(); }
  const ExpressionPtr& ValueOf(const Key& key) const {
    return key.expression != nullptr ? key.expression : columns_[key.column].value;
  }

  Binding& binding_;
  const syntax::Select& select_;
  const Scope* const outer_;
  const CommonTables* const with_;

  Scope scope_;
  logical::RelationPtr relation_;
  std::vector<Query::Column> columns_;
  ExpressionPtr having_;
  std::vector<Key> order_;
  std::vector<Key> distinct_on_;
  // Of all clauses but FROM and WHERE; placement.h takes them out.
  Found found_;
};

// LIMIT and OFFSET, above all else.
absl::StatusOr<logical::RelationPtr> BindLimit(Binding* binding, const syntax::Select& select,
                                               logical::RelationPtr relation);

}  // namespace sql

#endif  // SQL_PLAN_SELECT_BINDER_H_
