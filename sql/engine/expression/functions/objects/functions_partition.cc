// The functions that describe partitioned tables and their partitions.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/functions/objects/partition_text.h"
#include "sql/engine/expression/functions/texts/name_quoting.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"

namespace sql {

namespace {

// Returns a table or an index that is partitioned or a partition. Otherwise `table` is null.
CatalogObject MemberOfTree(const Evaluation& in, int64_t oid) {
  const CatalogObject found = FindObject(in.session->catalog(), static_cast<uint32_t>(oid));
  if (!IsInPgClass(found)) return {};
  const bool is_partition =
      found.index != nullptr ? !found.index->parent.empty() : found.table->partition.has_value();
  return is_partition || found.table->partitioning ? found : CatalogObject();
}

Datum OidOfMember(const CatalogObject& member) {
  if (member.table == nullptr) return Datum();
  return Datum(int64_t{member.index ? OidOf(*member.table, *member.index) : OidOf(*member.table)});
}

std::optional<std::string> PartitionKeyDefinition(const Evaluation& in, int64_t oid) {
  const CatalogObject found = MemberOfTree(in, oid);
  if (found.table == nullptr || found.index != nullptr || !found.table->partitioning)
    return std::nullopt;
  return ShownPartitionKey(DisplayFor(*in.session), *found.table);
}

std::optional<std::string> PartitionConstraintDefinition(const Evaluation& in, int64_t oid) {
  const CatalogObject found = MemberOfTree(in, oid);
  if (found.table == nullptr || found.index != nullptr) return std::nullopt;
  std::string text = ShownPartitionConstraint(DisplayFor(*in.session), *found.table);
  return text.empty() ? std::nullopt : std::optional(std::move(text));
}

Array PartitionAncestors(const Evaluation& in, int64_t oid) {
  Array oids;
  for (CatalogObject member = MemberOfTree(in, oid); member.table != nullptr;
       member = PartitionedParentOf(in.session->catalog(), member)) {
    oids.elements.push_back(OidOfMember(member));
  }
  return oids;
}

Datum PartitionRoot(const Evaluation& in, int64_t oid) {
  const Array ancestors = PartitionAncestors(in, oid);
  return ancestors.elements.empty() ? Datum() : ancestors.elements.back();
}

Array PartitionTreeRows(const Function& self, const Evaluation& in, int64_t oid) {
  const Catalog& catalog = in.session->catalog();
  std::vector<std::pair<CatalogObject, int64_t>> members = {{MemberOfTree(in, oid), 0}};
  Array rows;
  for (size_t next = 0; next < members.size() && members[next].first.table != nullptr; ++next) {
    const auto [member, level] = members[next];
    rows.elements.emplace_back(
        Record{self.result,
               {OidOfMember(member), OidOfMember(PartitionedParentOf(catalog, member)),
                Datum(!member.table->partitioning), Datum(level)}});
    for (const Table* partition : catalog.PartitionsOf(*member.table)) {
      if (member.index == nullptr) members.emplace_back(CatalogObject{partition}, level + 1);
      for (const Index& index : partition->indexes) {
        if (member.index != nullptr && index.parent == member.index->name)
          members.emplace_back(CatalogObject{partition, &index}, level + 1);
      }
    }
  }
  return rows;
}

constexpr FunctionEntry kPartitionFunctions[] = {
    {"pg_get_partkeydef(oid) text", WrapPrinter<PartitionKeyDefinition>, kStable},
    {"pg_get_partition_constraintdef(oid) text", WrapPrinter<PartitionConstraintDefinition>,
     kStable, runtime::Level::k2},
    {"pg_partition_ancestors(regclass) setof relid regclass", Wrap<PartitionAncestors>, kStable},
    {"pg_partition_root(regclass) regclass", Wrap<PartitionRoot>, kStable, runtime::Level::k2},
    {"pg_partition_tree(regclass) setof relid regclass, parentrelid regclass, isleaf bool, "
     "level int4",
     Wrap<PartitionTreeRows>, kStable, runtime::Level::k2},
};

}  // namespace

FunctionEntries PartitionFunctions() { return kPartitionFunctions; }

}  // namespace sql
