// isochron paper: repeats the Spanner paper's evaluation, and writes a page with the results.
#include <sched.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/common/command.h"
#include "cli/common/terminal.h"
#include "cli/paper/experiments.h"
#include "cli/result_file.h"
#include "cli/terminal/stopwatch.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/release.h"
#include "runtime/real/process/server_process.h"

namespace cli {
namespace {

struct PaperExperiment {
  const char* name;
  const char* title;
  absl::StatusOr<PaperReport> (*measure)(const PaperOptions& options);
};

constexpr PaperExperiment kPaperExperiments[] = {
    {"table3", "Table 3: replicas against latency and throughput", MeasureReplicas},
    {"table4", "Table 4: two-phase commit with many participants", MeasureParticipants},
    {"figure5", "Figure 5: a zone dies", MeasureZoneLoss},
    {"figure6", "Figure 6: the distribution of epsilon", MeasureEpsilon},
    {"table6", "Table 6: F1 across a continent", MeasureContinent},
};

class PaperCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* paper = app->add_subcommand(
        "paper", "Repeat the Spanner paper's experiments, and write a page with the plots");
    std::vector<std::string> names;
    for (const PaperExperiment& experiment : kPaperExperiments) names.emplace_back(experiment.name);
    html_flag_ = paper->add_option("--html", html_, "The page to write")->capture_default_str();
    paper->add_option("--only", only_, "Experiments to run, comma-separated")
        ->delimiter(',')
        ->check(CLI::IsMember(names));
    paper->add_flag("--quick", options_.quick, "Use few shards and few samples");
    paper
        ->add_option("--data", options_.folder,
                     "A folder on the disk to measure, for temporary data")
        ->capture_default_str()
        ->check(CLI::ExistingDirectory);
    paper->add_option("--plots", plots_, "Also write each plot as an SVG file into this folder")
        ->check(CLI::ExistingDirectory);
    paper->add_flag("--json", json_, "Print the findings and the plots' values as JSON");
    return paper;
  }

  int Run() override {
    if (const absl::Status writable = CheckPage(); !writable.ok()) return Refuse(writable);
    real::SurviveBrokenStreams();
    WatchForInterrupts();  // An interrupted experiment still cleans up.
    const std::string conditions = Conditions();
    Say(conditions + "\n");
    const Stopwatch watch;
    std::vector<PaperReport> reports;
    bool failed = false;
    for (const PaperExperiment& experiment : kPaperExperiments) {
      if (!only_.empty() && std::ranges::count(only_, experiment.name) == 0) continue;
      PaperReport report = Measure(experiment);
      failed = failed || Interrupted() || !report.failure.empty();
      if (Interrupted()) break;
      reports.push_back(std::move(report));
    }
    if (reports.empty()) return kExitFailed;
    const std::string took = absl::StrFormat("The run took %.0f s.", watch.milliseconds() / 1000);
    if (json_) absl::PrintF("%s\n", PaperJson(reports));
    if (const absl::Status saved = Save(reports, conditions + " " + took); !saved.ok())
      return Refuse(saved);
    Say(absl::StrCat("\n", took, " Open ", html_, " in a browser.\n"));
    return failed ? kExitFailed : kExitOk;
  }

 private:
  void Say(const std::string& text) const {
    std::fputs(text.c_str(), json_ ? stderr : stdout);
    std::fflush(stdout);
  }

  // Finds a wrong path before the minutes of measuring, and leaves an earlier page as it is.
  absl::Status CheckPage() const {
    if (html_flag_->empty())
      RETURN_IF_ERROR(CheckOwnFile(html_, "<title>The Spanner paper, repeated with Isochron"));
    std::error_code ignored;
    const bool existed = std::filesystem::exists(std::filesystem::symlink_status(html_, ignored));
    if (!std::ofstream(html_, std::ios::app))
      return absl::InvalidArgumentError("cannot write " + html_);
    if (!existed) std::filesystem::remove(html_, ignored);
    return absl::OkStatus();
  }

  std::string Conditions() const {
    cpu_set_t cores{};
    sched_getaffinity(0, sizeof(cores), &cores);
    std::string text =
        absl::StrFormat("Isochron %s on %d cores.", runtime::ReleaseNumber(), CPU_COUNT(&cores));
    if (double load = 0; getloadavg(&load, 1) == 1 && load > CPU_COUNT(&cores) / 2.0) {
      absl::StrAppendFormat(
          &text, " Other work may disturb the figures: the load average was %.1f.", load);
    }
    return options_.quick ? text + " With --quick, the samples are too few to trust." : text;
  }

  PaperReport Measure(const PaperExperiment& experiment) const {
    Say(absl::StrCat("\n", experiment.title, " ...\n"));
    const absl::StatusOr<PaperReport> measured = experiment.measure(options_);
    PaperReport report =
        measured.value_or(PaperReport{.failure = std::string(measured.status().message())});
    report.name = experiment.name;
    report.title = experiment.title;
    if (!measured.ok()) Say("  failed: " + report.failure + "\n");
    for (const Finding& finding : report.findings) {
      Say(absl::StrFormat("  %s\n    paper: %s%s%s\n    here:  %s\n", NameOf(finding.mark()),
                          finding.paper, finding.comparison ? " " : "", finding.Range(),
                          finding.here));
    }
    return report;
  }

  absl::Status Save(const std::vector<PaperReport>& reports, const std::string& conditions) const {
    const auto save = [](const std::string& path, const std::string& text) {
      std::ofstream file(path);
      return file << text << std::flush ? absl::OkStatus()
                                        : absl::InvalidArgumentError("cannot write " + path);
    };
    RETURN_IF_ERROR(save(html_, PaperPage(reports, conditions)));
    for (const PaperReport& report : reports) {
      for (size_t i = 0; i < report.plots.size() && !plots_.empty(); ++i) {
        RETURN_IF_ERROR(save(absl::StrCat(plots_, "/", report.name, "-", i + 1, ".svg"),
                             DrawPlot(report.plots[i])));
      }
    }
    return absl::OkStatus();
  }

  PaperOptions options_;
  const CLI::Option* html_flag_ = nullptr;
  std::string html_ = "paper.html";
  std::string plots_;
  std::vector<std::string> only_;
  bool json_ = false;
};

}  // namespace

std::unique_ptr<Command> MakePaperCommand() { return std::make_unique<PaperCommand>(); }

}  // namespace cli
