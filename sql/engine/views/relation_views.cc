// pg_class and the related views, which describe tables, columns, indexes, views and sequences.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/objects/partition_text.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/time/interval.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/engine/views/rule_tree.h"

namespace sql {
namespace {

constexpr double kNotCounted = -1;  // pg_class.reltuples, unless the frame finds statistics.

// A column's id serves as pg_attribute.attnum, because it never changes and is never reused.
int64_t NumberOf(const Column& column) { return column.id.value(); }

// Returns the value of pg_class.relnatts, which counts dropped columns.
int64_t LastNumber(const Table& table) {
  int64_t last = 0;
  for (const Column& column : table.columns) last = column.hidden ? last : NumberOf(column);
  return last;
}

// Returns the value of pg_attribute.atttypmod. The modifiers of int2vector and inet are only marks.
int32_t ShownModifier(const Type& type) {
  return IsVector(type) || type.id == TypeId::kInet || type.definition ? -1 : type.modifier;
}

// Returns the value of pg_class.relkind.
const char* KindCode(const Table& table) {
  if (IsView(table)) return "v";
  if (table.sequence) return "S";
  if (table.is_type()) return "c";
  if (table.partitioning) return "p";
  return table.view ? "m" : "r";
}

// PostgreSQL enforces foreign keys with triggers, and psql looks for keys only if there are some.
bool HasTriggers(const Catalog& catalog, const Table& table) {
  return !table.triggers.empty() || !table.foreign_keys.empty() ||
         !catalog.ReferencesToRowsOf(table).empty();
}

Array ExpiryOptions(const Table& table) {
  const Expiry& expiry = *table.expiry;
  return Array{{Datum("expire_column=" + table.columns[*table.FindColumn(expiry.column)].name),
                Datum("expire_after=" + IntervalText(expiry.after)),
                Datum("expire_every=" + IntervalText({.microseconds = expiry.every}))}};
}

Datum RelationOptions(const Table& table) {
  using CheckOption = ViewDefinition::CheckOption;
  Array options = table.expiry ? ExpiryOptions(table) : Array();
  if (table.local_reads) options.elements.emplace_back(std::string("local_reads=on"));
  if (table.bars_local_reads) options.elements.emplace_back(std::string("local_reads=off"));
  if (table.audit != Table::Audit::kNone) {
    options.elements.push_back(
        Text(table.audit == Table::Audit::kAll ? "audit=all" : "audit=writes"));
  }
  if (!table.view) return options.elements.empty() ? Datum() : Datum(std::move(options));
  const ViewDefinition& view = *table.view;
  for (const auto& [name, on] : {std::pair("security_barrier=", view.security_barrier),
                                 std::pair("security_invoker=", view.security_invoker)}) {
    if (on) options.elements.emplace_back(std::string(name) + (*on ? "true" : "false"));
  }
  if (view.check_option != CheckOption::kNone) {
    options.elements.emplace_back(
        view.check_option == CheckOption::kLocal ? "check_option=local" : "check_option=cascaded");
  }
  return options.elements.empty() ? Datum() : Datum(std::move(options));
}

Datum IndexOptions(const Index& index) {
  Array options;
  if (index.across_partitions) options.elements.push_back(Text("across_partitions=true"));
  for (const auto& [name, value] : index.parameters)
    options.elements.push_back(Text(absl::StrCat(name, "=", value)));
  return options.elements.empty() ? Datum() : Datum(std::move(options));
}

bool HasAttachedIndex(const Catalog& catalog, const Table& table, const Index& index) {
  return std::ranges::any_of(catalog.PartitionsOf(table), [&](const Table* partition) {
    return std::ranges::count(partition->indexes, index.name, &Index::parent) > 0;
  });
}

void FillClass(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
    const bool has_rows = !IsView(table) && !table.sequence && !table.is_type();
    rows->Add(
        {{"oid", Number(OidOf(table))},
         {"relname", Text(table.name)},
         {"relnamespace", SchemaOidOf(session, table)},
         {"reltype", Number(table.sequence ? 0 : OidOf(table))},
         {"relowner", OwnerOidOf(session, table)},
         {"relacl", PrivilegesOf(session, table)},
         {"relam", Number(has_rows && !table.partitioning ? kHeap : 0)},
         {"relfilenode", Number(has_rows && !table.partitioning ? OidOf(table) : 0)},
         {"reltuples", Datum(kNotCounted)},
         {"relhasindex", Datum(!table.indexes.empty())},
         {"relpersistence", Datum(table.temporary() ? "t" : "p")},
         {"relkind", Datum(KindCode(table))},
         {"relnatts", Number(LastNumber(table))},
         {"relchecks", Number(static_cast<int64_t>(table.checks.size()))},
         {"relhasrules", Datum(table.view.has_value())},
         {"relhastriggers", Datum(HasTriggers(session.catalog(), table))},
         {"relrowsecurity", Datum(table.row_security.enabled)},
         {"relforcerowsecurity", Datum(table.row_security.forced)},
         {"relispopulated", Datum(!table.view || table.view->populated)},
         {"relreplident",
          Datum(std::string(1, has_rows ? static_cast<char>(table.replication.identity) : 'n'))},
         {"relhassubclass",
          Datum(!session.catalog().PartitionsOf(table).empty() ||
                (rows->Wants("relhassubclass") && !ChildrenOf(session.catalog(), table).empty()))},
         {"relispartition", Datum(table.partition.has_value())},
         {"reloptions", RelationOptions(table)}});
    if (table.partition && rows->Wants("relpartbound"))
      rows->Amend({{"relpartbound", Text(ShownBound(DisplayFor(session), *table.partition))}});
  });
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    rows->Add(
        {{"oid", Number(OidOf(table, index))},
         {"relname", Text(index.name)},
         {"relnamespace", SchemaOidOf(session, table)},
         {"relowner", OwnerOidOf(session, table)},
         {"relam", Number(AccessMethodOf(index.method).oid)},
         {"relfilenode", Number(table.partitioning ? 0 : OidOf(table, index))},
         {"relpersistence", Datum(table.temporary() ? "t" : "p")},
         {"relkind", Datum(table.partitioning ? "I" : "i")},
         {"relhassubclass", Datum(HasAttachedIndex(session.catalog(), table, index))},
         {"relispartition", Datum(!index.parent.empty())},
         {"relnatts", Number(static_cast<int64_t>(index.columns.size() + index.include.size() +
                                                  index.repeated.size()))},
         {"relispopulated", Datum(true)},
         {"relreplident", Datum("n")},
         {"reloptions", IndexOptions(index)}});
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
             {"atttypmod", Number(ShownModifier(column.type))},
             {"attbyval", Datum(length > 0 && length <= 8)},
             {"attstorage", Datum(StorageOf(column.type))},
             {"attnotnull", Datum(of_table && column.not_null)},
             {"atthasdef", Datum(of_table && ShowsDefault(column))},
             {"attidentity", Datum(of_table ? IdentityCode(column) : "")},
             {"attgenerated", Datum(of_table && column.generated() ? "s" : "")},
             {"attislocal", Datum(true)},
             {"attcollation", Number(CollationOidOf(column.type))}});
}

