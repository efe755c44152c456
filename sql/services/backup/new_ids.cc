#include "sql/services/backup/new_ids.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/define/placements/storage_parameters.h"
#include "sql/engine/migration/table_shards.h"

namespace sql::backup {

using runtime::Task;

namespace {

Task<absl::StatusOr<ObjectId>> TakeRoleId(const Object* role, const Catalog* cluster,
                                          TableIds* source) {
  if (OidOf(*role) < kFirstTableId) co_return role->id;  // It is predefined.
  uint32_t least = kFirstTableId;
  for (const Role* other : cluster->roles()) least = std::max(least, OidOf(*other) + 1);
  // Objects may still name a dropped role as their owner.
  for (;;) {
    CO_ASSIGN_OR_RETURN(const uint32_t oid, co_await source->TakeRoleOid(least));
    if (cluster->objects().Listed(ObjectSet::List::UsersOf(IdOfRole(oid))).empty())
      co_return IdOfRole(oid);
  }
}

// The OIDs of a table's parts keep their places in the block that comes with its id.
Task<absl::Status> TakePartOids(Table table, const Catalog* cluster, TableIds* source,
                                Renumbering* ids) {
  const uint32_t block = OidOfArrayType(table);
  std::set<uint32_t> oids = {block};
  for (const uint32_t* oid : PartOids(&table)) oids.insert(*oid);
  for (const Index& index : table.indexes) oids.insert(OidOf(table, index));
  oids.erase(0);
  table.id = ids->Map(table.id);
  for (const uint32_t oid : oids) {
    ObjectId fresh(OidOfArrayType(table) + (oid - block));
    if (oid - block >= kOidsPerObject) {
      CO_ASSIGN_OR_RETURN(fresh,
                          co_await source->Take(cluster, table.database, /*own_shards=*/false));
    }
    ids->Add(ObjectId(oid), fresh);
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<Renumbering>> TakeNewIds(const CatalogChanges* created, Renumbering ids,
                                             std::shared_ptr<const Catalog> cluster,
                                             SchemaService* schema) {
  TableIds& source = schema->table_ids();
  for (const auto& entry : *created) {
    const auto& [old, object] = entry;
    const Table* const table = object->As<Table>();
    const bool own_shards = table != nullptr && !table->split_at.empty();
    auto taking = object->kind == Object::Kind::kRole
                      ? TakeRoleId(object.get(), cluster.get(), &source)
                      : source.Take(cluster.get(), object->database, own_shards);
    CO_ASSIGN_OR_RETURN(const ObjectId id, co_await std::move(taking));
    ids.Add(old, id);
    if (table == nullptr) continue;
    CO_RETURN_IF_ERROR(co_await TakePartOids(*table, cluster.get(), &source, &ids));
    // The place of the next table depends on this one.
    const Object stand_in = {
        .id = id, .name = table->name, .kind = table->kind, .database = table->database};
    cluster = cluster->With(Catalog::kFirstDraft, {{id, NewObject(stand_in)}});
  }
  co_return ids;
}

Task<absl::Status> FoundShards(const CatalogChanges* changes, SchemaService* schema) {
  const Catalog restored(0, ObjectSet().With(*changes));
  for (const Table* table : restored.tables()) {
    if (table->split_at.empty()) continue;
    // The points may no longer fit a primary key that has changed.
    const std::vector<storage::KeyRange> whole = {TableRange(table->id)};
    CO_RETURN_IF_ERROR(
        co_await schema->shards()->Found(SplitRanges(restored, *table).value_or(whole)));
  }
  co_return absl::OkStatus();
}

}  // namespace sql::backup
