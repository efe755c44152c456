// Story: one simulated run, retold for a person in a few sentences, a diagram and a film.
#ifndef SIMULATION_PROTOCOL_STORY_STORY_H_
#define SIMULATION_PROTOCOL_STORY_STORY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "simulation/protocol/story/film.h"

namespace simulation {

struct Story {
  std::string title;
  std::vector<std::string> sentences;
  std::vector<StoryEvent> events;  // The rows of the diagram, sorted by time.
  bool violated = false;           // If set, the last sentence is the violation.
  Film film = {};
  uint64_t hash = 0;      // The hash of the filmed run.
  std::string rule = {};  // The wording of the rule that the story is about, if any.
};

std::string DrawStoryAsText(const Story& story);
std::string DrawStoryAsSvg(const Story& story);
// Returns a page that plays the films, and needs no other file.
std::string DrawStoriesAsHtml(const std::vector<Story>& stories);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_STORY_H_
