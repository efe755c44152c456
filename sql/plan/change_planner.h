// ChangePlanner: plans INSERT, UPDATE, DELETE and COPY FROM as a write step above a query.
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
  // The plan's source is a placeholder row with one value for each column that the client sends.
  absl::StatusOr<Step> Plan(const syntax::Copy& copy);

  const PhysicalPlanner& planner() const { return planner_; }

 private:
  // The target table of UPDATE or DELETE, and the query that finds its rows.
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

  // --- INSERT ---
  absl::StatusOr<std::vector<size_t>> TargetColumns(const Table& table,
                                                    const std::vector<std::string>& names,
                                                    int position) const;
  // Plans the rows to insert. They have all table columns, as attributes starting at `row`.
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

  // --- UPDATE and DELETE ---
  absl::StatusOr<Target> BindTarget(const syntax::TableName& name,
                                    const std::vector<syntax::FromItemPtr>& others,
                                    const syntax::ExpressionPtr& where, const CommonTables* with,
                                    int position);
  Step ReadTarget(Target target, bool joined, const AttributeSet& wanted);

  absl::StatusOr<Returning> BindReturning(const std::vector<syntax::SelectItem>& items,
                                          const Scope& scope);
  static void AddWanted(const Returning& returning, AttributeSet* wanted);
  // Builds the write step with its RETURNING list, and puts that list's subqueries above it.
  template <typename Change>
  Step Finish(Change change, double rows, const Layout& layout, Returning returning);

  Binding& binding_;
  PhysicalPlanner planner_;
};

}  // namespace sql

#endif  // SQL_PLAN_CHANGE_PLANNER_H_
