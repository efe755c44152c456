#include "sql/engine/define/tables/rebuilds.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/interleaving.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"

namespace sql::define {
namespace {

CollationPtr Refreshed(CollationPtr collation) {
  CollationSpec spec = collation->spec();
  spec.version.clear();
  return Collation::Of(spec);
}

bool HasOutdatedCollation(const Column& column) {
  return column.type.collation && column.type.collation->outdated();
}

// Whether the index computes something, for which it may compare any column.
bool ComputesEntries(const Table& table, const Index& index) {
  return index.partial() || std::ranges::any_of(index.columns, [&table](const IndexColumn& key) {
           return table.columns[key.column].is_index_expression();
         });
}

// The rebuilds of one statement, which does no other work on rows.
class Rebuilds {
 public:
  explicit Rebuilds(Editor* editor) : editor_(*editor) {}

  // `table` and `index` are those of the original catalog.
  void Rebuild(const Table& table, const Index& index) {
    if (table.partitioning) return;
    if (&index == &table.primary() || IsOutdated(table, table.primary())) return MoveRows(table);
    Table* const edited = editor_.Edit(table.id);
    Index& renewed = *std::ranges::find(edited->indexes, index.name, &Index::name);
    if (renewed.id == index.id) RenewIndex(edited, &renewed);
  }

  // Gives the columns this node's versions of their collations, and rebuilds what depends on those.
  void RefreshColumns(const Table& table) {
    if (std::ranges::none_of(table.columns, HasOutdatedCollation)) return;
    if (!refreshed_.insert(table.id).second) return;
    for (Column& column : editor_.Edit(table.id)->columns) {
      if (column.type.collation) column.type.collation = Refreshed(column.type.collation);
    }
    for (const Index& index : table.indexes) {
      if (IsOutdated(table, index) || ComputesEntries(table, index)) Rebuild(table, index);
    }
    // These tables must have the same types.
    const Catalog& catalog = editor_.original();
    if (const Table* const parent = catalog.ParentOf(table)) RefreshColumns(*parent);
    for (const Table* const partition : catalog.PartitionsOf(table)) RefreshColumns(*partition);
    for (const TableId id : table.parents) RefreshColumns(*catalog.FindTable(id));
    for (const Table* const child : ChildrenOf(catalog, table)) RefreshColumns(*child);
  }

 private:
  // The primary index holds the rows.
  void MoveRows(const Table& table) {
    const Catalog& catalog = editor_.original();
    const Table* const parent =
        table.interleave_in ? catalog.FindTable(*table.interleave_in) : nullptr;
    // The keys of an interleaved table begin with those of its parent.
    if (parent != nullptr && IsOutdated(*parent, parent->primary())) return MoveRows(*parent);
    RewriteRows(editor_.Edit(table.id), &editor_);
    KeepValues(table);
  }

  // The tables that are interleaved in a rewritten one are rewritten too.
  void KeepValues(const Table& table) {
    if (std::exchange(editor_.WorkOn(table.id).keeps_values, true)) return;
    RefreshColumns(table);
    for (const Table* const child : InterleavedIn(editor_, table.id))
      KeepValues(*editor_.original().FindTable(child->id));
  }

