#include "sql/engine/frame/shared/statistics_keeper.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "runtime/admission/account.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/shared/table_sampler.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

using runtime::Duration;
using runtime::Task;

namespace {

// The pause after work is at least this long, and at least that many times as long as the work.
constexpr Duration kCountEvery = std::chrono::seconds(4);
constexpr int kCountRest = 100;
constexpr Duration kGatherEvery = std::chrono::seconds(10);
constexpr int kGatherRest = 50;
// About how long gathering takes for each row.
constexpr Duration kGatherPerRow = std::chrono::microseconds(2);
// Statistics up to this age are taken to fit a table that has about their number of rows.
constexpr Duration kStatisticsYouth = std::chrono::minutes(1);
constexpr int kGatheringMax = 8;
// How long statistics wait for the transaction that has created their table.
constexpr Duration kUncommittedLife = std::chrono::minutes(10);

Duration RestAfterRows(double rows) { return kGatherRest * kGatherPerRow * std::llround(rows); }

bool DifferTwofold(double a, double b) {
  return std::max(a, b) > 2 * std::min(a, b) + kTableRowsMin;
}

}  // namespace

// A count is an estimate that may be far from the exact number, so it must differ from both.
bool StatisticsKeeper::Entry::IsMisleading(const Table& table) const {
  const TableStatistics* const known = facts.statistics.get();
  if (use.rewritten) return true;
  if (known == nullptr || !known->Describe(table)) return wanted || count >= kLargeTableRows;
  return DifferTwofold(count, count_before) && DifferTwofold(count, known->rows);
}

bool StatisticsKeeper::Entry::IsAging(const Table& table) const {
  const TableStatistics* const known = facts.statistics.get();
  if (known == nullptr || !known->Describe(table)) return false;
  const auto is_missing = [known](const Column& column) { return known->Of(column) == nullptr; };
  return std::max(use.changed_rows, std::abs(count - count_before)) >= 500 + known->rows / 10 ||
         (known->rows > 0 && std::ranges::any_of(table.columns, is_missing));
}

void StatisticsKeeper::Entry::Take(StatisticsPtr statistics) {
  // Statistics that a node finds at its start may be old.
  count_before = facts.statistics != nullptr || gathering ? count : statistics->rows;
  facts.rows = statistics->rows;
  facts.statistics = std::move(statistics);
  use.changed_rows = 0;
}

void StatisticsKeeper::Entry::TakeLoaded(StatisticsPtr statistics, Duration age) {
  const double rows = statistics->rows;
  Take(std::move(statistics));
  // The error of the count must not pass for a change of the table.
  if (age < kStatisticsYouth && !DifferTwofold(count, rows)) count_before = count;
  const Duration rest = std::max(kGatherEvery, RestAfterRows(rows));
  rests_until = std::max(rests_until, runtime::Now() + rest - std::max(age, Duration(0)));
}

StatisticsKeeper::StatisticsKeeper(RowCounter* counter, txn::Gateway* gateway,
                                   VersionedCatalog* catalogs,
                                   std::function<void(const FactsByTable&)> publish)
    : counter_(counter),
      gateway_(*gateway),
      catalogs_(*catalogs),
      publish_(std::move(publish)),
      scope_(runtime::Executor::Current()) {
  if (counter_ != nullptr) scope_.Spawn(Work());
}

FactsByTable StatisticsKeeper::Publish(const std::vector<TableId>& tables) {
  FactsByTable facts;
  for (const TableId table : tables) {
    const auto found = entries_.find(table);
    facts[table] = found != entries_.end() ? found->second.facts : TableFacts{.dropped = true};
  }
  if (!facts.empty()) publish_(facts);
  published_.Set();
  published_.Reset();
  return facts;
}

Task<FactsByTable> StatisticsKeeper::Attend(UsesByTable uses, std::vector<TableId> awaited) {
  std::vector<TableId> unsettled;
  for (const auto& [table, use] : uses) {
    Entry& entry = entries_[table];
    entry.used = true;
    entry.use.changed_rows += use.changed_rows;
    entry.use.urgent |= use.urgent;
    entry.use.rewritten |= use.rewritten;
    if (use.urgent && std::exchange(entry.facts.settled, false)) unsettled.push_back(table);
  }
  Publish(unsettled);
  reported_.Set();
  const FactsByTable facts = co_await Await(awaited);
  const auto is_large = [](const auto& table) { return table.second.rows >= kLargeTableRows; };
  if (std::ranges::none_of(facts, is_large)) co_return facts;
  for (const auto& [table, known] : facts) {
    const auto found = entries_.find(table);
    if (found == entries_.end() || known.statistics != nullptr || !known.settled) continue;
    Entry& entry = found->second;
    entry.wanted = entry.use.urgent = true;
    entry.facts.settled = false;
    reported_.Set();
  }
  co_return co_await Await(std::move(awaited));
}

