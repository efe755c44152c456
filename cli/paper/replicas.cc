// Table 3: the latency and throughput of single operations, with 1, 3 and 5 replicas.
#include <array>

#include "absl/strings/str_format.h"
#include "cli/paper/experiments.h"
#include "cli/paper/step.h"
#include "cli/paper/testbed.h"
#include "runtime/base/status_macros.h"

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
  std::array<Estimate, kOperations> capacity = {};
};
enum RowIndex : uint8_t { kNoWait, kOne, kThree, kFive, kRows };
using Rows = std::array<Row, kRows>;

constexpr Rows kSpanner = {{
    {"1, no wait", 1, {{{9.4, .6}}}, {{{4.0, .3}}}},
    {"1", 1, {{{14.4, 1}, {1.4, .1}, {1.3, .1}}}, {{{4.1, .05}, {10.9, .4}, {13.5, .1}}}},
    {"3", 3, {{{13.9, .6}, {1.3, .1}, {1.2, .1}}}, {{{2.2, .5}, {13.8, 3.2}, {38.5, .3}}}},
    {"5", 5, {{{14.4, .4}, {1.4, .05}, {1.3, .04}}}, {{{2.8, .3}, {25.3, 5.2}, {50.0, 1.1}}}},
}};

struct Size {
  size_t shards;
  size_t rows_per_shard;
  size_t runs;
  size_t requests_in_run;
  size_t clients;
  runtime::Duration saturated;
};
constexpr Size kFull = {50, 50, 5, 40, 100, 400ms};
constexpr Size kQuick = {5, 10, 2, 5, 15, 100ms};

// One operation on one cluster, with a value for each run.
struct Runs {
  Samples latency;
  Samples throughput;
  Samples capacity;
};

absl::Status AddRun(Testbed* testbed, const Size& size, Operation operation, Runs* runs) {
  // In the first run, every node must learn each shard's leader.
  const size_t warm_up = runs->latency.empty() ? 2 * size.shards : 2;
  ClientLoad load{
      .addresses = testbed->addresses(),
      .request = std::bind_front(operation == kWrite ? &Testbed::Write : &Testbed::Read, testbed),
      .warm_up = warm_up * testbed->addresses().size()};
  if (operation == kSnapshotRead) {
    ASSIGN_OR_RETURN(
        const ResultTable now,
        InStep("choosing a snapshot", testbed->Ask("SELECT now() - interval '300 ms'")));
    load.setup = "SET isochron.read_timestamp = '" + now.rows.at(0).at(0).value_or("") + "'";
  }
  ClientLoad lone = load;
  lone.count = size.requests_in_run;
  ASSIGN_OR_RETURN(auto answers, InStep("measuring latency", RunClientLoad(lone)));
  Samples latencies;
  for (const ClientLoad::Answer& answer : answers) latencies.push_back(answer.milliseconds);
  runs->latency.push_back(MeanOf(latencies));

  Samples used_before;
  load.clients = load.warm_up = size.clients;
  load.length = size.saturated;
  load.event = [&] { used_before = testbed->ProcessorSeconds(); };
  ASSIGN_OR_RETURN(answers, InStep("measuring throughput", RunClientLoad(load)));
  if (answers.empty()) return absl::UnavailableError("the machine is too busy to send a request");
  const double thousands = static_cast<double>(answers.size()) / 1000;
  runs->throughput.push_back(thousands / answers.back().at_seconds);
  runs->capacity.push_back(thousands / (MeanOf(testbed->ProcessorSeconds()) - MeanOf(used_before)));
  return absl::OkStatus();
}

