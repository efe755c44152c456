#include "sql/engine/plan/bind/expression_binder.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/release.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/operator_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/plan/bind/row_version.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/nested_bytes.h"
#include "sql/engine/types/stack_depth.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

ExpressionPtr Not(ExpressionPtr term) {
  return MakeExpression(kBooleanType, NotExpression{std::move(term)});
}
ExpressionPtr IsNull(ExpressionPtr operand) {
  return MakeExpression(kBooleanType, IsNullExpression{std::move(operand)});
}
bool IsRow(const syntax::Expression& expression) {
  return std::holds_alternative<syntax::RowOf>(expression.node);
}
ExpressionPtr Boolean(bool value) { return MakeConstant(kBooleanType, Datum(value)); }

ExpressionPtr OrFalse(ExpressionPtr expression) {
  return MakeExpression(kBooleanType, CoalesceExpression{{std::move(expression), Boolean(false)}});
}

// Requires USAGE on the schema of a text search object that a cast or a call names by a literal. A
// definition needs none, because LIKE and a new partition bind its text again.
absl::Status UseSearchObject(Binding* binding, const syntax::Expression& written,
                             const ExpressionPtr& bound) {
  const Call* const call = As<Call>(bound);
  const ExpressionPtr& first =
      call != nullptr && !call->arguments.empty() ? call->arguments.front() : bound;
  const Constant* const oid = IsSearchName(first->type.id) ? As<Constant>(first) : nullptr;
  if (oid == nullptr || first->type.array || oid->value.is_null() || binding->is_resolving())
    return absl::OkStatus();
  const auto* const cast = std::get_if<syntax::Cast>(&written.node);
  const auto* const named = std::get_if<syntax::FunctionCall>(&written.node);
  // The body of an inlined routine has been checked by its own rules.
  const bool built_in = named != nullptr && call != nullptr && !named->name.empty() &&
                        named->name.back() == call->function->name;
  const Object* const object =
      built_in || (cast != nullptr && call == nullptr)
          ? binding->catalog().Find(ObjectId(static_cast<uint64_t>(oid->value.integer())))
          : nullptr;
  return object == nullptr ? absl::OkStatus()
                           : UseSchemaOf(binding, {object->schema, object->name}, written.position);
}

// As in PostgreSQL, an operand without a type is a text, also beside a citext or a char(n). Beside
// other types, where PostgreSQL fails, it takes those. A stored tree has decided this already.
absl::StatusOr<ExpressionPtr> OperandOfCase(Resolver* resolver, const syntax::Case& node,
                                            const ExpressionPtr& operand, const Type& value) {
  if (node.operators.fixed || !IsUnknown(operand->type) ||
      CategoryOf(value) != TypeCategory::kString) {
    return operand;
  }
  return resolver->Cast(operand, kTextType, CastContext::kImplicit, operand->position);
}

}  // namespace

absl::StatusOr<ExpressionPtr> ExpressionBinder::Bind(const syntax::Expression& expression) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  RETURN_IF_ERROR(CheckStackDepth());
  const UserCasts::Only casts(&binding_.user_casts(), expression.stored_uses.get());
  Bound bound = std::visit([&](const auto& node) { return BindNode(node, expression.position); },
                           expression.node);
  // A named type was checked when it was defined.
  if (bound.ok() && *bound != nullptr && (*bound)->type.definition &&
      IdentityOf((*bound)->type) == 0) {
    RETURN_IF_ERROR(CheckNestedBytes(NestedBytesOf((*bound)->type)));
  }
  if (bound.ok() && *bound != nullptr)
    RETURN_IF_ERROR(UseSearchObject(&binding_, expression, *bound));
  if (bound.ok() && *bound != nullptr) bound = WithTypeOfDefinition(expression, *std::move(bound));
  if (expression.serial != 0 && bound.ok() && binding_.resolution() != nullptr)
    bound = binding_.resolution()->NoteValue(expression, scope_, *bound);
  return bound;
}