Task<FactsByTable> StatisticsKeeper::Await(std::vector<TableId> tables) {
  const auto is_open = [this](TableId table) {
    const auto found = entries_.find(table);
    return found != entries_.end() && !found->second.facts.settled;
  };
  while (std::ranges::any_of(tables, is_open) && (co_await published_.Wait()).ok()) {
  }
  FactsByTable facts;
  for (const TableId table : tables) {
    if (const auto found = entries_.find(table); found != entries_.end())
      facts[table] = found->second.facts;
  }
  co_return facts;
}

Task<void> StatisticsKeeper::Work() {
  while ((co_await reported_.Wait()).ok() && !scope_.closed()) {
    reported_.Reset();
    std::vector<TableId> tables;
    for (auto& [table, entry] : entries_) {
      if (!entry.use.urgent && !(entry.used && entry.recount_at <= runtime::Now())) continue;
      entry.used = entry.use.urgent = false;
      tables.push_back(table);
    }
    if (tables.empty()) continue;
    const runtime::MonotonicTime began = runtime::Now();
    // After a failure, the tables keep their facts until the next report.
    (co_await Review(tables)).IgnoreError();
    const Duration pause = std::max(kCountEvery, kCountRest * (runtime::Now() - began));
    for (const TableId table : tables) {
      const auto found = entries_.find(table);
      if (found == entries_.end()) continue;
      Entry& entry = found->second;
      entry.recount_at = runtime::Now() + pause;
      if (!entry.gathering && !entry.use.urgent) entry.facts.settled = true;
    }
    Publish(tables);
  }
}

void StatisticsKeeper::ForgetDropped(const Catalog& catalog) {
  const runtime::Timestamp long_ago = catalogs_.world().clocks().Realtime() - kUncommittedLife;
  std::vector<TableId> dropped;
  for (auto& [table, entry] : entries_) {
    const bool exists = catalog.FindTable(table) != nullptr;
    entry.seen |= exists;
    const StatisticsPtr& known = entry.facts.statistics;
    // A table of an open transaction stays until it is settled, and while it has new statistics.
    const bool awaits_commit =
        !entry.seen && (!entry.facts.settled || (known != nullptr && known->gathered > long_ago));
    if (!exists && !entry.gathering && !awaits_commit) dropped.push_back(table);
  }
  for (const TableId table : dropped) entries_.erase(table);
  Publish(dropped);
}

Task<absl::Status> StatisticsKeeper::Review(std::vector<TableId> tables) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.NewestOrKept());
  const Catalog* const catalog = lease.catalog.get();
  ForgetDropped(*catalog);
  // Only this task erases entries, so those of `tables` stay.
  std::erase_if(tables, [catalog, &lease](TableId id) {
    const Table* const table = catalog->FindTable(id);
    return table == nullptr || table->kind != Table::Kind::kStored || table->partitioning ||
           !lease.CheckKeeps(id).ok();
  });
  if (tables.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await Count(catalog, tables));
  // Without the stored statistics, the node gathers its own.
  if (lease.region == nullptr) (co_await Load(catalog, tables)).IgnoreError();
  const auto gathered = [this](TableId id) {
    const StatisticsPtr& known = entries_[id].facts.statistics;
    return std::pair(known != nullptr ? known->gathered : runtime::Timestamp::Min(), id);
  };
  std::ranges::sort(tables, {}, gathered);
  for (const TableId id : tables) {
    Entry& entry = entries_[id];
    const Table& table = *catalog->FindTable(id);
    const bool misleading = entry.IsMisleading(table);
    const bool described =
        entry.facts.statistics != nullptr && entry.facts.statistics->Describe(table);
    const std::optional<double> rows = entry.facts.rows;
    if ((misleading || !described) && (!rows || entry.count > 2 * *rows || *rows > 2 * entry.count))
      entry.facts.rows = entry.count;
    const bool rested = entry.rests_until <= runtime::Now();
    const bool idle = gathering_ == 0 && rests_until_ <= runtime::Now();
    const bool due = misleading ? gathering_ < kGatheringMax && (rested || !entry.failed)
                                : idle && rested && entry.IsAging(table);
    if (!due || entry.gathering || scope_.closed()) continue;
    entry.gathering = true;
    entry.use.rewritten = false;
    entry.facts.settled = !misleading;
    ++gathering_;
    Task<void> gathering = Gather(lease.catalog, id);
    // Planners wait for statistics that replace misleading ones, so those are never slowed.
    if (!misleading)
      gathering = runtime::WithPriority(runtime::Priority::kJob, std::move(gathering));
    scope_.Spawn(std::move(gathering));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> StatisticsKeeper::Count(const Catalog* catalog, std::vector<TableId> tables) {
  std::vector<txn::KeyRange> ranges;
  for (const TableId id : tables) {
    // The count includes the rows of tables that are interleaved with this one.
    const Table& table = *catalog->FindTable(id);
    ranges.push_back(IndexCodec(*catalog, table, table.primary()).All());
  }
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> counts,
                      co_await counter_->Count(std::move(ranges)));
  for (size_t i = 0; i < tables.size(); ++i)
    entries_[tables[i]].count = static_cast<double>(counts[i]);
  co_return absl::OkStatus();
}

