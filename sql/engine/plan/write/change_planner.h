// ChangePlanner: plans one statement that changes rows, or COPY FROM, as a write step over a query.
#ifndef SQL_ENGINE_PLAN_WRITE_CHANGE_PLANNER_H_
#define SQL_ENGINE_PLAN_WRITE_CHANGE_PLANNER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/change_target.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/write/stamped_columns.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

class ChangePlanner {
 public:
  enum class Role : uint8_t {
    kStatement,
    kWithQuery,
    kPopulation,  // May write a materialized view.
    kBatch,       // Finds its rows by primary key, so that a run can be limited to a key range.
  };

  // `outer` holds the WITH queries that precede a kWithQuery.
  ChangePlanner(Binding* binding, Role role, const CommonTables* outer = nullptr)
      : binding_(*binding), role_(role), planner_(binding), with_{.outer = outer} {}

  absl::StatusOr<Step> Plan(const syntax::Statement& change);
  absl::StatusOr<Step> Plan(const syntax::Insert& insert);
  absl::StatusOr<Step> Plan(const syntax::Update& update);
  absl::StatusOr<Step> Plan(const syntax::Delete& deletion);
  absl::StatusOr<Step> Plan(const syntax::Merge& merge);
  // The plan's source is a placeholder row with one value for each column that the client sends.
  absl::StatusOr<Step> Plan(const syntax::Copy& copy);

  const PhysicalPlanner& planner() const { return planner_; }

 private:
  // RETURNING and the check options of views, which are evaluated on each written row.
  struct Returning {
    std::vector<Query::Column> columns;
    std::vector<ExpressionPtr> checks;
    Found found;

    AttributeSet Inputs() const;
  };
  // For each column of the table, its new value, or null if it has none.
  using Values = std::vector<ExpressionPtr>;

  const Table& table() const { return target_->table(); }
  template <typename Change>
  Change NewPlan() const {
    return {.table = &table(), .rules = &target_->rules(), .counted = role_ != Role::kWithQuery};
  }

  absl::Status BindWith(const std::vector<syntax::CommonTable>& with);
  absl::Status FindTarget(const syntax::TableName& name, Trigger::Event event, int position);
  // Binds a SET list for the row whose attributes start at `first`.
  absl::StatusOr<Values> BindAssignments(const std::vector<syntax::Assignment>& assignments,
                                         Attribute first, ExpressionBinder* binder);
  // `xmax` is the attribute for that system column, which only an INSERT has.
  absl::StatusOr<Returning> BindReturning(const syntax::TableName& name,
                                          const std::vector<syntax::SelectItem>& items,
                                          bool new_rows, std::optional<Attribute> xmax = {});
  // Builds the write step, whose rows have `layout`, and the steps that `returning` needs above it.
  Step Finish(sql::Plan::Node change, double rows, const Layout& layout, Returning returning);

  // Binds the checks of row level security, once all clauses are bound. Without `reads`, the
  // policies for SELECT do not apply even if the statement reads the table.
  absl::StatusOr<std::vector<PolicyCheck>> PolicyChecksOf(CheckedRow row, bool reads = true);

  // --- UPDATE and DELETE ---

  // Binds the query that finds the rows to change.
  // At SERIALIZABLE the scan locks all that it reads. Otherwise the rows found get `lock`.
  absl::StatusOr<From> BindRows(const syntax::TableName& name,
                                const std::vector<syntax::FromItemPtr>& others,
                                const syntax::ExpressionPtr& where, bool current_of, RowLock lock,
                                int position);
  // Returns all rows of the target, whose attributes start at `first_`.
  absl::StatusOr<logical::RelationPtr> TargetRows(RowLock lock, bool only);
  // Records the needs of the statement, and hides the rows that its policies do not show.
  absl::Status Authorize(PrivilegeSet privilege, const std::vector<size_t>& columns);
  Step ReadRows(logical::RelationPtr rows, const AttributeSet& wanted);

  // --- INSERT and COPY (insert_planner.cc) ---

  // Returns the columns that receive `values`, whose positions in the text are given.
  absl::StatusOr<std::vector<size_t>> InsertColumns(const syntax::Insert& insert,
                                                    const std::vector<int>& values);
  absl::StatusOr<std::vector<size_t>> FindColumns(const std::vector<std::string>& names,
                                                  int position,
                                                  const syntax::Expressions& parts = {}) const;
  // Puts the value for the INSERT's `place`-th target into `cell`, the new value of its column.
  absl::Status Give(const syntax::Insert& insert, size_t place, size_t column, ExpressionPtr value,
                    int position, ExpressionPtr* cell);
  // Prepares a value that INSERT gives explicitly. Returns null if the default takes its place.
  absl::StatusOr<ExpressionPtr> GivenValue(const syntax::Insert& insert, size_t column,
                                           ExpressionPtr value, int position);
  absl::Status AddDefaults(Values* values);
  std::vector<Query::Column> Named(const Values& values) const;
  // Binds one row of VALUES, and adds the defaults of the other columns. The first row sets
  // `columns`, the columns that are given a value.
  absl::StatusOr<Values> BindNewRow(const syntax::Insert& insert,
                                    const syntax::Expressions& written, ExpressionBinder* binder,
                                    std::vector<size_t>* columns);
  // These plan the rows to insert, which have all columns of the table.
  absl::StatusOr<Step> PlanSource(const syntax::Insert& insert);
  absl::StatusOr<Step> PlanValues(const syntax::Insert& insert,
                                  const std::vector<syntax::Expressions>& rows);
  absl::StatusOr<InsertPlan::Conflict> PlanConflict(const syntax::Insert& insert);
  // DO UPDATE may copy a pending commit timestamp from the row at `excluded`, but not look at it.
  absl::Status PassStampsOn(const InsertPlan::Conflict& plan, Attribute excluded,
                            const StampedColumns& proposed);
  // Binds the WHERE of COPY FROM, which sees the new row with its defaults.
  absl::StatusOr<ExpressionPtr> BindCopyCondition(const syntax::Copy& copy);

  // --- MERGE (merge_planner.cc) ---

  // Joins the source, whose names go to `others_`, with the target.
  absl::StatusOr<From> BindMergeJoin(const syntax::Merge& merge);
  absl::StatusOr<MergePlan::Action> BindMergeAction(const syntax::Merge::When& when,
                                                    const Scope& scope);
  // Fills `plan->actions`, and returns the expression that chooses among them. `both` has the names
  // of the source and the target.
  absl::StatusOr<ExpressionPtr> BindMergeClauses(const syntax::Merge& merge, const Scope& both,
                                                 MergePlan* plan);
  absl::Status AuthorizeMerge(MergePlan* plan);

  Binding& binding_;
  const Role role_;
  PhysicalPlanner planner_;
  CommonTables with_;
  std::optional<ChangeTarget> target_;
  std::optional<StampedColumns> stamped_;  // Set with `target_`.
  Attribute first_ = 0;                    // The first attribute of the table's row.
  logical::RelationPtr barrier_;           // Above the scan of a table with policies.
  std::vector<size_t> given_;              // The columns that an INSERT names.
  Scope others_;                           // The tables of UPDATE ... FROM and of USING.
};

// Returns the error 428C9 for a value given to a generated column or an ALWAYS identity column.
absl::Status GeneratedAlways(const Column& column, std::string message, std::string hint = {});

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_WRITE_CHANGE_PLANNER_H_