  Editor& editor_;
  std::set<TableId> refreshed_;
};

// Whether this node has another version of the collation than one of the table's columns, or of
// its locale than one of the table's indexes.
bool DependsOnOldVersion(const Table& table, const Collation& current) {
  const auto has_old_copy = [&current](const Column& column) {
    return HasOutdatedCollation(column) && column.type.collation->IsNamedLike(current);
  };
  const auto is_locale = [&current](const KeyLibrary& library) {
    return library.kind == KeyLibrary::Kind::kCollation && library.part == current.spec().locale;
  };
  return std::ranges::any_of(table.columns, has_old_copy) ||
         std::ranges::any_of(table.indexes, [&](const Index& index) {
           return std::ranges::any_of(index.libraries, is_locale) && IsOutdated(table, index);
         });
}

void RebuildOutdated(const Table& table, Rebuilds* rebuilds) {
  rebuilds->RefreshColumns(table);
  for (const Index& index : table.indexes) {
    if (IsOutdated(table, index)) rebuilds->Rebuild(table, index);
  }
}

absl::Status RefreshDatabase(const std::string& name, Editor* editor) {
  ASSIGN_OR_RETURN(const Object* const database,
                   ResolveUnqualified(*editor, syntax::ObjectKind::kDatabase, name));
  RETURN_IF_ERROR(editor->rights().RequireOwner(*database));
  if (database->id != editor->original().scope().database) {
    return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                     .message = "REFRESH COLLATION VERSION of another database is not supported",
                     .hint = "Connect to that database."});
  }
  Rebuilds rebuilds(editor);
  for (const Table* const table : editor->original().database_objects()) {
    if (!table->temporary()) RebuildOutdated(*table, &rebuilds);
  }
  editor->Notice(editor->Changed().empty() ? "version has not changed"
                                           : "changing version to that of this node");
  return absl::OkStatus();
}

}  // namespace

// A primary key that no library encodes is rebuilt only if it is named. RunReindex() names it
// unless it has found all its keys right.
absl::Status Apply(const syntax::Reindex& written, Editor* editor) {
  // Another transaction may have dropped the table since the statement has listed it.
  const Table* const table = editor->original().FindTable(TableId(written.table));
  if (table == nullptr) return absl::OkStatus();
  Rebuilds rebuilds(editor);
  for (const Index& index : table->indexes) {
    if (!written.index.empty() && index.name != written.index) continue;
    if (OutdatedKeyColumn(*table, index) != nullptr) rebuilds.RefreshColumns(*table);
    if (&index != &table->primary() || !written.index.empty() || HasLibraryKeys(*table, index))
      rebuilds.Rebuild(*table, index);
    if (!written.verbose || (&index == &table->primary() && !HasPrimaryKey(*table))) continue;
    const bool rebuilt = editor->Find(table->id)->FindIndex(index.id) == nullptr;
    editor->Notice(absl::StrCat("index ", Quoted(index.name),
                                rebuilt ? " was reindexed" : " holds the rows and is up to date"));
    editor->result().notices.back().severity = "INFO";
  }
  return absl::OkStatus();
}

// Unlike PostgreSQL's, it also builds the indexes again.
absl::Status Apply(const syntax::RefreshCollation& written, Editor* editor) {
  if (written.of_database) return RefreshDatabase(written.name.back(), editor);
  ASSIGN_OR_RETURN(const CollationPtr named, RequireCollation(written.name, editor->catalog()));
  const CollationPtr current = Refreshed(named);
  bool changed = named->outdated() && named->spec().oid != 0;
  if (changed) {
    auto* const object = editor->Edit<CollationDefinition>(ObjectId(named->spec().oid));
    RETURN_IF_ERROR(editor->rights().RequireOwner(*object));
    object->version.clear();
  }
  Rebuilds rebuilds(editor);
  for (const Table* const table : editor->original().database_objects()) {
    if (!DependsOnOldVersion(*table, *current.get())) continue;
    RETURN_IF_ERROR(editor->rights().RequireOwner(*table));
    RebuildOutdated(*table, &rebuilds);
    changed = true;
  }
  editor->Notice(changed ? "changing version to " + current->spec().version
                         : "version has not changed");
  return absl::OkStatus();
}

void RebuildIndex(TableId table, const std::string& index, Editor* editor) {
  const Table& original = *editor->original().FindTable(table);
  Rebuilds(editor).Rebuild(original, *original.FindIndex(index));
}

void RecordLibraries(Editor* editor) {
  const bool records = editor->context().Allows(runtime::feature::kKeyLibraries);
  for (Table* const table : editor->Changed()) {
    const Table* const old = editor->original().FindTable(table->id);
    for (Index& index : table->indexes) {
      if (old != nullptr && old->FindIndex(index.id) != nullptr) continue;
      index.libraries.clear();
      if (records) index.libraries = CurrentLibrariesOf(editor->catalog(), *table, index);
    }
  }
}

}  // namespace sql::define
