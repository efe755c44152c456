#include "simulation/nodes/application/application_run.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/application/invariants.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/protocol/frame/cluster_frame.h"
#include "simulation/protocol/frame/region_harms.h"

namespace simulation {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

// As in a cluster that `isochron start` founds.
constexpr int kApplicationShards = 6;
constexpr int kApplicationReplicas = 3;
constexpr Duration kApplicationPatience = 10min;

simulated::UniverseOptions UniverseFor(const ApplicationSeed& seed) {
  return {.without = seed.without,
          .buggify = false,
          .nodes = seed.shape.nodes,
          .delay = seed.shape.delay,
          .geography = seed.shape.geography};
}

// The cluster and the clients of one seed. Each phase does nothing after a mistake or a violation.
class ApplicationRun {
 public:
  ApplicationRun(const Application& application, const ApplicationSeed& seed,
                 ApplicationFigures* figures);

  std::vector<Harm> Harms();
  absl::StatusOr<ApplicationResult> UnderFaults();
  absl::Status InTurns();

 private:
  bool going() const { return mistake_.ok() && universe_.violation().ok(); }
  void Open();
  void Begin(Task<absl::Status> work);
  Task<void> Supervise(Task<absl::Status> work);
  void AwaitWork();
  // `harm` is null for an episode without a fault.
  void RunEpisode(const Harm* harm);
  size_t DrawScript();

  Task<absl::Status> LoadSchema();
  Task<absl::Status> Work(ScriptClient* client, Duration spread);
  Task<absl::Status> CheckEpisode();
  Task<absl::Status> TakeTurns(Duration round_trip);

  const Application& application_;
  ApplicationFigures& figures_;
  ServerFounding founding_;
  simulated::Universe universe_;
  ClusterFrame frame_{&universe_};
  InvariantChecker checker_{&universe_, &application_.invariants};
  std::deque<ScriptClient> clients_;
  Episode episode_;
  int working_ = 0;
  runtime::MonotonicTime stop_at_;
  Duration worked_{};
  absl::Status mistake_;
  std::optional<Story> story_;
};

ApplicationRun::ApplicationRun(const Application& application, const ApplicationSeed& seed,
                               ApplicationFigures* figures)
    : application_(application), figures_(*figures), universe_(seed.seed, UniverseFor(seed)) {
  universe_.SetTrace(seed.trace);
  founding_.plan =
      cluster::PlanFounding(&universe_.random(), seed.shape.nodes.value_or(kApplicationReplicas),
                            kApplicationShards, kApplicationReplicas);
  for (int id = 0; id < application.clients; ++id)
    clients_.emplace_back(&universe_, &application, id);
}

void ApplicationRun::Open() {
  server::NodeOptions options;
  options.front.clients.secret = std::string(32, 's');
  options.front.database.compute_time = [] { return Duration(0); };
  const auto program = [this, options](runtime::World& world) {
    return std::make_unique<ServerNode>(&universe_, static_cast<simulated::NodeWorld*>(&world),
                                        &founding_, options);
  };
  for (const runtime::NodeId id : founding_.plan.nodes)
    frame_.AddNode(id, {.loops = 2, .program = program});
  frame_.SetDistance(universe_.options().delay.value_or(frame_.distance()));
  frame_.Open();
  Begin(LoadSchema());
  AwaitWork();
}

void ApplicationRun::Begin(Task<absl::Status> work) {
  if (!going()) return;
  ++working_;
  universe_.Spawn(Supervise(std::move(work)));
}

Task<void> ApplicationRun::Supervise(Task<absl::Status> work) {
  const absl::Status done = co_await std::move(work);
  --working_;
  if (absl::IsUnavailable(done)) {
    frame_.FailLiveness(done.message());
  } else {
    mistake_.Update(done);
  }
}

void ApplicationRun::AwaitWork() {
  frame_.Demand([this] { return working_ == 0 || !mistake_.ok(); }, 6 * kApplicationPatience,
                "the application's statements do not end");
}

Task<absl::Status> ApplicationRun::LoadSchema() {
  UserSession session(&universe_, 0, kApplicationPatience);
  for (const UserStatement& statement : application_.schema) {
    const SessionLine::Answer answer = co_await session.Run(statement.text, statement.copy_data);
    if (!answer.ok())
      co_return workload::script::ErrorAt(statement.place, DescribeError(answer.status()));
  }
  if (session.in_block())
    co_return workload::script::ErrorAt(application_.schema.back().place,
                                        "the schema ends within a transaction");
  session.MoveOn();
  // The shard master needs some rounds to place the new tables and their leaders.
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(universe_.options().geography.empty() ? 5s : 30s));
  CO_ASSIGN_OR_RETURN(const std::optional<Breach> breach, co_await checker_.Check({}));
  if (!breach) co_return absl::OkStatus();
  co_return workload::script::ErrorAt(
      breach->invariant->place,
      "an invariant must return true or no rows, but before any transaction it returns " +
          breach->evidence);
}