// Returns the type that PostgreSQL shows for a column of a GIN index.
Type TermTypeOf(const Type& indexed, const std::string& operator_class) {
  if (indexed.array) return ElementTypeOf(indexed);
  return operator_class == "jsonb_path_ops" ? Type{TypeId::kInteger} : kTextType;
}

void FillAttribute(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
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
      if (table.partition) rows->Amend({{"attislocal", Datum(false)}, {"attinhcount", Number(1)}});
      const int64_t parents = std::ranges::count_if(table.parents, [&](TableId id) {
        return PassesOnColumn(*session.catalog().FindTable(id), column.name);
      });
      if (parents > 0)
        rows->Amend({{"attislocal", Datum(!column.inherited)}, {"attinhcount", Number(parents)}});
      if (rows->Wants("attacl"))
        rows->Amend(
            {{"attacl", PrivilegesOf(session, SecurableOf(session.catalog(), table, column))}});
    }
  });
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    int64_t number = 0;
    for (const IndexColumn& part : index.WrittenColumns()) {
      Column key = table.columns[part.column];
      if (index.inverted && !index.of_vectors())
        key.type = TermTypeOf(BaseTypeOf(key.type), part.operator_class);
      AddAttribute(session.catalog(), OidOf(table, index), ++number, key, false, rows);
    }
    for (const size_t column : index.WrittenInclude()) {
      AddAttribute(session.catalog(), OidOf(table, index), ++number, table.columns[column], false,
                   rows);
    }
  });
}

