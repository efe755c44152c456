#include "sql/session/vector_rebalancer.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/log.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/oids.h"
#include "sql/frame/results/first_value.h"
#include "sql/frame/settings/settings.h"
#include "sql/frame/settings/stored_defaults.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/print/names.h"
#include "sql/session/database.h"
#include "sql/session/session.h"
#include "storage/key_encoding.h"
#include "txn/gateway/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// A table's advisory lock is this number plus its OID. The upper half spells "vect".
constexpr int64_t kRebalancingLocks = int64_t{0x76656374} << 32;

// Any reader can turn its own setting on, so that must not overrule the database's.
bool AllowsRebalancing(const Catalog& catalog, TableId database) {
  Settings settings;
  ApplyStoredDefaults(catalog, database, /*user=*/"", &settings);
  return settings.Get("isochron.rebalance_vectors") == "on";
}

// The search may have seen its own uncommitted rows, or an old snapshot.
Task<absl::StatusOr<bool>> IsStillCrowded(txn::Gateway* gateway, VectorIndex index,
                                          const Crowding* crowding) {
  uint64_t planned = 0;
  uint64_t entries = 0;
  for (const size_t leaf : crowding->leaves) {
    if (leaf >= index.leaves()) co_return false;  // It has searched an index that was rolled back.
    planned += index.PlannedRowsOf(leaf);
    txn::RangeReader pages(txn::NewestPages(gateway),
                           {.range = storage::PrefixRange(index.PrefixOf(leaf))});
    // No tree can spread the values that have no point.
    pages.Keep([](const txn::ScannedRow& entry) { return !entry.value.empty(); });
    CO_ASSIGN_OR_RETURN(const size_t count, co_await pages.Count());
    entries += count;
  }
  co_return Crowding::Holds(entries, planned);
}

}  // namespace

VectorRebalancer::VectorRebalancer(Database* database) : database_(*database) {
  database->core().on_crowding() = std::bind_front(&VectorRebalancer::Note, this);
  scope_.Spawn(Run());
}

void VectorRebalancer::Note(const Crowding& crowding) {
  constexpr size_t kReportsMax = 1000;
  if (reports_.size() >= kReportsMax) reports_.erase(reports_.begin());
  Crowding& report = reports_[{crowding.table, crowding.index}];
  const double earlier = report.waste;
  report = crowding;
  report.waste += earlier;
  if (report.waste >= 1) due_.Set();
}

Task<void> VectorRebalancer::Run() {
  // After each attempt it rests that many times as long as the attempt took.
  constexpr int kRest = 2;
  constexpr int kRestAfterFailure = 20;
  while ((co_await due_.Wait()).ok() && !scope_.closed()) {
    const auto worst =
        std::ranges::max_element(reports_, {}, [](const auto& each) { return each.second.waste; });
    if (worst == reports_.end() || worst->second.waste < 1) {
      due_.Reset();
      continue;
    }
    Crowding crowding = std::move(reports_.extract(worst).mapped());
    const runtime::MonotonicTime began = runtime::Now();
    const absl::Status status = co_await Rebalance(std::move(crowding));
    const runtime::Duration rest =
        (status.ok() ? kRest : kRestAfterFailure) * (runtime::Now() - began);
    if (!(co_await runtime::SleepFor(rest)).ok()) break;
  }
}

Task<absl::Status> VectorRebalancer::Rebalance(Crowding crowding) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                      co_await database_.NewestCatalog());
  const Table* const table = catalog->FindTable(crowding.table);
  const Index* const index = table != nullptr ? table->FindIndex(crowding.index) : nullptr;
  if (index == nullptr || !index->of_vectors() || table->build_claim != 0 || table->temporary() ||
      catalog->is_standby() || !AllowsRebalancing(*catalog, table->database))
    co_return absl::OkStatus();
  Session session(&database_,
                  {.application_name = "vector rebalancer", .database_id = table->database});
  FirstValue unread;
  CO_RETURN_IF_ERROR(co_await session.Run(
      "SET statement_timeout = 0; SET default_transaction_read_only = off", &unread));
  // Other loops and nodes get the same reports. The lock ends with the session.
  FirstValue locked;
  CO_RETURN_IF_ERROR(co_await session.Run(absl::StrCat("SELECT pg_catalog.pg_try_advisory_lock(",
                                                       kRebalancingLocks + OidOf(*table), ")"),
                                          &locked));
  if (!locked.value()->boolean()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(
      const bool crowded,
      co_await IsStillCrowded(&database_.core().gateway(), VectorIndex(*table, *index), &crowding));
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> newest,
                      co_await database_.NewestCatalog());
  const Table* const now = newest->FindTable(table->id);
  if (!crowded || now == nullptr || now->revision != table->revision) co_return absl::OkStatus();
  const std::string name = QuoteQualified(table->schema, index->name);
  const absl::Status built = co_await session.Run("REINDEX INDEX " + name, &unread);
  database_.core().world().log().Write(
      built.ok() ? runtime::Severity::kInfo : runtime::Severity::kWarning, "sql.index_rebalanced",
      {{"index", name}, {"outcome", built.ok() ? "done" : ReportOf(built).message}});
  co_return built;
}

}  // namespace sql
