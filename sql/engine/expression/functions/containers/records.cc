#include "sql/engine/expression/functions/containers/records.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/user_casts.h"
#include "sql/engine/expression/functions/containers/range_constructors.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/containers/tuple_text.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

constexpr char kRowFunction[] = "ROW";

absl::StatusOr<Datum> BuildRecord(Arguments fields) {
  Record record{BaseTypeOf(fields.result_type()), {}};
  if (FieldsOf(record.type).size() != fields.size())
    return InternalError("a row has lost its type");
  size_t bytes = 0;
  for (size_t i = 0; i < fields.size(); ++i) {
    RETURN_IF_ERROR(CheckValueBytes(bytes += fields[i].bytes()));
    // An untyped parameter counts as text in ROW(), but a later use may have given it another type.
    if (!IsHeldAs(FieldsOf(record.type)[i].type, fields[i])) {
      return SqlError("42P08",
                      absl::StrCat("inconsistent types deduced for field ", i + 1, " of a row"));
    }
    record.fields.push_back(fields[i]);
  }
  Datum built(std::move(record));
  RETURN_IF_ERROR(CheckRecordNesting(built));
  return built;
}

Datum SelectField(const Datum& record, int64_t index) {
  const Row& fields = record.record().fields;
  return index < std::ssize(fields) ? fields[static_cast<size_t>(index)] : Datum();
}

Datum ReplaceField(const Datum& old, int64_t index, const Datum& value, Arguments call) {
  Record record{BaseTypeOf(call.result_type()), old.is_null() ? Row() : old.record().fields};
  record.fields.resize(FieldsOf(record.type).size());
  record.fields[static_cast<size_t>(index)] = value;
  return Datum(std::move(record));
}

template <bool kNull>
bool AllFieldsAre(const Datum& record) {
  if (record.is_null()) return kNull;
  return absl::c_all_of(record.record().fields,
                        [](const Datum& field) { return field.is_null() == kNull; });
}

// Returns `value` unless `holds` is false. An empty `constraint` is NOT NULL.
absl::StatusOr<Datum> EnforceDomain(const Datum& value, const Datum& holds,
                                    const std::string& schema, const std::string& domain,
                                    const std::string& constraint) {
  if (holds.is_null() || holds.boolean()) return value;
  return SqlError(
      {.sqlstate = constraint.empty() ? sqlstate::kNotNullViolation : sqlstate::kCheckViolation,
       .message = constraint.empty()
                      ? absl::StrCat("domain ", domain, " does not allow null values")
                      : absl::StrCat("value for domain ", domain, " violates check constraint \"",
                                     constraint, "\""),
       .constraint = constraint,
       .schema = schema,
       .data_type = domain});
}

ExpressionPtr IndexConstant(size_t index) {
  return MakeConstant(kIntegerType, Datum(static_cast<int64_t>(index)));
}

ExpressionPtr ValueNullTest(ExpressionPtr operand, bool negated) {
  ExpressionPtr test = MakeExpression(kBooleanType, IsNullExpression{std::move(operand)});
  return negated ? MakeExpression(kBooleanType, NotExpression{test}) : test;
}

// Wraps `value` in the constraints of `type` and its base domains. Errors name the domain `named`.
absl::StatusOr<ExpressionPtr> Constrained(const Resolver::CheckBinder& bind_check, const Type& type,
                                          const TypeDefinition& named, const ExpressionPtr& value) {
  if (!IsDomain(type)) return value;
  ASSIGN_OR_RETURN(ExpressionPtr result,
                   Constrained(bind_check, type.definition->base, named, value));
  const auto text = [](const std::string& name) { return MakeConstant(kTextType, Datum(name)); };
  const auto require = [&](const ExpressionPtr& condition, const std::string& name) {
    result = InternalCall<EnforceDomain, false>(
        "check_domain", type,
        {result, condition, text(named.schema), text(named.name), text(name)});
  };
  if (type.definition->not_null) require(ValueNullTest(value, /*negated=*/true), "");
  std::vector<DomainCheck> checks = type.definition->checks;
  absl::c_sort(checks, [](const DomainCheck& a, const DomainCheck& b) { return a.name < b.name; });
  for (const DomainCheck& check : checks) {
    if (!bind_check) return NotSupported("a domain with a CHECK constraint in this place");
    // A constraint can cast to its own domain, and would then be expanded without end.
    constexpr int kNestingMax = 32;
    thread_local int nesting = 0;
    if (nesting == kNestingMax)
      return SqlError(sqlstate::kStatementTooComplex, "stack depth limit exceeded");
    ++nesting;
    const absl::StatusOr<ExpressionPtr> condition =
        bind_check(type.definition->oid, check.name, value);
    --nesting;
    RETURN_IF_ERROR(condition.status());
    require(*condition, check.name);
  }
  return result;
}

