#include "cli/debug/gather_debug.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/debug/debug_views.h"
#include "cli/debug/tar_file.h"
#include "cli/terminal/result_table.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/release.h"
#include "server/debug/redaction.h"
#include "sql/engine/types/error.h"

namespace cli {
namespace {

// The reports of this many nodes are fetched at once. Each has a few megabytes.
constexpr size_t kReportsAtOnce = 8;

constexpr char kContentsOfDebugArchive[] = R"(
nodes/N/settings.txt  the flags of node N
nodes/N/metrics.txt   its metrics
nodes/N/log.txt       the last 2 MB of its log
views/NAME.csv        a system view

Constants in statements are replaced by ?. <hidden> stands for a key, a secret, or a text that may
hold the value of a row. Names of objects, roles and machines are not hidden.
)";

absl::StatusOr<std::vector<std::string>> ListReportingNodes(SqlClient* client) {
  const absl::StatusOr<ResultTable> listed =
      client->Ask("SELECT node FROM isochron.node_reports ORDER BY node");
  if (sql::HasState(listed.status(), sql::sqlstate::kInsufficientPrivilege)) {
    return absl::PermissionDeniedError(
        absl::StrCat("role ", client->user(),
                     " may not gather this: it must be a superuser or have pg_monitor"));
  }
  if (sql::HasState(listed.status(), sql::sqlstate::kUndefinedTable)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the node at ", client->address(), " is older than release 0.3.0: name an upgraded node"));
  }
  RETURN_IF_ERROR(listed.status());
  std::vector<std::string> nodes;
  nodes.reserve(listed->rows.size());
  for (const auto& row : listed->rows) nodes.push_back(row.at(0).value_or(""));
  return nodes;
}

class DebugGatherer {
 public:
  // The pointers must outlive this object. All members of the archive lie in `folder`.
  DebugGatherer(SqlClient* client, TarFile* archive, std::string folder, DebugOutcome* outcome)
      : client_(*client), archive_(*archive), folder_(std::move(folder)), outcome_(*outcome) {}

  // The Add functions fail only if the archive cannot be written, or the user has pressed Ctrl-C.
  absl::Status AddNodes(const std::vector<std::string>& nodes) {
    const absl::StatusOr<ResultTable> reports = client_.Ask(absl::StrCat(
        "SELECT node, error, settings, metrics, log FROM isochron.node_reports WHERE node IN (",
        absl::StrJoin(nodes, ", "), ") ORDER BY node"));
    if (!reports.ok()) return NoteMissing("node " + absl::StrJoin(nodes, ", "), reports.status());
    for (const std::vector<std::optional<std::string>>& row : reports->rows) {
      const std::string node = row.at(0).value_or("");
      if (row.at(1).has_value()) {
        outcome_.missing.push_back(absl::StrCat("node ", node, " is missing: ", *row[1]));
        continue;
      }
      for (size_t i = 2; i < row.size(); ++i) {
        RETURN_IF_ERROR(Add(absl::StrCat("nodes/", node, "/", reports->columns[i].name, ".txt"),
                            row[i].value_or("")));
      }
      ++outcome_.nodes;
    }
    return absl::OkStatus();
  }

  absl::Status AddView(const DebugView& view) {
    absl::StatusOr<ResultTable> rows = client_.Ask(view.query);
    if (!rows.ok()) return NoteMissing("view " + view.name, rows.status());
    ++outcome_.views;
    return Add(absl::StrCat("views/", view.name, ".csv"),
               Draw(RedactedView(view, *std::move(rows)), {.layout = TableStyle::Layout::kCsv}));
  }

  absl::Status AddSummary(absl::Time began) {
    std::string text =
        absl::StrCat("Gathered by isochron ", runtime::ReleaseNumber(), " at ",
                     absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", began, absl::UTCTimeZone()),
                     ", through ", client_.address(), ", as role ", client_.user(), ".\n\n");
    for (const std::string& sentence : outcome_.missing) absl::StrAppend(&text, sentence, "\n");
    if (outcome_.missing.empty()) text += "Nothing is missing.\n";
    return Add("summary.txt", text + kContentsOfDebugArchive);
  }

 private:
  absl::Status Add(const std::string& name, const std::string& content) {
    return archive_.Add(absl::StrCat(folder_, "/", name), content);
  }

  absl::Status NoteMissing(const std::string& what, const absl::Status& error) {
    if (SqlClient::interrupted()) return absl::CancelledError("interrupted; no file was written");
    // The detail of an error may name a key.
    const sql::ErrorReport report = sql::ReportOf(error);
    outcome_.missing.push_back(absl::StrCat(what, " is missing: ", report.sqlstate, " ",
                                            server::RedactedMessage(report.message)));
    return absl::OkStatus();
  }

  SqlClient& client_;
  TarFile& archive_;
  const std::string folder_;
  DebugOutcome& outcome_;
};

}  // namespace

absl::StatusOr<DebugOutcome> GatherDebug(SqlClient* client, const DebugRequest& request) {
  ASSIGN_OR_RETURN(const std::vector<std::string> nodes, ListReportingNodes(client));
  const absl::Time now = absl::Now();
  const std::string folder =
      absl::FormatTime("isochron-debug-%Y%m%d-%H%M%S", now, absl::UTCTimeZone());
  DebugOutcome outcome{.path = request.path.empty() ? folder + ".tar.gz" : request.path,
                       .all_nodes = nodes.size()};
  ASSIGN_OR_RETURN(const std::unique_ptr<TarFile> archive,
                   TarFile::Create(outcome.path, absl::ToUnixSeconds(now)));
  DebugGatherer gatherer(client, archive.get(), folder, &outcome);
  for (auto next = nodes.begin(); next != nodes.end();) {
    const auto first = next;
    next += std::min<ptrdiff_t>(kReportsAtOnce, nodes.end() - next);
    RETURN_IF_ERROR(gatherer.AddNodes({first, next}));
  }
  // The timeout is for views only: with it, one silent node would fail the reports of all others.
  const int64_t milliseconds =
      std::chrono::ceil<std::chrono::milliseconds>(request.timeout).count();
  RETURN_IF_ERROR(client->Ask(absl::StrCat("SET statement_timeout = ", milliseconds)).status());
  for (const DebugView& view : ListDebugViews()) RETURN_IF_ERROR(gatherer.AddView(view));
  RETURN_IF_ERROR(gatherer.AddSummary(now));
  RETURN_IF_ERROR(archive->Finish());
  return outcome;
}

}  // namespace cli
