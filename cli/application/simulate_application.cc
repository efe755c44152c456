#include "cli/application/simulate_application.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/application/application_report.h"
#include "cli/application/boolean_invariants.h"
#include "cli/common/printable.h"
#include "cli/common/terminal.h"
#include "cli/simulator/shape_flags.h"
#include "runtime/base/status_macros.h"
#include "simulation/nodes/application/breach_film.h"

namespace cli {
namespace {

using simulation::Application;
using simulation::ApplicationFigures;
using simulation::ApplicationResult;

// Returns the result of the first seed that fails, or of the last. `campaign->each` names it.
absl::StatusOr<ApplicationResult> RunApplicationSeeds(const Application& application,
                                                      ApplicationCampaign* campaign,
                                                      ApplicationFigures* figures) {
  simulation::ApplicationSeed& each = campaign->each;
  const bool live = IsTerminal() && !campaign->json;
  for (each.seed = campaign->seeds.first;; ++each.seed) {
    if (live)
      absl::FPrintF(stderr, "seed %d of %d-%d\r", each.seed, campaign->seeds.first,
                    campaign->seeds.last);
    absl::StatusOr<ApplicationResult> result = RunApplication(application, each, figures);
    if (live) absl::FPrintF(stderr, "\x1b[K");
    if (!result.ok())
      return absl::InvalidArgumentError(
          absl::StrCat(result.status().message(), " (seed ", each.seed, ")"));
    if (campaign->twice) {
      ApplicationFigures unused;
      ASSIGN_OR_RETURN(const ApplicationResult again,
                       RunApplication(application, {each.seed, each.shape, each.without}, &unused));
      if (again.hash != result->hash)
        result->violation = "determinism: the same seed gave two different runs";
    }
    if (!result->violation.empty() || each.seed == campaign->seeds.last) return result;
  }
}

// Invariants prove nothing about a script that always fails.
std::string FindHopelessScript(const Application& application, const ApplicationFigures& figures) {
  for (const auto& [index, script] : figures.scripts) {
    if (script.whole.errors > 0 && script.whole.calm.empty() && script.whole.under_faults.empty())
      return "Every run of " + application.scripts[index].name + " ended with an error.";
  }
  return "";
}

}  // namespace

absl::StatusOr<ApplicationVerdict> SimulateApplication(const ApplicationFlags& flags,
                                                       ApplicationCampaign campaign) {
  if (flags.wants_scripts()) {
    ASSIGN_OR_RETURN(const std::string report, flags.WriteScripts());
    absl::PrintF("%s", report);
    return ApplicationVerdict{};
  }
  const simulation::ApplicationSeed& each = campaign.each;
  ASSIGN_OR_RETURN(Application application, flags.Parse(each.shape));
  const std::vector<std::string> warnings = SettleBooleanInvariants(each, &application);
  ApplicationFigures figures;
  ASSIGN_OR_RETURN(ApplicationResult result, RunApplicationSeeds(application, &campaign, &figures));
  const absl::Status counted =
      CountRoundTrips(application, {campaign.seeds.first, each.shape}, &figures);
  if (!counted.ok())
    absl::FPrintF(stderr, "Not all round trips were counted: %s\n", counted.message());
  if (result.violation.empty()) result.violation = FindHopelessScript(application, figures);
  if (result.story && flags.wants_film())
    RETURN_IF_ERROR(FilmBreach(application, each, &*result.story));
  const bool ok = result.violation.empty();
  ApplicationVerdict verdict{ok ? kExitOk : kExitFailed, result.story};
  const std::string replay = absl::StrCat("isochron sim", flags.ToText(), FlagsOf(each.shape),
                                          each.without.empty() ? "" : " --without ",
                                          absl::StrJoin(each.without, ","), " --seeds ", each.seed);
  const uint64_t seeds = each.seed - campaign.seeds.first + 1;
  if (campaign.json) {
    nlohmann::json json = ApplicationFiguresAsJson(application, figures);
    json.update({{"ok", ok}, {"seeds", seeds}, {"warnings", warnings}});
    if (!ok)
      json.update(
          {{"failed_seed", each.seed}, {"violation", result.violation}, {"replay", replay}});
    if (result.story) json["story"] = result.story->sentences;
    absl::PrintF("%s\n", json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    return verdict;
  }
  absl::PrintF("Seeds %d-%d on %d nodes, in simulated time.\n%s\n", campaign.seeds.first, each.seed,
               each.shape.nodes.value_or(3),
               DrawApplicationFigures(application, figures, campaign.verbose || seeds == 1));
  for (const std::string& warning : warnings) absl::PrintF("Warning: %s\n", Printable(warning));
  if (!ok) {
    absl::PrintF("%s\nFAILED in seed %d. Replay: %s\n",
                 Printable(result.story ? DrawStoryAsText(*result.story) : result.violation),
                 each.seed, replay);
  } else if (application.invariants.empty()) {
    absl::PrintF("No invariant was checked: name a file of queries with --invariants.\n");
  } else {
    absl::PrintF("ok: the invariants held in all %s states that were checked.\n",
                 FormatCount(figures.states_checked));
  }
  return verdict;
}

}  // namespace cli
