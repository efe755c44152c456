// Prints function calls, with their windows and sort keys.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/print/names.h"
#include "sql/engine/print/printer.h"

namespace sql::print {
namespace {

// The calls that the SQL standard writes with keywords. $0 is the first argument.
struct KeywordForm {
  absl::string_view function;
  size_t arguments;
  absl::string_view format;
  int word = -1;  // The argument that is written as a bare word.
};
constexpr KeywordForm kKeywordForms[] = {
    {"btrim", 1, "TRIM(BOTH FROM $0)"},
    {"btrim", 2, "TRIM(BOTH $1 FROM $0)"},
    {"ltrim", 1, "TRIM(LEADING FROM $0)"},
    {"ltrim", 2, "TRIM(LEADING $1 FROM $0)"},
    {"rtrim", 1, "TRIM(TRAILING FROM $0)"},
    {"rtrim", 2, "TRIM(TRAILING $1 FROM $0)"},
    {"extract", 2, "EXTRACT($0 FROM $1)", 0},
    {"is_normalized", 1, "($0 IS NORMALIZED)"},
    {"is_normalized", 2, "($0 IS $1 NORMALIZED)", 1},
    {"normalize", 1, "NORMALIZE($0)"},
    {"normalize", 2, "NORMALIZE($0, $1)", 1},
    {"overlaps", 4, "(($0, $1) OVERLAPS ($2, $3))"},
    {"overlay", 3, "OVERLAY($0 PLACING $1 FROM $2)"},
    {"overlay", 4, "OVERLAY($0 PLACING $1 FROM $2 FOR $3)"},
    {"position", 2, "POSITION(($1) IN ($0))"},
    {"substring", 2, "SUBSTRING($0 FROM $1)"},
    {"substring", 3, "SUBSTRING($0 FROM $1 FOR $2)"},
    {"timezone", 2, "($1 AT TIME ZONE $0)"},
};

std::optional<std::string> WithKeywords(Printer* printer, const syntax::FunctionCall& call) {
  if (call.sql_syntax && call.name.back().starts_with("xml")) return PrintXmlCall(printer, call);
  const auto* const form = std::ranges::find_if(kKeywordForms, [&](const KeywordForm& known) {
    return known.function == call.name.back() && known.arguments == call.arguments.size();
  });
  if (!call.sql_syntax || form == std::end(kKeywordForms)) return std::nullopt;
  absl::string_view format = form->format;
  if (form->function == "substring" && IsText(call.arguments[1]->type.id)) {
    if (form->arguments == 2) return std::nullopt;
    format = "SUBSTRING($0 SIMILAR $1 ESCAPE $2)";
  }
  const bool is_infix = form->function == "timezone" || form->function == "is_normalized";
  std::string texts[4];
  for (int i = 0; i < std::ssize(call.arguments); ++i) {
    const Piece argument = printer->join.Hidden(Print(printer, *call.arguments[i]));
    texts[i] = is_infix ? printer->join.Operand(argument, Shape::kLoose) : argument.text;
    if (i != form->word) continue;
    const std::string quoted = Unlabelled(argument);
    const std::string word = quoted.substr(1, quoted.size() - 2);
    const auto is_letter = [](unsigned char c) { return absl::ascii_isalpha(c); };
    const bool is_word = !word.empty() && std::ranges::all_of(word, is_letter);
    texts[i] = is_word ? word : quoted;
  }
  return absl::Substitute(format, texts[0], texts[1], texts[2], texts[3]);
}

// Returns the position from which the function takes arguments of any type. PostgreSQL leaves a
// literal untyped there.
size_t FirstUntypedArgument(const std::string& function) {
  if (function == "format" || function == "concat_ws") return 1;
  const bool takes_any = function == "concat" || function == "count" ||
                         function.starts_with("num_n") || function.ends_with("_object_agg") ||
                         absl::StrContains(function, "_build_");
  return takes_any ? 0 : SIZE_MAX;
}

std::string FunctionName(const PrintOptions& options, const syntax::FunctionCall& call) {
  if (const Routine* const routine = options.catalog->FindRoutine(ObjectId(call.routine))) {
    return options.portable ? QuoteQualified(routine->schema, routine->name)
                            : ShownName(*options.catalog, *routine);
  }
  const syntax::Name& written = call.name;
  const std::string& name = written.back();
  const std::string schema = written.size() > 1 ? written[written.size() - 2] : "";
  if (schema == "isochron" || schema == "information_schema") return QuoteQualified(schema, name);
  if (schema == "pg_catalog" && options.may_yield && options.may_yield(*options.catalog, name))
    return QuoteQualified(schema, name);
  if (options.extension_of == nullptr) return QuoteIdentifier(name);
  std::vector<Type> types;
  types.reserve(call.arguments.size());
  for (const syntax::ExpressionPtr& argument : call.arguments) types.push_back(argument->type);
  const absl::string_view extension = options.extension_of(*options.catalog, name, types);
  // PostgreSQL needs the schema in a dump even where pg_catalog has the function here.
  const bool bare = options.portable && SchemaOfMember(*options.catalog, extension) == "pg_catalog";
  return (bare ? "" : SchemaPrefix(*options.catalog, extension)) + QuoteIdentifier(name);
}

std::string PrintArguments(Printer* printer, const syntax::FunctionCall& call, const Type& result) {
  const std::string& name = call.name.back();
  const size_t untyped = call.routine != 0 ? SIZE_MAX : FirstUntypedArgument(name);
  const size_t positional = call.arguments.size() - call.argument_names.size();
  std::vector<std::string> texts;
  for (size_t i = 0; i < call.arguments.size(); ++i) {
    const syntax::Expression* written = call.arguments[i].get();
    // A call such as date(x) is itself the conversion.
    const auto* const cast = std::get_if<syntax::Cast>(&written->node);
    if (cast != nullptr && call.name.size() == 1 && written->type == result && FindType(name))
      written = cast->operand.get();
    const Piece argument = printer->join.Shown(Print(printer, *written));
    const bool bare =
        i >= untyped && argument.shape == Shape::kConstant && argument.type == kTextType;
    texts.push_back(
        (call.variadic && i + 1 == call.arguments.size() ? "VARIADIC " : "") +
        (i < positional ? "" : QuoteIdentifier(call.argument_names[i - positional]) + " => ") +
        (bare ? Unlabelled(argument) : argument.text));
  }
  return call.star ? "*" : absl::StrJoin(texts, ", ");
}

std::string FrameBound(Printer* printer, syntax::WindowFrame::Bound bound,
                       const syntax::ExpressionPtr& offset, const char* unbounded) {
  using Bound = syntax::WindowFrame::Bound;
  if (bound == Bound::kUnbounded) return unbounded;
  if (bound == Bound::kCurrentRow) return "CURRENT ROW";
  return WithoutCast(printer, *offset) + (bound == Bound::kPreceding ? " PRECEDING" : " FOLLOWING");
}

std::string FrameClause(Printer* printer, const syntax::WindowDefinition& window) {
  constexpr const char* kUnits[] = {"RANGE ", "ROWS ", "GROUPS "};
  constexpr const char* kExclusions[] = {"", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP",
                                         " EXCLUDE TIES"};
  const syntax::WindowFrame& frame = window.frame;
  const char* const unit = kUnits[static_cast<size_t>(frame.unit)];
  const std::string start =
      FrameBound(printer, frame.start, window.start_offset, "UNBOUNDED PRECEDING");
  const char* const exclusion = kExclusions[static_cast<size_t>(frame.exclusion)];
  if (!window.spelling.between) return absl::StrCat(unit, start, exclusion);
  return absl::StrCat(unit, "BETWEEN ", start, " AND ",
                      FrameBound(printer, frame.end, window.end_offset, "UNBOUNDED FOLLOWING"),
                      exclusion);
}

// Adds a window to the WINDOW clause of the query, unless it is there. Returns its quoted name.
std::string Declare(Printer* printer, const std::string& name,
                    const std::vector<std::string>& clauses) {
  auto& windows = printer->level->windows;
  std::string quoted = QuoteIdentifier(name);
  if (std::ranges::none_of(windows, [&](const auto& known) { return known.first == quoted; }))
    windows.emplace_back(quoted, Parenthesized(absl::StrJoin(clauses, " ")));
  return quoted;
}

std::string PrintWindow(Printer* printer, const syntax::WindowDefinition& window) {
  const syntax::WindowDefinition::Spelling& spelling = window.spelling;
  std::vector<std::string> clauses;
  if (!window.partition_by.empty())
    clauses.push_back("PARTITION BY " + PrintKeys(printer, window.partition_by));
  const std::string order = "ORDER BY " + PrintOrder(printer, window.order_by);
  if (!window.order_by.empty() && !spelling.own_order) clauses.push_back(order);
  if (!spelling.base.empty()) clauses = {Declare(printer, spelling.base, clauses)};
  if (spelling.own_order) clauses.push_back(order);
  if (spelling.frame) clauses.push_back(FrameClause(printer, window));
  return spelling.name.empty() ? Parenthesized(absl::StrJoin(clauses, " "))
                               : Declare(printer, spelling.name, clauses);
}

// Returns the output that a key names by its position, or null if the position must be printed.
const syntax::SelectItem* OutputOf(const Printer& printer, const syntax::Literal& position) {
  const std::vector<syntax::SelectItem>& items = printer.level->query->items;
  size_t number = 0;
  const bool known = absl::SimpleAtoi(position.text, &number) && number - 1 < items.size();
  return known && !printer.options.portable ? &items[number - 1] : nullptr;
}

}  // namespace

Piece PrintCall(Printer* printer, const syntax::FunctionCall& call, const Type& type) {
  // A call such as cube('1,2') is a cast, which its argument already has.
  if (call.routine == 0 && IsSpatial(type.id) && call.name.back() == ShortTypeName(type.id) &&
      call.arguments.size() == 1 && SameKind(call.arguments[0]->type, type))
    return printer->join.Shown(Print(printer, *call.arguments[0]));
  if (std::optional<std::string> text = WithKeywords(printer, call))
    return {*std::move(text), Shape::kCall};
  std::string text =
      absl::StrCat(FunctionName(printer->options, call), "(", call.distinct ? "DISTINCT " : "",
                   PrintArguments(printer, call, type));
  if (!call.order_by.empty())
    absl::StrAppend(&text, call.within_group ? ") WITHIN GROUP (" : " ", "ORDER BY ",
                    PrintOrder(printer, call.order_by));
  text += ")";
  if (call.filter != nullptr)
    absl::StrAppend(&text, " FILTER (WHERE ", WithoutCast(printer, *call.filter), ")");
  if (call.over != nullptr) text += " OVER " + PrintWindow(printer, *call.over);
  return {std::move(text), Shape::kCall};
}

std::string PrintKey(Printer* printer, const syntax::Expression& key) {
  const auto* const position = std::get_if<syntax::Literal>(&key.node);
  const syntax::SelectItem* const output =
      position != nullptr ? OutputOf(*printer, *position) : nullptr;
  if (position != nullptr && output == nullptr) return position->text;
  const Piece piece =
      printer->join.Shown(Print(printer, output != nullptr ? *output->expression : key));
  // A bare constant would be read as a position, and a bare name as that of an output.
  if (piece.shape == Shape::kConstant)
    return Unlabelled(piece) +
           printer->join.Label(piece.type == kUnknownType ? kTextType : piece.type);
  if (piece.shape == Shape::kColumn) {
    const bool misread = output != nullptr && !absl::StrContains(piece.text, '.') &&
                         piece.text != QuoteIdentifier(output->alias);
    return misread ? position->text : piece.text;
  }
  const bool enclosed = printer->options.pretty || piece.shape == Shape::kCall;
  return enclosed ? Parenthesized(piece.text) : piece.text;
}

std::string PrintKeys(Printer* printer, const syntax::Expressions& keys) {
  std::string text;
  for (const syntax::ExpressionPtr& key : keys)
    absl::StrAppend(&text, text.empty() ? "" : ", ", PrintKey(printer, *key));
  return text;
}

std::string PrintOrder(Printer* printer, const std::vector<syntax::OrderBy>& order) {
  std::string text;
  for (const syntax::OrderBy& key : order) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", PrintKey(printer, *key.expression),
                    key.descending ? " DESC" : "");
    if (key.nulls_first.value_or(key.descending) != key.descending)
      text += key.descending ? " NULLS LAST" : " NULLS FIRST";
  }
  return text;
}

}  // namespace sql::print
