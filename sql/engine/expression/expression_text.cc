// Expressions as text, for EXPLAIN: fully parenthesized, as PostgreSQL shows them.
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/format.h"

namespace sql {
namespace {

struct ExpressionWriter {
  const Type& type;
  ColumnStyle style;

  std::string Text(const Expression& part) const { return ToText(part, style); }
  std::string Join(const std::vector<ExpressionPtr>& parts, absl::string_view separator) const {
    return absl::StrJoin(parts, separator, [this](std::string* out, const ExpressionPtr& part) {
      out->append(Text(*part));
    });
  }

  std::string operator()(const Constant& node) const {
    if (node.value.is_null()) return absl::StrCat("NULL::", TypeName(type));
    if (SameKind(type, kBooleanType)) return node.value.boolean() ? "true" : "false";
    const std::string text = ToText(type, node.value, FormatOptions());
    if (!type.array && (IsNumber(type.id) || IsRegistered(type.id)) && text[0] != '-') return text;
    return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'::", TypeName(type));
  }
  std::string operator()(const ColumnRef& node) const {
    // The planner gives these names to values that have none.
    constexpr absl::string_view kMadeUp[] = {"", "?column?", "array", "exists", "group"};
    const bool is_made_up = node.name.starts_with('#') || absl::c_linear_search(kMadeUp, node.name);
    std::string name = is_made_up ? node.name : QuoteIdentifier(node.name);
    if (style == ColumnStyle::kBare || node.range.empty()) return name;
    return absl::StrCat(QuoteIdentifier(node.range), ".", name);
  }
  std::string operator()(const ParameterRef& node) const {
    return absl::StrCat("$", node.index + 1);
  }
  std::string operator()(const VariableRef& node) const {
    return absl::StrCat("@", node.index + 1);
  }
  std::string operator()(const Call& node) const {
    const Function& function = *node.function;
    if (function.is_cast) {
      return absl::StrCat("(", Text(*node.arguments[0]), ")::", TypeName(type));
    }
    if (!function.is_operator) {
      return absl::StrCat(function.name, "(", Join(node.arguments, ", "), ")");
    }
    if (node.arguments.size() == 1) {
      return absl::StrCat("(", function.name, " ", Text(*node.arguments[0]), ")");
    }
    return absl::StrCat("(", Join(node.arguments, absl::StrCat(" ", function.name, " ")), ")");
  }
  std::string operator()(const AndExpression& node) const {
    return absl::StrCat("(", Join(node.terms, " AND "), ")");
  }
  std::string operator()(const OrExpression& node) const {
    return absl::StrCat("(", Join(node.terms, " OR "), ")");
  }
  std::string operator()(const NotExpression& node) const {
    return absl::StrCat("(NOT ", Text(*node.term), ")");
  }
  std::string operator()(const IsNullExpression& node) const {
    return absl::StrCat("(", Text(*node.operand), " IS NULL)");
  }
  std::string operator()(const InExpression& node) const {
    return absl::StrCat("(", Text(*node.operand), " IN (", Join(node.values, ", "), "))");
  }
  std::string operator()(const ArrayComparisonExpression& node) const {
    return absl::StrCat("(", Text(*node.operand), " ", node.function->name,
                        node.all ? " ALL (" : " ANY (", Text(*node.array), "))");
  }
  std::string operator()(const CaseExpression& node) const {
    std::string text = "CASE";
    for (const auto& [condition, result] : node.whens) {
      absl::StrAppend(&text, " WHEN ", Text(*condition), " THEN ", Text(*result));
    }
    return absl::StrCat(text, " ELSE ", Text(*node.otherwise), " END");
  }
  std::string operator()(const CoalesceExpression& node) const {
    return absl::StrCat("COALESCE(", Join(node.terms, ", "), ")");
  }
  std::string operator()(const ArrayExpression& node) const {
    return absl::StrCat("ARRAY[", Join(node.elements, ", "), "]");
  }
  // An operand that is not cheap is written once, and gets a name that the body does not use yet.
  std::string operator()(const LetExpression& node) const {
    if (!node.for_each_element && IsCheapToRepeat(*node.operand))
      return Text(*WithOperandCopied(node));
    std::set<std::string> names;
    AnyPart(*node.body, [&](const Expression& part) {
      const auto* const column = std::get_if<ColumnRef>(&part.node);
      if (column != nullptr && column->name.starts_with('#')) names.insert(column->name);
      return false;
    });
    size_t number = 1;
    while (names.contains(absl::StrCat("#", number))) ++number;
    const std::string name = absl::StrCat("#", number);
    const ExpressionPtr body = WithOperandCopied(
        {.id = node.id, .operand = MakeColumnRef(kUnknownType, 0, name), .body = node.body});
    return absl::StrCat("(", Text(*body), " WITH ", name, node.for_each_element ? " IN " : " = ",
                        Text(*node.operand), ")");
  }
  std::string operator()(const OperandRef&) const { return "#"; }
  std::string operator()(const SubqueryExpression& node) const {
    return absl::StrCat("(SubPlan ", node.number + 1, node.arguments.empty() ? "" : " of ",
                        Join(node.arguments, ", "), ")");
  }
};

}  // namespace

std::string ToText(const Expression& expression, ColumnStyle style) {
  return std::visit(ExpressionWriter{expression.type, style}, expression.node);
}

}  // namespace sql
