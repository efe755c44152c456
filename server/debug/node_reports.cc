#include "server/debug/node_reports.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "runtime/levels/release.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/rpc.h"
#include "server/debug/debug.pb.h"
#include "server/debug/redaction.h"
#include "server/node_services.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/views/view_rows.h"

namespace server {

using runtime::NodeId;
using runtime::Task;

namespace {

using isochron::server::NodeReportRequest;

constexpr runtime::Method<NodeReportRequest, NodeReports::Report> kFetchReport{
    "/isochron.server.Node/Report"};
constexpr runtime::Duration kFetchReportTimeout = std::chrono::seconds(5);

// Hides the labels of a metric from the first one that holds a URL, as a backup's schedule does.
std::string MetricsWithoutUrls(absl::string_view text) {
  std::string shown;
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    const size_t url = line.find("://");
    const size_t start = line.rfind("=\"", url);
    const size_t end = line.rfind("\"}");
    if (url == absl::string_view::npos || start == absl::string_view::npos ||
        end == absl::string_view::npos) {
      absl::StrAppend(&shown, line, "\n");
    } else {
      absl::StrAppend(&shown, line.substr(0, start + 2), sql::syntax::kHiddenValue,
                      line.substr(end), "\n");
    }
  }
  return shown;
}

Task<absl::StatusOr<NodeReports::Report>> MakeOwnReport(runtime::World* world,
                                                        ReportOptions options) {
  NodeReports::Report report;
  report.set_settings(options.settings);
  report.set_metrics(MetricsWithoutUrls(world->metrics().PrometheusText()));
  if (!options.read_log) co_return report;
  report.set_log(co_await runtime::RunBlocking(
      &world->blocking(), [lines = std::move(options.read_log)] { return RedactedLog(lines()); },
      runtime::Blocks::kForClient));
  co_return report;
}

Task<absl::Status> FillNodeReports(sql::Frame* frame, sql::ViewRows* rows) {
  NodeServices& services = NodeServices::Of(*frame);
  std::vector<NodeId> nodes = co_await runtime::RunOn(services.home, services.reports.ListNodes());
  if (const sql::Row* const wanted = rows->KeysOf("node")) {
    std::erase_if(nodes, [wanted](NodeId node) {
      return std::ranges::count(*wanted, int64_t{node.value()}, &sql::Datum::integer) == 0;
    });
  }
  std::vector<Task<absl::StatusOr<NodeReports::Report>>> fetching;
  if (rows->Wants("error") || rows->Wants("settings") || rows->Wants("metrics") ||
      rows->Wants("log")) {
    fetching.reserve(nodes.size());
    for (const NodeId node : nodes)
      fetching.push_back(runtime::RunOn(services.home, services.reports.Fetch(node)));
  }
  const auto reports = co_await runtime::WhenAll(std::move(fetching));
  for (size_t i = 0; i < nodes.size(); ++i) {
    rows->Add({{"node", sql::Datum(int64_t{nodes[i].value()})}});
    if (reports.empty()) continue;
    if (!reports[i].ok()) {
      rows->Amend({{"error", sql::Text(reports[i].status().message())}});
      continue;
    }
    rows->Amend({{"settings", sql::Text(reports[i]->settings())},
                 {"metrics", sql::Text(reports[i]->metrics())},
                 {"log", sql::Text(reports[i]->log())}});
  }
  co_return absl::OkStatus();
}

// clang-format off
constexpr sql::SystemView kNodeReportViews[] = {
    {15142, "isochron", "node_reports",
     "node int8, error text, settings text, metrics text, log text",
     FillNodeReports, 0, {{"node", sql::NoTables}}, runtime::Level::k3},
};
// clang-format on

}  // namespace

sql::SystemViews NodeReports::Views() { return kNodeReportViews; }

void NodeReports::Start(ReportOptions options) {
  answering_ = runtime::Serve<NodeReportRequest, Report>(
      &world_.network(), kFetchReport, &runtime::Executor::Current(),
      [world = &world_, options = std::move(options)](NodeId, const NodeReportRequest&) {
        return MakeOwnReport(world, options);
      });
}

Task<std::vector<NodeId>> NodeReports::ListNodes() const {
  std::vector<NodeId> nodes;
  nodes.reserve(directory_.known().nodes().size());
  for (const auto& [node, record] : directory_.known().nodes()) nodes.push_back(node);
  co_return nodes;
}

Task<absl::StatusOr<NodeReports::Report>> NodeReports::Fetch(NodeId node) const {
  // The call stores nothing, so it need not wait for the finalize.
  const auto known = directory_.known().nodes().find(node);
  if (known != directory_.known().nodes().end() &&
      known->second.release.newest < runtime::Level::k3) {
    co_return absl::UnimplementedError(
        absl::StrCat("it runs release ", known->second.release.number, ", which gives no report"));
  }
  absl::StatusOr<Report> report = co_await runtime::Call(&world_.network(), kFetchReport, node,
                                                         NodeReportRequest(), kFetchReportTimeout);
  if (report.ok()) co_return report;
  co_return absl::UnavailableError(absl::StrCat("it does not answer: ", report.status().message()));
}

}  // namespace server
