#include "sql/engine/define/columns.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/collations.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/sequences.h"
#include "sql/engine/define/tables/storage_hints.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

constexpr size_t kColumnsMax = 1600;

// serial and its relatives are shorthand for an integer column with a sequence.
std::optional<TypeId> SerialType(const syntax::TypeName& type) {
  if (type.name.size() != 1) return std::nullopt;
  const std::string& name = type.name[0];
  if (name == "smallserial" || name == "serial2") return TypeId::kSmallint;
  if (name == "serial" || name == "serial4") return TypeId::kInteger;
  if (name == "bigserial" || name == "serial8") return TypeId::kBigint;
  return std::nullopt;
}

absl::Status CheckSerial(const syntax::ColumnDefinition& written, const Table& table) {
  if (written.type.array) return NotSupported("an array of serial", written.type.position);
  if (!written.type.modifiers.empty()) {
    return Error(sqlstate::kSyntaxError, "type modifier is not allowed for type ",
                 Quoted(written.type.name[0]));
  }
  if (written.default_text.empty() && written.generated_text.empty() && !written.identity) {
    return absl::OkStatus();
  }
  return Error(sqlstate::kSyntaxError, "multiple default values specified for column ",
               Quoted(written.name), " of table ", Quoted(table.name));
}

bool IsPseudoType(const Type& type) {
  if (NeedsDefinition(type.id)) return IdentityOf(type) == 0;
  return type.id == TypeId::kUnknown || type.id == TypeId::kVoid;
}

absl::Status RefusePseudoType(const std::string& column, const Type& type) {
  if (!IsPseudoType(type)) return absl::OkStatus();
  return Error(sqlstate::kInvalidTableDefinition, "column ", Quoted(column), " has pseudo-type ",
               TypeName(type));
}

}  // namespace

absl::StatusOr<size_t> RequireColumn(const Table& table, const std::string& name) {
  const std::optional<size_t> found = table.FindColumn(name);
  if (found && !table.columns[*found].hidden) return *found;
  return Error(sqlstate::kUndefinedColumn, OfRelation("column", name, table), " does not exist");
}

absl::StatusOr<Type> BindColumnType(const Editor& editor, const syntax::ColumnDefinition& written,
                                    const Table& table) {
  ASSIGN_OR_RETURN(Type type, BindType(editor.catalog(), written.type));
  // In a table `point`, the type `point` can only be the built-in one (newer_names.h).
  if (written.type.name == syntax::Name{table.name} && UsesType(type, OidOf(table))) {
    if (const std::optional<TypeId> id = FindType(table.name)) type = {*id, type.array};
  }
  RETURN_IF_ERROR(RefusePseudoType(written.name, type));
  if (IsVector(type)) return NotSupported(absl::StrCat("a column of type ", TypeName(type)));
  if (UsesType(type, OidOf(table))) {
    return Error(sqlstate::kInvalidTableDefinition, "composite type ", table.name,
                 " cannot be made a member of itself");
  }
  if (!written.collation.empty()) {
    ASSIGN_OR_RETURN(type.collation, CollationOfColumn(editor, written.collation, type));
  }
  type = WithDatabaseCollation(editor, std::move(type));
  if (written.compressed && LengthOf(type) > 0) {
    return Error(sqlstate::kFeatureNotSupported, "column data type ", TypeName(type),
                 " does not support compression");
  }
  return type;
}

absl::Status AppendColumn(Column column, Table* table) {
  if (table->FindColumn(column.name)) {
    return Error(sqlstate::kDuplicateColumn, "column ", Quoted(column.name),
                 " specified more than once");
  }
  if (!column.hidden && table->columns.size() >= kColumnsMax) {
    return Error(sqlstate::kTooManyColumns, "tables can have at most ", kColumnsMax, " columns");
  }
  RETURN_IF_ERROR(RefusePseudoType(column.name, column.type));
  if (column.type.collation.get() == Collation::Undetermined().get()) {
    return SqlError(
        {.sqlstate = sqlstate::kIndeterminateCollation,
         .message = absl::StrCat("no collation was derived for column ", Quoted(column.name),
                                 " with collatable type ", TypeName(column.type)),
         .hint = "Use the COLLATE clause to set the collation explicitly."});
  }
  column.id = table->next_column;
  table->next_column = ColumnId(column.id.value() + 1);
  table->columns.push_back(std::move(column));
  return absl::OkStatus();
}

