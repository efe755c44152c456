// INSERT, UPDATE and DELETE: a query that gives the rows, and what is done with them.
#ifndef SQL_PLAN_CHANGE_PLANNER_H_
#define SQL_PLAN_CHANGE_PLANNER_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/plan/binding.h"
#include "sql/plan/physical_planner.h"
#include "sql/plan/query_binder.h"
#include "sql/syntax/statement.h"

namespace sql {

class ChangePlanner {
 public:
  explicit ChangePlanner(Binding* binding) : binding_(*binding), planner_(binding) {}

  absl::StatusOr<Step> Plan(const syntax::Insert& insert);
  absl::StatusOr<Step> Plan(const syntax::Update& update);
  absl::StatusOr<Step> Plan(const syntax::Delete& deletion);
  // The rows of its input are placeholders: one parameter for each column that comes from outside.
  absl::StatusOr<Step> Plan(const syntax::Copy& copy);

  const PhysicalPlanner& planner() const { return planner_; }

 private:
  // What UPDATE and DELETE read.
  struct Target {
    const Table* table = nullptr;
    Attribute first = 0;
    Scope scope;
    logical::RelationPtr relation;
  };
  struct Returning {
    std::vector<Query::Column> columns;
    Found found;
  };

  absl::StatusOr<const Table*> FindTarget(const syntax::TableName& name, int position) const;

  // insert
  absl::StatusOr<std::vector<size_t>> TargetColumns(const Table& table,
                                                    const std::vector<std::string>& names,
                                                    int position) const;
  // The rows to insert: a value for each column of the table, which are `row` and what follows it.
  absl::StatusOr<Step> PlanSource(const syntax::Insert& insert, const Table& table, Attribute row,
                                  const CommonTables* with);
  absl::StatusOr<Step> PlanRows(const std::vector<syntax::Expressions>& rows, const Table& table,
                                const std::vector<size_t>& targets, const syntax::Insert& insert,
                                Attribute row, const CommonTables* with);
  absl::StatusOr<ExpressionPtr> BindValue(const syntax::Expression& value, const Table& table,
                                          size_t column, ExpressionBinder* binder);
  absl::StatusOr<InsertPlan::Conflict> PlanConflict(const syntax::Insert& insert,
                                                    const Table& table);
  absl::StatusOr<const Index*> FindArbiter(const syntax::OnConflict& conflict,
                                           const Table& table) const;

  // update, delete
  absl::StatusOr<Target> BindTarget(const syntax::TableName& name,
                                    const std::vector<syntax::FromItemPtr>& others,
                                    const syntax::ExpressionPtr& where, const CommonTables* with,
                                    int position);
  Step ReadTarget(Target target, bool joined, const AttributeSet& wanted);

  absl::StatusOr<Returning> BindReturning(const std::vector<syntax::SelectItem>& items,
                                          const Scope& scope);
  static void AddWanted(const Returning& returning, AttributeSet* wanted);
  // The step of a change, whose plan is made with what it returns; above it, subqueries of RETURNING.
  template <typename Change>
  Step Finish(Change change, double rows, const Layout& layout, Returning returning);

  Binding& binding_;
  PhysicalPlanner planner_;
};

}  // namespace sql

#endif  // SQL_PLAN_CHANGE_PLANNER_H_
