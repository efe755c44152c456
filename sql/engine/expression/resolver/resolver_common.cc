// Resolves constructs whose expressions need a common type: IN, CASE, COALESCE, ARRAY and UNION
// (PostgreSQL's manual, section 10.5).
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/expression/resolver/former_types.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/client_address.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::Status WantsArray(absl::string_view sentence, int position) {
  return SqlError(sqlstate::kWrongObjectType, sentence, position);
}

// Implements ARRAY[...] of arrays.
absl::StatusOr<Array> NestArrays(Arguments arrays) {
  const auto shape_of = [](const Datum& array) {
    return array.is_null() ? ArrayShape() : ShapeOf(array.array());
  };
  Row slices;
  for (size_t i = 0; i < arrays.size(); ++i) {
    if (shape_of(arrays[i]) != shape_of(arrays[0])) {
      return SqlError(
          sqlstate::kArraySubscriptError,
          "multidimensional arrays must have array expressions with matching dimensions");
    }
    slices.push_back(arrays[i]);
  }
  return shape_of(arrays[0]).empty() ? Array() : StackArrays(slices);
}

// The common type of two record types is the one with a name. Otherwise its fields are unknown.
Type CommonRecordType(const Type& a, const Type& b) {
  if (IdentityOf(a) == 0 && IdentityOf(b) == 0) return {a.id, a.array};
  return PlainTypeOf(IdentityOf(a) != 0 ? a : b);
}

}  // namespace

absl::StatusOr<Type> Resolver::CommonType(const std::vector<ExpressionPtr>& expressions,
                                          absl::string_view of_what, int position) const {
  std::optional<Type> common;
  bool has_unknown = false;
  for (const ExpressionPtr& undecided : expressions) {
    const ExpressionPtr expression = Decided(undecided);
    Type type = expression->type;
    if (common) UseFormerTypeToMatch(&*common, &type);
    if (IsUnknown(type)) {
      has_unknown = true;
    } else if (!common || *common == type) {
      common = type;
    } else if (common->id == TypeId::kRecord && type.id == common->id &&
               type.array == common->array) {
      common = CommonRecordType(*common, type);
    } else if (CategoryOf(*common) != CategoryOf(type)) {
      return SqlError(sqlstate::kDatatypeMismatch,
                      absl::StrCat(of_what, " types ", KindName(*common), " and ", KindName(type),
                                   " cannot be matched"),
                      expression->position >= 0 ? expression->position : position);
    } else if (!IsPreferred(*common) && Converts(*common, type, CastContext::kImplicit) &&
               !Converts(type, *common, CastContext::kImplicit)) {
      common = PlainTypeOf(type);
    } else {
      common = PlainTypeOf(*common);
    }
  }
  // Release 0.2.0 had texts for positions, so its programs mix them with any literal.
  const auto needs_text = [&](const ExpressionPtr& one) {
    return IsLiteralOnlyForText(one, *common);
  };
  if (common && has_unknown && FormerTypeOf(*common) &&
      std::ranges::any_of(expressions, needs_text))
    common = FormerTypeOf(*common);
  // Drop the modifier, because a literal may exceed the other expressions' length limit.
  if (common && has_unknown && !IsVector(*common) && *common != kClientAddressType)
    common = PlainTypeOf(*common);
  ASSIGN_OR_RETURN(const CollationPtr collation, CommonCollation(expressions));
  return WithCollation(common.value_or(kTextType), collation);
}

absl::StatusOr<Type> Resolver::Unite(std::vector<ExpressionPtr*> expressions,
                                     absl::string_view of_what, int position) {
  std::vector<ExpressionPtr> values;
  for (const ExpressionPtr* const expression : expressions) values.push_back(*expression);
  ASSIGN_OR_RETURN(const Type type, CommonType(values, of_what, position));
  for (ExpressionPtr* const expression : expressions) {
    ASSIGN_OR_RETURN(*expression,
                     Cast(std::move(*expression), type, CastContext::kImplicit, position));
  }
  return type;
}

absl::StatusOr<ExpressionPtr> Resolver::MakeIn(ExpressionPtr operand,
                                               std::vector<ExpressionPtr> values, int position) {
  // If the operand and the values have a common type, one operator compares them all. Otherwise
  // each comparison is resolved separately.
  std::vector<ExpressionPtr> all = values;
  all.push_back(operand);
  const absl::StatusOr<Type> type = CommonType(all, "IN", position);
  // A malformed LSN must fail in its comparison, and not make the whole list text.
  const bool is_mistyped = type.ok() && operand->type.id == TypeId::kPgLsn &&
                           type->id != TypeId::kPgLsn && std::ranges::any_of(values, IsMeantAsLsn);
  // Plans take the operator of an InExpression for an equivalence, which that of shapes is not.
  if (type.ok() && !is_mistyped && CategoryOf(*type) != TypeCategory::kGeometric) {
    const ExpressionPtr sample = MakeExpression(*type, Constant());
    if (type->collation) operand = Recollated(std::move(operand), type->collation);
    ASSIGN_OR_RETURN(const ExpressionPtr comparison,
                     MakeOperator("=", {std::move(operand), sample}, position));
    const auto* const call = As<Call>(comparison);
    for (ExpressionPtr& value : values) {
      // The reg* types compare as oid, but a literal among them is a name.
      if (IsRegistered(type->id) && IsUnknown(value->type)) {
        ASSIGN_OR_RETURN(value, Cast(std::move(value), *type, CastContext::kImplicit, position));
      }
      ASSIGN_OR_RETURN(value, Cast(std::move(value), call->arguments[1]->type,
                                   CastContext::kImplicit, position));
    }
    return MakeExpression(kBooleanType,
                          InExpression{call->function, call->arguments[0], std::move(values)});
  }
  SharedOperands shared;
  operand = shared.ShareUnlessSmall(operand);
  std::vector<ExpressionPtr> terms;
  for (ExpressionPtr& value : values) {
    ASSIGN_OR_RETURN(ExpressionPtr term, MakeOperator("=", {operand, std::move(value)}, position));
    terms.push_back(std::move(term));
  }
  return shared.Around(MakeExpression(kBooleanType, OrExpression{std::move(terms)}));
}

