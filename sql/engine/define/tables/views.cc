#include "sql/engine/define/tables/views.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/same_column_type.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/collation.h"

namespace sql::define {
namespace {

// The database's collation counts as none, because only some expressions have it in their type.
Type WithoutDatabaseCollation(Type type) {
  if (type.collation && type.collation->spec().name == "default") type.collation = CollationPtr();
  return type;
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
    if (!SameColumnType(WithoutDatabaseCollation(old.type),
                        WithoutDatabaseCollation(columns[i].type))) {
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
    for (const Dependency& used : next->view->query.uses) {
      if (seen.insert(used.object).second) pending.push_back(editor.Find(used.object));
    }
  }
  return seen.contains(view.id);
}

// Whether the view has a former type (FormerTypeOf()) where its new query has today's, and the
// query gets values of these types only from the system's functions and views.
bool NeedsFormerTypes(const Editor& editor, const Table& view, const DefiningQuery& query) {
  const auto is_new = [](const Type& type) { return FormerTypeOf(type).has_value(); };
  for (const Dependency& used : query.view.query.uses) {
    const Object* const object = editor.FindObject(used.object);
    const auto* const table = object->As<Table>();
    const auto* const routine = object->As<Routine>();
    if ((table != nullptr && std::ranges::any_of(table->columns, is_new, &Column::type)) ||
        (routine != nullptr && is_new(TypeOfOid(routine->result).value_or(kUnknownType))))
      return false;
  }
  for (size_t i = 0; i < std::min(view.columns.size(), query.columns.size()); ++i) {
    const std::optional<Type> former = FormerTypeOf(query.columns[i].type);
    if (former && SameKind(*former, view.columns[i].type)) return true;
  }
  return false;
}

absl::StatusOr<DefiningQuery> DefineQueryFrom(DefinitionSource source, const Editor& editor,
                                              const syntax::QueryText& written,
                                              const std::vector<std::string>& names, bool stored) {
  source.parameters = editor.context().parameter_types;
  if (stored) source.level = editor.context().level;
  absl::StatusOr<ResolvedQuery> query =
      ResolveQuery(source, written.text, [&written](const syntax::Name& name) {
        const auto found = written.variables.find(name);
        return found != written.variables.end() ? found->second : syntax::VariableUse();
      });
  if (!query.ok()) return Relocated(query.status(), written.position);
  if (names.size() > query->columns.size()) {
    return Error(sqlstate::kSyntaxError, "too many column names were specified");
  }
  DefiningQuery result{.view = {std::move(query->definition)}};
  for (const OutputColumn& output : query->columns) {
    const size_t i = result.columns.size();
    result.columns.push_back(
        {.id = {},
         .name = i < names.size() ? names[i] : output.name,
         .type = output.type.id == TypeId::kUnknown ? kTextType : output.type});
  }
  for (const Dependency& used : result.view.query.uses)
    result.temporary |= editor.FindObject(used.object)->temporary();
  return result;
}

}  // namespace

absl::StatusOr<DefiningQuery> DefineQuery(const Editor& editor, const syntax::QueryText& written,
                                          const std::vector<std::string>& names, bool stored) {
  return DefineQueryFrom(SourceOf(editor), editor, written, names, stored);
}

absl::Status SetViewOptions(const Editor& editor,
                            const std::vector<syntax::StorageParameter>& options, Table* view) {
  using CheckOption = ViewDefinition::CheckOption;
  for (const syntax::StorageParameter& option : options) {
    if (option.name == "security_barrier" || option.name == "security_invoker") {
      const absl::StatusOr<Datum> on = FromText(kBooleanType, option.value, {});
      if (!on.ok()) {
        return Error(sqlstate::kInvalidParameter, "invalid value for boolean option ",
                     Quoted(option.name), ": ", option.value);
      }
      (option.name == "security_barrier" ? view->view->security_barrier
                                         : view->view->security_invoker) = on->boolean();
      continue;
    }
    if (option.name != "check_option") {
      return Error(sqlstate::kInvalidParameter, "unrecognized parameter ", Quoted(option.name));
    }
    if (option.value != "local" && option.value != "cascaded") {
      return Error(sqlstate::kInvalidParameter, "invalid value for enum option ",
                   Quoted(option.name), ": ", option.value);
    }
    ASSIGN_OR_RETURN(const std::string not_updatable,
                     CheckQuery(editor.catalog(), view->view->query));
    if (!not_updatable.empty()) {
      return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message = "WITH CHECK OPTION is supported only on automatically updatable views",
           .hint = not_updatable});
    }
    view->view->check_option =
        option.value == "local" ? CheckOption::kLocal : CheckOption::kCascaded;
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::CreateView& written, Editor* editor) {
  ASSIGN_OR_RETURN(DefiningQuery query,
                   DefineQuery(*editor, written.query, written.column_names, /*stored=*/true));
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
    RETURN_IF_ERROR(editor->rights().RequireOwner(*existing.table));
    RETURN_IF_ERROR(CheckScriptMayReuse(*editor, existing.table));
    if (NeedsFormerTypes(*editor, *existing.table, query)) {
      DefinitionSource source = SourceOf(*editor);
      source.former_types = DefinitionSource::FormerTypes::kIfPossible;
      ASSIGN_OR_RETURN(query, DefineQueryFrom(std::move(source), *editor, written.query,
                                              written.column_names, /*stored=*/true));
    }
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

absl::Status Populate(const Table& table, const Definition& query, bool reports_rows,
                      Editor* editor) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenQuery(editor->catalog(), query));
  const auto insert = std::make_shared<syntax::Statement>();
  insert->node =
      syntax::Insert{.table = {.name = {table.schema, table.name}, .id = table.id.value()},
                     .source = std::move(tree.query)};
  editor->result().population = {table.id, insert, reports_rows};
  return absl::OkStatus();
}

absl::Status Apply(const syntax::Refresh& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Table* const found,
                   Require(*editor, syntax::ObjectKind::kMaterializedView, written.view));
  RETURN_IF_ERROR(editor->rights().RequireOwner(*found));
  if (written.concurrently && !found->view->populated) {
    return Error(sqlstate::kFeatureNotSupported,
                 "CONCURRENTLY cannot be used when the materialized view is not populated");
  }
  Table* const table = editor->Edit(found->id);
  RenewIndexes(table);
  table->view->populated = written.with_data;
  if (!written.with_data) return absl::OkStatus();
  return Populate(*table, table->view->query, /*reports_rows=*/false, editor);
}

}  // namespace sql::define
