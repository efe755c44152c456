// Figure 6: the distribution of epsilon. TrueTime runs on simulated machines, one after another.
#include <memory>

#include "absl/strings/str_format.h"
#include "cli/common/terminal.h"
#include "cli/paper/experiments.h"
#include "cli/paper/step.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/simulated_source.h"
#include "truetime/truetime.h"

namespace cli {
namespace figure6 {
namespace {

using runtime::Duration;
using namespace std::chrono_literals;

constexpr Duration kPollEvery = 30s;
constexpr Duration kMasterError = 100us;
constexpr Duration kNearMaster = 1800us;  // A round trip. With the master's error, it gives 1 ms.
constexpr Duration kFarMaster = 8ms;
constexpr size_t kDataCentres = 20;

enum Period : uint8_t { kCongested, kCalm, kMastersDown, kMastersBack, kPeriods };
constexpr const char* kPeriodNames[] = {"congested", "calm", "masters down", "masters back"};
constexpr size_t kPointsInPeriod = 6;

struct Size {
  size_t machines;
  size_t polls_in_point;
};
constexpr Size kFull = {400, 10};
constexpr Size kQuick = {40, 2};

// A machine that runs nothing but TrueTime.
class Machine {
 public:
  explicit Machine(uint64_t seed)
      : universe_(seed, {.buggify = false}),
        world_(universe_.AddNode(
            runtime::NodeId(1),
            {.program = [this](runtime::World&) { return std::make_unique<Program>(&world_); },
             .time_daemon = {.root_delay = kNearMaster, .root_dispersion = kMasterError}})) {
    universe_.RunFor(100ms);  // Whole periods from now on end just after a poll.
  }

  runtime::Random& draws() { return universe_.random(); }
  void SetRoundTrip(Duration to_master) { world_.time_daemon().SetBound(to_master, kMasterError); }

  // Lets time pass, and returns epsilon in milliseconds.
  absl::StatusOr<double> EpsilonAfter(Duration length) {
    universe_.RunFor(length);
    const truetime::Interval now = static_cast<Program*>(world_.program())->truetime.Now();
    if (universe_.true_time() < now.earliest || universe_.true_time() > now.latest)
      return absl::InternalError("TT-CONTAINS: an interval lacks the true time");
    return InMilliseconds(now.epsilon());
  }

 private:
  struct Program final : simulated::NodeProgram {
    explicit Program(simulated::NodeWorld* world)
        : truetime(world, std::make_unique<simulation::SimulatedSource>(world),
                   {.clock = {.holdover_after = 3 * kPollEvery},
                    .poll_period = kPollEvery,
                    .peers = {}}) {
      truetime.Start();
    }
    truetime::TrueTime truetime;
  };

