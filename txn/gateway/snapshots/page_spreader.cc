#include "txn/gateway/snapshots/page_spreader.h"

#include <algorithm>
#include <chrono>

namespace txn {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::NodeId;

namespace {

// A new page has this share, as a divisor, in the average time.
constexpr int kPageTimeWeight = 4;
// Another node must promise to be this much faster than this one. It may share this one's cores.
constexpr double kRemotePageCost = 1.25;

// How long a page's result counts. A slow or failed replica is then tried again, so it can take
// only a small part of a scan's time.
Duration HeldAgainst(Duration took) {
  constexpr int kTimes = 20;
  return std::clamp<Duration>(kTimes * took, std::chrono::milliseconds(250),
                              std::chrono::seconds(10));
}

}  // namespace

PageSpreader::Scan& PageSpreader::ScanOf(const RowProgramPtr& program) {
  std::erase_if(scans_, [](const Scan& scan) { return scan.program.expired(); });
  for (Scan& scan : scans_) {
    if (scan.program.lock() == program) return scan;
  }
  scans_.push_back({.program = program, .program_bytes = program->ToBytes().size()});
  return scans_.back();
}

PageSpreader::Choice PageSpreader::Choose(const Page& page, MonotonicTime now) {
  Scan& scan = ScanOf(page.program);
  std::vector<Replica> fit = page.near;
  std::erase_if(fit, [&](const Replica& one) { return now < workers_[one.node].out_until; });
  if (std::max(scan.program_bytes, scan.output_bytes) > kSentBytesMax &&
      std::ranges::any_of(fit, &Replica::is_local)) {
    std::erase_if(fit, [](const Replica& one) { return !one.is_local; });
  }
  Choice choice;
  const auto told = scan.told.find(page.group);
  if (!std::ranges::all_of(fit, &Replica::is_safe) &&
      (told == scan.told.end() || told->second < page.at)) {
    scan.told[page.group] = page.at;
    choice.tells_followers = true;
    fit = page.near;
    std::erase_if(
        fit, [&](const Replica& one) { return !one.leads || now < workers_[one.node].out_until; });
  }
  if (fit.empty()) return choice;
  choice.node = Fastest(fit, now);
  ++workers_[*choice.node].open_pages;
  return choice;
}

NodeId PageSpreader::Fastest(const std::vector<Replica>& replicas, MonotonicTime now) {
  // A replica without a recent page counts as fast as the best, so that it gets tried.
  Duration assumed = std::chrono::hours(1);
  for (const Replica& one : replicas) {
    const Worker& worker = workers_[one.node];
    if (now < worker.known_until) assumed = std::min(assumed, worker.page_time);
  }
  const auto finish = [&](const Replica& one) {
    const Worker& worker = workers_[one.node];
    const Duration each = now < worker.known_until ? worker.page_time : assumed;
    return static_cast<double>(each.count() + 1) * (worker.open_pages + 1) *
           (one.is_local ? 1 : kRemotePageCost);
  };
  return std::ranges::min_element(replicas, {}, finish)->node;
}

void PageSpreader::Served(NodeId node, const RowProgramPtr& program, size_t output_bytes,
                          Duration took, MonotonicTime now) {
  Worker& worker = workers_[node];
  --worker.open_pages;
  worker.page_time += (took - worker.page_time) / (now < worker.known_until ? kPageTimeWeight : 1);
  worker.known_until = now + HeldAgainst(worker.page_time);
  // Some pages of any scan are empty, so the size falls slowly.
  Scan& scan = ScanOf(program);
  scan.output_bytes = std::max(output_bytes, scan.output_bytes - scan.output_bytes / 8);
}

void PageSpreader::Failed(NodeId node, Duration lost, MonotonicTime now) {
  Worker& worker = workers_[node];
  --worker.open_pages;
  worker.out_until = std::max(worker.out_until, now + HeldAgainst(lost));
}

}  // namespace txn
