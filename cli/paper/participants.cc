// Table 4: the latency of two-phase commit, from 1 to 200 participants.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/paper/experiments.h"
#include "cli/paper/step.h"
#include "cli/paper/testbed.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace table4 {
namespace {

// In milliseconds.
struct Row {
  size_t participants;
  Estimate mean;
  Estimate tail;  // The 99th percentile.
};

constexpr Row kSpanner[] = {
    {1, {17.0, 1.4}, {75.0, 34.9}},    {2, {24.5, 2.5}, {87.6, 35.9}},
    {5, {31.5, 6.2}, {104.5, 52.2}},   {10, {30.0, 3.7}, {95.6, 25.4}},
    {25, {35.5, 5.6}, {100.4, 42.7}},  {50, {42.7, 4.1}, {93.7, 22.9}},
    {100, {71.4, 7.6}, {131.2, 17.6}}, {200, {150.5, 11.0}, {320.3, 35.1}},
};

struct Size {
  size_t rows;  // The number of the paper's rows that are measured.
  size_t runs;
  size_t commits_in_run;
};
constexpr Size kFull = {std::size(kSpanner), 10, 10};
constexpr Size kQuick = {4, 2, 3};

// The rows take turns, so a busy moment of the machine affects them alike.
absl::StatusOr<std::vector<Row>> Measure(const Testbed& testbed, const Size& size) {
  std::vector<Samples> means(size.rows);
  std::vector<Samples> all(size.rows);
  for (size_t turn = 0; turn < size.runs * size.rows; ++turn) {
    const size_t i = turn % size.rows;
    const ClientLoad load{
        .addresses = {testbed.addresses().front()},
        .request = std::bind_front(&Testbed::WriteAcross, &testbed, kSpanner[i].participants),
        .warm_up = 2,
        .count = size.commits_in_run};
    const std::string step = absl::StrFormat("run %d (participants: %d)", turn / size.rows + 1,
                                             kSpanner[i].participants);
    ASSIGN_OR_RETURN(const auto answers, InStep(step, RunClientLoad(load)));
    Samples run;
    for (const ClientLoad::Answer& answer : answers) run.push_back(answer.milliseconds);
    means[i].push_back(MeanOf(run));
    all[i].insert(all[i].end(), run.begin(), run.end());
  }
  std::vector<Row> rows;
  rows.reserve(size.rows);
  for (size_t i = 0; i < size.rows; ++i)
    rows.push_back({kSpanner[i].participants, Estimate::Of(means[i]), {PercentileOf(all[i], 99)}});
  return rows;
}

// Compares the cost of row `i`, relative to one participant.
Finding Growth(const std::vector<Row>& ours, size_t i) {
  const Estimate theirs = kSpanner[i].mean / kSpanner[0].mean;
  const Estimate here = ours[i].mean / ours[0].mean;
  return {absl::StrFormat("%d participants take %.1f times as long as one.", ours[i].participants,
                          theirs.mean),
          absl::StrFormat("They take %s times as long.", here.WithDecimals(2)),
          {{theirs, here, "times",
            "Spanner replicates the prepares and then the commit. In Isochron the prepares are the "
            "commit, so there is one round of Paxos, which runs during commit wait. The shards of "
            "a node also share messages and disk writes.",
            "The paper's participants worked on 75 servers at once. Here they queue for the cores "
            "of one machine, and the time includes locking and reading the rows."}}};
}

void AddResults(const std::vector<Row>& ours, PaperReport* report) {
  Plot mean = PaperAgainstOurs("Two-phase commit: mean latency", "participants", "ms", {});
  Plot tail = PaperAgainstOurs("Two-phase commit: 99th percentile", "participants", "ms", {});
  PaperReport::Table table{
      "Latency, ms",
      {{"participants", "mean: Spanner", "Isochron", "99th percentile: Spanner", "Isochron"}}};
  for (size_t i = 0; i < ours.size(); ++i) {
    const size_t count = ours[i].participants;
    mean.categories.push_back(absl::StrCat(count));
    mean.series[0].points.push_back(kSpanner[i].mean.At(i));
    mean.series[1].points.push_back(ours[i].mean.At(i));
    tail.series[0].points.push_back(kSpanner[i].tail.At(i));
    tail.series[1].points.push_back(ours[i].tail.At(i));
    table.rows.push_back({absl::StrCat(count), kSpanner[i].mean.Text(), ours[i].mean.Text(),
                          kSpanner[i].tail.Text(), FormatFigure(ours[i].tail.mean)});
    if (count == 2 || count == 50 || i + 1 == ours.size())
      report->findings.push_back(Growth(ours, i));
  }
  tail.categories = mean.categories;
  report->plots = {mean, tail};
  report->tables = {table};
}

}  // namespace
}  // namespace table4

absl::StatusOr<PaperReport> MeasureParticipants(const PaperOptions& options) {
  const table4::Size& size = options.quick ? table4::kQuick : table4::kFull;
  const size_t shards = table4::kSpanner[size.rows - 1].participants;
  ASSIGN_OR_RETURN(const std::unique_ptr<Testbed> testbed,
                   Testbed::Start({.folder = options.folder, .shards = shards}));
  ASSIGN_OR_RETURN(const std::vector<table4::Row> ours, table4::Measure(*testbed, size));
  PaperReport report{
      .their_setup =
          "Three zones of 25 servers each. The paper gives neither the size of the writes nor the "
          "load. Figures are means of 10 runs with their standard deviation.",
      .our_setup =
          absl::StrFormat("Three processes with %d shards, and an epsilon of 4 ms. One UPDATE "
                          "locks, writes and commits a small row in each participant. The sizes "
                          "take turns, in %d runs of %d commits. The percentile is over all runs.",
                          shards, size.runs, size.commits_in_run)};
  table4::AddResults(ours, &report);
  return report;
}

}  // namespace cli
