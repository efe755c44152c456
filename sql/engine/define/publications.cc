// CREATE and ALTER PUBLICATION, and ALTER TABLE ... REPLICA IDENTITY.
#include "sql/engine/define/publications.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/names.h"

namespace sql::define {
namespace {

using syntax::ChangePublication;

absl::StatusOr<uint32_t> ReadPublishedActions(const std::string& list) {
  const std::map<std::string, uint32_t> known = {{"insert", Publication::kInsert},
                                                 {"update", Publication::kUpdate},
                                                 {"delete", Publication::kDelete},
                                                 {"truncate", Publication::kTruncate}};
  uint32_t actions = 0;
  for (const absl::string_view written : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    const std::string word = absl::AsciiStrToLower(absl::StripAsciiWhitespace(written));
    if (!known.contains(word)) {
      return Error(sqlstate::kSyntaxError,
                   "unrecognized value for publication option \"publish\": ", Quoted(word));
    }
    actions |= known.at(word);
  }
  return actions;
}

absl::StatusOr<Publication*> OpenPublication(const ChangePublication& written, Editor* editor) {
  const Rights rights = editor->rights();
  if (written.kind != ChangePublication::Kind::kCreate) {
    ASSIGN_OR_RETURN(const Object* const found,
                     ResolveUnqualified(*editor, syntax::ObjectKind::kPublication, written.name));
    RETURN_IF_ERROR(rights.RequireOwner(*found));
    return editor->Edit<Publication>(found->id);
  }
  const Catalog& catalog = editor->catalog();
  RETURN_IF_ERROR(rights.Require(*catalog.Find(catalog.scope().database), privilege::kCreate));
  if (written.all_tables) {
    RETURN_IF_ERROR(rights.RequireSuperuser("create FOR ALL TABLES publication"));
  }
  RETURN_IF_ERROR(CheckNameFree(*editor, Object::Kind::kPublication, "", written.name));
  ASSIGN_OR_RETURN(Object* const created,
                   editor->CreateObject(Object::Kind::kPublication, "", written.name));
  created->As<Publication>()->all_tables = written.all_tables;
  return created->As<Publication>();
}

absl::StatusOr<Listing> MakeListing(const ChangePublication::Member& written, const Table& table,
                                    ObjectId publication, const Editor& editor) {
  Listing listing{publication};
  for (const std::string& name : written.columns) {
    ASSIGN_OR_RETURN(const size_t position, RequireColumn(table, name));
    const Column& column = table.columns[position];
    if (column.generated()) {
      return Error(sqlstate::kInvalidColumnReference, "cannot use generated column ", Quoted(name),
                   " in publication column list");
    }
    if (std::ranges::count(listing.columns, column.id) > 0) {
      return Error(sqlstate::kDuplicateObject, "duplicate column ", Quoted(name),
                   " in publication column list");
    }
    listing.columns.push_back(column.id);
  }
  std::ranges::sort(listing.columns);
  if (written.filter_text.empty()) return listing;
  ASSIGN_OR_RETURN(StoredExpression filter,
                   StoreExpression(editor, written.filter_text, &table, kBooleanType));
  const auto is_routine = [&editor](const Dependency& use) {
    return editor.catalog().FindRoutine(use.object) != nullptr;
  };
  if (!filter.immutable() || std::ranges::any_of(filter.definition.uses, is_routine)) {
    return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                     .message = "invalid publication WHERE expression",
                     .detail = "User-defined or built-in mutable functions are not allowed."});
  }
  listing.filter = std::move(filter.definition);
  return listing;
}

void Unlist(const Publication& publication, TableId table, Editor* editor) {
  std::erase_if(editor->Edit(table)->replication.listings,
                [&](const Listing& listing) { return listing.publication == publication.id; });
}

absl::Status ChangePublishedTable(const ChangePublication::Member& written,
                                  const CatalogObject& found, ChangePublication::Kind kind,
                                  const Publication& publication, Editor* editor) {
  const Table& table = *found.table;
  const std::string name = Quoted(found.index != nullptr ? found.index->name : table.name);
  const Listing* const old = found.index == nullptr ? FindListing(publication, table) : nullptr;
  const bool whole = written.columns.empty() && written.filter_text.empty();
  if (kind == ChangePublication::Kind::kDrop) {
    if (!whole) {
      return Error(sqlstate::kSyntaxError,
                   "cannot use a WHERE clause or a column list when "
                   "removing a table from a publication");
    }
    if (old == nullptr) {
      return Error(sqlstate::kUndefinedObject, "relation ", name,
                   " is not part of the publication");
    }
    Unlist(publication, table.id, editor);
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(editor->rights().RequireOwner(table));
  if (found.index != nullptr || !IsPublishable(table)) {
    return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                     .message = "cannot add relation " + name + " to publication",
                     .detail = "Only permanent tables can be published."});
  }
  if (old != nullptr) {
    // Only a listing from this statement lacks its OID.
    if (old->oid == 0 && whole && old->whole()) return absl::OkStatus();
    return Error(sqlstate::kDuplicateObject, "relation ", name,
                 " is already member of publication ", Quoted(publication.name));
  }
  ASSIGN_OR_RETURN(Listing listing, MakeListing(written, table, publication.id, *editor));
  return editor->EditInStep(table.id, [&listing](Table* listed) {
    listed->replication.listings.push_back(std::move(listing));
    return absl::OkStatus();
  });
}

