// The actions of ALTER TABLE on columns.
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/define/drop.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/constraints.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/sequences.h"
#include "sql/engine/define/tables/storage_hints.h"
#include "sql/engine/define/user_types.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

absl::StatusOr<Column*> EditColumn(Table* table, const std::string& name) {
  ASSIGN_OR_RETURN(const size_t position, RequireColumn(*table, name));
  return &table->columns[position];
}

absl::Status ColumnError(const char* state, const Table& table, const Column& column,
                         const char* problem) {
  return Error(state, OfRelation("column", column.name, table), " ", problem);
}

absl::Status RefuseIdentity(const Table& table, const Column& column) {
  if (column.identity == Column::Identity::kNone) return absl::OkStatus();
  return ColumnError(sqlstate::kSyntaxError, table, column, "is an identity column");
}

absl::Status RequireIdentity(const Table& table, const Column& column) {
  if (column.identity != Column::Identity::kNone) return absl::OkStatus();
  return ColumnError(sqlstate::kNotInPrerequisiteState, table, column, "is not an identity column");
}

// Whether every stored value of one type is also, unchanged, a value of the other.
bool KeepsValues(const Type& old_type, const Type& new_type) {
  if (old_type == new_type) return true;
  if (HasDomainChecks(new_type) || old_type.collation != new_type.collation) return false;
  const Type from = BaseTypeOf(old_type);
  const Type to = BaseTypeOf(new_type);
  if (from == to) return true;
  if (from.array || to.array) return false;
  const auto is_string = [](TypeId id) { return id == TypeId::kText || id == TypeId::kVarchar; };
  if (is_string(from.id) && is_string(to.id)) {
    return to.modifier < 0 || (from.modifier >= 0 && from.modifier <= to.modifier);
  }
  if (from.id != to.id) return false;
  if (from.id == TypeId::kNumeric) {
    return to.modifier < 0 || (from.modifier >= 0 && BoundsOf(from).scale == BoundsOf(to).scale &&
                               BoundsOf(from).precision <= BoundsOf(to).precision);
  }
  const bool has_seconds =
      from.id == TypeId::kTime || from.id == TypeId::kTimestamp || from.id == TypeId::kTimestamptz;
  return has_seconds && SecondDigits(from) <= SecondDigits(to);
}

// Whether a type that keeps the old values has room for digits that the old one has rounded away.
bool HasMoreDigits(const Type& old_type, const Type& new_type) {
  const Type from = BaseTypeOf(old_type);
  const Type to = BaseTypeOf(new_type);
  if (from.modifier < 0 || from == to) return false;
  return from.id == TypeId::kNumeric ? to.modifier < 0 : from.id != TypeId::kVarchar;
}

// A key has no trailing zeros, and gets them back from the scale of its column. A column that loses
// its scale must have them stored beside its keys.
void KeepZerosOfKeys(const Type& old_type, size_t position, Table* table, Editor* editor) {
  const Type from = BaseTypeOf(old_type);
  if (from.id != TypeId::kNumeric || from.array || from.modifier < 0 || BoundsOf(from).scale <= 0 ||
      BaseTypeOf(table->columns[position].type).modifier >= 0) {
    return;
  }
  if (HasKeyColumn(table->primary(), position)) {
    RewriteRows(table, editor);
    return;
  }
  for (Index& index : table->indexes) {
    if (HasKeyColumn(index, position)) RenewIndex(table, &index);
  }
}

