#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_indirection.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

using Converted = absl::StatusOr<ExpressionPtr>;

Converted FromConstant(const PgQuery__AConst& constant, Conversion* conversion) {
  const int position = conversion->At(constant.location);
  const auto literal = [&](Literal::Kind kind, std::string text) {
    Literal made{.kind = kind, .text = std::move(text)};
    if (conversion->edit_literal && constant.location >= 0)
      conversion->edit_literal(static_cast<size_t>(constant.location), &made);
    return MakeExpression(std::move(made), position);
  };
  switch (constant.val_case) {
    case PG_QUERY__A__CONST__VAL_IVAL:
      return literal(Literal::Kind::kInteger, absl::StrCat(constant.ival->ival));
    case PG_QUERY__A__CONST__VAL_FVAL:
      return literal(Literal::Kind::kNumber, constant.fval->fval);
    case PG_QUERY__A__CONST__VAL_BOOLVAL:
      return literal(Literal::Kind::kBoolean, constant.boolval->boolval ? "true" : "false");
    case PG_QUERY__A__CONST__VAL_SVAL:
      return literal(Literal::Kind::kString, constant.sval->sval);
    case PG_QUERY__A__CONST__VAL_BSVAL:
      return literal(Literal::Kind::kBitString, constant.bsval->bsval);
    default:
      return literal(Literal::Kind::kNull, "");
  }
}

ExpressionPtr FromColumn(const PgQuery__ColumnRef& column, Conversion* conversion) {
  const int position = conversion->At(column.location);
  const PgNodes fields = List(column.n_fields, column.fields);
  Name name = ToStrings(fields);
  VariableUse variable;
  if (conversion->find_variable && !name.empty()) variable = conversion->find_variable(name);
  if (variable.parameter != 0) conversion->variables.emplace(name, variable);
  if (fields.back()->node_case == PG_QUERY__NODE__NODE_A_STAR) {
    return MakeExpression(Star{std::move(name), variable}, position);
  }
  return MakeExpression(ColumnName{std::move(name), variable}, position);
}

// Returns "+" for OPERATOR(pg_catalog.+). Any other schema stays before the name: "public.+".
std::string OperatorName(PgNodes nodes) {
  const std::vector<std::string> name = ToStrings(nodes);
  if (name.size() == 1 || name[name.size() - 2] == "pg_catalog") return name.back();
  return absl::StrCat(name[name.size() - 2], ".", name.back());
}

OperatorIds OperatorsOfName(PgNodes name) {
  return {.fixed = name.size() > 1 &&
                   absl::string_view(name[name.size() - 2]->string->sval) == "pg_catalog"};
}

// The operand and the two bounds of a BETWEEN. Each use after the first converts the part again.
struct BetweenParts {
  std::array<const PgQuery__Node*, 3> written;
  std::array<ExpressionPtr, 3> converted = {};

  Converted Take(size_t part, Conversion* conversion) {
    if (converted[part] != nullptr) return std::move(converted[part]);
    return ToExpression(written[part], conversion);
  }
};

// Rewrites a BETWEEN x AND y to a >= x AND a <= y, as PostgreSQL does. NOT BETWEEN becomes a < x OR
// a > y. `low` is the number of the part that is x.
Converted ToComparisons(BetweenParts* parts, size_t low, bool negated, int position,
                        Conversion* conversion) {
  Expressions terms;
  for (const auto& [name, bound] :
       {std::pair(negated ? "<" : ">=", low), std::pair(negated ? ">" : "<=", 3 - low)}) {
    ASSIGN_OR_RETURN(ExpressionPtr left, parts->Take(0, conversion));
    ASSIGN_OR_RETURN(ExpressionPtr right, parts->Take(bound, conversion));
    terms.push_back(MakeExpression(
        Operator{.name = name, .left = std::move(left), .right = std::move(right)}, position));
  }
  if (negated) return MakeExpression(Or{std::move(terms)}, position);
  return MakeExpression(And{std::move(terms)}, position);
}

