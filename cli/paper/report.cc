#include "cli/paper/report.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/json_text.h"

namespace cli {
namespace {

constexpr char kPaperPageHead[] = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>The Spanner paper, repeated with Isochron</title>
<style>
body { max-width: 1120px; margin: 32px auto; padding: 0 16px; background: #f4f6f7; color: #19232c;
       font: 15px/1.5 system-ui, sans-serif; }
h1 { margin: 0; line-height: 1.2; }
h2 { margin: 0; font-size: 21px; }
a { color: #0b7d70; }
section { margin: 24px 0; padding: 22px; border: 1px solid #e0e5e9; border-radius: 12px;
          background: #fff; }
.pair { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(400px, 100%), 1fr));
        gap: 8px 28px; }
svg { max-width: 620px; }
.scroll { margin-top: 18px; overflow-x: auto; }
table { width: 100%; border-collapse: collapse; font-size: 14px; }
caption { font-weight: 600; text-align: left; }
th, td { padding: 5px 14px 5px 0; border-bottom: 1px solid #e0e5e9; text-align: left;
         vertical-align: top; }
th, small { color: #5f6d7a; font-size: 13px; font-weight: 400; }
.numbers td { white-space: nowrap; font-variant-numeric: tabular-nums; }
.findings td:nth-child(2) { width: 38%; }
.findings td:first-child { width: 130px; }
.tag { padding: 2px 9px; border-radius: 10px; background: #e4ebfb; font-size: 13px;
       font-weight: 500; white-space: nowrap; vertical-align: middle; }
.same { background: #d5f1ec; }
.differs { background: #fde7cf; }
.too-noisy-to-say { background: #e6e9ec; }
</style>
<h1>The Spanner paper, repeated with Isochron</h1>
<p>These are the experiments of section 5 of Corbett et al., <i>Spanner: Google's
Globally-Distributed Database</i> (OSDI 2012). The paper had data centres, and this run had one
machine. So compare the shapes, and not the heights. Every figure of Isochron's is from this run.
<p>Each figure has a range: its mean over several runs, less and plus its standard deviation.
Where the paper gives no deviation, we choose its range, and say so. A
finding <span class='tag differs'>differs</span> if our range does not meet the paper's. It is the
<span class='tag same'>same</span> if one mean lies in the other's range, and our deviation is at
most the paper's, or a fifth of its mean. Otherwise it is
<span class='tag too-noisy-to-say'>too noisy to say</span>. An <span class='tag'>illustration</span>
follows from the experiment's inputs, and tests nothing.
)";

std::string FindingsInHtml(const std::vector<Finding>& findings) {
  const auto cell = [](const std::string& text, const std::string& remark) {
    return absl::StrCat("<td>", EscapeMarkup(text),
                        remark.empty() ? "" : "<br><small>" + EscapeMarkup(remark) + "</small>");
  };
  std::string html =
      "<div class='scroll'><table class='findings'><tr><th>shape<th>in the paper<th>here\n";
  for (const Finding& finding : findings) {
    const char* const mark = NameOf(finding.mark());
    absl::StrAppendFormat(&html, "<tr><td><span class='tag %s'>%s</span>%s%s\n",
                          absl::StrReplaceAll(mark, {{" ", "-"}}), mark,
                          cell(finding.paper, finding.Range()),
                          cell(finding.here, finding.Reason()));
  }
  return html + "</table></div>\n";
}

nlohmann::json FindingAsJson(const Finding& finding) {
  nlohmann::json json = {{"paper", finding.paper},
                         {"here", finding.here},
                         {"same", finding.mark() == Finding::Mark::kSame},
                         {"mark", NameOf(finding.mark())}};
  if (const auto& compared = finding.comparison) {
    const auto figure = [](const Estimate& estimate) -> nlohmann::json {
      return {{"mean", estimate.mean}, {"deviation", estimate.deviation}};
    };
    json["figures"] = {{"paper", figure(compared->paper)},
                       {"here", figure(compared->here)},
                       {"unit", compared->unit}};
  }
  return json;
}

std::string NumbersInHtml(const PaperReport::Table& table) {
  std::string html = absl::StrCat("<div class='scroll'><table class='numbers'><caption>",
                                  EscapeMarkup(table.caption), "</caption>");
  for (size_t i = 0; i < table.rows.size(); ++i) {
    html += "\n<tr>";
    for (const std::string& cell : table.rows[i])
      absl::StrAppend(&html, i == 0 ? "<th>" : "<td>", EscapeMarkup(cell));
  }
  return html + "</table></div>\n";
}

const char* GroundOf(const PaperReport& report) {
  return report.simulated ? "simulated time" : "real processes";
}

std::string ReportInHtml(const PaperReport& report) {
  if (!report.failure.empty()) {
    return absl::StrFormat("<h2>%s <span class='tag differs'>failed</span></h2>\n<p>%s\n",
                           EscapeMarkup(report.title), EscapeMarkup(report.failure));
  }
  std::string html = absl::StrFormat(
      "<h2>%s <span class='tag'>%s</span></h2>\n<div class='pair'>\n"
      "<p><b>The paper.</b> %s</p>\n<p><b>Here.</b> %s</p>\n",
      EscapeMarkup(report.title), GroundOf(report), EscapeMarkup(report.their_setup),
      EscapeMarkup(report.our_setup));
  for (const Plot& plot : report.plots) html += DrawPlot(plot);
  absl::StrAppend(&html, "</div>\n", FindingsInHtml(report.findings));
  for (const PaperReport::Table& table : report.tables) html += NumbersInHtml(table);
  return html;
}

}  // namespace

Plot PaperAgainstOurs(std::string title, std::string x_label, std::string y_label,
                      std::vector<std::string> categories) {
  return {.title = std::move(title),
          .x_label = std::move(x_label),
          .y_label = std::move(y_label),
          .series = {{"Spanner", Plot::Colour::kGrey}, {"Isochron", Plot::Colour::kTeal}},
          .categories = std::move(categories)};
}

std::string PaperPage(const std::vector<PaperReport>& reports, const std::string& conditions) {
  std::string html =
      absl::StrCat(kPaperPageHead, "<p><small>", EscapeMarkup(conditions), "</small>\n<ul>\n");
  for (const PaperReport& report : reports)
    absl::StrAppendFormat(&html, "<li><a href='#%s'>%s</a>\n", report.name,
                          EscapeMarkup(report.title));
  html += "</ul>\n";
  for (const PaperReport& report : reports)
    absl::StrAppendFormat(&html, "<section id='%s'>\n%s</section>\n", report.name,
                          ReportInHtml(report));
  return html + "</html>\n";
}

std::string PaperJson(const std::vector<PaperReport>& reports) {
  nlohmann::json all = nlohmann::json::object();
  for (const PaperReport& report : reports) {
    nlohmann::json& one = all[report.name];
    if (!report.failure.empty()) {
      one["failure"] = report.failure;
      continue;
    }
    one["ran_on"] = GroundOf(report);
    for (const Finding& finding : report.findings)
      one["findings"].push_back(FindingAsJson(finding));
    for (const Plot& plot : report.plots) {
      for (const Plot::Series& series : plot.series) {
        for (const Plot::Point& point : series.points) {
          nlohmann::json x = point.x;
          if (!plot.categories.empty()) x = plot.categories[static_cast<size_t>(point.x)];
          one["plots"][plot.title][series.name].push_back(nlohmann::json::array({x, point.y}));
        }
      }
    }
  }
  return runtime::JsonText(all, -1);
}

}  // namespace cli
