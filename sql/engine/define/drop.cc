#include "sql/engine/define/drop.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/namespaces.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/publications.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/interleaving.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/define/tables/sequences.h"

namespace sql::define {
namespace {

using syntax::ObjectKind;

// The parts that a DROP removes. Some are missing after an interrupt.
class DropSet {
 public:
  DropSet(const Editor* editor, const std::vector<Part>& named) : editor_(*editor) {
    for (const Part& part : named) Add(part);
    // Add() appends to the list that this loop reads.
    for (size_t next = 0; next < pending_.size();) {
      const Edge edge = pending_[next++];
      if (parts_.contains(edge.dependent) || DropsObject(edge.dependent.object)) continue;
      cascaded_.push_back(edge);
      Add(edge.dependent);
    }
  }

  struct Edge {
    Part dependent;
    Part referenced;
  };
  const std::set<Part>& parts() const { return parts_; }
  // The dependencies that only CASCADE may follow.
  const std::vector<Edge>& cascaded() const { return cascaded_; }
  bool DropsObject(TableId id) const { return parts_.contains({Part::Kind::kObject, id}); }

 private:
  void Add(const Part& part) {
    if (runtime::Interrupted() || !parts_.insert(part).second) return;
    for (const Dependent& dependent : DependentsOf(editor_, part)) {
      if (dependent.automatic) {
        Add(dependent.part);
      } else {
        pending_.push_back({dependent.part, part});
      }
    }
  }

  const Editor& editor_;
  std::set<Part> parts_;
  std::vector<Edge> pending_;
  std::vector<Edge> cascaded_;
};

absl::Status ReportCascade(const std::vector<Part>& named, const DropSet& set, bool cascade,
                           Editor* editor) {
  std::vector<std::string> lines;
  for (const DropSet::Edge& edge : set.cascaded()) {
    const std::string dependent = Describe(*editor, edge.dependent);
    lines.push_back(
        cascade ? absl::StrCat("drop cascades to ", dependent)
                : absl::StrCat(dependent, " depends on ", Describe(*editor, edge.referenced)));
  }
  if (lines.empty()) return absl::OkStatus();
  const std::string detail = absl::StrJoin(lines, "\n");
  if (!cascade) {
    const bool one = named.size() == 1;
    return SqlError({.sqlstate = sqlstate::kDependentObjects,
                     .message = absl::StrCat(
                         "cannot drop ", one ? Describe(*editor, named[0]) : "desired object(s)",
                         " because other objects depend on ", one ? "it" : "them"),
                     .detail = detail,
                     .hint = "Use DROP ... CASCADE to drop the dependent objects too."});
  }
  if (lines.size() == 1) {
    editor->Notice(detail);
  } else {
    editor->Notice(absl::StrCat("drop cascades to ", lines.size(), " other objects"), detail);
  }
  return absl::OkStatus();
}

void EraseObject(ObjectId id, Editor* editor) {
  const Object& object = *editor->FindObject(id);
  if (object.kind == Object::Kind::kSchema) RenamePublishedSchema(object.name, "", editor);
  RemoveObject(object, editor);
}

absl::Status ErasePart(const Part& part, Table* table, Editor* editor) {
  const auto named = [&part](const auto& each) { return each.name == part.name; };
  switch (part.kind) {
    case Part::Kind::kForeignKey:
      std::erase_if(table->foreign_keys, named);
      break;
    case Part::Kind::kListing:
      std::erase_if(table->replication.listings,
                    [&part](const Listing& listing) { return listing.name() == part.name; });
      break;
    case Part::Kind::kPolicy:
      std::erase_if(table->row_security.policies, named);
      break;
    case Part::Kind::kTrigger:
      std::erase_if(table->triggers, named);
      break;
    case Part::Kind::kCheck:
      std::erase_if(table->checks, named);
      break;
    case Part::Kind::kDefault:
      table->columns[*table->FindColumn(part.name)].default_value = {};
      break;
    case Part::Kind::kIndex:
      if (named(table->primary())) return UseRowIds(table, editor);
      std::erase_if(table->indexes, named);
      EraseUnusedHiddenColumns(table);
      break;
    default:
      EraseColumn(*table->FindColumn(part.name), table);
  }
  return absl::OkStatus();
}

absl::Status IsRequiredBy(const Editor& editor, const std::string& what, const Part& owner) {
  return SqlError({.sqlstate = sqlstate::kDependentObjects,
                   .message = absl::StrCat("cannot drop ", what, " because ",
                                           Describe(editor, owner), " requires it"),
                   .hint = absl::StrCat("You can drop ", Describe(editor, owner), " instead.")});
}

// A multirange type or a constructor goes only with its type.
absl::Status RefuseDropOfRangeParts(const Editor& editor, const std::vector<Part>& parts) {
  for (const Part& part : parts) {
    const Part type{Part::Kind::kObject, TypeThatRequires(*editor.FindObject(part.object))};
    if (type.object != ObjectId() && std::ranges::count(parts, type.object, &Part::object) == 0)
      return IsRequiredBy(editor, Describe(editor, part), type);
  }
  return absl::OkStatus();
}

// Refuses to drop the index of a constraint, or the sequence of an identity column.
absl::Status RefuseInternal(const Editor& editor, const CatalogObject& found) {
  const Table& object = *found.table;
  std::string what;
  Part owner{Part::Kind::kObject, object.id};
  if (found.index != nullptr && !found.index->parent.empty()) {
    what = "index " + found.index->name;
    owner = {Part::Kind::kIndex, object.partition->parent, found.index->parent};
  } else if (found.index != nullptr &&
             (found.index->constraint || found.index == &object.primary())) {
    what = "index " + found.index->name;
    if (found.index->constraint) owner = {Part::Kind::kIndex, object.id, found.index->name};
  } else if (object.sequence && object.sequence->identity) {
    what = Describe(editor, owner);
    const Table& table = *editor.Find(*object.sequence->owner_table);
    owner = {Part::Kind::kColumn, table.id,
             table.columns[*table.FindColumn(object.sequence->owner_column)].name};
  } else {
    return absl::OkStatus();
  }
  return IsRequiredBy(editor, what, owner);
}

// DROP reports a missing relation under the kind that the statement names.
absl::Status MissingForDrop(const absl::Status& error, ObjectKind kind, const std::string& name) {
  if (!HasState(error, sqlstate::kUndefinedTable)) return error;
  return Error(kind == ObjectKind::kIndex ? sqlstate::kUndefinedObject : sqlstate::kUndefinedTable,
               NameOf(kind), " ", Quoted(name), " does not exist");
}

struct TruncatedTables {
  // Returns false if the table is there already.
  bool Add(TableId id) {
    if (!ids.insert(id).second) return false;
    in_order.push_back(id);
    return true;
  }

