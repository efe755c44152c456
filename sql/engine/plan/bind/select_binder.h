// SelectBinder: binds the clauses of one SELECT and stacks their steps in evaluation order.
#ifndef SQL_ENGINE_PLAN_BIND_SELECT_BINDER_H_
#define SQL_ENGINE_PLAN_BIND_SELECT_BINDER_H_

#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/plan/bind/grouping.h"
#include "sql/engine/plan/bind/query_binder.h"

namespace sql {

class SelectBinder {
 public:
  // All arguments must outlive this object.
  SelectBinder(Binding* binding, const syntax::Select* select, const Scope* outer,
               const CommonTables* with)
      : binding_(*binding), select_(*select), outer_(outer), with_(with) {}

  absl::StatusOr<Query> Bind();

 private:
  // A key of ORDER BY, GROUP BY or DISTINCT ON: an output column or a separate expression.
  struct Key {
    ExpressionPtr expression;  // If null, the key is the output column `column`.
    size_t column = 0;
    SortOrder order = {};
  };

  absl::Status BindKeys();
  void AddCursorKeys();
  absl::StatusOr<Key> BindKey(const syntax::Expression& expression, const char* clause);
  absl::StatusOr<ExpressionPtr> BindGroup(const syntax::Expression& expression);
  ExpressionPtr GroupOfOutput(size_t column);
  absl::Status CheckGroup(const Expression& group, int position) const;

  absl::Status Group();
  absl::StatusOr<std::vector<ExpressionPtr>> BindGroups();
  absl::Status RegroupAll(Grouping* grouping);
  void AddWindows();
  absl::Status AddRowFunctions();
  bool SortsBeforeRowFunctions() const;
  AttributeSet KeyAttributes() const;

  absl::Status CheckLocking() const;
  // Sets the lock mode of the scans. Returns the tables that need a LockRows step.
  std::vector<TableColumns> LockTables();
  absl::Status CheckDistinct() const;
  void ComputeEffects();
  void Deduplicate();
  void ComputeVolatileKeys();
  void Sort();
  // Turns these output columns into attributes, so that each is evaluated only once.
  void Compute(const std::vector<size_t>& columns);
  // Whether the query has a plain DISTINCT, as opposed to DISTINCT ON.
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
  std::vector<size_t> grouped_outputs_;  // Those that GROUP BY names, or gives by position.
  ExpressionPtr having_;
  std::vector<Key> order_;
  std::vector<Key> distinct_on_;
  // Constructs extracted from all clauses except FROM and WHERE. placement.h consumes them.
  Found found_;
};

// Puts the query's LIMIT and OFFSET on top of `relation`. `ties` are the keys of WITH TIES.
absl::StatusOr<logical::RelationPtr> BindLimit(Binding* binding, const syntax::Select& select,
                                               const Scope& scope, logical::RelationPtr relation,
                                               std::vector<ExpressionPtr> ties);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_SELECT_BINDER_H_