using FieldConverter =
    absl::FunctionRef<absl::StatusOr<ExpressionPtr>(const ExpressionPtr& field, size_t index)>;

// Builds a record of type `to` from the converted fields of `operand`. Null stays null.
absl::StatusOr<ExpressionPtr> MapFields(const ExpressionPtr& operand, const Type& to,
                                        FieldConverter convert) {
  std::vector<ExpressionPtr> fields(FieldsOf(to).size());
  // The fields of ROW(...) are converted as written, so that its literals take their types from
  // `to`.
  if (const auto* row = As<Call>(operand); row != nullptr && BuildsRecord(*row)) {
    for (size_t i = 0; i < fields.size(); ++i) {
      ASSIGN_OR_RETURN(fields[i], convert(row->arguments[i], i));
    }
    return MakeRecord(to, std::move(fields));
  }
  return Applied(operand, [&](const ExpressionPtr& record) -> absl::StatusOr<ExpressionPtr> {
    for (size_t i = 0; i < fields.size(); ++i) {
      ASSIGN_OR_RETURN(fields[i], convert(MakeFieldAt(record, i), i));
    }
    return MakeExpression(
        to, CaseExpression{{{ValueNullTest(record, /*negated=*/true), MakeRecord(to, fields)}},
                           MakeConstant(to, Datum())});
  });
}

absl::StatusOr<size_t> FindField(const Type& type, absl::string_view name, int position) {
  if (type.id != TypeId::kRecord || type.array) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("column notation .", name, " applied to type ", KindName(type),
                                 ", which is not a composite type"),
                    position);
  }
  const std::vector<RecordField>& fields = FieldsOf(type);
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].name == name) return i;
  }
  return SqlError(
      sqlstate::kUndefinedColumn,
      IdentityOf(type) == 0
          ? absl::StrCat("could not identify column \"", name, "\" in record data type")
          : absl::StrCat("column \"", name, "\" not found in data type ", KindName(type)),
      position);
}

}  // namespace

ExpressionPtr MakeRecord(const Type& type, std::vector<ExpressionPtr> fields) {
  return InternalCall<BuildRecord, false>(kRowFunction, type, std::move(fields));
}

bool BuildsRecord(const Call& call) {
  return call.function->routine == nullptr && call.function->name == kRowFunction;
}

ExpressionPtr MakeFieldAt(ExpressionPtr record, size_t index) {
  const Type type = FieldsOf(record->type)[index].type;
  return InternalCall<SelectField, true>("field", type, {std::move(record), IndexConstant(index)});
}

ExpressionPtr OrRowOfNulls(const ExpressionPtr& record) {
  const Type type = BaseTypeOf(record->type);
  const ExpressionPtr nulls = MakeConstant(type, Datum(Record{type, Row(FieldsOf(type).size())}));
  return MakeExpression(type, CoalesceExpression{{record, nulls}});
}

absl::StatusOr<ExpressionPtr> CastRecord(Resolver* resolver, const ExpressionPtr& operand,
                                         const Type& to, CastContext context, int position) {
  if (!to.definition || PlainTypeOf(operand->type) == to) return Relabelled(operand, to);
  if (!operand->type.definition) {
    // Only the values know their fields, so the conversion goes through text.
    const UserCasts::Only built_in(resolver->user_casts(), UserCasts::None());
    ASSIGN_OR_RETURN(ExpressionPtr text,
                     resolver->Cast(operand, kTextType, CastContext::kExplicit, position));
    return resolver->Cast(std::move(text), to, CastContext::kExplicit, position);
  }
  if (to.array) {
    return AppliedToElements(operand, [&](const ExpressionPtr& element) {
      return CastRecord(resolver, element, ElementTypeOf(to), context, position);
    });
  }
  const std::vector<RecordField>& fields = FieldsOf(to);
  if (const size_t given = FieldsOf(operand->type).size(); given != fields.size()) {
    return SqlError({.sqlstate = sqlstate::kCannotCoerce,
                     .message = absl::StrCat("cannot cast type record to ", KindName(to)),
                     .detail = absl::StrCat("Input has too ",
                                            given < fields.size() ? "few" : "many", " columns."),
                     .position = position});
  }
  return MapFields(operand, to, [&](const ExpressionPtr& field, size_t index) {
    return resolver->Cast(field, fields[index].type, context, position);
  });
}

