// Table 6: the latencies that F1 saw, with five replicas across a continent.
#include <array>
#include <cstddef>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/paper/experiments.h"
#include "cli/paper/testbed.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace table6 {
namespace {

using namespace std::chrono_literals;

// An operation's value is the number of shards that it writes.
enum Operation : uint8_t { kRead, kSingleSite, kMultiSite, kOperations };

struct Row {
  const char* name;
  Estimate latency;
  const char* count;
};
constexpr Row kSpanner[] = {{"read", {8.7, 376.4}, "21.5 billion"},
                            {"single-site commit", {72.3, 112.8}, "31.2 million"},
                            {"multi-site commit", {103.0, 52.2}, "32.1 million"}};

constexpr runtime::Duration kToMajority = 50ms;

struct Size {
  size_t commits;
  size_t reads_per_commit;
};
constexpr Size kFull = {80, 340};
constexpr Size kQuick = {8, 10};

using Latencies = std::array<Samples, kOperations>;

absl::StatusOr<Latencies> Measure(const std::string& folder, const Size& size) {
  runtime::RoundTrips trips;
  trips.Set("east", "middle", kToMajority);
  trips.Set("east", "west", 70ms);
  trips.Set("middle", "west", 30ms);
  ASSIGN_OR_RETURN(const auto geography,
                   runtime::Geography::Of({"east", "west", "west", "middle", "east"}, trips));
  ASSIGN_OR_RETURN(const std::unique_ptr<Testbed> testbed, Testbed::Start({.folder = folder,
                                                                           .nodes = 5,
                                                                           .geography = geography,
                                                                           .shards = 4,
                                                                           .rows_per_shard = 50,
                                                                           .value_bytes = 1600,
                                                                           .leader_zone = "east"}));
  const size_t cycle = size.reads_per_commit + 1;
  const auto operation = [cycle](size_t number) {
    if (number % cycle != 0) return kRead;
    return number / cycle % 2 == 0 ? kSingleSite : kMultiSite;
  };
  const auto request = [&](size_t number) {
    return operation(number) == kRead ? testbed->Read(number)
                                      : testbed->WriteAcross(operation(number), number);
  };
  ASSIGN_OR_RETURN(const auto answers, RunClientLoad({.addresses = {testbed->addresses().back()},
                                                      .request = request,
                                                      .warm_up = 4 * cycle,
                                                      .count = size.commits * cycle}));
  Latencies latencies;
  for (const ClientLoad::Answer& answer : answers)
    latencies[operation(answer.number)].push_back(answer.milliseconds);
  return latencies;
}

// The quarters of the measurement count as four runs.
Estimate OverQuarters(const Samples& samples, double (*figure)(const Samples&)) {
  const auto border = [&samples](ptrdiff_t i) {
    return samples.begin() + i * std::ssize(samples) / 4;
  };
  Samples figures;
  for (ptrdiff_t i = 0; i < 4; ++i) figures.push_back(figure(Samples(border(i), border(i + 1))));
  return Estimate::Of(figures);
}

std::vector<Finding> Findings(const Latencies& ours) {
  const double trip = InMilliseconds(kToMajority);
  const Estimate read = OverQuarters(ours[kRead], MeanOf);
  const Estimate tail = OverQuarters(ours[kRead], DeviationOf);
  const Estimate single = OverQuarters(ours[kSingleSite], MeanOf);
  const Estimate trips = single / Estimate{trip};
  const Estimate ratio = OverQuarters(ours[kMultiSite], MeanOf) / single;
  const char* const busy =
      "The five processes share one machine, and waited for its cores or its disk.";
  return {
      {"Reads do not cross the continent.",
       absl::StrFormat("A read takes %s ms.", read.WithDecimals(2)),
       {{Estimate::Between(0, trip / 2), read, "ms", "", busy}}},
      {"A commit costs one round trip to a majority, and some work.",
       absl::StrFormat("It takes %s round trips.", trips.WithDecimals(2)),
       {{Estimate::Between(1, 1.8), trips, "round trips",
         "No commit can reach a majority that fast. The delays were not in force.", busy}}},
      {"A commit in several groups takes 1.4 times as long.",
       absl::StrFormat("It takes %s times as long.", ratio.WithDecimals(2)),
       {{Estimate::About(kSpanner[kMultiSite].latency.mean / kSpanner[kSingleSite].latency.mean),
         ratio, "times",
         "In Isochron the prepares are the commit. All shards replicate at the same time, so the "
         "continent is crossed once.",
         busy}}},
      {"Reads have a long tail, with a deviation of 376 ms.",
       absl::StrFormat("The deviation is %s ms.", tail.WithDecimals(2)),
       {{Estimate::About(kSpanner[kRead].latency.deviation), tail, "ms",
         "F1's figures are from a day in production, with lock conflicts, reads of very different "
         "sizes, and leaders without SSDs. Here one client reads equal rows from memory.",
         busy}}},
  };
}

void AddResults(const Latencies& ours, PaperReport* report) {
  Plot means = PaperAgainstOurs("Across a continent: mean latency", "", "ms", {});
  Plot spread{
      .title = "Isochron's latencies by percentile", .x_label = "percentile", .y_label = "ms"};
  PaperReport::Table table{"Latency, ms, with its standard deviation",
                           {{"operation", "Spanner", "count", "Isochron", "count"}}};
  for (size_t i = 0; i < kOperations; ++i) {
    const Row& theirs = kSpanner[i];
    means.categories.emplace_back(theirs.name);
    means.series[0].points.push_back(Estimate{theirs.latency.mean}.At(i));
    means.series[1].points.push_back(Estimate{MeanOf(ours[i])}.At(i));
    spread.series.push_back({theirs.name, static_cast<Plot::Colour>(i)});
    for (int percent = 1; percent < 100; percent += 2)
      spread.series.back().points.push_back(
          {static_cast<double>(percent), PercentileOf(ours[i], percent)});
    table.rows.push_back({theirs.name, theirs.latency.Text(), theirs.count,
                          Estimate::Of(ours[i]).Text(), absl::StrCat(ours[i].size())});
  }
  report->plots = {means, spread};
  report->tables = {table};
  report->findings = Findings(ours);
}

}  // namespace
}  // namespace table6

absl::StatusOr<PaperReport> MeasureContinent(const PaperOptions& options) {
  const table6::Size& size = options.quick ? table6::kQuick : table6::kFull;
  ASSIGN_OR_RETURN(const table6::Latencies ours, table6::Measure(options.folder, size));
  PaperReport report{
      .their_setup =
          "24 hours of Google's advertising backend, F1. It has two replicas on the west coast of "
          "the USA and three in the east, where the leaders and the measuring servers are. A read "
          "returns 1.6 KB on average. The paper gives no round trips.",
      .our_setup =
          absl::StrFormat("Five processes with added delays: two in the east with the leaders and "
                          "the client, one 50 ms away, and two 70 ms away. A majority thus needs "
                          "50 ms, which is an assumption. Epsilon is 4 ms. The client reads %d "
                          "rows of 1.6 KB for each commit, which writes one shard or two. For the "
                          "findings, the quarters of the measurement count as four runs.",
                          size.reads_per_commit)};
  table6::AddResults(ours, &report);
  return report;
}

}  // namespace cli