Converted FromBetween(const PgQuery__AExpr& between, Conversion* conversion) {
  const int position = conversion->At(between.location);
  const PgQuery__List& bounds = *between.rexpr->list;
  const bool negated = between.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN ||
                       between.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM;
  const bool symmetric = between.kind == PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM ||
                         between.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM;
  BetweenParts parts{.written = {between.lexpr, bounds.items[0], bounds.items[1]}};
  const int depth_before = std::exchange(conversion->between_depth, 0);
  for (size_t i = 0; i < parts.written.size(); ++i) {
    ASSIGN_OR_RETURN(parts.converted[i], ToExpression(parts.written[i], conversion));
  }
  const int depth = conversion->between_depth + 1;
  conversion->between_depth = std::max(depth_before, depth);
  constexpr int kRewrittenDepthMax = 2;
  if (depth > kRewrittenDepthMax) {
    auto& [operand, low, high] = parts.converted;
    ExpressionPtr kept = MakeExpression(
        Between{std::move(operand), std::move(low), std::move(high), symmetric}, position);
    return negated ? MakeExpression(Not{std::move(kept)}, position) : std::move(kept);
  }
  ASSIGN_OR_RETURN(ExpressionPtr first, ToComparisons(&parts, 1, negated, position, conversion));
  if (!symmetric) return first;
  Expressions both;
  both.push_back(std::move(first));
  ASSIGN_OR_RETURN(both.emplace_back(), ToComparisons(&parts, 2, negated, position, conversion));
  if (negated) return MakeExpression(And{std::move(both)}, position);
  return MakeExpression(Or{std::move(both)}, position);
}

Converted FromOperator(const PgQuery__AExpr& written, Conversion* conversion) {
  const int position = conversion->At(written.location);
  if (written.kind >= PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN) {
    return FromBetween(written, conversion);
  }
  std::string name = OperatorName(List(written.n_name, written.name));
  const OperatorIds operators = OperatorsOfName(List(written.n_name, written.name));
  ASSIGN_OR_RETURN(ExpressionPtr left, ToExpression(written.lexpr, conversion));
  if (written.kind == PG_QUERY__A__EXPR__KIND__AEXPR_IN) {
    const PgQuery__List& list = *written.rexpr->list;
    ASSIGN_OR_RETURN(Expressions values, ToExpressions(List(list.n_items, list.items), conversion));
    return MakeExpression(
        InList{.negated = name == "<>", .operand = std::move(left), .values = std::move(values)},
        position);
  }
  ASSIGN_OR_RETURN(ExpressionPtr right, ToExpression(written.rexpr, conversion));
  switch (written.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL:
      return MakeExpression(
          ArrayComparison{.operator_name = std::move(name),
                          .all = written.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL,
                          .left = std::move(left),
                          .array = std::move(right),
                          .operators = operators},
          position);
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT:
      return MakeExpression(
          DistinctFrom{.negated = written.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT,
                       .left = std::move(left),
                       .right = std::move(right)},
          position);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF: {
      Special null_if{.kind = Special::Kind::kNullIf, .arguments = {}};
      null_if.arguments.push_back(std::move(left));
      null_if.arguments.push_back(std::move(right));
      return MakeExpression(std::move(null_if), position);
    }
    default:
      return MakeExpression(Operator{std::move(name), std::move(left), std::move(right), operators},
                            position);
  }
}

Converted FromBoolean(const PgQuery__BoolExpr& written, Conversion* conversion) {
  const int position = conversion->At(written.location);
  ASSIGN_OR_RETURN(Expressions terms,
                   ToExpressions(List(written.n_args, written.args), conversion));
  switch (written.boolop) {
    case PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR:
      return MakeExpression(And{std::move(terms)}, position);
    case PG_QUERY__BOOL_EXPR_TYPE__OR_EXPR:
      return MakeExpression(Or{std::move(terms)}, position);
    default:
      return MakeExpression(Not{std::move(terms.front())}, position);
  }
}