absl::Status CheckTypeMayChange(const Editor& editor, const Table& table, const Column& column) {
  for (const Dependent& dependent :
       DependentsOf(editor, {Part::Kind::kColumn, table.id, column.name})) {
    // A domain's check on an attribute is bound again by CheckDependentDefinitions().
    if (dependent.automatic || dependent.part.kind == Part::Kind::kCheck) continue;
    const char* use = "by a generated column";
    if (dependent.part.kind == Part::Kind::kObject) use = "by a view or rule";
    if (dependent.part.kind == Part::Kind::kTrigger) use = "in a trigger definition";
    if (dependent.part.kind == Part::Kind::kPolicy) use = "in a policy definition";
    if (dependent.part.kind == Part::Kind::kListing) use = "by a publication";
    return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                     .message = absl::StrCat("cannot alter type of a column used ", use),
                     .detail = absl::StrCat(Describe(editor, dependent.part), " depends on column ",
                                            Quoted(column.name))});
  }
  return RefuseStoredValues(editor, table);
}

struct TypeConversion {
  Definition value;  // Computes the column's new value from the old row.
  bool is_old_value = false;
};

absl::StatusOr<TypeConversion> ConversionOf(const Editor& editor, const AlterTable::SetType& action,
                                            const Table& old, const Type& type) {
  const std::string column = QuoteIdentifier(action.column.name);
  const bool given = !action.using_text.empty();
  const std::string& text = given ? action.using_text : column;
  ASSIGN_OR_RETURN(const syntax::ExpressionPtr parsed, syntax::ParseExpression(text));
  const bool literal = std::holds_alternative<syntax::Literal>(parsed->node);  // It takes the type.
  ASSIGN_OR_RETURN(StoredExpression value,
                   StoreExpression(editor, text, &old, literal ? type : kUnknownType));
  if (Binding(editor.catalog(), {})
          .user_casts()
          .Allow(value.bound->type, type, CastContext::kAssignment)) {
    // A definition sees a user's cast only if it was made with it.
    ASSIGN_OR_RETURN(value, StoreExpression(editor, text, &old, type));
    return TypeConversion{std::move(value.definition)};
  }
  const Type& from = value.bound->type;
  if (!Resolver::CanCast(from, type, CastContext::kAssignment)) {
    return SqlError(
        {.sqlstate = sqlstate::kDatatypeMismatch,
         .message = absl::StrCat(given ? "result of USING clause for " : "", "column ",
                                 Quoted(action.column.name),
                                 " cannot be cast automatically to type ", TypeName(type)),
         .hint = given ? "You might need to add an explicit cast."
                       : absl::StrCat("You might need to specify \"USING ", column,
                                      "::", TypeName(type), "\".")});
  }
  // Migration tools write `USING c::type` even where it changes nothing.
  const auto* const cast = std::get_if<syntax::Cast>(&parsed->node);
  const auto* const name =
      std::get_if<syntax::ColumnName>(&(cast != nullptr ? cast->operand : parsed)->node);
  const bool same = name != nullptr && name->name.back() == action.column.name &&
                    KeepsValues(old.columns[*old.FindColumn(action.column.name)].type, from) &&
                    KeepsValues(from, type);
  return TypeConversion{std::move(value.definition), same};
}

// If the default is a quoted literal that the column's new type can read, it becomes a value of
// that type. PostgreSQL refuses this, but programs written for release 0.1.0 rely on it.
bool ReadDefaultAsNewType(const Editor& editor, const Table& table, Column* column) {
  const std::string text = ExpressionText(editor, table, column->default_value).value_or("");
  const size_t end = text.rfind("'::");
  if (!text.starts_with('\'') || end == std::string::npos) return false;
  absl::StatusOr<StoredExpression> read =
      StoreExpression(editor, text.substr(0, end + 1), nullptr, column->type);
  if (read.ok()) column->default_value = std::move(read->definition);
  return read.ok();
}

