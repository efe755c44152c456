// What the text and the picture of a story have in common.
#ifndef SIMULATION_PROTOCOL_STORY_LAYOUT_H_
#define SIMULATION_PROTOCOL_STORY_LAYOUT_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "simulation/protocol/story/story.h"

namespace simulation {

// Puts the clients first, and then the nodes by number.
struct LaneOrder {
  static auto Key(const std::string& lane) {
    return std::pair(lane.starts_with("node") ? lane.size() : 0, lane);
  }
  bool operator()(const std::string& a, const std::string& b) const { return Key(a) < Key(b); }
};
using StoryLanes = std::map<std::string, int, LaneOrder>;  // The index of each lane.

StoryLanes LanesOf(const Story& story);
std::vector<std::string> WrapSentence(const std::string& sentence);
// Returns the event's detail, with its shard if the film has several.
std::string DetailOf(const Story& story, const StoryEvent& event);

// The last slots of a shard's log at each node, at the end of the diagram.
struct LogTable {
  uint64_t shard;
  std::vector<uint64_t> slots = {};
  std::map<uint32_t, std::map<uint64_t, SlotSight>> nodes = {};
};
// Returns a table for each shard in the diagram whose log was seen to change.
std::vector<LogTable> LogsOf(const Story& story);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_LAYOUT_H_
