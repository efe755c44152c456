// Prints XMLELEMENT and its relatives, which sql/engine/syntax/conversion/convert_xml.cc has turned
// into calls.
#include <string>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/print/names.h"
#include "sql/engine/print/printer.h"

namespace sql::print {
namespace {

const syntax::Expression& BelowCasts(const syntax::Expression& value) {
  const auto* const cast = std::get_if<syntax::Cast>(&value.node);
  return cast != nullptr ? BelowCasts(*cast->operand) : value;
}

std::string WordInXmlCall(const syntax::ExpressionPtr& word) {
  const syntax::Expression::Node& node = BelowCasts(*word).node;
  if (const auto* const literal = std::get_if<syntax::Literal>(&node)) return literal->text;
  return std::get<syntax::TypedValue>(node).value.text();
}

const syntax::Expressions& ListInXmlCall(const syntax::ExpressionPtr& row) {
  return std::get<syntax::RowOf>(BelowCasts(*row).node).elements;
}

std::string ValueInXmlCall(Printer* printer, const syntax::ExpressionPtr& value) {
  return printer->join.Shown(Print(printer, *value)).text;
}

std::string NamedValuesInXmlCall(Printer* printer, const syntax::ExpressionPtr& row) {
  const syntax::Expressions& fields = ListInXmlCall(row);
  std::string text;
  for (size_t i = 0; i < fields.size(); i += 3) {
    absl::StrAppend(&text, i == 0 ? "" : ", ", ValueInXmlCall(printer, fields[i + 2]), " AS ",
                    QuoteIdentifier(WordInXmlCall(fields[i])));
  }
  return text;
}

std::string InsideOfXmlCall(Printer* printer, const std::string& name,
                            const syntax::Expressions& arguments) {
  const auto value = [&](size_t i) { return ValueInXmlCall(printer, arguments[i]); };
  const auto word = [&](size_t i) { return WordInXmlCall(arguments[i]); };
  if (name == "xmlforest") return NamedValuesInXmlCall(printer, arguments[0]);
  if (name == "xmlparse") return absl::StrCat(word(1), " ", value(0), " STRIP WHITESPACE");
  if (name == "xmlserialize") return absl::StrCat(word(1), " ", value(0), " AS text");
  if (name == "xmlexists") return absl::StrCat("(", value(0), ") PASSING (", value(1), ")");
  if (name == "xmlroot")
    return absl::StrCat(value(0), ", VERSION ", value(1),
                        arguments.size() > 2 ? ", STANDALONE " + word(2) : "");
  std::string text = name == "xmlconcat" ? value(0) : "NAME " + QuoteIdentifier(word(0));
  if (name != "xmlelement") {
    for (size_t i = 1; i < arguments.size(); ++i) absl::StrAppend(&text, ", ", value(i));
    return text;
  }
  if (!ListInXmlCall(arguments[1]).empty())
    absl::StrAppend(&text, ", XMLATTRIBUTES(", NamedValuesInXmlCall(printer, arguments[1]), ")");
  for (const syntax::ExpressionPtr& part : ListInXmlCall(arguments[2]))
    absl::StrAppend(&text, ", ", ValueInXmlCall(printer, part));
  return text;
}

}  // namespace

std::string PrintXmlCall(Printer* printer, const syntax::FunctionCall& call) {
  const std::string& name = call.name.back();
  if (name == "xml_is_document")
    return Parenthesized(ValueInXmlCall(printer, call.arguments[0]) + " IS DOCUMENT");
  return absl::AsciiStrToUpper(name) +
         Parenthesized(InsideOfXmlCall(printer, name, call.arguments));
}

}  // namespace sql::print
