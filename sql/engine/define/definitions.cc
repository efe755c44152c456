#include "sql/engine/define/definitions.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/user_types.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/definitions/definition_level.h"

namespace sql::define {
namespace {

struct PlacedDefinition {
  DefinitionKind kind;
  std::string name;
  const Definition* definition;
};

std::vector<PlacedDefinition> DefinitionsOf(const Table& table) {
  std::vector<PlacedDefinition> all;
  ForEachDefinition(table, [&all](DefinitionKind kind, const std::string& name,
                                  const Definition& each) { all.push_back({kind, name, &each}); });
  return all;
}

// Notes the level that the definition needs, and returns it.
absl::StatusOr<runtime::Level> NoteNeed(const Table& table, const PlacedDefinition& placed,
                                        Editor* editor) {
  ASSIGN_OR_RETURN(const LevelNeed need,
                   NeedOfDefinition(editor->catalog(), *placed.definition,
                                    PlaceOf(table, placed.kind, placed.name)));
  editor->result().need.Add(need.level, need.what + " in a definition");
  return need.level;
}

// Returns the text that a node of level 1 needs. If there is none, it notes that the statement
// needs level 2, and returns an empty text.
absl::StatusOr<std::string> TextForLevel1(const Table& table, const PlacedDefinition& placed,
                                          Editor* editor) {
  const auto& [kind, name, definition] = placed;
  if (kind == DefinitionKind::kTrigger) return "";  // A trigger needs level 2 itself.
  const Catalog& catalog = editor->catalog();
  ASSIGN_OR_RETURN(const syntax::Tree tree, OpenTree(catalog, *definition));
  std::string text = PortableText(catalog, &table, tree);
  if (text == definition->text) return text;
  ASSIGN_OR_RETURN(const runtime::Level level, NoteNeed(table, placed, editor));
  if (level > runtime::Level::k1) return "";
  if (ResolveRecordedText(catalog, table, kind, name, text).ok()) return text;
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  editor->result().need.Add(runtime::feature::kDefinitionTrees.level,
                            "what text cannot express in a definition");
  return "";
}

// Whether the table had this definition before the statement.
bool IsUnchanged(const Table& table, const PlacedDefinition& placed, const Editor& editor) {
  const Table* const old = editor.original().FindTable(table.id);
  return old != nullptr &&
         std::ranges::any_of(DefinitionsOf(*old), [&](const PlacedDefinition& one) {
           return one.definition->tree == placed.definition->tree;
         });
}

// Returns null if the expression calls none.
const Function* FunctionThatReadsRoles(const Expression& expression) {
  const Call* const call = std::get_if<Call>(&expression.node);
  if (call != nullptr && call->function->Has(kReadsRoles)) return call->function;
  for (const ExpressionPtr& part : PartsOf(expression)) {
    if (const Function* const function = FunctionThatReadsRoles(*part)) return function;
  }
  return nullptr;
}

absl::StatusOr<StoredExpression> StoreWithSource(const DefinitionSource& source,
                                                 const std::string& text, const Table* table,
                                                 const Type& type) {
  absl::StatusOr<Definition> definition = ResolveExpression(source, text, table, type);
  if (!definition.ok()) return Relocated(definition.status(), -1);
  ASSIGN_OR_RETURN(ExpressionPtr bound,
                   BindTableExpression(*source.catalog, *definition, table, type));
  // Index builds and rewrites evaluate it outside a query, which would load them.
  if (const Function* const function = FunctionThatReadsRoles(*bound))
    return NotSupported(function->name + "() in a default or a check constraint");
  return StoredExpression{*std::move(definition), std::move(bound)};
}

}  // namespace

DefinitionSource SourceOf(const Editor& editor) {
  return {.catalog = &editor.catalog(),
          .session = &editor.session(),
          .find_relation =
              [&editor](const syntax::Name& name) {
                return Resolve(editor, syntax::ObjectKind::kTable, name);
              },
          .former_types = editor.context().level < SinceOf(TypeId::kPgLsn)
                              ? DefinitionSource::FormerTypes::kIfPossible
                              : DefinitionSource::FormerTypes::kNo};
}

bool StoredExpression::immutable() const { return VolatilityOf(*bound) == Volatility::kImmutable; }

absl::StatusOr<StoredExpression> StoreExpression(const Editor& editor, const std::string& text,
                                                 const Table* table, const Type& type) {
  return StoreWithSource(SourceOf(editor), text, table, type);
}

absl::StatusOr<std::string> ExpressionText(const Editor& editor, const Table& table,
                                           const Definition& expression) {
  if (!expression.resolved()) return expression.text;
  ASSIGN_OR_RETURN(const syntax::Tree tree, OpenTree(editor.catalog(), expression));
  return PortableText(editor.catalog(), &table, tree);
}

absl::StatusOr<Definition> UnresolvedCopy(const Editor& editor, const Table& table,
                                          const Definition& expression) {
  if (!expression.resolved()) return expression;
  ASSIGN_OR_RETURN(std::string text, ExpressionText(editor, table, expression));
  return Definition{.text = std::move(text), .original = std::make_shared<Definition>(expression)};
}

absl::StatusOr<StoredExpression> StoreCopy(const Editor& editor, const Table& from,
                                           const Definition& expression, const Table& to,
                                           const Type& type) {
  ASSIGN_OR_RETURN(const Definition copy, UnresolvedCopy(editor, from, expression));
  DefinitionSource source = SourceOf(editor);
  source.original = copy.original.get();
  absl::StatusOr<StoredExpression> stored = StoreWithSource(source, copy.text, &to, type);
  const bool misfits = HasState(stored.status(), sqlstate::kUndefinedFunction) ||
                       HasState(stored.status(), sqlstate::kCannotCoerce) ||
                       HasState(stored.status(), sqlstate::kDatatypeMismatch);
  if (!misfits || source.original == nullptr) return stored;
  return StoreExpression(editor, copy.text, &to, type);
}

std::vector<const Column*> ColumnsIn(const Table& table, const Definition& expression) {
  std::vector<const Column*> columns;
  for (const Column& column : table.columns) {
    if (expression.Reads(table.id, column.id)) columns.push_back(&column);
  }
  return columns;
}

absl::Status CheckDependentDefinitions(Editor* editor) {
  std::set<TableId> users;
  for (const Table* object : editor->Changed()) {
    const Table* const old = editor->original().FindTable(object->id);
    if (old == nullptr || !DefinesType(*object) || TypeDefinedBy(*old) == TypeDefinedBy(*object))
      continue;
    for (const Table* user : editor->UsersOf(object->id)) users.insert(user->id);
  }
  if (!users.empty()) editor->Publish();
  for (const TableId id : users) {
    const Table& user = *editor->Find(id);
    for (const auto& [kind, name, definition] : DefinitionsOf(user)) {
      if (!definition->resolved()) continue;
      const absl::StatusOr<syntax::Tree> tree = OpenTree(editor->catalog(), *definition);
      Binding binding(editor->catalog(), {});
      const absl::Status bound =
          tree.ok() ? BindDefinition(&binding, *tree, PlaceOf(user, kind, name)) : tree.status();
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      if (bound.ok()) continue;
      return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                       .message = absl::StrCat("the change would break ",
                                               Describe(*editor, PartOf(user, kind, name))),
                       .detail = ReportOf(bound).message,
                       .hint = "Drop it first, and create it again afterwards."});
    }
  }
  return absl::OkStatus();
}

