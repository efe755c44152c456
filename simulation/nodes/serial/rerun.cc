#include "simulation/nodes/serial/rerun.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/serial/repertoire.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_connection.h"

namespace simulation::serial {

using runtime::Task;
using workload::SqlResult;

namespace {

// Fills the table `given`. A stored value takes the place of one that a client saw, so the rerun
// notices if they differ.
std::string GiveDrawnValues(const History& history) {
  std::map<int64_t, NamedRow> given = {{0, {}}};
  const auto take = [&given](const NamedRow& row) {
    for (const std::string& column : DrawnColumns()) {
      if (row.contains(column)) given[NumberIn(row, "site")][column] = row.at(column);
    }
  };
  for (const Transaction* transaction : history.InCommitOrder()) {
    for (const Request& request : transaction->requests) {
      std::ranges::for_each(RowsShownBy(request), take);
    }
    for (const Version& version : transaction->versions) take(version.row);
  }
  std::vector<std::string> rows;
  rows.reserve(given.size());
  for (const auto& [site, values] : given) {
    rows.push_back(absl::StrCat("(", site, ", jsonb_object('{",
                                absl::StrJoin(values, ",", absl::PairFormatter(",")), "}'))"));
  }
  return "INSERT INTO given VALUES " + absl::StrJoin(rows, ", ");
}

// One line for each list of columns, each row and each command tag.
std::vector<std::string> LinesOf(const std::vector<SqlResult>& results) {
  std::vector<std::string> lines;
  for (const SqlResult& result : results) {
    std::string columns;
    for (const SqlResult::Column& column : result.columns) columns += column.name + " ";
    if (!columns.empty()) lines.push_back("the columns " + columns);
    for (const auto& row : result.rows) {
      std::string& line = lines.emplace_back("the row ");
      for (const auto& value : row) line += value.value_or("null") + " ";
    }
    lines.push_back(result.tag);
  }
  return lines;
}

// Returns the first difference in words, or an empty string.
std::string Difference(const std::vector<std::string>& seen,
                       const std::vector<std::string>& alone) {
  if (seen == alone) return "";
  const auto [in_seen, in_alone] = std::ranges::mismatch(seen, alone);
  return absl::StrCat("[", in_seen == seen.end() ? "nothing" : *in_seen, "] in the cluster, and [",
                      in_alone == alone.end() ? "nothing" : *in_alone, "] in the rerun");
}

class LoneSession {
 public:
  explicit LoneSession(simulated::Universe* universe) : connector_(universe) {
    connector_.BeSteady();
  }

  Task<absl::Status> Open(const History* history) {
    CO_ASSIGN_OR_RETURN(connection_, co_await connector_.Connect());
    for (const std::string& text :
         {PrepareSession(), CreateForRerun(), GiveDrawnValues(*history)}) {
      CO_RETURN_IF_ERROR((co_await connection_->Run(text)).status());
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> Run(const Transaction* transaction) {
    for (const Request& request : transaction->requests) {
      // The client has rolled back to a savepoint from before such a request.
      if (request.end == Request::End::kAccident) continue;
      const auto results = co_await connection_->Run(request.text);
      // A request with an unknown end has committed, but nobody saw its results.
      if (request.end == Request::End::kUnknown && results.ok()) continue;
      const std::string difference = Difference(
          request.error.empty() ? LinesOf(request.results) : std::vector{"error " + request.error},
          results.ok() ? LinesOf(*results)
                       : std::vector{"error " + sql::ReportOf(results.status()).sqlstate});
      if (difference.empty() && (results.ok() || request.end == Request::End::kAnswered)) continue;
      co_return absl::DataLossError(
          absl::StrCat("a result differs: request ", request.site, " gives ", difference, " ",
                       std::string(results.status().message()), Describe(*transaction)));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> CompareTables(const History* history) {
    CO_ASSIGN_OR_RETURN(const auto tables, co_await connection_->Run(ReadAllTables()));
    const std::string difference = Difference(LinesOf(history->tables), LinesOf(tables));
    if (difference.empty()) co_return absl::OkStatus();
    co_return absl::DataLossError("a table differs: it has " + difference);
  }

 private:
  SessionConnector connector_;
  std::unique_ptr<workload::SqlConnection> connection_;
};

}  // namespace

absl::Status Rerun(const History& history, uint64_t seed) {
  simulated::Universe universe(
      seed, {.buggify = false, .nodes = 1, .delay = std::chrono::milliseconds(1)});
  ServerCluster cluster(&universe);
  // The node has the settings of a real one, not the drawn ones.
  server::NodeOptions& options = cluster.node_options();
  const server::NodeOptions usual;
  options.host = usual.host;
  options.shards = usual.shards;
  options.gateway = usual.gateway;
  LoneSession session(&universe);
  const auto run = [&cluster](Task<absl::Status> work) {
    cluster.Begin(std::move(work));
    cluster.DemandEnd("the rerun stands still");
  };
  cluster.Open();
  run(session.Open(&history));
  for (const Transaction* transaction : history.InCommitOrder()) run(session.Run(transaction));
  run(session.CompareTables(&history));
  return universe.violation();
}

}  // namespace simulation::serial