// Checks the column's default and sequence against its new type.
absl::Status AdaptToType(size_t position, Table* table, Editor* editor) {
  const Column& column = table->columns[position];
  if (!column.default_value.empty() &&
      !BindTableExpression(editor->catalog(), column.default_value, nullptr, column.type).ok() &&
      !ReadDefaultAsNewType(*editor, *table, &table->columns[position])) {
    return Error(sqlstate::kDatatypeMismatch, "default for column ", Quoted(column.name),
                 " cannot be cast automatically to type ", TypeName(column.type));
  }
  if (column.identity == Column::Identity::kNone) return absl::OkStatus();
  RETURN_IF_ERROR(CheckIdentityType(column.type));
  const Table* const sequence = FindIdentitySequence(*editor, *table, column);
  if (sequence == nullptr) return absl::OkStatus();
  const syntax::TypeName type{{"pg_catalog", std::string(ShortTypeName(column.type.id))}};
  return Apply(syntax::SequenceOptions{.type = type}, editor->Edit(sequence->id), editor);
}

}  // namespace

absl::Status FillNewColumn(Column* column, Table* table, Editor* editor) {
  const Definition& initial = DefaultFor(editor->catalog(), *column);
  if (!initial.empty() || column->generated()) RETURN_IF_ERROR(RefuseStoredValues(*editor, *table));
  if (column->generated()) {
    RewriteRows(table, editor);
    return DefineGeneration(*editor, *table, column);
  }
  ASSIGN_OR_RETURN(const ExpressionPtr value,
                   BindTableExpression(editor->catalog(), initial, nullptr, column->type));
  if (VolatilityOf(*value) != Volatility::kVolatile && !Waits(*value)) {
    absl::StatusOr<Datum> constant = Evaluate(*value, {.session = &editor->session()});
    if (constant.ok()) {
      column->missing = *std::move(constant);
      return absl::OkStatus();
    }
    // The violation of a domain's constraint is an error only if the table has rows.
    if (!HasDomainChecks(column->type)) return Relocated(constant.status(), -1);
  }
  RewriteRows(table, editor).new_values[column->id] = initial;
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::AddColumn& action, Table* table, Editor* editor) {
  if (const std::optional<size_t> taken = table->FindColumn(action.column.name)) {
    return editor->SkipIf(
        action.if_not_exists,
        ColumnError(sqlstate::kDuplicateColumn, *table, table->columns[*taken], "already exists"));
  }
  RETURN_IF_ERROR(DefineColumn(action.column, table, editor));
  if (table->is_type()) return absl::OkStatus();
  RETURN_IF_ERROR(FillNewColumn(&table->columns.back(), table, editor));
  for (const syntax::Constraint& constraint : action.constraints) {
    RETURN_IF_ERROR(AddConstraint(constraint, table, editor));
  }
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::DropColumn& action, Table* table, Editor* editor) {
  const absl::Status exists = RequireColumn(*table, action.column).status();
  if (!exists.ok()) return editor->SkipIf(action.if_exists, exists);
  return DropParts({{Part::Kind::kColumn, table->id, action.column}}, action.cascade, editor);
}

absl::Status Apply(const AlterTable::SetType& action, Table* table, Editor* editor) {
  ASSIGN_OR_RETURN(const size_t position, RequireColumn(*table, action.column.name));
  Column& column = table->columns[position];
  ASSIGN_OR_RETURN(const Type type, BindColumnType(*editor, action.column, *table));
  RETURN_IF_ERROR(CheckTypeMayChange(*editor, *table, column));
  const Type old_type = std::exchange(column.type, type);
  if (table->is_type()) return absl::OkStatus();

  const Table& old = *editor->original().FindTable(table->id);
  if (old.columns[*old.FindColumn(column.id)].type != old_type) {
    return Error(sqlstate::kFeatureNotSupported, "cannot alter type of column ",
                 Quoted(column.name), " twice");
  }
  if (column.generated() && !action.using_text.empty()) {
    return Error(sqlstate::kInvalidColumnDefinition,
                 "cannot specify USING when altering type of generated column");
  }
  ASSIGN_OR_RETURN(const TypeConversion conversion, ConversionOf(*editor, action, old, type));
  if (!conversion.is_old_value || !KeepsValues(old_type, type) ||
      (column.generated() && HasMoreDigits(old_type, type))) {
    if (HasKeyColumn(table->primary(), position)) {
      RETURN_IF_ERROR(CheckKeyMayChange(*editor, *table));
    }
    RewriteRows(table, editor).new_values[column.id] = conversion.value;
    column.missing = {};
  } else {
    KeepZerosOfKeys(old_type, position, table, editor);
  }
  return AdaptToType(position, table, editor);
}

