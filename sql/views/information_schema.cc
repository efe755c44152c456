// information_schema: the SQL standard's views of the catalog, which use names instead of oids.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/types/modifier.h"
#include "sql/views/catalog_rows.h"

namespace sql {
namespace {

void FillSchemata(const SessionFacts& session, ViewRows* rows) {
  for (const SchemaOid& schema : Schemas()) {
    rows->Add({{"catalog_name", Text(session.database())},
               {"schema_name", Text(schema.name)},
               {"schema_owner", Text(session.user())}});
  }
}

void FillSchemaTables(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    rows->Add({{"table_catalog", Text(session.database())},
               {"table_schema", Text(table.schema)},
               {"table_name", Text(table.name)},
               {"table_type", Datum(IsView(table) ? "VIEW" : "BASE TABLE")},
               {"is_insertable_into", YesOrNo(table.kind == Table::Kind::kStored)},
               {"is_typed", Datum("NO")}});
  });
}

void FillSchemaViews(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (!IsView(table)) return;
    rows->Add({{"table_catalog", Text(session.database())},
               {"table_schema", Text(table.schema)},
               {"table_name", Text(table.name)},
               {"check_option", Datum("NONE")},
               {"is_updatable", Datum("NO")},
               {"is_insertable_into", Datum("NO")},
               {"is_trigger_updatable", Datum("NO")},
               {"is_trigger_deletable", Datum("NO")},
               {"is_trigger_insertable_into", Datum("NO")}});
  });
}

// A type's lengths and precisions. Those that do not apply are null.
struct Measures {
  Datum characters = {};
  Datum bytes = {};
  Datum precision = {};
  Datum radix = {};
  Datum scale = {};
  Datum second_digits = {};
};

Measures BinaryNumber(int64_t bits, Datum scale) {
  return {.precision = Number(bits), .radix = Number(2), .scale = std::move(scale)};
}

Measures MeasuresOf(const Type& type) {
  if (type.array) return {};
  constexpr int64_t kCharacterBytes = 4, kTextBytes = int64_t{1} << 30;
  switch (type.id) {
    case TypeId::kSmallint:
      return BinaryNumber(16, Number(0));
    case TypeId::kInteger:
      return BinaryNumber(32, Number(0));
    case TypeId::kBigint:
      return BinaryNumber(64, Number(0));
    case TypeId::kReal:
      return BinaryNumber(24, Datum());
    case TypeId::kDouble:
      return BinaryNumber(53, Datum());
    case TypeId::kNumeric: {
      const NumericBounds bounds = BoundsOf(type);
      if (bounds.precision == 0) return {.radix = Number(10)};
      return {.precision = Number(bounds.precision),
              .radix = Number(10),
              .scale = Number(bounds.scale)};
    }
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kBpchar: {
      const int64_t length = LengthMax(type);
      if (length < 0) return {.bytes = Number(kTextBytes)};
      return {.characters = Number(length), .bytes = Number(length * kCharacterBytes)};
    }
    case TypeId::kDate:
      return {.second_digits = Number(0)};
    case TypeId::kTime:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
    case TypeId::kInterval:
      return {.second_digits = Number(SecondDigits(type))};
    default:
      return {};
  }
}

Datum IdentityGeneration(const Column& column) {
  if (column.identity == Column::Identity::kNone) return Datum();
  return Datum(column.identity == Column::Identity::kAlways ? "ALWAYS" : "BY DEFAULT");
}

void AddColumn(const SessionFacts& session, const Table& table, const Column& column,
               ViewRows* rows) {
  const Type& type = column.type;
  const Measures measures = MeasuresOf(type);
  const std::string short_name(ShortTypeName(type.id));
  rows->Add({{"table_catalog", Text(session.database())},
             {"table_schema", Text(table.schema)},
             {"table_name", Text(table.name)},
             {"column_name", Text(column.name)},
             {"ordinal_position", Number(column.id.value())},
             {"column_default", ShowsDefault(column) ? Text(column.default_text) : Datum()},
             {"is_nullable", YesOrNo(!column.not_null)},
             {"data_type", type.array ? Datum("ARRAY") : Text(TypeName({type.id}))},
             {"character_maximum_length", measures.characters},
             {"character_octet_length", measures.bytes},
             {"numeric_precision", measures.precision},
             {"numeric_precision_radix", measures.radix},
             {"numeric_scale", measures.scale},
             {"datetime_precision", measures.second_digits},
             {"interval_precision", Datum()},
             {"udt_catalog", Text(session.database())},
             {"udt_schema", Datum("pg_catalog")},
             {"udt_name", Text(absl::StrCat(type.array ? "_" : "", short_name))},
             {"maximum_cardinality", Datum()},
             {"dtd_identifier", Text(absl::StrCat(column.id.value()))},
             {"is_self_referencing", Datum("NO")},
             {"is_identity", YesOrNo(column.identity != Column::Identity::kNone)},
             {"identity_generation", IdentityGeneration(column)},
             {"identity_cycle", Datum("NO")},
             {"is_generated", Datum("NEVER")},
             {"is_updatable", YesOrNo(table.kind == Table::Kind::kStored)}});
}

