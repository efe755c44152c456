// Story: one simulated run, retold for a person in a few sentences and a sequence diagram.
#ifndef SIMULATION_STORY_STORY_H_
#define SIMULATION_STORY_STORY_H_

#include <cstdint>
#include <string>
#include <vector>

namespace simulation {

// One row of the diagram: an arrow between two lanes, or a note on one if `from` equals `to`.
struct StoryEvent {
  enum class Kind : uint8_t { kMessage, kClient, kNote, kFault };

  Kind kind = Kind::kMessage;
  double seconds = 0;  // Virtual time. For an arrow, this is the moment of sending.
  std::string from;    // A lane, such as "node 2" or "Alice".
  std::string to;
  std::string label;
};

struct Story {
  std::string title;
  std::vector<std::string> sentences;
  std::vector<StoryEvent> events;  // Sorted by time.
  bool violated = false;           // If set, the last sentence is the violation.
};

std::string DrawStoryAsText(const Story& story);
std::string DrawStoryAsSvg(const Story& story);

}  // namespace simulation

#endif  // SIMULATION_STORY_STORY_H_
