#include "sql/engine/define/tables/interleaving.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/partition_map.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/bucketing.h"
#include "sql/engine/define/tables/constraints.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/inherited_parts.h"
#include "sql/engine/define/tables/partitions.h"

namespace sql::define {
namespace {

// The name is looked up in the table's own schema first.
absl::StatusOr<const Table*> FindInterleaveParent(const Editor& editor, const Table& table,
                                                  const std::string& written) {
  syntax::Name name = {written};
  if (editor.original().FindTable(table.schema, written) != nullptr) {
    name.insert(name.begin(), table.schema);
  }
  return Require(editor, syntax::ObjectKind::kTable, name);
}

absl::Status CannotInterleave(const std::string& what, const Table& parent, std::string hint) {
  return SqlError({.sqlstate = sqlstate::kInvalidTableDefinition,
                   .message = absl::StrCat(what, " cannot be interleaved in ", Quoted(parent.name)),
                   .hint = std::move(hint)});
}

bool ExtendsPrimaryKey(const Table& table, const Table& parent) {
  const std::vector<IndexColumn>& own = table.primary().columns;
  const std::vector<IndexColumn>& theirs = parent.primary().columns;
  bool fits = &parent != &table && parent.temporary() == table.temporary() &&
              own.size() >= theirs.size() && HasPrimaryKey(parent);
  for (size_t i = 0; fits && i < theirs.size(); ++i) {
    fits = table.columns[own[i].column].type == parent.columns[theirs[i].column].type;
  }
  return fits;
}

bool Follows(const Table& table) { return table.partitioning && table.interleave_in; }

// --- Partitions ---

// Leaves room in a generated name for the name of the table.
constexpr size_t kLabelBytesMax = 40;

// Returns the partition key of `parent` in the columns of `table`. The parent's primary key has all
// of its columns.
syntax::PartitionKey PartitionKeyLike(const Table& parent, const Table& table) {
  syntax::PartitionKey key;
  key.strategy = static_cast<decltype(key.strategy)>(parent.partitioning->strategy);
  const std::vector<IndexColumn>& theirs = parent.primary().columns;
  for (const size_t column : PartitionKeyColumns(parent)) {
    const auto place = std::ranges::find(theirs, column, &IndexColumn::column) - theirs.begin();
    key.columns.emplace_back().column =
        table.columns[table.primary().columns[static_cast<size_t>(place)].column].name;
  }
  return key;
}

// For orders, the partition customers_eu gives orders_eu, and europe gives orders_europe.
std::string NameOfFollower(const Editor& editor, const Table& table, const Table& followed) {
  const std::string prefix = ParentOf(editor, followed)->name + "_";
  const std::string label(absl::StripPrefix(followed.name, prefix));
  return MakeName(editor, table, {}, label.size() > kLabelBytesMax ? "part" : label);
}

absl::Status FollowPartitions(const Table& parent, Table* table, Editor* editor);

// Creates the partition of `table` that is interleaved in `followed`.
absl::StatusOr<Table*> CreateFollower(const Table& table, const Table& followed, Editor* editor) {
  RETURN_IF_ERROR(RefuseRowsInBuckets(followed, "interleave_in"));
  const std::string name = NameOfFollower(*editor, table, followed);
  RETURN_IF_ERROR(CheckTypeNameFree(*editor, table.schema, name));
  ASSIGN_OR_RETURN(Table* const partition,
                   editor->Create(Table::Kind::kStored, table.schema, name));
  partition->owner = table.owner;
  partition->on_commit = table.on_commit;
  partition->interleave_in = followed.id;
  JoinPartitions(table, *followed.partition, partition, editor);
  RETURN_IF_ERROR(InheritColumns(table, partition, editor));
  RETURN_IF_ERROR(InheritPrimaryKey(table, partition, editor));
  RETURN_IF_ERROR(InheritConstraints(table, partition, editor));
  if (followed.partitioning) RETURN_IF_ERROR(FollowPartitions(followed, partition, editor));
  return partition;
}

// Gives a new table the partition key and the partitions of `parent`.
absl::Status FollowPartitions(const Table& parent, Table* table, Editor* editor) {
  RETURN_IF_ERROR(DefinePartitionKey(PartitionKeyLike(parent, *table), table, editor));
  for (const Index& index : table->indexes)
    RETURN_IF_ERROR(CheckCoversPartitionKey(*table, index, &index == &table->primary()));
  for (const Table* followed : PartitionsOf(*editor, parent)) {
    RETURN_IF_ERROR(
        editor->InStep([&] { return CreateFollower(*table, *followed, editor).status(); }));
  }
  return absl::OkStatus();
}

// --- The parent key ---

// Declares the parent key, or makes it of a foreign key that the statement has declared.
absl::Status EnsureParentKey(const Table& parent, Table* table, Editor* editor) {
  const auto is_candidate = [&](const ForeignKey& key) {
    return ReferencesFollowedTable(*editor, *table, key);
  };
  if (std::ranges::none_of(table->foreign_keys, is_candidate)) {
    syntax::Constraint written;
    written.kind = syntax::Constraint::Kind::kForeignKey;
    written.referenced_table = {parent.schema, parent.name};
    for (size_t i = 0; i < parent.primary().columns.size(); ++i)
      written.columns.push_back(table->columns[table->primary().columns[i].column].name);
    RETURN_IF_ERROR(AddConstraint(written, table, editor));
  }
  for (ForeignKey& key : table->foreign_keys) {
    if (!is_candidate(key) || key.on_update == ForeignKey::Action::kCascade) continue;
    const auto is_generated = [table](size_t column) { return table->columns[column].generated(); };
    if (key.on_update != ForeignKey::Action::kNoAction ||
        std::ranges::any_of(table->PositionsOf(key.columns), is_generated)) {
      return CannotInterleave("table " + Quoted(table->name), parent,
                              absl::StrCat("Its rows move with their parent row, so foreign key ",
                                           Quoted(key.name), " must allow ON UPDATE CASCADE."));
    }
    key.on_update = ForeignKey::Action::kCascade;
    editor->Notice(absl::StrCat("rows of ", Quoted(table->name), " move with their row in ",
                                Quoted(parent.name), ": foreign key ", Quoted(key.name),
                                " has ON UPDATE CASCADE"));
  }
  return absl::OkStatus();
}

bool HasParentKey(const Editor& editor, const Table& table) {
  return std::ranges::any_of(table.foreign_keys, [&](const ForeignKey& key) {
    return key.on_update == ForeignKey::Action::kCascade &&
           ReferencesFollowedTable(editor, table, key);
  });
}

// Points a foreign key and its copies to `parent`, a former partition of the referenced table.
void Retarget(const Table& parent, ForeignKey* key, const Table& table, Editor* editor) {
  const Table& former = *editor->Find(key->referenced_table);
  for (ColumnId& column : key->referenced_columns) {
    const std::string& name = former.columns[*former.FindColumn(column)].name;
    column = parent.columns[*parent.FindColumn(name)].id;
  }
  key->referenced_table = parent.id;
  for (const Table* below : PartitionsOf(*editor, table)) {
    for (ForeignKey& copy : editor->Edit(below->id)->foreign_keys) {
      if (copy.parent == key->name) Retarget(parent, &copy, *below, editor);
    }
  }
}

// Whether the key joins the start of the table's primary key to the whole of `parent`'s.
bool JoinsPrimaryKeys(const Table& table, const ForeignKey& key, const Table& parent) {
  const std::vector<IndexColumn>& theirs = parent.primary().columns;
  if (key.columns.size() != theirs.size()) return false;
  for (size_t i = 0; i < theirs.size(); ++i) {
    const ColumnId own = table.columns[table.primary().columns[i].column].id;
    const auto place = std::ranges::find(key.columns, own);
    if (place == key.columns.end() ||
        key.referenced_columns[static_cast<size_t>(place - key.columns.begin())] !=
            parent.columns[theirs[i].column].id) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::vector<const Table*> InterleavedIn(const Editor& editor, TableId table) {
  std::vector<const Table*> objects = editor.UsersOf(table);
  std::erase_if(objects, [table](const Table* object) { return object->interleave_in != table; });
  return objects;
}

absl::Status InterleaveTable(const Editor& editor, const std::string& parent_name, Table* table) {
  ASSIGN_OR_RETURN(const Table* const parent, FindInterleaveParent(editor, *table, parent_name));
  const std::string what = "table " + Quoted(table->name);
  if (table->partition || table->partitioning) {
    return CannotInterleave(what, *parent,
                            "An interleaved table gets the partitions of its parent, so it takes "
                            "neither PARTITION BY nor PARTITION OF.");
  }
  if (const Table* const whole = ParentOf(editor, *parent)) {
    return CannotInterleave(what, *parent,
                            "Interleave it in the partitioned table " + Quoted(whole->name) + ".");
  }
  RETURN_IF_ERROR(editor.rights().RequireOwner(*parent));
  if (!ExtendsPrimaryKey(*table, *parent) || (parent->partitioning && !HasPrimaryKey(*table))) {
    return CannotInterleave(
        what, *parent,
        "Its primary key has to begin with columns of the same types as the other's.");
  }
  RETURN_IF_ERROR(RefuseRowsInBuckets(*table, "interleave_in"));
  RETURN_IF_ERROR(RefuseRowsInBuckets(*parent, "interleave_in"));
  table->interleave_in = parent->id;
  return absl::OkStatus();
}

absl::Status FollowParent(Table* table, Editor* editor) {
  const Table& parent = *editor->Find(*table->interleave_in);
  if (!parent.partitioning) return absl::OkStatus();
  if (std::ranges::any_of(table->checks, &Check::no_inherit)) {
    return CannotInterleave("table " + Quoted(table->name), parent,
                            "Its partitions must inherit all of its checks.");
  }
  RETURN_IF_ERROR(EnsureParentKey(parent, table, editor));
  return FollowPartitions(parent, table, editor);
}

absl::Status InterleaveIndex(const Editor& editor, const std::string& ancestor_name,
                             const Table& table, Index* index) {
  ASSIGN_OR_RETURN(const Table* const named, FindInterleaveParent(editor, table, ancestor_name));
  const std::string what = "an index of " + Quoted(table.name);
  const Table* ancestor = &table;
  do {
    if (!ancestor->interleave_in) {
      return CannotInterleave(what, *named,
                              "Name a table in which the indexed table is interleaved.");
    }
    ancestor = editor.Find(*ancestor->interleave_in);
    ++index->interleave_depth;
  } while (ancestor->id != named->id);
  if (index->method != IndexMethod::kBtree || index->excludes())
    return NotSupported("interleave_in with an exclusion constraint or a method other than btree");
  const size_t shared = ancestor->primary().columns.size();
  for (size_t i = 0; i < shared; ++i) {
    const IndexColumn& wanted = table.primary().columns[i];
    if (i < index->columns.size() && index->columns[i].column == wanted.column &&
        index->columns[i].order == wanted.order) {
      continue;
    }
    return CannotInterleave(
        what, *named,
        absl::StrCat("Its column ", i + 1, " has to be ", Quoted(table.columns[wanted.column].name),
                     ", in ascending order as in the primary key."));
  }
  return absl::OkStatus();
}

absl::Status AddFollowingPartitions(const Table& partition, Editor* editor) {
  for (const Table* table : InterleavedIn(*editor, partition.partition->parent)) {
    if (!Follows(*table)) continue;
    ASSIGN_OR_RETURN(const Table* const follower, CreateFollower(*table, partition, editor));
    RETURN_IF_ERROR(AddFollowingPartitions(*follower, editor));
  }
  return absl::OkStatus();
}

void DetachFollowingPartitions(const Table& parent, const Table& partition, Editor* editor) {
  for (const Table* each : InterleavedIn(*editor, partition.id)) {
    const Table* const table = ParentOf(*editor, *each);
    if (table == nullptr || table->interleave_in != parent.id) continue;
    Table* const follower = editor->Edit(each->id);
    for (ForeignKey& key : follower->foreign_keys) {
      if (ReferencesFollowedTable(*editor, *follower, key))
        Retarget(partition, &key, *follower, editor);
    }
    LeavePartitions(*table, follower, editor);
  }
}

absl::Status CheckPartitionsMayChange(const Editor& editor, const Table& table) {
  if (!Follows(table)) return absl::OkStatus();
  const Table* root = &table;
  while (root->interleave_in) root = editor.Find(*root->interleave_in);
  return SqlError(
      {.sqlstate = sqlstate::kWrongObjectType,
       .message = "cannot change the partitions of interleaved table " + Quoted(table.name),
       .hint = "They follow the partitions of " + Quoted(root->name) + ". Change those."});
}

bool ReferencesFollowedTable(const Editor& editor, const Table& table, const ForeignKey& key) {
  // The copy that a partition has of the key references what the original does.
  const Table* whole = &table;
  while (whole != nullptr && whole->interleave_in != key.referenced_table)
    whole = ParentOf(editor, *whole);
  if (whole == nullptr) return false;
  const Table& parent = *editor.Find(key.referenced_table);
  return parent.partitioning && JoinsPrimaryKeys(table, key, parent);
}

absl::Status CheckFollowers(Editor* editor) {
  for (const Table* table : editor->Changed()) {
    const Table* const old = editor->original().FindTable(table->id);
    if (old == nullptr || table->partition || !Follows(*table) || HasParentKey(*editor, *table) ||
        !HasParentKey(*editor, *old)) {
      continue;
    }
    return SqlError(
        {.sqlstate = sqlstate::kDependentObjects,
         .message = absl::StrCat("cannot drop the foreign key that moves the rows of ",
                                 Quoted(table->name), " with their parent row"),
         .hint = "Add another one with ON UPDATE CASCADE first, or in the same statement."});
  }
  for (const TableId id : editor->removed()) {
    const Table* const old = editor->original().FindTable(id);
    if (old == nullptr || !old->partition || !old->interleave_in) continue;
    const Table* const followed = editor->Find(*old->interleave_in);
    if (followed == nullptr || editor->Find(old->partition->parent) == nullptr) continue;
    return SqlError({.sqlstate = sqlstate::kDependentObjects,
                     .message = absl::StrCat("cannot drop table ", old->name, " because table ",
                                             followed->name, " requires it"),
                     .hint = absl::StrCat("You can truncate it, or drop table ", followed->name,
                                          " with CASCADE.")});
  }
  return absl::OkStatus();
}

}  // namespace sql::define