Converted FromTest(IsTest::Kind kind, bool negated, const PgQuery__Node* operand, int32_t location,
                   Conversion* conversion) {
  ASSIGN_OR_RETURN(ExpressionPtr converted, ToExpression(operand, conversion));
  return MakeExpression(IsTest{.kind = kind, .negated = negated, .operand = std::move(converted)},
                        conversion->At(location));
}

Converted FromBooleanTest(const PgQuery__BooleanTest& test, Conversion* conversion) {
  const auto is = [&](IsTest::Kind kind, bool negated) {
    return FromTest(kind, negated, test.arg, test.location, conversion);
  };
  switch (test.booltesttype) {
    case PG_QUERY__BOOL_TEST_TYPE__IS_TRUE:
      return is(IsTest::Kind::kTrue, false);
    case PG_QUERY__BOOL_TEST_TYPE__IS_NOT_TRUE:
      return is(IsTest::Kind::kTrue, true);
    case PG_QUERY__BOOL_TEST_TYPE__IS_FALSE:
      return is(IsTest::Kind::kFalse, false);
    case PG_QUERY__BOOL_TEST_TYPE__IS_NOT_FALSE:
      return is(IsTest::Kind::kFalse, true);
    default:
      return is(IsTest::Kind::kUnknown,
                test.booltesttype == PG_QUERY__BOOL_TEST_TYPE__IS_NOT_UNKNOWN);
  }
}

Converted FromCase(const PgQuery__CaseExpr& written, Conversion* conversion) {
  Case result;
  ASSIGN_OR_RETURN(result.operand, ToExpression(written.arg, conversion));
  for (const PgQuery__Node* node : List(written.n_args, written.args)) {
    Case::When& when = result.whens.emplace_back();
    ASSIGN_OR_RETURN(when.condition, ToExpression(node->case_when->expr, conversion));
    ASSIGN_OR_RETURN(when.result, ToExpression(node->case_when->result, conversion));
  }
  ASSIGN_OR_RETURN(result.otherwise, ToExpression(written.defresult, conversion));
  return MakeExpression(std::move(result), conversion->At(written.location));
}

Converted FromSubquery(const PgQuery__SubLink& written, Conversion* conversion) {
  const int position = conversion->At(written.location);
  Subquery result;
  switch (written.sub_link_type) {
    case PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK:
      result.kind = Subquery::Kind::kExists;
      break;
    case PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK:
      result.kind = Subquery::Kind::kAny;
      break;
    case PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK:
      result.kind = Subquery::Kind::kAll;
      break;
    case PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK:
      result.kind = Subquery::Kind::kArray;
      break;
    default:
      result.kind = Subquery::Kind::kScalar;
  }
  ASSIGN_OR_RETURN(result.left, ToExpression(written.testexpr, conversion));
  if (result.kind == Subquery::Kind::kAny || result.kind == Subquery::Kind::kAll) {
    result.operator_name = "=";  // IN means = ANY.
    if (written.n_oper_name > 0) {
      result.operator_name = OperatorName(List(written.n_oper_name, written.oper_name));
      result.operators = OperatorsOfName(List(written.n_oper_name, written.oper_name));
    }
  }
  ASSIGN_OR_RETURN(result.select, ToSelect(written.subselect, "an expression", conversion));
  return MakeExpression(std::move(result), position);
}

ExpressionPtr FromCurrentValue(const PgQuery__SQLValueFunction& written, Conversion* conversion) {
  // The names are in the order of PostgreSQL's enum, starting at CURRENT_DATE.
  static constexpr std::array<absl::string_view, 15> kNames = {
      "current_date", "current_time", "current_time",   "current_timestamp", "current_timestamp",
      "localtime",    "localtime",    "localtimestamp", "localtimestamp",    "current_role",
      "current_user", "user",         "session_user",   "current_catalog",   "current_schema"};
  const size_t index = written.op - PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_DATE;
  CurrentValue value{.name = std::string(kNames.at(index))};
  if (written.typmod >= 0 &&
      (written.op == PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME_N ||
       written.op == PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP_N ||
       written.op == PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME_N ||
       written.op == PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP_N)) {
    value.precision = written.typmod;
  }
  return MakeExpression(std::move(value), conversion->At(written.location));
}

