#include "sql/engine/define/tables/triggers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/expression/functions/objects/trigger_text.h"

namespace sql::define {
namespace {

absl::StatusOr<const Table*> ResolveTriggerTable(const Editor& editor, const syntax::Name& name) {
  ASSIGN_OR_RETURN(const CatalogObject found, Resolve(editor, syntax::ObjectKind::kTable, name));
  RETURN_IF_ERROR(RefuseSystemObject(*found.table));
  const syntax::ObjectKind kind = KindOf(*found.table);
  if (found.index == nullptr &&
      (kind == syntax::ObjectKind::kTable || kind == syntax::ObjectKind::kView))
    return found.table;
  return Error(sqlstate::kWrongObjectType, "relation ", Quoted(name.back()),
               " cannot have triggers");
}

absl::Status UnfitForTrigger(const Table& table, std::string detail) {
  return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                   .message = absl::StrCat(Quoted(table.name), " is a ", NameOf(KindOf(table))),
                   .detail = std::move(detail)});
}

absl::Status CheckTriggerKind(const Table& table, const Trigger& trigger,
                              const syntax::CreateTrigger& written) {
  const bool instead = trigger.timing == Trigger::Timing::kInsteadOf;
  if (table.kind != Table::Kind::kView) {
    if (instead) return UnfitForTrigger(table, "Tables cannot have INSTEAD OF triggers.");
  } else if (!instead && trigger.for_each_row) {
    return UnfitForTrigger(table, "Views cannot have row-level BEFORE or AFTER triggers.");
  } else if (trigger.Has(Trigger::kTruncate)) {
    return UnfitForTrigger(table, "Views cannot have TRUNCATE triggers.");
  }
  const char* refusal = nullptr;
  if (trigger.for_each_row && trigger.Has(Trigger::kTruncate)) {
    refusal = "TRUNCATE FOR EACH ROW triggers are not supported";
  } else if (instead && !trigger.for_each_row) {
    refusal = "INSTEAD OF triggers must be FOR EACH ROW";
  } else if (instead && !written.condition_text.empty()) {
    refusal = "INSTEAD OF triggers cannot have WHEN conditions";
  } else if (instead && !written.columns.empty()) {
    refusal = "INSTEAD OF triggers cannot have column lists";
  }
  return refusal != nullptr ? Error(sqlstate::kFeatureNotSupported, refusal) : absl::OkStatus();
}

absl::Status DefineTransitionTables(const Table& table, const syntax::CreateTrigger& written,
                                    Trigger* trigger) {
  constexpr const char* kInvalid = sqlstate::kInvalidObjectDefinition;
  constexpr const char* kRefused = sqlstate::kFeatureNotSupported;
  if (written.transition_tables.empty()) return absl::OkStatus();
  if (table.kind == Table::Kind::kView)
    return UnfitForTrigger(table, "Triggers on views cannot have transition tables.");
  if (trigger->for_each_row && (table.partitioning || table.partition || !table.parents.empty())) {
    return Error(kRefused, "ROW triggers with transition tables are not supported on ",
                 table.partitioning ? "partitioned tables"
                 : table.partition  ? "partitions"
                                    : "inheritance children");
  }
  if (trigger->timing != Trigger::Timing::kAfter)
    return Error(kInvalid, "transition table name can only be specified for an AFTER trigger");
  if (trigger->Has(Trigger::kTruncate))
    return Error(kRefused, "TRUNCATE triggers with transition tables are not supported");
  constexpr char kCannot[] = "transition tables cannot be specified for triggers with ";
  if ((trigger->events & (trigger->events - 1)) != 0)
    return Error(kRefused, kCannot, "more than one event");
  if (!written.columns.empty()) return Error(kRefused, kCannot, "column lists");
  for (const auto& [name, is_new] : written.transition_tables) {
    const char* const which = is_new ? "NEW TABLE" : "OLD TABLE";
    if (trigger->Has(is_new ? Trigger::kDelete : Trigger::kInsert)) {
      return Error(kInvalid, which, " can only be specified for ",
                   is_new ? "an INSERT" : "a DELETE", " or UPDATE trigger");
    }
    if (!std::exchange(is_new ? trigger->new_table : trigger->old_table, name).empty())
      return Error(kInvalid, which, " cannot be specified multiple times");
  }
  if (trigger->old_table != trigger->new_table) return absl::OkStatus();
  return Error(kInvalid, "OLD TABLE name and NEW TABLE name cannot be the same");
}

