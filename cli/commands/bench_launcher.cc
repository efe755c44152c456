// isochron bench, in the executable without benchmarks: it starts the executable that has them.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "cli/common/command.h"

namespace cli {
namespace {

class BenchLauncher final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    bench_ = app->add_subcommand("bench", "Run benchmarks on this machine");
    bench_->set_help_flag();  // The other executable answers --help.
    bench_->prefix_command();
    return bench_;
  }

  int Run() override {
    std::error_code error;
    const std::filesystem::path build =
        std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
    std::vector<std::string> words = bench_->remaining();
    words.insert(words.begin(), {(build / "bench/isochron").string(), "bench"});
    std::vector<char*> arguments;
    arguments.reserve(words.size() + 1);
    for (std::string& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    execv(arguments.front(), arguments.data());
    return Refuse(absl::InvalidArgumentError(
        absl::StrCat("the benchmarks are not built yet; run scripts/build ",
                     build.filename().string(), " isochron_with_benchmarks")));
  }

 private:
  CLI::App* bench_ = nullptr;
};

}  // namespace

std::unique_ptr<Command> MakeBenchCommand() { return std::make_unique<BenchLauncher>(); }

}  // namespace cli
