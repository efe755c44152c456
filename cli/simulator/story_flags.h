// The flags with which `isochron sim` tells one run as a story: in text, a picture or a page.
#ifndef CLI_SIMULATOR_STORY_FLAGS_H_
#define CLI_SIMULATOR_STORY_FLAGS_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "simulation/protocol/scenario.h"
#include "simulation/protocol/story/story.h"

namespace cli {

// The runs among which a story is sought.
struct StorySearch {
  const simulation::Scenario& scenario;
  SeedRange seeds;
  const std::set<std::string>& without;
  const simulation::ClusterShape& shape;
  std::function<std::string(uint64_t seed)> replay_command;
};

class StoryFlags {
 public:
  void Describe(CLI::App* sim);

  bool wanted() const { return story_ || !(show_ + svg_ + html_ + at_).empty(); }
  const char* default_seeds() const { return show_.empty() ? "1" : "1-5000"; }
  // Sets the values of --scenario and --without that these flags imply.
  absl::Status Imply(std::string* scenarios, std::string* without);
  // Prints the story and writes its files. Returns the exit status.
  int Tell(const StorySearch& search) const;
  // Writes the files of --svg and --html. The picture has the first story.
  absl::Status Write(const std::vector<simulation::Story>& stories) const;

 private:
  bool story_ = false;
  std::string show_;
  std::string svg_;
  std::string html_;
  std::string at_;
  bool tour_ = false;  // Whether the page gets the plays about Paxos and commits.
};

absl::Status WriteStoryFile(const std::string& path, const std::string& text);

// These two look a name up for the user. Their errors suggest the nearest one.
absl::StatusOr<const simulation::Scenario*> ScenarioNamed(const std::string& name);
absl::Status CheckSwitchNamed(const std::string& rule);

// Prints the plays, and the rules that have no switch.
void ListStories();

}  // namespace cli

#endif  // CLI_SIMULATOR_STORY_FLAGS_H_
