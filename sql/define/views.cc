#include "sql/define/views.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/status_macros.h"
#include "sql/define/columns.h"
#include "sql/define/commands.h"
#include "sql/define/errors.h"
#include "sql/define/indexes.h"
#include "sql/define/names.h"
#include "sql/define/texts.h"
#include "sql/expression/functions/identifier.h"
#include "sql/plan/definition_binder.h"

namespace sql::define {
namespace {

using syntax::NameInText;

template <typename Use>
const Use* UseAt(const std::vector<Use>& uses, const NameInText& name) {
  const auto found = std::ranges::find(uses, static_cast<int>(name.begin), &Use::position);
  return found == uses.end() ? nullptr : &*found;
}

std::string ColumnReference(const std::string& range, const std::string& name) {
  if (range.empty()) return QuoteIdentifier(name);
  return absl::StrCat(QuoteIdentifier(range), ".", QuoteIdentifier(name));
}

// Returns nullopt if the columns cannot be listed by name.
std::optional<std::string> ExpandStar(const NameUses::Star& star) {
  std::vector<std::string> references;
  for (const NameUses::Column& column : star.columns) {
    std::string reference = ColumnReference(column.range, column.name);
    if (std::ranges::count(references, reference) > 0) return std::nullopt;
    references.push_back(std::move(reference));
  }
  if (references.empty()) return std::nullopt;
  return absl::StrJoin(references, ", ");
}

absl::StatusOr<std::string> QualifyQuery(const Editor& editor, const std::string& text,
                                         const NameUses& uses, bool with_columns) {
  const auto qualify = [&](const NameInText& name) -> std::optional<std::string> {
    if (const auto* const relation = UseAt(uses.relations, name)) {
      return QualifiedName(*editor.Find(relation->table));
    }
    if (const auto* const star = UseAt(uses.stars, name)) return ExpandStar(*star);
    const auto* const column = UseAt(uses.columns, name);
    if (column == nullptr || !with_columns) return std::nullopt;
    return ColumnReference(column->range, column->name);
  };
  ASSIGN_OR_RETURN(const std::string qualified, syntax::ReplaceNames(text, qualify));
  return QualifyTypesAndLiterals(editor, qualified);
}

using ColumnsByTable = std::map<TableId, std::set<ColumnId>>;

// Returns the objects that a stored query uses.
absl::StatusOr<ColumnsByTable> UsedBy(const Editor& editor, const std::string& text) {
  ASSIGN_OR_RETURN(const QueryDescription query, DescribeQuery(editor.catalog(), text));
  ColumnsByTable used;
  for (const Table* object : ObjectsIn(editor.catalog(), text)) used.try_emplace(object->id);
  const auto add = [&used](const NameUses::Column& use) {
    if (use.table) used[*use.table].insert(use.column);
  };
  std::ranges::for_each(query.uses.columns, add);
  for (const NameUses::Star& star : query.uses.stars) std::ranges::for_each(star.columns, add);
  // Column aliases go by position, so the columns under them must stay.
  ASSIGN_OR_RETURN(const std::vector<NameInText> names, syntax::FindNames(text));
  for (const NameInText& name : names) {
    const auto* const relation = UseAt(query.uses.relations, name);
    if (relation == nullptr) continue;
    size_t position = 0;
    for (const Column& column : editor.Find(relation->table)->columns) {
      if (!column.hidden && position++ < name.column_aliases)
        used[relation->table].insert(column.id);
    }
  }
  return used;
}

// Makes the query's outputs carry the names of the visible `columns`.
absl::StatusOr<std::string> NameOutputs(const Editor& editor, const std::string& text,
                                        const std::vector<Column>& columns) {
  ASSIGN_OR_RETURN(const QueryDescription query, DescribeQuery(editor.catalog(), text));
  std::vector<std::string> all;
  std::map<size_t, std::string> aliases;
  std::set<syntax::Name> affected;
  for (size_t i = 0; i < query.columns.size(); ++i) {
    all.push_back(QuoteIdentifier(columns[i].name));
    if (query.columns[i].name == columns[i].name) continue;
    aliases[i] = all.back();
    affected.insert({syntax::Name{query.columns[i].name}, syntax::Name{columns[i].name}});
  }
  if (aliases.empty()) return text;
  // An unqualified name in ORDER BY or GROUP BY may refer to an output.
  ASSIGN_OR_RETURN(const std::vector<NameInText> names, syntax::FindNames(text));
  if (std::ranges::none_of(names, [&affected](const NameInText& name) {
        return name.kind == NameInText::Kind::kColumn && affected.contains(name.name);
      })) {
    if (std::optional<std::string> named = syntax::SetOutputAliases(text, aliases)) return *named;
  }
  const std::string list = absl::StrJoin(all, ", ");
  return absl::StrCat("SELECT ", list, " FROM (", text, ") AS query(", list, ")");
}

// CREATE OR REPLACE VIEW may only add columns at the end.
absl::Status CheckReplacement(const Table& view, const std::vector<Column>& columns) {
  if (columns.size() < view.columns.size()) {
    return Error(sqlstate::kInvalidTableDefinition, "cannot drop columns from view");
  }
  for (size_t i = 0; i < view.columns.size(); ++i) {
    const Column& old = view.columns[i];
    if (old.name != columns[i].name) {
      return Error(sqlstate::kInvalidTableDefinition, "cannot change name of view column ",
                   Quoted(old.name), " to ", Quoted(columns[i].name));
    }
    if (old.type != columns[i].type) {
      return Error(sqlstate::kInvalidTableDefinition, "cannot change data type of view column ",
                   Quoted(old.name), " from ", TypeName(old.type), " to ",
                   TypeName(columns[i].type));
    }
  }
  return absl::OkStatus();
}

bool ReadsItself(const Editor& editor, const Table& view) {
  std::set<TableId> seen;
  for (std::vector<const Table*> pending = {&view}; !pending.empty();) {
    const Table* const next = pending.back();
    pending.pop_back();
    if (next == nullptr || !next->view) continue;
    for (const Dependency& used : next->view->dependencies) {
      if (seen.insert(used.object).second) pending.push_back(editor.Find(used.object));
    }
  }
  return seen.contains(view.id);
}

// Replaces `table` in the view's query by a subquery. That shows only the columns which the view
// reads, and shows `old_column` under its old name.
absl::StatusOr<std::string> ShieldFromTable(const Table& view, const std::string& query,
                                            const Table& table, const Column& old_column) {
  std::vector<std::string> items;
  for (const Column& column : table.columns) {
    if (!ViewReads(view, table.id, column.id)) continue;
    items.push_back(ColumnReference(table.name, column.name));
    if (column.id == old_column.id) items.back() += " AS " + QuoteIdentifier(old_column.name);
  }
  return syntax::ReplaceNames(query, [&](const NameInText& name) -> std::optional<std::string> {
    if (name.kind != NameInText::Kind::kRelation ||
        name.name != syntax::Name{table.schema, table.name}) {
      return std::nullopt;
    }
    return absl::StrCat("(SELECT ", absl::StrJoin(items, ", "), " FROM ", QualifiedName(table), ")",
                        name.bare ? " " + QuoteIdentifier(table.name) : "");
  });
}

bool MayJoinNaturally(const Table& view) {
  return view.view &&
         absl::AsciiStrToLower(view.view->query_text).find("natural") != std::string::npos;
}

absl::Status RenameColumnInView(const Editor& editor, const Table& table, const Column& old_column,
                                Table* view) {
  const std::string text = view->view->query_text;
  ASSIGN_OR_RETURN(const QueryDescription query, DescribeQuery(editor.original(), text));
  const auto is_renamed = [&](const NameUses::Column& use) {
    return use.table == table.id && use.column == old_column.id && use.name == old_column.name;
  };
  const auto rename = [&](const NameInText& name) -> std::optional<std::string> {
    const auto* const use = UseAt(query.uses.columns, name);
    if (use == nullptr || !is_renamed(*use)) return std::nullopt;
    return ColumnReference(use->range, table.columns[*table.FindColumn(old_column.id)].name) +
           (name.bare ? " AS " + QuoteIdentifier(old_column.name) : "");
  };
  std::string& stored = view->view->query_text;
  ASSIGN_OR_RETURN(stored, syntax::ReplaceNames(text, rename));
  // USING and NATURAL JOIN need the old name itself.
  const bool joins_by_name = std::ranges::any_of(
      query.uses.columns, [&](const auto& use) { return use.position < 0 && is_renamed(use); });
  if (joins_by_name || MayJoinNaturally(*view) || !KeepsMeaning(editor, *view)) {
    ASSIGN_OR_RETURN(stored, ShieldFromTable(*view, text, table, old_column));
  }
  ASSIGN_OR_RETURN(stored, NameOutputs(editor, stored, view->columns));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<DefiningQuery> DefineQuery(const Editor& editor, const syntax::QueryText& written,
                                          const std::vector<std::string>& names, bool is_view) {
  const std::vector<Type>& parameters = editor.context().parameter_types;
  LiteralDates dates{.order = editor.date_order()};
  absl::StatusOr<QueryDescription> query =
      DescribeQuery(editor.catalog(), written.text, parameters, &dates);
  std::string source = written.text;
  if (query.ok() && !dates.rewritten.empty()) {
    ASSIGN_OR_RETURN(source, FixDates(source, dates));
    query = DescribeQuery(editor.catalog(), source, parameters);
  }
  if (!query.ok()) return Relocated(query.status(), written.position);
  if (names.size() > query->columns.size()) {
    return Error(sqlstate::kSyntaxError, "too many column names were specified");
  }
  if (query->changes_rows) {
    return NotSupported("a data-modifying statement in a view or in CREATE TABLE AS");
  }
  DefiningQuery result;
  for (const OutputColumn& output : query->columns) {
    const size_t i = result.columns.size();
    result.columns.push_back(
        {.id = {},
         .name = i < names.size() ? names[i] : output.name,
         .type = output.type.id == TypeId::kUnknown ? kTextType : output.type});
  }
  std::string& text = result.view.query_text;
  ASSIGN_OR_RETURN(text, QualifyQuery(editor, source, query->uses, is_view));
  if (!is_view) return result;
  if (!DescribeQuery(editor.catalog(), text)
           .ok()) {  // A subquery hides the name of an outer table.
    ASSIGN_OR_RETURN(text, QualifyQuery(editor, source, query->uses, /*with_columns=*/false));
  }
  ASSIGN_OR_RETURN(text, NameOutputs(editor, text, result.columns));
  ASSIGN_OR_RETURN(const ColumnsByTable used, UsedBy(editor, text));
  for (const auto& [object, columns] : used) {
    result.view.dependencies.push_back({object, {columns.begin(), columns.end()}});
    result.temporary |= editor.Find(object)->temporary();
  }
  return result;
}

absl::Status SetViewOptions(const Editor& editor,
                            const std::vector<syntax::StorageParameter>& options, Table* view) {
  using CheckOption = ViewDefinition::CheckOption;
  for (const syntax::StorageParameter& option : options) {
    if (option.name == "security_barrier" || option.name == "security_invoker") {
      return NotSupported(option.name, option.position);
    }
    if (option.name != "check_option") {
      return Error(sqlstate::kInvalidParameter, "unrecognized parameter ", Quoted(option.name));
    }
    if (option.value != "local" && option.value != "cascaded") {
      return Error(sqlstate::kInvalidParameter, "invalid value for enum option ",
                   Quoted(option.name), ": ", option.value);
    }
    ASSIGN_OR_RETURN(const QueryDescription query,
                     DescribeQuery(editor.catalog(), view->view->query_text));
    if (!query.not_updatable.empty()) {
      return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message = "WITH CHECK OPTION is supported only on automatically updatable views",
           .hint = query.not_updatable});
    }
    view->view->check_option =
        option.value == "local" ? CheckOption::kLocal : CheckOption::kCascaded;
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::CreateView& written, Editor* editor) {
  ASSIGN_OR_RETURN(DefiningQuery query,
                   DefineQuery(*editor, written.query, written.column_names, /*is_view=*/true));
  const std::string& name = written.view.back();
  if (query.temporary && !written.temporary) {
    editor->Notice(absl::StrCat("view ", Quoted(name), " will be a temporary view"));
  }
  ASSIGN_OR_RETURN(const std::string schema,
                   CreationSchema(written.view, written.temporary || query.temporary, editor));
  const CatalogObject existing = editor->FindRelation(schema, name);
  Table* view = nullptr;
  if (written.replace && existing.table != nullptr) {
    RETURN_IF_ERROR(CheckKind(existing, syntax::ObjectKind::kView));
    RETURN_IF_ERROR(CheckReplacement(*existing.table, query.columns));
    view = editor->Edit(existing.table->id);
  } else {
    ASSIGN_OR_RETURN(view, CreateRelation({schema, name}, {Table::Kind::kView}, editor));
  }
  for (size_t i = view->columns.size(); i < query.columns.size(); ++i) {
    RETURN_IF_ERROR(AppendColumn(query.columns[i], view));
  }
  view->view = std::move(query.view);
  if (ReadsItself(*editor, *view)) {
    return Error(sqlstate::kInvalidObjectDefinition,
                 "infinite recursion detected in rules for relation ", Quoted(name));
  }
  return SetViewOptions(*editor, written.options, view);
}

void Populate(const Table& table, const std::string& query, bool reports_rows, Editor* editor) {
  editor->result().population = {
      table.id,
      absl::StrCat("INSERT INTO ", QualifiedName(table), " SELECT * FROM (", query, ") AS query"),
      reports_rows};
}

absl::Status Apply(const syntax::Refresh& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Table* const found,
                   Require(*editor, syntax::ObjectKind::kMaterializedView, written.view));
  if (written.concurrently && !found->view->populated) {
    return Error(sqlstate::kFeatureNotSupported,
                 "CONCURRENTLY cannot be used when the materialized view is not populated");
  }
  Table* const table = editor->Edit(found->id);
  RenewIndexes(table);
  table->view->populated = written.with_data;
  if (written.with_data) Populate(*table, table->view->query_text, /*reports_rows=*/false, editor);
  return absl::OkStatus();
}

bool ViewReads(const Table& view, TableId table, ColumnId column) {
  return view.view && std::ranges::any_of(view.view->dependencies, [&](const Dependency& used) {
           return used.object == table && std::ranges::count(used.columns, column) > 0;
         });
}

absl::Status RenameColumnInViews(const Column& old_column, Table* table, Editor* editor) {
  if (table->view) {
    ASSIGN_OR_RETURN(table->view->query_text,
                     NameOutputs(*editor, table->view->query_text, table->columns));
  }
  std::vector<const Table*> pending = editor->DatabaseObjects();
  std::erase_if(pending,
                [&](const Table* view) { return !ViewReads(*view, table->id, old_column.id); });
  // A view binds only after the views under it are up to date, so this takes several rounds.
  while (!pending.empty()) {
    editor->Publish();
    absl::Status failure;
    const size_t done = std::erase_if(pending, [&](const Table* view) {
      Table renamed = *view;
      failure = RenameColumnInView(*editor, *table, old_column, &renamed);
      if (failure.ok()) editor->Edit(view->id)->view = std::move(renamed.view);
      return failure.ok();
    });
    if (done == 0) return Relocated(failure, -1);
  }
  return HideFromNaturalJoins(*table, old_column, editor);
}

absl::Status HideFromNaturalJoins(const Table& table, const Column& column, Editor* editor) {
  for (const Table* view : editor->DatabaseObjects()) {
    if (!MayJoinNaturally(*view) || ViewReads(*view, table.id, column.id)) continue;
    const std::string& query = view->view->query_text;
    if (!Mentions(query, table)) continue;
    editor->Publish();
    absl::StatusOr<ColumnsByTable> used = UsedBy(*editor, query);
    if (used.ok() && !(*used)[table.id].contains(column.id)) continue;
    ASSIGN_OR_RETURN(editor->Edit(view->id)->view->query_text,
                     ShieldFromTable(*view, query, table, column));
  }
  return absl::OkStatus();
}

bool KeepsMeaning(const Editor& editor, const Table& view) {
  absl::StatusOr<ColumnsByTable> used = UsedBy(editor, view.view->query_text);
  return used.ok() &&
         std::ranges::all_of(view.view->dependencies, [&used](const Dependency& before) {
           return std::ranges::includes((*used)[before.object], before.columns);
         });
}

}  // namespace sql::define
