#include "sql/engine/print/piece.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/print/names.h"

namespace sql::print {
namespace {

// PostgreSQL has operators between the members of each family.
enum class Family : uint8_t { kNone, kInteger, kFloat, kMoment, kText };

Family FamilyOf(const Type& type) {
  if (type.definition) return Family::kNone;
  if (IsInteger(type.id)) return Family::kInteger;
  if (type.id == TypeId::kReal || type.id == TypeId::kDouble) return Family::kFloat;
  if (type.id == TypeId::kText || type.id == TypeId::kName) return Family::kText;
  const bool is_moment =
      type.id == TypeId::kDate || type.id == TypeId::kTimestamp || type.id == TypeId::kTimestamptz;
  return is_moment ? Family::kMoment : Family::kNone;
}

// Whether PostgreSQL computes the cast with a function, as opposed to relabelling the value or
// going through its text.
bool IsFunctionCast(const Type& from, const Type& to) {
  if (to.array || to.definition) return false;
  if (to.modifier >= 0) return true;
  if (from.array || from.id == to.id) return false;
  if (!IsText(from.id) && !IsText(to.id)) return to.id != TypeId::kJson && to.id != TypeId::kJsonb;
  return from.id == TypeId::kBpchar || from.id == TypeId::kName || from.id == TypeId::kChar ||
         from.id == TypeId::kBoolean || from.id == TypeId::kInet || to.id == TypeId::kName ||
         to.id == TypeId::kRegclass;
}

bool NeedsParentheses(Shape child, Shape parent, bool is_first) {
  const bool in_connective = parent == Shape::kAnd || parent == Shape::kOr;
  switch (child) {
    case Shape::kSum:
    case Shape::kProduct:
      if (parent == child) return !is_first;
      if (parent == Shape::kSum) return false;
      [[fallthrough]];
    case Shape::kTest:
      return !in_connective && parent != Shape::kNot;
    case Shape::kNot:
    case Shape::kAnd:
      return !in_connective;
    case Shape::kOr:
      return parent != Shape::kOr;
    default:
      return child == Shape::kLoose;
  }
}

Shape ShapeOfCast(const Piece& operand, const Type& to) {
  if (IsFunctionCast(operand.type, to)) return Shape::kCall;
  return NeedsParentheses(operand.shape, Shape::kLoose, true) ? Shape::kLoose : Shape::kDelimited;
}

}  // namespace

std::string Parenthesized(absl::string_view text) { return absl::StrCat("(", text, ")"); }

std::string Unlabelled(const Piece& constant) {
  return constant.text.substr(0, constant.text.size() - constant.label);
}

void DropWidening(absl::string_view name, Piece* left, Piece* right) {
  const Family family = FamilyOf(left->converted.value_or(left->type));
  if (family == Family::kNone || family != FamilyOf(right->converted.value_or(right->type))) return;
  const bool compares =
      name.find_first_not_of("<=>") == absl::string_view::npos && name != "<<" && name != ">>";
  const bool computes =
      family <= Family::kFloat && (name == "+" || name == "-" || name == "*" || name == "/");
  const bool matches = family == Family::kText && absl::StrContains(name, '~');
  if ((compares || computes || matches) && FamilyOf(left->type) == family) left->converted.reset();
  if ((compares || computes) && FamilyOf(right->type) == family) right->converted.reset();
}

std::string Joiner::Label(const Type& type) const {
  if (options_.portable && !type.definition && IsNewerName(SinceOf(type.id)) &&
      ExtensionOf(type.id).empty())
    return "::pg_catalog." + TypeName(type);
  return "::" + CastName(*options_.catalog, type);
}

Piece Joiner::Constant(const Type& type, const Datum& value) const {
  std::string text = "NULL";
  if (!value.is_null()) {
    if (type == kBooleanType) return {value.boolean() ? "true" : "false", Shape::kConstant, type};
    text = ToText(type, value, options_.format);
    // Only these literals have the right type by themselves.
    const bool is_number =
        type == kIntegerType || (type == kNumericType && absl::StrContains(text, '.'));
    if (is_number && text[0] != '-') return {std::move(text), Shape::kConstant, type};
    text = absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
  }
  const std::string label = type == kUnknownType ? "" : Label(type);
  return {.text = text + label, .shape = Shape::kConstant, .type = type, .label = label.size()};
}

Piece Joiner::Cast(const Piece& operand, const Type& to) const {
  Type unmodified = to;
  unmodified.modifier = -1;
  const bool only_modifies = operand.shape == Shape::kConstant && operand.type == unmodified;
  std::string text = only_modifies     ? Unlabelled(operand)
                     : options_.pretty ? Operand(operand, Shape::kLoose)
                                       : Parenthesized(operand.text);
  return {std::move(text) + Label(to), ShapeOfCast(operand, to), to};
}

Piece Joiner::Shown(Piece piece) const {
  const std::optional<Type> to = std::exchange(piece.converted, std::nullopt);
  return to ? Cast(piece, *to) : piece;
}

Piece Joiner::Hidden(Piece piece) const {
  if (!piece.converted) return piece;
  return {Operand(piece, Shape::kLoose), ShapeOfCast(piece, *piece.converted), *piece.converted};
}

std::string Joiner::Operand(const Piece& piece, Shape parent, bool is_first) const {
  const bool needed = options_.pretty && NeedsParentheses(piece.shape, parent, is_first);
  return needed ? Parenthesized(piece.text) : piece.text;
}

Piece Joiner::Operation(std::string text, Shape shape) const {
  return {options_.pretty ? std::move(text) : Parenthesized(text), shape, kBooleanType};
}

std::string Joiner::OperatorName(absl::string_view name, absl::Span<const Type> operands,
                                 uint64_t id) const {
  const Catalog& catalog = *options_.catalog;
  std::string bare(name);
  std::string schema;
  if (options_.operator_schema != nullptr) {
    schema = options_.operator_schema(catalog, id, bare, operands);
  } else if (HasUserOperator(catalog, bare)) {
    // The text may be read with any search path.
    const Object* const own = catalog.Find(ObjectId(id));
    schema = own != nullptr ? own->schema : "pg_catalog";
  }
  return schema.empty() ? bare : absl::StrCat("OPERATOR(", QuoteIdentifier(schema), ".", name, ")");
}

Piece Joiner::Binary(Piece left, absl::string_view name, Piece right, uint64_t id) const {
  const bool distinct = name == "IS DISTINCT FROM";
  if (id == 0) DropWidening(distinct ? "=" : name, &left, &right);
  left = Shown(std::move(left));
  right = Shown(std::move(right));
  const std::string shown =
      distinct ? std::string(name) : OperatorName(name, {left.type, right.type}, id);
  const Shape shape = shown == "+" || shown == "-"                   ? Shape::kSum
                      : shown == "*" || shown == "/" || shown == "%" ? Shape::kProduct
                                                                     : Shape::kTest;
  return Operation(absl::StrCat(Operand(left, shape), " ", shown, " ",
                                Operand(right, shape, /*is_first=*/false)),
                   shape);
}

Piece Joiner::Negation(const Piece& term) const {
  return Operation("NOT " + Operand(term, Shape::kNot), Shape::kNot);
}

Piece Joiner::Connect(std::vector<Piece> terms, Shape connective) const {
  if (terms.size() == 1) return std::move(terms[0]);
  std::string text;
  for (const Piece& term : terms) {
    if (!text.empty()) text += connective == Shape::kAnd ? " AND " : " OR ";
    // A binder would otherwise merge the lists, and later show them differently.
    const bool nested = options_.portable && term.shape == connective;
    text += nested ? Parenthesized(term.text) : Operand(term, connective);
  }
  return Operation(std::move(text), connective);
}

}  // namespace sql::print
