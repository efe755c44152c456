#include "sql/engine/frame/shared/counted_tables.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/run_on.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kReportEvery = std::chrono::seconds(5);
constexpr runtime::Duration kSettleTimeout = std::chrono::seconds(2);

}  // namespace

CountedTables::CountedTables(StatisticsKeeper* keeper)
    : keeper_(*keeper), scope_(runtime::Executor::Current()) {
  if (keeper_.counts()) scope_.Spawn(Work());
}

CountedTables::Known& CountedTables::Use(TableId table) {
  Known& known = tables_[table];
  if (!std::exchange(known.used, true) && !known.facts.settled) {
    known.use.urgent = true;
    urgent_.Set();
  }
  if (!asked_.is_set()) asked_.Set();
  return known;
}

std::optional<double> CountedTables::RowsOf(TableId table) { return Use(table).facts.rows; }

StatisticsPtr CountedTables::StatisticsOf(TableId table) {
  const auto found = tables_.find(table);
  return found != tables_.end() ? found->second.facts.statistics : nullptr;
}

double CountedTables::KnownRowsOf(TableId table) const {
  const auto found = tables_.find(table);
  return found != tables_.end() ? found->second.facts.rows.value_or(0) : 0;
}

uint64_t CountedTables::version() {
  if (!asked_.is_set()) asked_.Set();
  return version_;
}

bool CountedTables::AreSettled(const std::vector<TableId>& tables) const {
  if (!keeper_.counts()) return true;
  bool has_large = false;
  bool has_unknown = false;
  for (const TableId table : tables) {
    const auto found = tables_.find(table);
    if (found == tables_.end() || found->second.given_up) continue;
    const Known& known = found->second;
    if (!known.facts.settled) return false;
    has_large |= known.facts.rows >= kLargeTableRows;
    has_unknown |= known.facts.statistics == nullptr && !known.awaited;
  }
  return !(has_large && has_unknown);
}

Task<absl::Status> CountedTables::Settle(std::vector<TableId> tables) {
  const FactsByTable facts = co_await runtime::WithTimeout(
      kSettleTimeout, runtime::RunOn(keeper_.loop(), keeper_.Attend(TakeUses(), tables)));
  Learn(facts);
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  const bool has_large = std::ranges::any_of(
      facts, [](const auto& table) { return table.second.rows >= kLargeTableRows; });
  for (const TableId table : tables) {
    Known& known = tables_[table];
    known.awaited |= has_large;
    known.given_up = !known.facts.settled;
  }
  co_return absl::OkStatus();
}

void CountedTables::NoteCommit(const TableChanges& changes) {
  if (!keeper_.counts()) return;
  for (const auto& [table, changed] : changes.tables) {
    // A small change is no reason to begin counting a table.
    Known& known = tables_[table];
    known.use.changed_rows += changed.rows;
    known.growth += changed.growth;
    const double much = std::max(kLargeTableRows, known.facts.rows.value_or(0) / 2);
    if (changed.rows < much && std::abs(known.growth) < 2 * much - kLargeTableRows) continue;
    known.use.rewritten |= changed.rows >= much;
    known.used = known.use.urgent = true;
    known.facts.settled = false;
    known.growth = 0;
    asked_.Set();
    urgent_.Set();
  }
}

Task<absl::Status> CountedTables::Adopt(StatisticsByTable gathered) {
  CO_ASSIGN_OR_RETURN(const FactsByTable facts,
                      co_await runtime::RunOn(keeper_.loop(), keeper_.Adopt(std::move(gathered))));
  Learn(facts);
  co_return absl::OkStatus();
}

void CountedTables::Learn(const FactsByTable& facts) {
  for (const auto& [table, learned] : facts) {
    if (learned.dropped) {
      version_ += tables_.erase(table);
      continue;
    }
    Known& known = tables_[table];
    if (known.facts.rows != learned.rows || known.facts.statistics != learned.statistics)
      ++version_;
    known.facts = learned;
    known.facts.settled &= !known.use.urgent;
    known.given_up &= !known.facts.settled;
  }
}

UsesByTable CountedTables::TakeUses() {
  UsesByTable uses;
  for (auto& [table, known] : tables_) {
    if (known.used) uses.emplace_hint(uses.end(), table, std::exchange(known.use, {}));
  }
  return uses;
}

Task<absl::Status> CountedTables::WaitForUrgency() { co_return co_await urgent_.Wait(); }

Task<void> CountedTables::Work() {
  while ((co_await asked_.Wait()).ok() && !scope_.closed()) {
    asked_.Reset();
    urgent_.Reset();
    if (UsesByTable uses = TakeUses(); !uses.empty())
      co_await runtime::RunOn(keeper_.loop(), keeper_.Attend(std::move(uses), {}));
    (co_await runtime::WithTimeout(kReportEvery, WaitForUrgency())).IgnoreError();
  }
}

}  // namespace sql