Task<absl::Status> StatisticsKeeper::Load(const Catalog* catalog, std::vector<TableId> tables) {
  if (!catalogs_.world().level().Allows(runtime::feature::kStatistics)) co_return absl::OkStatus();
  StatisticsByTable known;
  for (const TableId table : tables) {
    const Entry& entry = entries_[table];
    if (entry.count >= kTableRowsMin || entry.wanted || entry.facts.statistics != nullptr)
      known[table] = entry.facts.statistics;
  }
  CO_ASSIGN_OR_RETURN(
      known, co_await LoadStatistics(&gateway_, txn::ReadBound::Bounded(kGatherEvery), catalog,
                                     std::move(known)));
  for (auto& [table, statistics] : known) {
    Entry& entry = entries_[table];
    const StatisticsPtr& own = entry.facts.statistics;
    if (statistics == nullptr || (own != nullptr && own->gathered >= statistics->gathered))
      continue;
    const Duration age = catalogs_.world().clocks().Realtime() - statistics->gathered;
    entry.TakeLoaded(std::move(statistics), age);
  }
  co_return absl::OkStatus();
}

Task<void> StatisticsKeeper::Gather(std::shared_ptr<const Catalog> catalog, TableId table) {
  const runtime::MonotonicTime began = runtime::Now();
  const SnapshotMaker snapshot = [this] { return gateway_.BeginReadOnly({}); };
  absl::StatusOr<TableStatistics> gathered = co_await GatherStatistics(
      &catalogs_.world(), catalog, catalog->FindTable(table), snapshot, entries_[table].count);
  Entry& entry = entries_[table];
  StatisticsByTable fresh;
  if (gathered.ok()) {
    gathered->automatic = true;
    fresh[table] = std::make_shared<const TableStatistics>(*std::move(gathered));
    entry.Take(fresh[table]);
  }
  entry.failed = fresh.empty();
  const Duration rest = kGatherRest * (runtime::Now() - began);
  entry.rests_until = runtime::Now() + std::max(kGatherEvery, rest);
  // The other tables rest only for the work, and not for the time that a shard kept it waiting.
  const double rows = entry.failed ? 0 : fresh[table]->rows;
  rests_until_ = std::max(rests_until_, runtime::Now() + std::min(rest, RestAfterRows(rows)));
  entry.gathering = false;
  --gathering_;
  // The table may have changed again meanwhile.
  entry.use.urgent |= entry.use.rewritten;
  entry.facts.settled = !entry.use.urgent;
  if (entry.use.urgent) reported_.Set();
  Publish({table});
  // If this fails, the other nodes gather their own.
  if (!fresh.empty()) (co_await Store(std::move(fresh))).IgnoreError();
}

Task<absl::Status> StatisticsKeeper::Store(StatisticsByTable gathered) {
  runtime::World& world = catalogs_.world();
  if (!world.level().Allows(runtime::feature::kStatistics)) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await StoreStatistics(&gateway_, std::move(gathered)));
  if (runtime::Now() < sweep_at_) co_return absl::OkStatus();
  sweep_at_ = runtime::Now() + kUncommittedLife;
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await catalogs_.Newest());
  co_return co_await SweepStatistics(&gateway_, std::move(lease.catalog),
                                     world.clocks().Realtime() - kUncommittedLife);
}

Task<absl::StatusOr<FactsByTable>> StatisticsKeeper::Adopt(StatisticsByTable gathered) {
  CO_RETURN_IF_ERROR(co_await Store(gathered));
  std::vector<TableId> tables;
  for (auto& [table, statistics] : gathered) {
    Entry& entry = entries_[table];
    entry.Take(std::move(statistics));
    entry.use.rewritten = false;
    entry.facts.settled = true;
    tables.push_back(table);
  }
  co_return Publish(tables);
}

}  // namespace sql
