// Prints expressions, except for function calls.
#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/print/names.h"
#include "sql/engine/print/printer.h"
#include "sql/engine/types/type_definition.h"

namespace sql::print {
namespace {

template <typename T>
const T* NodeOf(const syntax::Expression& expression) {
  return std::get_if<T>(&expression.node);
}

// Has one operator for each kind of node.
class NodePrinter {
 public:
  NodePrinter(Printer* printer, const Type* type)
      : printer_(printer), join_(printer->join), type_(*type) {}

  Piece operator()(const syntax::TypedValue& node) const {
    return join_.Constant(node.type, node.value);
  }
  Piece operator()(const syntax::ColumnKey& node) const {
    // The whole row of a function that returns a scalar is its only column.
    const bool is_scalar =
        node.column == syntax::ColumnKey::kWholeRow && (type_.id != TypeId::kRecord || type_.array);
    const auto first = printer_->columns.upper_bound(node);
    const bool found =
        is_scalar && first != printer_->columns.end() && first->first.range == node.range;
    const ColumnText& column = found ? first->second : printer_->columns[node];
    if (column.level != nullptr) ++column.level->columns_read;
    const std::string name = column.name.empty() ? "*" : column.name;
    // In the subquery of a policy, another relation may have a column of the same name.
    const bool is_outer = column.range.empty() && printer_->level->query != nullptr &&
                          column.level != nullptr && column.level->query == nullptr;
    const std::string& range =
        is_outer ? printer_->columns[{node.range, syntax::ColumnKey::kWholeRow}].range
                 : column.range;
    return {range.empty() ? name : absl::StrCat(range, ".", name), Shape::kColumn};
  }
  Piece operator()(const syntax::FunctionCall& node) const {
    return PrintCall(printer_, node, type_);
  }
  Piece operator()(const syntax::CurrentValue& node) const {
    return {absl::AsciiStrToUpper(node.name) +
            (node.precision ? Parenthesized(absl::StrCat(*node.precision)) : "")};
  }

  Piece operator()(const syntax::And& node) const { return Connective(node.terms, Shape::kAnd); }
  Piece operator()(const syntax::Or& node) const { return Connective(node.terms, Shape::kOr); }
  Piece operator()(const syntax::Not& node) const { return join_.Negation(Hidden(*node.term)); }
  Piece operator()(const syntax::IsTest& node) const {
    constexpr const char* kWords[] = {"NULL", "TRUE", "FALSE", "UNKNOWN"};
    return Test(*node.operand, node.negated, kWords[static_cast<size_t>(node.kind)]);
  }
  Piece operator()(const syntax::Collate& node) const {
    return join_.Operation(
        absl::StrCat(join_.Operand(Shown(*node.operand), Shape::kLoose), " COLLATE ",
                     CollationName(*printer_->options.catalog, node.id, node.collation.back())),
        Shape::kLoose);
  }

  Piece operator()(const syntax::ArrayOf& node) const {
    const bool needs_type = node.elements.empty() && type_ != kUnknownType;
    return {absl::StrCat("ARRAY[", List(All(node.elements)), "]",
                         needs_type ? join_.Label(type_) : "")};
  }
  Piece operator()(const syntax::RowOf& node) const {
    return {absl::StrCat("ROW(", List(Fields(node)), ")")};
  }

  Piece operator()(const syntax::DefaultValue&) const { return {"DEFAULT"}; }
  Piece operator()(const syntax::Parameter& node) const;
  Piece operator()(const syntax::Operator& node) const;
  Piece operator()(const syntax::ArrayComparison& node) const;
  Piece operator()(const syntax::DistinctFrom& node) const;
  Piece operator()(const syntax::InList& node) const;
  Piece operator()(const syntax::Case& node) const;
  Piece operator()(const syntax::Between& node) const;
  Piece operator()(const syntax::Special& node) const;
  Piece operator()(const syntax::Cast& node) const;
  Piece operator()(const syntax::Subquery& node) const;
  Piece operator()(const syntax::Subscript& node) const;
  Piece operator()(const syntax::Field& node) const;

  // No resolved tree has these. They are listed so that a new kind of node fails to compile.
  Piece operator()(const syntax::Literal&) const { return {}; }
  Piece operator()(const syntax::ColumnName&) const { return {}; }
  Piece operator()(const syntax::Star&) const { return {}; }

