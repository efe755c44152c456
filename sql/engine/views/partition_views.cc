// pg_inherits and pg_partitioned_table.
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "sql/engine/catalog/layout/partition_map.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

namespace {

void FillInherits(const SessionFacts& session, ViewRows* rows) {
  const auto add = [rows](uint32_t child, uint32_t parent, int64_t place = 1) {
    rows->Add(
        {{"inhrelid", Number(child)}, {"inhparent", Number(parent)}, {"inhseqno", Number(place)}});
  };
  ForEachTable(*rows, [&](const Table& table) {
    if (table.partition) add(OidOf(table), OidOf(*session.catalog().ParentOf(table)));
    for (int64_t place = 0; const TableId parent : table.parents)
      add(OidOf(table), OidOf(*session.catalog().FindTable(parent)), ++place);
  });
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    const CatalogObject parent = PartitionedParentOf(session.catalog(), {&table, &index});
    if (parent.index != nullptr) add(OidOf(table, index), OidOf(*parent.table, *parent.index));
  });
}

void FillPartitionedTable(const SessionFacts& session, ViewRows* rows) {
  constexpr const char* kStrategyCodes[] = {"l", "r", "h"};
  ForEachTable(*rows, [&](const Table& table) {
    if (!table.partitioning) return;
    const std::vector<size_t> keys = PartitionKeyColumns(table);
    const bool hashed = table.partitioning->strategy == Partitioning::Strategy::kHash;
    std::vector<int64_t> classes, collations;
    std::vector<std::string> expressions;
    for (size_t i = 0; i < keys.size(); ++i) {
      const Column& key = table.columns[keys[i]];
      classes.push_back(OperatorClassOf(hashed ? IndexMethod::kHash : IndexMethod::kBtree,
                                        table.partitioning->keys[i].operator_class, key.type));
      collations.push_back(CollationOidOf(key.type));
      if (key.hidden) expressions.push_back(ShownText(DisplayFor(session), &table, key.generation));
    }
    rows->Add(
        {{"partrelid", Number(OidOf(table))},
         {"partstrat", Datum(kStrategyCodes[static_cast<size_t>(table.partitioning->strategy)])},
         {"partnatts", Number(std::ssize(keys))},
         {"partattrs", AttributeNumbers(table, keys)},
         {"partclass", Numbers(classes)},
         {"partcollation", Numbers(collations)},
         {"partexprs", TextOrNull(absl::StrJoin(expressions, ", "))}});
    for (const Table* partition : session.catalog().PartitionsOf(table)) {
      if (partition->partition->is_default) rows->Amend({{"partdefid", Number(OidOf(*partition))}});
    }
  });
}

// clang-format off
constexpr SystemView kPartitionViews[] = {
    {2611, "pg_catalog", "pg_inherits",
     "inhrelid oid, inhparent oid, inhseqno int4, inhdetachpending bool",
     FillInherits, 0, {{"inhrelid", ObjectWithOid}}},
    {3350, "pg_catalog", "pg_partitioned_table",
     "partrelid oid, partstrat char, partnatts int2, partdefid oid, partattrs int2vector, "
     "partclass oidvector, partcollation oidvector, partexprs text",
     FillPartitionedTable, 0, {{"partrelid", ObjectWithOid}}},
};
// clang-format on

}  // namespace

SystemViews PartitionViews() { return kPartitionViews; }

}  // namespace sql
