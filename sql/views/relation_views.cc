// pg_class and the related views, which describe tables, columns, indexes and constraints.
#include <set>
#include <string>
#include <vector>

#include "runtime/check.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/expression/function.h"
#include "sql/plan/planner.h"
#include "sql/views/catalog_rows.h"

namespace sql {
namespace {

// PostgreSQL's OIDs of the access methods, as in pg_am.
constexpr int64_t kHeap = 2, kBtree = 403;

// A column's id serves as pg_attribute.attnum, because it never changes and is never reused.
int64_t NumberOf(const Column& column) { return column.id.value(); }

std::vector<int64_t> KeyNumbers(const Table& table, const Index& index) {
  std::vector<int64_t> numbers;
  for (const IndexColumn& part : index.columns) {
    numbers.push_back(NumberOf(table.columns[part.column]));
  }
  return numbers;
}

int64_t ShownColumns(const Table& table) {
  int64_t shown = 0;
  for (const Column& column : table.columns) shown += column.hidden ? 0 : 1;
  return shown;
}

// Calls a SQL function on an oid, so that a view shows the same text as that function.
Datum Describe(const SessionFacts& session, absl::string_view function, uint32_t oid) {
  ParameterTypes none;
  const absl::StatusOr<ExpressionPtr> call = Resolver(&none).MakeCall(
      function, {MakeConstant({TypeId::kOid}, Number(oid))}, /*position=*/-1);
  CHECK(call.ok()) << call.status();
  absl::StatusOr<Datum> text = Evaluate(**call, {.session = &session});
  return text.ok() ? *std::move(text) : Datum();
}

void FillClass(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    const bool is_view = IsView(table);
    rows->Add({{"oid", Number(OidOf(table))},
               {"relname", Text(table.name)},
               {"relnamespace", Number(OidOfSchema(table.schema))},
               {"relowner", Number(kOwnerOid)},
               {"relam", Number(is_view ? 0 : kHeap)},
               {"relfilenode", Number(is_view ? 0 : OidOf(table))},
               {"reltuples", Datum(-1.0)},  // -1 means unknown.
               {"relhasindex", Datum(!table.indexes.empty())},
               {"relpersistence", Datum("p")},
               {"relkind", Datum(is_view ? "v" : "r")},
               {"relnatts", Number(ShownColumns(table))},
               {"relchecks", Number(static_cast<int64_t>(table.checks.size()))},
               {"relispopulated", Datum(true)},
               {"relreplident", Datum(is_view ? "n" : "d")}});
  });
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    rows->Add(
        {{"oid", Number(OidOf(table, index))},
         {"relname", Text(index.name)},
         {"relnamespace", Number(OidOfSchema(table.schema))},
         {"relowner", Number(kOwnerOid)},
         {"relam", Number(kBtree)},
         {"relfilenode", Number(OidOf(table, index))},
         {"relpersistence", Datum("p")},
         {"relkind", Datum("i")},
         {"relnatts", Number(static_cast<int64_t>(index.columns.size() + index.include.size()))},
         {"relispopulated", Datum(true)},
         {"relreplident", Datum("n")}});
  });
}

// Returns the value of pg_attribute.attidentity.
const char* IdentityCode(const Column& column) {
  if (column.identity == Column::Identity::kNone) return "";
  return column.identity == Column::Identity::kAlways ? "a" : "d";
}

void AddAttribute(uint32_t relation, int64_t number, const Column& column, bool of_table,
                  ViewRows* rows) {
  const int16_t length = LengthOf(column.type);
  rows->Add({{"attrelid", Number(relation)},
             {"attname", Text(column.name)},
             {"atttypid", Number(OidOf(column.type))},
             {"attstattarget", Number(-1)},
             {"attlen", Number(length)},
             {"attnum", Number(number)},
             {"attndims", Number(column.type.array ? 1 : 0)},
             {"attcacheoff", Number(-1)},
             {"atttypmod", Number(IsVector(column.type) ? -1 : column.type.modifier)},
             {"attbyval", Datum(length > 0 && length <= 8)},
             {"attstorage", Datum(StorageOf(column.type))},
             {"attnotnull", Datum(of_table && column.not_null)},
             {"atthasdef", Datum(of_table && ShowsDefault(column))},
             {"attidentity", Datum(of_table ? IdentityCode(column) : "")},
             {"attislocal", Datum(true)},
             {"attcollation", Number(CollationOf(column.type))}});
}

void FillAttribute(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    for (const Column& column : table.columns) {
      if (column.hidden) continue;
      AddAttribute(OidOf(table), NumberOf(column), column, /*of_table=*/true, rows);
    }
  });
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    int64_t number = 0;
    for (const IndexColumn& part : index.columns) {
      AddAttribute(OidOf(table, index), ++number, table.columns[part.column], false, rows);
    }
    for (const size_t column : index.include) {
      AddAttribute(OidOf(table, index), ++number, table.columns[column], false, rows);
    }
  });
}

void FillDefaults(const SessionFacts& session, ViewRows* rows) {
  for (const auto& table : session.catalog().tables()) {
    for (const Column& column : table->columns) {
      if (!ShowsDefault(column)) continue;
      rows->Add({{"oid", Number(OidOf(*table))},
                 {"adrelid", Number(OidOf(*table))},
                 {"adnum", Number(NumberOf(column))},
                 {"adbin", Text(column.default_text)}});
    }
  }
}

