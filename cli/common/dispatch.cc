#include "cli/common/dispatch.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/edit_distance.h"
#include "runtime/levels/release.h"

namespace cli {
namespace {

// Returns the command that differs least from `typed`, or "" if none is close.
std::string NearestCommand(const std::vector<CLI::App*>& commands, const std::string& typed) {
  std::string nearest;
  size_t least = 3;
  for (const CLI::App* const command : commands) {
    if (command->get_name() == "sql" && (typed == "shell" || typed == "psql")) return "sql";
    const size_t distance = runtime::EditDistance(typed, command->get_name(), least);
    if (distance >= std::min(least, typed.size())) continue;
    least = distance;
    nearest = command->get_name();
  }
  return nearest;
}

// Turns `help COMMAND` and `version` into the flags that they stand for.
std::vector<std::string> WithHelpAsFlag(std::vector<std::string> words) {
  if (words.front() == "version") words.front() = "--version";
  if (words.front() != "help") return words;
  std::erase_if(words, [](const std::string& word) { return word == "help" || word == "version"; });
  words.emplace_back("--help");
  return words;
}

absl::Status CheckCommandName(const std::vector<CLI::App*>& commands, const std::string& typed) {
  const auto is_typed = [&typed](const CLI::App* command) { return command->check_name(typed); };
  if (typed.starts_with('-') || std::ranges::any_of(commands, is_typed)) return absl::OkStatus();
  const std::string nearest = NearestCommand(commands, typed);
  return absl::InvalidArgumentError(
      absl::StrCat("there is no command ", typed,
                   nearest.empty() ? "; see isochron --help" : "; did you mean " + nearest + "?"));
}

// Returns the command as far as it was parsed, such as "isochron standby start".
std::string TypedCommand(const CLI::App& app) {
  const std::vector<CLI::App*> parsed = app.get_subcommands();
  return parsed.empty() ? app.get_name() : app.get_name() + " " + TypedCommand(*parsed.front());
}

}  // namespace

int Dispatch(const Menu& menu, const std::vector<std::string>& arguments) {
  CLI::App app(menu.summary, "isochron");
  app.require_subcommand(0, 1);
  app.set_version_flag("--version", std::string("isochron ") + runtime::ReleaseNumber());
  std::vector<std::unique_ptr<Command>> commands;
  std::vector<CLI::App*> parts;
  for (const CommandGroup& group : menu.groups) {
    for (const auto make : group.makers)
      parts.push_back(commands.emplace_back(make())->Describe(&app)->group(group.title));
  }
  // The commands would inherit a footer that is set before them.
  app.footer(
      absl::StrCat("isochron help COMMAND lists a command's flags.\nTo begin: ", menu.first_step));
  if (arguments.empty()) {
    std::fputs(app.help().c_str(), stderr);
    return kExitUsage;
  }
  std::vector<std::string> words = WithHelpAsFlag(arguments);
  if (const absl::Status known = CheckCommandName(parts, words.front()); !known.ok())
    return Refuse(known);
  // The program's own flags take no values, so the first other word names the command.
  const auto name =
      std::ranges::find_if(words, [](const std::string& word) { return !word.starts_with('-'); });
  for (size_t i = 0; i < commands.size() && name != words.end(); ++i) {
    if (!parts[i]->check_name(*name)) continue;
    if (const std::optional<int> exit = commands[i]->RunUnparsed(arguments)) return *exit;
  }
  try {
    std::ranges::reverse(words);  // CLI11 takes them from the back.
    app.parse(words);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // Handles --help and --version.
    return Refuse(absl::InvalidArgumentError(
        absl::StrCat(error.what(), "; see ", TypedCommand(app), " --help")));
  }
  for (size_t i = 0; i < commands.size(); ++i) {
    if (parts[i]->parsed()) return commands[i]->Run();
  }
  return Refuse(absl::InvalidArgumentError("a command is missing; see isochron --help"));
}

}  // namespace cli