  simulated::Universe universe_;
  simulated::NodeWorld& world_;
};

// Returns the epsilons of all machines just after their polls, for each point of the plot.
absl::StatusOr<std::vector<Samples>> Survey(const Size& size) {
  std::vector<Samples> points(kPeriods * kPointsInPeriod);
  for (size_t number = 0; number < size.machines; ++number) {
    if (Interrupted()) return absl::CancelledError("the measurement was interrupted");
    Machine machine(number + 1);
    for (size_t turn = 0; turn < points.size() * size.polls_in_point; ++turn) {
      const size_t point = turn / size.polls_in_point;
      const size_t period = point / kPointsInPeriod;
      const bool far = period == kMastersDown && number % kDataCentres == 0;
      const bool queued = period == kCongested && machine.draws().Chance(0.05);
      machine.SetRoundTrip((far ? kFarMaster : kNearMaster) +
                           machine.draws().Exponential(queued ? 3000us : 100us));
      ASSIGN_OR_RETURN(points[point].emplace_back(), machine.EpsilonAfter(kPollEvery));
    }
  }
  return points;
}

absl::Status AddSawtooth(PaperReport* report) {
  constexpr int kSamples = 479;  // Four a second, over four polls.
  Machine machine(1);
  Plot::Series line{"Isochron"};
  Samples all;
  for (int i = 1; i <= kSamples; ++i) {
    ASSIGN_OR_RETURN(all.emplace_back(), machine.EpsilonAfter(250ms));
    line.points.push_back({i / 4.0, all.back()});
  }
  report->plots.push_back(
      {"Epsilon of one machine, between polls",
       "seconds",
       "epsilon, ms",
       {{"Spanner's usual value", Plot::Colour::kGrey, true, {{0, 4}, {120, 4}}}, line}});
  report->findings.push_back(
      {"Between polls, epsilon is a sawtooth from 1 to 7 ms, and 4 ms on average.",
       absl::StrFormat("It goes from %.1f to %.1f ms, and is %.1f ms on average.",
                       std::ranges::min(all), std::ranges::max(all), MeanOf(all))});
  return absl::OkStatus();
}

void AddPercentiles(const std::vector<Samples>& points, const Size& size, PaperReport* report) {
  constexpr double kPercentiles[] = {90, 99, 99.9};
  const double minutes =
      static_cast<double>(size.polls_in_point) * static_cast<double>(kPollEvery / 1.0min);
  Plot plot{"Epsilon just after a poll",
            "minutes",
            "epsilon, ms",
            {{"90th percentile", Plot::Colour::kTeal},
             {"99th", Plot::Colour::kBlue},
             {"99.9th", Plot::Colour::kOrange}}};
  std::vector<Samples> periods(kPeriods);
  for (size_t i = 0; i < points.size(); ++i) {
    std::ranges::copy(points[i], std::back_inserter(periods[i / kPointsInPeriod]));
    for (size_t line = 0; line < std::size(kPercentiles); ++line) {
      plot.series[line].points.push_back(
          {(static_cast<double>(i) + 0.5) * minutes, PercentileOf(points[i], kPercentiles[line])});
    }
  }
  PaperReport::Table table{"Isochron's epsilon just after a poll, ms",
                           {{"period", "90th percentile", "99th", "99.9th"}}};
  for (size_t i = 0; i < kPeriods; ++i) {
    plot.marks.push_back({static_cast<double>(i * kPointsInPeriod) * minutes, kPeriodNames[i]});
    std::vector<std::string>& cells = table.rows.emplace_back(1, kPeriodNames[i]);
    for (const double percent : kPercentiles)
      cells.push_back(FormatFigure(PercentileOf(periods[i], percent)));
  }
  const auto tail = [&periods](const char* paper, Period period) -> Finding {
    const double high = PercentileOf(periods[period], 99.9);
    const double calm = PercentileOf(periods[kCalm], 99.9);
    return {paper,
            absl::StrFormat("The 99.9th percentile is %.1f ms, against %.1f ms when all is calm.",
                            high, calm)};
  };
  report->plots = {plot};
  report->tables = {table};
  report->findings = {
      tail("The tail is long while the network is congested.", kCongested),
      tail("Epsilon rises while a data centre's time masters are down.", kMastersDown)};
}

}  // namespace
}  // namespace figure6

absl::StatusOr<PaperReport> MeasureEpsilon(const PaperOptions& options) {
  const figure6::Size& size = options.quick ? figure6::kQuick : figure6::kFull;
  PaperReport report{
      .simulated = true,
      .their_setup =
          "Several thousand machines, up to 2,200 km apart, sampled just after each poll of the "
          "time masters. The figure shows three percentiles on axes up to 10 and 6 ms, and the "
          "paper prints no values. Machines poll every 30 s, assume a drift of 200 µs/s, and lose "
          "1 ms on the way to the masters.",
      .our_setup = absl::StrFormat(
          "Isochron's TrueTime on %d simulated machines, with the paper's poll, drift and "
          "distance. Every sample contained the true time. The disturbances are assumptions, and "
          "set the height of the tail: congestion delays one poll in 20 by 3 ms on average, and "
          "later one machine in 20 must use masters 8 ms away. So these plots are an illustration, "
          "and confirm nothing. A real node polls every second.",
          size.machines)};
  ASSIGN_OR_RETURN(const std::vector<Samples> points,
                   InStep("sampling the machines", figure6::Survey(size)));
  figure6::AddPercentiles(points, size, &report);
  RETURN_IF_ERROR(InStep("sampling between polls", figure6::AddSawtooth(&report)));
  return report;
}

}  // namespace cli
