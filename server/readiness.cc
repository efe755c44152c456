#include "server/readiness.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/faults.h"

namespace server {
namespace {

enum class FailureDomain : uint8_t { kNode, kZone, kRegion };

// A node that has been removed is a domain of its own.
std::string NameOfDomain(const cluster::Directory& known, runtime::NodeId node,
                         FailureDomain domain) {
  const auto record = known.nodes().find(node);
  if (domain == FailureDomain::kNode || record == known.nodes().end())
    return absl::StrCat(node.value());
  return absl::StrCat(record->second.region, "/",
                      domain == FailureDomain::kZone ? record->second.zone : "");
}

// Returns how many domains may fail, whichever they are, without the loss of a majority.
size_t LossesSurvived(const cluster::Directory& known, const paxos::Configuration& configuration,
                      FailureDomain domain) {
  std::map<std::string, size_t> by_domain;
  for (const paxos::Member& member : configuration.members()) {
    if (member.voter) ++by_domain[NameOfDomain(known, member.node, domain)];
  }
  std::vector<size_t> votes;
  votes.reserve(by_domain.size());
  for (const auto& [name, count] : by_domain) votes.push_back(count);
  std::ranges::sort(votes, std::greater());
  size_t left = configuration.voters();
  size_t losses = 0;
  while (losses < votes.size() && left - votes[losses] >= configuration.majority())
    left -= votes[losses++];
  return losses;
}

bool HoldsNothingLasting(const sql::Catalog& catalog, const storage::KeyRange& range) {
  const sql::TableId id = sql::TableOfKey(range.start);
  if (catalog.version() == 0 || !sql::TableRange(id).Contains(range)) return false;
  const sql::Object* const object = catalog.Find(id);
  return object == nullptr || object->temporary();
}

}  // namespace

Readiness ReadinessAfter(const absl::Status& failure) {
  if (absl::IsDataLoss(failure) || storage::IsOnlyCopyDamaged(failure)) return Readiness::kDamaged;
  if (absl::IsResourceExhausted(failure)) return Readiness::kDiskFull;
  return absl::StrContains(failure.message(), storage::kNoRowsPhrase) ? Readiness::kRowsMissing
                                                                      : Readiness::kDiskFailing;
}

ReadinessGauge::ReadinessGauge(runtime::Metrics* metrics) {
  constexpr std::array kNames = {"ready",        "starting", "clock_unsafe", "disk_full",
                                 "disk_failing", "damaged",  "rows_missing", "no_majority"};
  static_assert(kNames.size() == std::tuple_size_v<decltype(gauges_)>);
  for (size_t i = 0; i < kNames.size(); ++i) {
    gauges_[i] = &metrics->GetGauge("isochron_readiness",
                                    "1 for ready, or for the reason why /readyz answers 503",
                                    {{"state", kNames[i]}});
  }
  Show(Readiness::kStarting);
}

void ReadinessGauge::Show(Readiness readiness) {
  for (size_t i = 0; i < gauges_.size(); ++i) {
    gauges_[i]->Set(i == static_cast<size_t>(readiness) ? 1 : 0);
  }
}

bool CountsForReadiness(const cluster::Directory& known, const sql::Catalog& catalog,
                        const cluster::ShardRecord& shard) {
  const storage::KeyRange& range = shard.descriptor.keys.span();
  const std::optional<txn::ShardLocation> first = known.table().Find(storage::Key());
  if (!first || sql::TableOfKey(range.start) == sql::TableId()) return true;
  const paxos::Configuration& system = known.shards().at(first->group).configuration;
  const auto is_as_safe = [&](FailureDomain domain) {
    return LossesSurvived(known, shard.configuration, domain) >=
           LossesSurvived(known, system, domain);
  };
  constexpr std::array kDomains = {FailureDomain::kNode, FailureDomain::kZone,
                                   FailureDomain::kRegion};
  return std::ranges::all_of(kDomains, is_as_safe) && !HoldsNothingLasting(catalog, range);
}

}  // namespace server