absl::Status CheckColumnOfCondition(const Table& table, const Trigger& trigger,
                                    const syntax::ColumnKey& key) {
  constexpr const char* kInvalid = sqlstate::kInvalidObjectDefinition;
  constexpr char kCannot[] = " trigger's WHEN condition cannot reference ";
  const bool is_new = key.range == Trigger::kNewRange;
  if (!trigger.for_each_row) return Error(kInvalid, "statement", kCannot, "column values");
  if (const Trigger::Event event = is_new ? Trigger::kDelete : Trigger::kInsert; trigger.Has(event))
    return Error(kInvalid, KeywordOf(event), kCannot, is_new ? "NEW" : "OLD", " values");
  if (!is_new || trigger.timing != Trigger::Timing::kBefore) return absl::OkStatus();
  const bool whole_row = key.column == syntax::ColumnKey::kWholeRow;
  for (const Column& column : table.columns) {
    if (column.hidden || !column.generated() || (!whole_row && column.id.value() != key.column))
      continue;
    return SqlError(
        {.sqlstate = kInvalid,
         .message = absl::StrCat("BEFORE", kCannot, "NEW generated columns"),
         .detail = whole_row
                       ? "A whole-row reference is used and the table contains generated columns."
                       : absl::StrCat("Column ", Quoted(column.name), " is a generated column.")});
  }
  return absl::OkStatus();
}

absl::Status DefineTriggerCondition(const Editor& editor, const Table& table,
                                    const std::string& text, Trigger* trigger) {
  if (text.empty()) return absl::OkStatus();
  absl::StatusOr<ResolvedCondition> resolved =
      ResolveTriggerCondition(SourceOf(editor), text, table);
  if (!resolved.ok()) return Relocated(resolved.status(), -1);
  for (const syntax::ColumnKey& key : resolved->columns)
    RETURN_IF_ERROR(CheckColumnOfCondition(table, *trigger, key));
  trigger->condition = std::move(resolved->definition);
  return absl::OkStatus();
}

// Whether a name in `schema`, or on the path if that is empty, means the built-in function.
// `routine` is the user's function that it would mean otherwise, or null.
bool NamesBuiltInTrigger(const Catalog& catalog, const std::string& schema,
                         const Function& built_in, const Routine* routine) {
  const std::string home(SchemaOfMember(catalog, built_in.extension));
  if (!schema.empty()) return schema == home;
  const std::vector<std::string>& path = catalog.lookup_path();
  const auto rival = routine != nullptr ? std::ranges::find(path, routine->schema) : path.end();
  return home == "pg_catalog" || std::find(path.begin(), rival, home) != rival;
}

