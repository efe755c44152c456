// Binds records and the parts of values: ROW(...), whole rows, fields and subscripts.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/row_addresses.h"
#include "sql/engine/plan/bind/column_name.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/plan/bind/row_version.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

ExpressionPtr NullIfMissing(const Binding& binding, const Scope::TableEntry& range,
                            const ExpressionPtr& value) {
  if (!range.presence.has_value()) return value;
  const ExpressionPtr missing =
      MakeExpression(kBooleanType, IsNullExpression{binding.Ref(*range.presence)});
  return MakeExpression(value->type,
                        CaseExpression{{{missing, MakeConstant(value->type, Datum())}}, value});
}

}  // namespace

absl::StatusOr<ExpressionPtr> ExpressionBinder::WithTypeOfDefinition(
    const syntax::Expression& written, ExpressionPtr value) {
  const bool is_address = value->type.id == TypeId::kInet;
  const std::optional<Type> former = FormerTypeOf(value->type);
  const bool resolves =
      binding_.resolution() != nullptr &&
      (binding_.resolution()->has_former_types() || (is_address && binding_.reads_old_text()));
  if (!former || (!resolves && *former != written.type)) return value;
  if (is_address) return binding_.resolver().MakeCall("host", {value}, written.position);
  const Call* const call = As<Call>(value);
  if (resolves &&
      (std::holds_alternative<syntax::Cast>(written.node) || As<Constant>(value) != nullptr ||
       (call != nullptr &&
        (call->function->is_cast || call->function->since > runtime::Level::k2))))
    return NotSupported("the type " + TypeName(value->type) + " below level 3", written.position);
  return binding_.resolver().Cast(std::move(value), *former, CastContext::kImplicit,
                                  written.position);
}

absl::Status ExpressionBinder::BindItem(const syntax::Expression& item,
                                        std::vector<NamedValue>* values) {
  const auto* const star = std::get_if<syntax::Star>(&item.node);
  ExpressionPtr record;
  if (star != nullptr) {
    ASSIGN_OR_RETURN(record, BindVariable(*star, item.position));
  }
  if (star != nullptr && record == nullptr) {
    ASSIGN_OR_RETURN(const std::vector<Scope::Column> all, ExpandStar(*star, item.position));
    if (Resolution* const resolution = binding_.resolution())
      resolution->NoteStar(item, binding_, all);
    for (const Scope::Column& column : all) {
      ASSIGN_OR_RETURN(ExpressionPtr value,
                       WithTypeOfDefinition(item, binding_.Ref(column.attribute)));
      values->push_back({column.name, std::move(value)});
    }
    return absl::OkStatus();
  }
  const auto* const field = std::get_if<syntax::Field>(&item.node);
  if (star == nullptr && (field == nullptr || !field->name.empty())) {
    ASSIGN_OR_RETURN(ExpressionPtr value, Bind(item));
    values->push_back({ColumnNameOf(item), std::move(value)});
    return absl::OkStatus();
  }
  if (star == nullptr) {
    ASSIGN_OR_RETURN(record, Bind(*field->row));
  }
  const Type& type = record->type;
  if (type.id != TypeId::kRecord || type.array || !type.definition) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("type ", TypeName(type), " is not composite"), item.position);
  }
  // Each field repeats the expression, so nested expansions multiply.
  constexpr size_t kExpandedPartsMax = 2'000'000;
  const size_t fields = FieldsOf(type).size();
  size_t parts = 0;
  if (AnyPart(*record, [&](const Expression&) { return (parts += fields) > kExpandedPartsMax; }))
    return SqlError(sqlstate::kStatementTooComplex, "statement too complex", item.position);
  for (size_t i = 0; i < fields; ++i)
    values->push_back({binding_.Keep(FieldsOf(type)[i].name), MakeFieldAt(record, i)});
  return absl::OkStatus();
}

