#include "cluster/time/master_changer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"

namespace cluster {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using truetime::Masters;
using truetime::MasterSet;

namespace {

constexpr Duration kStepEvery = std::chrono::seconds(1);
constexpr Duration kStepTimeout = std::chrono::seconds(10);
constexpr Duration kMasterHandOverMax = std::chrono::seconds(15);
// A master is replaced after this silence. A restart takes less.
constexpr Duration kMasterLostAfter = std::chrono::seconds(20);
// During the change to chronyd, the interval covers both times, and commits wait that much longer.
constexpr Duration kFromChronyMax = std::chrono::milliseconds(50);

// Returns the nodes that gave no report, or one that fails `test`.
template <typename Reports, typename Test>
MasterSet NodesFailing(const MasterSet& nodes, const Reports& reports, Test test) {
  MasterSet failing;
  for (const NodeId node : nodes) {
    const auto report = reports.find(node);
    if (report == reports.end() || !test(report->second)) failing.insert(node);
  }
  return failing;
}

absl::Status WaitsFor(const MasterSet& nodes, absl::string_view what) {
  return absl::UnavailableError(absl::StrCat(truetime::DescribeMasters(nodes), " must ", what));
}

MasterSet NodesOfMembers(const TimeMembers& members) {
  MasterSet nodes;
  for (const auto& [node, member] : members) nodes.insert(node);
  return nodes;
}

bool TellsClock(const ClusterSource::Report& report) { return report.reply.clock.has_value(); }

void WarnOfRegions(runtime::World* world, const MasterSet& masters, const TimeMembers& members) {
  std::set<std::string> regions;
  for (const NodeId node : masters) regions.insert(members.at(node).region);
  if (regions.size() < 2) return;
  world->log().Write(runtime::Severity::kWarning, "truetime.far_masters",
                     {{"warning",
                       "the time masters are in several regions, so each commit waits "
                       "for about a round trip between them; --time chrony is faster"}});
}

}  // namespace

MasterChanger::MasterChanger(runtime::World* world, ClusterSource* source, MasterChangerBase base)
    : world_(*world), source_(*source), base_(std::move(base)), scope_(world->loop(0)) {}

void MasterChanger::Start() { scope_.Spawn(Run()); }

Task<void> MasterChanger::Close() { co_await scope_.Close(); }

Task<void> MasterChanger::Run() {
  while ((co_await runtime::SleepFor(kStepEvery)).ok()) {
    const MasterSet leaders =
        source_.masters().only_utc() ? NodesOfMembers(base_.members()) : source_.masters().all();
    absl::Status stepped;
    const bool acts = co_await IsFirstToAnswer(leaders);
    if (acts) {
      stepped = co_await Step();
    } else {
      silent_since_.clear();
      knows_row_ = false;
    }
    if (!scope_.cancel_scope().cancelled()) source_.SetObstacle(std::string(stepped.message()));
    // A step of version 0 only reads. If that fails, the next round tries again.
    if (acts && !knows_row_) (co_await CommitAndAdopt({})).IgnoreError();
  }
}

Task<bool> MasterChanger::IsFirstToAnswer(MasterSet nodes) {
  if (!nodes.contains(world_.node())) co_return false;
  for (const NodeId node : nodes) {
    if (node == world_.node()) break;
    const auto report = co_await source_.Ask(node, runtime::Timestamp::Min());
    if (report.ok() && TellsClock(*report)) co_return false;
  }
  co_return true;
}

Task<MasterChanger::Reports> MasterChanger::AskAll(MasterSet nodes) {
  std::vector<Task<absl::StatusOr<ClusterSource::Report>>> asking;
  for (const NodeId node : nodes) asking.push_back(source_.Ask(node, runtime::Timestamp::Min()));
  const auto replies = co_await runtime::WhenAll(std::move(asking));
  Reports reports;
  size_t next = 0;
  for (const NodeId node : nodes) {
    if (const auto& reply = replies[next++]; reply.ok()) reports[node] = *reply;
  }
  co_return reports;
}

Task<absl::Status> MasterChanger::Step() {
  const Masters masters = source_.masters();
  const TimeMembers members = base_.members();
  const MasterSet nodes = NodesOfMembers(members);
  const MasterSet removed = base_.removed();
  const Reports reports = co_await AskAll(nodes);
  if (source_.masters() != masters) co_return absl::OkStatus();
  // A node on chronyd asks no master, so every node must save the change or be fenced.
  const bool is_on_chrony = masters.from.empty();
  const auto asked = is_on_chrony ? std::optional(nodes) : std::nullopt;
  const auto first_step = [&](Masters next) {
    if (is_on_chrony) next.fenced.insert(removed.begin(), removed.end());
    return MastersStep{std::move(next), asked};
  };
  if (!masters.changing()) {
    CO_ASSIGN_OR_RETURN(const MasterSet wanted, Wanted(members, reports));
    if (wanted == masters.to) co_return absl::OkStatus();
    WarnOfRegions(&world_, wanted, members);
    co_return co_await Commit(first_step(masters.Begin(wanted)));
  }
  if (is_on_chrony && !std::ranges::includes(masters.fenced, removed)) {
    co_return co_await Commit(first_step(masters.Repeat()));
  }
  const MasterSet& old = is_on_chrony ? nodes : masters.from;
  const MasterSet unaware = NodesFailing(
      old, reports, [&](const auto& report) { return report.saved_version >= masters.version; });
  const size_t needed = is_on_chrony ? old.size() : truetime::MajorityOf(old);
  if (old.size() - unaware.size() < needed) co_return WaitsFor(unaware, "save the new masters");
  // Nobody gets a new reading of the old set alone, but earlier ones must expire. So must the
  // leases of fenced nodes. This clock may be slewed by a tenth.
  Duration expiry = source_.rules().silence;
  if (is_on_chrony && !masters.fenced.empty()) expiry = std::max(expiry, base_.lease_max);
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(expiry * 9 / 8));
  co_return co_await Commit({masters.Finish(), asked});
}

