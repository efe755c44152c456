// ChangeTarget: the relation that a statement writes, which is a table or a view.
//
// A write to a view goes to the table below it. The view's columns stand for their expressions on a
// row of that table, so the statement's clauses can use them on old and new rows alike. A view
// with an INSTEAD OF trigger takes the write itself, and so has the place of that table.
#ifndef SQL_ENGINE_PLAN_BIND_CHANGE_TARGET_H_
#define SQL_ENGINE_PLAN_BIND_CHANGE_TARGET_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/definitions/table_rules.h"

namespace sql {

// Returns why a view with this query takes no writes, or an empty string if it does.
absl::StatusOr<std::string> WhyNotUpdatable(Binding* binding, const syntax::Select& select);

class ChangeTarget {
 public:
  // All arguments must outlive the result.
  static absl::StatusOr<ChangeTarget> Find(Binding* binding, const syntax::TableName& name,
                                           Trigger::Event event, int position);

  const Table& named() const { return *named_; }
  const Table& table() const { return *rules_->table; }
  const TableRules& rules() const { return *rules_; }
  // Whether the partitions of table() are left out. `name` is the one that Find() was given.
  bool IsOnly(const syntax::TableName& name) const;

  // Returns the position in table() of a column of named(). Fails with 0A000 if a view computes it.
  absl::StatusOr<size_t> FindColumn(const std::string& name, int position) const;
  // Returns the default of a column of table(). The outermost view that has a default wins.
  absl::StatusOr<ExpressionPtr> DefaultOf(size_t column) const;

  // Makes named() visible in `scope`, for a row of table() whose attributes start at `first`.
  // `found` receives the subqueries in the views' columns. The result has the scope of each view's
  // query, for the functions below.
  using ViewScopes = std::vector<Scope>;
  absl::StatusOr<ViewScopes> AddTo(Scope* scope, const syntax::TableName& name, Attribute first,
                                   Found* found) const;
  // Keeps the rows that the views show.
  absl::StatusOr<logical::RelationPtr> Restrict(const ViewScopes& scopes,
                                                logical::RelationPtr rows) const;
  // Returns conditions on a new row that hold or else fail with 44000 (WITH CHECK OPTION).
  absl::StatusOr<std::vector<ExpressionPtr>> BindCheckOptions(const ViewScopes& scopes,
                                                              Attribute first, Found* found) const;
  // Returns an upsert's `condition`, which may be null, behind a test that fails the statement if a
  // view hides the existing row.
  absl::StatusOr<ExpressionPtr> GuardConflict(const ViewScopes& scopes, ExpressionPtr condition,
                                              Found* found) const;

  // --- Rights. Call these after all clauses of the statement are bound. ---

  // Whether the statement reads a column of named().
  bool is_read() const;
  void NoteRead(size_t column) const;  // It is a position in table().
  // Records the need for a privilege on these columns of table(), at each level of views.
  void NeedToWrite(PrivilegeSet privilege, const std::vector<size_t>& columns) const;
  // Records the need for SELECT on the columns that the statement reads.
  void NeedToRead() const;
  // The view with whose rights table() is used, or null.
  const Table* innermost_view() const { return views_.empty() ? nullptr : views_[0].definition; }
  // Whether the policies of table() apply. This one may be called at any time.
  bool has_policies() const { return has_policies_; }

 private:
  struct View {
    const Table* definition = nullptr;
    const syntax::Select* query = nullptr;
    bool checked = false;
    // For each of its columns, the position in table(), unless the column is computed.
    std::vector<std::optional<size_t>> columns = {};
  };

  ChangeTarget(Binding* binding, const Table* named, Trigger::Event event)
      : binding_(binding), named_(named), event_(event) {}
  absl::StatusOr<const Table*> ResolveViews();
  absl::Status MapColumns();

  Binding* binding_;
  const Table* named_;
  Trigger::Event event_;
  const TableRules* rules_ = nullptr;
  std::vector<View> views_;  // Innermost first.
  bool has_policies_ = false;
  // The reads of table() and of each view, which the scopes of AddTo() mark.
  mutable std::vector<Need> reads_;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_CHANGE_TARGET_H_