absl::Status ExpressionBinder::BindValuesItem(const syntax::Expression& item,
                                              std::vector<ExpressionPtr>* values) {
  const auto* const field = std::get_if<syntax::Field>(&item.node);
  const bool expands =
      std::holds_alternative<syntax::Star>(item.node) || (field != nullptr && field->name.empty());
  // A resolved tree has one node for each column of VALUES.
  if (!expands || binding_.resolution() != nullptr) {
    ASSIGN_OR_RETURN(values->emplace_back(), Bind(item));
    return absl::OkStatus();
  }
  std::vector<NamedValue> fields;
  RETURN_IF_ERROR(BindItem(item, &fields));
  for (NamedValue& each : fields) values->push_back(std::move(each.value));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ExpressionPtr>> ExpressionBinder::BindRow(
    const syntax::Expression& expression) {
  std::vector<ExpressionPtr> values;
  if (const auto* row = std::get_if<syntax::RowOf>(&expression.node)) {
    std::vector<NamedValue> fields;
    for (const syntax::ExpressionPtr& item : row->elements)
      RETURN_IF_ERROR(BindItem(*item, &fields));
    for (NamedValue& field : fields) values.push_back(std::move(field.value));
  } else {
    ASSIGN_OR_RETURN(values.emplace_back(), Bind(expression));
  }
  return values;
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::RowOf& node, int position) {
  std::vector<NamedValue> fields;
  for (const syntax::ExpressionPtr& item : node.elements) RETURN_IF_ERROR(BindItem(*item, &fields));
  std::vector<ExpressionPtr> values;
  for (NamedValue& field : fields) values.push_back(std::move(field.value));
  return binding_.resolver().MakeRow(std::move(values), {}, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Star& node, int position) {
  if (node.table.empty()) return NotSupported("row expansion via \"*\" here", position);
  ASSIGN_OR_RETURN(ExpressionPtr variable, BindVariable(node, position));
  if (variable != nullptr) return variable;
  RETURN_IF_ERROR(ExpandStar(node, position).status());
  return BindWholeRow(*scope_.FindRange(node.table), position);
}

absl::StatusOr<std::vector<Scope::Column>> ExpressionBinder::ExpandStar(const syntax::Star& star,
                                                                        int position) const {
  RETURN_IF_ERROR(CheckRangeName(star.table, position));
  return scope_.Star(star.table, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindWholeRow(const Scope::TableEntry& range,
                                                             int position) {
  std::vector<ExpressionPtr> fields;
  std::vector<std::string> names;
  for (const Scope::Column& column : scope_.ColumnsOf(range)) {
    fields.push_back(binding_.Ref(column.attribute));
    names.emplace_back(column.name);
  }
  if (range.scalar) return fields.front();
  ExpressionPtr row;
  if (range.relation != nullptr && range.relation->kind != Table::Kind::kSystemView) {
    row = MakeRecord(TypeDefinedBy(*range.relation), std::move(fields));
  } else {
    ASSIGN_OR_RETURN(row, binding_.resolver().MakeRow(std::move(fields), names, position));
  }
  // The missing row of an outer join is null, which differs from a row of nulls.
  return NullIfMissing(binding_, range, row);
}

ExpressionPtr ExpressionBinder::BindTableOid(const Scope::TableEntry& range) const {
  return NullIfMissing(binding_, range,
                       MakeConstant({TypeId::kOid}, Datum(int64_t{OidOf(*range.relation)})));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindSystemColumn(const syntax::Name& name,
                                                                 int position) {
  const Scope::TableEntry* const range = RangeOfSystemColumn(scope_, name);
  if (range == nullptr) return nullptr;
  // A definition can name only tableoid, and only in a query.
  const bool is_stored = binding_.resolution() != nullptr;
  if (name.back() == "tableoid" && !range->relation->partitioning)
    return !is_stored || binding_.scans_tables() ? BindTableOid(*range) : nullptr;
  if (is_stored) return nullptr;
  if (name.back() != "ctid" && name.back() != "xmin") return nullptr;
  scope_.ColumnsOf(*range);  // The user needs SELECT on the whole table.
  if (name.back() == "xmin") return XminOfRow(&binding_, *range);
  if (ServesPostgresFdw(binding_.estimator().run().session))
    return NullIfMissing(binding_, *range, AddressOfRow(binding_, *range));
  std::vector<ExpressionPtr> key = IdentityOfRow(binding_, *range);
  if (key.size() == 1) return key.front();
  ASSIGN_OR_RETURN(const ExpressionPtr row,
                   binding_.resolver().MakeRow(std::move(key), {}, position));
  return NullIfMissing(binding_, *range, row);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Field& node, int position) {
  if (node.name.empty()) return NotSupported("row expansion via \"*\" here", position);
  ASSIGN_OR_RETURN(ExpressionPtr record, Bind(*node.row));
  if (node.id != 0) {
    const std::vector<RecordField>& fields = FieldsOf(record->type);
    const auto field = std::ranges::find(fields, node.id, &RecordField::id);
    if (field != fields.end()) return MakeFieldAt(record, field - fields.begin());
  }
  Bound field = Resolver::MakeField(record, node.name, position);
  if (field.ok() || node.id != 0) return field;
  ASSIGN_OR_RETURN(ExpressionPtr call, BindAsCall(node, record, position));
  return call != nullptr ? Bound(std::move(call)) : field;
}

absl::StatusOr<const syntax::Expression*> ExpressionBinder::BindSubscripts(
    const syntax::Subscript& last, std::vector<BoundSubscript>* subscripts) {
  const syntax::Expression* container = last.array.get();
  if (last.continues) {
    ASSIGN_OR_RETURN(container,
                     BindSubscripts(std::get<syntax::Subscript>(container->node), subscripts));
  }
  BoundSubscript subscript{.slice = last.slice};
  if (last.lower != nullptr) {
    ASSIGN_OR_RETURN(subscript.lower, Bind(*last.lower));
  }
  if (last.index != nullptr) {
    ASSIGN_OR_RETURN(subscript.upper, Bind(*last.index));
  }
  subscripts->push_back(std::move(subscript));
  return container;
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Subscript& node,
                                                         int position) {
  std::vector<BoundSubscript> subscripts;
  ASSIGN_OR_RETURN(const syntax::Expression* const written, BindSubscripts(node, &subscripts));
  ASSIGN_OR_RETURN(ExpressionPtr container, Bind(*written));
  return binding_.resolver().MakeSubscripts(std::move(container), std::move(subscripts), position);
}

// Binds `part` with `whole` in place of the column that it starts with.
absl::StatusOr<ExpressionPtr> ExpressionBinder::PartOf(const ExpressionPtr& whole,
                                                       const syntax::Expression& part) {
  if (const auto* field = std::get_if<syntax::Field>(&part.node)) {
    ASSIGN_OR_RETURN(ExpressionPtr record, PartOf(whole, *field->row));
    return Resolver::MakeField(std::move(record), field->name, part.position);
  }
  const auto* const subscript = std::get_if<syntax::Subscript>(&part.node);
  if (subscript == nullptr) return whole;
  std::vector<BoundSubscript> subscripts;
  ASSIGN_OR_RETURN(const syntax::Expression* const around, BindSubscripts(*subscript, &subscripts));
  ASSIGN_OR_RETURN(const ExpressionPtr container, PartOf(whole, *around));
  return binding_.resolver().MakeSubscripts(container, std::move(subscripts), part.position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::AssignPart(const ExpressionPtr& whole,
                                                           const syntax::Expression& part,
                                                           ExpressionPtr value) {
  Resolver& resolver = binding_.resolver();
  if (const auto* field = std::get_if<syntax::Field>(&part.node)) {
    ASSIGN_OR_RETURN(const ExpressionPtr record, PartOf(whole, *field->row));
    ASSIGN_OR_RETURN(value, resolver.AssignField(record, field->name, value, part.position));
    return AssignPart(whole, *field->row, std::move(value));
  }
  const auto* const subscript = std::get_if<syntax::Subscript>(&part.node);
  if (subscript == nullptr) return value;
  std::vector<BoundSubscript> subscripts;
  ASSIGN_OR_RETURN(const syntax::Expression* const around, BindSubscripts(*subscript, &subscripts));
  ASSIGN_OR_RETURN(const ExpressionPtr container, PartOf(whole, *around));
  ASSIGN_OR_RETURN(
      value, resolver.AssignSubscripts(container, std::move(subscripts), value, part.position));
  return AssignPart(whole, *around, std::move(value));
}

}  // namespace sql