std::vector<Harm> ApplicationRun::Harms() {
  const auto restart = [](simulated::NodeWorld* node) -> std::function<void()> {
    if (ServerNode* const server = FindServerNode(*node)) server->Reopen();
    return [] {};
  };
  const auto lose_replies = [this](simulated::NodeWorld* node) -> std::function<void()> {
    for (ScriptClient& client : clients_) client.LoseRepliesOf(node->node());
    return [this] {
      for (ScriptClient& client : clients_) client.LoseRepliesOf({});
    };
  };
  return WithRegionHarms(&universe_, AllOf({{{"restart", restart}, {"lost-replies", lose_replies}},
                                            ProcessHarms(&universe_),
                                            NetworkHarms(&universe_),
                                            DiskHarms(&universe_),
                                            ClockHarms(&universe_)}));
}

size_t ApplicationRun::DrawScript() {
  int64_t total = 0;
  for (const workload::script::Script& one : application_.scripts) total += one.weight;
  int64_t drawn = universe_.random().Uniform(1, total);
  size_t index = 0;
  while ((drawn -= application_.scripts[index].weight) > 0) ++index;
  return index;
}

// All clients start within `spread` of the same beats, so that even a low rate has many races.
Task<absl::Status> ApplicationRun::Work(ScriptClient* client, Duration spread) {
  const auto beat =
      std::chrono::duration_cast<Duration>(1s * application_.clients / application_.rate);
  const runtime::MonotonicTime start = universe_.now();
  client->session().ReturnHome();
  bool recovering = false;
  for (runtime::MonotonicTime next = start; next < stop_at_ + (recovering ? 30s : 0s);) {
    CO_RETURN_IF_ERROR(
        co_await runtime::SleepUntil(next + universe_.random().Uniform(1ns, spread)));
    CO_ASSIGN_OR_RETURN(ScriptRun run, co_await client->Run(DrawScript()));
    recovering = IsCausedByFault(run.status);
    next = recovering ? run.ended : run.ended + (beat - (run.ended - start) % beat);
    episode_.runs.push_back(std::move(run));
  }
  co_return absl::OkStatus();
}

void ApplicationRun::RunEpisode(const Harm* harm) {
  runtime::Random& random = universe_.random();
  const Duration spread =
      random.Uniform(1us, random.Chance(0.5) ? 1ms : 10ms + 2 * frame_.longest_delay());
  // Half of the faults strike the transactions of the first beat in flight.
  const Duration before = random.Uniform(0ns, random.Chance(0.5) ? spread + 5ms : 200ms);
  const Duration lasts = harm == nullptr ? 1s : random.Uniform(1s, 4s);
  const Duration length = before + lasts + 1s;
  episode_ = {};
  stop_at_ = universe_.now() + length;
  worked_ += length;
  for (ScriptClient& client : clients_) Begin(Work(&client, spread));
  universe_.RunFor(before);
  const runtime::NodeId victim = frame_.nodes()[random.Uniform(0, std::ssize(frame_.nodes()) - 1)];
  if (const auto heal = harm == nullptr ? nullptr : harm->inflict(&universe_.node(victim));
      harm != nullptr && heal) {
    episode_.fault = harm->name;
    episode_.victim = victim;
    episode_.struck = universe_.now();
    if (universe_.tracing())
      universe_.Trace(absl::StrCat("nemesis ", harm->name, " n", victim.value()));
    universe_.RunFor(lasts);
    if (universe_.tracing())
      universe_.Trace(absl::StrCat("nemesis ends ", harm->name, " n", victim.value()));
    heal();
    frame_.SetDistance(frame_.distance());
    episode_.healed = universe_.now();
  }
  AwaitWork();
  AddEpisode(episode_, &figures_);
  figures_.outages.emplace_back(OutageOf(episode_)).seed = universe_.seed();
  frame_.Settle();
  Begin(CheckEpisode());
  AwaitWork();
}

