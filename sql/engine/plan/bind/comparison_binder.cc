// Binds operators, comparisons of rows, ANY and ALL over arrays, BETWEEN and IN lists.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/operator_binder.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/plan/bind/row_version.h"
#include "sql/engine/plan/placement.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// Whether the value depends on a column of `scope`, also through a subquery or an aggregate.
bool ReadsOwnColumn(const Scope& scope, const Found& found, const ExpressionPtr& value) {
  if (IsConstant(value)) return false;
  AttributeSet used = DependenciesOf(found, AttributesOf(*value));
  for (const auto& [result, call] : found.windows) {
    if (used.Has(result)) used.AddAll(AttributesOf(call.arguments));
  }
  for (const auto& [result, call] : found.aggregates) {
    if (used.Has(result)) used.AddAll(AttributesOf(call.arguments));
  }
  return !used.empty() && scope.HasAnyOf(used);
}

}  // namespace

absl::StatusOr<ExpressionPtr> ExpressionBinder::Compare(const std::string& name,
                                                        const syntax::OperatorIds& ids,
                                                        const std::vector<ExpressionPtr>& left,
                                                        const std::vector<ExpressionPtr>& right,
                                                        int position) {
  Resolver& resolver = binding_.resolver();
  if (left.size() != right.size()) {
    return SqlError(sqlstate::kSyntaxError, "unequal number of entries in row expressions",
                    position);
  }
  if (left.empty())
    return SqlError(sqlstate::kFeatureNotSupported, "cannot compare rows of zero length", position);
  OperatorBinder operation(&binding_, name, &ids, position);
  if (left.size() == 1) return operation.Apply({left[0], right[0]});
  for (size_t i = 0; i < left.size(); ++i) {
    ASSIGN_OR_RETURN(const UserOperator* const own, operation.Choose({left[i], right[i]}));
    if (own == nullptr) continue;
    return SqlError(
        {.sqlstate = sqlstate::kFeatureNotSupported,
         .message = "could not determine interpretation of row comparison operator " + name,
         .hint = "Rows can be compared only with built-in operators.",
         .position = position});
  }
  // A dump names the schema of an extension's operator.
  const std::string schema = name.substr(0, name.rfind('.') + 1);
  const std::string sign = name.substr(schema.size());
  if (sign == "=" || sign == "<>") {
    std::vector<ExpressionPtr> terms;
    for (size_t i = 0; i < left.size(); ++i) {
      ASSIGN_OR_RETURN(ExpressionPtr term,
                       resolver.MakeOperator(name, {left[i], right[i]}, position));
      terms.push_back(std::move(term));
    }
    return sign == "=" ? MakeAnd(std::move(terms))
                       : MakeExpression(kBooleanType, OrExpression{std::move(terms)});
  }
  if (sign != "<" && sign != "<=" && sign != ">" && sign != ">=")
    return NotSupported(absl::StrCat("operator ", name, " between rows"), position);
  // Rows compare lexicographically: the first unequal pair of columns decides.
  const std::string strict = schema + sign.front();
  ASSIGN_OR_RETURN(ExpressionPtr decided,
                   resolver.MakeOperator(name, {left.back(), right.back()}, position));
  for (size_t i = left.size() - 1; i-- > 0;) {
    SharedOperands shared;
    const std::vector<ExpressionPtr> pair = {shared.ShareUnlessSmall(left[i]),
                                             shared.ShareUnlessSmall(right[i])};
    ASSIGN_OR_RETURN(ExpressionPtr here, resolver.MakeOperator(strict, pair, position));
    ASSIGN_OR_RETURN(ExpressionPtr equal, resolver.MakeOperator(schema + "=", pair, position));
    decided = MakeExpression(
        kBooleanType,
        OrExpression{{std::move(here), MakeAnd({std::move(equal), std::move(decided)})}});
    if (i == 0) {
      // This redundant bound on the first column lets the planner use an index range.
      ASSIGN_OR_RETURN(ExpressionPtr range, resolver.MakeOperator(strict + "=", pair, position));
      decided = MakeAnd({std::move(range), std::move(decided)});
    }
    decided = shared.Around(std::move(decided));
  }
  return decided;
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Operator& node,
                                                         int position) {
  OperatorBinder operation(&binding_, node.name, &node.operators, position);
  if (node.left == nullptr) {
    ASSIGN_OR_RETURN(ExpressionPtr operand, Bind(*node.right));
    return operation.Apply({std::move(operand)}, 0, /*inlines=*/true);
  }
  if (!std::holds_alternative<syntax::RowOf>(node.left->node)) {
    ASSIGN_OR_RETURN(ExpressionPtr left, Bind(*node.left));
    ASSIGN_OR_RETURN(ExpressionPtr right, Bind(*node.right));
    if (node.name == "<" || node.name == "<=" || node.name == ">" || node.name == ">=") {
      RETURN_IF_ERROR(CheckNotOrderOfXmin(*left));
      RETURN_IF_ERROR(CheckNotOrderOfXmin(*right));
    }
    const Bound call = operation.Apply({left, right}, 0, /*inlines=*/true);
    return call.ok() ? WithKeyOfAddress(&binding_, *call) : call;
  }
  std::vector<ExpressionPtr> left;
  std::vector<ExpressionPtr> right;
  RETURN_IF_ERROR(BindSides(*node.left, *node.right, &left, &right));
  return Compare(node.name, node.operators, left, right, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::ArrayComparison& node,
                                                         int position) {
  ASSIGN_OR_RETURN(ExpressionPtr left, Bind(*node.left));
  ASSIGN_OR_RETURN(ExpressionPtr array, Bind(*node.array));
  return OperatorBinder(&binding_, node.operator_name, &node.operators, position)
      .Quantify(std::move(left), node.all, std::move(array));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Between& node,
                                                         int position) {
  SharedOperands shared;
  std::vector<ExpressionPtr> parts;
  for (const syntax::ExpressionPtr* part : {&node.operand, &node.low, &node.high}) {
    ASSIGN_OR_RETURN(const ExpressionPtr bound, Bind(**part));
    RETURN_IF_ERROR(CheckNotOrderOfXmin(*bound));
    parts.push_back(parts.empty() || node.symmetric ? shared.Share(bound) : bound);
  }
  size_t place = 0;
  const auto test = [&](const char* name, const ExpressionPtr& bound) {
    return OperatorBinder(&binding_, name, &node.operators, position)
        .Test({parts[0], bound}, place++, "BETWEEN");
  };
  const auto within = [&](const ExpressionPtr& low, const ExpressionPtr& high) -> Bound {
    ASSIGN_OR_RETURN(ExpressionPtr above, test(">=", low));
    ASSIGN_OR_RETURN(ExpressionPtr below, test("<=", high));
    return MakeAnd({std::move(above), std::move(below)});
  };
  ASSIGN_OR_RETURN(const ExpressionPtr as_written, within(parts[1], parts[2]));
  if (!node.symmetric) return shared.Around(as_written);
  ASSIGN_OR_RETURN(const ExpressionPtr turned, within(parts[2], parts[1]));
  return shared.Around(MakeExpression(kBooleanType, OrExpression{{as_written, turned}}));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::InList& node, int position) {
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> operand, BindRow(*node.operand));
  if (operand.size() == 1) {
    ASSIGN_OR_RETURN(const std::vector<ExpressionPtr> values, BindAll(node.values));
    std::vector<OperatorBinder::ListItem> items;
    items.reserve(values.size());
    for (size_t i = 0; i < values.size(); ++i)
      items.push_back({node.values[i].get(), values[i], ReadsOwnColumn(scope_, found_, values[i])});
    return OperatorBinder(&binding_, node.negated ? "<>" : "=", &node.operators, position)
        .In(std::move(operand[0]), items);
  }
  SharedOperands shared;
  for (ExpressionPtr& field : operand) field = shared.ShareUnlessSmall(field);
  std::vector<ExpressionPtr> terms;
  for (const syntax::ExpressionPtr& value : node.values) {
    ASSIGN_OR_RETURN(const std::vector<ExpressionPtr> row, BindRow(*value));
    ASSIGN_OR_RETURN(terms.emplace_back(), Compare("=", node.operators, operand, row, position));
  }
  ExpressionPtr in = shared.Around(MakeExpression(kBooleanType, OrExpression{std::move(terms)}));
  return node.negated ? MakeExpression(kBooleanType, NotExpression{std::move(in)}) : in;
}

}  // namespace sql