 private:
  Piece Of(const syntax::Expression& expression) const { return Print(printer_, expression); }
  Piece Shown(const syntax::Expression& expression) const { return join_.Shown(Of(expression)); }
  Piece Hidden(const syntax::Expression& expression) const { return join_.Hidden(Of(expression)); }
  std::vector<Piece> All(const syntax::Expressions& expressions) const;
  std::vector<Piece> Fields(const syntax::RowOf& row) const;
  // Returns the fields of a ROW(), or else the expression alone.
  std::vector<Piece> FieldsOrWhole(const syntax::Expression& expression) const;
  std::string List(std::vector<Piece> pieces) const;

  Piece Connective(const syntax::Expressions& terms, Shape shape) const;
  Piece Test(const syntax::Expression& operand, bool negated, const char* what) const;
  Piece Pairwise(std::vector<Piece> left, const std::string& name, std::vector<Piece> right,
                 uint64_t id = 0) const;
  Piece Quantified(Piece left, const std::string& name, bool all, Piece array, uint64_t id,
                   const std::string& label = "") const;
  Piece InArray(Piece operand, bool negated, std::vector<Piece> values, uint64_t id) const;
  Piece InAsWritten(const syntax::InList& node, std::vector<Piece> operand) const;

  Printer* const printer_;
  const Joiner& join_;
  const Type& type_;
};

// Where columns are in sight, the routine's name keeps a parameter apart from them.
Piece NodePrinter::operator()(const syntax::Parameter& node) const {
  const Routine* const routine = printer_->options.routine;
  std::string text = absl::StrCat("$", node.number);
  if (routine == nullptr) return {text, Shape::kColumn};
  bool sees_columns = false;
  for (const Level* level = printer_->level; level != nullptr; level = level->outer)
    sees_columns |=
        level->ranges != nullptr && (level->query == nullptr || !level->query->from.empty());
  for (int number = 0; const Routine::Parameter& parameter : routine->parameters) {
    if (!parameter.is_input() || ++number != node.number || parameter.name.empty()) continue;
    text = sees_columns ? QuoteQualified(routine->name, parameter.name)
                        : QuoteIdentifier(parameter.name);
  }
  return {text, Shape::kColumn};
}

std::vector<Piece> NodePrinter::All(const syntax::Expressions& expressions) const {
  std::vector<Piece> pieces;
  pieces.reserve(expressions.size());
  for (const syntax::ExpressionPtr& expression : expressions) pieces.push_back(Of(*expression));
  return pieces;
}

std::vector<Piece> NodePrinter::Fields(const syntax::RowOf& row) const {
  std::vector<Piece> pieces;
  pieces.reserve(row.elements.size());
  for (const syntax::ExpressionPtr& field : row.elements)
    pieces.push_back(PrintItem(printer_, *field));
  return pieces;
}

std::vector<Piece> NodePrinter::FieldsOrWhole(const syntax::Expression& expression) const {
  const auto* const row = NodeOf<syntax::RowOf>(expression);
  return row != nullptr ? Fields(*row) : std::vector<Piece>{Of(expression)};
}

std::string NodePrinter::List(std::vector<Piece> pieces) const {
  std::string text;
  for (Piece& piece : pieces)
    absl::StrAppend(&text, text.empty() ? "" : ", ", join_.Shown(std::move(piece)).text);
  return text;
}

Piece NodePrinter::Connective(const syntax::Expressions& terms, Shape shape) const {
  std::vector<Piece> pieces = All(terms);
  for (Piece& piece : pieces) piece = join_.Hidden(std::move(piece));
  return join_.Connect(std::move(pieces), shape);
}

Piece NodePrinter::Test(const syntax::Expression& operand, bool negated, const char* what) const {
  Piece piece = Of(operand);
  piece.converted.reset();
  return join_.Operation(
      absl::StrCat(join_.Operand(piece, Shape::kTest), negated ? " IS NOT " : " IS ", what),
      Shape::kTest);
}

// Compares two rows field by field. They are equal if all fields are, and differ if any does.
Piece NodePrinter::Pairwise(std::vector<Piece> left, const std::string& name,
                            std::vector<Piece> right, uint64_t id) const {
  for (size_t i = 0; i < left.size(); ++i)
    left[i] = join_.Binary(std::move(left[i]), name, std::move(right[i]), id);
  return join_.Connect(std::move(left), name == "=" ? Shape::kAnd : Shape::kOr);
}

Piece NodePrinter::operator()(const syntax::Operator& node) const {
  const uint64_t id = node.operators.At(0);
  if (node.left == nullptr) {
    return join_.Operation(absl::StrCat(join_.OperatorName(node.name, {node.right->type}, id), " ",
                                        join_.Operand(Shown(*node.right), Shape::kTest)),
                           Shape::kTest);
  }
  const auto* const row = NodeOf<syntax::RowOf>(*node.left);
  const auto* const other = NodeOf<syntax::RowOf>(*node.right);
  const auto* const subquery = NodeOf<syntax::Subquery>(*node.right);
  if (row != nullptr && subquery != nullptr && subquery->kind == syntax::Subquery::Kind::kScalar) {
    return {absl::StrCat("((", List(Fields(*row)), ") ", node.name, " ", Of(*node.right).text, ")"),
            Shape::kTest};
  }
  if (row == nullptr || other == nullptr)
    return join_.Binary(Of(*node.left), node.name, Of(*node.right), id);
  std::vector<Piece> left = Fields(*row);
  std::vector<Piece> right = Fields(*other);
  if (node.name == "=" || node.name == "<>" || left.size() == 1)
    return Pairwise(std::move(left), node.name, std::move(right), id);
  for (size_t i = 0; i < left.size(); ++i) DropWidening(node.name, &left[i], &right[i]);
  return {absl::StrCat("(ROW(", List(std::move(left)), ") ", node.name, " ROW(",
                       List(std::move(right)), "))"),
          Shape::kLoose};
}

Piece NodePrinter::operator()(const syntax::DistinctFrom& node) const {
  const auto is_null = [](const syntax::Expression& side) {
    const auto* const constant = NodeOf<syntax::TypedValue>(side);
    return constant != nullptr && constant->value.is_null() && constant->type.id != TypeId::kRecord;
  };
  if (is_null(*node.right)) return Test(*node.left, !node.negated, "NULL");
  if (is_null(*node.left)) return Test(*node.right, !node.negated, "NULL");
  const auto* const left = NodeOf<syntax::RowOf>(*node.left);
  const auto* const right = NodeOf<syntax::RowOf>(*node.right);
  Piece distinct =
      left != nullptr && right != nullptr && !left->elements.empty()
          ? Pairwise(Fields(*left), "IS DISTINCT FROM", Fields(*right))
          : join_.Binary(Of(*node.left), "IS DISTINCT FROM", Of(*node.right), node.operators.At(0));
  return node.negated ? join_.Negation(distinct) : distinct;
}

Piece NodePrinter::Quantified(Piece left, const std::string& name, bool all, Piece array,
                              uint64_t id, const std::string& label) const {
  if (id == 0) DropWidening(name, &left, &array);
  const std::string shown = join_.OperatorName(
      name,
      {left.converted.value_or(left.type), ElementTypeOf(array.converted.value_or(array.type))},
      id);
  return join_.Operation(
      absl::StrCat(join_.Operand(join_.Shown(std::move(left)), Shape::kLoose), " ", shown,
                   all ? " ALL (" : " ANY (",
                   join_.Operand(join_.Shown(std::move(array)), Shape::kLoose), label, ")"),
      Shape::kLoose);
}

Piece NodePrinter::operator()(const syntax::ArrayComparison& node) const {
  Piece left = Of(*node.left);
  Piece array = Of(*node.array);
  const uint64_t id = node.operators.At(0);
  if (id == 0) DropWidening(node.operator_name, &left, &array);
  // PostgreSQL reads a literal as an array of the operator's type.
  if (array.shape == Shape::kConstant && array.type == Type{TypeId::kVarchar, /*array=*/true} &&
      left.converted == kTextType) {
    const Type texts = ArrayTypeOf(kTextType);
    if (!array.converted) array = {Unlabelled(array) + join_.Label(texts), Shape::kConstant, texts};
  }
  // Without a cast, ANY ((SELECT ...)) would compare with the subquery's rows.
  const bool is_subquery = array.shape == Shape::kTest && !array.converted &&
                           array.text.starts_with("( ") && array.text.ends_with(')');
  const std::string label = is_subquery ? join_.Label(array.type) : "";
  return Quantified(std::move(left), node.operator_name, node.all, std::move(array), id, label);
}

// PostgreSQL gives the array the common type of the operand and the values. It then converts the
// array as a whole if that type has no operator of its own, like varchar.
Piece NodePrinter::InArray(Piece operand, bool negated, std::vector<Piece> values,
                           uint64_t id) const {
  Type compared = values[0].converted.value_or(values[0].type);
  const Type own = PlainTypeOf(operand.type);
  if (id == 0 && IsInteger(compared.id) &&
      IsInteger(own.id)) {  // A column of the list may have widened it.
    compared = own;
    for (const Piece& value : values) compared.id = std::max(compared.id, value.type.id);
    for (Piece& value : values)
      value.converted = value.type == compared ? std::nullopt : std::optional(compared);
  }
  const bool borrows =
      (own.id == TypeId::kVarchar && compared == kTextType) ||
      (own.id == TypeId::kCidr && compared.id == TypeId::kInet) ||
      (IsRegistered(own.id) && own.id != compared.id && compared.id == TypeId::kOid);
  if (borrows) {
    for (Piece& value : values) {
      if (value.shape == Shape::kConstant && own.id == TypeId::kVarchar) {
        value = {Unlabelled(value) + join_.Label(own), Shape::kConstant, own};
      } else if (!SameKind(value.type, own)) {
        operand.type = compared;
      }
    }
  }
  const bool converts = borrows && operand.type != compared;
  if (converts) {
    for (Piece& value : values) value.converted.reset();
  }
  Piece array{absl::StrCat("ARRAY[", List(std::move(values)), "]"), Shape::kDelimited,
              ArrayTypeOf(converts ? own : compared)};
  if (converts) array.converted = ArrayTypeOf(compared);
  return Quantified(std::move(operand), negated ? "<>" : "=", negated, std::move(array), id);
}

Piece NodePrinter::InAsWritten(const syntax::InList& node, std::vector<Piece> operand) const {
  const std::string left = NodeOf<syntax::RowOf>(*node.operand) != nullptr
                               ? absl::StrCat("ROW(", List(std::move(operand)), ")")
                               : join_.Operand(join_.Shown(std::move(operand[0])), Shape::kLoose);
  std::vector<Piece> values = All(node.values);
  for (Piece& value : values) value.converted.reset();
  return join_.Operation(
      absl::StrCat(left, node.negated ? " NOT IN (" : " IN (", List(std::move(values)), ")"),
      Shape::kLoose);
}

// The values that read no column go into one array, if there are several. The operand is repeated
// for each of the others.
Piece NodePrinter::operator()(const syntax::InList& node) const {
  // Repeating a long operand could make the text of nested lists grow exponentially.
  constexpr size_t kRepeatedBytesMax = 1000;
  std::vector<Piece> operand = FieldsOrWhole(*node.operand);
  const bool is_row = NodeOf<syntax::RowOf>(*node.operand) != nullptr;
  const auto is_long = [](const Piece& piece) { return piece.text.size() > kRepeatedBytesMax; };
  const auto fits = [&](const syntax::ExpressionPtr& value) {
    return !is_row || NodeOf<syntax::RowOf>(*value) != nullptr;
  };
  const std::string name = node.negated ? "<>" : "=";
  // IN has no place for the schema of its operator.
  const PrintOptions& options = printer_->options;
  if ((options.portable && !HasUserOperator(*options.catalog, name)) ||
      std::ranges::any_of(operand, is_long) || !std::ranges::all_of(node.values, fits))
    return InAsWritten(node, std::move(operand));

  std::vector<std::vector<Piece>> rows;
  std::vector<size_t> fixed;
  for (const syntax::ExpressionPtr& value : node.values) {
    const size_t columns_read = printer_->level->columns_read;
    rows.push_back(is_row ? FieldsOrWhole(*value) : std::vector<Piece>{Of(*value)});
    const Type& type = rows.back()[0].type;
    if (!is_row && !type.array && type.id != TypeId::kRecord &&
        columns_read == printer_->level->columns_read &&
        (fixed.empty() || node.operators.At(fixed[0]) == node.operators.At(rows.size() - 1)))
      fixed.push_back(rows.size() - 1);
  }
  std::vector<Piece> terms;
  if (fixed.size() > 1) {
    std::vector<Piece> values;
    values.reserve(fixed.size());
    for (const size_t i : fixed) values.push_back(std::move(std::exchange(rows[i], {})[0]));
    terms.push_back(
        InArray(operand[0], node.negated, std::move(values), node.operators.At(fixed[0])));
  }
  // PostgreSQL nests the terms in pairs. Beyond this many, a flat list keeps the text parsable.
  constexpr size_t kNestedMax = 100;
  const Shape connective = node.negated ? Shape::kAnd : Shape::kOr;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (rows[i].empty()) continue;
    terms.push_back(Pairwise(operand, name, std::move(rows[i]), node.operators.At(i)));
    if (rows.size() <= kNestedMax) terms = {join_.Connect(std::move(terms), connective)};
  }
  return join_.Connect(std::move(terms), connective);
}

Piece NodePrinter::operator()(const syntax::Between& node) const {
  const auto text = [&](const syntax::ExpressionPtr& part) {
    return Parenthesized(Shown(*part).text);
  };
  return join_.Operation(
      absl::StrCat(text(node.operand), node.symmetric ? " BETWEEN SYMMETRIC " : " BETWEEN ",
                   text(node.low), " AND ", text(node.high)),
      Shape::kLoose);
}

Piece NodePrinter::operator()(const syntax::Case& node) const {
  constexpr int kInside = 4;
  std::string text = printer_->Line() + "CASE";
  printer_->indent += kInside;
  if (node.operand != nullptr) absl::StrAppend(&text, " ", Of(*node.operand).text);
  for (const syntax::Case::When& when : node.whens) {
    absl::StrAppend(&text, printer_->Line(), "WHEN ", Hidden(*when.condition).text, " THEN ",
                    Shown(*when.result).text);
  }
  const Piece otherwise = node.otherwise != nullptr ? Shown(*node.otherwise)
                                                    : join_.Constant(PlainTypeOf(type_), Datum());
  absl::StrAppend(&text, printer_->Line(), "ELSE ", otherwise.text);
  printer_->indent -= kInside;
  return {absl::StrCat(text, printer_->Line(), "END")};
}

Piece NodePrinter::operator()(const syntax::Special& node) const {
  constexpr const char* kNames[] = {"COALESCE", "GREATEST", "LEAST", "NULLIF", "GROUPING"};
  std::vector<Piece> arguments = All(node.arguments);
  if (node.kind == syntax::Special::Kind::kNullIf && node.operators.ids.empty())
    DropWidening("=", &arguments[0], &arguments[1]);
  return {kNames[static_cast<size_t>(node.kind)] + Parenthesized(List(std::move(arguments)))};
}

Piece NodePrinter::operator()(const syntax::Cast& node) const {
  const Type& to = node.type.resolved;
  Piece operand = Of(*node.operand);
  if (const auto* const array = NodeOf<syntax::ArrayOf>(*node.operand); array != nullptr) {
    if (array->elements.empty()) return {"ARRAY[]" + join_.Label(to), Shape::kDelimited, to};
    // The elements have been converted already.
    const Type& element = array->elements[0]->type;
    if (!node.implicit && (element == to || ArrayTypeOf(element) == to)) return operand;
  }
  if (NodeOf<syntax::RowOf>(*node.operand) != nullptr && to.id == TypeId::kRecord && !IsDomain(to))
    return {operand.text + (node.implicit ? "" : join_.Label(to)), Shape::kDelimited, to};
  if (!node.implicit) return join_.Cast(join_.Hidden(std::move(operand)), to);
  // This cast is the type that XMLSERIALIZE names (convert_xml.cc).
  const auto* const call = NodeOf<syntax::FunctionCall>(*node.operand);
  if (call != nullptr && call->sql_syntax && call->name.back() == "xmlserialize" && IsText(to.id)) {
    operand.text.resize(operand.text.rfind(' ') + 1);
    return {operand.text + join_.Label(to).substr(2) + ")", Shape::kCall, to};
  }
  operand.converted = to;
  return operand;
}

Piece NodePrinter::operator()(const syntax::Subquery& node) const {
  using Kind = syntax::Subquery::Kind;
  const std::string query = Parenthesized(PrintQuery(printer_, *node.select, {.matter = false}));
  if (node.kind == Kind::kScalar) return {query, Shape::kTest};
  if (node.kind == Kind::kArray) return {"ARRAY" + query, Shape::kTest};
  if (node.kind == Kind::kExists) return {Parenthesized("EXISTS " + query), Shape::kTest};
  std::vector<Piece> fields = FieldsOrWhole(*node.left);
  const uint64_t id = node.operators.At(0);
  for (Piece& field : fields) {
    Piece output{.text = {}, .type = field.converted.value_or(field.type)};
    if (id == 0) DropWidening(node.operator_name, &field, &output);
  }
  // PostgreSQL's pretty form omits these parentheses, even where that changes the meaning.
  const bool binds_weakly =
      !fields.empty() && fields[0].shape >= Shape::kTest && fields[0].type == kBooleanType;
  const bool enclosed = fields.size() > 1 || (binds_weakly && printer_->options.pretty);
  const Type compared = fields.empty() ? Type() : fields[0].converted.value_or(fields[0].type);
  const syntax::Select& select = *node.select;
  const Type other = id == 0 || select.items.empty() ? compared : select.items[0].expression->type;
  const std::string name = fields.size() == 1
                               ? join_.OperatorName(node.operator_name, {compared, other}, id)
                               : node.operator_name;
  const std::string left = List(std::move(fields));
  const std::string how = node.kind == Kind::kAll ? name + " ALL"
                          : name == "="           ? "IN"
                                                  : name + " ANY";
  return {absl::StrCat("(", enclosed ? Parenthesized(left) : left, " ", how, " ", query, ")"),
          Shape::kTest};
}

Piece NodePrinter::operator()(const syntax::Subscript& node) const {
  const Piece array = Of(*node.array);
  const bool bare = node.continues || array.shape == Shape::kColumn || array.shape == Shape::kField;
  const auto bound = [this](const syntax::ExpressionPtr& index) -> std::string {
    if (index == nullptr) return "";
    // The binder converts the position in a JSON array to text.
    const auto* const cast = NodeOf<syntax::Cast>(*index);
    const bool converted =
        cast != nullptr && index->type == kTextType && IsInteger(cast->operand->type.id);
    return Hidden(converted ? *cast->operand : *index).text;
  };
  return {absl::StrCat(bare ? array.text : Parenthesized(array.text), "[", bound(node.lower),
                       node.slice ? ":" : "", bound(node.index), "]"),
          Shape::kSubscript};
}

Piece NodePrinter::operator()(const syntax::Field& node) const {
  const Piece row = Of(*node.row);
  const bool bare = row.shape == Shape::kSubscript || row.shape == Shape::kField;
  const std::vector<RecordField>& fields = FieldsOf(node.row->type);
  const auto field = std::ranges::find(fields, node.id, &RecordField::id);
  return {absl::StrCat(bare ? row.text : Parenthesized(row.text), ".",
                       QuoteIdentifier(field != fields.end() ? field->name : node.name)),
          Shape::kField};
}

}  // namespace

Piece Print(Printer* printer, const syntax::Expression& expression) {
  Piece piece = std::visit(NodePrinter(printer, &expression.type), expression.node);
  if (!piece.converted && expression.type != kUnknownType) piece.type = expression.type;
  return piece;
}

std::string WithCast(Printer* printer, const syntax::Expression& expression) {
  return printer->join.Shown(Print(printer, expression)).text;
}

std::string WithoutCast(Printer* printer, const syntax::Expression& expression) {
  return printer->join.Hidden(Print(printer, expression)).text;
}

Piece PrintItem(Printer* printer, const syntax::Expression& expression) {
  Piece piece = Print(printer, expression);
  if (piece.shape == Shape::kColumn && piece.text.ends_with('*'))
    piece.text += printer->join.Label(piece.type);
  return piece;
}

}  // namespace sql::print
