// Binding: the state that all parts of the binder share for one statement.
#ifndef SQL_ENGINE_PLAN_BINDING_H_
#define SQL_ENGINE_PLAN_BINDING_H_

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/casts/user_casts.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/bind/scope.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/plan/key_tests.h"
#include "sql/engine/plan/needs.h"
#include "sql/engine/plan/trees/logical.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

class ExpressionBinder;
class Resolution;

// Names point into the syntax tree or the catalog, which outlive the binding.
struct AttributeInfo {
  std::string_view name;
  Type type;
  // The source table, if the attribute is a plain table column.
  const Table* table = nullptr;
  size_t column = 0;  // The column's position in that table.
  // If set, references to the attribute stand for this expression (change_target.h).
  ExpressionPtr definition = {};
  std::string_view range = {};  // The name of its FROM item in EXPLAIN, or empty.
  bool in_function = false;     // It belongs to the body of an inlined function.
};

class Binding {
 public:
  // `sizes` and `run` are those of the Estimator.
  Binding(const Catalog& catalog, std::vector<Type> parameter_types, TableSizes* sizes = nullptr,
          Isolation isolation = Isolation::kSerializable, const Evaluation& run = {});
  Binding(const Binding&) = delete;
  Binding& operator=(const Binding&) = delete;

  const Catalog& catalog() const { return catalog_; }
  Isolation isolation() const { return isolation_; }
  Estimator& estimator() const { return *estimator_; }
  Resolver& resolver() { return resolver_; }
  UserCasts& user_casts() { return user_casts_; }
  ParameterTypes& parameters() { return parameters_; }
  // Null unless the statement is a template. They must outlive the binding.
  OpenLiterals* literals() const { return literals_; }
  void set_literals(OpenLiterals* literals) { literals_ = literals; }
  absl::StatusOr<ExpressionPtr> BindPlaceholder(const syntax::Literal& placeholder, int position);
  // While the body of a function is inlined, the values that its parameters stand for. Else null.
  const std::vector<ExpressionPtr>*& arguments() { return arguments_; }

  // Passes on an expression that was bound elsewhere, such as a default, and collects its traits.
  absl::StatusOr<ExpressionPtr> Use(absl::StatusOr<ExpressionPtr> bound);

  Attribute Add(std::string_view name, const Type& type) {
    attributes_.push_back({.name = name, .type = type});
    return attributes_.size() - 1;
  }
  // Returns what a table's name means without ONLY: the table, or its union with its descendants.
  absl::StatusOr<const Table*> WithDescendants(const Table& table);
  // Adds consecutive attributes for the table's columns and returns the first.
  Attribute AddTable(const Table& table);
  // Gives a FROM item, or the target of a change, its name in EXPLAIN. As in PostgreSQL, a name
  // that the statement has used already gets a number: t_1.
  std::string_view AddRange(std::string_view name);
  void SetRange(Attribute attribute, std::string_view range) {
    attributes_[attribute].range = range;
  }
  // Like AddTable(), for a range that is named after `alias`, or else after the table.
  Attribute AddTableAsRange(const Table& table, std::string_view alias);
  size_t ranges() const { return ranges_.size(); }
  // Describes a table that was added. `first` is the result of AddTable(). With `only`, a scan
  // leaves out its partitions.
  TableColumns ColumnsOf(const Table& table, Attribute first, bool only = false) const;

  void Define(Attribute attribute, ExpressionPtr value) {
    attributes_[attribute].definition = std::move(value);
  }

  // Sets AttributeInfo::in_function for the attributes from `first` on.
  void MarkAsInFunction(Attribute first);

  const AttributeInfo& Info(Attribute attribute) const { return attributes_[attribute]; }
  size_t attributes() const { return attributes_.size(); }
  ExpressionPtr Ref(Attribute attribute, int position = -1) const;

  // Stores a generated name for the lifetime of the binding.
  std::string_view Keep(std::string name) { return names_.emplace_back(std::move(name)); }

  // Counts one bound query and fails with 54001 if there are too many. Views are inlined at each
  // use, so a short statement can expand enormously. Also checks for an interrupt.
  absl::Status CountQuery();

