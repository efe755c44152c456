#include "sql/services/backup/catalog_history.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/catalog/records/legacy_rows.h"
#include "sql/services/backup/selection.h"
#include "storage/key_encoding.h"
#include "storage/store/scans/version_scan.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

using ChangesByTime = std::map<Timestamp, CatalogChanges>;

absl::Status AddRecord(const RowVersion& version, CatalogChanges* changes) {
  uint64_t id = 0;  // It is the last eight bytes.
  for (const char byte : version.key) id = id << 8 | static_cast<uint8_t>(byte);
  std::shared_ptr<const Object>& object = (*changes)[ObjectId(id)] = nullptr;
  if (!version.value) return absl::OkStatus();
  ASSIGN_OR_RETURN(object, DecodeObject(*version.value));
  if (object->temporary()) object = nullptr;
  return absl::OkStatus();
}

Task<absl::StatusOr<ChangesByTime>> ReadCatalogChanges(txn::Gateway* gateway, Timestamp since,
                                                       Timestamp through) {
  const auto first = gateway->BeginReadOnly(txn::ReadBound::At(since));
  CO_ASSIGN_OR_RETURN(auto catalog, co_await ReadCatalog(first.get(), 0, nullptr, nullptr));
  CO_ASSIGN_OR_RETURN(const std::optional<LegacyRows> legacy, co_await ReadLegacyRows(first.get()));
  if (legacy) {
    CO_ASSIGN_OR_RETURN(catalog, WithLegacyRows(*catalog, *legacy));
  }
  ChangesByTime changes = {{since, catalog->objects().ChangesSince(ObjectSet())}};
  const auto reads = gateway->BeginReadOnly(txn::ReadBound::At(through));
  txn::VersionReader versions(
      reads.get(),
      {.ranges = {storage::PrefixRange(SystemPrefix(SystemRows::kTables))}, .after = since});
  while (!versions.done() && since < through) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    for (const storage::KeyVersion& each : page)
      CO_RETURN_IF_ERROR(
          AddRecord({each.key, each.timestamp, each.value}, &changes[each.timestamp]));
  }
  co_return changes;
}

Task<absl::StatusOr<CatalogChanges>> ScanDrops(txn::Gateway* gateway, const Catalog* then,
                                               Timestamp since, Timestamp through) {
  const auto reads = gateway->BeginReadOnly(txn::ReadBound::At(through));
  CatalogChanges dropped;
  txn::VersionReader versions(reads.get(),
                              {.ranges = {storage::PrefixRange(SystemPrefix(SystemRows::kTables))},
                               .after = since,
                               .with_previous = true});
  while (!versions.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    for (const storage::KeyVersion& version : page) {
      if (version.value || !version.previous) continue;
      CO_ASSIGN_OR_RETURN(const std::shared_ptr<Object> last, DecodeObject(*version.previous));
      if (then->Find(last->id) != nullptr) dropped[last->id] = last;
    }
  }
  co_return dropped;
}

// Returns `before` with the changes, whose definitions are resolved if they were stored as text.
absl::StatusOr<ObjectSet> WithResolved(const ObjectSet& before, CatalogChanges changes) {
  std::erase_if(changes, [&](const auto& change) {
    return change.second == nullptr && before.Find(change.first) == nullptr;
  });
  if (const auto resolve = before.builtins().take_over_texts)
    RETURN_IF_ERROR(resolve(before, &changes));
  return before.With(changes);
}

std::optional<std::string> RecordForBackup(const Object* object, const pb::Scope& scope) {
  if (object == nullptr) return std::nullopt;
  if (object->kind != Object::Kind::kRole || scope.database().empty()) return EncodeObject(*object);
  Role role = *object->As<Role>();
  role.verifier.clear();
  return EncodeObject(role);
}

}  // namespace

Task<absl::StatusOr<CatalogHistory>> ReadCatalogHistory(txn::Gateway* gateway,
                                                        const Builtins* builtins,
                                                        const pb::Manifest* backup,
                                                        ScopeFollower* scope) {
  CO_ASSIGN_OR_RETURN(
      const ChangesByTime history,
      co_await ReadCatalogChanges(gateway, Timestamp(backup->since()), Timestamp(backup->as_of())));
  CatalogHistory result;
  std::set<ObjectId> kept;
  ObjectSet objects = ObjectSet().WithBuiltins(builtins);
  for (const auto& commit : history) {
    CO_ASSIGN_OR_RETURN(objects, WithResolved(objects, commit.second));
    const Catalog catalog(0, objects);
    if (scope->Advance(catalog) || result.reaches.empty())
      result.reaches.emplace_back(scope->reach()).set_from(commit.first.nanoseconds());
    result.names_seen.merge(scope->Names(catalog, /*existing=*/true));
    std::set<ObjectId> selected;
    for (const pb::Scope& part : scope->Parts(catalog))
      selected.merge(SelectObjects(catalog, part));
    for (const ObjectId id : selected) {
      kept.insert(id);
      // Large objects do not belong to tables.
      if (!backup->scope().tables().empty() && catalog.FindDatabase(id) != nullptr) continue;
      result.spans.merge(SpansOf(catalog, *catalog.Find(id)));
    }
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  result.last = std::make_shared<const Catalog>(0, std::move(objects));
  if (scope->ForgetDropped(*result.last))
    result.reaches.emplace_back(scope->reach()).set_from(backup->as_of());
  for (const auto& [time, changes] : history) {
    for (const auto& [id, object] : changes) {
      if (id < IdOfRole(0) && !kept.contains(id)) continue;
      AppendVersion({DefinitionKey(id), time, RecordForBackup(object.get(), backup->scope())},
                    &result.versions);
    }
  }
  co_return result;
}

absl::StatusOr<std::shared_ptr<const Catalog>> CatalogAt(absl::string_view versions, Timestamp at,
                                                         const Builtins* builtins) {
  CatalogChanges changes;
  absl::Status decoded;
  RETURN_IF_ERROR(ForEachVersion(versions, [&](const RowVersion& version) {
    if (version.timestamp <= at) decoded.Update(AddRecord(version, &changes));
  }));
  RETURN_IF_ERROR(decoded);
  ASSIGN_OR_RETURN(ObjectSet objects,
                   WithResolved(ObjectSet().WithBuiltins(builtins), std::move(changes)));
  return std::make_shared<const Catalog>(0, std::move(objects));
}

Task<absl::StatusOr<CatalogChanges>> ReadDroppedRecords(txn::Gateway* gateway, const Catalog* then,
                                                        Timestamp since, Timestamp through) {
  for (runtime::Duration age = through - since; age > runtime::Duration(0); age -= age / 4) {
    absl::StatusOr<CatalogChanges> dropped =
        co_await ScanDrops(gateway, then, through - age, through);
    if (!absl::IsOutOfRange(dropped.status())) co_return dropped;
    if (age < std::chrono::seconds(1)) break;
  }
  co_return CatalogChanges();
}

}  // namespace sql::backup