  std::set<TableId> ids;
  std::vector<TableId> in_order;
};

// Appends the tables that must be truncated together with `table`.
absl::Status AddTruncatedChildren(const Table& table, bool cascade, TruncatedTables* tables,
                                  Editor* editor) {
  std::vector<const Table*> children = InterleavedIn(*editor, table.id);
  for (const Catalog::Reference& reference : editor->ReferencesToRowsOf(table)) {
    if (ReferencesFollowedTable(*editor, *reference.table, *reference.key)) continue;
    children.push_back(reference.table);
  }
  for (const Table* child : children) {
    if (tables->ids.contains(child->id)) continue;
    if (!cascade) {
      const bool interleaved = child->interleave_in == table.id;
      return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message = absl::StrCat("cannot truncate a table ",
                                   interleaved ? "in which others are interleaved"
                                               : "referenced in a foreign key constraint"),
           .detail = absl::StrCat("Table ", Quoted(child->name),
                                  interleaved ? " is interleaved in " : " references ",
                                  Quoted(table.name), "."),
           .hint = absl::StrCat("Truncate table ", Quoted(child->name),
                                " at the same time, or use TRUNCATE ... CASCADE.")});
    }
    for (const Table* each : TreeOf(*editor, *child)) {
      if (!tables->Add(each->id)) continue;
      editor->Notice(absl::StrCat("truncate cascades to table ", Quoted(each->name)));
    }
  }
  return absl::OkStatus();
}

absl::Status TruncateTable(const syntax::Truncate& written, Table* table, Editor* editor) {
  RenewIndexes(table);
  if (editor->context().Allows(runtime::feature::kChangeStreams)) {
    table->replication.NoteTruncation(written.restart_identity, written.cascade);
  }
  if (!written.restart_identity) return absl::OkStatus();
  for (const Table* owned : SequencesOwnedBy(*editor, table->id)) {
    RETURN_IF_ERROR(editor->rights().RequireOwner(*owned));
    Restart(*editor, owned->sequence->start, &*editor->Edit(owned->id)->sequence);
  }
  return absl::OkStatus();
}