Converted FromCast(const PgQuery__TypeCast& written, Conversion* conversion) {
  // TRUE and FALSE are casts in PostgreSQL's tree.
  if (written.location < 0 && written.arg->node_case == PG_QUERY__NODE__NODE_A_CONST &&
      written.arg->a_const->val_case == PG_QUERY__A__CONST__VAL_BOOLVAL) {
    return FromConstant(*written.arg->a_const, conversion);
  }
  ASSIGN_OR_RETURN(ExpressionPtr operand, ToExpression(written.arg, conversion));
  ASSIGN_OR_RETURN(TypeName type, ToTypeName(*written.type_name, conversion));
  const int position = written.location < 0 ? operand->position : conversion->At(written.location);
  return MakeExpression(Cast{.operand = std::move(operand), .type = std::move(type)}, position);
}

// Converts a chain of array[index] and (row).name.
Converted FromSubscripts(const PgQuery__AIndirection& written, Conversion* conversion) {
  ASSIGN_OR_RETURN(ExpressionPtr result, ToExpression(written.arg, conversion));
  return ToIndirection(std::move(result), List(written.n_indirection, written.indirection),
                       conversion);
}

template <typename Made>
Converted FromList(PgNodes nodes, int32_t location, Conversion* conversion) {
  ASSIGN_OR_RETURN(Expressions elements, ToExpressions(nodes, conversion));
  return MakeExpression(Made{std::move(elements)}, conversion->At(location));
}

Converted FromSpecial(Special::Kind kind, PgNodes nodes, int32_t location, Conversion* conversion) {
  ASSIGN_OR_RETURN(Expressions arguments, ToExpressions(nodes, conversion));
  return MakeExpression(Special{.kind = kind, .arguments = std::move(arguments)},
                        conversion->At(location));
}

Converted FromParameter(const PgQuery__ParamRef& parameter, Conversion* conversion) {
  const int position = conversion->At(parameter.location);
  RETURN_IF_ERROR(conversion->SeeParameter(parameter.number, position));
  return MakeExpression(Parameter{parameter.number}, position);
}

Converted FromCollate(const PgQuery__CollateClause& written, Conversion* conversion) {
  ASSIGN_OR_RETURN(ExpressionPtr operand, ToExpression(written.arg, conversion));
  return MakeExpression(Collate{.operand = std::move(operand),
                                .collation = ToStrings(List(written.n_collname, written.collname))},
                        conversion->At(written.location));
}

// Converts the rare kinds of expression and rejects the unsupported kinds.
Converted FromOther(const PgQuery__Node& node, Conversion* conversion) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
      return FromCollate(*node.collate_clause, conversion);
    case PG_QUERY__NODE__NODE_SET_TO_DEFAULT:
      return MakeExpression(DefaultValue{}, conversion->At(node.set_to_default->location));
    case PG_QUERY__NODE__NODE_XML_EXPR:
      return ToXmlCall(*node.xml_expr, conversion);
    case PG_QUERY__NODE__NODE_XML_SERIALIZE:
      return ToXmlCall(*node.xml_serialize, conversion);
    case PG_QUERY__NODE__NODE_GROUPING_FUNC:
      return FromSpecial(Special::Kind::kGrouping,
                         List(node.grouping_func->n_args, node.grouping_func->args),
                         node.grouping_func->location, conversion);
    case PG_QUERY__NODE__NODE_NAMED_ARG_EXPR:
      return NotSupported("an argument by name", conversion->At(node.named_arg_expr->location));
    default:
      return NotSupported("this expression");
  }
}

}  // namespace

