#include "sql/engine/commands/interpreter/results.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/commands/interpreter/conversion.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type_definition.h"

namespace sql::plpgsql {
namespace {

bool IsFormerType(const Type& type, const Type& of) {
  const std::optional<Type> former = FormerTypeOf(of);
  return former && OidOf(*former) == OidOf(type);
}

absl::Status CheckFields(const std::vector<RecordField>& returned,
                         const std::vector<RecordField>& expected, const char* message) {
  std::string detail;
  for (size_t i = 0; detail.empty() && i < std::min(returned.size(), expected.size()); ++i) {
    const Type& have = returned[i].type;
    const Type& want = expected[i].type;
    if (OidOf(have) == OidOf(want) && (want.modifier < 0 || have.modifier == want.modifier))
      continue;
    if (IsFormerType(want, have)) continue;
    detail = absl::StrCat("Returned type ", TypeName(have), " does not match expected type ",
                          TypeName(want), " in column ", i + 1, ".");
  }
  if (detail.empty() && returned.size() != expected.size()) {
    detail = absl::StrCat("Number of returned columns (", returned.size(),
                          ") does not match expected column count (", expected.size(), ").");
  }
  if (detail.empty()) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kDatatypeMismatch, .message = message, .detail = detail});
}

// Converts each pg_lsn and xid8 for which CheckFields() has accepted its former type.
absl::Status ConvertToFormerTypes(const std::vector<RecordField>& returned,
                                  const std::vector<RecordField>& expected, Row* row) {
  for (size_t i = 0; i < row->size(); ++i) {
    Datum& value = (*row)[i];
    if (value.is_null() || !IsFormerType(expected[i].type, returned[i].type)) continue;
    ASSIGN_OR_RETURN(value, FromText(expected[i].type, ToText(returned[i].type, value, {}), {}));
  }
  return absl::OkStatus();
}

}  // namespace

Results::Results(const Program* program, Variables* variables, const RoutineBody& routine,
                 Type type)
    : program_(*program),
      variables_(*variables),
      type_(std::move(type)),
      returns_set_(routine.returns_set),
      outputs_make_row_(program->outputs.size() > 1 ||
                        routine.form == RoutineBody::Form::kProcedure) {}

absl::Status Results::Make() {
  const std::vector<Slot>& outputs = program_.outputs;
  if (outputs_make_row_) {
    Record row{type_, {}};
    row.fields.reserve(outputs.size());
    for (const Slot slot : outputs) row.fields.push_back(variables_.value(slot));
    return variables_.Set(program_.result.slot, Datum(std::move(row)));
  }
  const Slot from = outputs.empty() ? program_.returned : outputs.front();
  Datum value = variables_.value(from);
  if (IsRowType(type_) && !value.is_null()) {
    if (!IsRowType(variables_.type(from))) {
      return SqlError(sqlstate::kDatatypeMismatch,
                      "cannot return non-composite value from function returning composite type");
    }
    const Type base = BaseTypeOf(type_);
    if (type_.definition && value.record().type != base) {
      RETURN_IF_ERROR(
          CheckFields(FieldsOf(value.record().type), FieldsOf(base),
                      returns_set_ ? "wrong record type supplied in RETURN NEXT"
                                   : "returned record type does not match expected record type"));
      Row fields = value.record().fields;
      RETURN_IF_ERROR(ConvertToFormerTypes(FieldsOf(value.record().type), FieldsOf(base), &fields));
      value = Datum(Record{base, std::move(fields)});
    }
  }
  return variables_.Assign(program_.result, std::move(value), variables_.type(from));
}

absl::Status Results::CheckColumns(const std::vector<OutputColumn>& columns) {
  std::vector<RecordField> fields;
  fields.reserve(columns.size());
  for (const OutputColumn& column : columns) fields.push_back({column.name, column.type});
  query_row_ = AnonymousRecordType(fields);
  if (type_ == kRecordType) return absl::OkStatus();
  return CheckFields(
      fields,
      IsRowType(type_) ? FieldsOf(BaseTypeOf(type_)) : std::vector<RecordField>{{"", type_}},
      "structure of query does not match function result type");
}

absl::Status Results::AddRow(Row row) {
  const std::vector<RecordField>& returned = FieldsOf(query_row_);
  if (!IsRowType(type_)) {
    if (returned.front().type != type_)
      RETURN_IF_ERROR(ConvertToFormerTypes(returned, {{"", type_}}, &row));
    return Add(std::move(row.front()));
  }
  Type type = type_ == kRecordType ? query_row_ : BaseTypeOf(type_);
  RETURN_IF_ERROR(ConvertToFormerTypes(returned, FieldsOf(type), &row));
  return Add(Datum(Record{std::move(type), std::move(row)}));
}

absl::Status Results::Add(Datum value) {
  RETURN_IF_ERROR(variables_.memory().Take(value.bytes()));
  set_.elements.push_back(std::move(value));
  return absl::OkStatus();
}

Datum Results::Take() {
  if (returns_set_) return Datum(std::move(set_));
  return type_.id == TypeId::kVoid ? Datum("") : variables_.value(program_.result.slot);
}

}  // namespace sql::plpgsql