absl::Status DefineTriggerFunction(const Editor& editor, const syntax::Name& name,
                                   Trigger* trigger) {
  const Catalog& catalog = editor.original();
  std::string schema;
  if (name.size() > 1) {
    ASSIGN_OR_RETURN(
        const Object* const found,
        ResolveUnqualified(editor, syntax::ObjectKind::kSchema, name[name.size() - 2]));
    schema = found->name;
    RETURN_IF_ERROR(Rights(catalog).RequireOnSchema(schema, privilege::kUsage));
  }
  const std::string written = absl::StrJoin(name, ".");
  const Function* const built_in = FindBuiltInWithoutInputs(catalog, name.back());
  const Routine* const routine = FindRoutineWithoutInputs(catalog, schema, name.back());
  if (built_in != nullptr && NamesBuiltInTrigger(catalog, schema, *built_in, routine)) {
    trigger->built_in_function = built_in->name;
    if (const Object* const extension = CreatedExtension(catalog, built_in->extension))
      trigger->function = extension->id;
    if (built_in->returns_trigger) return absl::OkStatus();
  } else if (routine != nullptr) {
    RETURN_IF_ERROR(Rights(catalog).Require(*routine, privilege::kExecute));
    trigger->function = routine->id;
    if (routine->result == pseudo_type::kTrigger) return absl::OkStatus();
  } else {
    return Error(sqlstate::kUndefinedFunction, "function ", written, "() does not exist");
  }
  return Error(sqlstate::kInvalidObjectDefinition, "function ", written,
               " must return type trigger");
}

absl::StatusOr<Trigger> DefineTrigger(const Editor& editor, const Table& table,
                                      const syntax::CreateTrigger& written) {
  Trigger trigger{.name = written.name,
                  .timing = static_cast<Trigger::Timing>(written.timing),
                  .events = written.events,
                  .for_each_row = written.for_each_row,
                  .arguments = written.arguments,
                  .constraint = written.constraint};
  if (written.deferrable) trigger.deferral = Deferral::kInitiallyImmediate;
  if (written.initially_deferred) trigger.deferral = Deferral::kInitiallyDeferred;
  const Rights rights(editor.original());
  RETURN_IF_ERROR(CheckTriggerKind(table, trigger, written));
  // Each partition gets a copy of a row trigger, which also fires for the partition's own writers.
  for (const Table* holder : trigger.for_each_row ? TreeOf(editor, table) : std::vector{&table})
    RETURN_IF_ERROR(rights.Require(*holder, privilege::kTrigger));
  if (!written.from_table.empty()) {
    ASSIGN_OR_RETURN(const Table* const from, ResolveTriggerTable(editor, written.from_table));
    RETURN_IF_ERROR(rights.Require(*from, privilege::kTrigger));
    trigger.from_table = from->id;
  }
  RETURN_IF_ERROR(DefineTransitionTables(table, written, &trigger));
  RETURN_IF_ERROR(DefineTriggerCondition(editor, table, written.condition_text, &trigger));
  RETURN_IF_ERROR(DefineTriggerFunction(editor, written.function, &trigger));
  for (const std::string& name : written.columns) {
    ASSIGN_OR_RETURN(const size_t position, RequireColumn(table, name));
    if (std::ranges::count(trigger.columns, table.columns[position].id) > 0)
      return Error(sqlstate::kDuplicateColumn, "column ", Quoted(name),
                   " specified more than once");
    trigger.columns.push_back(table.columns[position].id);
  }
  return trigger;
}

absl::Status TriggerExists(const Table& table, const std::string& name, const char* how) {
  return Error(sqlstate::kDuplicateObject, "trigger ", Quoted(name), " for relation ",
               Quoted(table.name), " ", how);
}

// Returns the table and the partitions that have copies of its trigger.
std::vector<const Table*> HoldersOf(const Editor& editor, const Table& table,
                                    const std::string& name) {
  return table.FindTrigger(name)->for_each_row ? TreeOf(editor, table) : std::vector{&table};
}

absl::Status InheritTrigger(const Table& parent, const Trigger& original, bool replace,
                            Table* partition, Editor* editor);

