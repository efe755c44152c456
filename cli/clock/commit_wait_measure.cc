#include "cli/clock/commit_wait_measure.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/plot/samples.h"
#include "cli/terminal/stopwatch.h"
#include "cli/terminal/terminal.h"
#include "runtime/status_macros.h"

namespace cli {
namespace {

using runtime::Duration;

// The number of commits at one epsilon before the next has its turn.
constexpr int kCommitsInTurn = 5;

// The latencies at one epsilon, in milliseconds.
struct CommitSamples {
  Samples total;
  Samples two_shards;
  Samples read;
  std::map<std::string, Samples> steps;
};

CommitWaitLine SumUpCommits(Duration epsilon, const CommitSamples& samples) {
  const double exposed = MedianOf(samples.steps.at("commit wait"));
  return {.epsilon = InMilliseconds(epsilon),
          .total = MedianOf(samples.total),
          .total_low = PercentileOf(samples.total, 25),
          .total_high = PercentileOf(samples.total, 75),
          .replication = MedianOf(samples.steps.at("replication")),
          .overlapped = std::max(0.0, MedianOf(samples.steps.at("whole commit wait")) - exposed),
          .exposed = exposed,
          .two_shards = MedianOf(samples.two_shards),
          .read = MedianOf(samples.read)};
}

double Number(const std::optional<std::string>& text) {
  double number = 0;
  return text && absl::SimpleAtod(*text, &number) ? number : 0;
}

class Measuring {
 public:
  explicit Measuring(SqlClient* client) : client_(*client) {}

  absl::Status Prepare();
  absl::Status SetEpsilon(Duration epsilon);
  absl::Status RestoreEpsilon();
  absl::Status Measure(Duration epsilon, int commits, CommitSamples* samples);
  absl::Status CleanUp() { return Run("DROP TABLE IF EXISTS commit_wait_1, commit_wait_2"); }

 private:
  absl::Status Run(const std::string& text) { return client_.Ask(text).status(); }
  // Runs the statement and returns its latency in milliseconds.
  absl::StatusOr<double> Time(const std::string& text);

