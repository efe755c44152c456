#include "cli/application/application_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "cli/application/application_files.h"
#include "cli/application/recorded_scripts.h"
#include "cli/common/parse.h"
#include "cli/shell/user_programs.h"
#include "runtime/base/status_macros.h"
#include "simulation/nodes/application/application_run.h"

namespace cli {
namespace {

constexpr char kApplicationGroup[] = "Your application";

absl::StatusOr<std::vector<std::string>> ParseFaults(const std::string& text,
                                                     const simulation::ClusterShape& shape) {
  std::vector<std::string> known = simulation::ApplicationFaults(shape);
  if (text == "all") return known;
  if (text == "none") return std::vector<std::string>();
  if (text.empty()) {
    return ParseNames(
        absl::StrCat("crash,restart,pause,partition,lossy-links,stalled-disk,lost-replies",
                     shape.geography.empty() ? "" : ",crash-region,cut-off-region"));
  }
  ASSIGN_OR_RETURN(std::vector<std::string> names, ParseNames(text));
  for (const std::string& name : names) {
    if (std::ranges::count(known, name) > 0) continue;
    return absl::InvalidArgumentError(absl::StrCat("there is no fault '", name,
                                                   "': --faults takes none, all, or some of ",
                                                   absl::StrJoin(known, ", ")));
  }
  return names;
}

absl::StatusOr<std::string> ParseIsolationLevel(const std::string& text) {
  std::string level = absl::StrReplaceAll(absl::AsciiStrToLower(text), {{"-", " "}, {"_", " "}});
  if (level.empty() || level == "read committed" || level == "repeatable read" ||
      level == "serializable")
    return level;
  return absl::InvalidArgumentError(
      "--isolation is read-committed, repeatable-read or serializable");
}

// The last byte of the output tells whether the command has succeeded.
absl::StatusOr<std::string> RunScriptCommand(const std::string& line) {
  ASSIGN_OR_RETURN(std::string output, OutputOfProgram("(" + line + "\n) && printf y || printf n"));
  if (!output.ends_with('y')) return absl::InvalidArgumentError("the command failed: " + line);
  output.pop_back();
  return output;
}

}  // namespace

void ApplicationFlags::Describe(CLI::App* sim) {
  sim_ = sim;
  CLI::Option* const workload =
      sim->add_option("--workload", workloads_,
                      "Transactions in pgbench's script format: FILE or FILE@WEIGHT")
          ->group(kApplicationGroup)
          ->excludes("--scenario", "--show", "--story", "--at", "--at", "--list", "--probes");
  const auto add = [&](const char* name, auto& value, const char* help) {
    return sim->add_option(name, value, help)->group(kApplicationGroup)->needs(workload);
  };
  add("--schema", schemas_, "SQL files that create the tables and their first rows");
  add("--invariants", invariants_,
      "Files of queries that must return true or no rows after each commit");
  add("--isolation", isolation_, "read-committed, repeatable-read or serializable");
  add("--faults", faults_, "none, all, or a list such as crash,partition,lost-replies");
  add("-D,--define", definitions_, "Variables for the files: NAME=VALUE");
  add("--clients", numbers_.clients, "Clients, dealt out to the nodes")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  add("--rate", numbers_.rate, "Scripts that all clients start in a second")->capture_default_str();
  add("--duration", duration_, "Simulated work in each seed")->capture_default_str();
  add("--timeout", timeout_, "A client leaves a node that is silent for this time")
      ->capture_default_str();
  add("--max-tries", numbers_.tries_max, "Tries of a transaction that fails with 40001 or 40P01")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  sim->add_flag("--retry-unknown", numbers_.retry_unknown,
                "Also retry after a fault, when the transaction may have committed")
      ->group(kApplicationGroup)
      ->needs(workload);
  CLI::Option* const from =
      sim->add_option("--scripts-from", logs_,
                      "Write scripts for --workload from these statement logs of nodes")
          ->group(kApplicationGroup)
          ->excludes("--list");
  from->needs(sim->add_option("--scripts-to", scripts_folder_, "A new folder for those scripts")
                  ->group(kApplicationGroup)
                  ->needs(from));
}

absl::StatusOr<std::string> ApplicationFlags::WriteScripts() const {
  for (const CLI::Option* option : sim_->parse_order()) {
    if (!option->get_name().starts_with("--scripts-"))
      return absl::InvalidArgumentError("--scripts-from excludes " + option->get_name());
  }
  return WriteRecordedScripts(logs_, scripts_folder_);
}

absl::StatusOr<simulation::Application> ApplicationFlags::Parse(
    const simulation::ClusterShape& shape) const {
  simulation::Application application = numbers_;
  if (!(application.rate >= 0.01 && application.rate <= 1e6))
    return absl::InvalidArgumentError("--rate must be from 0.01 to 1000000");
  ASSIGN_OR_RETURN(application.duration, ParseDuration(duration_));
  ASSIGN_OR_RETURN(application.timeout, ParseDuration(timeout_));
  if (std::min(application.duration, application.timeout).count() == 0)
    return absl::InvalidArgumentError("--duration and --timeout must be above 0");
  ASSIGN_OR_RETURN(application.faults, ParseFaults(faults_, shape));
  ASSIGN_OR_RETURN(application.isolation, ParseIsolationLevel(isolation_));
  RETURN_IF_ERROR(ReadFiles(&application));
  application.shell = RunScriptCommand;
  application.debug = [](const std::string& value) { absl::FPrintF(stderr, "debug: %s\n", value); };
  return application;
}

absl::Status ApplicationFlags::ReadFiles(simulation::Application* application) const {
  Variables variables;
  RETURN_IF_ERROR(variables.Set("scale", "1"));
  for (const std::string& definition : definitions_) {
    const size_t length = workload::script::NameLength(definition);
    if (length == 0 || definition[length] != '=')
      return absl::InvalidArgumentError("--define takes NAME=VALUE, not '" + definition + "'");
    application->variables[definition.substr(0, length)] = definition.substr(length + 1);
    RETURN_IF_ERROR(variables.Set(definition.substr(0, length), definition.substr(length + 1)));
  }
  for (const auto& [paths, statements] :
       {std::pair(&schemas_, &application->schema), {&invariants_, &application->invariants}}) {
    for (const std::string& path : *paths) {
      ASSIGN_OR_RETURN(const auto read, ReadStatements(path, variables));
      statements->insert(statements->end(), read.begin(), read.end());
    }
  }
  for (const std::string& argument : workloads_) {
    ASSIGN_OR_RETURN(workload::script::Script script, ReadScript(argument));
    if (script.weight > 0) application->scripts.push_back(std::move(script));
  }
  if (application->scripts.empty())
    return absl::InvalidArgumentError("one --workload needs a weight above 0");
  return absl::OkStatus();
}

bool ApplicationFlags::wants_film() const { return sim_->count("--html") > 0; }

std::string ApplicationFlags::ToText() const {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("_-./@=,", c);
  };
  std::string text;
  for (const CLI::Option* option : sim_->get_options()) {
    if (option->get_group() != kApplicationGroup || option->empty() ||
        option->get_expected_max() == 0)
      continue;
    absl::StrAppend(&text, " ", option->get_name());
    for (const std::string& value : option->results())
      absl::StrAppend(&text, " ",
                      std::ranges::all_of(value, is_plain) ? value : QuotedForShell(value));
  }
  return numbers_.retry_unknown ? text + " --retry-unknown" : text;
}

}  // namespace cli
