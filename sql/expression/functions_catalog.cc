// Catalog information functions, used by psql's \d and by the schema introspection of drivers.
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/status_macros.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/roles_and_comments.h"
#include "sql/expression/identifier.h"
#include "sql/expression/numbered_functions.h"
#include "sql/expression/registered.h"
#include "sql/expression/registry.h"
#include "sql/expression/wrap.h"
#include "sql/types/error.h"

namespace sql {
namespace {

CatalogObject ObjectOf(const Evaluation& in, int64_t oid) {
  return FindObject(in.session->catalog(), static_cast<uint32_t>(oid));
}

// --- Types and roles ---

Datum FormatType(const Datum& oid, const Datum& modifier) {
  if (oid.is_null()) return Datum();
  if (oid.integer() == 0) return Datum("-");
  std::optional<Type> type = TypeOfOid(static_cast<uint32_t>(oid.integer()));
  if (!type) return Datum("???");
  if (modifier.is_null() || IsVector(*type)) return Datum(TypeName(*type));
  type->modifier = static_cast<int32_t>(modifier.integer());
  // "character" would be read back as character(1).
  if (type->id == TypeId::kBpchar && type->modifier < 0) {
    return Datum(type->array ? "bpchar[]" : "bpchar");
  }
  return Datum(TypeName(*type));
}

// The built-in role that owns all objects is shown under the name of the session's user.
std::string UserOfId(const Evaluation& in, int64_t oid) {
  if (oid == kOwnerOid) return in.session->user();
  if (const RolesAndComments* const stored = in.session->roles_and_comments()) {
    for (const auto& [name, role] : stored->role_oids) {
      if (role == oid) return name;
    }
  }
  return absl::StrCat("unknown (OID=", oid, ")");
}

std::string EncodingName(int64_t encoding) {
  constexpr int64_t kUtf8 = 6;
  return encoding == kUtf8 ? "UTF8" : encoding == 0 ? "SQL_ASCII" : "";
}
int64_t EncodingOfName(const std::string& name) {
  return absl::EqualsIgnoreCase(name, "utf8") || absl::EqualsIgnoreCase(name, "utf-8") ? 6 : -1;
}

// --- Visibility in the search path ---

std::optional<bool> TableIsVisible(const Evaluation& in, int64_t oid) {
  const CatalogObject object = ObjectOf(in, oid);
  if (object.table == nullptr || object.check != nullptr) return std::nullopt;
  if (object.index != nullptr) return object.table->schema == "public";
  return in.session->catalog().FindTable("", object.table->name) == object.table;
}
// All types, functions and operators are in pg_catalog.
bool IsVisible(int64_t) { return true; }

// --- Functions ---

std::optional<std::string> FunctionArguments(int64_t oid) {
  const NumberedFunction* const function = FindNumberedFunction(oid);
  if (function == nullptr) return std::nullopt;
  return ArgumentsText(*function);
}

std::optional<std::string> FunctionResult(int64_t oid) {
  const NumberedFunction* const function = FindNumberedFunction(oid);
  if (function == nullptr) return std::nullopt;
  return TypeName(function->result);
}

absl::StatusOr<Datum> FunctionDefinition(int64_t oid) {
  const NumberedFunction* const function = FindNumberedFunction(oid);
  if (function == nullptr) return Datum();
  if (function->function == nullptr) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("\"", function->name, "\" is an aggregate function"));
  }
  return Datum(DefinitionText(*function));
}

// --- Definitions ---

std::string ColumnNames(const Table& table, const Index& index) {
  return absl::StrJoin(index.columns, ", ", [&](std::string* out, const IndexColumn& column) {
    absl::StrAppend(out, QuoteIdentifier(table.columns[column.column].name));
  });
}

std::string OrderText(const SortOrder& order) {
  const char* const nulls = order.nulls_first == order.descending ? ""
                            : order.nulls_first                   ? " NULLS FIRST"
                                                                  : " NULLS LAST";
  return absl::StrCat(order.descending ? " DESC" : "", nulls);
}

std::optional<std::string> IndexDefinition(const Evaluation& in, int64_t oid) {
  const auto [table, index, check] = ObjectOf(in, oid);
  if (index == nullptr) return std::nullopt;
  std::string text = absl::StrCat(
      "CREATE ", index->unique ? "UNIQUE " : "", "INDEX ", QuoteIdentifier(index->name), " ON ",
      QuoteIdentifier(table->schema), ".", QuoteIdentifier(table->name), " USING btree (",
      absl::StrJoin(index->columns, ", ",
                    [&](std::string* out, const IndexColumn& column) {
                      absl::StrAppend(out, QuoteIdentifier(table->columns[column.column].name),
                                      OrderText(column.order));
                    }),
      ")");
  if (!index->include.empty()) {
    absl::StrAppend(&text, " INCLUDE (",
                    absl::StrJoin(index->include, ", ",
                                  [&](std::string* out, size_t column) {
                                    absl::StrAppend(out,
                                                    QuoteIdentifier(table->columns[column].name));
                                  }),
                    ")");
  }
  return text;
}

