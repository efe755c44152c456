#include "sql/engine/catalog/records/catalog_rows.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The lists of changes form a ring of this many rows.
constexpr uint64_t kChangeLists = 256;
// If more definitions have changed, a scan of all of them replaces the reads by key.
constexpr size_t kChangesMax = 1000;
// The nodes share this many lease rows. So a change can lock them all by key, in one request, and a
// renewal seldom waits for another.
constexpr uint64_t kLeaseRows = 16;

storage::Key LeaseKey(uint64_t node) {
  return SystemKey(SystemRows::kSchemaLeases, node % kLeaseRows);
}

absl::Status AddLeases(const std::optional<std::string>& row, LeaseEnds* ends) {
  if (!row) return absl::OkStatus();
  storage::Decoder record(*row);
  while (!record.at_end() && !record.failed()) {
    const runtime::NodeId node(static_cast<uint32_t>(record.TakeVarint()));
    ends->emplace(node, runtime::Timestamp(static_cast<int64_t>(record.TakeFixed64())));
  }
  return record.Finish("a row of schema leases");
}

storage::Key ChangeListKey(uint64_t version) {
  return SystemKey(SystemRows::kCatalogChanges, version % kChangeLists);
}

absl::StatusOr<CatalogVersion> VersionIn(const txn::Values& values) {
  if (!values.front()) return CatalogVersion();
  return DecodeVersion(*values.front());
}

// Returns the objects that the versions after `from` changed, or nullopt if that is not recorded.
Task<absl::StatusOr<std::optional<std::set<TableId>>>> ReadChangedIds(txn::ReadOnly* reads,
                                                                      uint64_t from, uint64_t to) {
  if (from >= to || to - from > kChangeLists) co_return std::nullopt;
  std::vector<txn::Key> keys;
  for (uint64_t version = from + 1; version <= to; ++version)
    keys.push_back(ChangeListKey(version));
  CO_ASSIGN_OR_RETURN(const txn::Values lists, co_await reads->Get(std::move(keys)));
  std::set<TableId> ids;
  for (const std::optional<std::string>& list : lists) {
    if (!list) co_return std::nullopt;
    storage::Decoder record(*list);
    if (record.TakeVarint() != ++from) co_return std::nullopt;
    while (!record.at_end() && !record.failed()) ids.emplace(record.TakeVarint());
    CO_RETURN_IF_ERROR(record.Finish("a list of catalog changes"));
  }
  co_return ids;
}

Task<absl::StatusOr<CatalogChanges>> ReadDefinitions(txn::ReadOnly* reads, std::set<TableId> ids) {
  std::vector<txn::Key> keys;
  keys.reserve(ids.size());
  for (const TableId id : ids) keys.push_back(DefinitionKey(id));
  CO_ASSIGN_OR_RETURN(const txn::Values records, co_await reads->Get(std::move(keys)));
  CatalogChanges changes;
  for (const TableId id : ids) {
    const std::optional<std::string>& record = records[changes.size()];
    std::shared_ptr<const Object>& definition = changes[id];
    if (!record) continue;
    CO_ASSIGN_OR_RETURN(definition, DecodeObject(*record));
  }
  co_return changes;
}

Task<absl::StatusOr<CatalogChanges>> ReadAllDefinitions(txn::ReadOnly* reads) {
  CatalogChanges objects;
  txn::RangeReader rows(reads, {.range = storage::PrefixRange(SystemPrefix(SystemRows::kTables))});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Object> object, DecodeObject(row.value));
      objects.emplace_hint(objects.end(), object->id, object);
    }
  }
  co_return objects;
}

absl::Status TakeOverLoadedTexts(const ObjectSet& before, const Builtins* builtins,
                                 CatalogChanges* loaded) {
  if (builtins == nullptr || builtins->take_over_texts == nullptr) return absl::OkStatus();
  return builtins->take_over_texts(before.WithBuiltins(builtins), loaded);
}

}  // namespace

storage::Key DefinitionKey(TableId id) { return SystemKey(SystemRows::kTables, id.value()); }

Task<absl::StatusOr<CatalogVersion>> ReadVersion(txn::ReadOnly* reads) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await reads->Get({SystemPrefix(SystemRows::kCatalogVersion)}));
  co_return VersionIn(values);
}

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> ReadCatalog(
    txn::ReadOnly* reads, uint64_t version, std::shared_ptr<const Catalog> known,
    const Builtins* builtins) {
  if (known != nullptr) {
    CO_ASSIGN_OR_RETURN(auto ids, co_await ReadChangedIds(reads, known->version(), version));
    if (ids && ids->size() <= kChangesMax) {
      CO_ASSIGN_OR_RETURN(CatalogChanges changes, co_await ReadDefinitions(reads, *std::move(ids)));
      CO_RETURN_IF_ERROR(TakeOverLoadedTexts(known->objects(), builtins, &changes));
      co_return known->With(version, changes);
    }
  }
  CO_ASSIGN_OR_RETURN(CatalogChanges objects, co_await ReadAllDefinitions(reads));
  CO_RETURN_IF_ERROR(TakeOverLoadedTexts(ObjectSet(), builtins, &objects));
  co_return std::make_shared<const Catalog>(version, ObjectSet().With(objects));
}

Task<absl::StatusOr<CatalogVersion>> LockVersion(txn::Transaction* transaction,
                                                 txn::LockMode mode) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get({SystemPrefix(SystemRows::kCatalogVersion)}, mode,
                                                txn::AtConflict::kWaitLast));
  co_return VersionIn(values);
}

Task<absl::StatusOr<CatalogVersion>> LockVersionAndLeases(txn::Transaction* transaction,
                                                          LeaseEnds* holders) {
  std::vector<txn::Key> keys = {SystemPrefix(SystemRows::kCatalogVersion)};
  for (uint64_t row = 0; row < kLeaseRows; ++row) keys.push_back(LeaseKey(row));
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get(std::move(keys), txn::LockMode::kExclusive,
                                                txn::AtConflict::kWaitLast));
  for (size_t i = 1; i < values.size(); ++i) CO_RETURN_IF_ERROR(AddLeases(values[i], holders));
  co_return VersionIn(values);
}

absl::Status WriteVersion(txn::Transaction* transaction, const CatalogVersion& version) {
  return transaction->Put(SystemPrefix(SystemRows::kCatalogVersion), EncodeVersion(version));
}

absl::Status WriteChangeList(txn::Transaction* transaction, uint64_t version,
                             const ChangedRecords& changes) {
  if (changes.size() > kChangesMax) return transaction->Delete(ChangeListKey(version));
  std::string record;
  storage::AppendVarint(version, &record);
  for (const auto& [id, definition] : changes) storage::AppendVarint(id.value(), &record);
  return transaction->Put(ChangeListKey(version), std::move(record));
}

Task<absl::StatusOr<LeaseEnds>> LockLeaseRow(txn::Transaction* transaction, runtime::NodeId node) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get({LeaseKey(node.value())}, txn::LockMode::kExclusive,
                                                txn::AtConflict::kWaitLast));
  LeaseEnds ends;
  CO_RETURN_IF_ERROR(AddLeases(values.front(), &ends));
  co_return ends;
}

absl::Status WriteLeaseRow(txn::Transaction* transaction, runtime::NodeId node,
                           const LeaseEnds& ends) {
  std::string record;
  for (const auto& [holder, end] : ends) {
    storage::AppendVarint(holder.value(), &record);
    storage::AppendFixed64(static_cast<uint64_t>(end.nanoseconds()), &record);
  }
  return transaction->Put(LeaseKey(node.value()), std::move(record));
}

}  // namespace sql
