#include "sql/engine/expression/functions/objects/object_text.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/functions/texts/name_quoting.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/print/print.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

namespace {

// Writes the constants of regclass and its relatives outside a session.
class NamesInCatalog final : public ObjectNames {
 public:
  explicit NamesInCatalog(const Catalog* catalog) : catalog_(*catalog) {}

  std::string NameOf(TypeId registered, uint32_t oid) const override {
    return WriteRegistered(registered, oid, catalog_);
  }
  absl::StatusOr<uint32_t> OidOf(TypeId, absl::string_view) const override {
    return InternalError("printing reads no names");
  }

 private:
  const Catalog& catalog_;
};

std::string ColumnListText(const Table& table, const std::vector<size_t>& positions) {
  std::vector<std::string> names;
  names.reserve(positions.size());
  for (const size_t position : positions)
    names.push_back(QuoteIdentifier(table.columns[position].name));
  return absl::StrCat("(", absl::StrJoin(names, ", "), ")");
}

std::string IncludeClause(const Table& table, const Index& index) {
  const std::vector<size_t> columns = index.WrittenInclude();
  return columns.empty() ? "" : " INCLUDE " + ColumnListText(table, columns);
}

std::string OrderClause(const SortOrder& order) {
  const char* const nulls = order.nulls_first ? " NULLS FIRST" : " NULLS LAST";
  return absl::StrCat(order.descending ? " DESC" : "",
                      order.nulls_first == order.descending ? "" : nulls);
}

const char* NullsClause(const Index& index) {
  return index.nulls_not_distinct ? " NULLS NOT DISTINCT" : "";
}

std::string WithClause(const Index& index) {
  std::vector<std::string> parts;
  if (index.across_partitions) parts.emplace_back("across_partitions='true'");
  for (const auto& [name, value] : index.parameters)
    parts.push_back(absl::StrCat(name, "='", value, "'"));
  return parts.empty() ? "" : absl::StrCat(" WITH (", absl::StrJoin(parts, ", "), ")");
}

// Returns " USING method (columns) INCLUDE (columns)".
std::string UsingClause(const Display& display, const Table& table, const Index& index,
                        bool with_operators) {
  std::vector<std::string> parts;
  for (const IndexColumn& part : index.WrittenColumns()) {
    std::string& text = parts.emplace_back(ShownIndexColumn(display, table, part.column));
    if (!part.operator_class.empty())
      absl::StrAppend(&text, " ", SchemaPrefix(*display.catalog, part.extension),
                      part.operator_class);
    if (!part.class_options.empty()) absl::StrAppend(&text, " (", part.class_options, ")");
    text += OrderClause(part.order);
    if (!with_operators) continue;
    const Type& type = table.columns[part.column].type;
    const std::string& name = part.exclusion_operator;
    const std::string schema =
        SchemaPrefix(*display.catalog, ExtensionOfCall(*display.catalog, name, {type, type}));
    absl::StrAppend(&text, " WITH ",
                    schema.empty() ? name : absl::StrCat("OPERATOR(", schema, name, ")"));
  }
  return absl::StrCat(" USING ", AccessMethodOf(index.method).name, " (",
                      absl::StrJoin(parts, ", "), ")", IncludeClause(table, index));
}

const char* DeferralClause(Deferral deferral) {
  if (deferral == Deferral::kNotDeferrable) return "";
  return deferral == Deferral::kInitiallyDeferred ? " DEFERRABLE INITIALLY DEFERRED"
                                                  : " DEFERRABLE";
}

std::string ForeignKeyText(const Catalog& catalog, const Table& table, const ForeignKey& key) {
  const Table& parent = *catalog.FindTable(key.referenced_table);
  std::string text =
      absl::StrCat("FOREIGN KEY ", ColumnListText(table, table.PositionsOf(key.columns)),
                   " REFERENCES ", ShownName(catalog, CatalogObject{.table = &parent}),
                   ColumnListText(parent, parent.PositionsOf(key.referenced_columns)),
                   key.match_full ? " MATCH FULL" : "");
  if (key.on_update != ForeignKey::Action::kNoAction) {
    absl::StrAppend(&text, " ON UPDATE ", ShownAction(key.on_update));
  }
  if (key.on_delete != ForeignKey::Action::kNoAction) {
    absl::StrAppend(&text, " ON DELETE ", ShownAction(key.on_delete));
  }
  if (!key.on_delete_columns.empty()) {
    absl::StrAppend(&text, " ", ColumnListText(table, table.PositionsOf(key.on_delete_columns)));
  }
  return absl::StrCat(text, DeferralClause(key.deferral), key.validated ? "" : " NOT VALID");
}

std::string ShownTree(const Display& display, const Table* owner, const syntax::Tree& tree,
                      const Type* assigned_to) {
  const NameQuoting quoting(display.quotes_all);
  const NamesInCatalog names(display.catalog);
  FormatOptions format = display.format;
  format.names = &names;
  return PrintTree(tree, {.catalog = display.catalog,
                          .owner = owner,
                          .old_and_new = display.old_and_new,
                          .format = format,
                          .pretty = display.pretty,
                          .wrap_column = display.wrap_column,
                          .assigned_to = assigned_to,
                          .extension_of = ExtensionOfCall,
                          .operator_schema = SchemaToPrintOperator});
}

}  // namespace