// DROP of a schema, an extension, a collation or a database.
absl::Status DropUnqualified(const syntax::Drop& written, Editor* editor) {
  std::vector<Part> parts;
  for (const syntax::Name& name : written.names) {
    const absl::StatusOr<const Object*> found = ResolvePlain(*editor, written.kind, name);
    if (!found.ok()) {
      RETURN_IF_ERROR(editor->SkipIf(written.if_exists, found.status()));
      continue;
    }
    RETURN_IF_ERROR(RequireRightToDrop(*editor, **found));
    if (written.kind == ObjectKind::kDatabase) return DropDatabase(**found, editor);
    RETURN_IF_ERROR(RefuseSystemObject(**found));
    parts.push_back({Part::Kind::kObject, (*found)->id});
  }
  return DropParts(parts, written.cascade, editor);
}

}  // namespace

absl::Status DropParts(const std::vector<Part>& parts, bool cascade, Editor* editor) {
  RETURN_IF_ERROR(RefuseDropOfMembers(*editor, parts));
  RETURN_IF_ERROR(RefuseDropOfRangeParts(*editor, parts));
  const DropSet set(editor, parts);
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  RETURN_IF_ERROR(ReportCascade(parts, set, cascade, editor));
  for (const Part& part : set.parts()) {
    if (part.kind == Part::Kind::kObject) {
      EraseObject(part.object, editor);
    } else if (!set.DropsObject(part.object)) {
      RETURN_IF_ERROR(editor->EditInStep(
          part.object, [&](Table* table) { return ErasePart(part, table, editor); }));
    }
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::Drop& written, Editor* editor) {
  if (!IsInSchema(written.kind)) return DropUnqualified(written, editor);
  std::vector<Part> parts;
  for (const syntax::Name& name : written.names) {
    const absl::StatusOr<CatalogObject> found = Resolve(*editor, written.kind, name);
    if (!found.ok()) {
      RETURN_IF_ERROR(editor->SkipIf(written.if_exists,
                                     MissingForDrop(found.status(), written.kind, name.back())));
      continue;
    }
    RETURN_IF_ERROR(RefuseSystemObject(*found->table));
    RETURN_IF_ERROR(CheckKind(*found, written.kind));
    RETURN_IF_ERROR(RequireRightToDrop(*editor, *found->table, found->index));
    RETURN_IF_ERROR(RefuseInternal(*editor, *found));
    parts.push_back(found->index != nullptr
                        ? Part{Part::Kind::kIndex, found->table->id, found->index->name}
                        : Part{Part::Kind::kObject, found->table->id});
  }
  return DropParts(parts, written.cascade, editor);
}

absl::Status Apply(const syntax::Truncate& written, Editor* editor) {
  TruncatedTables tables;
  for (size_t i = 0; i < written.tables.size(); ++i) {
    ASSIGN_OR_RETURN(const Table* const table,
                     Require(*editor, ObjectKind::kTable, written.tables[i]));
    const bool only = i < written.only.size() && written.only[i];
    if (table->partitioning && only) {
      return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                       .message = "cannot truncate only a partitioned table",
                       .hint = "Do not specify the ONLY keyword, or use TRUNCATE ONLY on the "
                               "partitions directly."});
    }
    RETURN_IF_ERROR(editor->rights().Require(*table, privilege::kTruncate));
    for (const Table* each : TreeOf(*editor, *table)) tables.Add(each->id);
    if (only) continue;
    for (const Table* each : DescendantsOf(editor->original(), *table)) tables.Add(each->id);
  }
  const size_t named = tables.ids.size();  // The tables below them need no privileges.
  for (size_t next = 0; next < tables.in_order.size(); ++next) {
    const auto truncate = [&](Table* table) -> absl::Status {
      if (next >= named) RETURN_IF_ERROR(editor->rights().Require(*table, privilege::kTruncate));
      RETURN_IF_ERROR(AddTruncatedChildren(*table, written.cascade, &tables, editor));
      return TruncateTable(written, table, editor);
    };
    RETURN_IF_ERROR(editor->EditInStep(tables.in_order[next], truncate));
  }
  editor->result().truncated = std::move(tables.in_order);
  return absl::OkStatus();
}

}  // namespace sql::define