absl::Status DefineColumn(const syntax::ColumnDefinition& written, Table* table, Editor* editor) {
  Column column{.id = {},
                .name = written.name,
                .type = {},
                .not_null = written.not_null,
                .generation = {.text = written.generated_text}};
  const std::optional<TypeId> serial = table->is_type() ? std::nullopt : SerialType(written.type);
  if (serial) {
    RETURN_IF_ERROR(CheckSerial(written, *table));
    column.type = {*serial};
  } else {
    ASSIGN_OR_RETURN(column.type, BindColumnType(*editor, written, *table));
  }
  if (written.identity) {
    if (!written.default_text.empty()) {
      return Error(sqlstate::kSyntaxError, "both default and identity specified for column ",
                   Quoted(column.name), " of table ", Quoted(table->name));
    }
    RETURN_IF_ERROR(CheckIdentityType(column.type));
    column.identity = IdentityKind(written.generated_always);
  }
  RETURN_IF_ERROR(DefineDefault(*editor, written.default_text, &column));
  RETURN_IF_ERROR(AppendColumn(std::move(column), table));
  if (!serial && !written.identity) return absl::OkStatus();

  Column& added = table->columns.back();
  added.not_null = true;
  if (editor->session().Setting("isochron.serial_ids") != "spread" ||
      HasOptions(written.sequence)) {
    return AddOwnedSequence(written.sequence, *table, &added, editor).status();
  }
  if (added.type != kBigintType) {
    editor->Notice(absl::StrCat("column ", Quoted(added.name),
                                " is of type bigint: its values are unique, but not consecutive"));
  }
  added.type = kBigintType;
  return DefineDefault(*editor, kRowIdDefault, &added);
}

absl::Status DefineGeneration(const Editor& editor, const Table& table, Column* column) {
  ASSIGN_OR_RETURN(StoredExpression stored,
                   StoreCopy(editor, table, column->generation, table, column->type));
  for (const Column* input : ColumnsIn(table, stored.definition)) {
    RETURN_IF_ERROR(RequireColumn(table, input->name).status());
    if (!input->generated()) continue;
    return Error(sqlstate::kInvalidObjectDefinition, "cannot use generated column ",
                 Quoted(input->name), " in column generation expression");
  }
  // As in PostgreSQL, the cast to the column's type may depend on the session.
  if (!stored.immutable()) {
    ASSIGN_OR_RETURN(stored.bound, BindTableExpression(editor.catalog(), stored.definition, &table,
                                                       kUnknownType));
  }
  if (!stored.immutable()) {
    return Error(sqlstate::kInvalidObjectDefinition, "generation expression is not immutable");
  }
  column->generation = std::move(stored.definition);
  return absl::OkStatus();
}

absl::Status DefineDefault(const Editor& editor, const std::string& text, Column* column) {
  column->default_value = {};
  // DEFAULT NULL is the same as no default, unless it overrides that of a domain.
  if (text.empty() || (text == "NULL" && !IsDomain(column->type))) return absl::OkStatus();
  ASSIGN_OR_RETURN(StoredExpression stored, StoreExpression(editor, text, nullptr, column->type));
  column->default_value = std::move(stored.definition);
  return absl::OkStatus();
}

void EraseColumn(size_t position, Table* table) {
  for (Index& index : table->indexes) {
    for (IndexColumn& key : index.columns) {
      if (key.column > position) --key.column;
    }
    for (size_t& included : index.include) {
      if (included > position) --included;
    }
  }
  table->columns.erase(table->columns.begin() + static_cast<ptrdiff_t>(position));
}

void EraseUnusedHiddenColumns(Table* table) {
  for (size_t i = table->columns.size(); i-- > 0;) {
    const auto uses = [i](const Index& index) {
      return std::ranges::count(index.columns, i, &IndexColumn::column) > 0;
    };
    // The hidden columns of a partition key end with the row key, and precede those of indexes.
    if (table->partitioning && table->columns[i].id <= table->partitioning->row_key) break;
    if (table->columns[i].hidden && std::ranges::none_of(table->indexes, uses)) {
      EraseColumn(i, table);
    }
  }
}

}  // namespace sql::define