bool IsInPgClass(const CatalogObject& object) {
  return object.table != nullptr && object.table->is_relation() && object.check == nullptr &&
         object.foreign_key == nullptr && object.trigger == nullptr;
}

bool IsOnSearchPath(const Catalog& catalog, const CatalogObject& relation) {
  if (relation.index == nullptr)
    return catalog.FindTable("", relation.table->name) == relation.table;
  return catalog.FindIndexOwner("", relation.index->name) == relation.table;
}

std::string ShownName(const Catalog& catalog, const CatalogObject& relation) {
  const std::string& name = relation.index != nullptr ? relation.index->name : relation.table->name;
  return IsOnSearchPath(catalog, relation) ? QuoteIdentifier(name)
                                           : QuoteQualified(relation.table->schema, name);
}

std::string NameWithSchema(const Table& object) {
  return QuoteQualified(object.schema, object.name);
}

std::string PortableText(const Catalog& catalog, const Table* owner, const syntax::Tree& tree) {
  const Catalog pathless(catalog, {.database = catalog.scope().database, .search_path = {}});
  const NamesInCatalog names(&pathless);
  const auto may_yield = [](const Catalog& of, absl::string_view function) {
    return std::ranges::any_of(
        LibraryOf(&of).Named("pg_catalog", function), [](const Function* one) {
          return IsNewerName(one->since) &&
                 std::ranges::all_of(one->arguments, [one](const Type& type) {
                   return SinceOf(type.id) < one->since;
                 });
        });
  };
  return std::string(absl::StripAsciiWhitespace(PrintTree(tree, {.catalog = &pathless,
                                                                 .owner = owner,
                                                                 .format = {.names = &names},
                                                                 .pretty = true,
                                                                 .wrap_column = -1,
                                                                 .portable = true,
                                                                 .extension_of = ExtensionOfCall,
                                                                 .may_yield = may_yield})));
}

std::string IndexColumnLabel(const Catalog& catalog, const Table& table, size_t column) {
  if (!table.columns[column].is_index_expression()) return table.columns[column].name;
  return ShownIndexColumn({.catalog = &catalog, .pretty = true}, table, column);
}

Display DisplayFor(const SessionFacts& session, bool pretty) {
  return {.catalog = &session.catalog(),
          .format = session.format(),
          .pretty = pretty,
          .quotes_all = QuotesAllNames(&session)};
}

std::string ShownText(const Display& display, const Table* owner, const Definition& definition,
                      const Type* assigned_to) {
  if (!definition.resolved()) return definition.text;
  const absl::StatusOr<syntax::Tree> tree = OpenTree(*display.catalog, definition);
  if (!tree.ok()) return definition.text;
  return ShownTree(display, owner, *tree, assigned_to);
}

std::string ShownDefault(const Display& display, const Table& table, const Column& column) {
  if (column.hidden || column.identity != Column::Identity::kNone) return "";
  return ShownText(display, &table, column.generated() ? column.generation : column.default_value,
                   &column.type);
}

std::string ShownIndexColumn(const Display& display, const Table& table, size_t column) {
  const Column& shown = table.columns[column];
  if (!shown.is_index_expression()) return QuoteIdentifier(shown.name);
  const std::string text = ShownText(display, &table, shown.generation);
  absl::StatusOr<syntax::Tree> tree = OpenExpression(*display.catalog, shown.generation);
  if (!tree.ok()) return absl::StrCat("(", text, ")");
  // An index column with COLLATE is kept as an expression.
  auto* const collate = std::get_if<syntax::Collate>(&tree->expression->node);
  const auto* const key =
      collate ? std::get_if<syntax::ColumnKey>(&collate->operand->node) : nullptr;
  if (key != nullptr) {
    return absl::StrCat(QuoteIdentifier(FindColumnByNumber(table, key->column)->name), " COLLATE ",
                        CollationName(*display.catalog, collate->id, collate->collation.back()));
  }
  if (collate != nullptr && shown.generation.resolved()) {
    syntax::Tree operand;
    operand.expression = std::move(collate->operand);
    const std::string inner = ShownTree(display, &table, operand, nullptr);
    return absl::StrCat(PrintsLikeCall(*operand.expression) ? inner : "(" + inner + ")",
                        " COLLATE ",
                        CollationName(*display.catalog, collate->id, collate->collation.back()));
  }
  return PrintsLikeCall(*tree->expression) ? text : absl::StrCat("(", text, ")");
}

