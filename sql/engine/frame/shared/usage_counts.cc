#include "sql/engine/frame/shared/usage_counts.h"

#include <algorithm>
#include <utility>

#include "sql/engine/catalog/oids.h"

namespace sql {

namespace {

bool ExistsIn(const Catalog& catalog, const UsageKey& key) {
  if (key.table == 0) return catalog.FindDatabase(TableId(key.database)) != nullptr;
  const Table* const table = catalog.FindTable(TableId(key.table));
  if (table == nullptr) return false;
  const auto is_counted = [&](const Index& index) { return OidOf(*table, index) == key.index; };
  return key.index == 0 || std::ranges::any_of(table->indexes, is_counted);
}

}  // namespace

void UsageReport::Add(const UsageReport& more) {
  for (const auto& [key, usage] : more.counts) counts[key].Add(usage);
  for (const auto& [database, at] : more.resets) {
    runtime::Timestamp& last = resets.try_emplace(database, at).first->second;
    last = std::max(last, at);
  }
}

Usage& UsageCounts::UsageOf(const UsageKey& key) {
  auto* const found = recent_.Find(&all_.counts, key, key.database + (31 * key.table) + key.index);
  return found != nullptr ? found->second : all_.counts[key];
}

void UsageCounts::Add(TableId database, const UsageTally& tally) {
  const auto in = static_cast<uint32_t>(database.value());
  Usage& total = UsageOf({.database = in});
  for (const auto& [oids, usage] : tally.relations) {
    UsageOf({in, oids.first, oids.second}).Add(usage);
    total.Add(usage);
  }
}

void UsageCounts::Count(TableId database, Use use) {
  ++UsageOf({.database = static_cast<uint32_t>(database.value())})[use];
}

UsageReport UsageCounts::Answer(const UsageRequest& request) {
  if (request.kind == UsageRequest::Kind::kReset) {
    std::erase_if(all_.counts, [&request](const auto& one) {
      const UsageKey& key = one.first;
      const uint32_t relation = key.index != 0 ? key.index : key.table;
      return key.database == request.database &&
             (request.relation == 0 || request.relation == relation);
    });
    recent_.Forget();
    all_.resets[request.database] = request.now;
    return {};
  }
  UsageReport report{.counts = {}, .resets = all_.resets};
  for (const auto& [key, usage] : all_.counts) {
    const bool wanted = request.kind == UsageRequest::Kind::kDatabases
                            ? key.table == 0
                            : key.table != 0 && key.database == request.database &&
                                  (request.relation == 0 || request.relation == key.table);
    if (wanted) report.counts.emplace_hint(report.counts.end(), key, usage);
  }
  return report;
}

void UsageCounts::Prune(const Catalog& catalog) {
  const std::set<UsageKey> missed = std::exchange(missing_, {});
  std::erase_if(all_.counts, [&](const auto& one) {
    if (ExistsIn(catalog, one.first)) return false;
    if (missed.contains(one.first)) return true;
    missing_.insert(one.first);
    return false;
  });
  recent_.Forget();
  std::erase_if(all_.resets, [&catalog](const auto& one) {
    return !ExistsIn(catalog, {.database = one.first});
  });
  const size_t existing = all_.counts.size() - missing_.size();
  crowded_at_ = all_.counts.size() + std::max(existing, kCrowdedMin);
}

}  // namespace sql