absl::StatusOr<ExpressionPtr> CastToAncestor(const ExpressionPtr& row, const Type& to) {
  return Applied(row, [&](const ExpressionPtr& record) -> absl::StatusOr<ExpressionPtr> {
    std::vector<ExpressionPtr> fields;
    for (const RecordField& field : FieldsOf(to)) {
      ASSIGN_OR_RETURN(fields.emplace_back(), Resolver::MakeField(record, field.name, -1));
    }
    return MakeExpression(
        to, CaseExpression{{{ValueNullTest(record, /*negated=*/true), MakeRecord(to, fields)}},
                           MakeConstant(to, Datum())});
  });
}

absl::StatusOr<ExpressionPtr> Resolver::MakeRow(std::vector<ExpressionPtr> fields,
                                                const std::vector<std::string>& names,
                                                int position) {
  constexpr size_t kFieldsMax = 1664;
  if (fields.size() > kFieldsMax) {
    return SqlError(sqlstate::kTooManyColumns,
                    absl::StrCat("ROW expressions can have at most ", kFieldsMax, " entries"),
                    position);
  }
  std::vector<RecordField> described;
  for (size_t i = 0; i < fields.size(); ++i) {
    fields[i] = Decided(std::move(fields[i]));
    described.push_back({i < names.size() ? names[i] : absl::StrCat("f", i + 1),
                         IsUnknown(fields[i]->type) ? kTextType : fields[i]->type});
  }
  return MakeRecord(AnonymousRecordType(std::move(described)), std::move(fields));
}

absl::StatusOr<ExpressionPtr> Resolver::MakeField(ExpressionPtr record, absl::string_view name,
                                                  int position) {
  ASSIGN_OR_RETURN(const size_t index, FindField(record->type, name, position));
  return MakeFieldAt(std::move(record), index);
}

absl::StatusOr<ExpressionPtr> Resolver::AssignField(ExpressionPtr record, absl::string_view name,
                                                    ExpressionPtr value, int position) {
  const Type type = BaseTypeOf(record->type);
  ASSIGN_OR_RETURN(const size_t index, FindField(type, name, position));
  ASSIGN_OR_RETURN(value, Cast(std::move(value), FieldsOf(type)[index].type,
                               CastContext::kAssignment, position));
  return InternalCall<ReplaceField, false>(
      "set_field", type, {std::move(record), IndexConstant(index), std::move(value)});
}

ExpressionPtr Resolver::MakeNullTest(ExpressionPtr operand, bool negated) {
  if (operand->type.id != TypeId::kRecord || operand->type.array)
    return ValueNullTest(std::move(operand), negated);
  return negated
             ? InternalCall<AllFieldsAre<false>, false>("row_is_not_null", kBooleanType, {operand})
             : InternalCall<AllFieldsAre<true>, false>("row_is_null", kBooleanType, {operand});
}

absl::StatusOr<ExpressionPtr> Resolver::WithDomainChecks(ExpressionPtr value) {
  if (!HasDomainChecks(value->type)) return value;
  const Type type = value->type;
  if (IsDomain(type)) {
    ASSIGN_OR_RETURN(value, WithDomainChecks(Relabelled(std::move(value), BaseTypeOf(type))));
    ASSIGN_OR_RETURN(value, Applied(value, [&](const ExpressionPtr& base) {
                       return Constrained(check_binder_, type, *type.definition, base);
                     }));
    return Relabelled(std::move(value), type);
  }
  if (!type.array && HasBounds(type.id)) return WithCheckedBounds(this, value);
  const auto check = [this](const ExpressionPtr& part, auto...) { return WithDomainChecks(part); };
  return type.array ? AppliedToElements(value, check) : MapFields(value, type, check);
}

}  // namespace sql
