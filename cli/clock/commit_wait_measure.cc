#include "cli/clock/commit_wait_measure.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/common/terminal.h"
#include "cli/plot/samples.h"
#include "cli/terminal/stopwatch.h"
#include "runtime/base/status_macros.h"
#include "workload/sql/own_tables.h"

namespace cli {
namespace {

using runtime::Duration;

// The number of commits at one epsilon before the next has its turn.
constexpr int kCommitsInTurn = 5;

constexpr workload::OwnTable kMeasuredTable{"commit_wait_1",
                                            "id integer, n bigint, PRIMARY KEY (id)"};
constexpr int kRowsInShard = 100;
constexpr double kPlacingMaxMilliseconds = 10'000;

absl::Status PauseMeasuring() {
  if (!Interrupted() && Pause(std::chrono::milliseconds(100))) return absl::OkStatus();
  return absl::CancelledError("the measurement was interrupted");
}

std::string UpdateOfRow(int id) {
  return absl::StrCat("UPDATE commit_wait_1 SET n = n + 1 WHERE id = ", id);
}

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
  absl::Status CleanUp() {
    return owns_table_ ? Run("DROP TABLE IF EXISTS commit_wait_1") : absl::OkStatus();
  }

  const std::array<CommitWaitShard, 2>& shards() const { return shards_; }

 private:
  // Also fails if Ctrl-C came too late to cancel the statement.
  absl::StatusOr<ResultTable> Ask(const std::string& text);
  absl::Status Run(const std::string& text) { return Ask(text).status(); }
  // Runs the statement and returns its latency in milliseconds.
  absl::StatusOr<double> Time(const std::string& text);

  // Returns the first value of the result, or "".
  absl::StatusOr<std::string> AskValue(const std::string& query);
  // Waits until commits to the two halves of the table go to different shards.
  absl::Status FindShards();
  // Returns a node that can lead the shard, if possible one that meets the SQL condition.
  absl::StatusOr<std::string> ChooseLeader(const std::string& shard, const std::string& preferred);
  absl::Status PlaceLeader(const CommitWaitShard& shard);
  // Fails unless the last commit was a two-phase commit of the two shards.
  absl::Status CheckParticipant();

