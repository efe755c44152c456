#include "sql/engine/plan/definitions/resolved_change.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/write/change_planner.h"
#include "sql/engine/syntax/conversion/feature_names.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

using syntax::ResolvedChange;

absl::Status NotInUnquotedBody(absl::string_view what) {
  return SqlError(sqlstate::kFeatureNotSupported,
                  absl::StrCat(what, " is not yet supported in unquoted SQL function body"));
}

// Takes a statement apart. The planner has accepted it, so its names exist.
class ChangeStorer {
 public:
  explicit ChangeStorer(const Catalog* catalog) : catalog_(*catalog) {}

  absl::StatusOr<std::unique_ptr<ResolvedChange>> Store(syntax::Statement::Node node) {
    if (auto* const insert = std::get_if<syntax::Insert>(&node)) {
      TakeCommon(ResolvedChange::Kind::kInsert, insert);
      RETURN_IF_ERROR(TakeInsert(insert));
    } else if (auto* const update = std::get_if<syntax::Update>(&node)) {
      TakeCommon(ResolvedChange::Kind::kUpdate, update);
      TakeRows(&update->from, &update->where);
      RETURN_IF_ERROR(TakeAssignments(&update->assignments));
    } else {
      auto& deletion = std::get<syntax::Delete>(node);
      TakeCommon(ResolvedChange::Kind::kDelete, &deletion);
      TakeRows(&deletion.using_tables, &deletion.where);
    }
    if (std::ranges::any_of(change_.clauses.with, [](const auto& with) { return !with.select; }))
      return NotInUnquotedBody("a data-modifying WITH query");
    return std::make_unique<ResolvedChange>(std::move(change_));
  }

 private:
  template <typename Node>
  void TakeCommon(ResolvedChange::Kind kind, Node* node) {
    const syntax::Name& name = node->table.name;
    table_ = catalog_.FindTable(name.size() > 1 ? name[name.size() - 2] : "", name.back());
    change_.kind = kind;
    change_.clauses.with = std::move(node->with);
    change_.clauses.items = std::move(node->returning);
    AddTable(node->table.alias, node->table.range, node->table.only);
  }
  void AddTable(const std::string& alias, uint32_t range, bool only = false) {
    syntax::TableName name{.name = {table_->schema, table_->name},
                           .alias = alias,
                           .id = table_->id.value(),
                           .only = only};
    change_.clauses.from.push_back(std::make_unique<syntax::FromItem>(
        syntax::FromItem{.node = std::move(name), .range = range}));
  }
  void TakeRows(std::vector<syntax::FromItemPtr>* others, syntax::ExpressionPtr* where) {
    std::ranges::move(*others, std::back_inserter(change_.clauses.from));
    change_.clauses.where = std::move(*where);
  }

  uint32_t IdOf(const std::string& column) const {
    return std::ranges::find(table_->columns, column, &Column::name)->id.value();
  }

  absl::Status TakeAssignments(std::vector<syntax::Assignment>* assignments) {
    for (syntax::Assignment& assignment : *assignments) {
      if (assignment.part != nullptr || assignment.row_size > 0)
        return NotInUnquotedBody("SET of a part of a column, or from a subquery's row,");
      change_.assigned.push_back(IdOf(assignment.column));
      change_.values.push_back(std::move(assignment.value));
    }
    return absl::OkStatus();
  }

  absl::Status TakeInsert(syntax::Insert* insert) {
    if (!insert->parts.empty()) return NotInUnquotedBody("INSERT into a part of a column");
    for (const std::string& column : insert->columns) change_.columns.push_back(IdOf(column));
    change_.source = std::move(insert->source);
    change_.overriding = insert->overriding;
    syntax::OnConflict* const conflict = insert->on_conflict.get();
    if (conflict == nullptr) return absl::OkStatus();
    change_.conflict = conflict->update ? ResolvedChange::Conflict::kDoUpdate
                                        : ResolvedChange::Conflict::kDoNothing;
    AddTable("excluded", conflict->excluded_range);
    for (const std::string& column : conflict->columns) change_.key_columns.push_back(IdOf(column));
    change_.key_expressions = std::move(conflict->expressions);
    change_.key_predicate = std::move(conflict->index_predicate);
    change_.constraint = conflict->constraint;
    change_.clauses.where = std::move(conflict->where);
    return TakeAssignments(&conflict->assignments);
  }

  const Catalog& catalog_;
  const Table* table_ = nullptr;
  ResolvedChange change_;
};

