// Figure 5: the reads that complete while a zone dies, in three ways.
#include <csignal>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/paper/experiments.h"
#include "cli/paper/step.h"
#include "cli/paper/testbed.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace figure5 {
namespace {

struct Death {
  const char* name;
  size_t node;  // Node 0 has the leaders.
  int signal;
  Plot::Colour colour;
  const char* in_paper;
};
constexpr Death kDeaths[] = {
    {"non-leader", 1, SIGKILL, Plot::Colour::kBlue, "no effect"},
    {"leader-soft", 0, SIGTERM, Plot::Colour::kTeal, "3 to 4 % fewer reads"},
    {"leader-hard", 0, SIGKILL, Plot::Colour::kOrange,
     "almost no reads at first; normal after 10 s"},
};

struct Size {
  size_t shards;
  size_t clients;
  size_t reads_per_second;
  size_t killed_after;  // In seconds.
  size_t seconds;
  size_t runs;
};
constexpr Size kFull = {50, 100, 500, 5, 10, 3};
constexpr Size kQuick = {4, 6, 100, 1, 3, 2};

// A read that takes longer has waited for more than a busy core.
constexpr double kStalledSeconds = 0.4;
constexpr double kPaperLeaseSeconds = 10;

using Answers = std::vector<ClientLoad::Answer>;

absl::StatusOr<Answers> Measure(const std::string& folder, const Size& size, const Death& death) {
  ASSIGN_OR_RETURN(
      const std::unique_ptr<Testbed> testbed,
      Testbed::Start({.folder = folder, .nodes = 5, .shards = size.shards, .leader_zone = "a"}));
  return RunClientLoad({.addresses = {testbed->addresses().begin() + 2, testbed->addresses().end()},
                        .clients = size.clients,
                        .request = std::bind_front(&Testbed::Read, testbed.get()),
                        .warm_up = 5 * size.clients,
                        .count = size.seconds * size.reads_per_second,
                        .interval = runtime::Duration(1'000'000'000 / size.reads_per_second),
                        .event = [&] { testbed->Signal(death.node, death.signal); },
                        .event_at = size.killed_after * size.reads_per_second});
}

// Returns the seconds from the moment at which a read was due until its answer, from the kill on.
Samples WaitsAfterKill(const Answers& answers, const Size& size) {
  Samples waits;
  for (const ClientLoad::Answer& answer : answers) {
    if (answer.number < size.killed_after * size.reads_per_second) continue;
    waits.push_back(answer.at_seconds - static_cast<double>(answer.number) /
                                            static_cast<double>(size.reads_per_second));
  }
  return waits;
}

void AddLines(const Death& death, const Answers& answers, Plot* total, Plot* rate) {
  constexpr double kStep = 0.05;
  constexpr size_t kStepsInRate = 5;
  Plot::Series sums{death.name, death.colour, /*dashed=*/death.signal == SIGTERM};
  Plot::Series rates = sums;
  const auto steps = static_cast<size_t>(std::lround(answers.back().at_seconds / kStep));
  for (size_t i = 0; i <= steps; ++i) {
    const double time = static_cast<double>(i) * kStep;
    const auto later = std::ranges::upper_bound(answers, time, {}, &ClientLoad::Answer::at_seconds);
    sums.points.push_back({time, static_cast<double>(later - answers.begin())});
    if (i == 0 || i % kStepsInRate != 0) continue;
    rates.points.push_back(
        {time, (sums.points[i].y - sums.points[i - kStepsInRate].y) / (kStepsInRate * kStep)});
  }
  total->series.push_back(sums);
  rate->series.push_back(rates);
}

// Runs one death several times, and plots the first run. Returns the longest wait, in seconds.
absl::StatusOr<Estimate> AddDeath(const std::string& folder, const Size& size, const Death& death,
                                  PaperReport* report) {
  Samples medians;
  Samples longest;
  for (size_t run = 1; run <= size.runs; ++run) {
    ASSIGN_OR_RETURN(const Answers answers,
                     InStep(absl::StrCat(death.name, ", run ", run), Measure(folder, size, death)));
    if (run == 1) AddLines(death, answers, &report->plots.front(), &report->plots.back());
    const Samples waits = WaitsAfterKill(answers, size);
    medians.push_back(MedianOf(waits));
    longest.push_back(std::ranges::max(waits));
  }
  const auto in_milliseconds = [](const Samples& seconds) {
    return (Estimate::Of(seconds) / Estimate{0.001}).Text();
  };
  report->tables.front().rows.push_back(
      {death.name, death.in_paper, in_milliseconds(medians), in_milliseconds(longest)});
  return Estimate::Of(longest);
}

// `longest` has the longest wait of each death.
std::vector<Finding> Findings(const std::vector<Estimate>& longest) {
  const auto waited = [&longest](size_t i) {
    return absl::StrFormat("The slowest read took %s s, and none failed.",
                           longest[i].WithDecimals(2));
  };
  const Estimate unharmed = Estimate::Between(0, kStalledSeconds);
  const char* const unit = "s for the slowest read";
  const char* const slow = "The elections queued for one machine's cores and disk.";
  return {
      {"Killing a zone without leaders has no effect.",
       waited(0),
       {{unharmed, longest[0], unit, "",
         "Either the machine was busy, or the zone led the first shard, which holds the catalog "
         "and is not among the table's shards."}}},
      {"A zone that first hands its leaders over costs little.",
       waited(1),
       {{unharmed, longest[1], unit, "",
         "All shards change their leader at once, and the elections queue for one machine's cores "
         "and disk."}}},
      {"Killing the leaders stops the reads. Afterwards they catch up.",
       waited(2),
       {{Estimate::Between(kStalledSeconds, kPaperLeaseSeconds), longest[2], unit,
         "A replica can serve a read without its leader while its safe time allows that.", slow}}},
      {"The reads return gradually, over 10 s.",
       absl::StrFormat("All shards were back after %s s.", longest[2].WithDecimals(2)),
       {{Estimate::About(kPaperLeaseSeconds), longest[2], "s",
         "Spanner waits for leases of 10 s, which end at different times. Isochron's leases rest "
         "on a support of 0.9 s between nodes, so all leases of a dead node end early and "
         "together.",
         slow}}},
  };
}

}  // namespace
}  // namespace figure5

