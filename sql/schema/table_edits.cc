#include "sql/schema/table_edits.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/check.h"
#include "runtime/status_macros.h"
#include "sql/expression/identifier.h"
#include "sql/plan/planner.h"
#include "sql/schema/create_table.h"
#include "sql/schema/definitions.h"
#include "sql/schema/relation_names.h"
#include "sql/types/error.h"

namespace sql {

using syntax::AlterTable;
using syntax::Constraint;

namespace {

bool Has(const Index& index, size_t column) {
  return std::any_of(index.columns.begin(), index.columns.end(),
                     [column](const IndexColumn& each) { return each.column == column; });
}

std::string OfRelation(absl::string_view what, const std::string& name, const Table& table) {
  return absl::StrCat(what, " \"", name, "\" of relation \"", table.name, "\"");
}

absl::Status RefuseIdentity(const Column& column, const Table& table) {
  if (column.identity == Column::Identity::kNone) return absl::OkStatus();
  return SqlError(sqlstate::kSyntaxError,
                  OfRelation("column", column.name, table) + " is an identity column");
}

absl::Status RequireIdentity(const Column& column, const Table& table) {
  if (column.identity != Column::Identity::kNone) return absl::OkStatus();
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  OfRelation("column", column.name, table) + " is not an identity column");
}

// Adds a temporary check that enforces NOT NULL until the existing rows have been validated.
void BeginNotNull(Table* table, size_t position) {
  const Column& column = table->columns[position];
  const auto is_taken = [table](const std::string& name) {
    return std::any_of(table->checks.begin(), table->checks.end(),
                       [&name](const Check& check) { return check.name == name; });
  };
  std::string name = MakeName(table->name, {column.name}, "not_null", is_taken);
  table->checks.push_back({name, absl::StrCat(QuoteIdentifier(column.name), " IS NOT NULL")});
  table->pending.not_null.push_back({column.id, std::move(name)});
}

// Adds a second primary index for the new key, and a twin of each secondary index that points to
// it. Writes maintain both sets until the old indexes are dropped.
absl::Status BeginPrimaryKey(const Constraint& constraint, const TableEdit& edit) {
  Table* const table = edit.table;
  if (!table->columns[table->primary().columns[0].column].hidden) {
    return SqlError(
        sqlstate::kInvalidTableDefinition,
        absl::StrCat("multiple primary keys for table \"", table->name, "\" are not allowed"),
        constraint.position);
  }
  ASSIGN_OR_RETURN(Index primary, DefineKey(constraint, *edit.tables, table));
  primary.state = Index::State::kFilling;
  primary.next = true;
  for (const IndexColumn& column : primary.columns) {
    if (!table->columns[column.column].not_null) BeginNotNull(table, column.column);
  }
  const size_t before = table->indexes.size();
  table->indexes.insert(table->indexes.begin() + 1, std::move(primary));
  for (size_t i = 2; i <= before; ++i) {
    if (table->indexes[i].state == Index::State::kFilling) {  // This statement added the index.
      table->indexes[i].next = true;
      continue;
    }
    Index twin = table->indexes[i];
    twin.id = table->next_index;
    twin.state = Index::State::kFilling;
    twin.next = true;
    table->next_index = IndexId(twin.id.value() + 1);
    table->indexes.push_back(std::move(twin));
  }
  return absl::OkStatus();
}

absl::Status BeginConstraint(const Constraint& constraint, const TableEdit& edit) {
  Table* const table = edit.table;
  switch (constraint.kind) {
    case Constraint::Kind::kPrimaryKey:
      return BeginPrimaryKey(constraint, edit);
    case Constraint::Kind::kUnique: {
      ASSIGN_OR_RETURN(Index index, DefineKey(constraint, *edit.tables, table));
      index.state = Index::State::kFilling;
      index.next = table->indexes.back().next;
      table->indexes.push_back(std::move(index));
      return absl::OkStatus();
    }
    case Constraint::Kind::kCheck: {
      ASSIGN_OR_RETURN(Check check, DefineCheck(constraint, *table));
      table->pending.checks.push_back(check.name);
      table->checks.push_back(std::move(check));
      return absl::OkStatus();
    }
    case Constraint::Kind::kForeignKey:
      break;
  }
  return NotSupported("a foreign key", constraint.position);
}

}  // namespace

void EraseColumn(size_t position, Table* table) {
  const auto move_up = [position](size_t* column) {
    CHECK(*column != position) << "an index has the column still";
    if (*column > position) --*column;
  };
  for (Index& index : table->indexes) {
    for (IndexColumn& column : index.columns) move_up(&column.column);
    for (size_t& column : index.include) move_up(&column);
  }
  table->columns.erase(table->columns.begin() + static_cast<ptrdiff_t>(position));
}