// Returns the definition of one index column, or of the whole index if `number` is 0.
std::optional<std::string> IndexColumnDefinition(const Evaluation& in, int64_t oid, int64_t number,
                                                 bool) {
  if (number == 0) return IndexDefinition(in, oid);
  const auto [table, index, check] = ObjectOf(in, oid);
  if (index == nullptr) return std::nullopt;
  const size_t position = static_cast<size_t>(number) - 1;
  const size_t keys = index->columns.size();
  if (number < 0 || position >= keys + index->include.size()) return "";
  const size_t column =
      position < keys ? index->columns[position].column : index->include[position - keys];
  return QuoteIdentifier(table->columns[column].name);
}

// `pretty` omits redundant parentheses.
std::optional<std::string> ConstraintDefinitionPretty(const Evaluation& in, int64_t oid,
                                                      bool pretty) {
  const auto [table, index, check] = ObjectOf(in, oid);
  if (check != nullptr) {
    return absl::StrCat(pretty ? "CHECK (" : "CHECK ((", check->text, pretty ? ")" : "))",
                        check->no_inherit ? " NO INHERIT" : "");
  }
  if (index == nullptr) return std::nullopt;
  const bool is_primary = index == &table->primary();
  return absl::StrCat(is_primary ? "PRIMARY KEY (" : "UNIQUE (", ColumnNames(*table, *index), ")");
}
std::optional<std::string> ConstraintDefinition(const Evaluation& in, int64_t oid) {
  return ConstraintDefinitionPretty(in, oid, /*pretty=*/false);
}

// The catalog keeps expressions as they were written.
std::string ExpressionText(const std::string& expression, int64_t) { return expression; }
std::string ExpressionTextPretty(const std::string& expression, int64_t, bool) {
  return expression;
}

// --- Unavailable information: sequences of columns, and immediately known sizes ---

Datum Unknown(Arguments) { return Datum(); }

// There are no partitioned tables, so the list of partitions is empty.
Array NoRelations(int64_t) { return {}; }

// --- Comments ---

Datum CommentOf(const Evaluation& in, ObjectClass kind, int64_t oid, int64_t column = 0) {
  const RolesAndComments* const stored = in.session->roles_and_comments();
  if (stored == nullptr) return Datum();
  const auto found =
      stored->comments.find({kind, static_cast<uint32_t>(oid), static_cast<uint32_t>(column)});
  return found == stored->comments.end() ? Datum() : Datum(found->second);
}

Datum ColumnComment(const Evaluation& in, int64_t table, int64_t column) {
  return CommentOf(in, ObjectClass::kRelation, table, column);
}

Datum ObjectComment(const Evaluation& in, int64_t oid, const std::string& catalog) {
  if (catalog == "pg_class") return CommentOf(in, ObjectClass::kRelation, oid);
  if (catalog == "pg_constraint") return CommentOf(in, ObjectClass::kConstraint, oid);
  return catalog == "pg_namespace" ? CommentOf(in, ObjectClass::kSchema, oid) : Datum();
}

Datum SharedObjectComment(const Evaluation& in, int64_t oid, const std::string& catalog) {
  if (catalog == "pg_database") return CommentOf(in, ObjectClass::kDatabase, oid);
  return catalog == "pg_authid" ? CommentOf(in, ObjectClass::kRole, oid) : Datum();
}

Datum AnyObjectComment(const Evaluation& in, int64_t oid) {
  for (const ObjectClass kind :
       {ObjectClass::kRelation, ObjectClass::kConstraint, ObjectClass::kSchema}) {
    Datum comment = CommentOf(in, kind, oid);
    if (!comment.is_null()) return comment;
  }
  return Datum();
}

// --- Names ---

absl::StatusOr<std::optional<int64_t>> ToRegistered(const Function& self, const Evaluation& in,
                                                    const std::string& name) {
  const absl::StatusOr<int64_t> oid = ReadRegistered(self.result.id, name, in);
  if (!oid.ok()) return std::nullopt;
  return *oid;
}

