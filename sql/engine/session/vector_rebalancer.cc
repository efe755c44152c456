#include "sql/engine/session/vector_rebalancer.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include "runtime/admission/account.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/settings/stored_defaults.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/session/vector_measuring.h"
#include "sql/engine/session/vector_step.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kFirstLookAfter = std::chrono::milliseconds(250);

// Any user can turn its own setting on, so that must not overrule the database's.
bool AllowsRebalancing(const Catalog& catalog, TableId database) {
  Settings settings;
  ApplyStoredDefaults(catalog, database, /*user=*/"", &settings);
  return settings.Get("isochron.rebalance_vectors") == "on";
}

size_t CachedBytesOf(const GrownLeaves& grown) {
  constexpr size_t kOverhead = 128;
  const size_t dimensions = grown.leaves.empty() ? 0 : grown.leaves.front().centroid->size();
  return (1 + grown.leaves.size()) * (kOverhead + dimensions * sizeof(float));
}

}  // namespace

VectorRebalancer::VectorRebalancer(LoopShared* loop)
    : loop_(*loop),
      stalled_indexes_(loop->world().metrics().GetGauge(
          "isochron_vector_indexes_stalled",
          "Vector indexes whose rebalancing keeps failing, once for each loop that tries", {})) {
  loop->set_vector_upkeep(this);
  scope_.Spawn(Run());
}

GrownLeavesPtr VectorRebalancer::LastKnown(VectorIndex::Id index) {
  const runtime::OnLoop on_loop;
  const auto found = cache_.find(index);
  return found != cache_.end() ? found->second : nullptr;
}

void VectorRebalancer::Remember(VectorIndex::Id index, GrownLeavesPtr grown) {
  constexpr size_t kOtherIndexesBytesMax = 128 << 20;
  const runtime::OnLoop on_loop;
  const auto known = cache_.find(index);
  if (known != cache_.end() && known->second->next_number > grown->next_number) return;
  if (const auto old = cache_.extract(index)) cached_bytes_ -= CachedBytesOf(*old.mapped());
  // Dropped indexes tend to have the lowest ids.
  while (cached_bytes_ > kOtherIndexesBytesMax)
    cached_bytes_ -= CachedBytesOf(*cache_.extract(cache_.begin()).mapped());
  cached_bytes_ += CachedBytesOf(*grown);
  cache_[index] = std::move(grown);
}

void VectorRebalancer::Note(VectorIndex::Id index, const Changes& changes) {
  constexpr size_t kLeavesMax = 50'000;
  const runtime::OnLoop on_loop;
  if (changes_.size() >= kLeavesMax) changes_.clear();
  for (const auto& [number, count] : changes) {
    const LeafId leaf(index, number);
    size_t& total = changes_[leaf];
    total += count;
    if (total < kChangesPerLook || watches_.size() >= kLeavesMax) continue;
    changes_.erase(leaf);
    const runtime::MonotonicTime soon = runtime::Now() + kFirstLookAfter;
    Watch& watch = watches_.try_emplace(leaf, Watch{.due = soon}).first->second;
    watch.due = std::min(watch.due, soon);
    watch.pause = kFirstLookAfter;
    reported_.Set();
  }
}

Task<void> VectorRebalancer::Run() {
  while (!scope_.closed()) {
    if (watches_.empty()) {
      backoffs_.clear();
      reported_.Reset();
    }
    if (!(co_await reported_.Wait()).ok()) break;
    bool has_looked = false;
    // Note() only adds watches, which keeps the iterator valid.
    for (auto next = watches_.begin(); next != watches_.end() && !scope_.closed();) {
      const auto& [leaf, watch] = *next++;
      if (watch.due > runtime::Now()) continue;
      const auto backoff = backoffs_.find(leaf.first);
      if (backoff != backoffs_.end() && backoff->second.until > runtime::Now()) continue;
      has_looked = true;
      co_await LookAt(leaf);
    }
    if (!has_looked && !(co_await runtime::SleepFor(kFirstLookAfter)).ok()) break;
  }
}