absl::StatusOr<ExpressionPtr> Resolver::MakeArrayComparison(absl::string_view name, bool all,
                                                            ExpressionPtr operand,
                                                            ExpressionPtr array, int position) {
  operand = Decided(std::move(operand));
  array = Decided(std::move(array));
  if (IsUnknown(array->type)) {
    // An untyped '{1,2}' or $1 becomes an array of the left operand's type. varchar has no
    // operators of its own.
    const bool as_text = IsUnknown(operand->type) ||
                         (SameKind(operand->type, {TypeId::kVarchar}) && IsConstant(array));
    Type element = as_text ? kTextType : operand->type;
    if (element.array)
      return WantsArray("op ANY/ALL (array) requires array on right side", position);
    // LIKE and its relatives read a pg_lsn as a text, and so does a list that has other texts.
    const bool compares = std::ranges::any_of(library_.Operators(name), [](const Function* one) {
      return one->comparison != Comparison::kNone;
    });
    if (!compares && !as_text) {
      // The operator may take another type on its right, as @@ does.
      const auto probe = MakeOperator(
          name, {MakeConstant(element, Datum()), MakeConstant(kUnknownType, Datum())}, position);
      const Call* const found = probe.ok() ? As<Call>(*probe) : nullptr;
      if (found != nullptr && !found->arguments.back()->type.array)
        element = found->arguments.back()->type;
    }
    if ((element.id == TypeId::kPgLsn || element == kClientAddressType) &&
        ((!compares && name != "!=") ||
         (IsLiteralOnlyForText(array, ArrayTypeOf(element)) && !IsMeantAsLsn(array))))
      element = kTextType;
    ASSIGN_OR_RETURN(array, Cast(std::move(array), ArrayTypeOf(PlainTypeOf(element)),
                                 CastContext::kImplicit, position));
  }
  if (!array->type.array) {
    return WantsArray("op ANY/ALL (array) requires array on right side", position);
  }
  ASSIGN_OR_RETURN(const CollationPtr collation, CommonCollation({operand, array}));
  if (collation) operand = Recollated(std::move(operand), collation);
  const ExpressionPtr sample =
      MakeExpression(WithCollation(ElementTypeOf(PlainTypeOf(array->type)), collation), Constant());
  ASSIGN_OR_RETURN(const ExpressionPtr comparison,
                   MakeOperator(name, {std::move(operand), sample}, position));
  const auto* const call = As<Call>(comparison);
  if (!SameKind(comparison->type, kBooleanType)) {
    return WantsArray("op ANY/ALL (array) requires operator to yield boolean", position);
  }
  const Type wanted = ArrayTypeOf(call->arguments[1]->type);
  ASSIGN_OR_RETURN(array, Cast(std::move(array), wanted, CastContext::kImplicit, position));
  return MakeExpression(
      kBooleanType,
      ArrayComparisonExpression{call->function, all, call->arguments[0], std::move(array)});
}

absl::StatusOr<ExpressionPtr> Resolver::MakeArray(std::vector<ExpressionPtr> elements,
                                                  int position) {
  std::vector<ExpressionPtr*> all;
  for (ExpressionPtr& element : elements) all.push_back(&element);
  ASSIGN_OR_RETURN(const Type type, Unite(std::move(all), "ARRAY", position));
  if (IsVector(type)) return NotSupported("an array of " + TypeName(type), position);
  if (type.array)
    return InternalCall<NestArrays, false>("ARRAY", BaseTypeOf(type), std::move(elements));
  return MakeExpression(ArrayTypeOf(type), ArrayExpression{std::move(elements)});
}

absl::StatusOr<ExpressionPtr> Resolver::MakeCoalesce(std::vector<ExpressionPtr> terms,
                                                     int position) {
  std::vector<ExpressionPtr*> all;
  for (ExpressionPtr& term : terms) all.push_back(&term);
  ASSIGN_OR_RETURN(const Type type, Unite(std::move(all), "COALESCE", position));
  return MakeExpression(type, CoalesceExpression{std::move(terms)});
}

absl::StatusOr<ExpressionPtr> Resolver::MakeCase(
    std::vector<std::pair<ExpressionPtr, ExpressionPtr>> whens, ExpressionPtr otherwise,
    int position) {
  if (otherwise == nullptr) otherwise = MakeConstant(kUnknownType, Datum());
  // As in PostgreSQL, the ELSE branch is considered first for the common type.
  std::vector<ExpressionPtr*> results = {&otherwise};
  for (auto& [condition, result] : whens) {
    ASSIGN_OR_RETURN(condition,
                     Cast(std::move(condition), kBooleanType, CastContext::kImplicit, position));
    results.push_back(&result);
  }
  ASSIGN_OR_RETURN(const Type type, Unite(std::move(results), "CASE", position));
  return MakeExpression(type, CaseExpression{std::move(whens), std::move(otherwise)});
}

}  // namespace sql
