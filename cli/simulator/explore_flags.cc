#include "cli/simulator/explore_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/common/parse.h"
#include "simulation/explorer/explorer.h"

namespace cli {
namespace {

namespace explorer = simulation::explorer;

absl::StatusOr<std::vector<explorer::Search>> ChooseSearches(const std::set<std::string>& names,
                                                             const std::set<std::string>& without) {
  std::vector<explorer::Search> chosen;
  std::set<std::string> known;
  std::set<std::string> switches;
  for (const explorer::Search& search : explorer::AllSearches()) {
    known.insert(search.name);
    if (!names.empty() && !names.contains(search.name)) continue;
    switches.insert(search.switches.begin(), search.switches.end());
    if (without.empty() || std::ranges::find_first_of(without, search.switches) != without.end())
      chosen.push_back(search);
  }
  if (!std::ranges::includes(known, names))
    return absl::InvalidArgumentError("--explore takes nothing, or some of " +
                                      absl::StrJoin(known, ", "));
  if (!std::ranges::includes(switches, without))
    return absl::InvalidArgumentError("these searches can only do without " +
                                      absl::StrJoin(switches, ", "));
  return chosen;
}

void PrintIndented(const std::string& paragraph, size_t indent) {
  constexpr size_t kColumns = 96;
  for (absl::string_view rest = paragraph; !rest.empty();) {
    const size_t end =
        indent + rest.size() <= kColumns ? rest.npos : rest.rfind(' ', kColumns - indent);
    absl::PrintF("%s%s\n", std::string(indent, ' '), rest.substr(0, end));
    rest = end == rest.npos ? "" : rest.substr(end + 1);
  }
}

void PrintFindings(const explorer::Search& search, const explorer::Findings& found) {
  const bool ok = found.violation.empty();
  absl::PrintF("%-17s %s %s states, %s transitions%s\n", search.name,
               ok ? "ok: all" : "FAILED after", FormatCount(found.states),
               FormatCount(found.transitions), ok ? "; " + found.reached : "");
  PrintIndented(search.bounds, 4);
  absl::PrintF("\n");
  for (int step = 0; const std::string& event : found.events)
    absl::PrintF("%6d. %s\n", ++step, event);
  if (!ok) absl::PrintF("\n%s\n", found.violation);
}

}  // namespace

void ExploreFlags::Describe(CLI::App* sim) {
  sim_ = sim;
  sim->add_option("--explore", names_,
                  "Run Paxos, the lock table and the read set through every order of events: all "
                  "searches, or those named")
      ->expected(0, 1);
}

bool ExploreFlags::given() const { return sim_->count("--explore") > 0; }

int ExploreFlags::Run(const std::string& without, bool json) const {
  for (const CLI::Option* option : sim_->parse_order()) {
    const std::string name = option->get_name();
    if (name != "--explore" && name != "--without" && name != "--json")
      return Refuse(absl::InvalidArgumentError("--explore excludes " + name));
  }
  const std::set<std::string> rules = absl::StrSplit(without, ',', absl::SkipEmpty());
  const auto searches = ChooseSearches(absl::StrSplit(names_, ',', absl::SkipEmpty()), rules);
  if (!searches.ok()) return Refuse(searches.status());
  std::string model;
  for (const explorer::Search& search : *searches) {
    if (!json && std::exchange(model, search.model) != search.model) PrintIndented(model + "\n", 0);
    std::fflush(stdout);
    const explorer::Findings found = search.run(rules);
    if (json) {
      const nlohmann::json line = {{"search", search.name},
                                   {"model", search.model},
                                   {"bounds", search.bounds},
                                   {"states", found.states},
                                   {"transitions", found.transitions},
                                   {"reached", found.reached},
                                   {"ok", found.violation.empty()},
                                   {"violation", found.violation},
                                   {"events", found.events}};
      absl::PrintF("%s\n", line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    } else {
      PrintFindings(search, found);
    }
    if (!found.violation.empty()) return kExitFailed;
  }
  return kExitOk;
}

}  // namespace cli