void FillIndex(const SessionFacts& session, ViewRows* rows) {
  constexpr int64_t kDescending = 1, kNullsFirst = 2;  // The flag bits of pg_index.indoption.
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    std::vector<int64_t> keys = KeyNumbers(table, index);
    std::vector<int64_t> collations, options;
    for (const IndexColumn& part : index.columns) {
      collations.push_back(CollationOf(table.columns[part.column].type));
      options.push_back((part.order.descending ? kDescending : 0) +
                        (part.order.nulls_first ? kNullsFirst : 0));
    }
    for (const size_t column : index.include) keys.push_back(NumberOf(table.columns[column]));
    const bool is_public = index.state == Index::State::kPublic;
    rows->Add({{"indexrelid", Number(OidOf(table, index))},
               {"indrelid", Number(OidOf(table))},
               {"indnatts", Number(static_cast<int64_t>(keys.size()))},
               {"indnkeyatts", Number(static_cast<int64_t>(index.columns.size()))},
               {"indisunique", Datum(index.unique)},
               {"indisprimary", Datum(IsPrimary(table, index))},
               {"indimmediate", Datum(true)},
               {"indisvalid", Datum(is_public)},
               {"indisready", Datum(true)},
               {"indislive", Datum(true)},
               {"indkey", Numbers(keys)},
               {"indcollation", Numbers(collations)},
               {"indclass", Numbers(std::vector<int64_t>(index.columns.size(), 0))},
               {"indoption", Numbers(options)}});
  });
}

void AddColumns(const Table& table, const ExpressionPtr& expression, std::set<int64_t>* numbers) {
  if (const auto* const column = As<ColumnRef>(expression)) {
    numbers->insert(NumberOf(table.columns[column->slot]));
  }
  for (const ExpressionPtr& part : PartsOf(*expression)) AddColumns(table, part, numbers);
}

// Returns the numbers of the columns that a CHECK constraint uses.
std::vector<int64_t> CheckedNumbers(const Table& table, const Check& check) {
  const absl::StatusOr<ExpressionPtr> bound = BindTableExpression(check.text, &table, kBooleanType);
  std::set<int64_t> numbers;
  if (bound.ok()) AddColumns(table, *bound, &numbers);
  return {numbers.begin(), numbers.end()};
}

void FillConstraint(const SessionFacts& session, ViewRows* rows) {
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    if (!index.constraint) return;
    rows->Add({{"oid", Number(OidOf(table, index))},
               {"conname", Text(index.name)},
               {"connamespace", Number(OidOfSchema(table.schema))},
               {"contype", Datum(IsPrimary(table, index) ? "p" : "u")},
               {"convalidated", Datum(true)},
               {"conrelid", Number(OidOf(table))},
               {"conindid", Number(OidOf(table, index))},
               {"conislocal", Datum(true)},
               {"connoinherit", Datum(true)},
               {"conkey", Numbers(KeyNumbers(table, index))}});
  });
  for (const auto& table : session.catalog().tables()) {
    for (size_t i = 0; i < table->checks.size(); ++i) {
      rows->Add({{"oid", Number(OidOfCheck(*table, i))},
                 {"conname", Text(table->checks[i].name)},
                 {"connamespace", Number(OidOfSchema(table->schema))},
                 {"contype", Datum("c")},
                 {"convalidated", Datum(true)},
                 {"conrelid", Number(OidOf(*table))},
                 {"conislocal", Datum(true)},
                 {"connoinherit", Datum(table->checks[i].no_inherit)},
                 {"conkey", Numbers(CheckedNumbers(*table, table->checks[i]))},
                 {"conbin", Text(table->checks[i].text)}});
    }
  }
}

void FillTables(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (IsView(table)) return;
    rows->Add({{"schemaname", Text(table.schema)},
               {"tablename", Text(table.name)},
               {"tableowner", Text(session.user())},
               {"hasindexes", Datum(table.kind == Table::Kind::kStored)}});
  });
}

void FillViews(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (!IsView(table)) return;
    rows->Add({{"schemaname", Text(table.schema)},
               {"viewname", Text(table.name)},
               {"viewowner", Text(session.user())}});
  });
}

void FillIndexes(const SessionFacts& session, ViewRows* rows) {
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    rows->Add({{"schemaname", Text(table.schema)},
               {"tablename", Text(table.name)},
               {"indexname", Text(index.name)},
               {"indexdef", Describe(session, "pg_get_indexdef", OidOf(table, index))}});
  });
}

}  // namespace

absl::Span<const CatalogView> RelationViews() {
  static constexpr CatalogView kViews[] = {
      {"pg_catalog", "pg_class", FillClass},
      {"pg_catalog", "pg_attribute", FillAttribute},
      {"pg_catalog", "pg_attrdef", FillDefaults},
      {"pg_catalog", "pg_index", FillIndex},
      {"pg_catalog", "pg_constraint", FillConstraint},
      {"pg_catalog", "pg_tables", FillTables},
      {"pg_catalog", "pg_views", FillViews},
      {"pg_catalog", "pg_indexes", FillIndexes},
  };
  return kViews;
}

}  // namespace sql