  SqlClient& client_;
  // Each node's original epsilon, to be restored at the end.
  std::vector<std::pair<std::string, std::string>> nodes_;
};

absl::StatusOr<double> Measuring::Time(const std::string& text) {
  const Stopwatch watch;
  RETURN_IF_ERROR(Run(text));
  return watch.milliseconds();
}

absl::Status Measuring::Prepare() {
  ASSIGN_OR_RETURN(
      const ResultTable nodes,
      client_.Ask("SELECT node, CASE source WHEN 'fixed' THEN epsilon ELSE '0' END FROM "
                  "isochron.truetime ORDER BY 1"));
  for (const auto& row : nodes.rows) {
    nodes_.emplace_back(row.at(0).value_or(""), row.at(1).value_or("0"));
  }
  // New tables go to different shards.
  for (const char* const table : {"commit_wait_1", "commit_wait_2"}) {
    RETURN_IF_ERROR(Run(absl::StrCat("DROP TABLE IF EXISTS ", table, "; CREATE TABLE ", table,
                                     " (id integer PRIMARY KEY, n bigint); INSERT INTO ", table,
                                     " SELECT i, 0 FROM generate_series(1, 100) i")));
  }
  return Run("SET isochron.keep_timeline = on");
}

absl::Status Measuring::SetEpsilon(Duration epsilon) {
  for (const auto& [node, before] : nodes_) {
    RETURN_IF_ERROR(Run(absl::StrCat("SELECT isochron.set_epsilon(", node, ", '",
                                     epsilon / std::chrono::microseconds(1), " us')")));
  }
  return absl::OkStatus();
}

absl::Status Measuring::RestoreEpsilon() {
  absl::Status error;
  for (const auto& [node, before] : nodes_) {
    error.Update(Run(absl::StrCat("SELECT isochron.set_epsilon(", node, ", '", before, "')")));
  }
  return error;
}

absl::Status Measuring::Measure(Duration epsilon, int commits, CommitSamples* samples) {
  RETURN_IF_ERROR(SetEpsilon(epsilon));
  // The first commit may still wait for timestamps that were given out under the last epsilon.
  RETURN_IF_ERROR(
      Run("UPDATE commit_wait_1 SET n = 0 WHERE id = 100; UPDATE commit_wait_2 SET n = 0 WHERE id "
          "= 100"));
  auto& [total, two_shards, read, steps] = *samples;
  for (int i = 0; i < commits; ++i) {
    if (Interrupted()) return absl::CancelledError("the measurement was interrupted");
    const std::string row = absl::StrCat(" SET n = n + 1 WHERE id = ", i % 100 + 1);
    ASSIGN_OR_RETURN(total.emplace_back(), Time(absl::StrCat("UPDATE commit_wait_1", row)));
    ASSIGN_OR_RETURN(
        const ResultTable timeline,
        client_.Ask("SELECT step, sum(lasted_ms) FROM isochron.timeline GROUP BY step"));
    std::map<std::string, double> lasted;
    for (const auto& step : timeline.rows) lasted[step.at(0).value_or("")] = Number(step.at(1));
    for (const char* const step : {"replication", "commit wait", "whole commit wait"}) {
      steps[step].push_back(lasted[step]);
    }
    ASSIGN_OR_RETURN(two_shards.emplace_back(),
                     Time(absl::StrCat("BEGIN; UPDATE commit_wait_1", row, "; UPDATE commit_wait_2",
                                       row, "; COMMIT")));
    ASSIGN_OR_RETURN(read.emplace_back(),
                     Time(absl::StrCat("SELECT n FROM commit_wait_2 WHERE id = ", i % 100 + 1)));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<CommitWaitLine>> MeasureLines(Measuring* measuring,
                                                         const CommitWaitPlan& plan) {
  RETURN_IF_ERROR(measuring->Prepare());
  // Below level 2 there is no schema lease for a second after CREATE TABLE, so commits are slower.
  constexpr double kWarmUpMilliseconds = 1500;
  for (const Stopwatch warming; warming.milliseconds() < kWarmUpMilliseconds;) {
    CommitSamples unused;
    RETURN_IF_ERROR(measuring->Measure(Duration(0), kCommitsInTurn, &unused));
  }
  CommitSamples calibration;
  std::vector<CommitSamples> samples(plan.epsilons.size());
  for (int done = 0; done < plan.commits; done += kCommitsInTurn) {
    const int commits = std::min(kCommitsInTurn, plan.commits - done);
    RETURN_IF_ERROR(measuring->Measure(Duration(0), commits, &calibration));
    for (size_t i = 0; i < samples.size(); ++i) {
      RETURN_IF_ERROR(measuring->Measure(plan.epsilons[i], commits, &samples[i]));
    }
  }
  const CommitWaitLine base = SumUpCommits(Duration(0), calibration);
  const double overhead = base.total - base.replication - base.exposed;
  std::vector<CommitWaitLine> lines;
  for (size_t i = 0; i < samples.size(); ++i) {
    CommitWaitLine& line = lines.emplace_back(SumUpCommits(plan.epsilons[i], samples[i]));
    line.model = std::max(2 * line.epsilon, base.replication) + overhead;
  }
  return lines;
}

}  // namespace

absl::StatusOr<std::vector<CommitWaitLine>> MeasureCommitWait(SqlClient* client,
                                                              const CommitWaitPlan& plan) {
  Measuring measuring(client);
  absl::StatusOr<std::vector<CommitWaitLine>> lines = MeasureLines(&measuring, plan);
  absl::Status error = lines.status();
  error.Update(measuring.RestoreEpsilon());
  error.Update(measuring.CleanUp());
  if (!error.ok()) return error;
  return lines;
}

}  // namespace cli