// Without ONLY, a table stands for the descendants that it has now.
absl::Status ChangePublishedTables(const ChangePublication& written, const Publication& publication,
                                   Editor* editor) {
  std::set<TableId> seen;
  for (const ChangePublication::Member& member : written.tables) {
    ASSIGN_OR_RETURN(const CatalogObject found,
                     Resolve(*editor, syntax::ObjectKind::kTable, member.table));
    std::vector<CatalogObject> tables = {found};
    for (const Table* below : DescendantsOf(editor->original(), *found.table)) {
      if (!member.only) tables.push_back({.table = editor->Find(below->id)});
    }
    for (const CatalogObject& each : tables) {
      if (seen.insert(each.table->id).second || written.kind != ChangePublication::Kind::kDrop)
        RETURN_IF_ERROR(ChangePublishedTable(member, each, written.kind, publication, editor));
    }
  }
  return absl::OkStatus();
}

absl::Status ChangePublishedSchema(std::string name, ChangePublication::Kind kind,
                                   Publication* publication, const Editor& editor) {
  const std::vector<std::string>& path = editor.catalog().search_path();
  if (name.empty() && !path.empty()) name = path.front();
  ASSIGN_OR_RETURN(const Object* const schema,
                   ResolveUnqualified(editor, syntax::ObjectKind::kSchema, name));
  if (kind == ChangePublication::Kind::kDrop) {
    if (publication->schemas.erase(name) > 0) return absl::OkStatus();
    return Error(sqlstate::kUndefinedObject, "tables from schema ", Quoted(name),
                 " are not part of the publication");
  }
  RETURN_IF_ERROR(editor.rights().RequireSuperuser("add or set schemas"));
  if (schema->temporary() || !RefuseSystemObject(*schema).ok()) {
    return Error(sqlstate::kInvalidParameter, "cannot add schema ", Quoted(name),
                 " to publication");
  }
  if (!publication->schemas.insert(name).second && kind == ChangePublication::Kind::kAdd) {
    return Error(sqlstate::kDuplicateObject, "schema ", Quoted(name),
                 " is already member of publication ", Quoted(publication->name));
  }
  return absl::OkStatus();
}

