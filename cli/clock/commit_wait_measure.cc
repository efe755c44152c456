#include "cli/clock/commit_wait_measure.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/terminal/stopwatch.h"
#include "cli/terminal/terminal.h"
#include "runtime/status_macros.h"

namespace cli {
namespace {

using runtime::Duration;

using Samples = std::vector<double>;

double Median(Samples samples) {
  if (samples.empty()) return 0;
  const auto middle = samples.begin() + static_cast<ptrdiff_t>(samples.size() / 2);
  std::nth_element(samples.begin(), middle, samples.end());
  return *middle;
}

double Milliseconds(Duration length) {
  return std::chrono::duration<double, std::milli>(length).count();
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
  absl::StatusOr<CommitWaitLine> Measure(Duration epsilon, int commits);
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

absl::StatusOr<CommitWaitLine> Measuring::Measure(Duration epsilon, int commits) {
  RETURN_IF_ERROR(SetEpsilon(epsilon));
  Samples total;
  Samples two_shards;
  Samples read;
  std::map<std::string, Samples> steps;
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
  CommitWaitLine line{.epsilon = Milliseconds(epsilon),
                      .total = Median(total),
                      .replication = Median(steps["replication"]),
                      .exposed = Median(steps["commit wait"]),
                      .two_shards = Median(two_shards),
                      .read = Median(read)};
  line.overlapped = std::max(0.0, Median(steps["whole commit wait"]) - line.exposed);
  return line;
}

absl::StatusOr<std::vector<CommitWaitLine>> MeasureLines(
    Measuring* measuring, const CommitWaitPlan& plan,
    const std::function<void(const CommitWaitLine&)>& heard) {
  RETURN_IF_ERROR(measuring->Prepare());
  // Below level 2 there is no schema lease for a second after CREATE TABLE, so commits are slower.
  constexpr double kWarmUpMilliseconds = 1500;
  for (const Stopwatch warming; warming.milliseconds() < kWarmUpMilliseconds;) {
    RETURN_IF_ERROR(measuring->Measure(Duration(0), /*commits=*/10).status());
  }
  ASSIGN_OR_RETURN(const CommitWaitLine base, measuring->Measure(Duration(0), plan.commits));
  const double overhead = base.total - base.replication - base.exposed;
  std::vector<CommitWaitLine> lines;
  for (const Duration epsilon : plan.epsilons) {
    ASSIGN_OR_RETURN(CommitWaitLine line, measuring->Measure(epsilon, plan.commits));
    line.model = std::max(2 * line.epsilon, base.replication) + overhead;
    heard(line);
    lines.push_back(line);
  }
  return lines;
}

}  // namespace

absl::StatusOr<std::vector<CommitWaitLine>> MeasureCommitWait(
    SqlClient* client, const CommitWaitPlan& plan,
    const std::function<void(const CommitWaitLine&)>& heard) {
  Measuring measuring(client);
  absl::StatusOr<std::vector<CommitWaitLine>> lines = MeasureLines(&measuring, plan, heard);
  absl::Status error = lines.status();
  error.Update(measuring.RestoreEpsilon());
  error.Update(measuring.CleanUp());
  if (!error.ok()) return error;
  return lines;
}

}  // namespace cli
