#include "sql/schema/drop.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/schema/relation_names.h"
#include "sql/types/error.h"

namespace sql {
namespace {

using syntax::Drop;

absl::Status NotThere(const Drop& written, const std::string& name, Notices* notices) {
  const std::string message = absl::StrCat(NameOf(written.kind), " \"", name, "\" does not exist");
  if (!written.if_exists) {
    if (written.kind == Drop::Kind::kSchema) return SqlError(sqlstate::kInvalidSchema, message);
    const char* const state =
        written.kind == Drop::Kind::kIndex ? sqlstate::kUndefinedObject : sqlstate::kUndefinedTable;
    return SqlError(state, message, written.position);
  }
  AddNotice(notices, message + ", skipping");
  return absl::OkStatus();
}

absl::Status WrongKind(const Drop& written, const std::string& name, const char* is) {
  return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                   .message = absl::StrCat("\"", name, "\" is not a",
                                           written.kind == Drop::Kind::kIndex ? "n " : " ",
                                           NameOf(written.kind)),
                   .hint = absl::StrCat("Use DROP ", is, " to remove it."),
                   .position = written.position});
}

// First drops the tables interleaved in `table`, if the statement names them or has CASCADE.
absl::Status DropTable(const Drop& written, const Table& table, TablesEditor* tables,
                       std::set<std::string>* dropped, Notices* notices) {
  for (const Table* const child : tables->InterleavedIn(table.id)) {
    const bool named =
        std::any_of(written.names.begin(), written.names.end(),
                    [child](const auto& name) { return name.back() == child->name; });
    if (!named && !written.cascade) {
      return SqlError(
          {.sqlstate = "2BP01",
           .message = absl::StrCat("cannot drop table ", table.name,
                                   " because other objects depend on it"),
           .detail = absl::StrCat("table ", child->name, " is interleaved in table ", table.name),
           .hint = "Use DROP ... CASCADE to drop the dependent objects too.",
           .position = written.position});
    }
    if (!named) AddNotice(notices, absl::StrCat("drop cascades to table ", child->name));
    RETURN_IF_ERROR(DropTable(written, *child, tables, dropped, notices));
  }
  dropped->insert(table.name);
  tables->Remove(table.id);
  return absl::OkStatus();
}

absl::Status DropIndex(const Drop& written, const std::string& name, TablesEditor* tables) {
  const Table* const owner = tables->FindIndexOwner(name);
  RETURN_IF_ERROR(tables->RequireIdle(*owner));
  const Index* const index = owner->FindIndex(name);
  if (index->constraint || index == &owner->primary()) {
    return SqlError({.sqlstate = "2BP01",
                     .message = absl::StrCat("cannot drop index ", name, " because constraint ",
                                             name, " on table ", owner->name, " requires it"),
                     .hint = absl::StrCat("You can drop constraint ", name, " on table ",
                                          owner->name, " instead."),
                     .position = written.position});
  }
  std::erase_if(tables->Edit(owner->id)->indexes,
                [&name](const Index& each) { return each.name == name; });
  return absl::OkStatus();
}

}  // namespace

absl::Status DropRelations(const Drop& written, TablesEditor* tables, Notices* notices) {
  std::set<std::string> dropped;
  for (const syntax::Name& written_name : written.names) {
    if (written.kind == Drop::Kind::kSchema) {
      if (written_name.back() == "public")
        return NotSupported("DROP SCHEMA public", written.position);
      RETURN_IF_ERROR(NotThere(written, written_name.back(), notices));
      continue;
    }
    ASSIGN_OR_RETURN(const std::string name, PublicName(written_name, written.position));
    const Table* const table = tables->Find(name);
    const bool is_index = tables->FindIndexOwner(name) != nullptr;
    if (table == nullptr && !is_index) {
      // The table may already have been dropped with its parent.
      if (dropped.contains(name)) continue;
      RETURN_IF_ERROR(NotThere(written, name, notices));
    } else if (written.kind == Drop::Kind::kTable && table != nullptr) {
      RETURN_IF_ERROR(DropTable(written, *table, tables, &dropped, notices));
    } else if (written.kind == Drop::Kind::kIndex && is_index) {
      RETURN_IF_ERROR(DropIndex(written, name, tables));
    } else {
      return WrongKind(written, name, table != nullptr ? "TABLE" : "INDEX");
    }
  }
  return absl::OkStatus();
}

absl::Status Truncate(const syntax::Truncate& written, TablesEditor* tables) {
  std::set<TableId> truncated;
  for (const syntax::Name& name : written.tables) {
    ASSIGN_OR_RETURN(const Table* const table, tables->Require(name, written.position));
    RETURN_IF_ERROR(tables->RequireIdle(*table));
    if (!table->split_at.empty()) {  // Its new rows would all be in one shard.
      return NotSupported("TRUNCATE of a table with split_at", written.position);
    }
    truncated.insert(table->id);
  }
  for (const TableId id : truncated) {
    for (const Table* const child : tables->InterleavedIn(id)) {
      if (truncated.contains(child->id)) continue;
      return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message = "cannot truncate a table in which others are interleaved",
           .detail = absl::StrCat("Table \"", child->name, "\" is interleaved in \"",
                                  tables->Find(id)->name, "\"."),
           .hint = absl::StrCat("Truncate table \"", child->name, "\" at the same time."),
           .position = written.position});
    }
    Table* const table = tables->Edit(id);
    for (Index& index : table->indexes) {
      index.id = table->next_index;
      table->next_index = IndexId(index.id.value() + 1);
    }
  }
  return absl::OkStatus();
}

}  // namespace sql