// Refuses the column lists and row filters that would have no effect.
absl::Status CheckListings(const Publication& publication, const Editor& editor) {
  for (const Table* table : editor.UsersOf(publication.id)) {
    const Listing& listing = *FindListing(publication, *table);
    if (table->partitioning && !publication.via_root && !listing.whole()) {
      return Error(sqlstate::kInvalidParameter,
                   "a WHERE clause or column list for partitioned "
                   "table ",
                   Quoted(table->name), " needs publish_via_partition_root");
    }
    if (!publication.schemas.empty() && !listing.columns.empty()) {
      return Error(sqlstate::kInvalidParameter, "cannot use column list for relation ",
                   Quoted(table->name), " in a publication with TABLES IN SCHEMA");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckIdentityIndex(const Table& table, const Index& index) {
  const auto refuse = [&index](const char* state, const char* kind) {
    return Error(state, "cannot use ", kind, " index ", Quoted(index.name), " as replica identity");
  };
  if (!index.is_key()) return refuse(sqlstate::kWrongObjectType, "non-unique");
  if (index.deferrable()) return refuse(sqlstate::kFeatureNotSupported, "non-immediate");
  if (index.partial()) return refuse(sqlstate::kFeatureNotSupported, "partial");
  for (const IndexColumn& key : index.columns) {
    const Column& column = table.columns[key.column];
    if (column.hidden) return refuse(sqlstate::kFeatureNotSupported, "expression");
    if (column.not_null) continue;
    return Error(sqlstate::kWrongObjectType, "index ", Quoted(index.name),
                 " cannot be used as replica identity because column ", Quoted(column.name),
                 " is nullable");
  }
  return absl::OkStatus();
}

// Returns a column by which a subscriber must find the table's rows, and that has no equality.
const Column* IncomparableIdentityOf(const Catalog& catalog, const Table& table) {
  for (const Publication* publication : PublicationsOf(catalog)) {
    if ((publication->actions & (Publication::kUpdate | Publication::kDelete)) == 0) continue;
    const PublishedAs as = HowPublished(catalog, *publication, table);
    if (as.table != &table || !NeedsFullIdentity(as)) continue;
    for (const size_t i : as.columns) {
      if (!IsComparable(table.columns[i].type)) return &table.columns[i];
    }
  }
  return nullptr;
}

// Returns the tables that a stream may send differently after these changes of the catalog.
std::set<TableId> TablesConcerned(const Catalog& after, const CatalogChanges& changes) {
  std::set<TableId> ids;
  for (const auto& [id, object] : changes) {
    const Table* const table = after.FindTable(id);
    if (table != nullptr && IsPublishable(*table) && !table->partitioning) ids.insert(id);
    if (table != nullptr && table->partitioning) {
      for (const Table* each : after.TreeOf(*table)) ids.insert(each->id);
    }
    if (ObjectAs<Publication>(object.get()) == nullptr) continue;
    for (const Table* each : after.database_objects()) ids.insert(each->id);
  }
  return ids;
}

}  // namespace

void WarnOfUnfindableRows(Editor* editor) {
  const Catalog& before = editor->original();
  const CatalogChanges& changes = editor->result().changes;
  const auto is_publication = [](const auto& change) {
    return ObjectAs<Publication>(change.second.get()) != nullptr;
  };
  if (PublicationsOf(before).empty() && std::ranges::none_of(changes, is_publication)) return;
  const Catalog after(*before.With(before.version(), changes), before.scope());
  for (const TableId id : TablesConcerned(after, changes)) {
    const Table& table = *after.FindTable(id);
    const Table* const old = before.FindTable(id);
    const Column* const column = IncomparableIdentityOf(after, table);
    if (column == nullptr || (old != nullptr && IncomparableIdentityOf(before, *old) != nullptr))
      continue;
    editor->result().notices.push_back(
        {.sqlstate = sqlstate::kWarning,
         .message = "a PostgreSQL subscriber cannot apply updates and deletes of table " +
                    Quoted(table.name),
         .detail = absl::StrCat("Its rows are identified by all columns, and the type ",
                                TypeName(column->type), " of column ", Quoted(column->name),
                                " has no equality operator."),
         .hint = "Publish a primary key or an index of REPLICA IDENTITY, or only inserts."});
  }
}

absl::Status CheckPublicationOwner(const Catalog& catalog, const Publication& publication,
                                   const Role& owner) {
  const Rights rights(catalog, owner.id);
  if (publication.all_tables || !publication.schemas.empty()) {
    return rights.RequireSuperuser("own a publication of all tables or of a schema");
  }
  return rights.Require(*catalog.Find(publication.database), privilege::kCreate);
}

void RenamePublishedSchema(const std::string& from, const std::string& to, Editor* editor) {
  for (const Publication* old : PublicationsOf(editor->original())) {
    if (!old->schemas.contains(from) || editor->FindObject(old->id) == nullptr) continue;
    auto* const publication = editor->Edit<Publication>(old->id);
    publication->schemas.erase(from);
    if (!to.empty()) publication->schemas.insert(to);
  }
}

absl::Status Apply(const ChangePublication& written, Editor* editor) {
  ASSIGN_OR_RETURN(Publication* const publication, OpenPublication(written, editor));
  if (written.publish) {
    ASSIGN_OR_RETURN(publication->actions, ReadPublishedActions(*written.publish));
  }
  publication->via_root = written.via_root.value_or(publication->via_root);
  if (publication->all_tables && (!written.tables.empty() || !written.schemas.empty())) {
    return Error(sqlstate::kNotInPrerequisiteState, "publication ", Quoted(written.name),
                 " is defined as FOR ALL TABLES");
  }
  if (written.kind == ChangePublication::Kind::kSet) {
    publication->schemas.clear();
    for (const Table* table : editor->UsersOf(publication->id)) {
      Unlist(*publication, table->id, editor);
    }
  }
  RETURN_IF_ERROR(ChangePublishedTables(written, *publication, editor));
  for (const std::string& schema : written.schemas) {
    RETURN_IF_ERROR(ChangePublishedSchema(schema, written.kind, publication, *editor));
  }
  return CheckListings(*publication, *editor);
}

absl::Status Apply(const AlterTable::SetReplicaIdentity& action, Table* table, Editor* editor) {
  const Index* const chosen = action.index.empty() ? nullptr : table->FindIndex(action.index);
  if (chosen == nullptr && !action.index.empty()) {
    return Error(sqlstate::kUndefinedObject, "index ", Quoted(action.index), " for table ",
                 Quoted(table->name), " does not exist");
  }
  if (!editor->context().Allows(runtime::feature::kChangeStreams)) {
    editor->Notice("REPLICA IDENTITY has no effect until the cluster is at level 2");
    return absl::OkStatus();
  }
  if (chosen != nullptr) RETURN_IF_ERROR(CheckIdentityIndex(*table, *chosen));
  table->replication.identity = static_cast<Replication::Identity>(action.kind);
  for (Index& index : table->indexes) index.replica_identity = &index == chosen;
  return absl::OkStatus();
}

}  // namespace sql::define