// Adds or replaces a trigger, in the table and in its partitions.
absl::Status PutTrigger(Trigger trigger, bool replace, Table* table, Editor* editor) {
  const std::string name = trigger.name;
  auto place = std::ranges::lower_bound(table->triggers, name, {}, &Trigger::name);
  if (place == table->triggers.end() || place->name != name) {
    if (trigger.constraint) RETURN_IF_ERROR(CheckConstraintNameFree(*table, name));
    place = table->triggers.insert(place, std::move(trigger));
  } else {
    if (!replace) return TriggerExists(*table, name, "already exists");
    if (place->inherited && !trigger.inherited)
      return TriggerExists(*table, name, "is an internal or a child trigger");
    if (place->constraint) return TriggerExists(*table, name, "is a constraint trigger");
    for (const Table* holder : HoldersOf(*editor, *table, name)) {
      if (holder != table && !trigger.for_each_row)
        std::erase_if(editor->Edit(holder->id)->triggers,
                      [&name](const Trigger& copy) { return copy.name == name; });
    }
    trigger.oid = place->oid;
    *place = std::move(trigger);
  }
  const auto inherit = [&](Table* partition) {
    return InheritTrigger(*table, *place, replace, partition, editor);
  };
  for (const Table* partition : PartitionsOf(*editor, *table))
    RETURN_IF_ERROR(editor->EditInStep(partition->id, inherit));
  return absl::OkStatus();
}

absl::Status InheritTrigger(const Table& parent, const Trigger& original, bool replace,
                            Table* partition, Editor* editor) {
  if (!original.for_each_row) return absl::OkStatus();
  Trigger copy = original;
  copy.oid = 0;
  copy.inherited = true;
  for (ColumnId& column : copy.columns) {
    const std::string& name = parent.columns[*parent.FindColumn(column)].name;
    column = partition->columns[*partition->FindColumn(name)].id;
  }
  const std::string condition =
      ShownTriggerCondition(DisplayFor(editor->session()), parent, original);
  RETURN_IF_ERROR(DefineTriggerCondition(*editor, *partition, condition, &copy));
  return PutTrigger(std::move(copy), replace, partition, editor);
}

void SetForeignKeyTriggers(bool enabled, Table* table, Editor* editor) {
  for (ForeignKey& key : table->foreign_keys) key.referencing_side_enabled = enabled;
  const auto references_table = [table](const ForeignKey& key) {
    return key.referenced_table == table->id;
  };
  for (const Table* other : editor->UsersOf(table->id)) {
    if (std::ranges::none_of(other->foreign_keys, references_table)) continue;
    Table* const child = editor->Edit(other->id);
    for (ForeignKey& key : child->foreign_keys) {
      if (references_table(key)) key.referenced_side_enabled = enabled;
    }
  }
}

}  // namespace

absl::Status RequireTrigger(const Table& table, const std::string& name) {
  if (table.FindTrigger(name) != nullptr) return absl::OkStatus();
  return Error(sqlstate::kUndefinedObject, "trigger ", Quoted(name), " for table ",
               Quoted(table.name), " does not exist");
}

absl::Status RenameTriggerOf(const std::string& from, const std::string& to, Table* table) {
  RETURN_IF_ERROR(RequireTrigger(*table, from));
  if (from == to) return absl::OkStatus();
  if (table->FindTrigger(to) != nullptr) return TriggerExists(*table, to, "already exists");
  Trigger& trigger = *std::ranges::find(table->triggers, from, &Trigger::name);
  if (trigger.constraint) {
    RETURN_IF_ERROR(CheckConstraintNameFree(*table, to));
    MoveComment(CommentOn::kConstraint, from, to, table);
  }
  MoveComment(CommentOn::kTrigger, from, to, table);
  trigger.name = to;
  std::ranges::sort(table->triggers, {}, &Trigger::name);
  return absl::OkStatus();
}

absl::Status Apply(const syntax::CreateTrigger& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Table* const found, ResolveTriggerTable(*editor, written.table));
  ASSIGN_OR_RETURN(Trigger trigger, DefineTrigger(*editor, *found, written));
  return PutTrigger(std::move(trigger), written.replace, editor->Edit(found->id), editor);
}

