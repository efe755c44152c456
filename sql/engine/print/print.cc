#include "sql/engine/print/print.h"

#include <utility>
#include <variant>

#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/print/names.h"
#include "sql/engine/print/printer.h"
#include "sql/engine/print/ranges.h"

namespace sql {
namespace {

std::string WithLineBreaks(const std::string& marked) {
  std::string text;
  text.reserve(marked.size());
  for (const char c : marked) {
    if (c == print::kBreak) text.erase(text.find_last_not_of(' ') + 1);
    text += c == print::kBreak ? '\n' : c;
  }
  return text;
}

// A break and the blanks around it become one blank, or none next to a parenthesis.
std::string OnOneLine(const std::string& marked) {
  std::string text;
  bool after_break = false;
  for (const char c : marked) {
    if (c == print::kBreak) {
      text.erase(text.find_last_not_of(' ') + 1);
      after_break = true;
    } else if (!after_break || c != ' ') {
      if (after_break && !text.empty() && text.back() != '(' && c != ')') text += ' ';
      text += c;
      after_break = false;
    }
  }
  return text;
}

// An empty `name` leaves the columns unqualified.
void ExposeOwnColumns(const Table& owner, uint32_t range, const std::string& name,
                      print::Printer* printer) {
  printer->columns[{range, syntax::ColumnKey::kWholeRow}] = {
      name.empty() ? QuoteIdentifier(owner.name) : name, "", printer->level};
  printer->columns[{range, kTableOidNumber}] = {name, "tableoid", printer->level};
  for (const Column& column : owner.columns) {
    printer->columns[{range, column.id.value()}] = {
        name, owner.kind == Table::Kind::kDomain ? "VALUE" : QuoteIdentifier(column.name),
        printer->level};
  }
}

}  // namespace

std::string PrintTree(const syntax::Tree& tree, const PrintOptions& options) {
  print::Ranges own(options.catalog, {}, nullptr);
  print::Level outermost;
  print::Printer printer{.options = options,
                         .indent = options.routine != nullptr && options.routine->atomic ? 1 : 0,
                         .one_line = options.routine != nullptr && !options.routine->atomic &&
                                     tree.expression != nullptr,
                         .level = &outermost};
  if (tree.change != nullptr) return WithLineBreaks(print::PrintChange(&printer, *tree.change));
  if (tree.query != nullptr)
    return WithLineBreaks(print::PrintQuery(
        &printer, *tree.query, {.view = options.owner, .matter = options.routine == nullptr}));
  if (options.old_and_new) {
    ExposeOwnColumns(*options.owner, Trigger::kOldRange, "old", &printer);
    ExposeOwnColumns(*options.owner, Trigger::kNewRange, "new", &printer);
  } else if (options.owner != nullptr) {
    ExposeOwnColumns(*options.owner, syntax::kOwnRange, "", &printer);
    own.Reserve(options.owner->name);
    outermost.ranges = &own;
  }
  print::Piece piece = print::Print(&printer, *tree.expression);
  const Type* const target = options.assigned_to;
  if (target != nullptr && !IsDomain(*target) && *target != piece.type) piece.converted = *target;
  const std::string marked = printer.join.Hidden(std::move(piece)).text;
  return printer.one_line ? OnOneLine(marked) : WithLineBreaks(marked);
}

bool PrintsLikeCall(const syntax::Expression& expression) {
  return std::holds_alternative<syntax::FunctionCall>(expression.node) ||
         std::holds_alternative<syntax::Special>(expression.node);
}

}  // namespace sql