absl::StatusOr<PaperReport> MeasureZoneLoss(const PaperOptions& options) {
  const figure5::Size& size = options.quick ? figure5::kQuick : figure5::kFull;
  const Plot::Mark death_mark{static_cast<double>(size.killed_after),
                              "one of five zones is killed"};
  const Plot total{.title = "A zone dies: reads completed",
                   .x_label = "seconds",
                   .y_label = "reads",
                   .marks = {death_mark}};
  const Plot rate{.title = "A zone dies: reads a second",
                  .x_label = "seconds",
                  .y_label = "reads a second",
                  .marks = {death_mark}};
  const PaperReport::Table table{
      "After the kill, with the time in the clients' queue",
      {{"run", "Spanner", "Isochron: median read, ms", "slowest read, ms"}}};
  PaperReport report{
      .their_setup =
          "Five zones of 25 servers, with 1,250 groups whose leaders are all in one "
          "zone. 100 clients send 50,000 strong reads a second. After 5 s, a zone "
          "is killed: another one (non-leader), the leaders' after a hand-over "
          "(leader-soft), or the leaders' without warning (leader-hard).",
      .our_setup = absl::StrFormat(
          "Five zones of one process, with %d shards whose leaders are all in one "
          "zone. %d clients send %d strong reads a second through the surviving "
          "zones, and queue those that must wait. After %d s, a process gets "
          "SIGKILL, or SIGTERM for the hand-over. Each death has %d runs, on new clusters. The "
          "plots show the first.",
          size.shards, size.clients, size.reads_per_second, size.killed_after, size.runs),
      .plots = {total, rate},
      .tables = {table}};
  std::vector<Estimate> longest;
  for (const figure5::Death& death : figure5::kDeaths) {
    ASSIGN_OR_RETURN(longest.emplace_back(),
                     figure5::AddDeath(options.folder, size, death, &report));
  }
  report.findings = figure5::Findings(longest);
  return report;
}

}  // namespace cli
