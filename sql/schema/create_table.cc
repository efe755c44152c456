#include "sql/schema/create_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/schema/definitions.h"
#include "sql/schema/relation_names.h"
#include "sql/schema/storage_hints.h"
#include "sql/types/error.h"

namespace sql {
namespace {

using syntax::Constraint;

// Adds the primary key before the unique keys, because it must be the table's first index.
absl::Status AddKeys(const syntax::CreateTable& written, const TablesEditor& tables, Table* table) {
  for (const Constraint& constraint : written.constraints) {
    if (constraint.kind != Constraint::Kind::kPrimaryKey) continue;
    if (!table->indexes.empty()) {
      return SqlError(
          sqlstate::kInvalidTableDefinition,
          absl::StrCat("multiple primary keys for table \"", table->name, "\" are not allowed"),
          constraint.position);
    }
    ASSIGN_OR_RETURN(Index index, DefineKey(constraint, tables, table));
    for (const IndexColumn& column : index.columns) table->columns[column.column].not_null = true;
    table->indexes.push_back(std::move(index));
  }
  if (table->indexes.empty()) {
    RETURN_IF_ERROR(AddRowIdColumn(table));
    table->indexes.push_back({.id = table->next_index,
                              .name = absl::StrCat(table->name, "_", kRowIdColumn),
                              .unique = true,
                              .columns = {{table->columns.size() - 1}}});
    table->next_index = IndexId(table->next_index.value() + 1);
  }
  for (const Constraint& constraint : written.constraints) {
    if (constraint.kind != Constraint::Kind::kUnique) continue;
    ASSIGN_OR_RETURN(Index index, DefineKey(constraint, tables, table));
    table->indexes.push_back(std::move(index));
  }
  return absl::OkStatus();
}

absl::Status Interleave(const StorageOptions& options, const TablesEditor& tables, Table* table) {
  ASSIGN_OR_RETURN(const Table* const parent,
                   tables.Require({options.interleave_in}, options.position));
  const std::vector<IndexColumn>& own = table->primary().columns;
  const std::vector<IndexColumn>& theirs = parent->primary().columns;
  bool fits = own.size() >= theirs.size() && !parent->columns[theirs[0].column].hidden;
  for (size_t i = 0; fits && i < theirs.size(); ++i) {
    fits = table->columns[own[i].column].type == parent->columns[theirs[i].column].type;
  }
  if (!fits) {
    return SqlError(
        {.sqlstate = sqlstate::kInvalidTableDefinition,
         .message = absl::StrCat("table \"", table->name, "\" cannot be interleaved in \"",
                                 parent->name, "\""),
         .hint = "Its primary key has to begin with columns of the same types as the other's.",
         .position = options.position});
  }
  if (parent->pending.claim != 0 || !options.split_at.empty()) {
    return NotSupported("interleave_in with split_at, or with a parent that is being altered",
                        options.position);
  }
  if (!options.placement.empty()) {
    return SqlError({.sqlstate = sqlstate::kInvalidTableDefinition,
                     .message = absl::StrCat("cannot set the placement of interleaved table \"",
                                             table->name, "\""),
                     .hint = absl::StrCat("Set it on the parent table \"", parent->name, "\"."),
                     .position = options.position});
  }
  table->interleave_in = parent->id;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<StorageOptions> ReadStorage(const std::vector<syntax::StorageParameter>& written,
                                           Notices* notices) {
  StorageOptions options;
  for (const syntax::StorageParameter& parameter : written) {
    ASSIGN_OR_RETURN(const bool places, ReadPlacement(parameter, &options.placement));
    if (places) continue;
    if (parameter.name == "interleave_in" || parameter.name == "split_at") {
      (parameter.name == "split_at" ? options.split_at : options.interleave_in) = parameter.value;
      options.position = parameter.position;
    } else {
      RETURN_IF_ERROR(CheckTableHint(parameter));
      AddNotice(notices, absl::StrCat("storage parameter \"", parameter.name, "\" has no effect"));
    }
  }
  return options;
}

absl::StatusOr<Table> DefineTable(const syntax::CreateTable& written, TableId id,
                                  const TablesEditor& tables, Notices* notices) {
  Table table{.id = id, .name = {}, .columns = {}};
  ASSIGN_OR_RETURN(table.name, PublicName(written.table, written.position));
  if (tables.IsTaken(table.name)) {
    return SqlError(sqlstate::kDuplicateTable,
                    absl::StrCat("relation \"", table.name, "\" already exists"), written.position);
  }
  for (const syntax::ColumnDefinition& column : written.columns) {
    RETURN_IF_ERROR(AddColumn(column, &table, notices));
  }
  RETURN_IF_ERROR(AddKeys(written, tables, &table));
  for (const Constraint& constraint : written.constraints) {
    if (constraint.kind == Constraint::Kind::kForeignKey) {
      return NotSupported("a foreign key", constraint.position);
    }
    if (constraint.kind != Constraint::Kind::kCheck) continue;
    ASSIGN_OR_RETURN(Check check, DefineCheck(constraint, table));
    table.checks.push_back(std::move(check));
  }
  ASSIGN_OR_RETURN(const StorageOptions options, ReadStorage(written.storage, notices));
  if (written.unlogged) AddNotice(notices, "UNLOGGED has no effect: every table is replicated");
  table.split_at = options.split_at;
  if (!table.split_at.empty() && table.columns[table.primary().columns[0].column].hidden) {
    return SqlError(sqlstate::kInvalidTableDefinition,
                    "only a table with a primary key can be split", options.position);
  }
  if (!options.interleave_in.empty()) RETURN_IF_ERROR(Interleave(options, tables, &table));
  return table;
}

}  // namespace sql