constexpr FunctionEntry kCatalogFunctions[] = {
    {"format_type(oid, int4) text", Wrap<FormatType>, kStable | kTakesNulls},
    {"to_regclass(text) regclass", Wrap<ToRegistered>, kStable},
    {"to_regtype(text) regtype", Wrap<ToRegistered>, kStable},
    {"to_regproc(text) regproc", Wrap<ToRegistered>, kStable},
    {"to_regprocedure(text) regprocedure", Wrap<ToRegistered>, kStable},
    {"to_regnamespace(text) regnamespace", Wrap<ToRegistered>, kStable},
    {"pg_get_userbyid(oid) name", Wrap<UserOfId>, kStable},
    {"pg_encoding_to_char(int4) name", Wrap<EncodingName>, kStable},
    {"pg_char_to_encoding(name) int4", Wrap<EncodingOfName>, kStable},

    {"pg_table_is_visible(oid) bool", Wrap<TableIsVisible>, kStable},
    {"pg_type_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_function_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_operator_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_opclass_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_opfamily_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_collation_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_conversion_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_statistics_obj_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_ts_config_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_ts_dict_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_ts_parser_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_ts_template_is_visible(oid) bool", Wrap<IsVisible>, kStable},

    {"pg_get_expr(text, oid) text", Wrap<ExpressionText>, kStable},
    {"pg_get_expr(text, oid, bool) text", Wrap<ExpressionTextPretty>, kStable},
    {"pg_get_indexdef(oid) text", Wrap<IndexDefinition>, kStable},
    {"pg_get_indexdef(oid, int4, bool) text", Wrap<IndexColumnDefinition>, kStable},
    {"pg_get_constraintdef(oid) text", Wrap<ConstraintDefinition>, kStable},
    {"pg_get_constraintdef(oid, bool) text", Wrap<ConstraintDefinitionPretty>, kStable},
    {"pg_get_serial_sequence(text, text) text", Wrap<Unknown>, kStable},
    {"pg_get_viewdef(oid) text", Wrap<Unknown>, kStable},
    {"pg_get_viewdef(oid, bool) text", Wrap<Unknown>, kStable},
    {"pg_get_ruledef(oid) text", Wrap<Unknown>, kStable},
    {"pg_get_ruledef(oid, bool) text", Wrap<Unknown>, kStable},
    {"pg_get_triggerdef(oid) text", Wrap<Unknown>, kStable},
    {"pg_get_triggerdef(oid, bool) text", Wrap<Unknown>, kStable},
    {"pg_get_partkeydef(oid) text", Wrap<Unknown>, kStable},
    {"pg_partition_ancestors(regclass) regclass[]", Wrap<NoRelations>, kStable},
    {"pg_get_statisticsobjdef_columns(oid) text", Wrap<Unknown>, kStable},
    {"pg_get_function_arguments(oid) text", Wrap<FunctionArguments>, kStable},
    {"pg_get_function_identity_arguments(oid) text", Wrap<FunctionArguments>, kStable},
    {"pg_get_function_result(oid) text", Wrap<FunctionResult>, kStable},
    {"pg_get_functiondef(oid) text", Wrap<FunctionDefinition>, kStable},
    {"pg_get_function_sqlbody(oid) text", Wrap<Unknown>, kStable},
    {"pg_relation_is_publishable(regclass) bool", Wrap<IsVisible>, kStable},
    {"obj_description(oid) text", Wrap<AnyObjectComment>, kStable},
    {"obj_description(oid, name) text", Wrap<ObjectComment>, kStable},
    {"shobj_description(oid, name) text", Wrap<SharedObjectComment>, kStable},
    {"col_description(oid, int4) text", Wrap<ColumnComment>, kStable},

    {"pg_relation_size(regclass) int8", Wrap<Unknown>, kVolatile},
    {"pg_relation_size(regclass, text) int8", Wrap<Unknown>, kVolatile},
    {"pg_table_size(regclass) int8", Wrap<Unknown>, kVolatile},
    {"pg_indexes_size(regclass) int8", Wrap<Unknown>, kVolatile},
    {"pg_total_relation_size(regclass) int8", Wrap<Unknown>, kVolatile},
    {"pg_database_size(name) int8", Wrap<Unknown>, kVolatile},
    {"pg_database_size(oid) int8", Wrap<Unknown>, kVolatile},
    {"pg_tablespace_size(oid) int8", Wrap<Unknown>, kVolatile},
    {"pg_tablespace_location(oid) text", Wrap<Unknown>, kStable},
};

}  // namespace

FunctionEntries CatalogFunctions() { return kCatalogFunctions; }

}  // namespace sql
