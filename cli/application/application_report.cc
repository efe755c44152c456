#include "cli/application/application_report.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/common/parse.h"
#include "cli/terminal/result_table.h"
#include "simulation/nodes/application/user_session.h"

namespace cli {
namespace {

using simulation::ApplicationFigures;
using simulation::Outage;

double AsMilliseconds(runtime::Duration length) {
  return static_cast<double>(length.count()) / 1e6;
}

// By the nearest rank. `samples` is not empty.
double QuantileMs(std::vector<runtime::Duration> samples, double share) {
  std::ranges::sort(samples);
  return AsMilliseconds(
      samples[static_cast<size_t>(std::ceil(share * static_cast<double>(samples.size()))) - 1]);
}

std::string QuantileCell(const std::vector<runtime::Duration>& samples, double share = 1) {
  return samples.empty() ? "-" : absl::StrFormat("%.1f", QuantileMs(samples, share));
}

std::string RoundTripsCell(std::vector<double> trips) {
  if (trips.empty()) return "-";
  std::ranges::sort(trips);
  if (trips.front() == trips.back()) return absl::StrCat(trips.front());
  return absl::StrCat(trips[trips.size() / 2], " (", trips.front(), "-", trips.back(), ")");
}

uint64_t RunsOf(const ApplicationFigures::Timings& timings) {
  return timings.calm.size() + timings.under_faults.size() + timings.errors;
}

struct TimedStatement {
  std::string place;
  std::string text;
  ApplicationFigures::Timings timings;
};

// Also lists the statements that never ran.
std::vector<TimedStatement> TimedStatements(const workload::script::Script& script,
                                            ApplicationFigures::OfScript figures) {
  std::vector<TimedStatement> statements;
  for (size_t i = 0; i < script.commands.size(); ++i) {
    const workload::script::Command& command = script.commands[i];
    if (command.kind != workload::script::Command::Kind::kSql) continue;
    statements.push_back({command.place, command.text.empty() ? "\\endpipeline" : command.text,
                          figures.commands[i]});
  }
  return statements;
}

std::string DrawUnder(const std::string& heading, const ResultTable& table) {
  return absl::StrCat("\n", heading, "\n", Draw(table, {.row_count = false}));
}

std::string DrawScriptFigures(const workload::script::Script& script,
                              const ApplicationFigures::OfScript& figures) {
  ResultTable table{{{"line", true},
                     {"statement"},
                     {"runs", true},
                     {"errors", true},
                     {"round trips", true},
                     {"p50", true},
                     {"p99", true},
                     {"faults", true}},
                    {}};
  std::vector<TimedStatement> statements = TimedStatements(script, figures);
  statements.push_back(
      {"", absl::StrCat("all, with ", FormatCount(figures.retries), " retries"), figures.whole});
  for (const auto& [place, text, timings] : statements) {
    table.rows.push_back({place.substr(place.rfind(':') + 1), simulation::OneLine(text, 32),
                          FormatCount(RunsOf(timings)), FormatCount(timings.errors),
                          RoundTripsCell(timings.round_trips), QuantileCell(timings.calm, 0.5),
                          QuantileCell(timings.calm, 0.99), QuantileCell(timings.under_faults)});
  }
  return DrawUnder(script.name + ": latency in ms without faults, and the longest under faults",
                   table);
}

ResultTable EachOutage(const std::vector<Outage>& outages) {
  ResultTable table{{{"seed", true},
                     {"fault"},
                     {"at"},
                     {"lasted", true},
                     {"all clients", true},
                     {"one client", true},
                     {"abandoned", true}},
                    {}};
  for (const Outage& one : outages) {
    table.rows.push_back({absl::StrCat(one.seed), one.fault, one.victim, QuantileCell({one.lasted}),
                          QuantileCell({one.of_all}), QuantileCell({one.of_one}),
                          FormatCount(one.abandoned)});
  }
  return table;
}

ResultTable OutagesByFault(const std::vector<Outage>& outages) {
  ResultTable table{{{"fault"},
                     {"times", true},
                     {"one client, p50", true},
                     {"longest", true},
                     {"in seed", true},
                     {"all clients, longest", true},
                     {"abandoned", true}},
                    {}};
  std::map<std::string, std::vector<Outage>> kinds;  // The episodes without a fault come first.
  for (const Outage& one : outages) kinds[one.victim.empty() ? "" : one.fault].push_back(one);
  for (const auto& [key, kind] : kinds) {
    std::vector<runtime::Duration> of_all;
    std::vector<runtime::Duration> of_one;
    uint64_t abandoned = 0;
    for (const Outage& one : kind) {
      of_all.push_back(one.of_all);
      of_one.push_back(one.of_one);
      abandoned += one.abandoned;
    }
    table.rows.push_back({kind.front().fault, FormatCount(kind.size()), QuantileCell(of_one, 0.5),
                          QuantileCell(of_one),
                          absl::StrCat(std::ranges::max(kind, {}, &Outage::of_one).seed),
                          QuantileCell(of_all), FormatCount(abandoned)});
  }
  return table;
}

nlohmann::json TimingsAsJson(const ApplicationFigures::Timings& timings) {
  const auto latency = [](const std::vector<runtime::Duration>& samples) -> nlohmann::json {
    if (samples.empty()) return nullptr;
    return {{"p50", QuantileMs(samples, 0.5)},
            {"p99", QuantileMs(samples, 0.99)},
            {"max", QuantileMs(samples, 1)}};
  };
  return {{"runs", RunsOf(timings)},
          {"errors", timings.errors},
          {"round_trips", timings.round_trips},
          {"latency_ms", latency(timings.calm)},
          {"latency_under_faults_ms", latency(timings.under_faults)}};
}

}  // namespace

std::string DrawApplicationFigures(const simulation::Application& application,
                                   const ApplicationFigures& figures, bool each_fault) {
  std::string text;
  for (const auto& [index, of_script] : figures.scripts)
    text += DrawScriptFigures(application.scripts[index], of_script);
  text += DrawUnder("Outages: the time in ms for which clients waited for a script to end",
                    each_fault ? EachOutage(figures.outages) : OutagesByFault(figures.outages));
  ResultTable errors{{{"SQLSTATE"}, {"times", true}, {"first message"}}, {}};
  for (const auto& [state, error] : figures.errors)
    errors.rows.push_back(
        {state, FormatCount(error.count), simulation::OneLine(error.example, 76)});
  return errors.rows.empty() ? text : text + DrawUnder("Errors that the clients saw", errors);
}

nlohmann::json ApplicationFiguresAsJson(const simulation::Application& application,
                                        const ApplicationFigures& figures) {
  nlohmann::json json = {{"states_checked", figures.states_checked},
                         {"scripts", nlohmann::json::array()},
                         {"outages", nlohmann::json::array()},
                         {"errors", nlohmann::json::object()}};
  for (const auto& [index, of_script] : figures.scripts) {
    nlohmann::json& script = json["scripts"].emplace_back(TimingsAsJson(of_script.whole));
    script["name"] = application.scripts[index].name;
    script["retries"] = of_script.retries;
    script["statements"] = nlohmann::json::array();
    for (const auto& [place, text, timings] :
         TimedStatements(application.scripts[index], of_script)) {
      script["statements"]
          .emplace_back(TimingsAsJson(timings))
          .update({{"place", place}, {"text", text}});
    }
  }
  for (const Outage& one : figures.outages) {
    json["outages"].push_back({{"seed", one.seed},
                               {"fault", one.fault},
                               {"victim", one.victim},
                               {"lasted_ms", AsMilliseconds(one.lasted)},
                               {"all_clients_ms", AsMilliseconds(one.of_all)},
                               {"one_client_ms", AsMilliseconds(one.of_one)},
                               {"abandoned", one.abandoned}});
  }
  for (const auto& [state, error] : figures.errors)
    json["errors"][state] = {{"times", error.count}, {"first_message", error.example}};
  return json;
}

}  // namespace cli
