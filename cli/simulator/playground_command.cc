// isochron playground: serves the playground's page, replays one of its runs, or records its tour.
#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/common/command.h"
#include "cli/common/terminal.h"
#include "cli/simulator/story_flags.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/real_world.h"
#include "runtime/real/sockets/client_listener.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task.h"
#include "server/http/http_server.h"
#include "simulation/playground/run.h"
#include "simulation/playground/site.h"

namespace cli {
namespace {

namespace playground = simulation::playground;

runtime::Task<absl::Status> ServeUntilInterrupt(uint16_t port) {
  const auto listener = real::ClientListener::Open({.address = absl::StrCat("127.0.0.1:", port)});
  if (!listener.ok()) {
    co_return absl::UnavailableError(
        absl::StrCat(listener.status().message(), "; --port 0 takes a free port"));
  }
  server::HttpServer http;
  playground::AddPlayground(&http);
  http.Serve(listener->get());
  absl::PrintF("Open http://127.0.0.1:%d in a browser. Ctrl-C ends the playground.\n",
               (*listener)->port());
  std::fflush(stdout);
  while (!Interrupted()) (void)co_await runtime::SleepFor(std::chrono::milliseconds(100));
  co_await http.Close();
  co_return absl::OkStatus();
}

class PlaygroundCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* const command = app->add_subcommand(
        "playground", "Try to break Paxos, leases and commits by hand, in a browser");
    CLI::Option* const port =
        command->add_option("--port", port_, "The page's port on 127.0.0.1; 0 takes a free one")
            ->capture_default_str();
    chapter_ = command->add_option("--chapter", script_.chapter,
                                   "Replay a run of this chapter as text, and serve no page");
    chapter_->excludes(port);
    command->add_option("--actions", script_.actions, "The run's actions, comma-separated")
        ->needs(chapter_);
    command->add_option("--without", script_.without, "The rule that is off in the run")
        ->needs(chapter_);
    command_ = command;
    command->add_option("--seed", seed_, "Decides what the action dice does")
        ->capture_default_str()
        ->needs(chapter_);
    tour_option_ =
        command
            ->add_option("--tour", tour_, "Write a page with recorded runs, which needs no server")
            ->excludes(port, chapter_);
    return command;
  }

  int Run() override {
    if (!chapter_->empty()) return Replay();
    const absl::Status done =
        tour_option_->empty() ? Serve() : WriteStoryFile(tour_, playground::RecordTour());
    return done.ok() ? kExitOk : Refuse(done);
  }

 private:
  absl::Status Serve() const {
    real::RealWorldOptions options;
    options.loops = 1;
    options.helper_threads = 1;
    ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> world,
                     real::RealWorld::Create(options));
    WatchForInterrupts();
    return world->RunUntilDone(ServeUntilInterrupt(port_));
  }

  int Replay() {
    if (!absl::SimpleAtoi(seed_, &script_.seed))
      return Refuse(absl::InvalidArgumentError("the seed must be a whole number"));
    if (!absl::StrContains(script_.actions, "dice"))
      WarnOfIdleFlags(*command_, {"--seed"}, "without the action dice");
    bool broken = false;
    const absl::Status played =
        playground::Replay(script_, [&broken](const playground::Board& board, playground::Game*) {
          absl::PrintF("%3d. %-18s %s\n", board.step.number, board.step.action,
                       absl::StrJoin(board.step.sentences, " "));
          broken = board.verdict.has_value();
          if (broken)
            absl::PrintF("%s is broken. %s\n", board.verdict->rule, board.verdict->sentence);
        });
    if (!played.ok()) return Refuse(played);
    if (!broken) absl::PrintF("Every guarantee held.\n");
    return broken ? kExitFailed : kExitOk;
  }

  uint16_t port_ = 8642;
  playground::Script script_;
  std::string seed_ = "1";
  std::string tour_;
  const CLI::App* command_ = nullptr;
  CLI::Option* chapter_ = nullptr;
  const CLI::Option* tour_option_ = nullptr;
};

}  // namespace

std::unique_ptr<Command> MakePlaygroundCommand() { return std::make_unique<PlaygroundCommand>(); }

}  // namespace cli