absl::Status InheritTriggers(const Table& parent, Table* partition, Editor* editor) {
  for (const Trigger& own : partition->triggers) {
    if (!own.for_each_row || (own.old_table.empty() && own.new_table.empty())) continue;
    return SqlError(
        {.sqlstate = sqlstate::kFeatureNotSupported,
         .message = absl::StrCat("trigger ", Quoted(own.name), " prevents table ",
                                 Quoted(partition->name), " from becoming a partition"),
         .detail = "ROW triggers with transition tables are not supported on partitions."});
  }
  for (const Trigger& original : parent.triggers)
    RETURN_IF_ERROR(InheritTrigger(parent, original, /*replace=*/false, partition, editor));
  return absl::OkStatus();
}

void DropInheritedTriggers(const Table& parent, const Table& partition, Editor* editor) {
  const auto is_copy = [&parent](const Trigger& trigger) {
    const Trigger* const original = parent.FindTrigger(trigger.name);
    return original != nullptr && original->for_each_row;
  };
  for (const Table* each : TreeOf(*editor, partition))
    std::erase_if(editor->Edit(each->id)->triggers, is_copy);
}

absl::Status Apply(const syntax::RenameTrigger& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Table* const table, ResolveTriggerTable(*editor, written.table));
  RETURN_IF_ERROR(Rights(editor->original()).RequireOwner(*table));
  RETURN_IF_ERROR(RequireTrigger(*table, written.from));
  if (table->FindTrigger(written.from)->inherited) {
    return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                     .message = absl::StrCat("cannot rename trigger ", Quoted(written.from),
                                             " on table ", Quoted(table->name)),
                     .hint = absl::StrCat("Rename the trigger on the partitioned table ",
                                          Quoted(ParentOf(*editor, *table)->name), " instead.")});
  }
  for (const Table* holder : HoldersOf(*editor, *table, written.from))
    RETURN_IF_ERROR(RenameTriggerOf(written.from, written.to, editor->Edit(holder->id)));
  return absl::OkStatus();
}

absl::Status Apply(const syntax::DropTrigger& written, Editor* editor) {
  const absl::StatusOr<CatalogObject> found =
      Resolve(*editor, syntax::ObjectKind::kTable, written.table);
  if (!found.ok()) return editor->SkipIf(written.if_exists, found.status());
  absl::Status exists = RequireTrigger(*found->table, written.name);
  if (!exists.ok() && !written.if_exists) return exists;
  if (!exists.ok()) {
    editor->Skip(absl::StrCat("trigger ", Quoted(written.name), " for relation ",
                              Quoted(absl::StrJoin(written.table, ".")), " does not exist"));
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(Rights(editor->original()).RequireOwner(*found->table));
  if (found->table->FindTrigger(written.name)->inherited) {
    const std::string original = absl::StrCat("trigger ", written.name, " on table ",
                                              ParentOf(*editor, *found->table)->name);
    return SqlError(
        {.sqlstate = sqlstate::kDependentObjects,
         .message = absl::StrCat("cannot drop trigger ", written.name, " on table ",
                                 found->table->name, " because ", original, " requires it"),
         .hint = absl::StrCat("You can drop ", original, " instead.")});
  }
  for (const Table* holder : HoldersOf(*editor, *found->table, written.name)) {
    std::erase_if(editor->Edit(holder->id)->triggers,
                  [&written](const Trigger& trigger) { return trigger.name == written.name; });
  }
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::SetTriggers& action, Table* table, Editor* editor) {
  const auto enabled = static_cast<Trigger::Enabled>(action.mode);
  if (!action.name.empty()) RETURN_IF_ERROR(RequireTrigger(*table, action.name));
  for (Trigger& trigger : table->triggers) {
    if (action.name.empty() || trigger.name == action.name) trigger.enabled = enabled;
  }
  if (!action.all) return absl::OkStatus();
  if (!table->foreign_keys.empty() || !editor->original().ReferencesTo(table->id).empty()) {
    RETURN_IF_ERROR(Rights(editor->original())
                        .RequireSuperuser("enable or disable the triggers of foreign keys"));
  }
  SetForeignKeyTriggers(enabled != Trigger::Enabled::kNever, table, editor);
  return absl::OkStatus();
}

}  // namespace sql::define