absl::Status RecordDefinitions(Editor* editor) {
  std::set<TableId> concerned;
  for (const Table* object : editor->Changed()) {
    concerned.insert(object->id);
    for (const Table* user : editor->UsersOf(object->id)) concerned.insert(user->id);
  }
  const bool as_text = !editor->context().Allows(runtime::feature::kDefinitionTrees);
  const bool has_older_nodes = editor->context().level < runtime::kNewestLevel;
  if (has_older_nodes) editor->Publish();
  for (const TableId id : concerned) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const Table& table = *editor->Find(id);
    std::vector<std::string> texts;
    bool differs = false;
    for (const PlacedDefinition& placed : DefinitionsOf(table)) {
      std::string& text = texts.emplace_back();
      if (!placed.definition->resolved()) {
        text = placed.definition->text;
      } else if (as_text) {
        ASSIGN_OR_RETURN(text, TextForLevel1(table, placed, editor));
      } else if (has_older_nodes && !IsUnchanged(table, placed, *editor)) {
        RETURN_IF_ERROR(NoteNeed(table, placed, editor).status());
      }
      differs |= text != placed.definition->text;
    }
    if (!differs) continue;
    auto next = texts.begin();
    ForEachDefinition(*editor->Edit(id), [&next](DefinitionKind, const std::string&,
                                                 Definition& each) { each.text = *next++; });
  }
  // The type of a domain has copies of its texts.
  return PropagateTypes(editor);
}

}  // namespace sql::define