absl::Status Apply(const AlterTable::SetDefault& action, Table* table, Editor* editor) {
  ASSIGN_OR_RETURN(Column* const column, EditColumn(table, action.column));
  RETURN_IF_ERROR(RefuseIdentity(*table, *column));
  if (column->generated()) {
    return ColumnError(sqlstate::kSyntaxError, *table, *column, "is a generated column");
  }
  return DefineDefault(*editor, action.text, column);
}

absl::Status Apply(const AlterTable::SetNotNull& action, Table* table, Editor* /*editor*/) {
  ASSIGN_OR_RETURN(const size_t position, RequireColumn(*table, action.column));
  table->columns[position].not_null = action.not_null;
  if (action.not_null || table->is_type()) return absl::OkStatus();
  RETURN_IF_ERROR(RefuseIdentity(*table, table->columns[position]));
  const Index* const key = table->FindPrimaryKey();
  if (key == nullptr || !HasKeyColumn(*key, position)) return absl::OkStatus();
  return Error(sqlstate::kInvalidTableDefinition, "column ", Quoted(action.column),
               " is in a primary key");
}

absl::Status Apply(const AlterTable::AddIdentity& action, Table* table, Editor* editor) {
  ASSIGN_OR_RETURN(Column* const column, EditColumn(table, action.column));
  RETURN_IF_ERROR(CheckIdentityType(column->type));
  const auto refuse = [&](const char* problem) {
    return ColumnError(sqlstate::kNotInPrerequisiteState, *table, *column, problem);
  };
  if (!column->not_null) return refuse("must be declared NOT NULL before identity can be added");
  if (column->identity != Column::Identity::kNone) return refuse("is already an identity column");
  if (!column->default_value.empty() || column->generated()) {
    return refuse("already has a default value");
  }
  column->identity = IdentityKind(action.always);
  return AddOwnedSequence(action.options, *table, column, editor).status();
}

absl::Status Apply(const AlterTable::SetIdentity& action, Table* table, Editor* editor) {
  ASSIGN_OR_RETURN(Column* const column, EditColumn(table, action.column));
  RETURN_IF_ERROR(RequireIdentity(*table, *column));
  if (action.always) column->identity = IdentityKind(*action.always);
  if (!HasOptions(action.options)) return absl::OkStatus();
  const Table* const sequence = FindIdentitySequence(*editor, *table, *column);
  if (sequence == nullptr) return NotSupported("a sequence option for a column with spread ids");
  return Apply(action.options, editor->Edit(sequence->id), editor);
}

absl::Status Apply(const AlterTable::DropIdentity& action, Table* table, Editor* editor) {
  ASSIGN_OR_RETURN(Column* const column, EditColumn(table, action.column));
  const absl::Status identity = RequireIdentity(*table, *column);
  if (!identity.ok()) return editor->SkipIf(action.if_exists, identity);
  column->identity = Column::Identity::kNone;
  column->default_value = {};
  const Table* const sequence = FindIdentitySequence(*editor, *table, *column);
  if (sequence == nullptr) return absl::OkStatus();
  return DropParts({{Part::Kind::kObject, sequence->id}}, /*cascade=*/false, editor);
}

absl::Status Apply(const AlterTable::DropExpression& action, Table* table, Editor* editor) {
  ASSIGN_OR_RETURN(Column* const column, EditColumn(table, action.column));
  if (!column->generated()) {
    return editor->SkipIf(action.if_exists,
                          ColumnError(sqlstate::kNotInPrerequisiteState, *table, *column,
                                      "is not a stored generated column"));
  }
  column->generation = {};
  return absl::OkStatus();
}

}  // namespace sql::define