  // Counts the calls of volatile functions bound so far.
  void CountVolatileCall() { ++volatile_calls_; }
  size_t volatile_calls() const { return volatile_calls_; }

  // Records that a FROM clause reads a stored table.
  void ScansTable(const Table& table) {
    (table.kind == Table::Kind::kSystemView ? scans_catalog_ : scans_others_) = true;
  }
  bool scans_tables() const { return scans_catalog_ || scans_others_; }
  bool scans_only_catalog() const { return scans_catalog_ && !scans_others_; }
  // Records that a query has ROLLUP, CUBE or GROUPING SETS.
  void UsesGroupingSets() { has_grouping_sets_ = true; }
  bool has_grouping_sets() const { return has_grouping_sets_; }
  // Records that the one row of an INSERT's VALUES calls a set-returning function.
  void UsesSetInValues() { has_set_in_values_ = true; }
  bool has_set_in_values() const { return has_set_in_values_; }

  // A WITH query is bound at its uses, but PostgreSQL infers the types of parameters in the order
  // of the text. If this is set, each query is also bound once ahead while types are open, and its
  // position is added. That leaves unused parts behind, so take only the types from such a binding.
  std::optional<std::set<int>>& bound_ahead() { return bound_ahead_; }

  // Allocates the number of a recursive query's working table.
  size_t AddWorkingTable() { return working_tables_++; }
  size_t working_tables() const { return working_tables_; }
  // See PlannedStatement::transition_tables.
  std::vector<std::pair<size_t, bool>>& transition_tables() { return transition_tables_; }

  // Plan steps and variables are numbered across all queries of the statement.
  size_t AddStep() { return steps_++; }
  size_t AddSteps(size_t count) { return (steps_ += count) - count; }
  size_t steps() const { return steps_; }
  size_t AddVariable() { return variables_++; }
  size_t variables() const { return variables_; }

  // A subquery that is part of an expression, by SubqueryExpression::number.
  struct InlineSubquery {
    logical::Subquery subquery;
    std::vector<Attribute> outer = {};         // The attribute for which each argument stands.
    std::shared_ptr<const Subplan> plan = {};  // All copies of the expression share it.
    std::vector<Type> compared = {};           // See Subplan.
  };
  std::vector<InlineSubquery>& inline_subqueries() { return inline_subqueries_; }

  // The binders of the clauses around the subquery that is being bound, outermost first.
  std::vector<ExpressionBinder*>& enclosing() { return enclosing_; }

  // Records that the statement has FOR UPDATE or FOR SHARE.
  void LocksRows() { locks_rows_ = true; }
  bool locks_rows() const { return locks_rows_; }
  void NoteTarget(TableId table) { targets_.push_back(table); }
  const std::vector<TableId>& targets() const { return targets_; }
  // See PlannedStatement::stamped_columns.
  std::vector<std::pair<TableId, ColumnId>>& stamped_columns() { return stamped_columns_; }
  // Records that the statement may read tables after its first write.
  void NeedReadPoint() { needs_read_point_ = true; }
  bool needs_read_point() const { return needs_read_point_; }

  // A WITH query that runs once for all its uses.
  struct Materialized {
    const syntax::CommonTable* source = nullptr;  // Null for a function of ROWS FROM.
    CommonTablePlan plan;
  };
  std::deque<Materialized>& materialized() { return materialized_; }

  // The tables and views on whose definitions the plan depends.
  std::set<TableId>& relations() { return relations_; }
  // The tables to which the foreign keys of the written tables lead, in either direction.
  std::set<TableId>& related() { return related_; }
  // Decodes a view's query, and keeps it for the lifetime of the binding.
  absl::StatusOr<const syntax::Select*> OpenView(const Table& view);
  // Keeps the body of a function likewise.
  const syntax::Select* KeepQuery(std::unique_ptr<syntax::Select> query);
  // The views that are being expanded, outermost first.
  std::vector<TableId>& open_views() { return open_views_; }