absl::StatusOr<ExpressionPtr> ToExpression(const PgQuery__Node* node, Conversion* conversion) {
  if (node == nullptr) return ExpressionPtr();
  RETURN_IF_ERROR(conversion->CountExpression());
  switch (node->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
      return FromConstant(*node->a_const, conversion);
    case PG_QUERY__NODE__NODE_COLUMN_REF:
      return FromColumn(*node->column_ref, conversion);
    case PG_QUERY__NODE__NODE_PARAM_REF:
      return FromParameter(*node->param_ref, conversion);
    case PG_QUERY__NODE__NODE_A_EXPR:
      return FromOperator(*node->a_expr, conversion);
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
      return FromBoolean(*node->bool_expr, conversion);
    case PG_QUERY__NODE__NODE_FUNC_CALL:
      return ToFunctionCall(*node->func_call, conversion);
    case PG_QUERY__NODE__NODE_TYPE_CAST:
      return FromCast(*node->type_cast, conversion);
    case PG_QUERY__NODE__NODE_NULL_TEST:
      return FromTest(IsTest::Kind::kNull,
                      node->null_test->nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NOT_NULL,
                      node->null_test->arg, node->null_test->location, conversion);
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
      return FromBooleanTest(*node->boolean_test, conversion);
    case PG_QUERY__NODE__NODE_SUB_LINK:
      return FromSubquery(*node->sub_link, conversion);
    case PG_QUERY__NODE__NODE_CASE_EXPR:
      return FromCase(*node->case_expr, conversion);
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
      return FromCurrentValue(*node->sqlvalue_function, conversion);
    case PG_QUERY__NODE__NODE_A_INDIRECTION:
      return FromSubscripts(*node->a_indirection, conversion);
    case PG_QUERY__NODE__NODE_COALESCE_EXPR: {
      const PgQuery__CoalesceExpr& call = *node->coalesce_expr;
      return FromSpecial(Special::Kind::kCoalesce, List(call.n_args, call.args), call.location,
                         conversion);
    }
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR: {
      const PgQuery__MinMaxExpr& call = *node->min_max_expr;
      return FromSpecial(call.op == PG_QUERY__MIN_MAX_OP__IS_GREATEST ? Special::Kind::kGreatest
                                                                      : Special::Kind::kLeast,
                         List(call.n_args, call.args), call.location, conversion);
    }
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR: {
      const PgQuery__AArrayExpr& array = *node->a_array_expr;
      return FromList<ArrayOf>(List(array.n_elements, array.elements), array.location, conversion);
    }
    case PG_QUERY__NODE__NODE_ROW_EXPR: {
      const PgQuery__RowExpr& row = *node->row_expr;
      return FromList<RowOf>(List(row.n_args, row.args), row.location, conversion);
    }
    default:
      return FromOther(*node, conversion);
  }
}

absl::StatusOr<Expressions> ToExpressions(PgNodes nodes, Conversion* conversion) {
  Expressions result;
  result.reserve(nodes.size());
  for (const PgQuery__Node* node : nodes) {
    ASSIGN_OR_RETURN(result.emplace_back(), ToExpression(node, conversion));
  }
  return result;
}

absl::StatusOr<ExpressionPtr> ToIndirection(ExpressionPtr base, PgNodes chain,
                                            Conversion* conversion) {
  const int position = base->position;
  bool continues = false;
  for (const PgQuery__Node* node : chain) {
    const bool indices = node->node_case == PG_QUERY__NODE__NODE_A_INDICES;
    if (indices) {
      Subscript subscript{.array = std::move(base),
                          .index = nullptr,
                          .slice = node->a_indices->is_slice != 0,
                          .continues = continues};
      ASSIGN_OR_RETURN(subscript.lower, ToExpression(node->a_indices->lidx, conversion));
      ASSIGN_OR_RETURN(subscript.index, ToExpression(node->a_indices->uidx, conversion));
      base = MakeExpression(std::move(subscript), position);
    } else {
      const bool named = node->node_case == PG_QUERY__NODE__NODE_STRING;
      base = MakeExpression(Field{std::move(base), named ? node->string->sval : ""}, position);
    }
    continues = indices;
  }
  return base;
}

}  // namespace sql::syntax