// An INSERT without a list of columns keeps those that it fills now.
void ListInsertedColumns(const Table& table, ResolvedChange* change) {
  const syntax::Select* source = change->source.get();
  if (source == nullptr || !change->columns.empty()) return;
  while (source->left != nullptr) source = source->left.get();
  const size_t count = source->values.empty() ? source->items.size() : source->values[0].size();
  for (const Column& column : table.columns) {
    if (!column.hidden && change->columns.size() < count)
      change->columns.push_back(column.id.value());
  }
}

}  // namespace

absl::Status BindChange(Binding* binding, const syntax::Statement& statement) {
  return Guarded([&] {
    return ChangePlanner(binding, ChangePlanner::Role::kStatement).Plan(statement).status();
  });
}

absl::StatusOr<Definition> ResolveChange(const DefinitionSource& source,
                                         syntax::Statement statement) {
  const Catalog& catalog = *source.catalog;
  if (!std::holds_alternative<syntax::Insert>(statement.node) &&
      !std::holds_alternative<syntax::Update>(statement.node) &&
      !std::holds_alternative<syntax::Delete>(statement.node)) {
    return NotInUnquotedBody(syntax::FeatureOf(statement.text));
  }
  Binding trial(catalog, source.parameters);
  RETURN_IF_ERROR(BindChange(&trial, statement));
  // The nodes are numbered and rewritten in the stored form, and are bound as a statement.
  syntax::Tree tree;
  ASSIGN_OR_RETURN(tree.change, ChangeStorer(&catalog).Store(std::move(statement.node)));
  Resolution resolution(&tree);
  statement = StatementOfChange(catalog, std::move(*tree.change));
  Binding binding(catalog, source.parameters);
  binding.set_resolution(&resolution);
  RETURN_IF_ERROR(BindChange(&binding, statement));
  binding.set_resolution(nullptr);
  ASSIGN_OR_RETURN(tree.change, ChangeStorer(&catalog).Store(std::move(statement.node)));
  ASSIGN_OR_RETURN(const Definition resolved, resolution.Apply(source, nullptr, &binding));
  ListInsertedColumns(*catalog.FindTable(TableId(tree.change->table().id)), tree.change.get());
  return StoreTree(catalog, &tree, nullptr, resolved.uses);
}

syntax::Statement StatementOfChange(const Catalog& catalog, ResolvedChange change) {
  syntax::Select& clauses = change.clauses;
  const Table& table = *catalog.FindTable(TableId(change.table().id));
  syntax::TableName name{.name = {table.schema, table.name},
                         .alias = change.table().alias,
                         .only = change.table().only,
                         .range = clauses.from[0]->range};
  clauses.from.erase(clauses.from.begin());
  const auto names_of = [&table](const std::vector<uint32_t>& ids) {
    std::vector<std::string> names;
    names.reserve(ids.size());
    for (const uint32_t id : ids) names.push_back(FindColumnByNumber(table, id)->name);
    return names;
  };
  std::vector<syntax::Assignment> assignments;
  for (std::string& column : names_of(change.assigned))
    assignments.push_back({std::move(column), std::move(change.values[assignments.size()])});
  if (change.kind == ResolvedChange::Kind::kUpdate) {
    return {syntax::Update{std::move(name), std::move(assignments), std::move(clauses.from),
                           std::move(clauses.where), std::move(clauses.items),
                           std::move(clauses.with)}};
  }
  if (change.kind == ResolvedChange::Kind::kDelete) {
    return {syntax::Delete{std::move(name), std::move(clauses.from), std::move(clauses.where),
                           std::move(clauses.items), std::move(clauses.with)}};
  }
  syntax::Insert insert{.table = std::move(name),
                        .columns = names_of(change.columns),
                        .source = std::move(change.source),
                        .returning = std::move(clauses.items),
                        .with = std::move(clauses.with),
                        .overriding = change.overriding};
  if (change.conflict != ResolvedChange::Conflict::kNone) {
    insert.on_conflict = std::make_unique<syntax::OnConflict>(
        syntax::OnConflict{.columns = names_of(change.key_columns),
                           .expressions = std::move(change.key_expressions),
                           .index_predicate = std::move(change.key_predicate),
                           .constraint = std::move(change.constraint),
                           .update = change.conflict == ResolvedChange::Conflict::kDoUpdate,
                           .assignments = std::move(assignments),
                           .where = std::move(clauses.where),
                           .excluded_range = clauses.from[0]->range});
  }
  return {std::move(insert)};
}

}  // namespace sql
