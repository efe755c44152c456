// What the use of a relation has to do with rights: the needs that the plan records (needs.h), and
// the policies of row level security, which become a part of it.
#ifndef SQL_ENGINE_PLAN_BIND_ACCESS_H_
#define SQL_ENGINE_PLAN_BIND_ACCESS_H_

#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/plan/binding.h"

namespace sql {

// While it lives, relations are used with the rights that the query of a view has. A null view
// stands for the statement itself.
class WithinView {
 public:
  WithinView(Binding* binding, const Table* view)
      : actor_(binding->access().view),
        outer_(std::exchange(
            actor_, view == nullptr || view->view->security_invoker == true ? nullptr : view)) {}
  ~WithinView() { actor_ = outer_; }
  WithinView(const WithinView&) = delete;
  WithinView& operator=(const WithinView&) = delete;

 private:
  const Table*& actor_;
  const Table* const outer_;
};

// Returns the need for a privilege on a relation, with no column marked yet.
Need NeedOn(Binding* binding, const Table& relation, PrivilegeSet privilege);
// Checks and records USAGE on the schema of a name that the statement itself has qualified.
absl::Status UseSchemaOf(Binding* binding, const syntax::Name& name, int position);

// Whether the policies of the table apply here. The plan is then for this user alone.
bool HasPoliciesInForce(Binding* binding, const Table& table);
// Keeps those of `rows` that the policies show for each privilege in `commands`. The attributes of
// the table start at `first`. The caller puts a Barrier() above the result.
absl::StatusOr<logical::RelationPtr> KeepVisibleRows(Binding* binding, const Table& table,
                                                     Attribute first, PrivilegeSet commands,
                                                     logical::RelationPtr rows);
// Keeps the conditions that might reveal their arguments from moving into `rows`.
logical::RelationPtr Barrier(logical::RelationPtr rows);

// Returns the checks of a row that a statement writes, or of the existing row that an upsert or a
// MERGE changes. `reads` says that the statement reads the table too.
enum class CheckedRow : uint8_t { kInserted, kUpdated, kConflicting, kMergeUpdates, kMergeDeletes };
absl::StatusOr<std::vector<PolicyCheck>> BindPolicyChecks(Binding* binding, const Table& table,
                                                          Attribute first, CheckedRow row,
                                                          bool reads);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_ACCESS_H_
