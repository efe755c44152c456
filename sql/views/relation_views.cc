// pg_class and the related views, which describe tables, columns, indexes, views and sequences.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/expression/functions/object_text.h"
#include "sql/expression/functions/stored_tree.h"
#include "sql/types/type_definition.h"
#include "sql/views/catalog_rows.h"

namespace sql {
namespace {

constexpr double kNotCounted = -1;  // A value of pg_class.reltuples.

// A column's id serves as pg_attribute.attnum, because it never changes and is never reused.
int64_t NumberOf(const Column& column) { return column.id.value(); }

// Returns the value of pg_class.relnatts, which counts dropped columns.
int64_t LastNumber(const Table& table) {
  int64_t last = 0;
  for (const Column& column : table.columns) last = column.hidden ? last : NumberOf(column);
  return last;
}

// Returns the value of pg_class.relkind.
const char* KindCode(const Table& table) {
  if (IsView(table)) return "v";
  if (table.sequence) return "S";
  if (table.is_type()) return "c";
  return table.view ? "m" : "r";
}

// PostgreSQL enforces foreign keys with triggers, and psql looks for keys only if there are some.
bool HasTriggers(const Catalog& catalog, const Table& table) {
  return !table.foreign_keys.empty() || !catalog.ReferencesTo(table.id).empty();
}

Datum RelationOptions(const Table& table) {
  using CheckOption = ViewDefinition::CheckOption;
  if (!table.view || table.view->check_option == CheckOption::kNone) return Datum();
  Array options;
  options.elements.emplace_back(table.view->check_option == CheckOption::kLocal
                                    ? "check_option=local"
                                    : "check_option=cascaded");
  return Datum(std::move(options));
}

void FillClass(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    const bool has_rows = !IsView(table) && !table.sequence && !table.is_type();
    rows->Add({{"oid", Number(OidOf(table))},
               {"relname", Text(table.name)},
               {"relnamespace", SchemaOidOf(session, table)},
               {"reltype", Number(DefinesType(table) ? OidOf(table) : 0)},
               {"relowner", OwnerOidOf(session, table)},
               {"relam", Number(has_rows ? kHeap : 0)},
               {"relfilenode", Number(has_rows ? OidOf(table) : 0)},
               {"reltuples", Datum(kNotCounted)},
               {"relhasindex", Datum(!table.indexes.empty())},
               {"relpersistence", Datum(table.temporary() ? "t" : "p")},
               {"relkind", Datum(KindCode(table))},
               {"relnatts", Number(LastNumber(table))},
               {"relchecks", Number(static_cast<int64_t>(table.checks.size()))},
               {"relhasrules", Datum(table.view.has_value())},
               {"relhastriggers", Datum(HasTriggers(session.catalog(), table))},
               {"relispopulated", Datum(!table.view || table.view->populated)},
               {"relreplident", Datum(has_rows ? "d" : "n")},
               {"reloptions", RelationOptions(table)}});
  });
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    rows->Add(
        {{"oid", Number(OidOf(table, index))},
         {"relname", Text(index.name)},
         {"relnamespace", SchemaOidOf(session, table)},
         {"relowner", OwnerOidOf(session, table)},
         {"relam", Number(index.inverted ? kGin : kBtree)},
         {"relfilenode", Number(OidOf(table, index))},
         {"relpersistence", Datum(table.temporary() ? "t" : "p")},
         {"relkind", Datum("i")},
         {"relnatts", Number(static_cast<int64_t>(index.columns.size() + index.include.size() +
                                                  index.repeated.size()))},
         {"relispopulated", Datum(true)},
         {"relreplident", Datum("n")}});
  });
}

// Returns the value of pg_attribute.attidentity.
const char* IdentityCode(const Column& column) {
  if (column.identity == Column::Identity::kNone) return "";
  return column.identity == Column::Identity::kAlways ? "a" : "d";
}

// An index expression is named after its function, if it is a call.
std::string AttributeName(const Catalog& catalog, const Column& column) {
  if (!column.is_index_expression()) return column.name;
  const auto parsed = OpenExpression(catalog, column.generation);
  const auto* const call =
      parsed.ok() ? std::get_if<syntax::FunctionCall>(&parsed->expression->node) : nullptr;
  return call != nullptr ? call->name.back() : "expr";
}