void FillDefaults(const SessionFacts& session, ViewRows* rows) {
  ForEachDefault(session, *rows, [&](const Table& table, const Column& column, uint32_t oid) {
    rows->Add({{"oid", Number(oid)},
               {"adrelid", Number(OidOf(table))},
               {"adnum", Number(NumberOf(column))},
               {"adbin", Text(ShownDefault(DisplayFor(session), table, column))}});
  });
}

void FillIndex(const SessionFacts& session, ViewRows* rows) {
  constexpr int64_t kDescending = 1, kNullsFirst = 2;  // The flag bits of pg_index.indoption.
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    std::vector<size_t> keys;
    std::vector<int64_t> collations, classes, options;
    for (const IndexColumn& part : index.WrittenColumns()) {
      const Column& column = table.columns[part.column];
      keys.push_back(part.column);
      collations.push_back(CollationOidOf(column.type));
      classes.push_back(OperatorClassOf(index.method, part.operator_class, column.type));
      options.push_back((part.order.descending ? kDescending : 0) +
                        (part.order.nulls_first ? kNullsFirst : 0));
    }
    for (const size_t column : index.WrittenInclude()) keys.push_back(column);
    rows->Add({{"indexrelid", Number(OidOf(table, index))},
               {"indrelid", Number(OidOf(table))},
               {"indnatts", Number(static_cast<int64_t>(keys.size()))},
               {"indnkeyatts", Number(std::ssize(options))},
               {"indisunique", Datum(index.is_key())},
               {"indnullsnotdistinct", Datum(index.nulls_not_distinct)},
               {"indisexclusion", Datum(index.excludes())},
               {"indisprimary", Datum(IsPrimary(table, index))},
               {"indisreplident", Datum(index.replica_identity)},
               {"indimmediate", Datum(!index.deferrable())},
               {"indisvalid", Datum(!index.invalid)},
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
  ForEachTable(*rows, [&](const Table& table) {
    if (*KindCode(table) != 'r' && !table.partitioning) return;
    rows->Add({{"schemaname", Text(table.schema)},
               {"tablename", Text(table.name)},
               {"tableowner", OwnerNameOf(session, table)},
               {"rowsecurity", Datum(table.row_security.enabled)},
               {"hasindexes", Datum(table.kind == Table::Kind::kStored)},
               {"hastriggers", Datum(HasTriggers(session.catalog(), table))}});
  });
}

void FillViews(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
    if (!IsView(table)) return;
    rows->Add(
        {{"schemaname", Text(table.schema)},
         {"viewname", Text(table.name)},
         {"viewowner", OwnerNameOf(session, table)},
         {"definition", table.view ? Text(ShownViewQuery(DisplayFor(session), table)) : Datum()}});
  });
}

void FillMaterializedViews(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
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
  ForEachTable(*rows, [&](const Table& table) {
    if (!table.view) return;
    rows->Add({{"oid", Number(OidOf(table))},
               {"rulename", Datum("_RETURN")},
               {"ev_class", Number(OidOf(table))},
               {"ev_type", Datum("1")},
               {"ev_enabled", Datum("O")},
               {"is_instead", Datum(true)},
               {"ev_qual", Datum("<>")}});
    if (rows->Wants("ev_action"))
      rows->Amend({{"ev_action", Text(RuleTreeOf(session.catalog(), table))}});
  });
}

void FillSequence(const SessionFacts&, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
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
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    rows->Add({{"schemaname", Text(table.schema)},
               {"tablename", Text(table.name)},
               {"indexname", Text(index.name)},
               {"indexdef", Text(ShownIndex(DisplayFor(session), table, index))}});
  });
}

