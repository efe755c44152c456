// isochron generate: derives the manual pages and the shell completion from the flags' definitions,
// and the manual's lists from the code's tables.
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "cli/common/command.h"
#include "cli/reference/reference_pages.h"
#include "cli/result_file.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

std::vector<const CLI::App*> SubcommandsOf(const CLI::App& app) { return app.get_subcommands({}); }

std::vector<std::string> SpellingsOf(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  return names;
}

std::string Roff(const std::string& text) {
  return "\\&" + absl::StrReplaceAll(text, {{"\\", "\\e"}, {"-", "\\-"}, {"\n", "\n\\&"}});
}

// `path` is the command as it is typed, such as "isochron start".
std::string PageName(const std::string& path) { return absl::StrReplaceAll(path, {{" ", "-"}}); }

std::string ManualPage(const CLI::App& app, const std::string& path) {
  std::string usage = SubcommandsOf(app).empty() ? "[OPTIONS]" : "[OPTIONS] [COMMAND]";
  std::string body = ".SH OPTIONS\n";
  for (const CLI::Option* const option : app.get_options()) {
    std::string name = absl::StrJoin(SpellingsOf(*option), ", ");
    if (name.empty()) {
      name = absl::AsciiStrToUpper(option->get_name(true));
      usage += option->get_required() ? " " + name : " [" + name + "]";
    } else if (option->get_items_expected_max() > 0) {
      name += " VALUE";
    }
    absl::StrAppend(&body, ".TP\n.B ", Roff(name), "\n", Roff(option->get_description()), ".\n");
    if (!option->get_default_str().empty())
      absl::StrAppend(&body, "Default: ", Roff(option->get_default_str()), "\n");
  }
  if (!SubcommandsOf(app).empty()) body += ".SH COMMANDS\n";
  for (const CLI::App* const command : SubcommandsOf(app)) {
    absl::StrAppend(&body, ".TP\n.BR ", Roff(PageName(path + " " + command->get_name())), " (1)\n",
                    Roff(command->get_description()), ".\n");
  }
  return absl::StrCat(".TH ", absl::AsciiStrToUpper(PageName(path)), " 1 \"\" Isochron\n.SH NAME\n",
                      PageName(path), " \\- ", Roff(app.get_description()), "\n.SH SYNOPSIS\n.B ",
                      path, "\n", usage, "\n", body,
                      ".SH EXIT STATUS\n0 on success, 1 if the command reported a failure, and 2 "
                      "if it could not run.\n"
                      ".SH SEE ALSO\nThe manual in\n.IR share/doc/isochron .\n");
}

using TextsByPath = std::map<std::string, std::string>;

// Both scripts choose their words by a `case` on the command line, with deeper commands first.
struct GeneratedFiles {
  TextsByPath by_path;
  std::string bash_cases;
  std::string zsh_cases;

  void Add(const CLI::App& app, const std::string& path) {
    by_path[absl::StrCat("man/man1/", PageName(path), ".1")] = ManualPage(app, path);
    std::string bash;
    std::string zsh;
    const auto offer = [&](const std::string& word, const std::string& help) {
      absl::StrAppend(&bash, " ", word);
      absl::StrAppend(&zsh, "\n    '", word, ":", absl::StrReplaceAll(help, {{"'", "'\\''"}}), "'");
    };
    for (const CLI::App* const command : SubcommandsOf(app)) {
      Add(*command, path + " " + command->get_name());
      offer(command->get_name(), command->get_description());
    }
    for (const CLI::Option* const option : app.get_options()) {
      for (const std::string& name : SpellingsOf(*option)) offer(name, option->get_description());
    }
    absl::StrAppend(&bash_cases, "    '", path, " '*) known='", bash, "' ;;\n");
    absl::StrAppend(&zsh_cases, "  '", path, " '*) known=(", zsh, ") ;;\n");
  }
};

constexpr char kBashScript[] = R"sh(_isochron() {
  local known hidden='-*' word=${COMP_WORDS[COMP_CWORD]}
  case "isochron ${COMP_WORDS[*]:1:COMP_CWORD-1} " in
CASES
  esac
  [[ $word != -* ]] || hidden=
  mapfile -t COMPREPLY < <(compgen -W "$known" -X "$hidden" -- "$word")
}
complete -o default -F _isochron isochron
)sh";

constexpr char kZshScript[] = R"sh(#compdef isochron
local -a known
case "isochron ${words[2,CURRENT-1]} " in
CASES
esac
[[ $PREFIX == -* ]] || known=(${known:#-*})
_describe argument known || _files
)sh";

TextsByPath ManualPagesAndCompletion(const CLI::App& app) {
  GeneratedFiles files;
  files.Add(app, "isochron");
  files.by_path["bash-completion/completions/isochron"] =
      absl::StrReplaceAll(kBashScript, {{"CASES\n", files.bash_cases}});
  files.by_path["zsh/site-functions/_isochron"] =
      absl::StrReplaceAll(kZshScript, {{"CASES\n", files.zsh_cases}});
  return files.by_path;
}

absl::StatusOr<TextsByPath> ReferencePages() {
  std::error_code error;
  std::string scratch = std::filesystem::temp_directory_path(error) / "isochron-XXXXXX";
  if (error || ::mkdtemp(scratch.data()) == nullptr)
    return absl::FailedPreconditionError("cannot create a temporary directory");
  const absl::StatusOr<std::string> metrics = MetricsPage(scratch);
  std::filesystem::remove_all(scratch, error);
  RETURN_IF_ERROR(metrics.status());
  return TextsByPath{{"functions.md", FunctionsPage()},
                     {"metrics.md", *metrics},
                     {"settings.md", SettingsPage()},
                     {"views.md", ViewsPage()}};
}

class GenerateCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    app_ = app;
    CLI::App* const command =
        app->add_subcommand("generate", "Write the manual pages, and completion for bash and zsh");
    command->add_option("directory", directory_, "Where to write, such as ~/.local/share")
        ->required();
    command->add_flag("--reference", reference_,
                      "Write the lists of functions, settings, views and metrics instead");
    return command;
  }

  int Run() override {
    const absl::StatusOr<TextsByPath> files =
        reference_ ? ReferencePages() : ManualPagesAndCompletion(*app_);
    if (!files.ok()) return Refuse(files.status());
    // The other files have the program's name in theirs.
    for (const auto& [name, text] : reference_ ? *files : TextsByPath()) {
      const absl::Status own = CheckOwnFile(std::filesystem::path(directory_) / name,
                                            "To rewrite: isochron generate --reference");
      if (!own.ok()) return Refuse(own);
    }
    for (const auto& [name, text] : *files) {
      const std::filesystem::path path = std::filesystem::path(directory_) / name;
      std::error_code ignored;  // The write below fails too.
      std::filesystem::create_directories(path.parent_path(), ignored);
      if (!(std::ofstream(path) << text).flush())
        return Refuse(absl::FailedPreconditionError("cannot write " + path.string()));
    }
    return kExitOk;
  }

 private:
  const CLI::App* app_ = nullptr;
  std::string directory_;
  bool reference_ = false;
};

}  // namespace

std::unique_ptr<Command> MakeGenerateCommand() { return std::make_unique<GenerateCommand>(); }

}  // namespace cli