Task<void> VectorRebalancer::LookAt(LeafId leaf) {
  constexpr runtime::Duration kStepMax = std::chrono::minutes(2);
  constexpr runtime::Duration kMeasuringMax = std::chrono::hours(1);
  constexpr runtime::Duration kIdlePauseMax = std::chrono::minutes(5);
  constexpr int kLevelMax = 4;
  constexpr int kRestPerWait = 10;
  const int level = backoffs_.contains(leaf.first) ? backoffs_[leaf.first].level : 0;
  // Searches that take locks queue behind a waiting step, so it waits longer only if it must.
  const runtime::Duration wait = std::chrono::milliseconds(100 << level);
  const absl::StatusOr<bool> worked = co_await runtime::WithTimeout(
      leaf.second == kMeasure ? kMeasuringMax : kStepMax, TakeStep(leaf, wait));
  if (absl::IsAlreadyExists(worked.status())) {
    // Another loop is at work on this index.
    backoffs_[leaf.first] = {.until = runtime::Now() + std::chrono::seconds(1)};
    co_return;
  }
  if (!worked.ok()) {
    backoffs_[leaf.first] = {std::min(level + 1, kLevelMax), runtime::Now() + kRestPerWait * wait};
    if (level < kLevelMax || scope_.closed()) co_return;
    SetStalled(leaf, true);
    loop_.world().log().Write(
        runtime::Severity::kWarning, "sql.rebalancing_failed",
        {{"table", leaf.first.first.value()}, {"error", ReportOf(worked.status()).message}});
    co_return;
  }
  SetStalled(leaf, false);
  Watch& watch = watches_.at(leaf);
  if (*worked) {
    watch.worked = true;
    watch.pause = kFirstLookAfter;
    co_return;
  }
  // Only a leaf that has just had work shows that the obstacle is gone.
  if (std::exchange(watch.worked, false)) backoffs_.erase(leaf.first);
  watch.pause *= 4;
  watch.due = runtime::Now() + watch.pause;
  if (watch.pause > kIdlePauseMax) watches_.erase(leaf);
}

void VectorRebalancer::SetStalled(LeafId leaf, bool stalled) {
  const auto before = static_cast<double>(stalled_.size());
  std::set<size_t>& leaves = stalled_[leaf.first];
  if (stalled) {
    leaves.insert(leaf.second);
  } else {
    leaves.erase(leaf.second);
  }
  if (leaves.empty()) stalled_.erase(leaf.first);
  stalled_indexes_.Add(static_cast<double>(stalled_.size()) - before);
}

Task<absl::StatusOr<bool>> VectorRebalancer::TakeStep(LeafId leaf,
                                                      runtime::Duration lock_wait_max) {
  const auto [table_id, index_id] = leaf.first;
  SqlTransaction transaction(&loop_.schema(), {});
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog, co_await transaction.Catalog());
  const Table* const table = catalog->FindTable(table_id);
  const Index* const index = table != nullptr ? table->FindIndex(index_id) : nullptr;
  if (index == nullptr || !index->of_vectors() || table->temporary() || catalog->is_standby() ||
      !AllowsRebalancing(*catalog, table->database))
    co_return false;
  const VectorIndex entries(*table, *index);
  if (leaf.second == kMeasure)
    co_return co_await MeasureRecallIfDue(&loop_, &entries, &transaction, lock_wait_max);
  VectorStep step(&loop_, &entries);
  txn::Key& start = watches_.at(leaf).start;
  // Only the plan has a low priority, so that a step never rests while it holds locks.
  CO_ASSIGN_OR_RETURN(const bool needed, co_await runtime::WithPriority(
                                             runtime::Priority::kJob,
                                             step.Plan(leaf.second, std::exchange(start, {}))));
  if (!needed) co_return false;
  const absl::Status committed = co_await step.Commit(&transaction, lock_wait_max);
  start = step.next_start();
  CO_RETURN_IF_ERROR(committed);
  Note(leaf.first, {{kMeasure, kChangesPerLook}});
  co_return true;
}

}  // namespace sql