  // The routines whose bodies are being inlined, outermost first, and all that were inlined.
  std::vector<ObjectId>& open_routines() { return open_routines_; }
  std::set<ObjectId>& inlined_routines() { return inlined_routines_; }
  // The records that were made for this statement alone. Its plan must hold them.
  std::vector<std::shared_ptr<const Function>>& own_functions() { return own_functions_; }

  // Decodes a policy's condition, and keeps it likewise.
  absl::StatusOr<const syntax::Expression*> OpenCondition(const Definition& condition);

  // See bind/access.h.
  struct Access {
    std::vector<Need> needs;
    // The view with whose owner's rights relations are used, or null for the current user.
    const Table* view = nullptr;
    std::vector<const Definition*> open_policies;
    bool for_one_user = false;
    bool of_statement = false;      // The names were written by the user, and not stored.
    bool locks_next_query = false;  // A locking clause around it applies to its FROM too.
  };
  Access& access() { return access_; }

  // Which version of its row a table's xmin describes (bind/row_version.h). The tables are known by
  // their first attributes. Any other table gives the version that a plain read finds.
  struct RowVersions {
    std::map<Attribute, RowLock> locked;  // The version that the statement finds under this lock.
    AttributeSet written;                 // The one that it has just written.
    AttributeSet unstored;                // None, as for the row `excluded`.
    AttributeSet read_plainly;            // The other tables whose xmin was bound.
  };
  RowVersions& row_versions() { return row_versions_; }

  // See PlannedStatement::cursor_keys.
  struct Cursor {
    const syntax::Select* query = nullptr;
    std::vector<std::pair<const Table*, size_t>> keys = {};
  };
  Cursor& cursor() { return cursor_; }

  // Whether a definition is being resolved, even within a view that it uses.
  bool is_resolving() const { return resolution_ != nullptr; }
  // Where the binder reports its decisions while a definition is resolved. It is null otherwise,
  // and within the views that the definition uses.
  Resolution* resolution() const { return open_views_.empty() ? resolution_ : nullptr; }
  void set_resolution(Resolution* resolution);
  // In the text of an earlier release, a name that fits two FROM items means the first.
  void ReadsOldText() { reads_old_text_ = true; }
  bool reads_old_text() const { return reads_old_text_; }

 private:
  const Catalog& catalog_;
  const std::unique_ptr<Estimator> estimator_;
  const Isolation isolation_;
  ParameterTypes parameters_;
  OpenLiterals* literals_ = nullptr;
  UserCasts user_casts_;
  Resolver resolver_;
  std::vector<AttributeInfo> attributes_;
  std::deque<std::string> names_;
  std::map<std::string, size_t> ranges_;  // Each name, with the last number that it was given.
  size_t queries_ = 0;
  size_t volatile_calls_ = 0;
  bool scans_catalog_ = false;
  bool scans_others_ = false;
  bool locks_rows_ = false;
  bool needs_read_point_ = false;
  bool has_grouping_sets_ = false;
  bool has_set_in_values_ = false;
  std::optional<std::set<int>> bound_ahead_;
  std::vector<TableId> targets_;
  std::vector<std::pair<TableId, ColumnId>> stamped_columns_;
  std::deque<Materialized> materialized_;
  std::set<TableId> relations_;
  std::set<TableId> related_;
  std::deque<syntax::Tree> views_;
  std::vector<TableId> open_views_;
  std::vector<ObjectId> open_routines_;
  std::set<ObjectId> inlined_routines_;
  std::vector<std::shared_ptr<const Function>> own_functions_;
  Access access_;
  Cursor cursor_;
  RowVersions row_versions_;
  Resolution* resolution_ = nullptr;
  bool reads_old_text_ = false;
  size_t working_tables_ = 0;
  std::vector<std::pair<size_t, bool>> transition_tables_;
  size_t steps_ = 0;
  size_t variables_ = 0;
  std::vector<InlineSubquery> inline_subqueries_;
  std::vector<ExpressionBinder*> enclosing_;
  const std::vector<ExpressionPtr>* arguments_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BINDING_H_