absl::Status Apply(const AlterTable::AddColumn& action, const TableEdit& edit) {
  Table* const table = edit.table;
  const std::string& name = action.column.name;
  if (table->FindColumn(name)) {
    const std::string message = absl::StrCat(OfRelation("column", name, *table), " already exists");
    if (!action.if_not_exists) {
      return SqlError(sqlstate::kDuplicateColumn, message, action.column.position);
    }
    AddNotice(edit.notices, message + ", skipping", sqlstate::kDuplicateColumn);
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(AddColumn(action.column, table, edit.notices));
  const size_t position = table->columns.size() - 1;
  Column& column = table->columns[position];
  ASSIGN_OR_RETURN(column.missing, ValueForOldRows(column, *edit.session, action.column.position));
  table->pending.columns.push_back(column.id);
  if (column.not_null && column.missing.is_null()) {
    column.not_null = false;
    BeginNotNull(table, position);
  }
  for (const Constraint& constraint : action.constraints) {
    RETURN_IF_ERROR(BeginConstraint(constraint, edit));
  }
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::AddConstraint& action, const TableEdit& edit) {
  return BeginConstraint(action.constraint, edit);
}

absl::Status Apply(const AlterTable::SetNotNull& action, const TableEdit& edit) {
  ASSIGN_OR_RETURN(const size_t column, RequireColumn(*edit.table, action.column, edit.position));
  if (action.not_null) {
    if (!edit.table->columns[column].not_null) BeginNotNull(edit.table, column);
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(RefuseIdentity(edit.table->columns[column], *edit.table));
  if (Has(edit.table->primary(), column)) {
    return SqlError(sqlstate::kInvalidTableDefinition,
                    absl::StrCat("column \"", action.column, "\" is in a primary key"),
                    edit.position);
  }
  edit.table->columns[column].not_null = false;
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::DropColumn& action, const TableEdit& edit) {
  Table* const table = edit.table;
  const absl::StatusOr<size_t> found = RequireColumn(*table, action.column, edit.position);
  if (!found.ok()) {
    if (!action.if_exists) return found.status();
    AddNotice(edit.notices, absl::StrCat(found.status().message(), ", skipping"));
    return absl::OkStatus();
  }
  if (Has(table->primary(), *found)) {
    return NotSupported("dropping a column of the primary key", edit.position);
  }
  // As in PostgreSQL, checks and indexes that use the column are dropped with it.
  std::vector<Check> checks;
  for (Check& check : table->checks) {
    ASSIGN_OR_RETURN(const std::vector<size_t> columns, ColumnsOf(check.text, *table));
    if (std::count(columns.begin(), columns.end(), *found) == 0) checks.push_back(std::move(check));
  }
  table->checks = std::move(checks);
  std::erase_if(table->indexes, [&found](const Index& index) {
    return Has(index, *found) || std::count(index.include.begin(), index.include.end(), *found) > 0;
  });
  EraseColumn(*found, table);
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::SetDefault& action, const TableEdit& edit) {
  ASSIGN_OR_RETURN(const size_t found, RequireColumn(*edit.table, action.column, edit.position));
  Column& column = edit.table->columns[found];
  RETURN_IF_ERROR(RefuseIdentity(column, *edit.table));
  if (!action.text.empty()) {
    RETURN_IF_ERROR(CheckDefault(action.text, column.type, edit.position));
  }
  column.default_text = action.text;
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::DropConstraint& action, const TableEdit& edit) {
  Table* const table = edit.table;
  if (std::erase_if(table->checks,
                    [&action](const Check& check) { return check.name == action.name; }) > 0) {
    return absl::OkStatus();
  }
  const Index* const index = table->FindIndex(action.name);
  if (index != nullptr && index->constraint) {
    if (index == &table->primary()) return NotSupported("dropping a primary key", edit.position);
    table->indexes.erase(table->indexes.begin() + (index - table->indexes.data()));
    return absl::OkStatus();
  }
  const std::string message =
      absl::StrCat(OfRelation("constraint", action.name, *table), " does not exist");
  if (!action.if_exists) return SqlError(sqlstate::kUndefinedObject, message, edit.position);
  AddNotice(edit.notices, message + ", skipping");
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::RenameColumn& action, const TableEdit& edit) {
  Table* const table = edit.table;
  ASSIGN_OR_RETURN(const size_t column, RequireColumn(*table, action.from, edit.position));
  if (table->FindColumn(action.to)) {
    return SqlError(sqlstate::kDuplicateColumn,
                    absl::StrCat(OfRelation("column", action.to, *table), " already exists"),
                    edit.position);
  }
  const Table before = *table;
  table->columns[column].name = action.to;
  for (Check& check : table->checks) {
    ASSIGN_OR_RETURN(check.text, RenameColumns(check.text, before, *table));
  }
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::RenameTable& action, const TableEdit& edit) {
  if (edit.tables->IsTaken(action.to)) {
    return SqlError(sqlstate::kDuplicateTable,
                    absl::StrCat("relation \"", action.to, "\" already exists"), edit.position);
  }
  edit.table->name = action.to;
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::SetStorage& action, const TableEdit& edit) {
  ASSIGN_OR_RETURN(const StorageOptions options, ReadStorage(action.storage, edit.notices));
  if (options.interleave_in.empty() && options.split_at.empty()) return absl::OkStatus();
  return NotSupported("changing interleave_in or split_at", options.position);
}

absl::Status Apply(const AlterTable::SetGenerated& action, const TableEdit& edit) {
  ASSIGN_OR_RETURN(const size_t found, RequireColumn(*edit.table, action.column, edit.position));
  Column& column = edit.table->columns[found];
  RETURN_IF_ERROR(RequireIdentity(column, *edit.table));
  column.identity = action.always ? Column::Identity::kAlways : Column::Identity::kByDefault;
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::DropIdentity& action, const TableEdit& edit) {
  ASSIGN_OR_RETURN(const size_t found, RequireColumn(*edit.table, action.column, edit.position));
  Column& column = edit.table->columns[found];
  if (absl::Status identity = RequireIdentity(column, *edit.table); !identity.ok()) {
    if (!action.if_exists) return identity;
    AddNotice(edit.notices, absl::StrCat(identity.message(), ", skipping"));
    return absl::OkStatus();
  }
  column.identity = Column::Identity::kNone;
  column.default_text.clear();
  return absl::OkStatus();
}

}  // namespace sql