std::string ShownIndexExpressions(const Display& display, const Table& table, const Index& index) {
  std::vector<std::string> texts;
  for (const IndexColumn& part : index.WrittenColumns()) {
    const Column& column = table.columns[part.column];
    if (column.is_index_expression())
      texts.push_back(ShownText(display, &table, column.generation));
  }
  return absl::StrJoin(texts, ", ");
}

std::string ShownIndex(const Display& display, const Table& table, const Index& index) {
  const NameQuoting quoting(display.quotes_all);
  return absl::StrCat(
      "CREATE ", index.is_key() ? "UNIQUE " : "", "INDEX ", QuoteIdentifier(index.name),
      table.partitioning && !display.pretty ? " ON ONLY " : " ON ",
      display.pretty ? ShownName(*display.catalog, CatalogObject{.table = &table})
                     : NameWithSchema(table),
      UsingClause(display, table, index, /*with_operators=*/false), NullsClause(index),
      WithClause(index),
      index.partial() ? " WHERE " + ShownText(display, &table, index.predicate) : "");
}

std::string ShownConstraint(const Display& display, const CatalogObject& constraint) {
  const auto [table, index, check, foreign_key, trigger] = constraint;
  if (trigger != nullptr) return absl::StrCat("TRIGGER", DeferralClause(trigger->deferral));
  if (foreign_key != nullptr) return ForeignKeyText(*display.catalog, *table, *foreign_key);
  if (check != nullptr) {
    return absl::StrCat("CHECK (", ShownText(display, table, check->condition), ")",
                        check->no_inherit ? " NO INHERIT" : "",
                        check->validated ? "" : " NOT VALID");
  }
  if (index->excludes()) {
    const std::string where = ShownText(display, table, index->predicate);
    return absl::StrCat("EXCLUDE", UsingClause(display, *table, *index, /*with_operators=*/true),
                        index->partial() ? absl::StrCat(" WHERE (", where, ")") : "",
                        DeferralClause(index->deferral));
  }
  std::vector<size_t> columns;
  columns.reserve(index->columns.size());
  for (const IndexColumn& part : index->columns) columns.push_back(part.column);
  return absl::StrCat(index == table->FindPrimaryKey() ? "PRIMARY KEY" : "UNIQUE",
                      NullsClause(*index), " ", ColumnListText(*table, columns),
                      IncludeClause(*table, *index), WithClause(*index),
                      DeferralClause(index->deferral));
}

std::string ShownViewQuery(const Display& display, const Table& view) {
  const Definition& query = view.view->query;
  return absl::StrCat(query.resolved() ? "" : " ", ShownText(display, &view, query), ";");
}

std::string PrettyExpression(Display display, const Table& table, const std::string& plain) {
  // The forms differ only in parentheses that are not those of a call.
  const auto groups = [](char before, char c) {
    return c == '(' && !absl::ascii_isalnum(static_cast<unsigned char>(before));
  };
  if (!plain.starts_with('(') && std::ranges::adjacent_find(plain, groups) == plain.end())
    return plain;
  std::vector<std::function<std::string()>> expressions;
  expressions.reserve(table.columns.size() + table.checks.size() + table.indexes.size());
  for (const Column& column : table.columns)
    expressions.emplace_back([&] { return ShownDefault(display, table, column); });
  for (const Check& check : table.checks)
    expressions.emplace_back([&] { return ShownText(display, &table, check.condition); });
  for (const Index& index : table.indexes) {
    expressions.emplace_back([&] { return ShownText(display, &table, index.predicate); });
    expressions.emplace_back([&] { return ShownIndexExpressions(display, table, index); });
  }
  display.pretty = false;
  const auto found =
      std::ranges::find_if(expressions, [&](const auto& print) { return print() == plain; });
  display.pretty = true;
  return found == expressions.end() ? plain : (*found)();
}

const char* ShownAction(ForeignKey::Action action) {
  constexpr const char* kNames[] = {"NO ACTION", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"};
  return kNames[static_cast<size_t>(action)];
}

}  // namespace sql
