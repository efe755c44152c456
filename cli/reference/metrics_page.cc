// The manual's list of metrics.
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/reference/markdown.h"
#include "cli/reference/reference_pages.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/metrics.h"
#include "runtime/real/tls/authority_expiry.h"
#include "server/certificate_watch.h"
#include "server/local_cluster.h"
#include "sql/engine/jobs/job_metrics.h"
#include "sql/services/subscriptions/apply/subscription_metrics.h"

namespace cli {
namespace {

constexpr char kMetricsIntroduction[] = R"(
Each node serves its metrics at `/metrics` of its [HTTP port](../operate/operations.md#monitoring),
in the text format of Prometheus. Counters start at zero with the node. A histogram `NAME` also has
the gauge `NAME_quantile`, with the quantiles 0.5, 0.99 and 0.999 since the node started. The
expiries appear only on a node with a certificate, and the gauges of a schedule while it exists.
The metrics of a subscription appear on the nodes that have run its job. The expiry with
`use="clients"` is that of `--server-certificate`.
)";

struct MetricFamily {
  std::string type;
  std::string help;
  std::set<std::string> labels;
};

absl::StatusOr<std::string> MetricsOfNewNode(const std::string& scratch) {
  server::RealNodeOptions options;
  options.data = scratch + "/data";
  options.log_file = scratch + "/log";
  options.listen = options.sql_listen = options.http_listen = "127.0.0.1:0";
  options.time.fixed_epsilon = std::chrono::milliseconds(1);
  ASSIGN_OR_RETURN(const std::unique_ptr<server::LocalCluster> cluster,
                   server::LocalCluster::Start(std::vector{std::move(options)}));
  runtime::Metrics& metrics = cluster->nodes().front()->world().metrics();
  server::CertificateExpiry(&metrics);
  metrics.GetGauge("isochron_certificate_expiry_timestamp_seconds",
                   "When the certificate in use expires", {{"use", "clients"}});
  real::ShowAuthorityExpiry("", &metrics);
  sql::JobMetrics(&metrics).Show({sql::JobSchedule()}, runtime::Timestamp());
  sql::subscriptions::MetricsOfSubscription(&metrics, "");
  return metrics.PrometheusText();
}

// Adds the labels of a line such as `name{state="open",le="0.5"} 7`, except a histogram's own.
void AddLabels(absl::string_view sample, MetricFamily* family) {
  const size_t brace = sample.find('{');
  if (brace == absl::string_view::npos) return;
  for (const absl::string_view label : absl::StrSplit(sample.substr(brace + 1), "\",")) {
    const absl::string_view name = label.substr(0, label.find('='));
    if (name != "le" && name != "quantile") family->labels.insert(markdown::Code(name));
  }
}

// In Prometheus's text, a family has a HELP line, a TYPE line and then its samples. The gauges of
// quantiles have no HELP line, and are left out.
std::map<std::string, MetricFamily> MetricFamiliesIn(const std::string& text) {
  std::map<std::string, MetricFamily> families;
  MetricFamily* family = nullptr;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    const bool is_help = absl::ConsumePrefix(&line, "# HELP ");
    const bool is_type = absl::ConsumePrefix(&line, "# TYPE ");
    const std::pair<std::string, std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 1));
    if (is_help) {
      families[words.first].help = words.second;
    } else if (is_type) {
      const auto found = families.find(words.first);
      family = found == families.end() ? nullptr : &found->second;
      if (family != nullptr) family->type = words.second;
    } else if (family != nullptr) {
      AddLabels(line, family);
    }
  }
  return families;
}

}  // namespace

absl::StatusOr<std::string> MetricsPage(const std::string& scratch) {
  ASSIGN_OR_RETURN(const std::string text, MetricsOfNewNode(scratch));
  std::string page = markdown::Title("Metrics") + kMetricsIntroduction +
                     markdown::TableHead({"metric", "type", "labels", "meaning"});
  for (const auto& [name, family] : MetricFamiliesIn(text)) {
    page += markdown::TableRow(
        {markdown::Code(name), family.type, absl::StrJoin(family.labels, ", "), family.help});
  }
  return page;
}

}  // namespace cli
