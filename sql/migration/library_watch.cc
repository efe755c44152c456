#include "sql/migration/library_watch.h"

#include <functional>
#include <map>
#include <numeric>
#include <vector>

#include "runtime/cluster_level.h"
#include "runtime/features.h"
#include "runtime/log.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "sql/exec/row_access.h"
#include "sql/migration/commits.h"
#include "sql/migration/migration.h"
#include "sql/migration/schema_service.h"
#include "sql/plan/key_libraries.h"
#include "sql/rows/row_codec.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kComparedKeysMax = 1000;
constexpr size_t kRecordedTablesMax = 100;  // In one transaction.

using MissingRecords = std::map<TableId, std::map<IndexId, std::vector<KeyLibrary>>>;

// Whether this node makes the same keys from the values of the index's first entries.
Task<absl::StatusOr<bool>> MakesSameKeys(txn::Gateway* gateway, const Catalog* catalog,
                                         const Table* table, const Index* index) {
  if (index->inverted || !HasLibraryKeys(*table, *index)) co_return true;
  const IndexCodec codec(*catalog, *table, *index);
  std::vector<size_t> columns(table->columns.size());
  std::iota(columns.begin(), columns.end(), 0);
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly({});
  txn::ScanQuery query{.range = codec.All(), .rows_max = kComparedKeysMax};
  while (query.rows_max > 0) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await snapshot->Scan(query));
    for (const txn::ScannedRow& entry : page.rows) {
      CO_ASSIGN_OR_RETURN(const std::optional<Row> row,
                          codec.Decode(entry.key, entry.value, columns));
      if (row && codec.KeyOf(*row) != entry.key) co_return false;
    }
    if (!page.rest) break;
    query.rows_max -= page.rows.size();
    query.range = *page.rest;
  }
  co_return true;
}

// It skips what another node has recorded or rebuilt meanwhile, and the tables of running builds.
Task<absl::Status> WriteMissingRecords(SchemaService* service, const MissingRecords* missing,
                                       TransactionCatalog* catalog, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  TransactionRows rows(transaction);
  Migration migration(service, catalog, &rows, transaction->age());
  for (const auto& [id, records] : *missing) {
    const Table* const stored = catalog->current()->FindTable(id);
    if (stored == nullptr) continue;
    const auto table = std::make_shared<Table>(*stored);
    bool changed = false;
    for (Index& index : table->indexes) {
      if (!index.libraries.empty() || !records.contains(index.id)) continue;
      index.libraries = records.at(index.id);
      changed = true;
    }
    const SchemaStep step = migration.StepOf({{id, table}});
    if (changed && migration.FindBusyTable(step) == nullptr) migration.Apply(step);
  }
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

Task<absl::Status> FindMissingRecords(txn::Gateway* gateway, const Catalog* catalog,
                                      const Table* table, MissingRecords* missing) {
  const Catalog scoped(*catalog, {.database = table->database});
  for (const Index& index : table->indexes) {
    if (!index.libraries.empty() || IsOutdated(*table, index)) continue;
    std::vector<KeyLibrary> libraries = CurrentLibrariesOf(scoped, *table, index);
    if (libraries.empty()) continue;
    CO_ASSIGN_OR_RETURN(const bool same, co_await MakesSameKeys(gateway, catalog, table, &index));
    for (KeyLibrary& library : libraries) {
      if (!same) library.fingerprint = 0;
    }
    (*missing)[table->id][index.id] = std::move(libraries);
  }
  co_return absl::OkStatus();
}

}  // namespace

void LibraryWatch::LogOutdated(const Catalog& catalog) {
  if (std::exchange(logged_version_, catalog.version()) == catalog.version()) return;
  const std::set<std::pair<TableId, IndexId>> logged = std::exchange(logged_, {});
  for (const Table* const table : catalog.tables()) {
    for (const Index& index : table->indexes) {
      if (!IsOutdated(*table, index)) continue;
      logged_.emplace(table->id, index.id);
      if (!logged.contains({table->id, index.id})) {
        const ErrorReport report = ReportOf(CheckKeysAreCurrent(*table, index));
        service_.catalogs().world().log().Write(runtime::Severity::kError, "sql.index_outdated",
                                                {{"database", catalog.Find(table->database)->name},
                                                 {"table", table->name},
                                                 {"error", report.message},
                                                 {"hint", report.hint}});
      }
      if (&index == &table->primary()) break;  // Its rebuild includes the others.
    }
  }
}

Task<absl::Status> LibraryWatch::Inspect(std::shared_ptr<const Catalog> catalog) {
  LogOutdated(*catalog);
  if (complete_version_ == catalog->version() ||
      !service_.catalogs().world().level().Allows(runtime::feature::kKeyLibraries)) {
    co_return absl::OkStatus();
  }
  txn::Gateway* const gateway = &service_.gateway();
  const std::vector<const Table*> tables = catalog->tables();
  absl::Status status;
  bool complete = true;
  for (size_t next = 0; next < tables.size();) {
    // A table that cannot be read does not hold up the others.
    MissingRecords missing;
    for (; next < tables.size() && missing.size() < kRecordedTablesMax; ++next)
      status.Update(co_await FindMissingRecords(gateway, catalog.get(), tables[next], &missing));
    if (missing.empty()) continue;
    complete = false;
    status.Update(co_await RunChangeExactlyOnce(
        gateway, &service_.catalogs(), std::bind_front(WriteMissingRecords, &service_, &missing)));
  }
  if (complete && status.ok()) complete_version_ = catalog->version();
  co_return status;
}

}  // namespace sql
