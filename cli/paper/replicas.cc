// Table 3: the latency and throughput of single operations, with 1, 3 and 5 replicas.
#include <array>

#include "absl/strings/str_format.h"
#include "cli/paper/experiments.h"
#include "cli/paper/testbed.h"
#include "runtime/status_macros.h"

namespace cli {
namespace table3 {
namespace {

using namespace std::chrono_literals;

enum Operation : uint8_t { kWrite, kStrongRead, kSnapshotRead, kOperations };
constexpr const char* kOperationNames[] = {"Write", "Read-only transaction", "Snapshot read"};

struct Row {
  const char* name;
  int replicas;
  std::array<Estimate, kOperations> latency = {};     // In milliseconds.
  std::array<Estimate, kOperations> throughput = {};  // In thousands a second.
  // Thousands of operations for each second of processor time of an average node.
  std::array<double, kOperations> capacity = {};
};
enum RowIndex : uint8_t { kNoWait, kOne, kThree, kFive, kRows };
using Rows = std::array<Row, kRows>;

constexpr Rows kSpanner = {{
    {"1, no wait", 1, {{{9.4, .6}}}, {{{4.0, .3}}}},
    {"1", 1, {{{14.4, 1}, {1.4, .1}, {1.3, .1}}}, {{{4.1, .05}, {10.9, .4}, {13.5, .1}}}},
    {"3", 3, {{{13.9, .6}, {1.3, .1}, {1.2, .1}}}, {{{2.2, .5}, {13.8, 3.2}, {38.5, .3}}}},
    {"5", 5, {{{14.4, .4}, {1.4, .05}, {1.3, .04}}}, {{{2.8, .3}, {25.3, 5.2}, {50.0, 1.1}}}},
}};

constexpr size_t kRuns = 10;

struct Size {
  size_t shards;
  size_t rows_per_shard;
  size_t requests_in_run;
  size_t clients;
  runtime::Duration saturated;
};
constexpr Size kFull = {50, 50, 20, 150, 2s};
constexpr Size kQuick = {5, 10, 1, 15, 200ms};

absl::StatusOr<Estimate> MeasureLatency(ClientLoad load, const Size& size) {
  load.count = kRuns * size.requests_in_run;
  ASSIGN_OR_RETURN(const auto answers, RunClientLoad(load));
  Samples means(kRuns);
  for (const ClientLoad::Answer& answer : answers) {
    means[answer.number / size.requests_in_run] +=
        answer.milliseconds / static_cast<double>(size.requests_in_run);
  }
  return Estimate::Of(means);
}

absl::Status Measure(Testbed* testbed, const Size& size, Operation operation, Row* row) {
  ClientLoad load{
      .addresses = testbed->addresses(),
      .request = std::bind_front(operation == kWrite ? &Testbed::Write : &Testbed::Read, testbed),
      .warm_up = 2 * size.shards * testbed->addresses().size()};
  if (operation == kSnapshotRead) {
    ASSIGN_OR_RETURN(const ResultTable now, testbed->Ask("SELECT now()"));
    load.setup = "SET isochron.read_timestamp = '" + now.rows.at(0).at(0).value_or("") + "'";
  }
  ASSIGN_OR_RETURN(row->latency[operation], MeasureLatency(load, size));

  Samples used_before;
  load.clients = size.clients;
  load.warm_up = 2 * size.clients;
  load.length = size.saturated;
  load.event = [&] { used_before = testbed->ProcessorSeconds(); };
  ASSIGN_OR_RETURN(const auto answers, RunClientLoad(load));
  if (answers.empty()) return absl::UnavailableError("the machine is too busy to send a request");
  const double used = MeanOf(testbed->ProcessorSeconds()) - MeanOf(used_before);
  row->capacity[operation] = static_cast<double>(answers.size()) / used / 1000;
  const double run_seconds = answers.back().at_seconds / kRuns;
  Samples rates(kRuns);
  for (const ClientLoad::Answer& answer : answers) {
    rates[std::min(kRuns - 1, static_cast<size_t>(answer.at_seconds / run_seconds))] +=
        0.001 / run_seconds;
  }
  row->throughput[operation] = Estimate::Of(rates);
  return absl::OkStatus();
}

std::vector<Plot> Plots(const Rows& ours) {
  std::vector<Plot> plots;
  for (const Operation operation : {kWrite, kStrongRead, kSnapshotRead}) {
    const std::string name = kOperationNames[operation];
    Plot latency = PaperAgainstOurs(name + ": latency", "replicas", "ms", {});
    Plot rate = PaperAgainstOurs(name + ": throughput", "replicas", "thousands a second", {});
    rate.series.push_back({"Isochron, per second of a node's CPU", Plot::Colour::kBlue});
    for (size_t i = operation == kWrite ? kNoWait : kOne; i < kRows; ++i) {
      const size_t at = latency.categories.size();
      latency.categories.emplace_back(ours[i].name);
      latency.series[0].points.push_back(kSpanner[i].latency[operation].At(at));
      latency.series[1].points.push_back(ours[i].latency[operation].At(at));
      rate.series[0].points.push_back(kSpanner[i].throughput[operation].At(at));
      rate.series[1].points.push_back(ours[i].throughput[operation].At(at));
      rate.series[2].points.push_back(Estimate{ours[i].capacity[operation]}.At(at));
    }
    rate.categories = latency.categories;
    plots.insert(plots.end(), {latency, rate});
  }
  return plots;
}

PaperReport::Table Numbers(const char* caption, const Rows& ours,
                           std::array<Estimate, kOperations> Row::* figures) {
  PaperReport::Table table{caption,
                           {{"replicas", "write: Spanner", "Isochron", "read-only: Spanner",
                             "Isochron", "snapshot: Spanner", "Isochron"}}};
  for (size_t i = 0; i < kRows; ++i) {
    std::vector<std::string>& cells = table.rows.emplace_back(1, ours[i].name);
    for (size_t operation = 0; operation < kOperations; ++operation) {
      cells.push_back((kSpanner[i].*figures)[operation].Text());
      cells.push_back((ours[i].*figures)[operation].Text());
    }
  }
  return table;
}

std::vector<PaperReport::Finding> Findings(const Rows& ours) {
  const double wait = ours[kOne].latency[kWrite].mean - ours[kNoWait].latency[kWrite].mean;
  const double slower = ours[kFive].latency[kWrite].mean / ours[kOne].latency[kWrite].mean;
  const double kept = ours[kOne].throughput[kWrite].mean / ours[kNoWait].throughput[kWrite].mean;
  const auto scaling = [&ours](Operation operation) {
    return ours[kFive].throughput[operation].mean / ours[kOne].throughput[operation].mean;
  };
  const auto scaled = [&](Operation operation) {
    return absl::StrFormat("%.1f times, and %.1f times per second of a node's CPU.",
                           scaling(operation),
                           ours[kFive].capacity[operation] / ours[kOne].capacity[operation]);
  };
  return {
      {"Commit wait adds about 5 ms to a write.", absl::StrFormat("It adds %.1f ms.", wait),
       wait > 3.5 && wait < 6.5,
       "The wait lasts twice epsilon, 8 ms, and only the part that outlasts Paxos shows. Paxos "
       "took 9 ms in the paper; here it takes as long as this machine's disk."},
      {"A write takes as long with 5 replicas as with 1.",
       absl::StrFormat("It takes %.2f times as long.", slower), slower > 0.7 && slower < 1.3,
       "The replicas work in parallel, but here they queue for the same disk and cores."},
      {"Commit wait costs no throughput.",
       absl::StrFormat("With it, the throughput is %.2f times that without.", kept), kept > 0.8,
       "Each client waits for its own commit, so a fixed number of clients leaves a fast machine "
       "idle during the wait."},
      {"Snapshot reads scale: 5 replicas serve 3.7 times as many as 1.", scaled(kSnapshotRead),
       scaling(kSnapshotRead) > 2,
       "The paper added a machine with each replica. Here all replicas and the clients share one. "
       "The second figure shows how the work of one node falls."},
      {"Writes do not scale: 5 replicas serve 0.7 times as many as 1.", scaled(kWrite),
       scaling(kWrite) < 1.2,
       "Every replica stores every write, but each node also runs a share of the SQL statements."},
  };
}

}  // namespace
}  // namespace table3

absl::StatusOr<PaperReport> MeasureReplicas(const PaperOptions& options) {
  const table3::Size& size = options.quick ? table3::kQuick : table3::kFull;
  table3::Rows ours{};
  for (size_t i = 0; i < ours.size(); ++i) {
    ours[i] = {table3::kSpanner[i].name, table3::kSpanner[i].replicas};
    const bool waits = i != table3::kNoWait;
    ASSIGN_OR_RETURN(const std::unique_ptr<Testbed> testbed,
                     Testbed::Start({.folder = options.folder,
                                     .nodes = ours[i].replicas,
                                     .epsilon = waits ? kPaperEpsilon : runtime::Duration(0),
                                     .shards = size.shards,
                                     .rows_per_shard = size.rows_per_shard,
                                     .value_bytes = 4096}));
    // The reads come first, so that the compactions after the writes do not disturb them.
    for (const auto operation : {table3::kStrongRead, table3::kSnapshotRead, table3::kWrite}) {
      if (!waits && operation != table3::kWrite) continue;
      RETURN_IF_ERROR(table3::Measure(testbed.get(), size, operation, &ours[i]));
    }
  }
  return PaperReport{
      .their_setup =
          "One server with 4 cores for each replica, less than 1 ms apart, and clients on other "
          "machines. 50 groups hold 2,500 directories. An operation reads or writes 4 KB. The "
          "first row has no commit wait. Figures are means of 10 runs with their standard "
          "deviation.",
      .our_setup = absl::StrFormat(
          "One process for each replica. %d shards hold %d rows of 4 KB. Epsilon is 4 ms, or 0 for "
          "\"no wait\". Latency is that of one SQL client, in 10 runs of %d. Throughput is that of "
          "%d clients in 10 parts of %g s. The blue bars divide the operations by the CPU time of "
          "an average node, as if each had a core of its own.",
          size.shards, size.shards * size.rows_per_shard, size.requests_in_run, size.clients,
          InMilliseconds(size.saturated) / 1000 / table3::kRuns),
      .plots = table3::Plots(ours),
      .tables = {table3::Numbers("Latency, ms", ours, &table3::Row::latency),
                 table3::Numbers("Throughput, thousands a second", ours, &table3::Row::throughput)},
      .findings = table3::Findings(ours)};
}

}  // namespace cli