void FillColumns(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    for (const Column& column : table.columns) {
      if (!column.hidden) AddColumn(session, table, column, rows);
    }
  });
}

void AddConstraint(const SessionFacts& session, const Table& table, const std::string& name,
                   const char* type, ViewRows* rows) {
  rows->Add({{"constraint_catalog", Text(session.database())},
             {"constraint_schema", Text(table.schema)},
             {"constraint_name", Text(name)},
             {"table_catalog", Text(session.database())},
             {"table_schema", Text(table.schema)},
             {"table_name", Text(table.name)},
             {"constraint_type", Datum(type)},
             {"is_deferrable", Datum("NO")},
             {"initially_deferred", Datum("NO")},
             {"enforced", Datum("YES")},
             {"nulls_distinct", std::string_view(type) == "UNIQUE" ? Datum("YES") : Datum()}});
}

void ForEachKey(const SessionFacts& session,
                const std::function<void(const Table&, const Index&)>& visit) {
  ForEachIndex(session, [&visit](const Table& table, const Index& index) {
    if (index.constraint) visit(table, index);
  });
}

void FillTableConstraints(const SessionFacts& session, ViewRows* rows) {
  ForEachKey(session, [&](const Table& table, const Index& index) {
    const bool is_primary = IsPrimary(table, index);
    AddConstraint(session, table, index.name, is_primary ? "PRIMARY KEY" : "UNIQUE", rows);
  });
  for (const auto& table : session.catalog().tables()) {
    for (const Check& check : table->checks) {
      AddConstraint(session, *table, check.name, "CHECK", rows);
    }
  }
}

void FillCheckConstraints(const SessionFacts& session, ViewRows* rows) {
  for (const auto& table : session.catalog().tables()) {
    for (const Check& check : table->checks) {
      rows->Add({{"constraint_catalog", Text(session.database())},
                 {"constraint_schema", Text(table->schema)},
                 {"constraint_name", Text(check.name)},
                 {"check_clause", Text(absl::StrCat("((", check.text, "))"))}});
    }
  }
}

// Fills key_column_usage, which unlike constraint_column_usage has each column's key position.
void FillKeyColumns(const SessionFacts& session, ViewRows* rows) {
  ForEachKey(session, [&](const Table& table, const Index& index) {
    int64_t position = 0;
    for (const IndexColumn& part : index.columns) {
      rows->Add({{"constraint_catalog", Text(session.database())},
                 {"constraint_schema", Text(table.schema)},
                 {"constraint_name", Text(index.name)},
                 {"table_catalog", Text(session.database())},
                 {"table_schema", Text(table.schema)},
                 {"table_name", Text(table.name)},
                 {"column_name", Text(table.columns[part.column].name)},
                 {"ordinal_position", Number(++position)},
                 {"position_in_unique_constraint", Datum()}});
    }
  });
}

void FillConstraintColumns(const SessionFacts& session, ViewRows* rows) {
  ForEachKey(session, [&](const Table& table, const Index& index) {
    for (const IndexColumn& part : index.columns) {
      rows->Add({{"table_catalog", Text(session.database())},
                 {"table_schema", Text(table.schema)},
                 {"table_name", Text(table.name)},
                 {"column_name", Text(table.columns[part.column].name)},
                 {"constraint_catalog", Text(session.database())},
                 {"constraint_schema", Text(table.schema)},
                 {"constraint_name", Text(index.name)}});
    }
  });
}

}  // namespace

absl::Span<const CatalogView> InformationSchema() {
  static constexpr CatalogView kViews[] = {
      {"information_schema", "schemata", FillSchemata},
      {"information_schema", "tables", FillSchemaTables},
      {"information_schema", "views", FillSchemaViews},
      {"information_schema", "columns", FillColumns},
      {"information_schema", "table_constraints", FillTableConstraints},
      {"information_schema", "check_constraints", FillCheckConstraints},
      {"information_schema", "key_column_usage", FillKeyColumns},
      {"information_schema", "constraint_column_usage", FillConstraintColumns},
  };
  return kViews;
}

}  // namespace sql
