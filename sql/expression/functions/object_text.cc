#include "sql/expression/functions/object_text.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/expression/functions/identifier.h"
#include "sql/expression/registered.h"
#include "sql/print/print.h"
#include "sql/syntax/parse.h"
#include "sql/syntax/stored_text.h"
#include "sql/syntax/tokens.h"
#include "sql/types/format.h"
#include "sql/types/internal_error.h"
#include "sql/types/type_definition.h"

namespace sql {

namespace {

bool PathFinds(const Catalog& catalog, bool is_type, const std::string& schema,
               const std::string& name) {
  if (is_type && FindType(name)) return schema == "pg_catalog";
  const Table* const found = is_type ? catalog.FindType("", name) : catalog.FindTable("", name);
  return found != nullptr && found->schema == schema;
}

// Returns the installed extension that has this function in PostgreSQL, or null.
const Object* ExtensionOf(const Catalog& catalog, const std::string& function) {
  if (function.starts_with("uuid_")) return catalog.FindExtension("uuid-ossp");
  const bool is_crypto = function == "digest" || function == "hmac";
  return is_crypto ? catalog.FindExtension("pgcrypto") : nullptr;
}

// The functions of extensions are built in here, but PostgreSQL needs their schema in a dump.
std::string QualifyExtensionCalls(const Catalog& catalog, std::string text) {
  if (!absl::StrContains(text, '(')) return text;
  const auto tokens = syntax::Tokenize(text);
  if (!tokens.ok()) return text;
  for (size_t i = tokens->size(); i-- > 1;) {
    const syntax::SourceToken& name = (*tokens)[i - 1];
    if (text[(*tokens)[i].begin] != '(' || (i > 1 && text[(*tokens)[i - 2].begin] == '.')) continue;
    const Object* const extension =
        ExtensionOf(catalog, absl::AsciiStrToLower(text.substr(name.begin, name.end - name.begin)));
    if (extension != nullptr && std::ranges::count(catalog.lookup_path(), extension->schema) == 0) {
      text.insert(name.begin, QuoteIdentifier(extension->schema) + ".");
    }
  }
  return text;
}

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

template <typename Node>
bool ParsesAs(const std::string& text) {
  const absl::StatusOr<syntax::ExpressionPtr> parsed = syntax::ParseExpression(text);
  return parsed.ok() && std::holds_alternative<Node>((*parsed)->node);
}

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

const char* DeferralClause(Deferral deferral) {
  if (deferral == Deferral::kNotDeferrable) return "";
  return deferral == Deferral::kInitiallyDeferred ? " DEFERRABLE INITIALLY DEFERRED"
                                                  : " DEFERRABLE";
}

std::string ConditionText(const Catalog& catalog, const std::string& stored, bool pretty) {
  const std::string text = ShownText(catalog, stored);
  return pretty ? text : absl::StrCat("(", text, ")");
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

}  // namespace

bool IsInPgClass(const CatalogObject& object) {
  return object.table != nullptr && object.table->is_relation() && object.check == nullptr &&
         object.foreign_key == nullptr;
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
  return std::string(absl::StripAsciiWhitespace(PrintTree(tree, {.catalog = &pathless,
                                                                 .owner = owner,
                                                                 .format = {.names = &names},
                                                                 .pretty = true,
                                                                 .wrap_column = -1,
                                                                 .portable = true})));
}

std::string ShownText(const Catalog& catalog, const std::string& stored) {
  std::string text = QualifyExtensionCalls(catalog, stored);
  if (!absl::StrContains(text, '.')) return text;
  return syntax::ShortenNames(
      text, [&catalog](bool is_type, const std::string& schema, const std::string& name) {
        return PathFinds(catalog, is_type, schema, name);
      });
}

std::string ShownDefault(const Catalog& catalog, const Column& column) {
  if (column.hidden || column.identity != Column::Identity::kNone) return "";
  if (column.generated()) {
    return ConditionText(catalog, column.generated_text,
                         ParsesAs<syntax::FunctionCall>(column.generated_text));
  }
  const std::string& text = column.default_text;
  // Rails recognizes CURRENT_TIMESTAMP and the like only in upper case, as PostgreSQL shows them.
  const bool starts_like_keyword = text.starts_with("current_") || text.starts_with("local");
  if (starts_like_keyword && ParsesAs<syntax::CurrentValue>(text)) {
    return absl::AsciiStrToUpper(text);
  }
  if (!text.starts_with('\'') || !ParsesAs<syntax::Literal>(text)) return ShownText(catalog, text);
  // ORMs read defaults in PostgreSQL's form, in which a quoted literal has the column's type.
  const Type type = PlainTypeOf(column.type);
  const absl::StatusOr<Datum> value = FromText(type, text.substr(1, text.size() - 2), {});
  if (value.ok() && type == kBooleanType) return value->boolean() ? "true" : "false";
  if (value.ok() && type == kIntegerType && value->integer() >= 0)
    return absl::StrCat(value->integer());
  // "character" and "bit" would be read back with length 1.
  if (type.id == TypeId::kBpchar || type.id == TypeId::kBit) {
    return absl::StrCat(text, type.id == TypeId::kBit ? "::\"bit\"" : "::bpchar",
                        type.array ? "[]" : "");
  }
  return absl::StrCat(text, "::", ShownName(catalog, type));
}

std::string ShownIndexColumn(const Catalog& catalog, const Table& table, size_t column) {
  const Column& shown = table.columns[column];
  if (!shown.is_index_expression()) return QuoteIdentifier(shown.name);
  // Only a call with parentheses can stand alone; AT TIME ZONE, for example, parses as a call too.
  const bool is_call =
      shown.generated_text.ends_with(')') && ParsesAs<syntax::FunctionCall>(shown.generated_text);
  return ConditionText(catalog, shown.generated_text, is_call);
}

std::string ShownIndex(const Catalog& catalog, const Table& table, const Index& index,
                       bool pretty) {
  std::vector<std::string> parts;
  parts.reserve(index.columns.size());
  for (const IndexColumn& part : index.WrittenColumns()) {
    parts.push_back(absl::StrCat(ShownIndexColumn(catalog, table, part.column),
                                 part.operator_class.empty() ? "" : " ", part.operator_class,
                                 OrderClause(part.order)));
  }
  return absl::StrCat(
      "CREATE ", index.unique || index.constraint ? "UNIQUE " : "", "INDEX ",
      QuoteIdentifier(index.name), " ON ",
      pretty ? ShownName(catalog, CatalogObject{.table = &table}) : NameWithSchema(table),
      index.inverted ? " USING gin (" : " USING btree (", absl::StrJoin(parts, ", "), ")",
      IncludeClause(table, index),
      index.partial() ? " WHERE " + ConditionText(catalog, index.predicate_text, pretty) : "");
}

std::string ShownConstraint(const Catalog& catalog, const CatalogObject& constraint, bool pretty) {
  const auto [table, index, check, foreign_key] = constraint;
  if (foreign_key != nullptr) return ForeignKeyText(catalog, *table, *foreign_key);
  if (check != nullptr) {
    return absl::StrCat("CHECK (", ConditionText(catalog, check->text, pretty), ")",
                        check->no_inherit ? " NO INHERIT" : "",
                        check->validated ? "" : " NOT VALID");
  }
  std::vector<size_t> columns;
  columns.reserve(index->columns.size());
  for (const IndexColumn& part : index->columns) columns.push_back(part.column);
  return absl::StrCat(index == &table->primary() ? "PRIMARY KEY " : "UNIQUE ",
                      ColumnListText(*table, columns), IncludeClause(*table, *index),
                      DeferralClause(index->deferral));
}

std::string ShownViewQuery(const Catalog& catalog, const ViewDefinition& view) {
  return absl::StrCat(" ", ShownText(catalog, view.query_text), ";");
}

const char* ShownAction(ForeignKey::Action action) {
  constexpr const char* kNames[] = {"NO ACTION", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"};
  return kNames[static_cast<size_t>(action)];
}

}  // namespace sql