Task<absl::Status> ApplicationRun::CheckEpisode() {
  std::set<runtime::Timestamp> commits;
  for (const ScriptRun& run : episode_.runs) {
    for (const ScriptRun::Request& request : run.requests) {
      if (request.commit) commits.insert(*request.commit);
    }
  }
  CO_ASSIGN_OR_RETURN(const std::optional<Breach> breach,
                      co_await checker_.Check(std::move(commits)));
  if (breach) {
    story_ = TellBreach(application_, episode_, *breach, universe_.options().epoch);
    story_->title = absl::StrCat("Seed ", universe_.seed(), " breaks an invariant");
    universe_.Fail(DescribeBreach(*breach));
  }
  co_return absl::OkStatus();
}

absl::StatusOr<ApplicationResult> ApplicationRun::UnderFaults() {
  std::vector<Harm> harms = Harms();
  std::erase_if(harms, [this](const Harm& harm) {
    return std::ranges::count(application_.faults, harm.name) == 0;
  });
  Open();
  if (going()) RunEpisode(nullptr);
  // Consecutive seeds begin with different faults, so that a few seeds try every kind.
  for (uint64_t pick = universe_.seed(); going() && worked_ < application_.duration;
       pick = universe_.random().Next()) {
    RunEpisode(harms.empty() ? nullptr : &harms[pick % harms.size()]);
  }
  universe_.SetTrace(nullptr);
  figures_.states_checked += checker_.states();
  RETURN_IF_ERROR(mistake_);
  return ApplicationResult{universe_.hash(), std::string(universe_.violation().message()), story_};
}

Task<absl::Status> ApplicationRun::TakeTurns(Duration round_trip) {
  constexpr size_t kCountedTurns = 18;
  // In its first turn, a client logs in and its node fills its caches.
  const size_t clients = std::min(clients_.size(), frame_.nodes().size());
  for (size_t turn = 0; turn < clients + std::max(clients, kCountedTurns); ++turn) {
    for (size_t index = 0; index < application_.scripts.size(); ++index) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(3 * round_trip));
      CO_ASSIGN_OR_RETURN(const ScriptRun run, co_await clients_[turn % clients].Run(index));
      if (turn < clients || !run.status.ok()) continue;
      double& sum = figures_.scripts[index].whole.round_trips.emplace_back();
      for (const ScriptRun::Request& request : run.requests) {
        const double trips = std::round(2.0 * (request.answered - request.sent) / round_trip) / 2;
        figures_.scripts[index].commands[request.command].round_trips.push_back(trips);
        sum += trips;
      }
    }
  }
  co_return absl::OkStatus();
}

absl::Status ApplicationRun::InTurns() {
  const runtime::Geography& geography = universe_.options().geography;
  const Duration round_trip = std::max<Duration>(80ms, geography.round_trips().Longest());
  for (const runtime::NodeId from : founding_.plan.nodes) {
    for (const runtime::NodeId to : founding_.plan.nodes) {
      if (from != to)
        universe_.link(from, to).delay_min =
            (round_trip - geography.RoundTripBetween(from, to)) / 2;
    }
  }
  Open();
  Begin(TakeTurns(round_trip));
  AwaitWork();
  return mistake_.ok() ? universe_.violation() : mistake_;
}

}  // namespace

std::vector<std::string> ApplicationFaults(const ClusterShape& shape) {
  ApplicationFigures unused;
  std::vector<std::string> names;
  for (const Harm& harm : ApplicationRun({}, {.shape = shape}, &unused).Harms())
    names.emplace_back(harm.name);
  return names;
}

absl::StatusOr<ApplicationResult> RunApplication(const Application& application,
                                                 const ApplicationSeed& seed,
                                                 ApplicationFigures* figures) {
  return ApplicationRun(application, seed, figures).UnderFaults();
}

absl::Status CountRoundTrips(const Application& application, const ApplicationSeed& seed,
                             ApplicationFigures* figures) {
  Application patient = application;
  patient.timeout = kApplicationPatience;
  ApplicationSeed steady{.seed = seed.seed, .shape = seed.shape};
  steady.shape.delay = 1us;
  return ApplicationRun(patient, steady, figures).InTurns();
}

}  // namespace simulation