absl::Status ExpressionBinder::CheckRangeName(absl::Span<const std::string> name,
                                              int position) const {
  return binding_.reads_old_text() ? absl::OkStatus() : scope_.CheckUnambiguous(name, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindCondition(
    const syntax::Expression& expression) {
  ASSIGN_OR_RETURN(ExpressionPtr bound, Bind(expression));
  const char* const name =
      clause_.condition_name != nullptr ? clause_.condition_name : clause_.name;
  return ToCondition(std::move(bound), name, expression.position);
}

absl::StatusOr<std::vector<SortKey>> ExpressionBinder::BindOrder(
    const std::vector<syntax::OrderBy>& order) {
  std::vector<SortKey> keys;
  for (const syntax::OrderBy& key : order) {
    ASSIGN_OR_RETURN(ExpressionPtr expression, Bind(*key.expression));
    RETURN_IF_ERROR(CheckComparable(*expression, "ordering"));
    RETURN_IF_ERROR(CheckOrderOperator(&binding_, key, expression));
    keys.push_back({.expression = InDefaultOrder(binding_.catalog(), std::move(expression)),
                    .order = {.descending = key.descending,
                              .nulls_first = key.nulls_first.value_or(key.descending)}});
  }
  return keys;
}

absl::StatusOr<std::vector<ExpressionPtr>> ExpressionBinder::BindAll(
    const syntax::Expressions& expressions) {
  std::vector<ExpressionPtr> bound;
  bound.reserve(expressions.size());
  for (const syntax::ExpressionPtr& expression : expressions) {
    ASSIGN_OR_RETURN(ExpressionPtr one, Bind(*expression));
    bound.push_back(std::move(one));
  }
  return bound;
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::ToCondition(ExpressionPtr expression,
                                                            const char* of_what, int position) {
  if (expression->type.id == TypeId::kBoolean && !expression->type.array) return expression;
  if (expression->type.id != TypeId::kUnknown) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    absl::StrCat("argument of ", of_what, " must be type boolean, not type ",
                                 TypeName(expression->type)),
                    position);
  }
  return binding_.resolver().Cast(std::move(expression), kBooleanType, CastContext::kImplicit,
                                  position);
}

absl::StatusOr<std::vector<ExpressionPtr>> ExpressionBinder::BindConditions(
    const syntax::Expressions& terms, const char* of_what) {
  std::vector<ExpressionPtr> bound;
  bound.reserve(terms.size());
  const Found::Reach reach = found_.reach;
  for (const syntax::ExpressionPtr& term : terms) {
    ASSIGN_OR_RETURN(ExpressionPtr one, Bind(*term));
    ASSIGN_OR_RETURN(one, ToCondition(std::move(one), of_what, term->position));
    bound.push_back(std::move(one));
    found_.reach = Found::Reach::kSometimes;
  }
  found_.reach = reach;
  return bound;
}

// --- Values and names ---

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Literal& node,
                                                         int position) {
  const auto constant = [&](const Type& type, Datum value) {
    return MakeExpression(type, Constant{std::move(value)}, position);
  };
  switch (node.kind) {
    case syntax::Literal::Kind::kNull:
      return constant(kUnknownType, Datum());
    case syntax::Literal::Kind::kBoolean:
      return constant(kBooleanType, Datum(node.text == "true"));
    case syntax::Literal::Kind::kString:
      return constant(kUnknownType, Datum(node.text));
    case syntax::Literal::Kind::kInteger:
    case syntax::Literal::Kind::kNumber: {
      int64_t integer = 0;
      if (absl::SimpleAtoi(node.text, &integer)) {
        const bool small = integer >= INT32_MIN && integer <= INT32_MAX;
        return constant(small ? kIntegerType : kBigintType, Datum(integer));
      }
      absl::StatusOr<Datum> number = FromText(kNumericType, node.text, {});
      if (!number.ok()) return At(position, number.status());
      return constant(kNumericType, *std::move(number));
    }
    case syntax::Literal::Kind::kPlaceholder:
      return binding_.BindPlaceholder(node, position);
    case syntax::Literal::Kind::kBitString:
      break;
  }
  return binding_.resolver().Cast(constant(kUnknownType, Datum(node.text)), {TypeId::kBit},
                                  CastContext::kImplicit, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::ColumnName& node,
                                                         int position) {
  if (node.variable.parameter != 0) {
    ASSIGN_OR_RETURN(ExpressionPtr variable, BindVariable(node, position));
    if (variable != nullptr) return variable;
  }
  RETURN_IF_ERROR(CheckRangeName({node.name.data(), node.name.size() - 1}, position));
  const absl::StatusOr<const Scope::Column*> column = scope_.Find(node.name, position);
  if (!column.ok()) {
    if (!HasState(column.status(), sqlstate::kUndefinedColumn)) return column.status();
    if (node.name.size() == 1 && scope_.FindRange(node.name) != nullptr)
      return BindNode(syntax::Star{node.name}, position);
    ASSIGN_OR_RETURN(ExpressionPtr system, BindSystemColumn(node.name, position));
    if (system != nullptr) return system;
    for (const char* const name : {"ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"}) {
      if (node.name.back() != name) continue;
      return NotSupported(absl::StrCat("the system column ", name), position);
    }
    if (node.name.size() == 1) return column.status();
    const syntax::Star row{{node.name.begin(), node.name.end() - 1}};
    ASSIGN_OR_RETURN(ExpressionPtr call, BindAsCall(node, row, position));
    if (call != nullptr) return call;
    return column.status();
  }
  return binding_.Ref((*column)->attribute, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::TypedValue& node, int) {
  return binding_.resolver().WithDomainChecks(MakeConstant(node.type, node.value));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::ColumnKey& node,
                                                         int position) {
  if (node.column == syntax::ColumnKey::kWholeRow) {
    if (const Scope::TableEntry* const range = scope_.FindRange(node.range))
      return BindWholeRow(*range, position);
  } else if (const Scope::Column* const column = scope_.Find(node)) {
    return binding_.Ref(column->attribute);
  } else if (node.column == kTableOidNumber) {
    const Scope::TableEntry* const range = scope_.FindRange(node.range);
    if (range != nullptr && range->relation != nullptr) return BindTableOid(*range);
  }
  return SqlError(sqlstate::kUndefinedColumn, "a definition reads a column that does not exist");
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Parameter& node,
                                                         int position) {
  if (const auto* const arguments = binding_.arguments()) return arguments->at(node.number - 1);
  return binding_.resolver().Parameter(node.number, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::DefaultValue&,
                                                         int position) {
  return SqlError(sqlstate::kSyntaxError, "DEFAULT is not allowed in this context", position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Cast& node, int position) {
  ASSIGN_OR_RETURN(const Type type, BindType(binding_.catalog(), node.type));
  RETURN_IF_ERROR(UseSchemaOf(&binding_, node.type.name, position));
  if (node.implicit) {
    ASSIGN_OR_RETURN(ExpressionPtr operand, Bind(*node.operand));
    return binding_.resolver().Cast(std::move(operand), type, CastContext::kAssignment, position);
  }
  return BindAs(*node.operand, type, position);
}

// A cast of ARRAY[...] applies to each element, so the elements need no common type.
absl::StatusOr<ExpressionPtr> ExpressionBinder::BindAs(const syntax::Expression& operand,
                                                       const Type& type, int position) {
  Resolver& resolver = binding_.resolver();
  const auto* const array = std::get_if<syntax::ArrayOf>(&operand.node);
  ExpressionPtr value;
  if (array == nullptr || !type.array) {
    ASSIGN_OR_RETURN(value, Bind(operand));
  } else if (array->elements.empty()) {
    value = MakeExpression(BaseTypeOf(type), Constant{Datum(Array{})}, position);
  } else {
    std::vector<ExpressionPtr> elements;
    for (const auto& element : array->elements) {
      ASSIGN_OR_RETURN(elements.emplace_back(),
                       std::holds_alternative<syntax::ArrayOf>(element->node)
                           ? BindAs(*element, BaseTypeOf(type), position)
                           : Bind(*element));
    }
    const bool nested = std::ranges::any_of(
        elements, [](const ExpressionPtr& element) { return element->type.array; });
    const Type each = nested ? BaseTypeOf(type) : ElementTypeOf(type);
    for (ExpressionPtr& element : elements) {
      ASSIGN_OR_RETURN(element, resolver.Cast(element, each, CastContext::kExplicit, position));
    }
    ASSIGN_OR_RETURN(value, resolver.MakeArray(std::move(elements), operand.position));
  }
  return resolver.Cast(std::move(value), type, CastContext::kExplicit, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Collate& node,
                                                         int position) {
  ASSIGN_OR_RETURN(ExpressionPtr operand, Bind(*node.operand));
  if (node.id == 0) RETURN_IF_ERROR(UseSchemaOf(&binding_, node.collation, position));
  const Catalog& catalog = binding_.catalog();
  const auto* const created =
      node.id == 0 ? nullptr : ObjectAs<CollationDefinition>(catalog.Find(ObjectId(node.id)));
  const absl::StatusOr<CollationPtr> collation =
      created != nullptr ? CollationDefinedBy(*created) : RequireCollation(node.collation, catalog);
  if (!collation.ok()) return At(position, collation.status());
  if (operand->type == kPgLsnType && !collation->compares_bytes()) {
    ASSIGN_OR_RETURN(operand,
                     binding_.resolver().Cast(operand, kTextType, CastContext::kImplicit, -1));
  }
  return Collated(&catalog, std::move(operand), *collation, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::ArrayOf& node,
                                                         int position) {
  if (node.elements.empty()) {
    return SqlError({.sqlstate = sqlstate::kIndeterminateType,
                     .message = "cannot determine type of empty array",
                     .hint = "Explicitly cast to the desired type, for example ARRAY[]::integer[].",
                     .position = position});
  }
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> elements, BindAll(node.elements));
  return binding_.resolver().MakeArray(std::move(elements), position);
}

// --- Conditions ---

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::And& node, int) {
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> terms, BindConditions(node.terms, "AND"));
  return MakeAnd(std::move(terms));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Or& node, int) {
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> terms, BindConditions(node.terms, "OR"));
  return MakeExpression(kBooleanType, OrExpression{std::move(terms)});
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Not& node, int) {
  ASSIGN_OR_RETURN(ExpressionPtr term, Bind(*node.term));
  ASSIGN_OR_RETURN(term, ToCondition(std::move(term), "NOT", node.term->position));
  return Not(std::move(term));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::IsTest& node, int position) {
  ExpressionPtr test;
  if (node.kind == syntax::IsTest::Kind::kNull) {
    ASSIGN_OR_RETURN(std::vector<ExpressionPtr> columns, BindRow(*node.operand));
    if (!IsRow(*node.operand)) return Resolver::MakeNullTest(columns[0], node.negated);
    std::vector<ExpressionPtr> terms;
    // A row IS NULL if all its fields are null, and IS NOT NULL if none is.
    for (ExpressionPtr& column : columns) {
      ExpressionPtr term = IsNull(std::move(column));
      terms.push_back(node.negated ? Not(std::move(term)) : std::move(term));
    }
    return MakeAnd(std::move(terms));
  }
  ASSIGN_OR_RETURN(ExpressionPtr operand, Bind(*node.operand));
  const char* const what = node.kind == syntax::IsTest::Kind::kTrue    ? "IS TRUE"
                           : node.kind == syntax::IsTest::Kind::kFalse ? "IS FALSE"
                                                                       : "IS UNKNOWN";
  ASSIGN_OR_RETURN(operand, ToCondition(std::move(operand), what, position));
  if (node.kind == syntax::IsTest::Kind::kUnknown) {
    test = IsNull(std::move(operand));
  } else {
    if (node.kind == syntax::IsTest::Kind::kFalse) operand = Not(std::move(operand));
    test = OrFalse(std::move(operand));
  }
  return node.negated ? Not(std::move(test)) : std::move(test);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::DistinctFrom& node,
                                                         int position) {
  std::vector<ExpressionPtr> left;
  std::vector<ExpressionPtr> right;
  RETURN_IF_ERROR(BindSides(*node.left, *node.right, &left, &right));
  if (left.size() != right.size())
    return SqlError(sqlstate::kSyntaxError, "unequal number of entries in row expressions",
                    position);
  const auto is_bare_null = [](const ExpressionPtr& side) {
    return side->type == kUnknownType && IsNullConstant(side);
  };
  std::vector<ExpressionPtr> same;
  for (size_t i = 0; i < left.size(); ++i) {
    SharedOperands shared;
    left[i] = shared.Share(left[i]);
    right[i] = shared.Share(right[i]);
    absl::StatusOr<ExpressionPtr> test = OperatorBinder(&binding_, "=", &node.operators, position)
                                             .Test({left[i], right[i]}, i, "IS DISTINCT FROM");
    // A comparison with a bare NULL also works for types without `=`, such as point and json.
    if (!test.ok() && (is_bare_null(left[i]) || is_bare_null(right[i]))) {
      same.push_back(shared.Around(IsNull(is_bare_null(left[i]) ? right[i] : left[i])));
      continue;
    }
    ASSIGN_OR_RETURN(ExpressionPtr equal, std::move(test));
    // Resolving may have decided the types of literals and parameters.
    const Call* const call = As<Call>(equal);
    const ExpressionPtr a = call != nullptr ? call->arguments[0] : left[i];
    const ExpressionPtr b = call != nullptr ? call->arguments[1] : right[i];
    same.push_back(shared.Around(MakeExpression(
        kBooleanType,
        CaseExpression{{{IsNull(a), IsNull(b)}, {IsNull(b), Boolean(false)}}, std::move(equal)})));
  }
  ExpressionPtr all = MakeAnd(std::move(same));
  return node.negated ? std::move(all) : Not(std::move(all));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Case& node, int position) {
  SharedOperands shared;
  ExpressionPtr operand;
  if (node.operand != nullptr) {
    ASSIGN_OR_RETURN(operand, Bind(*node.operand));
    operand = shared.Share(operand);
  }
  const Found::Reach reach = found_.reach;
  std::vector<std::pair<ExpressionPtr, ExpressionPtr>> whens;
  for (const syntax::Case::When& when : node.whens) {
    ASSIGN_OR_RETURN(ExpressionPtr condition, Bind(*when.condition));
    if (operand != nullptr) {
      ASSIGN_OR_RETURN(const ExpressionPtr left,
                       OperandOfCase(&binding_.resolver(), node, operand, condition->type));
      ASSIGN_OR_RETURN(condition,
                       OperatorBinder(&binding_, "=", &node.operators, when.condition->position)
                           .Test({left, std::move(condition)}, whens.size(), "CASE"));
    } else {
      ASSIGN_OR_RETURN(condition,
                       ToCondition(std::move(condition), "CASE/WHEN", when.condition->position));
    }
    found_.reach = Found::Reach::kSometimes;
    ASSIGN_OR_RETURN(ExpressionPtr result, Bind(*when.result));
    whens.emplace_back(std::move(condition), std::move(result));
  }
  ExpressionPtr otherwise;
  if (node.otherwise != nullptr) {
    ASSIGN_OR_RETURN(otherwise, Bind(*node.otherwise));
  }
  found_.reach = reach;
  ASSIGN_OR_RETURN(const ExpressionPtr body,
                   binding_.resolver().MakeCase(std::move(whens), std::move(otherwise), position));
  return WithoutRowFunctions(shared.Around(body), "CASE", position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindCoalesce(const syntax::Expressions& terms,
                                                             int position) {
  std::vector<ExpressionPtr> values;
  const Found::Reach reach = found_.reach;
  for (const syntax::ExpressionPtr& term : terms) {
    ASSIGN_OR_RETURN(values.emplace_back(), Bind(*term));
    found_.reach = Found::Reach::kSometimes;
  }
  found_.reach = reach;
  return WithoutRowFunctions(binding_.resolver().MakeCoalesce(std::move(values), position),
                             "COALESCE", position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Special& node,
                                                         int position) {
  using Kind = syntax::Special::Kind;
  if (node.kind == Kind::kCoalesce) return BindCoalesce(node.arguments, position);
  if (node.kind == Kind::kGrouping) return BindGrouping(node.arguments, position);
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> arguments, BindAll(node.arguments));
  if (node.kind != Kind::kNullIf) {
    for (const ExpressionPtr& argument : arguments) {
      // Release 0.2.0 accepted its types without an order, such as json.
      if (SinceOf(argument->type.id) > runtime::Level::k2)
        RETURN_IF_ERROR(CheckComparable(*argument, "ordering"));
    }
    return binding_.resolver().MakeCall(node.kind == Kind::kGreatest ? "greatest" : "least",
                                        std::move(arguments), position);
  }
  SharedOperands shared;
  arguments[0] = shared.Share(arguments[0]);
  ASSIGN_OR_RETURN(
      ExpressionPtr equal,
      OperatorBinder(&binding_, "=", &node.operators, position).Test(arguments, 0, "NULLIF"));
  const Call call = *As<Call>(equal);
  if (!call.function->strict) {
    // NULLIF never gives its operator a null.
    const std::vector pair = {call.arguments[0], shared.Share(call.arguments[1])};
    equal = MakeAnd({Not(IsNull(pair[0])), Not(IsNull(pair[1])), WithParts(*equal, pair)});
  }
  // The result has the type used for the comparison: nullif(1, 2.5) is a numeric. The types below
  // are exceptions, because PostgreSQL compares them with wider types without a cast.
  const TypeId id = arguments[0]->type.id;
  const bool stays =
      id == TypeId::kDate || id == TypeId::kTimestamp || id == TypeId::kReal || id == TypeId::kName;
  ExpressionPtr value = stays && call.function->is_operator ? arguments[0] : call.arguments[0];
  const Type type = value->type;
  return shared.Around(MakeExpression(
      type, CaseExpression{{{std::move(equal), MakeConstant(type, Datum())}}, std::move(value)}));
}

// --- Comparisons ---

absl::Status CheckComparable(const Expression& value, const char* operation) {
  if (std::string_view(operation) == "ordering") RETURN_IF_ERROR(CheckNotOrderOfXmin(value));
  if (value.type.collation && value.type.collation.get() == Collation::Undetermined().get()) {
    return SqlError({.sqlstate = sqlstate::kCollationMismatch,
                     .message = "collation mismatch between implicit collations",
                     .hint = "You can choose the collation by applying the COLLATE clause to one "
                             "or both expressions.",
                     .position = value.position});
  }
  if (value.type == kUnknownType || IsComparable(value.type)) return absl::OkStatus();
  return SqlError(sqlstate::kUndefinedFunction,
                  absl::StrCat("could not identify an ", operation, " operator for type ",
                               TypeName(value.type)),
                  value.position);
}

absl::Status ExpressionBinder::BindSides(const syntax::Expression& a, const syntax::Expression& b,
                                         std::vector<ExpressionPtr>* left,
                                         std::vector<ExpressionPtr>* right) {
  const auto* const subquery = std::get_if<syntax::Subquery>(&b.node);
  const bool selected = subquery != nullptr && clause_.subqueries &&
                        subquery->kind == syntax::Subquery::Kind::kScalar;
  if (IsRow(a) && (IsRow(b) || selected)) {
    ASSIGN_OR_RETURN(*left, BindRow(a));
    ASSIGN_OR_RETURN(*right, selected ? BindRowSubquery(*subquery, b.position) : BindRow(b));
  } else {
    ASSIGN_OR_RETURN(left->emplace_back(), Bind(a));
    ASSIGN_OR_RETURN(right->emplace_back(), Bind(b));
  }
  return absl::OkStatus();
}

}  // namespace sql