  SqlClient& client_;
  bool owns_table_ = false;  // No user's table has the name.
  std::array<CommitWaitShard, 2> shards_;
  // Each node's original epsilon, to be restored at the end.
  std::vector<std::pair<std::string, std::string>> nodes_;
};

absl::StatusOr<ResultTable> Measuring::Ask(const std::string& text) {
  absl::StatusOr<ResultTable> answer = client_.Ask(text);
  if (SqlClient::interrupted()) return absl::CancelledError("the measurement was interrupted");
  return answer;
}

absl::StatusOr<double> Measuring::Time(const std::string& text) {
  const Stopwatch watch;
  RETURN_IF_ERROR(Run(text));
  return watch.milliseconds();
}

absl::Status Measuring::Prepare() {
  ASSIGN_OR_RETURN(const ResultTable nodes,
                   Ask("SELECT node, CASE source WHEN 'fixed' THEN epsilon ELSE '0' END FROM "
                       "isochron.truetime ORDER BY 1"));
  for (const auto& row : nodes.rows) {
    nodes_.emplace_back(row.at(0).value_or(""), row.at(1).value_or("0"));
  }
  // A cluster without --experiments refuses this, before anything is made.
  RETURN_IF_ERROR(SetEpsilon(Duration(0)));
  ASSIGN_OR_RETURN(const ResultTable found, Ask(AskWhoseTable(kMeasuredTable)));
  RETURN_IF_ERROR(CheckOwnTable(kMeasuredTable, found.rows));
  owns_table_ = true;
  RETURN_IF_ERROR(CleanUp());
  RETURN_IF_ERROR(
      Run(CreateOwnTable(kMeasuredTable, absl::StrCat("split_at = '(", kRowsInShard, ")'"))));
  RETURN_IF_ERROR(Run(absl::StrCat("INSERT INTO commit_wait_1 SELECT i, 0 FROM generate_series(0, ",
                                   2 * kRowsInShard - 1, ") i")));
  RETURN_IF_ERROR(Run("SET isochron.keep_timeline = on"));
  RETURN_IF_ERROR(FindShards());
  // Each node numbers its own sessions, so the query's text tells this one from the others.
  constexpr char kOwnNode[] =
      "node IN (SELECT node FROM isochron.sessions WHERE session = pg_backend_pid() AND "
      "query LIKE '%witnesses%')";
  ASSIGN_OR_RETURN(shards_[0].leader, ChooseLeader(shards_[0].id, kOwnNode));
  ASSIGN_OR_RETURN(shards_[1].leader, ChooseLeader(shards_[1].id, "node <> " + shards_[0].leader));
  return absl::OkStatus();
}

absl::StatusOr<std::string> Measuring::AskValue(const std::string& query) {
  ASSIGN_OR_RETURN(const ResultTable answer, Ask(query));
  return answer.rows.empty() ? "" : answer.rows[0].at(0).value_or("");
}

absl::Status Measuring::FindShards() {
  for (const Stopwatch watch; watch.milliseconds() < kPlacingMaxMilliseconds;) {
    for (int i = 0; i < 2; ++i) {
      RETURN_IF_ERROR(Run(UpdateOfRow(i * kRowsInShard)));
      ASSIGN_OR_RETURN(shards_[i].id,
                       AskValue("SELECT shard FROM isochron.timeline WHERE step = 'replication'"));
    }
    if (shards_[0].id != shards_[1].id) return absl::OkStatus();
    RETURN_IF_ERROR(PauseMeasuring());
  }
  return absl::DeadlineExceededError("commit_wait_1 was not split into two shards");
}

absl::StatusOr<std::string> Measuring::ChooseLeader(const std::string& shard,
                                                    const std::string& preferred) {
  ASSIGN_OR_RETURN(
      std::string node,
      AskValue(absl::StrCat(
          "SELECT node FROM isochron.nodes, isochron.shards WHERE shard = ", shard,
          " AND live AND NOT drained AND node = ANY (nodes) AND node <> ALL (witnesses || "
          "read_only) ORDER BY ",
          preferred, " DESC, node IS NOT DISTINCT FROM leader DESC, node")));
  if (node.empty()) return absl::UnavailableError("no node can lead shard " + shard);
  return node;
}

absl::Status Measuring::PlaceLeader(const CommitWaitShard& shard) {
  for (const Stopwatch watch;;) {
    absl::Status moved =
        Run(absl::StrCat("SELECT isochron.transfer_leader(", shard.id, ", ", shard.leader, ")"));
    if (moved.ok() || absl::EndsWith(moved.message(), "leads shard " + shard.id + " already"))
      return absl::OkStatus();
    // The master may be busy with the shard.
    if (SqlClient::interrupted() || watch.milliseconds() > kPlacingMaxMilliseconds) return moved;
    RETURN_IF_ERROR(PauseMeasuring());
  }
}

absl::Status Measuring::CheckParticipant() {
  ASSIGN_OR_RETURN(
      const std::string shards,
      AskValue(absl::StrCat("SELECT count(DISTINCT shard) FROM isochron.timeline WHERE step IN "
                            "('replication', 'participant prepare') AND shard IN (",
                            shards_[0].id, ", ", shards_[1].id, ")")));
  if (shards == "2") return absl::OkStatus();
  return absl::FailedPreconditionError(
      "a commit that should use two shards has no participant in its timeline");
}

absl::Status Measuring::SetEpsilon(Duration epsilon) {
  for (const auto& [node, before] : nodes_) {
    RETURN_IF_ERROR(Run(absl::StrCat("SELECT isochron.set_epsilon(", node, ", '",
                                     epsilon / std::chrono::microseconds(1), " us')")));
  }
  return absl::OkStatus();
}

absl::Status Measuring::RestoreEpsilon() {
  absl::Status error = client_.transaction_mark() == '=' ? absl::OkStatus() : Run("ROLLBACK");
  for (const auto& [node, before] : nodes_) {
    error.Update(Run(absl::StrCat("SELECT isochron.set_epsilon(", node, ", '", before, "')")));
  }
  return error;
}

absl::Status Measuring::Measure(Duration epsilon, int commits, CommitSamples* samples) {
  // The master draws leaders to their clients, so each turn puts them back.
  for (const CommitWaitShard& shard : shards_) RETURN_IF_ERROR(PlaceLeader(shard));
  RETURN_IF_ERROR(SetEpsilon(epsilon));
  // The first commit may still wait for timestamps that were given out under the last epsilon.
  RETURN_IF_ERROR(Run(UpdateOfRow(0) + "; " + UpdateOfRow(kRowsInShard)));
  auto& [total, two_shards, read, steps] = *samples;
  for (int i = 0; i < commits; ++i) {
    if (Interrupted()) return absl::CancelledError("the measurement was interrupted");
    const int row = i % (kRowsInShard - 1) + 1;
    ASSIGN_OR_RETURN(total.emplace_back(), Time(UpdateOfRow(row)));
    ASSIGN_OR_RETURN(const ResultTable timeline,
                     Ask("SELECT step, sum(lasted_ms) FROM isochron.timeline GROUP BY step"));
    std::map<std::string, double> lasted;
    for (const auto& step : timeline.rows) lasted[step.at(0).value_or("")] = Number(step.at(1));
    for (const char* const step : {"replication", "commit wait", "whole commit wait"}) {
      steps[step].push_back(lasted[step]);
    }
    const int other_row = row + kRowsInShard;
    ASSIGN_OR_RETURN(
        two_shards.emplace_back(),
        Time(absl::StrCat("BEGIN; ", UpdateOfRow(row), "; ", UpdateOfRow(other_row), "; COMMIT")));
    ASSIGN_OR_RETURN(read.emplace_back(),
                     Time(absl::StrCat("SELECT n FROM commit_wait_1 WHERE id = ", other_row)));
    // This comes after the read, which must follow the commit at once.
    RETURN_IF_ERROR(CheckParticipant());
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

absl::StatusOr<CommitWaitResult> MeasureCommitWait(SqlClient* client, const CommitWaitPlan& plan) {
  Measuring measuring(client);
  absl::StatusOr<std::vector<CommitWaitLine>> lines = MeasureLines(&measuring, plan);
  absl::Status error = lines.status();
  error.Update(measuring.RestoreEpsilon());
  error.Update(measuring.CleanUp());
  if (!error.ok()) return error;
  return CommitWaitResult{.lines = *std::move(lines), .shards = measuring.shards()};
}

}  // namespace cli