absl::StatusOr<MasterSet> MasterChanger::Wanted(const TimeMembers& members,
                                                const Reports& reports) {
  const MasterSet nodes = NodesOfMembers(members);
  const MasterSet against =
      NodesFailing(nodes, reports, [](const auto& report) { return report.wants_masters; });
  if (source_.masters().only_utc()) {
    if (against == nodes) return MasterSet();
    if (!against.empty()) return WaitsFor(against, "run with --time cluster");
    const MasterSet silent = NodesFailing(nodes, reports, TellsClock);
    if (!silent.empty()) return WaitsFor(silent, "take the time from chronyd");
    return Choose(members, reports);
  }
  ASSIGN_OR_RETURN(MasterSet chosen, Choose(members, reports));
  const MasterSet staying =
      NodesFailing(nodes, reports, [](const auto& report) { return !report.wants_masters; });
  if (chosen != source_.masters().to || staying == nodes) return chosen;
  if (!staying.empty())
    return WaitsFor(staying, "run with --time chrony before the cluster changes to it");
  const MasterSet far = NodesFailing(nodes, reports, [](const ClusterSource::Report& report) {
    const truetime::MasterReply& reply = report.reply;
    return reply.has_chrony && reply.clock &&
           std::chrono::abs(reply.utc - *reply.clock) <= kFromChronyMax;
  });
  if (far.empty()) return MasterSet();
  return WaitsFor(far,
                  absl::StrCat("have a chronyd within ", runtime::FormatDuration(kFromChronyMax),
                               " of the cluster's time"));
}

absl::StatusOr<MasterSet> MasterChanger::Choose(const TimeMembers& members,
                                                const Reports& reports) {
  const MasterSet& present = source_.masters().to;
  const MasterSet silent = NodesFailing(NodesOfMembers(members), reports, TellsClock);
  std::erase_if(silent_since_, [&](const auto& one) { return !silent.contains(one.first); });
  std::vector<truetime::MasterCandidate> candidates;
  for (const auto& [node, member] : members) {
    const bool is_master = present.contains(node);
    if (!member.has_replicas || (silent.contains(node) && !is_master)) continue;
    const runtime::MonotonicTime now = runtime::Now();
    const bool is_lost = silent.contains(node) &&
                         now - silent_since_.emplace(node, now).first->second > kMasterLostAfter;
    candidates.push_back({node, member.region, member.zone, is_master, is_lost});
  }
  if (candidates.empty()) return present;
  MasterSet chosen = truetime::ChooseMasters(std::move(candidates));
  const MasterSet missing = NodesFailing(chosen, reports, TellsClock);
  if (chosen == present || chosen.size() - missing.size() >= truetime::MajorityOf(chosen)) {
    return chosen;
  }
  return WaitsFor(missing, "answer");
}

Task<absl::Status> MasterChanger::CommitAndAdopt(MastersStep step) {
  knows_row_ = false;  // A step that fails may have committed.
  CO_ASSIGN_OR_RETURN(const Masters newest,
                      co_await runtime::WithTimeout(kStepTimeout, base_.commit(std::move(step))));
  knows_row_ = true;
  source_.Adopt(newest);
  co_return absl::OkStatus();
}

Task<absl::Status> MasterChanger::Commit(MastersStep step) {
  CO_RETURN_IF_ERROR(co_await CommitAndAdopt(std::move(step)));
  world_.experiments().Probe("cluster.masters_stepped");
  // The questions spread the news.
  co_await AskAll(NodesOfMembers(base_.members()));
  co_return absl::OkStatus();
}

Task<void> MasterChanger::HandOver() {
  const runtime::MonotonicTime end = runtime::Now() + kMasterHandOverMax;
  while (source_.masters().Has(world_.node()) && !base_.members()[world_.node()].has_replicas) {
    if (runtime::Now() > end || !(co_await runtime::SleepFor(kStepEvery / 10)).ok()) break;
  }
}

}  // namespace cluster
