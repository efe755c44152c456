#include "sql/engine/commands/interpreter/variables.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/commands/interpreter/conversion.h"
#include "sql/engine/commands/interpreter/raise.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/resolver/subscripts.h"
#include "sql/engine/frame/settings/search_path.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/types/altered_types.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"

namespace sql::plpgsql {
namespace {

absl::StatusOr<Type> RowTypeNamed(const Catalog& catalog, const syntax::Name& name) {
  if (name.size() > 1 && name[name.size() - 2] != "pg_catalog")
    RETURN_IF_ERROR(Rights(catalog).RequireOnSchema(name[name.size() - 2], privilege::kUsage));
  ASSIGN_OR_RETURN(const Table* const table, ResolveTable(catalog, name, -1));
  if (table->kind != Table::Kind::kSystemView && DefinesType(*table)) return TypeDefinedBy(*table);
  std::vector<RecordField> fields;
  for (const Column& column : table->columns) {
    if (!column.hidden) fields.push_back({column.name, column.type});
  }
  return AnonymousRecordType(std::move(fields));
}

absl::StatusOr<Type> ColumnTypeNamed(const Catalog& catalog, const syntax::Name& name) {
  const absl::StatusOr<Type> row = RowTypeNamed(catalog, {name.begin(), name.end() - 1});
  if (HasState(row.status(), sqlstate::kInsufficientPrivilege)) return row.status();
  if (row.ok()) {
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
  if (!target.path.empty()) return AssignPart(target, std::move(value), from);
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
  if (is_row && IsRowType(to))
    RETURN_IF_ERROR(CheckFieldCount(frame_, FieldsOf(from).size(), FieldsOf(to).size()));
  return Convert(target, std::move(value), from);
}

absl::Status Variables::AssignPart(const Target& target, Datum value, const Type& type) {
  const Type& array = types_[target.slot];
  if (!IsInArray(target, array)) return Convert(target, std::move(value), type);
  if (IsSlice(target)) return Convert(target, std::move(value), type, Change::kSlice);
  const auto is_integer = [this](const Target::Part& part) {
    return part.upper && types_[*part.upper] == kIntegerType;
  };
  if (IsDomain(array) || !std::ranges::all_of(target.path, is_integer) ||
      !NeedsNoConversion(type, ElementTypeOf(array))) {
    return Convert(target, std::move(value), type, Change::kElement);
  }
  absl::InlinedVector<Datum, 2> subscripts;
  for (const Target::Part& part : target.path) subscripts.push_back(values_[*part.upper]);
  return SetElement(target.slot, subscripts, std::move(value));
}

void Variables::SetHead(const Compute& compute, bool may_append) {
  static const auto* const kEmpty = new Datum(Array());
  const Type& type = types_[*compute.head] = types_[compute.target.slot];
  const Datum& whole = values_[compute.target.slot];
  const bool appends = may_append && type.array && !IsVector(BaseTypeOf(type)) &&
                       !whole.is_null() && whole.array().shape.size() <= 1;
  values_[*compute.head] = appends ? *kEmpty : whole;
}

absl::Status Variables::AssignResult(const Compute& compute, Datum value, const Type& type) {
  const Slot slot = compute.target.slot;
  const Datum head = compute.head ? std::exchange(values_[*compute.head], Datum()) : Datum();
  const bool appends = head.kind() == Datum::Kind::kArray && head.array().elements.empty() &&
                       !values_[slot].array().elements.empty() && !value.is_null();
  if (!appends) return Assign(compute.target, std::move(value), type);
  return NeedsNoConversion(type, BaseTypeOf(types_[slot]))
             ? Append(slot, value)
             : Convert(compute.target, std::move(value), type, Change::kTail);
}

absl::Status Variables::Store(Slot slot, Change change, Datum value) {
  if (change == Change::kWhole) return Set(slot, std::move(value));
  if (change == Change::kTail) return Append(slot, value);
  const absl::Span<const Datum> fields = value.record().fields;
  if (change == Change::kSlice) return SetSlice(slot, fields.subspan(1), fields.front());
  return SetElement(slot, fields.subspan(1), fields.front());
}

absl::Status Variables::SetElement(Slot slot, absl::Span<const Datum> subscripts, Datum element) {
  const std::optional<size_t> index = IndexOfElement(values_[slot], subscripts);
  if (!index || *index > kValueBytesMax / sizeof(Datum)) {
    ASSIGN_OR_RETURN(Datum changed, WithPart(values_[slot], subscripts, /*slice=*/false, element));
    return SetChecked(slot, std::move(changed));
  }
  RETURN_IF_ERROR(SetInPlace(slot, *index, std::move(element)));
  return CheckInPlace(slot);
}

absl::Status Variables::SetSlice(Slot slot, absl::Span<const Datum> subscripts,
                                 const Datum& source) {
  const std::optional<std::vector<int64_t>> indexes =
      IndexesOfSlice(values_[slot], subscripts, source);
  if (!indexes || static_cast<size_t>(indexes->back()) > kValueBytesMax / sizeof(Datum)) {
    ASSIGN_OR_RETURN(Datum changed, WithPart(values_[slot], subscripts, /*slice=*/true, source));
    return SetChecked(slot, std::move(changed));
  }
  undo_ = Undo{slot, values_[slot].array().elements.size()};
  for (size_t i = 0; i < indexes->size(); ++i) {
    RETURN_IF_ERROR(
        SetInPlace(slot, static_cast<size_t>((*indexes)[i]), source.array().elements[i]));
  }
  return CheckInPlace(slot);
}

absl::Status Variables::SetInPlace(Slot slot, size_t index, Datum element) {
  Datum& array = values_[slot];
  const size_t size = array.array().elements.size();
  const size_t added = (index - std::min(index, size)) * sizeof(Datum) + element.bytes();
  const size_t most = array.bytes() + added;
  absl::Status room = CheckValueBytes(most);
  if (room.ok()) room = memory_.Take(added);
  if (!room.ok()) return Settle(std::move(room));
  if (!undo_ && IsDomain(types_[slot])) undo_ = Undo{slot, size};
  if (undo_ && index < undo_->size)
    undo_->elements.emplace_back(index, array.array().elements[index]);
  array.SetElement(index, std::move(element));
  memory_.Give(most - array.bytes());
  return absl::OkStatus();
}

absl::Status Variables::CheckInPlace(Slot slot) {
  if (!IsDomain(types_[slot])) return Settle(absl::OkStatus());
  const size_t waiting = unfinished_.size();
  absl::Status checked = SetChecked(slot, values_[slot]);
  return unfinished_.size() > waiting ? checked : Settle(std::move(checked));
}

absl::Status Variables::SetChecked(Slot slot, Datum array) {
  if (!IsDomain(types_[slot])) return Set(slot, std::move(array));
  const Target& whole = domain_checks_.try_emplace(slot, Target{slot}).first->second;
  return Convert(whole, std::move(array), BaseTypeOf(types_[slot]));
}

absl::Status Variables::Settle(absl::Status outcome) {
  if (!outcome.ok() && undo_) {
    Array old = values_[undo_->slot].array();
    old.elements.resize(undo_->size);
    if (old.shape.size() == 1) old.shape[0].length = static_cast<int32_t>(undo_->size);
    for (auto& [index, element] : undo_->elements) old.elements[index] = std::move(element);
    outcome.Update(Set(undo_->slot, Datum(std::move(old))));
  }
  undo_.reset();
  return outcome;
}

absl::Status Variables::Append(Slot slot, const Datum& tail) {
  const Datum& array = values_[slot];
  const Row& added = tail.array().elements;
  if (tail.array().shape.size() > 1 ||
      UpperBoundOf(ShapeOf(array.array()).front()) + std::ssize(added) >= INT32_MAX) {
    ParameterTypes none;
    ASSIGN_OR_RETURN(
        const ExpressionPtr both,
        Resolver(&none).MakeCall(
            "array_cat", {MakeConstant(types_[slot], array), MakeConstant(types_[slot], tail)},
            -1));
    ASSIGN_OR_RETURN(Datum joined, Evaluate(*both, evaluation()));
    return SetChecked(slot, std::move(joined));
  }
  undo_ = Undo{slot, array.array().elements.size()};
  for (const Datum& element : added)
    RETURN_IF_ERROR(SetInPlace(slot, array.array().elements.size(), element));
  return CheckInPlace(slot);
}

absl::Status Variables::Convert(const Target& target, Datum value, const Type& type,
                                Change change) {
  std::vector<Type> key = {value.is_null() ? kUnknownType : type, types_[target.slot]};
  for (const Target::Part& part : target.path) {
    if (part.lower) key.push_back(types_[*part.lower]);
    if (part.upper) key.push_back(types_[*part.upper]);
  }
  if (change == Change::kTail) key[1] = BaseTypeOf(key[1]);  // A domain checks only the whole.
  Specialized& conversion = target.conversion;
  if (conversion.catalog != catalog_ || conversion.types != key) {
    ASSIGN_OR_RETURN(ExpressionPtr expression, Guarded([&] {
                       std::vector<Type> types = types_;
                       types[target.slot] = key[1];
                       return MakeConversion(*catalog_, target, name(target.slot), key[0], types);
                     }));
    const bool waits = Waits(*expression);
    conversion = {catalog_, std::move(key), nullptr, std::move(expression), waits};
  }
  if (conversion.waits) {
    unfinished_.push_back({target.slot, change, conversion, std::move(value)});
    return absl::OkStatus();
  }
  Evaluation in = evaluation();
  in.row = &operand_;
  operand_[0] = std::move(value);
  absl::StatusOr<Datum> converted = Guarded([&] { return Evaluate(*conversion.expression, in); });
  operand_[0] = Datum();
  return converted.ok() ? Store(target.slot, change, *std::move(converted)) : converted.status();
}

runtime::Task<absl::Status> Variables::FinishAssignments() {
  // A change of an array can add the check of its domain.
  while (!unfinished_.empty()) {
    const std::vector<Unfinished> assignments = std::exchange(unfinished_, {});
    for (const Unfinished& assignment : assignments) {
      absl::Status outcome = co_await Finish(&assignment);
      if (unfinished_.empty()) outcome = Settle(std::move(outcome));
      CO_RETURN_IF_ERROR(outcome);
    }
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> Variables::Finish(const Unfinished* assignment) {
  const Row operand(1, assignment->value);
  Evaluation in = evaluation();
  in.row = &operand;
  Evaluator evaluator(*assignment->conversion.expression, in);
  if (!evaluator.Run()) co_await evaluator.Finish();
  CO_ASSIGN_OR_RETURN(Datum converted, evaluator.TakeValue());
  co_return Store(assignment->slot, assignment->change, std::move(converted));
}

absl::Status Variables::AssignRow(const Targets& targets, Row row,
                                  const std::vector<OutputColumn>& columns) {
  const bool has_row = !row.empty();
  row.resize(columns.size());
  const Target& first = targets.front();
  if (targets.size() == 1 && first.path.empty() && IsRowType(types_[first.slot])) {
    if (!has_row && !adapts_[first.slot]) {
      const Type type = BaseTypeOf(types_[first.slot]);
      return Set(first.slot, Datum(Record{type, Row(FieldsOf(type).size())}));
    }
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
  if (has_row) RETURN_IF_ERROR(CheckFieldCount(frame_, row.size(), targets.size()));
  for (size_t i = 0; i < targets.size(); ++i) {
    RETURN_IF_ERROR(i < row.size() ? Assign(targets[i], std::move(row[i]), columns[i].type)
                                   : Assign(targets[i], Datum(), kUnknownType));
  }
  return absl::OkStatus();
}

}  // namespace sql::plpgsql