void AddAttribute(const Catalog& catalog, uint32_t relation, int64_t number, const Column& column,
                  bool of_table, ViewRows* rows) {
  const int16_t length = LengthOf(column.type);
  rows->Add({{"attrelid", Number(relation)},
             {"attname", Text(AttributeName(catalog, column))},
             {"atttypid", Number(OidOf(column.type))},
             {"attstattarget", Number(-1)},
             {"attlen", Number(length)},
             {"attnum", Number(number)},
             {"attndims", Number(column.type.array ? 1 : 0)},
             {"attcacheoff", Number(-1)},
             {"atttypmod",
              Number(IsVector(column.type) || column.type.definition ? -1 : column.type.modifier)},
             {"attbyval", Datum(length > 0 && length <= 8)},
             {"attstorage", Datum(StorageOf(column.type))},
             {"attnotnull", Datum(of_table && column.not_null)},
             {"atthasdef", Datum(of_table && ShowsDefault(column))},
             {"attidentity", Datum(of_table ? IdentityCode(column) : "")},
             {"attgenerated", Datum(of_table && column.generated() ? "s" : "")},
             {"attislocal", Datum(true)},
             {"attcollation", Number(CollationOf(column.type))}});
}

// Returns the type that PostgreSQL shows for a column of a GIN index.
Type TermTypeOf(const Type& indexed, const std::string& operator_class) {
  if (indexed.array) return ElementTypeOf(indexed);
  return operator_class == "jsonb_path_ops" ? Type{TypeId::kInteger} : kTextType;
}

void FillAttribute(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    for (int64_t number = 0; const Column& column : table.columns) {
      if (column.hidden) continue;
      // pg_dump requires consecutive numbers, so the gaps are listed as dropped columns.
      while (++number < NumberOf(column)) {
        rows->Add({{"attrelid", Number(OidOf(table))},
                   {"attname", Text(absl::StrCat("........pg.dropped.", number, "........"))},
                   {"attnum", Number(number)},
                   {"atttypmod", Number(-1)},
                   {"attisdropped", Datum(true)},
                   {"attislocal", Datum(true)}});
      }
      AddAttribute(session.catalog(), OidOf(table), NumberOf(column), column, /*of_table=*/true,
                   rows);
    }
  });
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    int64_t number = 0;
    for (const IndexColumn& part : index.WrittenColumns()) {
      Column key = table.columns[part.column];
      if (index.inverted) key.type = TermTypeOf(BaseTypeOf(key.type), part.operator_class);
      AddAttribute(session.catalog(), OidOf(table, index), ++number, key, false, rows);
    }
    for (const size_t column : index.WrittenInclude()) {
      AddAttribute(session.catalog(), OidOf(table, index), ++number, table.columns[column], false,
                   rows);
    }
  });
}

void FillDefaults(const SessionFacts& session, ViewRows* rows) {
  ForEachDefault(session, [&](const Table& table, const Column& column, uint32_t oid) {
    rows->Add({{"oid", Number(oid)},
               {"adrelid", Number(OidOf(table))},
               {"adnum", Number(NumberOf(column))},
               {"adbin", Text(ShownDefault(DisplayFor(session), table, column))}});
  });
}

void FillIndex(const SessionFacts& session, ViewRows* rows) {
  constexpr int64_t kDescending = 1, kNullsFirst = 2;  // The flag bits of pg_index.indoption.
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    std::vector<size_t> keys;
    std::vector<int64_t> collations, classes, options;
    for (const IndexColumn& part : index.WrittenColumns()) {
      const Column& column = table.columns[part.column];
      keys.push_back(part.column);
      collations.push_back(CollationOf(column.type));
      classes.push_back(index.inverted ? InvertedClassOf(column.type, part.operator_class)
                                       : OperatorClassOf(column.type, part.operator_class));
      options.push_back((part.order.descending ? kDescending : 0) +
                        (part.order.nulls_first ? kNullsFirst : 0));
    }
    for (const size_t column : index.WrittenInclude()) keys.push_back(column);
    rows->Add({{"indexrelid", Number(OidOf(table, index))},
               {"indrelid", Number(OidOf(table))},
               {"indnatts", Number(static_cast<int64_t>(keys.size()))},
               {"indnkeyatts", Number(std::ssize(options))},
               {"indisunique", Datum(index.unique || index.constraint)},
               {"indisprimary", Datum(IsPrimary(table, index))},
               {"indimmediate", Datum(!index.deferrable())},
               {"indisvalid", Datum(true)},
               {"indisready", Datum(true)},
               {"indislive", Datum(true)},
               {"indkey", AttributeNumbers(table, keys)},
               {"indcollation", Numbers(collations)},
               {"indclass", Numbers(classes)},
               {"indoption", Numbers(options)},
               {"indexprs", TextOrNull(ShownIndexExpressions(DisplayFor(session), table, index))}});
    if (!index.partial()) return;
    rows->Amend({{"indpred", Text(ShownText(DisplayFor(session), &table, index.predicate))}});
  });
}

