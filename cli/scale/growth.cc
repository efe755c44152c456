#include "cli/scale/growth.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/base/status_macros.h"
#include "simulation/nodes/loaded/fitted_costs.h"

namespace cli {
namespace {

double InSeconds(runtime::Duration time) { return std::chrono::duration<double>(time).count(); }

simulation::LoadedShape ShapeOfGrowth(int nodes) {
  return {.nodes = nodes,
          .shard_loops = 1,
          .session_loops = 1,
          .epsilon = std::chrono::milliseconds(1),
          .sync = std::chrono::milliseconds(1)};
}

}  // namespace

Growth::Growth(uint64_t seed, int nodes, double cores, TenantBank bank)
    : cores_(cores), bank_(bank), cluster_(seed, ShapeOfGrowth(nodes)) {
  for (const auto& [id, node] : cluster_.universe().nodes()) nodes_.push_back(id);
}

absl::Status Growth::Start() {
  RETURN_IF_ERROR(cluster_.Open());
  RETURN_IF_ERROR(cluster_.Ask(bank_.CreateTables()).status());
  simulation::NodeCosts costs = simulation::FittedCosts();
  cluster_.Limit(std::move(costs.work), {.cores = cores_, .background = costs.background});
  last_ = ReadTotals();
  began_ = last_.at;
  StartClients();
  return absl::OkStatus();
}

absl::Status Growth::GrowTo(int nodes) {
  // The new nodes go between the old ones, which thus keep some of their tenants.
  std::vector<runtime::NodeId> all(static_cast<size_t>(nodes));
  for (size_t i = 0; i < nodes_.size(); ++i) all[i * all.size() / nodes_.size()] = nodes_[i];
  for (runtime::NodeId& node : all) {
    if (node == runtime::NodeId()) node = cluster_.AddNode();
  }
  nodes_ = std::move(all);
  RETURN_IF_ERROR(cluster_.Open());
  RETURN_IF_ERROR(cluster_.StopClients());
  StartClients();
  return absl::OkStatus();
}

void Growth::StartClients() {
  const auto tenants = static_cast<size_t>(bank_.tenants);
  for (size_t i = 0; i < tenants; ++i) {
    cluster_.AddClients(nodes_[i * nodes_.size() / tenants], 1,
                        [bank = bank_, tenant = static_cast<int>(i) + 1](runtime::Random* random) {
                          return bank.DrawTransfer(tenant, random);
                        });
  }
}

Growth::Totals Growth::ReadTotals() {
  Totals totals{.at = cluster_.universe().now(), .commits = cluster_.commits()};
  for (const auto& [id, node] : cluster_.universe().nodes())
    totals.cpu += node->processor().Read().used;
  return totals;
}

absl::StatusOr<GrowthInterval> Growth::RunUntil(runtime::Duration end) {
  // On slow nodes, the queries of the last interval may have used up this one.
  constexpr runtime::Duration kShortest = std::chrono::milliseconds(100);
  RETURN_IF_ERROR(cluster_.RunFor(std::max(kShortest, began_ + end - cluster_.universe().now())));
  const Totals before = std::exchange(last_, ReadTotals());
  const double seconds = InSeconds(last_.at - before.at);
  const double budget = seconds * cores_ * static_cast<double>(nodes_.size());
  GrowthInterval interval{.end = InSeconds(last_.at - began_),
                          .rate = static_cast<double>(last_.commits - before.commits) / seconds,
                          .cpu = InSeconds(last_.cpu - before.cpu) / budget,
                          .leaders = std::vector<int>(nodes_.size())};
  RETURN_IF_ERROR(AddLeaders(&interval));
  RETURN_IF_ERROR(AddSplits(&interval));
  return interval;
}

absl::Status Growth::AddLeaders(GrowthInterval* interval) {
  ASSIGN_OR_RETURN(const workload::SqlResult shards,
                   cluster_.Ask("SELECT leader, not_split FROM isochron.shards "
                                "WHERE tables <> '' ORDER BY requests"));
  for (const auto& row : shards.rows) {
    ++(row[0] ? interval->leaders.at(std::stoul(row[0].value_or("")) - 1) : interval->silent);
    interval->not_split = row[1].value_or(interval->not_split);
  }
  return absl::OkStatus();
}

absl::Status Growth::AddSplits(GrowthInterval* interval) {
  ASSIGN_OR_RETURN(const workload::SqlResult origins,
                   cluster_.Ask("SELECT shard, parent, cause, split_key, share_cut, reason FROM "
                                "isochron.shard_origins WHERE parent IS NOT NULL ORDER BY shard"));
  for (const auto& row : origins.rows) {
    const auto text = [&row](size_t column) { return row[column].value_or(""); };
    GrowthInterval::Split split{.shard = std::stoll(text(0)),
                                .parent = std::stoll(text(1)),
                                .cause = text(2),
                                .key = text(3),
                                .share_cut = {},
                                .reason = text(5)};
    if (row[4]) split.share_cut = std::stod(text(4));
    if (reported_.insert(split.shard).second) interval->splits.push_back(std::move(split));
  }
  return absl::OkStatus();
}

absl::StatusOr<TenantBank::Audit> Growth::Finish() {
  RETURN_IF_ERROR(cluster_.StopClients());
  return bank_.Check(&cluster_);
}

}  // namespace cli
