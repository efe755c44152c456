#include "sql/commands/interpreter/variables.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/status_macros.h"
#include "sql/commands/interpreter/conversion.h"
#include "sql/expression/evaluator.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/frame/settings/search_path.h"
#include "sql/plan/bind/type_name.h"
#include "sql/types/altered_types.h"
#include "sql/types/internal_error.h"
#include "sql/types/type_definition.h"
#include "sql/types/value_limit.h"

namespace sql::plpgsql {
namespace {

absl::StatusOr<Type> RowTypeNamed(const Catalog& catalog, const syntax::Name& name) {
  ASSIGN_OR_RETURN(const Table* const table, ResolveTable(catalog, name, -1));
  if (table->kind != Table::Kind::kSystemView && DefinesType(*table)) return TypeDefinedBy(*table);
  std::vector<RecordField> fields;
  for (const Column& column : table->columns) {
    if (!column.hidden) fields.push_back({column.name, column.type});
  }
  return AnonymousRecordType(std::move(fields));
}

absl::StatusOr<Type> ColumnTypeNamed(const Catalog& catalog, const syntax::Name& name) {
  if (const absl::StatusOr<Type> row = RowTypeNamed(catalog, {name.begin(), name.end() - 1});
      row.ok()) {
    const auto field = std::ranges::find(FieldsOf(*row), name.back(), &RecordField::name);
    if (field != FieldsOf(*row).end()) return field->type;
  }
  return SqlError(sqlstate::kSyntaxError,
                  absl::StrCat("invalid type name \"", absl::StrJoin(name, "."), "%TYPE\""));
}

// Whether the values of `from` are values of `to` as they are.
bool NeedsNoConversion(const Type& from, const Type& to) {
  return from == to ||
         (from.id == to.id && from.array == to.array && to.modifier < 0 && !to.definition);
}

size_t SharedBytesOf(const Datum& value) { return value.shared() != nullptr ? value.bytes() : 0; }

}  // namespace

Variables::Variables(const Program* program, Frame* frame)
    : program_(*program),
      frame_(*frame),
      values_(program->variables.size()),
      types_(values_.size()),
      adapts_(values_.size()),
      memory_(frame->memory_limits()),
      operand_(1) {
  for (size_t slot = 0; slot < values_.size(); ++slot) {
    if (const auto* const type = std::get_if<Type>(&program_.variables[slot].type)) {
      types_[slot] = *type;
      adapts_[slot] = *type == kUnknownType || *type == kRecordType;
    }
  }
}

std::string Variables::Text(Slot slot) const {
  return ToText(types_[slot], values_[slot], frame_.format());
}

absl::Status Variables::UseCatalogOfFrame() {
  const std::shared_ptr<const Catalog>& present = frame_.visible_catalog();
  if (present == catalog_) return absl::OkStatus();
  const bool is_first = std::exchange(catalog_, present) == nullptr;
  if (is_first || !HasDefinedType(types_)) return absl::OkStatus();
  std::vector<Type> types = PresentTypes(*catalog_, types_);
  Row values = values_;
  RETURN_IF_ERROR(UpdateValues(types, &values));
  for (Slot slot = 0; slot < values.size(); ++slot) {
    if (types[slot] == types_[slot]) continue;
    RETURN_IF_ERROR(Set(slot, std::move(values[slot])));
    types_[slot] = std::move(types[slot]);
  }
  return absl::OkStatus();
}

// --- Declarations ---

absl::Status Variables::Give(Slot slot, const Type& type, Datum value) {
  if (type.collation) collation_of_call_ = type.collation;
  adapts_[slot] = type == kRecordType;
  types_[slot] = adapts_[slot] && !value.is_null() ? value.record().type : type;
  return Set(slot, std::move(value));
}

absl::StatusOr<Type> Variables::Resolve(const Variable& variable) const {
  if (const auto* const type = std::get_if<Type>(&variable.type)) return *type;
  if (const auto* const other = std::get_if<VariableType>(&variable.type)) {
    return adapts_[other->slot] ? kRecordType : types_[other->slot];
  }
  if (variable.resolved_in == catalog_) return variable.resolved;
  if (const auto* const name = std::get_if<syntax::TypeName>(&variable.type)) {
    ASSIGN_OR_RETURN(variable.resolved, BindType(*catalog_, *name));
  } else if (const auto* const row = std::get_if<RowType>(&variable.type)) {
    ASSIGN_OR_RETURN(variable.resolved, RowTypeNamed(*catalog_, row->name));
  } else {
    ASSIGN_OR_RETURN(variable.resolved,
                     ColumnTypeNamed(*catalog_, std::get<ColumnType>(variable.type).name));
  }
  variable.resolved_in = catalog_;
  return variable.resolved;
}

absl::Status Variables::Declare(const plpgsql::Declare& declaration) {
  const Slot slot = declaration.slot;
  ASSIGN_OR_RETURN(types_[slot], Resolve(program_.variables[slot]));
  if (const syntax::Name& name = program_.variables[slot].collation; !name.empty()) {
    if (!IsCollatable(types_[slot])) {
      return SqlError(sqlstate::kDatatypeMismatch,
                      "collations are not supported by type " + TypeName(types_[slot]));
    }
    ASSIGN_OR_RETURN(types_[slot].collation, RequireCollation(name, *catalog_));
  } else if (collation_of_call_) {
    types_[slot] = WithCollation(std::move(types_[slot]), collation_of_call_);
  }
  adapts_[slot] = types_[slot] == kRecordType;
  memory_.Give(SharedBytesOf(values_[slot]));
  values_[slot] = Datum();
  if (declaration.has_default) return absl::OkStatus();
  return IsDomain(types_[slot]) ? Convert({slot}, Datum(), kUnknownType)
                                : Set(slot, declaration.value);
}

// --- Assignments ---

absl::Status Variables::Set(Slot slot, Datum value) {
  if (value.is_null() && program_.variables[slot].not_null) {
    return SqlError(sqlstate::kNullNotAllowed,
                    absl::StrCat("null value cannot be assigned to variable \"", name(slot),
                                 "\" declared NOT NULL"));
  }
  const size_t before = SharedBytesOf(values_[slot]);
  const size_t after = SharedBytesOf(value);
  if (after > before) RETURN_IF_ERROR(memory_.Take(after - before));
  if (after < before) memory_.Give(before - after);
  values_[slot] = std::move(value);
  return absl::OkStatus();
}

absl::Status Variables::Assign(const Target& target, Datum value, const Type& type) {
  const Slot slot = target.slot;
  // The values of one `record` expression may differ in their fields.
  const bool is_row = value.kind() == Datum::Kind::kRecord;
  const Type from = is_row ? value.record().type : type;
  if (!target.path.empty()) {
    const std::optional<size_t> index = ElementIndexOf(target, from);
    return index ? SetElement(slot, *index, std::move(value))
                 : Convert(target, std::move(value), from);
  }
  if (adapts_[slot]) {
    const bool needs_row = !IsRowType(from) && !name(slot).empty();
    if (needs_row && !value.is_null()) {
      return SqlError(sqlstate::kDatatypeMismatch,
                      "cannot assign non-composite value to a record variable");
    }
    RETURN_IF_ERROR(Set(slot, std::move(value)));
    types_[slot] = needs_row ? kRecordType : from;
    return absl::OkStatus();
  }
  const Type& to = types_[slot];
  if (value.is_null() ? !IsDomain(to) : NeedsNoConversion(from, to)) {
    return Set(slot, std::move(value));
  }
  return Convert(target, std::move(value), from);
}

bool Variables::TakesElement(Slot slot, const Type& type) const {
  const Type& array = types_[slot];
  return array.array && !IsDomain(array) && !values_[slot].is_null() &&
         values_[slot].array().shape.empty() && NeedsNoConversion(type, ElementTypeOf(array));
}

std::optional<size_t> Variables::ElementIndexOf(const Target& target, const Type& type) const {
  const Target::Part& part = target.path.front();
  if (target.path.size() > 1 || part.slice || !part.upper || !TakesElement(target.slot, type) ||
      types_[*part.upper] != kIntegerType || values_[*part.upper].is_null()) {
    return std::nullopt;
  }
  const int64_t index = values_[*part.upper].integer() - 1;
  if (index < 0 || index > std::ssize(values_[target.slot].array().elements)) return std::nullopt;
  return index;
}

absl::Status Variables::SetElement(Slot slot, size_t index, Datum element) {
  Datum& array = values_[slot];
  const size_t most = array.bytes() + element.bytes();
  RETURN_IF_ERROR(CheckValueBytes(most));
  RETURN_IF_ERROR(memory_.Take(element.bytes()));
  array.SetElement(index, std::move(element));
  memory_.Give(most - array.bytes());
  return absl::OkStatus();
}

absl::Status Variables::Convert(const Target& target, Datum value, const Type& type) {
  std::vector<Type> key = {value.is_null() ? kUnknownType : type, types_[target.slot]};
  for (const Target::Part& part : target.path) {
    if (part.lower) key.push_back(types_[*part.lower]);
    if (part.upper) key.push_back(types_[*part.upper]);
  }
  Specialized& conversion = target.conversion;
  if (conversion.catalog != catalog_ || conversion.types != key) {
    ASSIGN_OR_RETURN(ExpressionPtr expression, Guarded([&] {
                       return MakeConversion(*catalog_, target, name(target.slot), key[0], types_);
                     }));
    const bool waits = Waits(*expression);
    conversion = {catalog_, std::move(key), nullptr, std::move(expression), waits};
  }
  if (conversion.waits) {
    unfinished_.push_back({target.slot, conversion, std::move(value)});
    return absl::OkStatus();
  }
  Evaluation in = evaluation();
  in.row = &operand_;
  operand_[0] = std::move(value);
  absl::StatusOr<Datum> converted = Guarded([&] { return Evaluate(*conversion.expression, in); });
  operand_[0] = Datum();
  return converted.ok() ? Set(target.slot, *std::move(converted)) : converted.status();
}

runtime::Task<absl::Status> Variables::FinishAssignments() {
  const std::vector<Unfinished> assignments = std::exchange(unfinished_, {});
  for (const Unfinished& assignment : assignments) {
    const Row operand(1, assignment.value);
    Evaluation in = evaluation();
    in.row = &operand;
    Evaluator evaluator(*assignment.conversion.expression, in);
    if (!evaluator.Run()) co_await evaluator.Finish();
    CO_ASSIGN_OR_RETURN(Datum converted, evaluator.TakeValue());
    CO_RETURN_IF_ERROR(Set(assignment.slot, std::move(converted)));
  }
  co_return absl::OkStatus();
}

absl::Status Variables::AssignRow(const Targets& targets, Row row,
                                  const std::vector<OutputColumn>& columns) {
  row.resize(columns.size());
  const Target& first = targets.front();
  if (targets.size() == 1 && first.path.empty() && IsRowType(types_[first.slot])) {
    const auto is_same = [](const RecordField& field, const OutputColumn& column) {
      return field.name == column.name && field.type == column.type;
    };
    if (!first.row_type.definition ||
        !std::ranges::equal(FieldsOf(first.row_type), columns, is_same)) {
      std::vector<RecordField> fields;
      fields.reserve(columns.size());
      for (const OutputColumn& column : columns) fields.push_back({column.name, column.type});
      first.row_type = AnonymousRecordType(std::move(fields));
    }
    return Assign(first, Datum(Record{first.row_type, std::move(row)}), first.row_type);
  }
  for (size_t i = 0; i < targets.size(); ++i) {
    RETURN_IF_ERROR(i < row.size() ? Assign(targets[i], std::move(row[i]), columns[i].type)
                                   : Assign(targets[i], Datum(), kUnknownType));
  }
  return absl::OkStatus();
}

}  // namespace sql::plpgsql