void FillTables(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (*KindCode(table) != 'r') return;
    rows->Add({{"schemaname", Text(table.schema)},
               {"tablename", Text(table.name)},
               {"tableowner", OwnerNameOf(session, table)},
               {"hasindexes", Datum(table.kind == Table::Kind::kStored)},
               {"hastriggers", Datum(HasTriggers(session.catalog(), table))}});
  });
}

void FillViews(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (!IsView(table)) return;
    rows->Add(
        {{"schemaname", Text(table.schema)},
         {"viewname", Text(table.name)},
         {"viewowner", OwnerNameOf(session, table)},
         {"definition", table.view ? Text(ShownViewQuery(DisplayFor(session), table)) : Datum()}});
  });
}

void FillMaterializedViews(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (!table.is_materialized_view()) return;
    rows->Add({{"schemaname", Text(table.schema)},
               {"matviewname", Text(table.name)},
               {"matviewowner", OwnerNameOf(session, table)},
               {"hasindexes", Datum(table.indexes.size() > 1)},
               {"ispopulated", Datum(table.view->populated)},
               {"definition", Text(ShownViewQuery(DisplayFor(session), table))}});
  });
}

// In PostgreSQL a view's query is a rule. Clients find the dependencies of views through it.
void FillRewrite(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (!table.view) return;
    rows->Add({{"oid", Number(OidOf(table))},
               {"rulename", Datum("_RETURN")},
               {"ev_class", Number(OidOf(table))},
               {"ev_type", Datum("1")},
               {"ev_enabled", Datum("O")},
               {"is_instead", Datum(true)},
               {"ev_action", Text(ShownText(DisplayFor(session), &table, table.view->query))}});
  });
}

void FillSequence(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (!table.sequence) return;
    const SequenceDefinition& sequence = *table.sequence;
    rows->Add({{"seqrelid", Number(OidOf(table))},
               {"seqtypid", Number(OidOf(Type{sequence.type}))},
               {"seqstart", Number(sequence.start)},
               {"seqincrement", Number(sequence.increment)},
               {"seqmax", Number(sequence.max)},
               {"seqmin", Number(sequence.min)},
               {"seqcache", Number(sequence.cache)},
               {"seqcycle", Datum(sequence.cycle)}});
  });
}

void FillIndexes(const SessionFacts& session, ViewRows* rows) {
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    rows->Add({{"schemaname", Text(table.schema)},
               {"tablename", Text(table.name)},
               {"indexname", Text(index.name)},
               {"indexdef", Text(ShownIndex(DisplayFor(session), table, index))}});
  });
}

}  // namespace

absl::Span<const CatalogView> RelationViews() {
  static constexpr CatalogView kViews[] = {
      {"pg_catalog", "pg_class", FillClass},
      {"pg_catalog", "pg_attribute", FillAttribute},
      {"pg_catalog", "pg_attrdef", FillDefaults},
      {"pg_catalog", "pg_index", FillIndex},
      {"pg_catalog", "pg_rewrite", FillRewrite},
      {"pg_catalog", "pg_sequence", FillSequence},
      {"pg_catalog", "pg_matviews", FillMaterializedViews},
      {"pg_catalog", "pg_tables", FillTables},
      {"pg_catalog", "pg_views", FillViews},
      {"pg_catalog", "pg_indexes", FillIndexes},
  };
  return kViews;
}

}  // namespace sql
