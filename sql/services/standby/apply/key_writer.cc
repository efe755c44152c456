#include "sql/services/standby/apply/key_writer.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/records/removals.h"
#include "sql/engine/migration/table_shards.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/standby_keys.h"
#include "sql/services/standby/standby_rows.h"
#include "txn/calls/shard_map.h"

namespace sql::standby {

using runtime::Task;

namespace {

// `number` is what follows the prefix in the key of a definition.
ObjectId IdOfDefinition(absl::string_view number) {
  uint64_t id = 0;
  for (const char byte : number) id = id << 8 | static_cast<uint8_t>(byte);
  return ObjectId(id);
}

}  // namespace

absl::StatusOr<Batch> ParseBatch(absl::string_view bytes) {
  Batch batch;
  if (batch.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return batch;
  return SqlError(sqlstate::kProtocolViolation, "the first cluster has sent an invalid batch");
}

Task<absl::Status> KeyWriter::Write(const Batch* batch, txn::Transaction* transaction) {
  if (batch->level() > runtime::NumberOf(database_.world().level().get())) {
    co_return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                        .message = absl::StrCat("the first cluster is at level ", batch->level(),
                                                ", which this cluster has not reached"),
                        .hint = "Upgrade and finalize the standby."});
  }
  const storage::Key definitions = SystemPrefix(SystemRows::kTables);
  const storage::Key removals = SystemPrefix(SystemRows::kRemovals);
  std::optional<TableId> founded;
  for (const Batch::Write& write : batch->writes()) {
    const std::string& key = write.key();
    if (const auto table = changes::OwnShardsTableOf(key); table && table != founded) {
      CO_RETURN_IF_ERROR(co_await FoundShardOf(*table));
      founded = table;
    }
    if (key.starts_with(definitions)) {
      std::shared_ptr<const Object>& object =
          definitions_[IdOfDefinition(absl::ClippedSubstr(key, definitions.size()))];
      object = nullptr;
      if (!write.has_value()) continue;
      CO_ASSIGN_OR_RETURN(object, DecodeObject(write.value()));
      // A sequence keeps its counters in the shards of its table, even after that table's drop.
      const Table* const table = object->As<Table>();
      const auto home = table != nullptr && table->sequence ? table->sequence->home : std::nullopt;
      if (home && HasOwnShards(*home)) CO_RETURN_IF_ERROR(co_await FoundShardOf(*home));
      continue;
    }
    const storage::Key own = key.starts_with(removals) ? WaitingRemovalsPrefix() + key : key;
    CO_RETURN_IF_ERROR(write.has_value() ? transaction->Put(own, write.value())
                                         : transaction->Delete(own));
  }
  for (const Batch::Range& range : batch->deleted()) {
    if (TableOfKey(range.start()) == TableId(0) || range.end() <= range.start()) {
      co_return SqlError(sqlstate::kProtocolViolation,
                         "the first cluster has sent an invalid range");
    }
    database_.world().experiments().Probe("standby.range_deleted");
    const RemovedIndex removal = RemovalOfKeys({range.start(), range.end()});
    CO_RETURN_IF_ERROR(transaction->Put(RemovalKey(removal), EncodeRemoved(removal)));
    has_removals_ = true;
  }
  co_return absl::OkStatus();
}

// Creates one shard for the table, unless it has any. The shard master then splits that shard at
// the table's split_at.
Task<absl::Status> KeyWriter::FoundShardOf(TableId table) {
  storage::KeyRange range = TableRange(table);
  // Find() stretches a shard over the gap behind it. Only FindGroup() has its true range.
  const txn::ShardMap& map = database_.gateway().map();
  std::optional<txn::ShardLocation> known = map.Find(range.start);
  if (known) known = map.FindGroup(known->group);
  if (known && known->range.Contains(range.start)) co_return absl::OkStatus();
  TableShards* const shards = database_.schema().shards();
  if (shards == nullptr) co_return NotSupported("split_at");
  database_.world().experiments().Probe("standby.shard_founded");
  co_return co_await shards->FoundOnce(std::move(range));
}

void KeyWriter::ReplaceAllOf(const Catalog& own) {
  for (const Object* object : own.objects().Listed()) definitions_.try_emplace(object->id);
}

CatalogChanges KeyWriter::TakeDefinitions(const Catalog& own) {
  if (const auto initial = definitions_.find(kInitialDatabase); initial != definitions_.end()) {
    const Catalog built_in(0, ObjectSet());
    const DatabaseDefinition* const theirs = ObjectAs<DatabaseDefinition>(initial->second.get());
    const auto merged = std::make_shared<DatabaseDefinition>(
        theirs != nullptr ? *theirs : *built_in.FindDatabase(kInitialDatabase));
    merged->standby = own.standby_phase();
    // The first cluster's placements name regions that this one may lack.
    merged->placements = own.FindDatabase(kInitialDatabase)->placements;
    initial->second = merged;
  }
  return std::exchange(definitions_, {});
}

}  // namespace sql::standby
