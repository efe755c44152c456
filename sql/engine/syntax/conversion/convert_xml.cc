// Converts XMLELEMENT and its relatives to calls of the functions in functions_xml.cc. Keywords and
// names become strings, and lists become rows. sql/engine/print/xml_calls.cc reverses that.
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

ExpressionPtr XmlWord(std::string word) {
  return MakeExpression(Literal{Literal::Kind::kString, std::move(word)}, -1);
}

ExpressionPtr XmlOptionWord(PgQuery__XmlOptionType option) {
  return XmlWord(option == PG_QUERY__XML_OPTION_TYPE__XMLOPTION_DOCUMENT ? "DOCUMENT" : "CONTENT");
}

ExpressionPtr XmlCallOf(const char* function, Expressions arguments, int position) {
  return MakeExpression(
      FunctionCall{
          .name = {"pg_catalog", function}, .arguments = std::move(arguments), .sql_syntax = true},
      position);
}

// The row has three fields for each value: its name, whether that is a column's, and the value.
absl::StatusOr<ExpressionPtr> ToNamedXmlValues(const PgQuery__XmlExpr& written,
                                               Conversion* conversion) {
  Expressions fields;
  std::set<std::string> names;
  for (const PgQuery__Node* const node : List(written.n_named_args, written.named_args)) {
    ASSIGN_OR_RETURN(ExpressionPtr value, ToExpression(node->res_target->val, conversion));
    std::string name = node->res_target->name;
    const auto* const column = name.empty() ? std::get_if<ColumnName>(&value->node) : nullptr;
    if (column != nullptr) name = column->name.back();
    if (name.empty() || std::holds_alternative<Star>(value->node))
      return SqlError(sqlstate::kSyntaxError, "an XML value must be a column or have a name",
                      value->position);
    if (written.op == PG_QUERY__XML_EXPR_OP__IS_XMLELEMENT && !names.insert(name).second) {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("XML attribute name \"", name, "\" appears more than once"),
                      value->position);
    }
    fields.push_back(XmlWord(name));
    fields.push_back(
        MakeExpression(Literal{Literal::Kind::kBoolean, column != nullptr ? "true" : "false"}, -1));
    fields.push_back(std::move(value));
  }
  return MakeExpression(RowOf{std::move(fields)}, -1);
}

}  // namespace

absl::StatusOr<ExpressionPtr> ToXmlCall(const PgQuery__XmlExpr& written, Conversion* conversion) {
  PgNodes given = List(written.n_args, written.args);
  // The grammar adds a constant for WHITESPACE, which has no effect, and one for STANDALONE.
  if (written.op == PG_QUERY__XML_EXPR_OP__IS_XMLPARSE ||
      written.op == PG_QUERY__XML_EXPR_OP__IS_XMLROOT)
    given.remove_suffix(1);
  ASSIGN_OR_RETURN(Expressions arguments, ToExpressions(given, conversion));
  ASSIGN_OR_RETURN(ExpressionPtr named, ToNamedXmlValues(written, conversion));
  const int position = conversion->At(written.location);
  switch (written.op) {
    case PG_QUERY__XML_EXPR_OP__IS_XMLCONCAT:
      return XmlCallOf("xmlconcat", std::move(arguments), position);
    case PG_QUERY__XML_EXPR_OP__IS_XMLELEMENT: {
      Expressions parts;
      parts.push_back(XmlWord(written.name));
      parts.push_back(std::move(named));
      parts.push_back(MakeExpression(RowOf{std::move(arguments)}, -1));
      return XmlCallOf("xmlelement", std::move(parts), position);
    }
    case PG_QUERY__XML_EXPR_OP__IS_XMLFOREST:
      arguments.push_back(std::move(named));
      return XmlCallOf("xmlforest", std::move(arguments), position);
    case PG_QUERY__XML_EXPR_OP__IS_XMLPARSE:
      arguments.push_back(XmlOptionWord(written.xmloption));
      return XmlCallOf("xmlparse", std::move(arguments), position);
    case PG_QUERY__XML_EXPR_OP__IS_XMLPI:
      if (absl::EqualsIgnoreCase(written.name, "xml"))
        return SqlError(sqlstate::kSyntaxError, "invalid XML processing instruction", position);
      arguments.insert(arguments.begin(), XmlWord(written.name));
      return XmlCallOf("xmlpi", std::move(arguments), position);
    case PG_QUERY__XML_EXPR_OP__IS_XMLROOT: {
      constexpr const char* kWords[] = {"YES", "NO", "NO VALUE"};
      const int standalone = written.args[2]->a_const->ival->ival;
      if (standalone < std::ssize(kWords)) arguments.push_back(XmlWord(kWords[standalone]));
      return XmlCallOf("xmlroot", std::move(arguments), position);
    }
    default:
      return XmlCallOf("xml_is_document", std::move(arguments), position);
  }
}

absl::StatusOr<ExpressionPtr> ToXmlCall(const PgQuery__XmlSerialize& written,
                                        Conversion* conversion) {
  const int position = conversion->At(written.location);
  Expressions arguments;
  ASSIGN_OR_RETURN(arguments.emplace_back(), ToExpression(written.expr, conversion));
  arguments.push_back(XmlOptionWord(written.xmloption));
  ASSIGN_OR_RETURN(TypeName type, ToTypeName(*written.type_name, conversion));
  Cast cast{.operand = nullptr, .type = std::move(type), .implicit = true};
  cast.operand = XmlCallOf("xmlserialize", std::move(arguments), position);
  return MakeExpression(std::move(cast), position);
}

}  // namespace sql::syntax
