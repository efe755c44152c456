// pg_constraint, and information_schema's views of constraints.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {

namespace {

std::vector<size_t> CheckedColumns(const Table& table, const Check& check) {
  if (!table.is_relation()) return {};
  const Dependency* const use = check.condition.UseOf(table.id);
  return use == nullptr ? std::vector<size_t>() : table.PositionsOf(use->columns);
}

// The table and the unique index that a foreign key references.
CatalogObject ReferencedKey(const SessionFacts& session, const ForeignKey& key) {
  const Table* const parent = session.catalog().FindTable(key.referenced_table);
  return {.table = parent, .index = parent->FindUniqueKey(key.referenced_columns)};
}

// --- pg_catalog ---

Datum ActionCode(ForeignKey::Action action) {
  constexpr const char* kCodes[] = {"a", "r", "c", "n", "d"};
  return Datum(kCodes[static_cast<size_t>(action)]);
}

void AmendWithReference(const SessionFacts& session, const Table& table, const ForeignKey& key,
                        ViewRows* rows) {
  const CatalogObject parent = ReferencedKey(session, key);
  rows->Amend({{"conindid", Number(OidOf(*parent.table, *parent.index))},
               {"confrelid", Number(OidOf(*parent.table))},
               {"confupdtype", ActionCode(key.on_update)},
               {"confdeltype", ActionCode(key.on_delete)},
               {"confmatchtype", Datum(key.match_full ? "f" : "s")},
               {"confkey", AttributeNumbers(*parent.table,
                                            parent.table->PositionsOf(key.referenced_columns))}});
  if (key.on_delete_columns.empty()) return;
  rows->Amend(
      {{"confdelsetcols", AttributeNumbers(table, table.PositionsOf(key.on_delete_columns))}});
}

// Describes a partition's copy of a constraint of its parent.
void AmendWithOriginal(const Catalog& catalog, const ListedConstraint& listed, ViewRows* rows) {
  const auto [table, index, check, key, trigger] = listed.object;
  const Table& parent = *catalog.ParentOf(*table);
  uint32_t original = 0;
  if (key != nullptr && !key->parent.empty()) {
    original = std::ranges::find(parent.foreign_keys, key->parent, &ForeignKey::name)->oid;
  } else if (index != nullptr && !index->parent.empty()) {
    const Index& attached = *parent.FindIndex(index->parent);
    if (!attached.constraint) return;
    original = OidOf(parent, attached);
  } else if (check == nullptr ||
             std::ranges::count(parent.checks, check->name, &Check::name) == 0) {
    return;
  }
  rows->Amend({{"conparentid", Number(original)},
               {"conislocal", Datum(false)},
               {"coninhcount", Number(1)},
               {"connoinherit", Datum(false)}});
}

void AmendWithParents(const Catalog& catalog, const Table& table, const Check& check,
                      ViewRows* rows) {
  const int64_t parents = std::ranges::count_if(
      table.parents, [&](TableId id) { return PassesOnCheck(*catalog.FindTable(id), check.name); });
  if (parents > 0)
    rows->Amend({{"conislocal", Datum(!check.inherited)}, {"coninhcount", Number(parents)}});
}

void FillConstraint(const SessionFacts& session, ViewRows* rows) {
  for (const ListedConstraint& listed : ListConstraints(*rows)) {
    const auto [table, index, check, foreign_key, trigger] = listed.object;
    rows->Add(
        {{"oid", Number(listed.oid)},
         {"conname", Text(listed.name)},
         {"connamespace", SchemaOidOf(session, *table)},
         {"contype", Datum(std::string(1, listed.type))},
         {"condeferrable", Datum(listed.deferral != Deferral::kNotDeferrable)},
         {"condeferred", Datum(listed.deferral == Deferral::kInitiallyDeferred)},
         {"convalidated", Datum(listed.validated)},
         {"conrelid", Number(table->is_relation() ? OidOf(*table) : 0)},
         {"contypid", Number(table->is_relation() ? 0 : OidOf(*table))},
         {"conindid", Number(index != nullptr ? listed.oid : 0)},
         {"confupdtype", Datum(" ")},
         {"confdeltype", Datum(" ")},
         {"confmatchtype", Datum(" ")},
         {"conislocal", Datum(true)},
         {"connoinherit", Datum(check == nullptr || check->no_inherit)},
         {"conkey", listed.columns.empty() ? Datum() : AttributeNumbers(*table, listed.columns)},
         {"conbin", check != nullptr ? Text(ShownText(DisplayFor(session), listed.object.table,
                                                      check->condition))
                                     : Datum()}});
    if (foreign_key != nullptr) AmendWithReference(session, *table, *foreign_key, rows);
    if (table->partition) AmendWithOriginal(session.catalog(), listed, rows);
    if (check != nullptr) AmendWithParents(session.catalog(), *table, *check, rows);
  }
}

ViewLookup::Objects TablesReferencing(const Catalog& catalog, const Datum& oid) {
  if (oid.integer() == 0) return std::nullopt;
  std::vector<const Table*> found;
  for (const Catalog::Reference& reference :
       catalog.ReferencesTo(TableId(static_cast<uint64_t>(oid.integer()))))
    found.push_back(reference.table);
  return found;
}

// --- information_schema ---

void AddNamed(const SessionFacts& session, const ListedConstraint& listed, ViewRows* rows) {
  rows->Add({{"constraint_catalog", Text(session.database())},
             {"constraint_schema", Text(listed.object.table->schema)},
             {"constraint_name", Text(listed.name)}});
}

void AddWithTable(const SessionFacts& session, const ListedConstraint& listed, const Table& table,
                  ViewRows* rows) {
  AddNamed(session, listed, rows);
  rows->Amend({{"table_catalog", Text(session.database())},
               {"table_schema", Text(table.schema)},
               {"table_name", Text(table.name)}});
}

const char* ConstraintTypeName(char type) {
  if (type == 'p') return "PRIMARY KEY";
  if (type == 'f') return "FOREIGN KEY";
  return type == 'u' ? "UNIQUE" : "CHECK";
}

void FillTableConstraints(const SessionFacts& session, ViewRows* rows) {
  for (const ListedConstraint& listed : ListConstraints(*rows)) {
    if (!listed.object.table->is_relation() || listed.type == 'x' || listed.type == 't') continue;
    AddWithTable(session, listed, *listed.object.table, rows);
    rows->Amend(
        {{"constraint_type", Datum(ConstraintTypeName(listed.type))},
         {"is_deferrable", YesOrNo(listed.deferral != Deferral::kNotDeferrable)},
         {"initially_deferred", YesOrNo(listed.deferral == Deferral::kInitiallyDeferred)},
         {"enforced", Datum("YES")},
         {"nulls_distinct",
          listed.type == 'u' ? YesOrNo(!listed.object.index->nulls_not_distinct) : Datum()}});
  }
}

void FillCheckConstraints(const SessionFacts& session, ViewRows* rows) {
  for (const ListedConstraint& listed : ListConstraints(*rows)) {
    if (listed.object.check == nullptr) continue;
    const std::string condition =
        ShownText(DisplayFor(session), listed.object.table, listed.object.check->condition);
    AddNamed(session, listed, rows);
    rows->Amend({{"check_clause", Text(absl::StrCat("(", condition, ")"))}});
  }
}

void FillReferentialConstraints(const SessionFacts& session, ViewRows* rows) {
  for (const ListedConstraint& listed : ListConstraints(*rows)) {
    const ForeignKey* const key = listed.object.foreign_key;
    if (key == nullptr) continue;
    AddNamed(session, listed, rows);
    rows->Amend({{"match_option", Datum(key->match_full ? "FULL" : "NONE")},
                 {"update_rule", Datum(ShownAction(key->on_update))},
                 {"delete_rule", Datum(ShownAction(key->on_delete))}});
    const CatalogObject parent = ReferencedKey(session, *key);
    if (!parent.index->constraint) continue;
    rows->Amend({{"unique_constraint_catalog", Text(session.database())},
                 {"unique_constraint_schema", Text(parent.table->schema)},
                 {"unique_constraint_name", Text(parent.index->name)}});
  }
}

// Returns the position, from 1, of a foreign key's column in the referenced index.
Datum PositionInReferencedKey(const SessionFacts& session, const ForeignKey& key, size_t column) {
  const CatalogObject parent = ReferencedKey(session, key);
  const size_t position = parent.table->PositionsOf(key.referenced_columns)[column];
  const std::vector<IndexColumn>& parts = parent.index->columns;
  return Number(std::ranges::find(parts, position, &IndexColumn::column) - parts.begin() + 1);
}

void FillKeyColumns(const SessionFacts& session, ViewRows* rows) {
  for (const ListedConstraint& listed : ListConstraints(*rows)) {
    const auto [table, index, check, key, trigger] = listed.object;
    if (check != nullptr || listed.type == 'x') continue;
    for (size_t i = 0; i < listed.columns.size(); ++i) {
      AddWithTable(session, listed, *table, rows);
      rows->Amend({{"column_name", Text(table->columns[listed.columns[i]].name)},
                   {"ordinal_position", Number(static_cast<int64_t>(i + 1))},
                   {"position_in_unique_constraint",
                    key != nullptr ? PositionInReferencedKey(session, *key, i) : Datum()}});
    }
  }
}

// For a foreign key, constraint_column_usage lists the referenced columns.
void FillConstraintColumns(const SessionFacts& session, ViewRows* rows) {
  for (const ListedConstraint& listed : ListConstraints(*rows)) {
    if (listed.type == 'x') continue;
    const ForeignKey* const key = listed.object.foreign_key;
    const Table& table = *(key != nullptr ? ReferencedKey(session, *key) : listed.object).table;
    for (const size_t column :
         key != nullptr ? table.PositionsOf(key->referenced_columns) : listed.columns) {
      AddWithTable(session, listed, table, rows);
      rows->Amend({{"column_name", Text(table.columns[column].name)}});
    }
  }
}

void FillConstraintTables(const SessionFacts& session, ViewRows* rows) {
  for (const ListedConstraint& listed : ListConstraints(*rows)) {
    if (listed.type != 'p' && listed.type != 'u' && listed.type != 'f') continue;
    const ForeignKey* const key = listed.object.foreign_key;
    AddWithTable(session, listed,
                 *(key != nullptr ? ReferencedKey(session, *key) : listed.object).table, rows);
  }
}

// clang-format off
constexpr SystemView kConstraintViews[] = {
    {2606, "pg_catalog", "pg_constraint",
     "oid oid, conname name, connamespace oid, contype char, condeferrable bool, "
     "condeferred bool, convalidated bool, conrelid oid, contypid oid, conindid oid, "
     "conparentid oid, confrelid oid, confupdtype char, confdeltype char, confmatchtype char, "
     "conislocal bool, coninhcount int4, connoinherit bool, conkey int2[], confkey int2[], "
     "conpfeqop oid[], conppeqop oid[], conffeqop oid[], confdelsetcols int2[], "
     "conexclop oid[], conbin text",
     FillConstraint, 0,
     {{"oid", ObjectWithOid}, {"conrelid", ObjectWithOid},
      {"contypid", ObjectWithOid}, {"confrelid", TablesReferencing}}},
    {12017, "information_schema", "table_constraints",
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "table_catalog name, table_schema name, table_name name, constraint_type text, "
     "is_deferrable text, initially_deferred text, enforced text, nulls_distinct text",
     FillTableConstraints, 0, {{"table_name", ObjectsNamed}}},
    {12020, "information_schema", "check_constraints",
     "constraint_catalog name, constraint_schema name, constraint_name name, check_clause text",
     FillCheckConstraints},
    {12021, "information_schema", "referential_constraints",
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "unique_constraint_catalog name, unique_constraint_schema name, "
     "unique_constraint_name name, match_option text, update_rule text, delete_rule text",
     FillReferentialConstraints},
    {12018, "information_schema", "key_column_usage",
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "ordinal_position int4, position_in_unique_constraint int4",
     FillKeyColumns, 0, {{"table_name", ObjectsNamed}}},
    {12019, "information_schema", "constraint_column_usage",
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "constraint_catalog name, constraint_schema name, constraint_name name",
     FillConstraintColumns},
    {12432, "information_schema", "constraint_table_usage",
     "table_catalog name, table_schema name, table_name name, constraint_catalog name, "
     "constraint_schema name, constraint_name name",
     FillConstraintTables, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace

SystemViews ConstraintViews() { return kConstraintViews; }

std::vector<ListedConstraint> ListConstraints(const ViewRows& rows) {
  std::vector<ListedConstraint> list;
  ForEachIndex(rows, [&list](const Table& table, const Index& index) {
    if (!index.constraint) return;
    list.push_back({.object = {.table = &table, .index = &index},
                    .oid = OidOf(table, index),
                    .name = index.name,
                    .type = IsPrimary(table, index) ? 'p'
                            : index.excludes()      ? 'x'
                                                    : 'u',
                    .deferral = index.deferral});
    for (const IndexColumn& part : index.WrittenColumns())
      list.back().columns.push_back(part.column);
  });
  for (const auto* table : rows.ListedObjects()) {
    for (size_t i = 0; i < table->checks.size(); ++i) {
      const Check& check = table->checks[i];
      list.push_back({.object = {.table = table, .check = &check},
                      .oid = OidOfCheck(*table, i),
                      .name = check.name,
                      .validated = check.validated,
                      .columns = CheckedColumns(*table, check)});
    }
    for (const Trigger& trigger : table->triggers) {
      if (!trigger.constraint) continue;
      list.push_back({.object = {.table = table, .trigger = &trigger},
                      .oid = trigger.oid,
                      .name = trigger.name,
                      .type = 't',
                      .deferral = trigger.deferral});
    }
    for (const ForeignKey& key : table->foreign_keys) {
      list.push_back({.object = {.table = table, .foreign_key = &key},
                      .oid = key.oid,
                      .name = key.name,
                      .type = 'f',
                      .deferral = key.deferral,
                      .validated = key.validated,
                      .columns = table->PositionsOf(key.columns)});
    }
  }
  return list;
}

}  // namespace sql