// The clusters take turns, so a busy moment of the machine affects them alike.
absl::StatusOr<Rows> Measure(const std::string& folder, const Size& size) {
  Rows ours{};
  std::array<std::unique_ptr<Testbed>, kRows> testbeds;
  for (size_t i = 0; i < kRows; ++i) {
    ours[i] = {kSpanner[i].name, kSpanner[i].replicas};
    ASSIGN_OR_RETURN(testbeds[i], Testbed::Start({.folder = folder,
                                                  .nodes = ours[i].replicas,
                                                  .epsilon = i == kNoWait ? 0ns : kPaperEpsilon,
                                                  .shards = size.shards,
                                                  .rows_per_shard = size.rows_per_shard,
                                                  .value_bytes = 4096}));
  }
  // The strong reads outlast the snapshots' age, so those see all rows. The writes come last,
  // because their compactions would disturb the reads.
  for (const Operation operation : {kStrongRead, kSnapshotRead, kWrite}) {
    std::array<Runs, kRows> runs;
    for (size_t turn = 0; turn < size.runs * kRows; ++turn) {
      const size_t i = turn % kRows;
      if (i == kNoWait && operation != kWrite) continue;
      const std::string step = absl::StrFormat(
          "%s, run %d (replicas: %s)", kOperationNames[operation], turn / kRows + 1, ours[i].name);
      RETURN_IF_ERROR(InStep(step, AddRun(testbeds[i].get(), size, operation, &runs[i])));
    }
    for (size_t i = 0; i < kRows; ++i) {
      ours[i].latency[operation] = Estimate::Of(runs[i].latency);
      ours[i].throughput[operation] = Estimate::Of(runs[i].throughput);
      ours[i].capacity[operation] = Estimate::Of(runs[i].capacity);
    }
  }
  return ours;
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
      rate.series[2].points.push_back(ours[i].capacity[operation].At(at));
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

constexpr char kDisturbed[] =
    "The design does not explain this. Other work may have disturbed the run.";

// Compares the throughput of 5 replicas with that of 1.
Finding Scaling(const Rows& ours, Operation operation, const char* claim, const char* why_less,
                const char* why_more) {
  const Estimate theirs =
      kSpanner[kFive].throughput[operation] / kSpanner[kOne].throughput[operation];
  const Estimate here = ours[kFive].throughput[operation] / ours[kOne].throughput[operation];
  const Estimate per_core = ours[kFive].capacity[operation] / ours[kOne].capacity[operation];
  return {absl::StrFormat("%s: 5 replicas serve %.1f times as many as 1.", claim, theirs.mean),
          absl::StrFormat("%s times, and %s times per second of a node's CPU.",
                          here.WithDecimals(2), per_core.WithDecimals(2)),
          {{theirs, here, "times", why_less, why_more}}};
}

std::vector<Finding> Findings(const Rows& ours) {
  const auto wait = [](const Rows& rows) {
    return rows[kOne].latency[kWrite] - rows[kNoWait].latency[kWrite];
  };
  const auto slower = [](const Rows& rows) {
    return rows[kFive].latency[kWrite] / rows[kOne].latency[kWrite];
  };
  const auto kept = [](const Rows& rows) {
    return rows[kOne].throughput[kWrite] / rows[kNoWait].throughput[kWrite];
  };
  const bool possible = wait(ours).mean > -1 && wait(ours).mean < 9.5;
  const char* const hidden =
      possible ? "The wait lasts twice epsilon, 8 ms, and only the part that outlasts Paxos shows. "
                 "Paxos took 9 ms in the paper; here it takes as long as this machine's disk."
               : kDisturbed;
  return {
      {"Commit wait adds about 5 ms to a write.",
       absl::StrFormat("It adds %s ms.", wait(ours).WithDecimals(1)),
       {{wait(kSpanner), wait(ours), "ms", hidden, hidden}}},
      {"A write takes as long with 5 replicas as with 1.",
       absl::StrFormat("It takes %s times as long.", slower(ours).WithDecimals(2)),
       {{slower(kSpanner), slower(ours), "times", kDisturbed,
         "The replicas work in parallel, but here they queue for the same disk and cores."}}},
      {"Commit wait costs no throughput.",
       absl::StrFormat("With it, the throughput is %s times that without.",
                       kept(ours).WithDecimals(2)),
       {{kept(kSpanner), kept(ours), "times",
         "Each client waits for its own commit, so a fixed number of clients leaves a fast machine "
         "idle during the wait.",
         kDisturbed}}},
      Scaling(ours, kSnapshotRead, "Snapshot reads scale",
              "The paper added a machine with each replica. Here all replicas and the clients "
              "share one. The second figure shows how the work of one node falls.",
              "A snapshot read needs only the client's own node, and this machine has cores to "
              "spare for five."),
      Scaling(ours, kStrongRead, "Read-only transactions scale",
              "The paper added a machine with each replica, and its clients called the leaders. "
              "Here all share one machine. A lone node leads every shard and sends no message, "
              "while one of five must ask another node for most strong reads. That cost is in the "
              "second figure too.",
              "Five nodes share the SQL work and the leaders, and this machine has cores to spare "
              "for them."),
      Scaling(ours, kWrite, "Writes do not scale",
              "Every replica stores every write. The paper added a machine with each replica, and "
              "here five share one disk and the cores.",
              "Every replica stores every write, but each node also runs a share of the SQL "
              "statements."),
  };
}

}  // namespace
}  // namespace table3

absl::StatusOr<PaperReport> MeasureReplicas(const PaperOptions& options) {
  const table3::Size& size = options.quick ? table3::kQuick : table3::kFull;
  ASSIGN_OR_RETURN(const table3::Rows ours, table3::Measure(options.folder, size));
  return PaperReport{
      .their_setup =
          "One server with 4 cores for each replica, less than 1 ms apart, and clients on other "
          "machines. 50 groups hold 2,500 directories. An operation reads or writes 4 KB. The "
          "first row has no commit wait. Figures are means of 10 runs with their standard "
          "deviation.",
      .our_setup = absl::StrFormat(
          "One process for each replica. %d shards hold %d rows of 4 KB. Epsilon is 4 ms, or 0 for "
          "\"no wait\". The four clusters take turns, in %d runs. A run times %d requests of one "
          "SQL client, and then counts those of %d clients for %g s. The blue bars divide that "
          "count by the CPU time of an average node, as if each had a core of its own.",
          size.shards, size.shards * size.rows_per_shard, size.runs, size.requests_in_run,
          size.clients, InMilliseconds(size.saturated) / 1000),
      .plots = table3::Plots(ours),
      .tables = {table3::Numbers("Latency, ms", ours, &table3::Row::latency),
                 table3::Numbers("Throughput, thousands a second", ours, &table3::Row::throughput)},
      .findings = table3::Findings(ours)};
}

}  // namespace cli
