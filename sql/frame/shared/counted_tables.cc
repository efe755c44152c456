#include "sql/frame/shared/counted_tables.h"

#include <algorithm>
#include <utility>

#include "runtime/executor.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/rows/row_codec.h"

namespace sql {

using runtime::Duration;
using runtime::Task;

namespace {

// The pause between counts is at least kCountEvery, and at least kCountRest times the duration of
// the last count.
constexpr Duration kCountEvery = std::chrono::seconds(5);
constexpr int kCountRest = 100;

}  // namespace

CountedTables::CountedTables(RowCounter* counter, VersionedCatalog* catalogs)
    : counter_(counter), catalogs_(*catalogs), scope_(runtime::Executor::Current()) {
  if (counter_ != nullptr) scope_.Spawn(Work());
}

std::optional<double> CountedTables::RowsOf(TableId table) {
  if (counter_ == nullptr) return std::nullopt;
  asked_.Set();
  return rows_[table];
}

uint64_t CountedTables::version() {
  if (!asked_.is_set()) asked_.Set();
  return version_;
}

Task<void> CountedTables::Work() {
  while ((co_await asked_.Wait()).ok()) {
    const runtime::MonotonicTime began = runtime::Executor::Current().Now();
    std::vector<TableId> tables;
    for (const auto& [table, rows] : rows_) tables.push_back(table);
    const size_t known = tables.size();
    // If counting fails, the tables keep their previous sizes.
    (co_await Count(std::move(tables))).IgnoreError();
    // Skip the pause if new tables were requested meanwhile.
    if (rows_.size() > known) continue;
    asked_.Reset();
    const Duration took = runtime::Executor::Current().Now() - began;
    if (!(co_await runtime::SleepFor(std::max(kCountEvery, kCountRest * took))).ok()) co_return;
  }
}

Task<absl::Status> CountedTables::CountAll() {
  if (counter_ == nullptr) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.Newest());
  std::vector<TableId> tables;
  for (const auto* table : lease.catalog->tables()) tables.push_back(table->id);
  co_return co_await Count(std::move(tables));
}

Task<absl::Status> CountedTables::Count(std::vector<TableId> tables) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.Newest());
  std::vector<txn::KeyRange> ranges;
  std::erase_if(tables, [&](TableId id) {
    const Table* const table = lease.catalog->FindTable(id);
    if (table == nullptr) {
      rows_.erase(id);
      return true;
    }
    // The count includes the rows of tables that are interleaved with this one.
    ranges.push_back(IndexCodec(*lease.catalog, *table, table->primary()).All());
    return false;
  });
  if (tables.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> counts,
                      co_await counter_->Count(std::move(ranges)));
  for (size_t i = 0; i < tables.size(); ++i) Learn(tables[i], static_cast<double>(counts[i]));
  co_return absl::OkStatus();
}

void CountedTables::Learn(TableId table, double rows) {
  std::optional<double>& known = rows_[table];
  if (known && rows <= 2 * *known && *known <= 2 * rows) return;
  known = rows;
  ++version_;
}

}  // namespace sql
