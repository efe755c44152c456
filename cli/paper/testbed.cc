#include "cli/paper/testbed.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/common/terminal.h"
#include "cli/paper/step.h"
#include "cli/terminal/stopwatch.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

// A demo that starts meanwhile still gets its usual ports.
constexpr int kTestbedPortOffset = 20'000;
constexpr double kTestbedReadyMilliseconds = 90'000;

// Returns random hexadecimal digits, which the store cannot compress away.
std::string RandomDigits(size_t bytes, runtime::Random* random) {
  std::string value;
  while (value.size() < bytes) absl::StrAppend(&value, absl::Hex(random->Next(), absl::kZeroPad16));
  return value;
}

// Fibonacci hashing, so that a row has no relation to the connection that asks for it.
std::string ScatteredRow(size_t number, size_t rows) {
  return absl::StrCat((number * 0x9e37'79b9'7f4a'7c15 >> 32) * rows >> 32);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Testbed>> Testbed::Start(TestbedOptions options) {
  std::unique_ptr<Testbed> testbed(new Testbed(std::move(options)));
  const std::string cluster = absl::StrCat(" a cluster of ", testbed->options_.nodes);
  RETURN_IF_ERROR(InStep("starting" + cluster, testbed->StartNodes()));
  RETURN_IF_ERROR(InStep("preparing" + cluster, testbed->LoadTable()));
  return testbed;
}

Testbed::~Testbed() {
  for (size_t i = 0; i < addresses_.size(); ++i) Signal(i, SIGKILL);
  supervisor_.reset();
  std::error_code ignored;
  if (!data_.empty()) std::filesystem::remove_all(data_, ignored);
}

absl::Status Testbed::StartNodes() {
  std::string data = options_.folder + "/isochron-paper-XXXXXX";
  if (mkdtemp(data.data()) == nullptr)
    return absl::ErrnoToStatus(errno, "cannot make a folder in " + options_.folder);
  data_ = data;
  const server::LocalClusterOptions cluster{.data = data_,
                                            .nodes = options_.nodes,
                                            .shards = 1,
                                            .replicas = options_.nodes,
                                            .zones = options_.nodes,
                                            .geography = options_.geography,
                                            .port_offset = kTestbedPortOffset,
                                            .epsilon = options_.epsilon,
                                            .experiments = !options_.geography.empty()};
  ASSIGN_OR_RETURN(const auto nodes, server::PrepareLocalCluster(cluster));
  ASSIGN_OR_RETURN(supervisor_, Supervisor::Start(cluster, nodes));
  for (const server::RealNodeOptions& node : nodes) addresses_.push_back(node.sql_listen);
  ASSIGN_OR_RETURN(client_, SqlClient::Connect(addresses_.back()));
  return Await("SELECT bool_and(live AND zone <> '') FROM isochron.nodes",
               "the nodes did not meet");
}

absl::Status Testbed::LoadTable() {
  std::string with = "split_at = '";
  for (size_t i = 1; i < options_.shards; ++i)
    absl::StrAppend(&with, i == 1 ? "(" : ", (", i * options_.rows_per_shard, ")");
  if (!options_.leader_zone.empty())
    absl::StrAppend(&with, "', leader_zone = '", options_.leader_zone);
  RETURN_IF_ERROR(
      InStep("creating the table",
             Ask("CREATE TABLE t (id int PRIMARY KEY, value text) WITH (" + with + "')").status()));
  constexpr size_t kRowsInStatement = 100;
  runtime::Random digits(1);
  for (size_t id = 0; id < rows();) {
    std::string insert;
    do {
      absl::StrAppend(&insert, insert.empty() ? "INSERT INTO t VALUES (" : ", (", id, ", '",
                      RandomDigits(options_.value_bytes, &digits), "')");
      ++id;
    } while (id < rows() && id % kRowsInStatement != 0);
    RETURN_IF_ERROR(InStep("filling the table", Ask(insert).status()));
  }
  return Await(absl::StrFormat("SELECT count(*) >= %d FROM isochron.shards s JOIN isochron.nodes n "
                               "ON n.node = s.leader WHERE s.tables = 't' AND "
                               "cardinality(s.nodes) = %d AND '%s' IN ('', n.zone)",
                               options_.shards, options_.nodes, options_.leader_zone),
               "the shards did not get their replicas and leaders");
}

absl::Status Testbed::Await(const std::string& query, const char* what) {
  absl::StatusOr<ResultTable> result;
  for (const Stopwatch watch; watch.milliseconds() < kTestbedReadyMilliseconds;) {
    result = Ask(query);
    if (result.ok() && result->rows.at(0).at(0) == "t") return absl::OkStatus();
    if (!Pause(std::chrono::milliseconds(200)))
      return absl::CancelledError("the measurement was interrupted");
  }
  return result.ok() ? absl::DeadlineExceededError(what) : InStep(what, result.status());
}

ClientLoad::Request Testbed::Read(size_t number) const {
  return {"SELECT value FROM t WHERE id = $1", {ScatteredRow(number, rows())}};
}

ClientLoad::Request Testbed::Write(size_t number) const {
  runtime::Random digits(number);
  return {"UPDATE t SET value = $2 WHERE id = $1",
          {ScatteredRow(number, rows()), RandomDigits(options_.value_bytes, &digits)}};
}

ClientLoad::Request Testbed::WriteAcross(size_t shards, size_t number) const {
  runtime::Random digits(number);
  ClientLoad::Request request{"UPDATE t SET value = $1 WHERE id IN ",
                              {RandomDigits(options_.value_bytes, &digits)},
                              shards};
  for (size_t i = 0; i < shards; ++i) {
    absl::StrAppend(&request.statement, i == 0 ? "($" : ", $", i + 2);
    request.parameters.push_back(
        absl::StrCat(i * options_.rows_per_shard + number % options_.rows_per_shard));
  }
  request.statement += ")";
  return request;
}

void Testbed::Signal(size_t node, int signal) {
  if (const pid_t pid = supervisor_->processes().pid(node); pid != 0) kill(pid, signal);
}

std::vector<double> Testbed::ProcessorSeconds() {
  std::vector<double> seconds;
  for (size_t i = 0; i < addresses_.size(); ++i) {
    clockid_t clock{};
    timespec used{};
    if (clock_getcpuclockid(supervisor_->processes().pid(i), &clock) == 0)
      clock_gettime(clock, &used);
    seconds.push_back(static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9);
  }
  return seconds;
}

}  // namespace cli