// clang-format off
constexpr SystemView kRelationViews[] = {
    {1259, "pg_catalog", "pg_class",
     "oid oid, relname name, relnamespace oid, reltype oid, reloftype oid, relowner oid, "
     "relam oid, relfilenode oid, reltablespace oid, relpages int4, reltuples float4, "
     "relallvisible int4, reltoastrelid oid, relhasindex bool, relisshared bool, "
     "relpersistence char, relkind char, relnatts int2, relchecks int2, relhasrules bool, "
     "relhastriggers bool, relhassubclass bool, relrowsecurity bool, relforcerowsecurity bool, "
     "relispopulated bool, relreplident char, relispartition bool, relrewrite oid, "
     "relfrozenxid int8, relminmxid int8, relacl text[], reloptions text[], relpartbound text",
     FillClass, kReadsOwners, {{"oid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {1249, "pg_catalog", "pg_attribute",
     "attrelid oid, attname name, atttypid oid, attstattarget int4, attlen int2, attnum int2, "
     "attndims int4, attcacheoff int4, atttypmod int4, attbyval bool, attalign char, "
     "attstorage char, attcompression char, attnotnull bool, atthasdef bool, "
     "atthasmissing bool, attidentity char, attgenerated char, attisdropped bool, "
     "attislocal bool, attinhcount int4, attcollation oid, attacl text[], attoptions text[], "
     "attfdwoptions text[], attmissingval text",
     FillAttribute, 0, {{"attrelid", ObjectWithOid}}},
    {2604, "pg_catalog", "pg_attrdef",
     "oid oid, adrelid oid, adnum int2, adbin text",
     FillDefaults, 0, {{"adrelid", ObjectWithOid}}},
    {2610, "pg_catalog", "pg_index",
     "indexrelid oid, indrelid oid, indnatts int2, indnkeyatts int2, indisunique bool, "
     "indnullsnotdistinct bool, indisprimary bool, indisexclusion bool, indimmediate bool, "
     "indisclustered bool, indisvalid bool, indcheckxmin bool, indisready bool, indislive bool, "
     "indisreplident bool, indkey int2vector, indcollation oidvector, indclass oidvector, "
     "indoption int2vector, indexprs text, indpred text",
     FillIndex, 0, {{"indexrelid", ObjectWithOid}, {"indrelid", ObjectWithOid}}},
    {2618, "pg_catalog", "pg_rewrite",
     "oid oid, rulename name, ev_class oid, ev_type char, ev_enabled char, is_instead bool, "
     "ev_qual text, ev_action text",
     FillRewrite, 0, {{"ev_class", ObjectWithOid}}},
    {2224, "pg_catalog", "pg_sequence",
     "seqrelid oid, seqtypid oid, seqstart int8, seqincrement int8, seqmax int8, seqmin int8, "
     "seqcache int8, seqcycle bool",
     FillSequence, 0, {{"seqrelid", ObjectWithOid}}},
    {12005, "pg_catalog", "pg_matviews",
     "schemaname name, matviewname name, matviewowner name, tablespace name, hasindexes bool, "
     "ispopulated bool, definition text",
     FillMaterializedViews, kReadsOwners, {{"matviewname", ObjectsNamed}}},
    {12003, "pg_catalog", "pg_tables",
     "schemaname name, tablename name, tableowner name, tablespace name, hasindexes bool, "
     "hasrules bool, hastriggers bool, rowsecurity bool",
     FillTables, kReadsOwners, {{"tablename", ObjectsNamed}}},
    {12004, "pg_catalog", "pg_views",
     "schemaname name, viewname name, viewowner name, definition text",
     FillViews, kReadsOwners, {{"viewname", ObjectsNamed}}},
    {12006, "pg_catalog", "pg_indexes",
     "schemaname name, tablename name, indexname name, tablespace name, indexdef text",
     FillIndexes, 0, {{"tablename", ObjectsNamed}, {"indexname", ObjectsNamed}}},
};
// clang-format on

}  // namespace

SystemViews RelationViews() { return kRelationViews; }

}  // namespace sql
