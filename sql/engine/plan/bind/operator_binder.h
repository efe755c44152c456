// Binds the operators that a statement names, and the casts of users.
//
// A user's operator or cast becomes a call of its function, which may be inlined. The planner
// therefore never sees its name, and cannot take a user's `=` for the built-in one.
#ifndef SQL_ENGINE_PLAN_BIND_OPERATOR_BINDER_H_
#define SQL_ENGINE_PLAN_BIND_OPERATOR_BINDER_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/syntax/trees/expression.h"

namespace sql {

// Binds one name of an operator for one node. `place` is that in the node's OperatorIds.
class OperatorBinder {
 public:
  using Bound = absl::StatusOr<ExpressionPtr>;

  // The pointer arguments must outlive this object.
  OperatorBinder(Binding* binding, std::string name, const syntax::OperatorIds* ids, int position);

  // Returns null if the operator is built in, or if none fits.
  absl::StatusOr<const UserOperator*> Choose(const std::vector<ExpressionPtr>& operands,
                                             size_t place = 0);
  // Applies the operator. The result is a Call, unless `inlines` is set.
  Bound Apply(std::vector<ExpressionPtr> operands, size_t place = 0, bool inlines = false);
  // The same for an operator that must be boolean. `construct` is for the error.
  Bound Test(std::vector<ExpressionPtr> operands, size_t place, const char* construct);
  // Builds `operand op ANY (array)`, or ALL.
  Bound Quantify(ExpressionPtr operand, bool all, ExpressionPtr array);

  struct ListItem {
    const syntax::Expression* written;
    ExpressionPtr value;
    bool reads_column;  // It depends on a column of its own query level.
  };
  // Builds IN if the name is "=", and NOT IN if it is "<>". As in PostgreSQL, several items that
  // read no column get a common type with the operand, and each other item has its own comparison.
  //
  // In a stored tree, all items of a list have a common type. So the tree gets the comparisons in
  // place of a list for which that would make a difference (Resolution::NoteOwnComparison()).
  Bound In(ExpressionPtr operand, const std::vector<ListItem>& items);

 private:
  Bound CallOf(const UserOperator& own, std::vector<ExpressionPtr> operands, bool inlines);
  Bound AsBoolean(Bound call, const char* construct) const;
  // Returns the common type of the operand and the items that read no column, if they get one.
  std::optional<Type> TypeOfList(const ExpressionPtr& operand,
                                 const std::vector<ListItem>& items) const;
  Bound InBuiltIn(ExpressionPtr operand, const std::vector<ListItem>& items);
  // Compares all values in one type.
  Bound InOneType(ExpressionPtr operand, std::vector<ExpressionPtr> values);
  ExpressionPtr AnyOfList(std::vector<ExpressionPtr> comparisons) const;

  Binding& binding_;
  const std::string name_;
  const syntax::OperatorIds& ids_;
  const int position_;
  std::vector<const UserOperator*> users_;  // Those that the name finds.
};

// Fails if ORDER BY ... USING names a user's operator, since that belongs to no operator class.
absl::Status CheckOrderOperator(Binding* binding, const syntax::OrderBy& order,
                                const ExpressionPtr& key);

// Implements UserCasts::Binder.
absl::StatusOr<ExpressionPtr> BindUserCast(Binding* binding, const UserCast& cast,
                                           const ExpressionPtr& operand, const Type& to,
                                           CastContext context);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_OPERATOR_BINDER_H_
